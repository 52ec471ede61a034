"use strict";

// make creates an element. It adds string children as text, never as HTML, since they may contain any characters.
function make(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
    else if (value !== undefined && value !== false) element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...children.filter((c) => c !== null && c !== undefined && c !== ""));
  return element;
}

// definitionList creates a list of names and values. It omits pairs whose value is empty.
function definitionList(pairs) {
  const shown = pairs.filter(([, value]) => value !== "" && value !== null && value !== undefined);
  return make("dl", {}, ...shown.flatMap(([name, value]) => [make("dt", {}, name), make("dd", {}, value)]));
}

// heading shows the name and the kind of an item.
function heading(text, kind) {
  return make("h2", {}, text, make("small", {}, kind));
}

// firstOf returns the elements that render makes of the first items, and a button that puts the others in its place.
// Every list that may be long goes through it, so that none is cut without a word.
function firstOf(items, count, render) {
  const first = items.slice(0, count).map(render);
  if (items.length <= count) return first;
  const more = make("button", { class: "link more" }, `and ${formatNumber(items.length - count)} more`);
  more.addEventListener("click", () => more.replaceWith(...items.slice(count).map(render)));
  return [...first, more];
}

// Details shows the selected item in the side panel.
class Details {
  constructor(element, app) {
    this.element = element;
    this.app = app;
  }

  show(item) {
    const methods = { op: "operation", fault: "fault", phase: "phase", stateInterval: "stateInterval", roleInterval: "roleInterval", message: "message", event: "event", node: "node", finding: "finding" };
    this.shownWindow = null; // see useWindow
    const content = item ? this[methods[item.type]](item) : [...this.searchResults(), ...this.legend()];
    this.element.replaceChildren(...content);
    this.element.dataset.type = item ? item.type : "";
  }

  // useWindow returns the visible window of time, and notes that the details depend on it.
  useWindow() {
    const { from, until } = this.app.view;
    this.shownWindow = { from, until };
    return this.shownWindow;
  }

  // followWindow updates the details if they depend on a window that has moved.
  followWindow() {
    const { view, selected } = this.app;
    const shown = this.shownWindow;
    if (shown && (shown.from !== view.from || shown.until !== view.until)) this.show(selected);
  }

  name(i) { return nodeName(this.app.run, i); }

  // link creates a button that selects another item.
  link(text, item) {
    return make("button", { class: "link", onclick: () => this.app.select(item, true) }, text);
  }

  nodeLink(i) { return i >= 0 ? this.link(this.name(i), this.app.run.nodes[i]) : ""; }

  operation(op) {
    return [
      heading(op.what, "operation"),
      ...firstOf(op.findings, 5, (f) => this.findingBox(f)),
      definitionList([
        ["client", this.nodeLink(op.node)],
        ["server", this.nodeLink(op.server)],
        ["key", op.key],
        ["outcome", outcomeLabel(op.outcome)],
        ["response", op.answer],
        ["error", op.error],
        ["called", formatSeconds(op.call, 6)],
        [op.outcome === "unknown" ? "abandoned" : "returned", formatSeconds(op.end, 6)],
        ["took", formatDuration(op.took)],
      ]),
      ...this.nearbyWrites(op),
      this.commands(op.call - 0.05 * SECOND, op.end + 0.05 * SECOND),
    ];
  }

  findingBox(finding) {
    return make("div", { class: "violation" }, make("b", {}, finding.kind), ": " + finding.text, " ", this.link("show it", finding));
  }

  // nearbyWrites lists the other operations on the key of op, within 0.5 s of it. It omits reads: operations
  // whose steps all begin with "get", "read" or "scan".
  nearbyWrites(op) {
    const onlyReads = (o) => o.what.split("; ").every((step) => /^(get|read|scan)/i.test(step));
    const same = this.app.run.ops.filter((o) => o.key === op.key && o !== op && o.call < op.end + 0.5 * SECOND && o.end > op.call - 0.5 * SECOND && !onlyReads(o));
    if (same.length === 0) return [];
    return [make("h3", {}, `Writes to ${op.key} at that time`), this.list(same.map((o) => [o.call, `${this.name(o.node)}: ${o.what} (${outcomeLabel(o.outcome)})`, o, 0]), 12)];
  }

  // list creates a clickable list from rows of [time, text, item, level]. At first it shows only count of them.
  list(rows, count = 20) {
    return make("div", { class: "lines" }, ...firstOf(rows, count, ([at, text, item, level]) =>
      make("button", { class: "line level" + level, onclick: () => this.app.select(item, true) }, make("time", {}, formatSeconds(at, 4)), text)));
  }

  // commands shows the command lines for printing an interval's trace and for debugging at the interval's midpoint.
  commands(from, until) {
    const lines = this.app.run.replay.map((c) => c.line);
    const command = (name) => lines.find((line) => line.startsWith("simctl " + name));
    const at = (t) => `${Math.max(t / SECOND, 0).toFixed(3)}s`;
    const section = (title, line) => (line ? [make("h3", {}, title), make("code", {}, line)] : []);
    const middle = at((from + until) / 2);
    const debug = command("debug")?.replace("simctl debug", `simctl debug -until 'at>=${middle}'`)
      || lines.find((line) => line.includes(" -harness.debug "))?.replace("goto 0s", `goto ${middle}`);
    return make("div", {},
      ...section("Every event at that time", command("trace") && `${command("trace")} -from ${at(from)} -to ${at(until)}`),
      ...section("Inspect the nodes at that time", debug));
  }

  finding(f) {
    return [
      heading(f.kind, "finding of the check " + f.check),
      make("div", { class: "violation" }, f.text),
      f.expected ? make("p", {}, "The scenario expects this check to fail.") : null,
      f.ops.some((i) => !this.app.run.ops[i].shown) ? make("p", { id: "filtered" }, "The filters hide operations of this finding from the timeline.") : null,
      make("h3", {}, f.ops.length > 0 ? "Operations involved" : ""),
      this.list(f.ops.map((i) => this.app.run.ops[i]).map((o) => [o.call, `${this.name(o.node)}: ${o.what}${o.answer ? " → " + o.answer : ""}${o.server >= 0 ? ", via " + this.name(o.server) : ""}`, o, 0])),
      make("h3", {}, "Faults and leaders at that time"),
      this.list(this.conditionsAt(f.at)),
      this.commands(f.at - 0.2 * SECOND, f.at + 0.2 * SECOND),
    ].filter(Boolean);
  }

  // conditionsAt lists the phase of the tour, the roles (such as leader), faults, paused nodes, and down nodes other than clients, at a time.
  conditionsAt(time) {
    const { tour, faults, terms, states, nodes } = this.app.run;
    const isUnusual = (s) => s.state === "paused" || (s.state === "down" && nodes[s.node].role !== "client");
    return [
      ...tour.filter((p) => p.from <= time && time <= p.until).map((p) => [p.from, p.text, p, 0]),
      ...terms.filter((r) => r.from <= time && time <= r.until).map((r) => [r.from, `${this.name(r.node)} was the ${r.role}${termSuffix(r)}`, r, 0]),
      ...faults.filter((f) => f.from <= time && time <= f.until).map((f) => [f.from, f.text, f, 2]),
      ...states.filter((s) => isUnusual(s) && s.from <= time && time < s.until).map((s) => [s.from, `${this.name(s.node)} is ${s.state} (${s.why})`, s, 2]),
    ];
  }

  fault(f) {
    const links = (nodes) => make("span", {}, ...nodes.flatMap((n, i) => [i > 0 ? ", " : "", this.nodeLink(n)]));
    return [
      heading(f.text, f.kind),
      definitionList([
        ["began", formatSeconds(f.from)], ["ended", formatSeconds(f.until)], ["lasted", formatDuration(f.until - f.from)],
        ...(f.sides.length > 0 ? f.sides.map((nodes, i) => [sideName(i), links(nodes)]) : [["targets", links(f.nodes)]]),
      ]),
      this.zoomTo(f.from, f.until),
      this.commands(f.from - 0.05 * SECOND, f.until + 0.05 * SECOND),
    ];
  }

  phase(p) {
    return [
      heading(p.text, "tour"),
      definitionList([["began", formatSeconds(p.from)], ["ended", formatSeconds(p.until)], ["lasted", formatDuration(p.until - p.from)]]),
      this.zoomTo(p.from, p.until),
      this.commands(p.from - 0.05 * SECOND, p.until + 0.05 * SECOND),
    ];
  }

  stateInterval(s) {
    return [
      heading(`${this.name(s.node)} is ${s.state}`, "state"),
      definitionList([["node", this.nodeLink(s.node)], ["from", formatSeconds(s.from)], ["until", formatSeconds(s.until)], ["for", formatDuration(s.until - s.from)], ["cause", s.why], ["release", s.release]]),
      this.zoomTo(s.from, s.until),
      ...this.logs(this.app.run.nodes[s.node]),
    ];
  }

  roleInterval(r) {
    return [
      heading(`${this.name(r.node)} is the ${r.role}`, r.term > 0 ? `term ${r.term}` : "role"),
      definitionList([["first seen", formatSeconds(r.from)], ["last seen", formatSeconds(r.until)], ["for", formatDuration(r.until - r.from)], ["server", this.nodeLink(r.node)]]),
      make("p", {}, "The leaders of Tribune are read from the trace; other roles are polled every 50 ms. A paused leader does not know that it is deposed."),
      this.zoomTo(r.from, r.until),
      ...this.logs(this.app.run.nodes[r.node]),
    ];
  }

  message(m) {
    return [
      heading(`${this.name(m.from)} → ${this.name(m.to)}`, "message"),
      definitionList([
        [m.fate ? "dropped at" : "sent", formatSeconds(m.sent, 6)], [m.fate ? "lost" : "arrived", m.fate || formatSeconds(m.arrived, 6)], ["latency", m.fate ? "" : formatDuration(m.took)],
        ["bytes", m.bytes.toLocaleString("en")], ["protocol", m.protocol], ["from", this.nodeLink(m.from)], ["to", this.nodeLink(m.to)],
      ]),
      this.commands(m.sent - 0.01 * SECOND, m.arrived + 0.01 * SECOND),
    ];
  }

  event(e) {
    return [
      heading(e.kind === "log" ? ["debug", "info", "warning", "error"][e.level] : e.kind, "event"),
      make("p", {}, e.text),
      definitionList([["at", formatSeconds(e.at, 6)], ["node", this.nodeLink(e.node)]]),
      ...(e.node >= 0 ? this.logs(this.app.run.nodes[e.node], e) : []),
    ];
  }

  node(n) {
    const { from, until } = this.useWindow();
    const middle = (from + until) / 2;
    const isFiltered = this.app.filter.node === n.name;
    const state = stateAt(n, middle);
    const offset = offsetAt(n, middle);
    return [
      heading(n.name, n.role),
      definitionList([
        ["at", `${formatSeconds(middle)} (the middle of the window)`],
        ["state", state ? `${state.state} (${state.why})` : ""],
        ["clock", n.role === "server" && offset !== null ? (Math.round(offset) === 0 ? "accurate" : `off by ${formatDuration(Math.round(offset))}`) : ""],
        [n.terms.every((r) => r.role === "leader") ? "terms led" : "terms", [...new Set(n.terms.map((r) => r.term))].filter((t) => t > 0).join(", ")],
        ["operations", n.ops.length > 0 ? n.ops.length.toLocaleString("en") : ""],
        ["faults", n.faults.length > 0 ? String(n.faults.length) : ""],
      ]),
      make("button", { class: "only", onclick: () => this.app.setFilter({ node: isFiltered ? "" : n.name }) }, isFiltered ? "show all nodes" : "only this node"),
      ...this.logs(n),
    ];
  }

  zoomTo(from, until) {
    return make("p", {}, make("button", { onclick: () => this.app.view.reveal(from, until) }, "zoom to it"));
  }

  // logs lists the log lines and events of a node in the window that match the search. For a given event it lists
  // all within 2 s, as its context.
  logs(node, event) {
    const { run, filter } = this.app;
    const { from, until } = event ? { from: event.at - 2 * SECOND, until: event.at + 2 * SECOND } : this.useWindow();
    const all = node.events.filter((e) => e.at >= from && e.at <= until);
    const lines = event ? all : all.filter((e) => filter.matchesEvent(e));
    const range = `${formatSeconds(Math.max(from, 0), 2)} to ${formatSeconds(Math.min(until, run.end), 2)}`;
    const remarks = [];
    if (lines.length < all.length) remarks.push(`${formatNumber(lines.length)} of ${formatNumber(all.length)} match the search`);
    if (!run.sample.all_events) remarks.push("the page has only a sample");
    if (all.length === 0 && remarks.length === 0) return [];
    return [
      make("h3", {}, [`Log lines and events of ${node.name}, ${range}`, ...remarks].join("; ")),
      this.list(lines.map((e) => [e.at, e.text, e, e.level]), 300),
    ];
  }

  // searchResults lists the log lines and events that the search finds, also those that the timeline hides.
  searchResults() {
    const { foundEvents } = this.app.filter;
    if (foundEvents.length === 0) return [];
    return [
      heading("Log lines and events", "that match the search"),
      this.list(foundEvents.map((e) => [e.at, `${this.name(e.node)} ${e.text}`, e, e.level])),
    ];
  }

  // legend explains the timeline while no item is selected.
  legend() {
    const swatch = (shapes) => {
      const svg = document.createElementNS("http://www.w3.org/2000/svg", "svg");
      svg.setAttribute("viewBox", "0 0 28 14");
      for (const [tag, attributes] of shapes) {
        const shape = document.createElementNS("http://www.w3.org/2000/svg", tag);
        Object.entries(attributes).forEach(([k, v]) => shape.setAttribute(k, v));
        svg.append(shape);
      }
      return svg;
    };
    const rows = [...OUTCOMES.map((o) => [outcomeShape(o), "operation: " + outcomeLabel(o)]),
      [[["rect", { x: 2, y: 1, width: 24, height: 12, rx: 4, fill: "none", stroke: "var(--bad)", "stroke-width": 2 }]], "operation with an impossible result"],
      [[["rect", { x: 0, y: 1, width: 28, height: 12, rx: 3, fill: "var(--leader)" }]], "leader, with its term"],
      [[["rect", { x: 0, y: 0, width: 28, height: 14, fill: "var(--up)" }], ["path", { d: "M0 14L14 0M7 14L21 0M14 14L28 0M21 14L28 7M0 7L7 0", stroke: "var(--paused)", "stroke-width": 1.6 }]], "paused"],
      [[["rect", { x: 0, y: 0, width: 28, height: 14, fill: "var(--up)" }], ["path", { d: "M0 14L14 0M4 14L18 0M8 14L22 0M12 14L26 0M16 14L28 2M20 14L28 6M0 10L10 0M0 6L6 0", stroke: "var(--down)", "stroke-width": 1.6 }]], "down"],
      ...["network", "process", "disk", "clock"].map((c) => [[["rect", { x: 0, y: 1, width: 28, height: 12, fill: `var(--${c})`, opacity: 0.3 }], ["rect", { x: 0, y: 1, width: 3, height: 12, fill: `var(--${c})` }]], `${c} fault`]),
      [[["rect", { x: 0, y: 1, width: 28, height: 12, fill: "var(--action)", opacity: 0.3 }], ["rect", { x: 0, y: 1, width: 3, height: 12, fill: "var(--action)" }]], "action of an operator"],
      [[1, 2].map((n) => ["rect", { x: 0, y: 7 * (n - 1), width: 28, height: 7, fill: `var(--series${n})`, opacity: 0.35 }]), "sides of a partition"],
      [[["path", { d: "M0 12L10 4L28 8", stroke: "var(--clock)", "stroke-width": 1.6, fill: "none" }]], "offset of a server's clock"],
      [[["path", { d: "M9 2L19 2L14 12Z", fill: "var(--disk)" }]], "disk error"],
      [[["path", { d: "M9 2L19 2L14 12Z", fill: "var(--bad)" }]], "finding, or violated invariant"],
      [[["rect", { x: 13, y: 3, width: 2, height: 8, fill: "var(--soft)" }]], "log line or other event"],
      [[["rect", { x: 0, y: 0, width: 28, height: 14, fill: "var(--good)", opacity: 0.12 }]], "recovery phase"],
      ...(this.app.filter.messages ? messageLegend(this.app.run) : []),
    ];
    return [
      heading("Nothing is selected", ""),
      make("p", {}, "Click an operation, a fault, a node's name or a message to see its details here."),
      make("h3", {}, "Legend"),
      make("div", { class: "legend" }, ...rows.flatMap(([shapes, text]) => [swatch(shapes), make("span", {}, text)])),
    ];
  }
}

// messageLegend returns the rows of the legend for what drawMessages draws.
function messageLegend(run) {
  const arrow = (color, dashes) => [
    ["path", { d: "M1 7H22", stroke: color, "stroke-dasharray": dashes }],
    ["path", { d: "M20 4L27 7L20 10Z", fill: color }],
  ];
  const rows = [
    [arrow("var(--tcp)", "none"), "message over TCP"],
    [arrow("var(--udp)", "3 2"), "message over UDP"],
    [[["path", { d: "M1 7H22M19 4L25 10M25 4L19 10", stroke: "var(--bad)" }]], "lost message"],
  ];
  const shade = [["rect", { x: 0, y: 0, width: 28, height: 14, fill: "var(--soft)", opacity: 0.2 }]];
  return run.sample.all_messages ? rows : [...rows, [shade, "time whose messages the page omits"]];
}

// outcomeShape returns the SVG shapes of an outcome for the legend. They match those of drawOp.
function outcomeShape(outcome) {
  const color = `var(--${outcomeColor(outcome)})`;
  if (outcome === "done") return [["rect", { x: 2, y: 3, width: 24, height: 8, fill: color }]];
  if (outcome === "condition not met") return [["rect", { x: 3, y: 3.5, width: 22, height: 7, fill: "none", stroke: color, "stroke-width": 1.4 }]];
  if (outcome === "failed") return [["path", { d: "M2 7H22", stroke: color, "stroke-width": 1.4 }], ["path", { d: "M18 7L22 3L26 7L22 11Z", fill: color }]];
  return [["rect", { x: 2, y: 4, width: 18, height: 6, fill: "none", stroke: color, "stroke-dasharray": "4 3" }], ["path", { d: "M18 4L25 11M25 4L18 11", stroke: color, "stroke-width": 2 }]];
}
