"use strict";

// The space in a plot's lane above its axis, for the title and the legend, and below it. In pixels.
const PLOT_HEAD = 23;
const PLOT_FOOT = 8;

// Lines often coincide, such as those of zones at 100 %. With different dashes each stays visible.
const DASHES = [[], [7, 4], [2, 3], [9, 3, 2, 3], [4, 7]];

// writeMeasures fills in the table of measures. It is collapsed if a check failed, since the findings then come first.
function writeMeasures(app) {
  const { rows, zones } = app.run.measures;
  if (rows.length === 0) return;
  const columns = zones.length > 0 ? ["site", ...zones] : ["value"];
  const head = ["measure", ...columns.map((name) => "#" + name), "", "meaning"];
  document.getElementById("verdicts").append(make("details", { id: "measures", open: app.run.run.ok },
    make("summary", {}, make("b", {}, "Measures")),
    make("div", { class: "card" }, table(head, rows.map((r) => [r.name, ...r.values, r.note, r.means])))));
}

// plotAxis returns the ticks of a plot's axis, a function that maps amounts to heights from 0 to 1, and one that
// formats them.
function plotAxis(plot) {
  const amounts = plot.lines.flatMap((line) => line.amounts).filter((a) => a > 0).sort((a, b) => a - b);
  if (plot.unit === "fraction") {
    // Higher amounts, such as the first errors of coordinates, would flatten the rest. They stay at the upper edge.
    const top = Math.min(roundStep(amounts.at(-1) ?? 1), Math.max(1, roundStep(amounts[amounts.length >> 1] ?? 1)));
    return { ticks: [0, top / 2, top], clipped: amounts.at(-1) > top, height: (a) => Math.min(a / top, 1), format: formatPercent };
  }
  const low = Math.floor(Math.log10(amounts[0] ?? 1));
  const high = Math.max(Math.ceil(Math.log10(amounts.at(-1) ?? 1)), low + 1);
  const exponents = new Set([low, Math.round((low + high) / 2), high]);
  return {
    ticks: [...exponents].map((e) => 10 ** e),
    height: (a) => Math.max((Math.log10(a) - low) / (high - low), 0),
    format: (a) => (a < 1 ? `${significant(a * 1000)} ms` : `${significant(a)} s`),
  };
}

function significant(x) { return Number(x.toPrecision(3)); }

function formatPercent(fraction) { return `${significant(fraction * 100)} %`; }

// drawPlot draws the lane of a plot.
function drawPlot(scene, lane) {
  const { ctx, view, colors } = scene;
  const { plot, axis } = lane;
  const height = lane.height - PLOT_HEAD - PLOT_FOOT;
  const y = (amount) => lane.y + PLOT_HEAD + (1 - axis.height(amount)) * height;
  ctx.textAlign = "right";
  for (const tick of axis.ticks) {
    const prefix = axis.clipped && tick === axis.ticks.at(-1) ? "≥ " : "";
    ctx.fillStyle = colors.soft;
    ctx.fillText(prefix + axis.format(tick), view.left - 6, y(tick));
    ctx.fillStyle = colors.grid;
    ctx.fillRect(view.left, y(tick) - 0.5, view.width - view.left, 1);
  }
  ctx.textAlign = "left";
  clipped(scene, () => {
    shadeFaults(scene, lane.y + PLOT_HEAD, height);
    drawPlotLegend(scene, lane);
    plot.lines.forEach((line, i) => strokeSeries(scene, i, () => traceLine(scene, line, y)));
  });
}

// shadeFaults shades the periods with faults. They form one path, so that overlapping faults are no darker than one.
function shadeFaults(scene, y, height) {
  const { ctx, run, view, colors } = scene;
  ctx.beginPath();
  for (const f of run.faults) {
    const b = f.tints && bar(view, f.from, f.until);
    if (b) ctx.rect(b.x, y, b.width, height);
  }
  ctx.fillStyle = colors.other;
  ctx.globalAlpha = 0.12;
  ctx.fill();
  ctx.globalAlpha = 1;
}

function drawPlotLegend(scene, lane) {
  const { ctx, view, colors } = scene;
  const { title, lines } = lane.plot;
  const y = lane.y + PLOT_HEAD / 2;
  let x = view.left + 4;
  const write = (text) => {
    ctx.fillText(text, x, y);
    x += ctx.measureText(text).width + 16;
  };
  ctx.fillStyle = colors.ink;
  write(title);
  ctx.fillStyle = colors.soft;
  lines.forEach((line, i) => {
    if (lines.length === 1) return;
    strokeSeries(scene, i, () => {
      ctx.moveTo(x, y);
      ctx.lineTo(x + 18, y);
    });
    x += 23;
    write(line.label);
  });
}

// strokeSeries draws the path that trace makes, in the style of a plot's line number i.
function strokeSeries(scene, i, trace) {
  const { ctx, colors } = scene;
  ctx.strokeStyle = seriesColor(colors, i);
  ctx.lineWidth = 1.8;
  ctx.setLineDash(DASHES[i % DASHES.length]);
  ctx.beginPath();
  trace();
  ctx.stroke();
  ctx.setLineDash([]);
}

// traceLine adds a step to the path for each point in the window, over the interval that ends at its time.
function traceLine(scene, line, y) {
  const { ctx, view } = scene;
  const first = lowerBound(line.times, (t) => t, view.from);
  const last = lowerBound(line.times, (t) => t, view.until + line.interval);
  for (let i = first; i < last; i++) {
    const b = bar(view, intervalStart(line, i), line.times[i], 0);
    if (!b) continue;
    const connected = i > first && line.times[i] - line.times[i - 1] < 1.5 * line.interval;
    if (connected) ctx.lineTo(b.x, y(line.amounts[i]));
    else ctx.moveTo(b.x, y(line.amounts[i]));
    ctx.lineTo(b.x + b.width, y(line.amounts[i]));
  }
}

// intervalStart returns the time from which a line's amount number i holds. The last may come after less than an interval.
function intervalStart(line, i) {
  return Math.max(line.times[i] - line.interval, line.times[i - 1] ?? 0);
}

// amountsAt describes the lines of the plot at a position of the chart, with the interval that each amount covers. It
// returns none outside the plots.
function amountsAt(app, x, y) {
  const lane = app.layout.lanes.find((l) => l.plot && y >= l.y && y < l.y + l.height);
  if (!lane || x <= app.view.left) return [];
  const at = app.view.t(x);
  let named = ""; // the last interval that the text names; the lines usually share it
  return lane.plot.lines.map((line) => {
    const i = lowerBound(line.times, (t) => t, at);
    const known = i < line.times.length && line.times[i] - at <= line.interval;
    if (!known) return `${line.label} no data`;
    const interval = `over ${formatSeconds(intervalStart(line, i), 1)} to ${formatSeconds(line.times[i], 1)}: `;
    const prefix = interval === named ? "" : interval;
    named = interval;
    return `${prefix}${line.label} ${lane.axis.format(line.amounts[i])}`;
  });
}
