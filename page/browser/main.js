"use strict";

// An App holds the state of the page, such as the run and the selection, and implements the user's actions.
class App {
  constructor(run) {
    this.run = run;
    this.chart = document.getElementById("chart");
    this.overview = document.getElementById("overview");
    this.view = new View(run.end, () => this.redraw());
    this.filter = new Filter(run);
    this.details = new Details(document.getElementById("details"), this);
    this.theme = "system";
    this.selected = null;
    this.lastFinding = null; // the one that was selected last
    this.linkTimer = null; // see saveLink
    this.maxLatency = run.messages.reduce((max, m) => Math.max(max, m.took), 0);
    this.overviewOps = [...run.ops].sort((a, b) => a.call - b.call);
    this.colors = applyTheme(this.theme);
    this.resize();
  }

  get scene() {
    const { run, view, filter, colors, selected, maxLatency, overviewOps } = this;
    return { run, view, filter, colors, selected, maxLatency, overviewOps, layout: this.layout, ctx: this.chart.getContext("2d"), hits: [], labels: [] };
  }

  // resize adapts the canvases to the page and the screen's resolution.
  resize() {
    this.layout = computeLayout(this.run, this.filter);
    document.documentElement.style.setProperty("--toolbar", document.getElementById("toolbar").offsetHeight + "px");
    this.view.width = this.chart.clientWidth || 800;
    this.chart.style.height = this.layout.height + "px";
    for (const [canvas, height] of [[this.chart, this.layout.height], [this.overview, 54]]) {
      const scale = window.devicePixelRatio || 1;
      canvas.width = Math.round(this.view.width * scale);
      canvas.height = Math.round(height * scale);
      canvas.getContext("2d").setTransform(scale, 0, 0, scale, 0, 0);
    }
    this.redraw();
  }

  // redraw schedules one draw for the next animation frame, however often it is called.
  redraw() {
    if (this.pending) return;
    this.pending = true;
    requestAnimationFrame(() => {
      this.pending = false;
      this.draw();
    });
  }

  draw() {
    this.lastScene = this.scene; // kept for hit testing
    drawChart(this.lastScene);
    drawOverview(this.overview.getContext("2d"), this.lastScene, 54);
    const { view } = this;
    document.getElementById("window").textContent = `${formatSeconds(view.from)} to ${formatSeconds(view.until)} (${formatDuration(Math.round(view.length))})`;
    this.details.followWindow();
    saveLink(this);
  }

  // select selects an item, or none if it is null, and shows its details. If reveal is set, it also moves the window
  // and scrolls the page to them.
  select(item, reveal = false) {
    this.selected = item;
    if (item?.type === "finding") this.lastFinding = item;
    writeCycle(this, item);
    if (item && reveal) this.moveWindowTo(item);
    this.details.show(item);
    this.details.element.scrollTop = 0;
    document.querySelectorAll("[data-finding]").forEach((b) => b.classList.toggle("selected", item !== null && item.type === "finding" && b.dataset.finding === String(item.id)));
    if (item && reveal) scrollToItem(this, item);
    this.redraw();
  }

  // moveWindowTo zooms to a finding. For any other item, it moves the window only if the item begins outside it.
  moveWindowTo(item) {
    if (item.type === "finding") {
      const ops = item.ops.slice(0, 3).map((i) => this.run.ops[i]);
      const from = Math.min(item.at, ...ops.map((o) => o.call));
      const until = Math.max(item.at, ...ops.slice(0, 1).map((o) => o.end), ...ops.slice(1).map((o) => Math.min(o.end, item.at + SECOND)));
      // If the operations involved began more than 5 s earlier, start the window shortly before the finding.
      if (item.at - from > 5 * SECOND) this.view.reveal(item.at - 0.2 * SECOND, until);
      else this.view.reveal(from, until);
      return;
    }
    const at = startTime(item);
    if (at === null || (at >= this.view.from && at <= this.view.until)) return;
    const until = { op: item.end, fault: item.until, phase: item.until, roleInterval: item.until, stateInterval: item.until }[item.type] || at;
    const half = Math.max(this.view.length / 2, (until - at) * 1.2);
    this.view.set(at - half, at + half);
  }

  // zoom zooms around the start of the selected item if that is in the window, and otherwise around the centre.
  zoom(factor) {
    const at = this.selected ? startTime(this.selected) : null;
    if (at !== null && at >= this.view.from && at <= this.view.until) this.view.zoom(factor, at);
    else this.view.zoom(factor);
  }

  // stepFinding selects the finding after (direction 1) or before (-1) the one that was selected last. If there is
  // none yet, it starts from the selected item.
  stepFinding(direction) {
    const { findings } = this.run;
    if (findings.length === 0) return;
    let index = findings.indexOf(this.lastFinding) + direction;
    if (!this.lastFinding) {
      const at = this.selected && startTime(this.selected);
      const following = lowerBound(findings, (f) => f.at, at ?? 0);
      index = direction > 0 ? following : following - 1;
    }
    this.select(findings.at(index % findings.length), true);
  }

  // setFilter changes fields of the filter, and updates all that depends on it.
  setFilter(changes) {
    this.filter.set(changes);
    showFilter(this);
    this.details.show(this.selected);
    this.resize();
  }

  setTheme(theme) {
    this.theme = theme;
    this.colors = applyTheme(theme);
    document.getElementById("theme").textContent = "Theme: " + theme;
    this.redraw();
  }

  // locate returns the position of an operation in pixels of the viewport, for tests and for the browser's
  // console.
  locate(op) {
    const lane = this.layout.byNode.get(op.node);
    const box = this.chart.getBoundingClientRect();
    return { x: box.left + this.view.x((op.call + op.end) / 2), y: box.top + lane.y + lane.height / 2 };
  }
}

// bindEvents installs the handlers for the pointer, resizing, the URL, printing and the system's color scheme.
function bindEvents(app) {
  const { chart, view } = app;
  chart.addEventListener("wheel", (e) => {
    if (e.offsetX < view.left) return; // over the lane labels, let the page scroll
    e.preventDefault();
    if (e.shiftKey || Math.abs(e.deltaX) > Math.abs(e.deltaY)) view.move(((e.deltaX || e.deltaY) / view.width) * view.length);
    else view.zoom(Math.exp(e.deltaY * 0.0018), view.t(e.offsetX));
  }, { passive: false });
  chart.addEventListener("pointerdown", (e) => drag(app, e));
  chart.addEventListener("pointermove", (e) => hover(app, e));
  chart.addEventListener("pointerleave", () => { document.getElementById("tip").hidden = true; });
  chart.addEventListener("dblclick", (e) => view.zoom(0.25, view.t(e.offsetX)));
  app.overview.addEventListener("pointerdown", (e) => brush(app, app.overview, e, (x) => ((x - view.left) / (view.width - view.left)) * view.end));
  window.addEventListener("resize", () => app.resize());
  window.addEventListener("hashchange", () => followLink(app));
  window.addEventListener("beforeprint", () => { app.colors = applyTheme("light"); app.draw(); });
  window.addEventListener("afterprint", () => app.setTheme(app.theme));
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => app.setTheme(app.theme));
}

// drag pans the window or, on the ruler, selects a new one. A click on an item selects it.
function drag(app, down) {
  const { chart, view } = app;
  const time = view.t(down.offsetX);
  if (down.offsetY < RULER && down.offsetX > view.left && !itemAt(app.lastScene, down.offsetX, down.offsetY)) {
    return brush(app, chart, down, (x) => view.t(x));
  }
  let moved = false;
  trackPointer(chart, down, (e) => {
    moved = moved || Math.abs(e.clientX - down.clientX) > 3;
    if (!moved) return;
    chart.classList.add("moving");
    view.move(time - view.t(down.offsetX + e.clientX - down.clientX));
  }, () => {
    chart.classList.remove("moving");
    if (!moved) app.select(itemAt(app.lastScene, down.offsetX, down.offsetY));
  });
}

// brush selects a window by dragging; a click centres the window there. toTime converts an x coordinate to a time.
function brush(app, canvas, down, toTime) {
  const from = toTime(down.offsetX);
  let to = from;
  trackPointer(canvas, down, (e) => { to = toTime(down.offsetX + e.clientX - down.clientX); }, (e) => {
    if (Math.abs(e.clientX - down.clientX) > 4) app.view.set(Math.min(from, to), Math.max(from, to));
    else app.view.set(from - app.view.length / 2, from + app.view.length / 2);
  });
}

// trackPointer handles a pointer's movements until its release.
function trackPointer(element, down, move, end) {
  element.setPointerCapture(down.pointerId);
  const up = (e) => {
    element.removeEventListener("pointermove", move);
    element.removeEventListener("pointerup", up);
    end(e);
  };
  element.addEventListener("pointermove", move);
  element.addEventListener("pointerup", up);
}

// hover shows a short description of the item under the pointer, or else the time there, with the amounts of a plot.
function hover(app, e) {
  const tip = document.getElementById("tip");
  const item = app.lastScene && itemAt(app.lastScene, e.offsetX, e.offsetY);
  app.chart.classList.toggle("pointing", Boolean(item));
  const time = e.offsetX > app.view.left ? formatSeconds(app.view.t(e.offsetX), 4) : "";
  tip.textContent = item ? `${describeItem(app.run, item)}` : [time, ...amountsAt(app, e.offsetX, e.offsetY)].join(" · ");
  tip.hidden = tip.textContent === "" || e.buttons > 0;
  const right = e.offsetX > app.view.width - 390;
  tip.style.left = right ? "" : e.offsetX + 14 + "px";
  tip.style.right = right ? app.view.width - e.offsetX + 14 + "px" : "";
  tip.style.top = e.offsetY + app.chart.offsetTop + 16 + "px";
}

// describeItem describes an item in one line. An operation's "what" and "answer" are its request and response; a
// message's "fate" is the reason why it was dropped, if it was.
function describeItem(run, item) {
  const name = (i) => nodeName(run, i);
  switch (item.type) {
    case "op": return `${name(item.node)}: ${item.what}${item.answer ? " → " + item.answer : ""} · ${outcomeLabel(item.outcome)} · ${formatDuration(item.took)}${item.findings.length > 0 ? " · " + item.findings[0].kind : ""}`;
    case "fault": case "phase": return `${item.text} · ${formatDuration(item.until - item.from)}`;
    case "roleInterval": return `${name(item.node)} is the ${item.role}${termSuffix(item)} · ${formatDuration(item.until - item.from)}`;
    case "stateInterval": return `${name(item.node)} is ${item.state} · ${item.why}`;
    case "message": return `${name(item.from)} → ${name(item.to)} · ${item.bytes} bytes · ${item.fate || item.protocol + ", " + formatDuration(item.took)}`;
    case "event": return `${item.kind} · ${item.text}`;
    case "finding": return `${item.kind}: ${item.text}`;
    default: return item.name;
  }
}

// bindKeys installs the keyboard shortcuts.
function bindKeys(app) {
  const { view } = app;
  const actions = {
    "+": () => app.zoom(0.5), "=": () => app.zoom(0.5), "-": () => app.zoom(2), "0": () => view.set(0, view.end),
    ArrowLeft: () => view.move(-view.length / 5), ArrowRight: () => view.move(view.length / 5),
    n: () => app.stepFinding(1), p: () => app.stepFinding(-1),
    m: () => app.setFilter({ messages: nextOf(MESSAGE_MODES, app.filter.messages) }),
    "/": () => document.getElementById("search").focus(),
    Escape: () => app.select(null),
  };
  document.addEventListener("keydown", (e) => {
    const typing = ["INPUT", "SELECT", "TEXTAREA"].includes(e.target.tagName) && e.target.type !== "checkbox";
    if (e.key === "Escape") e.target.blur();
    if (e.ctrlKey || e.metaKey || e.altKey || (typing && e.key !== "Escape") || !actions[e.key]) return;
    e.preventDefault();
    actions[e.key]();
  });
}

// writeSamplingNotice says how much of the run's data the page includes, if it omits any.
function writeSamplingNotice(app) {
  const { sample, messages, events, ops } = app.run;
  const parts = [];
  const fraction = (kept, all, what) => `${kept.toLocaleString("en")} of ${all.toLocaleString("en")} ${what}`;
  if (!sample.all_messages) parts.push(fraction(messages.length, sample.messages, `messages, from ${sample.windows.length} time windows, with a preference for those around findings, elections and faults`));
  if (!sample.all_events) parts.push(fraction(events.length, sample.events, "log lines and events, with a preference for severe ones"));
  if (ops.length < sample.ops) parts.push(fraction(ops.length, sample.ops, "operations"));
  document.getElementById("sampled").textContent = parts.length > 0 ? `To limit its size, this page includes only ${parts.join("; ")}. The trace of the run has all events.` : "";
}

function main() {
  const run = load(document.getElementById("data").textContent);
  const app = new App(run);
  writeSummary(app);
  writeMeasures(app);
  writeNotes(app);
  writeCycle(app, run.findings.find((f) => f.id === 0)); // the one that the terminal prints
  writeLikelihood(app);
  writeMore(app);
  writeSamplingNotice(app);
  bindControls(app);
  bindEvents(app);
  bindKeys(app);
  followLink(app);
  window.report = app;
}

main();
