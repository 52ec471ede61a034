"use strict";

// The controls above the chart only show the filter, whose state is in the URL. They have autocomplete="off", or the
// browser would restore values after Back that the filter does not have.

// The IDs of the controls for FILTER_FIELDS.
const FILTER_CONTROLS = { node: "filter-node", key: "filter-key", messages: "messages", search: "search" };

// bindControls installs the handlers of the buttons and fields above the chart.
function bindControls(app) {
  const { run, view } = app;
  const on = (id, event, f) => document.getElementById(id).addEventListener(event, f);
  on("zoom-in", "click", () => app.zoom(0.5));
  on("zoom-out", "click", () => app.zoom(2));
  on("zoom-fit", "click", () => view.set(0, view.end));
  on("previous", "click", () => app.stepFinding(-1));
  on("next", "click", () => app.stepFinding(1));
  on("theme", "click", () => app.setTheme(nextOf(THEMES, app.theme)));
  for (const [field, id] of Object.entries(FILTER_CONTROLS)) {
    on(id, field === "search" ? "input" : "change", (e) => app.setFilter({ [field]: e.target.value }));
  }
  addOptions("filter-node", run.nodes.map((n) => n.name));
  addOptions("filter-key", run.keys);
  for (const id of ["previous", "next"]) document.getElementById(id).disabled = run.findings.length === 0;
  for (const outcome of OUTCOMES) {
    const count = run.ops.filter((o) => o.outcome === outcome).length;
    addToggle(app, "outcomes", outcome, outcomeLabel(outcome), make("small", {}, formatNumber(count)));
  }
  for (const kind of KINDS) {
    if (kind !== "plots" || run.measures.plots.length > 0) addToggle(app, "kinds", kind, kind);
  }
}

// nextOf returns the value that follows current, or the first after the last.
function nextOf(values, current) {
  return values[(values.indexOf(current) + 1) % values.length];
}

function addOptions(id, values) {
  document.getElementById(id).append(...values.map((v) => make("option", { value: v }, v)));
}

// addToggle creates the checkbox for an element of TOGGLES.
function addToggle(app, id, name, ...label) {
  const box = make("input", { type: "checkbox", autocomplete: "off", "data-show": name });
  box.addEventListener("change", () => {
    const toggles = new Set(app.filter.toggles);
    if (box.checked) toggles.add(name);
    else toggles.delete(name);
    app.setFilter({ toggles });
  });
  document.getElementById(id).append(make("label", { class: "toggle" }, box, ...label));
}

// showFilter sets the controls to the state of the filter, and says what it matches.
function showFilter({ run, filter }) {
  for (const [field, id] of Object.entries(FILTER_CONTROLS)) {
    const control = document.getElementById(id);
    if (control.value !== filter[field]) control.value = filter[field]; // an assignment may disturb typing
  }
  for (const box of document.querySelectorAll("[data-show]")) box.checked = filter.toggles.has(box.dataset.show);
  document.getElementById("matches").textContent = filter.active ? describeMatches(run, filter) : "";
}

// describeMatches counts the operations that pass the filter, and the faults and events that its search finds.
function describeMatches(run, filter) {
  const parts = [`${formatNumber(filter.shownOpCount)} of ${formatCount(run.ops.length, "operation")}`];
  const logLines = filter.foundEvents.filter((e) => e.kind === "log").length;
  const found = [[filter.foundFaults.length, "fault"], [logLines, "log line"], [filter.foundEvents.length - logLines, "other event"]];
  for (const [count, noun] of found) {
    if (count > 0) parts.push(formatCount(count, noun));
  }
  const lacksOps = run.ops.length < run.sample.ops;
  const lacksEvents = filter.words.length > 0 && !run.sample.all_events;
  return parts.join(", ") + (lacksOps || lacksEvents ? " (the page has only a sample)" : "");
}
