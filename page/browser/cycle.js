"use strict";

// writeCycle draws the cycle of a finding whose operations have no order: a box for each, and between two boxes the reason why one
// must come first. The boxes link to the timeline. The section keeps its drawing for an item without a cycle.
function writeCycle(app, finding) {
  if (!finding?.cycle) return;
  const { cycle } = finding;
  const boxes = finding.ops.map((index, i) => cycleBox(app, app.run.ops[index], cycleLabel(i)));
  const arrow = (i, style) => make("div", { class: style },
    make("b", {}, `${cycleLabel(i)} before ${cycleLabel((i + 1) % cycle.length)}`), `, since ${cycle[i]}`);
  const last = cycle.length - 1;
  const row = cycle.flatMap((_, i) => (i < last ? [boxes[i], arrow(i, "forth")] : [boxes[i]]));
  const witnesses = boxes.slice(cycle.length);

  const section = document.getElementById("cycle");
  section.hidden = false;
  section.replaceChildren(
    make("h2", {}, `${finding.kind}: each transaction must come before the next, so none can be first`),
    make("div", { class: "scroller" }, make("div", { class: "ring" }, make("div", { class: "row" }, ...row), arrow(last, "back"))),
    witnesses.length > 0 ? make("div", { class: "witnesses" }, make("p", {}, "The proof also needs:"), ...witnesses) : "");
}

// cycleLabel returns the name of a finding's operation number i, as linearizability.Label does.
function cycleLabel(i) {
  return i < 26 ? String.fromCharCode("A".charCodeAt(0) + i) : `T${i + 1}`;
}

// cycleBox shows an operation with its steps. A click selects it on the timeline.
function cycleBox(app, op, label) {
  const show = () => {
    app.view.reveal(op.call, op.end);
    app.select(op, true);
  };
  const where = op.server >= 0 ? ` on ${nodeName(app.run, op.server)}` : "";
  return make("button", { class: "txn", "data-op": op.id, title: "Show it on the timeline", onclick: show },
    make("span", {}, make("b", {}, label), " ", make("span", { class: "link" }, nodeName(app.run, op.node) + where)),
    make("small", {}, `${formatSeconds(op.call, 4)} to ${formatSeconds(op.end, 4)}, ${outcomeLabel(op.outcome)}`),
    ...op.what.split("; ").map((step) => make("code", {}, step)));
}
