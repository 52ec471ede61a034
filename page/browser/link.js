"use strict";

// The fragment of the page's URL holds the window, the filters and the selection, as in
// #from=6.2&to=6.9&node=s1&hide=done&select=op-412. It omits what has its default, and needs no server.

// The filters that have one value each, by their names in a Filter and in the fragment.
const FILTER_FIELDS = ["node", "key", "messages", "search"];

// Browsers refuse to change the URL more than about ten times a second. In milliseconds.
const LINK_INTERVAL = 120;

// encodeLink returns the fragment for the state of the page, without the "#".
function encodeLink({ view, filter, selected }) {
  const fields = new URLSearchParams();
  if (view.length < view.end) {
    fields.set("from", Math.round(view.from) / SECOND);
    fields.set("to", Math.round(view.until) / SECOND);
  }
  for (const name of FILTER_FIELDS) {
    if (filter[name]) fields.set(name, filter[name]);
  }
  for (const name of TOGGLES) {
    const isOn = filter.toggles.has(name);
    if (isOn !== DEFAULT_TOGGLES.includes(name)) fields.append(isOn ? "show" : "hide", name);
  }
  if (selected) fields.set("select", itemName(selected));
  return fields.toString();
}

// decodeLink returns the state that a fragment describes. The defaults replace what this run does not have.
function decodeLink(run, fragment) {
  const fields = new URLSearchParams(fragment);
  const oneOf = (name, values) => (values.includes(fields.get(name)) ? fields.get(name) : "");
  const time = (name, otherwise) => {
    const ns = Math.round(parseFloat(fields.get(name)) * SECOND);
    return Number.isFinite(ns) ? ns : otherwise;
  };
  const toggles = [...DEFAULT_TOGGLES, ...fields.getAll("show")].filter((name) => !fields.getAll("hide").includes(name));
  return {
    from: time("from", 0),
    until: time("to", run.end),
    filter: {
      node: oneOf("node", run.nodes.map((n) => n.name)),
      key: oneOf("key", run.keys),
      messages: oneOf("messages", MESSAGE_MODES),
      search: fields.get("search") ?? "",
      toggles: new Set(toggles),
    },
    selected: findItem(run, fields.get("select")),
  };
}

function itemName(item) {
  return `${item.type}-${item.id}`;
}

// findItem returns the item that has a name of itemName, or null.
function findItem(run, name) {
  const lists = [run.findings, run.ops, run.faults, run.tour, run.states, run.terms, run.messages, run.events, run.nodes];
  const list = lists.find((items) => items.length > 0 && name?.startsWith(items[0].type + "-"));
  return list?.find((item) => itemName(item) === name) ?? null;
}

// saveLink writes the state of the page into its URL, without an entry in the browser's history.
function saveLink(app) {
  const fragment = encodeLink(app);
  if (app.linkTimer || fragment === location.hash.slice(1)) return;
  history.replaceState(null, "", fragment ? "#" + fragment : location.href.split("#")[0]);
  app.linkTimer = setTimeout(() => {
    app.linkTimer = null;
    saveLink(app); // what has changed in the meantime
  }, LINK_INTERVAL);
}

// followLink gives the page the state in its URL.
function followLink(app) {
  const link = decodeLink(app.run, location.hash.slice(1));
  app.view.set(link.from, link.until);
  app.setFilter(link.filter);
  app.select(link.selected);
  if (encodeLink(app) !== "") scrollToItem(app, link.selected);
}
