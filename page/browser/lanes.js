"use strict";

// Heights in pixels.
const RULER = 26;
const HEIGHTS = { server: 46, agent: 30, client: 22, other: 20, group: 24, tour: 24, plot: 76 };
const FAULT_ROW = 15;

// Maximum number of rows in the lane of the faults.
const FAULT_ROWS = 9;

// computeLayout computes the position of each lane. The lanes of the tour and the faults come first, then the plots and the nodes.
function computeLayout(run, filter) {
  const rows = packFaults(run.faults.filter((f) => f.shown));
  const lanes = [];
  let y = RULER;
  const add = (lane, height) => {
    lanes.push({ ...lane, y, height });
    y += height;
  };
  if (run.tour.length > 0) add({ kind: "tour", label: "tour" }, HEIGHTS.tour);
  const hasEvents = run.worldEvents.some((e) => e.shown);
  if (rows > 0 || hasEvents) add({ kind: "faults", label: "faults" }, rows * FAULT_ROW + 8 + (hasEvents ? 12 : 0));
  if (filter.toggles.has("plots")) {
    for (const plot of run.measures.plots) add({ kind: "plot", plot, axis: plotAxis(plot) }, HEIGHTS.plot);
  }
  let group;
  for (const node of run.nodes) {
    if (!filter.hasLane(node) || (node.role === "other" && node.shownEvents.length === 0)) continue;
    if (node.group !== group) add({ kind: "group", label: node.group }, HEIGHTS.group);
    group = node.group;
    add({ kind: node.role, label: node.name, node }, HEIGHTS[node.role]);
  }
  return { lanes, height: y + 4, byNode: new Map(lanes.filter((l) => l.node).map((l) => [l.node.id, l])) };
}

// packFaults assigns a row to each fault, and returns the number of rows. If more than FAULT_ROWS faults
// overlap, the extra ones share the last row.
function packFaults(faults) {
  const rowEnds = [];
  for (const f of faults) {
    let row = rowEnds.findIndex((until) => until <= f.from);
    if (row < 0) row = Math.min(rowEnds.length, FAULT_ROWS - 1);
    rowEnds[row] = Math.max(f.until, rowEnds[row] || 0);
    f.row = row;
  }
  return rowEnds.length;
}
