"use strict";

// scrollToItem scrolls the page as little as it can to show the timeline, with the lane of an item and its details.
// The item may be null.
function scrollToItem(app, item) {
  document.getElementById("timeline").scrollIntoView({ block: "nearest" });
  if (!item) return;
  // The second operation of a finding is its cause, such as the write that a read has missed. If the screen is too
  // low for both lanes, the later scroll wins.
  const cause = item.type === "finding" && app.run.ops[item.ops[1]];
  const causeLane = cause && laneOf(app, cause);
  if (causeLane) scrollToLane(app, causeLane);
  const lane = laneOf(app, item);
  if (lane) scrollToLane(app, lane);
  app.details.element.scrollIntoView({ block: "nearest" });
}

// laneOf returns the lane in which an item begins, if it has one and the filter keeps it.
function laneOf({ run, layout }, item) {
  switch (item.type) {
    case "finding": return layout.byNode.get(run.ops[item.ops[0]]?.node);
    case "fault": return layout.lanes.find((l) => l.kind === "faults");
    case "phase": return layout.lanes.find((l) => l.kind === "tour");
    case "message": return layout.byNode.get(item.from);
    case "node": return layout.byNode.get(item.id);
    default: return layout.byNode.get(item.node);
  }
}

// scrollToLane brings a lane into the part of the screen that nothing covers. The toolbar stays at the top and, on a
// narrow screen, the details stay at the bottom.
function scrollToLane(app, lane) {
  const margin = 24;
  const chart = app.chart.getBoundingClientRect();
  const details = app.details.element.getBoundingClientRect();
  const isNarrow = details.left < chart.right;
  const free = {
    top: document.getElementById("toolbar").offsetHeight + margin,
    bottom: window.innerHeight - (isNarrow ? details.height : 0) - margin,
  };
  const top = chart.top + lane.y;
  const bottom = top + lane.height;
  if (top < free.top) window.scrollBy(0, top - free.top);
  else if (bottom > free.bottom) window.scrollBy(0, bottom - free.bottom);
}
