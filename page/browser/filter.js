"use strict";

// Outcomes of operations, and other groups of items that can be hidden.
const OUTCOMES = ["done", "condition not met", "failed", "unknown"];
const KINDS = ["faults", "plots", "leaders", "clocks", "disk errors", "logs", "other events"];

// A Filter selects the visible operations, faults and events. It stores the result in their shown field, so that
// texts are searched once per change of the filter and not once per frame.
class Filter {
  constructor(run) {
    this.run = run;
    this.node = "";
    this.key = "";
    this.words = [];
    this.outcomes = new Set(OUTCOMES);
    this.kinds = new Set(KINDS.filter((k) => k !== "logs"));
    this.apply();
  }

  search(text) {
    this.words = text.toLowerCase().split(/\s+/).filter(Boolean);
    this.apply();
  }

  matches(...texts) {
    if (this.words.length === 0) return true;
    const all = texts.join(" ").toLowerCase();
    return this.words.every((w) => all.includes(w));
  }

  // apply recomputes which items are shown.
  apply() {
    const name = (i) => (i >= 0 ? this.run.nodes[i].name : "");
    this.shownOpCount = 0; // number of visible operations
    this.run.ops.forEach((o) => {
      o.shown = this.outcomes.has(o.outcome) && (!this.key || o.key === this.key) &&
        (!this.node || name(o.node) === this.node || name(o.server) === this.node) &&
        this.matches(o.what, o.answer, o.error, o.outcome, name(o.node), name(o.server));
      this.shownOpCount += o.shown;
    });
    // If no fault matches the search, the search hides none of them, since they give context.
    const anyMatch = this.run.faults.some((f) => this.matches(f.text, f.kind));
    this.run.faults.forEach((f) => {
      f.shown = this.kinds.has("faults") && (!anyMatch || this.matches(f.text, f.kind)) && (!this.node || f.nodes.some((n) => name(n) === this.node));
    });
    this.run.events.forEach((e) => {
      e.shown = this.kinds.has(eventGroup(e)) && this.matches(e.text, e.kind, name(e.node)) && (!this.node || name(e.node) === this.node);
    });
    this.run.nodes.forEach((n) => { n.shownOps = n.ops.filter((o) => o.shown); n.shownEvents = n.events.filter((e) => e.shown); });
  }

  // hasLane reports whether the filter keeps a node's lane. When filtering by node, it keeps only that node, the
  // servers, and nodes with visible operations.
  hasLane(node) {
    if (!this.node || node.name === this.node || node.role === "server") return true;
    return node.shownOps.length > 0;
  }

  // active reports whether the filter restricts the operations.
  get active() { return this.words.length > 0 || this.key !== "" || this.node !== "" || this.outcomes.size < OUTCOMES.length; }
}

// eventGroup returns the element of KINDS that shows or hides an event.
function eventGroup(e) {
  if (e.kind === "log") return "logs";
  if (e.kind === "diskfail") return "disk errors";
  return "other events";
}
