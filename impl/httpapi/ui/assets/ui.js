// Keeps an open page current, and what was typed into it. Every page works without this script.

const main = document.querySelector('main');
const freshness = document.getElementById('freshness');
const editor = document.getElementById('editor');
const heartbeatTimeout = 15_000; // three missed heartbeats
const retryInterval = 5_000;
const draftDelay = 200;
const passedKey = `draft ${import.meta.url}`; // one origin may have the UIs of several clusters
const {epoch} = document.body.dataset; // see draft.go
const pageURL = location.pathname + location.search;

const clockOffset = freshness.dataset.now - Date.now(); // ages are measured with the agent's clock
let confirmedAt = Date.now(); // when the content was last known to be current
let openedAt = 0; // when the stream was last opened
let stream = null; // the EventSource that delivers updates of the page

// patch updates node to equal next, except that it keeps the attribute "open". It reuses existing nodes, so that
// the scroll position, the focus, the selection and open confirmation dialogs survive an update.
function patch(node, next) {
  if (node.isEqualNode(next)) return;
  if (node.nodeType !== Node.ELEMENT_NODE) {
    node.nodeValue = next.nodeValue;
    return;
  }
  for (const name of node.getAttributeNames()) {
    if (name !== 'open' && !next.hasAttribute(name)) node.removeAttribute(name);
  }
  for (const {name, value} of next.attributes) {
    if (node.getAttribute(name) !== value) node.setAttribute(name, value);
  }

  // Old and new children are matched by node name and ID, and then by document order.
  const matchKey = (child) => `${child.nodeName}#${child.id ?? ''}`;
  const unmatched = Map.groupBy(node.childNodes, matchKey);
  const pairs = [...next.childNodes].map((child) => [unmatched.get(matchKey(child))?.shift(), child]);
  const unmoved = unmovedSet([...node.children], pairs.map(([old]) => old).filter((old) => old instanceof Element));
  for (const child of [...unmatched.values()].flat()) child.remove();
  for (const child of [...node.children]) if (!unmoved.has(child)) child.remove();
  let position = node.firstChild;
  for (const [old, child] of pairs) {
    while (unmoved.has(old) && position !== old) { // remove text nodes in between; they are reinserted later
      position = position.nextSibling;
      position.previousSibling.remove();
    }
    if (old === position) position = position.nextSibling;
    else node.insertBefore(old ?? child, position);
    if (old) patch(old, child);
  }
}

// unmovedSet returns the largest set of elements that need not move: a longest increasing subsequence.
function unmovedSet(before, after) {
  const ranks = new Map(before.map((element, rank) => [element, rank]));
  const tails = []; // tails[i] ends the increasing subsequence of length i + 1 whose last rank is smallest
  for (const element of after) {
    const i = tails.findLastIndex((tail) => ranks.get(tail.element) < ranks.get(element));
    tails[i + 1] = {element, previous: tails[i]};
  }
  const found = new Set();
  for (let link = tails.at(-1); link; link = link.previous) found.add(link.element);
  return found;
}

function update(event) {
  const next = new DOMParser().parseFromString(event.data, 'text/html');
  const focused = document.activeElement;
  document.title = next.title;
  patch(main, next.querySelector('main'));
  if (document.activeElement !== focused) focused.focus({preventScroll: true});
  markCurrent();
}

function markCurrent() {
  confirmedAt = Date.now();
  tick();
}

// connect opens or closes the stream as needed. Browsers allow six HTTP/1.1 connections to a host, so
// hidden tabs close theirs.
function connect() {
  const wanted = 'live' in main.dataset && !document.hidden;
  const failed = stream?.readyState === EventSource.CLOSED && Date.now() - openedAt > retryInterval;
  const timedOut = Date.now() - Math.max(openedAt, confirmedAt) > 3 * heartbeatTimeout;
  if (!wanted || failed || timedOut) {
    stream?.close();
    stream = null;
  }
  if (wanted && !stream) {
    openedAt = Date.now();
    stream = new EventSource(pageURL);
    stream.addEventListener('page', update);
    stream.addEventListener('current', markCurrent);
  }
}

// age formats a duration like the function of the same name in text.go.
function age(milliseconds) {
  const s = Math.max(Math.floor(milliseconds / 1000), 0);
  const [d, h, min] = [s / 86400, s % 86400 / 3600, s % 3600 / 60].map(Math.floor);
  if (d) return `${d} d ${h} h`;
  if (h) return `${h} h ${min} min`;
  return min ? `${min} min` : `${s} s`;
}

function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

function tick() {
  connect();
  for (const time of main.querySelectorAll('time')) {
    const timestamp = new Date(time.dateTime);
    setText(time, age(Date.now() + clockOffset - timestamp));
    time.title ||= timestamp.toLocaleString();
  }
  const staleness = Date.now() - confirmedAt;
  const live = stream?.readyState === EventSource.OPEN && confirmedAt >= openedAt && staleness < heartbeatTimeout;
  const offline = stream && !live && staleness > retryInterval;
  if (live && 'outage' in main.dataset) showFreshness('status critical', 'outage');
  else if (live) showFreshness('status passing', 'live');
  else if (offline) showFreshness('status warning', `offline, ${age(staleness)} old`);
  else showFreshness('soft', `${age(staleness)} old`);
}

function showFreshness(className, text) {
  freshness.className = className;
  setText(freshness, text);
}

// keepDraft keeps the fields of an editor in its entry of the history (see draft.go). By themselves, browsers drop them
// on a reload, and Firefox also on Back, since it may not cache the page.
function keepDraft(form) {
  const fields = [...form.elements].filter((field) => field.name && field.type !== 'hidden');
  const property = (field) => field.type === 'checkbox' ? 'checked' : 'value';
  const isRefused = 'refused' in main.dataset; // the fields hold what was submitted, which the page's differences describe
  const draft = history.state ?? {}; // it may have checkboxes that this page could not list
  for (const field of fields) {
    field.autocomplete = 'off'; // the browser would suggest the text even after Sign out
    if (!isRefused && field.name in draft) field[property(field)] = draft[field.name];
  }
  const startOver = document.getElementById('start-over');
  if (startOver && !history.state) location.replace(startOver.href); // nothing was typed

  let timer = null; // browsers limit how often the state may change
  function save() {
    clearTimeout(timer);
    timer = null;
    for (const field of fields) draft[field.name] = field[property(field)]; // all, since the object may be deleted
    history.replaceState(draft, '');
  }
  if (isRefused) save();
  form.addEventListener('input', () => {
    timer ??= setTimeout(save, draftDelay);
  });
  form.addEventListener('change', save);
  form.addEventListener('submit', () => {
    save();
    passOnDraft({draft, url: form.getAttribute('action')});
  });
  addEventListener('beforeunload', () => {
    if (timer !== null) save();
  });
}

// passOnDraft leaves a draft for the page at a URL. That follows a form, and has no editor if the agent cannot read or
// trust the form. Or it is the same editor again, after signing in.
function passOnDraft({draft, url}) {
  try {
    sessionStorage.setItem(passedKey, JSON.stringify({draft, url, epoch}));
  } catch {
    // The storage is blocked or too small. Back still leads to the draft.
  }
}

// takeDraft removes what passOnDraft has left, and returns it unless the browser has signed out since. Otherwise it
// returns null.
function takeDraft() {
  try {
    const passed = JSON.parse(sessionStorage.getItem(passedKey));
    sessionStorage.removeItem(passedKey);
    return passed?.epoch === epoch ? passed : null;
  } catch {
    return null; // the storage is blocked
  }
}

// receiveDraft moves a draft that was passed on to this page into its entry of the history.
function receiveDraft() {
  const passed = takeDraft();
  const draft = passed?.url === pageURL ? passed.draft : null;
  if (passed && document.getElementById('sign-in-form')) passOnDraft(passed);
  const isBackFromSignIn = editor && draft && !history.state;
  if ('refused' in main.dataset || isBackFromSignIn) forgetPost(draft);
}

// signInWithDraft makes the header's link lead back to this page, with its draft.
function signInWithDraft(link) {
  link.search = new URLSearchParams({next: pageURL});
  link.target = '';
  link.addEventListener('click', () => {
    if (history.state) passOnDraft({draft: history.state, url: pageURL});
  });
}

// forgetPost sets the state of this entry of the history. From then on, Back and a reload load its URL with a GET,
// where they would have offered to send a form again.
function forgetPost(state) {
  history.replaceState(state, '');
}

// followSignIn reloads any page when another window has signed out, and a live one also when it has signed in.
// The agent ends the stream too, but behind a load balancer that may be with another agent.
function followSignIn() {
  const signedIn = document.getElementById('sign-out') !== null;
  const windows = new BroadcastChannel(`sign-in ${import.meta.url}`);
  windows.postMessage({epoch, signedIn});
  windows.addEventListener('message', ({data: other}) => {
    if (other.epoch !== epoch) {
      main.replaceChildren(); // during an outage, loading takes seconds
      forgetPost(history.state); // the agent decides whether a draft stays, since the other window may be the older one
      location.reload();
    } else if (other.signedIn !== signedIn && 'live' in main.dataset) {
      location.reload();
    }
  });
}

function closeMenus(except) {
  for (const menu of document.querySelectorAll('details[open]')) menu.open = menu.contains(except);
}

document.addEventListener('click', (event) => {
  // The second half of a double click may land on the next page, whose button would confirm what nobody has read.
  if (event.detail > 1 && event.target.matches('form[method=post] button')) event.preventDefault();
  closeMenus(event.target);
});
document.addEventListener('keydown', (event) => {
  if (event.key === 'Escape') {
    event.target.closest('details')?.querySelector('summary').focus();
    closeMenus(null);
  } else if (event.key === '/' && !event.ctrlKey && !event.metaKey && !event.target.matches('input, textarea')) {
    event.preventDefault();
    document.getElementById('search').focus();
  }
});
document.addEventListener('visibilitychange', tick);
addEventListener('pageshow', (event) => { // after Back, a search box must again say what the page shows
  if (event.persisted) document.querySelectorAll('form[autocomplete=off]').forEach((form) => form.reset());
});
receiveDraft();
const signIn = document.getElementById('sign-in');
if (editor) keepDraft(editor);
if (signIn && (editor || history.state)) signInWithDraft(signIn);
followSignIn();
setInterval(tick, 1000);
tick();
