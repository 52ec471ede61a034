"use strict";

// Maximum number of arrows that a reader can distinguish.
const MAX_ARROWS = 1500;

// drawMessages draws packets as arrows from sender to receiver, if they are enabled. A notice says why some or all
// are missing.
function drawMessages(scene) {
  if (!scene.filter.messages) return;
  const omitted = omittedIntervals(scene);
  for (const interval of omitted) shadeInterval(scene, interval);
  const messages = visibleMessages(scene);
  if (messages.length > MAX_ARROWS) {
    const count = (omitted.length > 0 ? "at least " : "") + formatNumber(messages.length);
    return drawNotice(scene, `${count} messages in this window: zoom in to see them`);
  }
  for (const m of messages) drawArrow(scene, m);
  if (omitted.length > 0) drawNotice(scene, "this page omits the messages of the shaded time; the trace has them");
  else if (messages.length === 0) drawNotice(scene, "no messages to show in this window");
}

// visibleMessages returns the messages in the window that are between visible nodes and pass the filter.
function visibleMessages(scene) {
  const { view, run, layout, filter } = scene;
  const last = lowerBound(run.messages, (m) => m.arrived, view.until + scene.maxLatency);
  const all = [];
  for (let i = lowerBound(run.messages, (m) => m.arrived, view.from); i < last; i++) {
    const m = run.messages[i];
    if (m.sent < view.until && wantedMessage(run, layout, filter, m)) all.push(m);
  }
  return all;
}

function wantedMessage(run, layout, filter, m) {
  if (!layout.byNode.has(m.from) || !layout.byNode.has(m.to)) return false;
  const from = run.nodes[m.from];
  const to = run.nodes[m.to];
  if (filter.messages === "servers" && (from.role !== "server" || to.role !== "server")) return false;
  return !filter.node || from.name === filter.node || to.name === filter.node;
}

// drawArrow draws a packet. The arrow of a dropped one (m.fate is the reason) ends halfway with a cross.
// Delivered UDP packets are dashed.
function drawArrow(scene, m) {
  const { ctx, view, layout, colors } = scene;
  const a = layout.byNode.get(m.from);
  const b = layout.byNode.get(m.to);
  const down = b.y > a.y;
  const start = { x: view.x(m.sent), y: down ? a.y + a.height - 8 : a.y + 8 };
  let end = { x: view.x(m.arrived), y: down ? b.y + 8 : b.y + b.height - 8 };
  if (m.fate) end = { x: (start.x + end.x) / 2 + 6, y: (start.y + end.y) / 2 };
  ctx.strokeStyle = ctx.fillStyle = m.fate ? colors.bad : colors[m.protocol === "udp" ? "udp" : "tcp"];
  ctx.lineWidth = scene.selected === m ? 2.5 : 1;
  ctx.setLineDash(m.protocol === "udp" ? [3, 2] : []);
  ctx.beginPath();
  ctx.moveTo(start.x, start.y);
  ctx.lineTo(end.x, end.y);
  ctx.stroke();
  ctx.setLineDash([]);
  if (m.fate) drawCross(ctx, end);
  else drawArrowhead(ctx, start, end);
  addHitLine(scene, start, end, m);
}

function drawArrowhead(ctx, from, to) {
  const angle = Math.atan2(to.y - from.y, to.x - from.x);
  ctx.beginPath();
  for (const rotation of [0, 2.65, -2.65]) {
    const length = rotation === 0 ? 0 : 7;
    ctx.lineTo(to.x + length * Math.cos(angle + rotation), to.y + length * Math.sin(angle + rotation));
  }
  ctx.fill();
}

function drawCross(ctx, at) {
  ctx.lineWidth = 1.6;
  ctx.beginPath();
  ctx.moveTo(at.x - 3, at.y - 3);
  ctx.lineTo(at.x + 3, at.y + 3);
  ctx.moveTo(at.x + 3, at.y - 3);
  ctx.lineTo(at.x - 3, at.y + 3);
  ctx.stroke();
}

// omittedIntervals returns the intervals in the window whose messages the page omits.
function omittedIntervals({ run, view }) {
  const gaps = [];
  let from = 0;
  for (const included of run.sample.windows) {
    gaps.push({ from, until: included.from });
    from = included.until;
  }
  gaps.push({ from, until: run.run.virtual });
  return gaps.filter((gap) => Math.max(gap.from, view.from) < Math.min(gap.until, view.until));
}

function shadeInterval(scene, { from, until }) {
  const { ctx, view, layout, colors } = scene;
  const b = bar(view, from, until);
  ctx.fillStyle = colors.soft;
  ctx.globalAlpha = 0.12;
  ctx.fillRect(b.x, RULER, b.width, layout.height - RULER);
  ctx.globalAlpha = 1;
}

// drawNotice draws a text just above the lanes of the nodes, where the reader looks for arrows.
function drawNotice(scene, text) {
  const { ctx, view, layout, colors } = scene;
  const width = ctx.measureText(text).width + 20;
  const height = 24;
  const x = (view.left + view.width - width) / 2;
  const y = Math.max((layout.lanes.find((l) => l.node)?.y ?? 0) - height, RULER);
  ctx.fillStyle = colors.ink;
  ctx.beginPath();
  ctx.roundRect(x, y, width, height, 6);
  ctx.fill();
  ctx.fillStyle = colors.card;
  ctx.fillText(text, x + 10, y + height / 2);
}
