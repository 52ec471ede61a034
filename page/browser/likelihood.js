"use strict";

// writeLikelihood fills in the section on how likely the failure was over time, if that was measured.
// run.likelihood.rise, if set, is the interval in which the failure became likely.
function writeLikelihood(app) {
  const { likelihood } = app.run;
  if (!likelihood) return;
  const { points, rise } = likelihood;
  const plots = [likelihoodPlot(app, 0, points.at(-1).at, rise ? 820 : 1240, "the run up to its failure")];
  if (rise) {
    const margin = Math.max(8 * (rise.until - rise.from), 0.02 * SECOND);
    plots.push(likelihoodPlot(app, Math.max(rise.from - margin, 0), rise.until + margin, 420, "around the rise"));
  }
  const show = () => {
    app.view.reveal(rise.from, rise.until);
    scrollToItem(app, null);
  };
  const section = document.getElementById("likelihood");
  section.hidden = false;
  section.append(
    make("h2", {}, "How likely the failure was"),
    make("p", {}, likelihood.summary + " ", rise ? make("button", { class: "link", onclick: show }, "Show it on the timeline") : ""),
    make("div", { class: "plots" }, ...plots),
    make("p", { class: "help" }, `Futures per moment: ${points[0].runs}. ` +
      "Each is a branch of the run with a different seed. " +
      "A point is the fraction of these futures that failed in the same way, with its 95 % confidence interval. The bars below are faults."));
}

// makeSVG creates an SVG element.
function makeSVG(tag, attributes, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

// likelihoodPlot draws the points in a window of time, above the faults.
function likelihoodPlot(app, from, until, width, title) {
  const { likelihood: { points, rise }, faults } = app.run;
  const [top, bottom, right, rowHeight] = [24, 164, 24, 6];
  const view = Object.assign(new View(until, () => {}), { from, left: 48, width: width - right });
  const x = (t) => view.x(Math.min(Math.max(t, from), until));
  const y = (rate) => bottom - rate * (bottom - top);
  const shown = faults.filter((f) => f.until >= from && f.from <= until);
  const classes = [...new Set(faults.map((f) => f.class))];
  const axis = bottom + 8 + classes.length * rowHeight;
  const parts = [makeSVG("text", { x: view.left, y: 12 }, title)];
  const line = (x1, y1, x2, y2, style) => makeSVG("line", { x1, y1, x2, y2, class: style });
  const band = (a, b, attributes, ...children) => makeSVG("rect", { x: x(a), width: Math.max(x(b) - x(a), 2), ...attributes }, ...children);

  for (const rate of [0, 0.5, 1]) {
    parts.push(line(view.left, y(rate), view.width, y(rate), "grid"),
      makeSVG("text", { x: view.left - 8, y: y(rate) + 4, "text-anchor": "end" }, `${100 * rate} %`));
  }
  const { all, digits } = ticks(view, 70);
  for (const t of all) {
    parts.push(line(x(t), top, x(t), axis, "grid"), makeSVG("text", { x: x(t), y: axis + 14, "text-anchor": "middle" }, formatSeconds(t, digits)));
  }
  if (rise) parts.push(band(rise.from, rise.until, { y: top, height: axis - top, class: "rise" }));
  for (const f of shown) {
    parts.push(band(f.from, f.until, { y: bottom + 8 + classes.indexOf(f.class) * rowHeight, height: rowHeight - 1, fill: `var(--${f.class})` },
      makeSVG("title", {}, describeItem(app.run, f))));
  }
  const inside = points.filter((p) => p.at >= from && p.at <= until);
  const failureRate = (p) => p.failed / p.runs;
  parts.push(makeSVG("polyline", { class: "curve", points: inside.map((p) => `${x(p.at)},${y(failureRate(p))}`).join(" ") }));
  for (const p of inside) {
    parts.push(makeSVG("g", { class: "point" },
      makeSVG("title", {}, `${formatSeconds(p.at)}: ${p.failed} of ${p.runs} fail (${(100 * p.low).toFixed(0)} to ${(100 * p.high).toFixed(0)} %)`),
      line(x(p.at), y(p.low), x(p.at), y(p.high), "interval"), makeSVG("circle", { cx: x(p.at), cy: y(failureRate(p)), r: 3.5 })));
  }
  return makeSVG("svg", { viewBox: `0 0 ${width} ${axis + 20}`, style: `flex: ${width} 1 ${width / 2}px`, role: "img", "aria-label": `Likelihood of the failure: ${title}` }, ...parts);
}
