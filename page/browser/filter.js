"use strict";

// Outcomes of operations, and other groups of items that can be hidden.
const OUTCOMES = ["done", "condition not met", "failed", "unknown"];
const KINDS = ["faults", "plots", "leaders", "clocks", "disk errors", "logs", "other events"];
const TOGGLES = [...OUTCOMES, ...KINDS];
const DEFAULT_TOGGLES = TOGGLES.filter((name) => name !== "logs");

// The messages to show: none, those between servers, or all.
const MESSAGE_MODES = ["", "servers", "all"];

// outcomeLabel returns the name of an outcome for the reader. As in the header and the terminal, an operation with an
// unknown outcome has failed, too.
function outcomeLabel(outcome) {
  return { failed: "failed, no effect", unknown: "failed, outcome unknown" }[outcome] ?? outcome;
}

// A Filter selects the visible operations, faults and events. It stores the result in their shown field, so that
// texts are searched once per change of the filter and not once per frame.
class Filter {
  constructor(run) {
    this.run = run;
    this.set({ node: "", key: "", messages: "", search: "", toggles: new Set(DEFAULT_TOGGLES) });
  }

  // set changes some of the fields that the constructor lists, and recomputes which items are shown.
  set(changes) {
    Object.assign(this, changes);
    this.words = this.search.toLowerCase().split(/\s+/).filter(Boolean);
    this.applyToOps();
    this.applyToFaults();
    this.applyToEvents();
  }

  // matches reports whether the texts together contain all words of the search.
  matches(...texts) {
    if (this.words.length === 0) return true;
    const all = texts.join(" ").toLowerCase();
    return this.words.every((w) => all.includes(w));
  }

  matchesEvent(e) { return this.matches(e.text, e.kind, nodeName(this.run, e.node)); }

  // concerns reports whether something that involves the nodes with these indices passes the filter by node. What
  // names no node, such as packet loss or a violated invariant, concerns all.
  concerns(...indices) {
    if (!this.node) return true;
    const names = indices.map((i) => nodeName(this.run, i)).filter(Boolean);
    return names.length === 0 || names.includes(this.node);
  }

  applyToOps() {
    const { run } = this;
    for (const o of run.ops) {
      o.shown = this.toggles.has(o.outcome) && (!this.key || o.key === this.key) && this.concerns(o.node, o.server) &&
        this.matches(o.what, o.answer, o.error, outcomeLabel(o.outcome), nodeName(run, o.node), nodeName(run, o.server));
    }
    for (const n of run.nodes) n.shownOps = n.ops.filter((o) => o.shown);
    this.shownOpCount = run.ops.filter((o) => o.shown).length;
  }

  // applyToFaults also sets the field tints. The filter by node only thins out the lane of the faults: the lanes
  // and plots that remain keep their tints, or they would show effects without a cause.
  applyToFaults() {
    const { faults } = this.run;
    const concernsNode = (f) => this.concerns(...f.nodes, ...f.sides.flat());
    const matches = (f) => this.matches(f.text, f.kind);
    this.foundFaults = this.words.length > 0 ? faults.filter((f) => matches(f) && concernsNode(f)) : [];
    for (const f of faults) {
      // A search that finds no fault hides none, since they give context.
      f.tints = this.toggles.has("faults") && (this.foundFaults.length === 0 || matches(f));
      f.shown = f.tints && concernsNode(f);
    }
  }

  applyToEvents() {
    const { events, nodes } = this.run;
    const passes = (e) => this.concerns(e.node) && this.matchesEvent(e);
    this.foundEvents = this.words.length > 0 ? events.filter(passes) : [];
    for (const e of events) e.shown = this.toggles.has(eventGroup(e)) && passes(e);
    for (const n of nodes) n.shownEvents = n.events.filter((e) => e.shown);
  }

  // hasLane reports whether the filter keeps a node's lane. When filtering by node, it keeps only that node, the
  // servers, and nodes with visible operations.
  hasLane(node) {
    if (!this.node || node.name === this.node || node.role === "server") return true;
    return node.shownOps.length > 0;
  }

  // active reports whether the filter restricts the operations.
  get active() {
    const hidesOutcome = OUTCOMES.some((outcome) => !this.toggles.has(outcome));
    return this.words.length > 0 || this.key !== "" || this.node !== "" || hidesOutcome;
  }
}

// eventGroup returns the element of KINDS that shows or hides an event.
function eventGroup(e) {
  if (e.kind === "log") return "logs";
  if (e.kind === "diskfail") return "disk errors";
  return "other events";
}
