"use strict";

// A scene holds the state that the draw functions share; App.scene in main.js lists its fields. Drawing
// adds a hit box or a hit line for each clickable item to hits. The window is the visible time range, view.from to view.until.

const FONT = '11px system-ui, -apple-system, "Segoe UI", Roboto, "DejaVu Sans", sans-serif';

function drawChart(scene) {
  const { ctx, view, layout, colors } = scene;
  scene.hits = [];
  ctx.font = FONT;
  ctx.textBaseline = "middle";
  ctx.fillStyle = colors.card;
  ctx.fillRect(0, 0, view.width, layout.height);
  clipped(scene, () => drawRecoveryPhase(scene));
  for (const lane of layout.lanes) drawLane(scene, lane);
  drawGrid(scene);
  clipped(scene, () => {
    drawFindings(scene);
    drawMessages(scene); // later, so that a ring does not take the clicks on the arrows in it
    drawSelection(scene);
  });
  drawRuler(scene);
}

// clipped calls draw with the canvas clipped to the timeline, the area to the right of the lane labels.
function clipped(scene, draw) {
  const { ctx, view, layout } = scene;
  ctx.save();
  ctx.beginPath();
  ctx.rect(view.left, 0, view.width - view.left, layout.height);
  ctx.clip();
  draw();
  ctx.restore();
}

function addHitBox(scene, x, y, width, height, item) {
  scene.hits.push({ x, y, width, height, item });
}

function addHitLine(scene, start, end, item) {
  scene.hits.push({ start, end, item });
}

// itemAt returns the item at a position: the nearest line that is within reach, or else the last box drawn there.
function itemAt(scene, x, y) {
  // What begins before the window reaches under the labels, where it is not drawn.
  const hits = x < scene.view.left ? scene.hits.filter((h) => h.item.type === "node") : scene.hits;
  const hit = nearestLine(hits.filter((h) => h.start), { x, y }) ?? hits.findLast((h) => !h.start && boxContains(h, x, y));
  return hit?.item ?? null;
}

function boxContains(box, x, y) {
  const tolerance = 2; // a short operation is only three pixels wide
  return x >= box.x - tolerance && x <= box.x + box.width + tolerance && y >= box.y && y <= box.y + box.height;
}

// nearestLine returns the hit line that is nearest to a point, or null if none is within four pixels.
function nearestLine(lines, point) {
  let nearest = null;
  let reach = 4;
  for (const line of lines) {
    const distance = distanceToLine(line, point);
    if (distance > reach) continue;
    nearest = line;
    reach = distance;
  }
  return nearest;
}

function distanceToLine({ start, end }, point) {
  const dx = end.x - start.x;
  const dy = end.y - start.y;
  const projection = ((point.x - start.x) * dx + (point.y - start.y) * dy) / (dx * dx + dy * dy || 1);
  const along = Math.min(Math.max(projection, 0), 1); // 0 is the start, and 1 the end
  return Math.hypot(start.x + along * dx - point.x, start.y + along * dy - point.y);
}

// bar returns the x and width in pixels of a time interval, clipped to the timeline and at least minWidth wide,
// or null if the interval is outside the window.
function bar(view, from, until, minWidth = 1) {
  if (until < view.from || from > view.until) return null;
  const x = Math.max(view.x(from), view.left);
  const end = Math.min(view.x(until), view.width);
  return { x, width: Math.max(end - x, minWidth) };
}

// drawLabel draws a text within a width, shortened if necessary. It draws nothing if three characters do not fit,
// or if another label is in the way.
function drawLabel(scene, text, x, y, width) {
  const { ctx } = scene;
  let label = text;
  for (let letters = Math.min(text.length - 1, Math.floor(width / 4)); ctx.measureText(label).width > width; letters--) {
    if (letters < 3) return;
    label = text.slice(0, letters) + "…";
  }
  if (claim(scene, x, y, ctx.measureText(label).width)) ctx.fillText(label, x, y);
}

// claim reserves the space of a label in the lane that is being drawn, and reports whether it was free.
function claim(scene, x, y, width) {
  const lineHeight = 12;
  const gap = 4;
  const taken = scene.labels.some((l) => Math.abs(l.y - y) < lineHeight && x < l.x + l.width + gap && l.x < x + width + gap);
  if (!taken) scene.labels.push({ x, y, width });
  return !taken;
}

// drawRecoveryPhase shades the part of the run after the fault phase.
function drawRecoveryPhase(scene) {
  const { ctx, run, view, layout, colors } = scene;
  if (!run.run.healed) return;
  const b = bar(view, run.run.healed, run.end);
  if (!b) return;
  ctx.fillStyle = colors.good;
  ctx.globalAlpha = 0.07;
  ctx.fillRect(b.x, RULER, b.width, layout.height - RULER);
  ctx.globalAlpha = 1;
}

function drawLane(scene, lane) {
  const { ctx, view, colors } = scene;
  ctx.fillStyle = colors.line;
  ctx.fillRect(0, lane.y + lane.height - 0.5, view.width, 0.5);
  if (lane.kind === "plot") return drawPlot(scene, lane);
  scene.labels = [];
  ctx.fillStyle = lane.node && lane.node.name === scene.filter.node ? colors.accent : colors.ink;
  ctx.textAlign = "left";
  const labelWidth = (lane.kind === "group" ? view.width : view.left) - 10;
  drawLabel(scene, lane.label, 8, lane.y + (lane.kind === "server" ? 14 : lane.height / 2), labelWidth);
  if (lane.kind === "group") {
    ctx.globalAlpha = 0.1;
    ctx.fillRect(0, lane.y, view.width, lane.height);
    ctx.globalAlpha = 1;
    return;
  }
  if (lane.node) addHitBox(scene, 0, lane.y, view.left, lane.height, lane.node);
  if (lane.kind === "server") drawOffsetLabel(scene, lane);
  clipped(scene, () => {
    if (lane.kind === "tour") return drawTour(scene, lane);
    if (lane.kind === "faults") {
      drawFaults(scene, lane);
      return drawEvents(scene, lane, scene.run.worldEvents.filter((e) => e.shown));
    }
    if (lane.kind === "server" || lane.kind === "agent") drawAgent(scene, lane);
    if (lane.kind === "client") drawPauses(scene, lane);
    drawOps(scene, lane);
    drawEvents(scene, lane, lane.node.shownEvents);
  });
}

// drawTour draws the phases of the tour. A chore may take no time, so its name may reach into the following laps, which get
// the space that remains.
function drawTour(scene, lane) {
  const { ctx, run, view, colors } = scene;
  const y = lane.y + 4;
  const height = lane.height - 8;
  const laps = run.tour.filter((p) => p.name === "lap");
  const chores = run.tour.filter((p) => p.name !== "lap");
  const visible = (phases) => phases.map((p) => ({ p, b: bar(view, p.from, p.until, 2) })).filter(({ b }) => b);
  for (const { p, b } of visible([...laps, ...chores])) {
    const isLap = p.name === "lap";
    ctx.fillStyle = isLap ? colors.soft : colors.action;
    ctx.globalAlpha = isLap ? 0.15 : 0.28;
    ctx.fillRect(b.x, y, b.width, height);
    ctx.globalAlpha = 1;
    if (!isLap) ctx.fillRect(b.x, y, 2.5, height);
    addHitBox(scene, b.x, y, b.width, height, p);
  }
  ctx.fillStyle = colors.ink;
  visible(chores).forEach(({ p, b }, i, all) => {
    const end = all[i + 1]?.b.x ?? view.width;
    drawLabel(scene, p.name, b.x + 5, y + height / 2 + 0.5, end - b.x - 6);
  });
  ctx.fillStyle = colors.soft;
  for (const { p, b } of visible(laps)) drawLabel(scene, p.name, b.x + 6, y + height / 2 + 0.5, b.width - 8);
}

function drawFaults(scene, lane) {
  const { ctx, run, view, colors } = scene;
  for (const f of run.faults) {
    const b = f.shown && bar(view, f.from, f.until, 2);
    if (!b) continue;
    const y = lane.y + 4 + f.row * FAULT_ROW;
    const height = FAULT_ROW - 3;
    ctx.fillStyle = colors[f.class];
    ctx.globalAlpha = 0.28;
    ctx.fillRect(b.x, y, b.width, height);
    ctx.globalAlpha = 1;
    ctx.fillRect(b.x, y, 2.5, height);
    ctx.fillStyle = colors.ink;
    drawLabel(scene, faultLabel(scene, f, b.width - 8), b.x + 6, y + height / 2 + 0.5, b.width - 8);
    addHitBox(scene, b.x, y, b.width, height, f);
  }
}

// faultLabel returns the most detailed label of a fault that fits within width, or its kind if none fits.
function faultLabel(scene, f, width) {
  const targets = f.nodes.length < 4 ? f.nodes.map((n) => scene.run.nodes[n].name).join(" ") : "";
  return [f.text, `${f.kind} ${targets}`, f.kind, targets || f.kind].find((t) => scene.ctx.measureText(t).width <= width) || f.kind;
}

// drawAgent draws the lane of a server or client agent: its states, faults, leadership terms and clock.
function drawAgent(scene, lane) {
  for (const interval of lane.node.states) drawState(scene, lane, interval);
  drawInjectedFaults(scene, lane);
  if (scene.filter.toggles.has("leaders")) for (const interval of lane.node.terms) drawTerm(scene, lane, interval);
  for (const f of lane.node.faults) drawSideLabel(scene, lane, f);
  if (scene.filter.toggles.has("clocks")) drawClock(scene, lane);
}

// drawPauses draws the pauses of a client, such as those of the holder of a lock. Its other states say nothing about the system.
function drawPauses(scene, lane) {
  for (const interval of lane.node.states) if (interval.state === "paused") drawState(scene, lane, interval);
}

function drawState(scene, lane, interval) {
  const { ctx, view, colors } = scene;
  const b = bar(view, interval.from, interval.until);
  if (!b) return;
  const y = lane.y + 2;
  const height = lane.height - 4;
  ctx.fillStyle = colors.up;
  ctx.fillRect(b.x, y, b.width, height);
  if (interval.state !== "up") {
    ctx.fillStyle = hatch(ctx, colors, interval.state, interval.state === "down" ? 3 : 6);
    ctx.fillRect(b.x, y, b.width, height);
    ctx.fillStyle = colors.ink;
    if (b.width > 60) drawBadge(scene, interval.state, b.x + 6, lane.y + lane.height / 2);
  } else if (interval.release) {
    ctx.fillStyle = colors.ink;
    drawLabel(scene, interval.release, b.x + 6, lane.y + lane.height - 15, b.width - 8);
  }
  addHitBox(scene, b.x, y, b.width, height, interval);
}

// drawBadge draws text in an opaque box, so that it is readable on a hatched background.
function drawBadge(scene, text, x, y) {
  const { ctx, colors } = scene;
  const width = ctx.measureText(text).width + 8;
  if (!claim(scene, x, y, width)) return;
  ctx.fillStyle = colors.card;
  ctx.fillRect(x, y - 8, width, 16);
  ctx.fillStyle = colors.ink;
  ctx.fillText(text, x + 4, y);
}

// drawInjectedFaults shades a node's lane during its faults, with one stripe per fault class at the lower edge.
// Each side of a partition has a colour of its own.
function drawInjectedFaults(scene, lane) {
  const { ctx, view, colors } = scene;
  const order = ["network", "process", "disk", "clock", "action", "other"];
  for (const f of lane.node.faults) {
    const b = f.tints && bar(view, f.from, f.until, 2);
    if (!b) continue;
    const side = sideOf(f, lane.node);
    ctx.fillStyle = side < 0 ? colors[f.class] : seriesColor(colors, side);
    ctx.globalAlpha = side < 0 ? 0.13 : 0.2;
    ctx.fillRect(b.x, lane.y + 2, b.width, lane.height - 4);
    ctx.globalAlpha = 0.9;
    const y = lane.y + lane.height - 4 - 2.5 * order.indexOf(f.class);
    ctx.fillRect(b.x, y, b.width, 2);
    ctx.globalAlpha = 1;
    addHitBox(scene, b.x, y - 2, b.width, 5, f);
  }
}

// drawSideLabel names a node's side at the end of a partition f, so that sides can be told apart without colours.
function drawSideLabel(scene, lane, f) {
  const { ctx, view, colors } = scene;
  const side = sideOf(f, lane.node);
  const b = side >= 0 && f.tints && bar(view, f.from, f.until);
  if (!b) return;
  const label = [sideName(side), String(side + 1)].find((text) => ctx.measureText(text).width + 8 <= b.width);
  if (!label) return;
  const { width } = ctx.measureText(label);
  ctx.fillStyle = colors.ink;
  drawLabel(scene, label, b.x + b.width - width - 4, lane.y + (lane.kind === "server" ? 13.5 : 10), width);
}

function drawTerm(scene, lane, interval) {
  const { ctx, view, colors } = scene;
  const b = bar(view, interval.from, interval.until, 2);
  if (!b) return;
  const y = lane.y + 5;
  ctx.fillStyle = colors.leader;
  ctx.beginPath();
  ctx.roundRect(b.x, y, b.width, 16, Math.min(4, b.width / 2));
  ctx.fill();
  ctx.fillStyle = colors["leader-ink"];
  drawLabel(scene, interval.term === 0 ? interval.role : b.width > 110 ? `${interval.role}, term ${interval.term}` : `term ${interval.term}`, b.x + 6, y + 8.5, b.width - 8);
  addHitBox(scene, b.x, y, b.width, 16, interval);
}

// drawClock draws the offset of a clock, scaled to its range in the whole run.
function drawClock(scene, lane) {
  const { ctx, view, colors } = scene;
  const range = clockRange(scene.run, lane.node);
  if (!range) return;
  const bottom = lane.y + lane.height - 12;
  const top = Math.min(lane.y + 25, bottom - 9); // a client agent's lane is less tall than a server's
  const y = (offset) => bottom - ((offset - range.low) / (range.high - range.low)) * (bottom - top);
  const points = [view.from, ...lane.node.clocks.flatMap((c) => [c.at - 1, c.at]).filter((t) => t > view.from && t < view.until), view.until];
  ctx.strokeStyle = colors.clock;
  ctx.lineWidth = 1.4;
  ctx.beginPath();
  for (const t of points) ctx.lineTo(view.x(t), y(offsetAt(lane.node, t) ?? 0));
  ctx.stroke();
}

// clockRange returns the range of a clock's offsets, extended to include 0; null if it spans less than 1 ms.
function clockRange(run, node) {
  if (node.range !== undefined) return node.range;
  const offsets = node.clocks.flatMap((c, i) => {
    const until = i + 1 < node.clocks.length ? node.clocks[i + 1].at : run.end;
    return [c.offset, c.offset + (until - c.at) * (c.rate - 1)];
  });
  const low = Math.min(0, ...offsets);
  const high = Math.max(0, ...offsets);
  node.range = high - low < 1e6 ? null : { low, high };
  return node.range;
}

// drawOffsetLabel draws, below a server's name, the offset that its clock has at the window's midpoint.
function drawOffsetLabel(scene, lane) {
  const { ctx, view, colors, run } = scene;
  if (!scene.filter.toggles.has("clocks") || !clockRange(run, lane.node)) return;
  const offset = offsetAt(lane.node, (view.from + view.until) / 2);
  ctx.fillStyle = colors.clock;
  ctx.fillText((offset > 0 ? "+" : offset < 0 ? "−" : "") + formatDuration(Math.abs(Math.round(offset))), 8, lane.y + 31);
}

// drawEvents draws log lines, disk errors and other events as small marks. Of the events in each column of three
// pixels, it draws only the most severe one.
function drawEvents(scene, lane, events) {
  const { ctx, view, colors } = scene;
  const first = lowerBound(events, (e) => e.at, view.from);
  const last = lowerBound(events, (e) => e.at, view.until);
  const byColumn = new Map();
  for (let i = first; i < last; i++) {
    const column = Math.round(view.x(events[i].at) / 3);
    const current = byColumn.get(column);
    if (!current || current.level <= events[i].level) byColumn.set(column, events[i]);
  }
  const y = lane.y + lane.height - (lane.kind === "server" ? 15 : 9);
  for (const e of byColumn.values()) {
    const x = view.x(e.at);
    ctx.fillStyle = eventColor(colors, e);
    ctx.beginPath();
    if (e.kind === "diskfail" || e.kind === "check") {
      ctx.moveTo(x - 5, y - 4);
      ctx.lineTo(x + 5, y - 4);
      ctx.lineTo(x, y + 5);
    } else {
      ctx.rect(x - 1, y - 3, 2, 7);
    }
    ctx.fill();
    addHitBox(scene, x - 3, y - 4, 6, 9, e);
  }
}

function eventColor(colors, e) {
  if (e.kind === "diskfail") return colors.disk;
  return [colors.failed, colors.soft, colors.unknown, colors.bad][e.level];
}

function drawGrid(scene) {
  const { ctx, view, layout, colors } = scene;
  ctx.fillStyle = colors.soft;
  ctx.globalAlpha = 0.13;
  for (const t of ticks(view, 110).all) ctx.fillRect(Math.round(view.x(t)), RULER, 1, layout.height - RULER);
  ctx.globalAlpha = 1;
}

function drawRuler(scene) {
  const { ctx, view, run, colors } = scene;
  ctx.fillStyle = colors.card;
  ctx.fillRect(0, 0, view.width, RULER - 1);
  ctx.fillStyle = colors.line;
  ctx.fillRect(0, RULER - 1, view.width, 1);
  ctx.textAlign = "center";
  ctx.fillStyle = colors.soft;
  const { all, digits } = ticks(view, 110);
  for (const t of all) {
    const x = view.x(t);
    if (x > view.left + 24 && x < view.width - 24) ctx.fillText(formatSeconds(t, digits), x, 9);
    ctx.fillRect(Math.round(x), RULER - 6, 1, 5);
  }
  ctx.textAlign = "left";
  for (const f of run.findings) drawFlag(scene, f);
  clipped(scene, () => drawTruncation(scene));
}

// drawTruncation marks the part of the ruler whose findings are not all listed, which would otherwise look clean.
function drawTruncation(scene) {
  const { ctx, view, run, colors } = scene;
  const last = run.findings.find((f) => f.truncated);
  const b = last && bar(view, last.at, run.end);
  if (!b) return;
  const height = 11;
  const top = RULER - 1 - height;
  ctx.fillStyle = colors.bad;
  ctx.globalAlpha = 0.15;
  ctx.fillRect(b.x, top, b.width, height);
  ctx.globalAlpha = 1;
  const label = `too many findings: those after ${formatSeconds(last.at, 1)} are not all shown`;
  ctx.fillText(label, Math.max(b.x, view.left) + 8, top + height / 2);
}

// drawFlag marks a finding in the ruler.
function drawFlag(scene, f) {
  const { ctx, view, colors } = scene;
  const x = view.x(f.at);
  if (x < view.left || x > view.width) return;
  ctx.fillStyle = colors.bad;
  ctx.beginPath();
  ctx.moveTo(x - 4, RULER - 10);
  ctx.lineTo(x + 4, RULER - 10);
  ctx.lineTo(x, RULER - 2);
  ctx.fill();
  addHitBox(scene, x - 4, RULER - 11, 8, 10, f);
}

// drawFindings draws a ring around each finding's first operation, even in a histogram, unless the filter hides it.
function drawFindings(scene) {
  const { ctx, run, view, layout, colors } = scene;
  ctx.strokeStyle = colors.bad;
  ctx.lineWidth = 2;
  const rings = new Map(); // the last ring of each lane; touching rings are merged
  const ring = (r) => {
    ctx.beginPath();
    ctx.roundRect(r.x - 3, r.lane.y + 2, r.end - r.x + 6, r.lane.height - 4, 4);
    ctx.stroke();
  };
  for (const f of run.findings) {
    const op = run.ops[f.ops[0]];
    const lane = op && op.shown && layout.byNode.get(op.node);
    const b = lane && bar(view, op.call, op.end, 4);
    if (!b) continue;
    addHitBox(scene, b.x - 3, lane.y + 2, b.width + 6, lane.height - 4, op);
    const last = rings.get(lane);
    if (last && b.x - last.end < 7) {
      last.end = Math.max(last.end, b.x + b.width);
      continue;
    }
    if (last) ring(last);
    rings.set(lane, { lane, x: b.x, end: b.x + b.width });
  }
  rings.forEach(ring);
}

// drawSelection marks the start of the selected item with a line through all lanes. If the item is a finding, or an
// operation in one, it also outlines and connects the finding's first eight operations.
function drawSelection(scene) {
  const { ctx, run, view, layout, colors, selected } = scene;
  if (!selected) return;
  const finding = selected.type === "finding" ? selected : selected.findings && selected.findings[0];
  const ops = finding ? finding.ops.slice(0, 8).map((i) => run.ops[i]) : selected.type === "op" ? [selected] : [];
  const at = startTime(selected);
  if (at !== null) {
    ctx.fillStyle = finding ? colors.bad : colors.accent;
    ctx.globalAlpha = 0.6;
    ctx.fillRect(view.x(at) - 0.5, RULER, 1, layout.height);
    ctx.globalAlpha = 1;
  }
  ctx.strokeStyle = colors.select;
  ctx.lineWidth = 1.5;
  ops.forEach((op, i) => {
    const lane = layout.byNode.get(op.node);
    const b = lane && bar(view, op.call, op.end, 4);
    if (!b) return;
    ctx.beginPath();
    ctx.roundRect(b.x - 5, lane.y, b.width + 10, lane.height, 5);
    ctx.stroke();
    if (i > 0) drawArc(scene, ops[0], op);
  });
}

// drawArc connects the first operation of a finding to another one.
function drawArc(scene, from, to) {
  const { ctx, view, layout, colors } = scene;
  const a = layout.byNode.get(from.node);
  const b = layout.byNode.get(to.node);
  if (!a || !b) return;
  const start = { x: view.x(from.call), y: a.y + a.height / 2 };
  const end = { x: view.x(to.end), y: b.y + b.height / 2 };
  ctx.save();
  ctx.strokeStyle = colors.bad;
  ctx.setLineDash([5, 4]);
  ctx.beginPath();
  ctx.moveTo(start.x, start.y);
  ctx.bezierCurveTo((start.x + end.x) / 2, start.y - 30, (start.x + end.x) / 2, end.y - 30, end.x, end.y);
  ctx.stroke();
  ctx.restore();
}

// startTime returns the time at which an item begins; null for a node.
function startTime(item) {
  if (item.type === "op") return item.call;
  if (item.type === "message") return item.sent;
  if (item.type === "finding" || item.type === "event") return item.at;
  if (["fault", "phase", "roleInterval", "stateInterval"].includes(item.type)) return item.from;
  return null;
}

// drawOverview draws the whole run: a histogram of its operations, its faults and findings, and the current window.
function drawOverview(ctx, scene, height) {
  const { run, view, colors } = scene;
  const all = new View(run.end, () => {});
  all.width = view.width;
  ctx.fillStyle = colors.card;
  ctx.fillRect(0, 0, view.width, height);
  ctx.font = FONT;
  ctx.textBaseline = "middle";
  ctx.fillStyle = colors.soft;
  ctx.fillText("whole run", 8, height / 2);
  const lane = { y: 6, height: height - 16 };
  drawOpHistogram({ ...scene, ctx, view: all }, lane, scene.overviewOps, 0, scene.overviewOps.length);
  ctx.globalAlpha = 0.8;
  for (const f of run.faults) {
    const b = bar(all, f.from, f.until, 1);
    ctx.fillStyle = colors[f.class];
    ctx.fillRect(b.x, height - 10 + 2 * Math.min(f.row || 0, 3), b.width, 1.5);
  }
  ctx.globalAlpha = 1;
  ctx.fillStyle = colors.bad;
  for (const f of run.findings) ctx.fillRect(all.x(f.at) - 1, 0, 2, 7);
  ctx.fillStyle = colors.ink;
  ctx.globalAlpha = 0.1;
  ctx.fillRect(all.left, 0, all.x(view.from) - all.left, height);
  ctx.fillRect(all.x(view.until), 0, view.width - all.x(view.until), height);
  ctx.globalAlpha = 1;
  ctx.strokeStyle = colors.accent;
  ctx.lineWidth = 1.5;
  ctx.strokeRect(all.x(view.from), 0.75, Math.max(all.x(view.until) - all.x(view.from), 3), height - 1.5);
}
