"use strict";

// drawOps draws the operations of a lane, one by one if there is space, and otherwise as a histogram.
function drawOps(scene, lane) {
  const { view } = scene;
  const ops = lane.node.shownOps;
  if (ops.length === 0) return;
  const first = lowerBound(ops, (o) => o.call, view.from - lane.node.maxOpDuration);
  const last = lowerBound(ops, (o) => o.call, view.until);
  if ((last - first) * 5 > view.width) drawOpHistogram(scene, lane, ops, first, last);
  else for (let i = first; i < last; i++) drawOp(scene, lane, ops[i]);
}

// drawOpHistogram draws a histogram of ops[first..last), stacked by outcome. Outcomes other than "done" are on top and
// have a larger minimum height, since they matter most.
function drawOpHistogram(scene, lane, ops, first, last) {
  const { ctx, view, colors } = scene;
  const columnWidth = 3;
  const columns = Math.ceil((view.width - view.left) / columnWidth) + 1;
  const counts = OUTCOMES.map(() => new Uint16Array(columns));
  let maxCount = 1;
  for (let i = first; i < last; i++) {
    const column = Math.floor((view.x(ops[i].call) - view.left) / columnWidth);
    if (column < 0 || column >= columns) continue;
    const outcomeIndex = OUTCOMES.indexOf(ops[i].outcome);
    maxCount = Math.max(maxCount, ++counts[outcomeIndex][column]);
  }
  const available = lane.height - 6;
  for (let column = 0; column < columns; column++) {
    let y = lane.y + lane.height - 3;
    OUTCOMES.forEach((outcome, outcomeIndex) => {
      const n = counts[outcomeIndex][column];
      if (n === 0) return;
      const height = Math.max((n / maxCount) * available * 0.75, outcomeIndex === 0 ? 1.5 : 4);
      y -= height;
      ctx.fillStyle = colors[outcomeColor(outcome)];
      ctx.fillRect(view.left + column * columnWidth, Math.max(y, lane.y + 2), columnWidth - 0.6, height);
    });
  }
}

// drawOp draws an operation from its call to its return. The outcome determines the colour and the shape:
// filled, hollow, a diamond, or a dashed outline that ends in a cross.
function drawOp(scene, lane, op) {
  const { ctx, view, colors } = scene;
  const x = view.x(op.call);
  const end = Math.max(view.x(op.end), x + 3);
  if (end < view.left || x > view.width) return;
  const middle = lane.y + lane.height / 2;
  const height = 9;
  const color = colors[outcomeColor(op.outcome)];
  ctx.fillStyle = ctx.strokeStyle = color;
  ctx.lineWidth = 1.4;
  const body = { x, y: middle - height / 2, width: end - x, height };
  if (op.outcome === "done") ctx.fillRect(body.x, body.y, body.width, body.height);
  else if (op.outcome === "condition not met") ctx.strokeRect(body.x + 0.7, body.y + 0.7, Math.max(body.width - 1.4, 2), body.height - 1.4);
  else if (op.outcome === "failed") drawDiamond(ctx, x, end, middle);
  else drawDashedOutline(ctx, x, end, middle);
  if (body.width > 40) {
    ctx.fillStyle = op.outcome === "done" ? colors.card : colors.ink;
    const from = Math.max(x, view.left);
    const text = op.answer ? `${op.what} → ${op.answer}` : op.what;
    if (op.outcome === "done") drawLabel(scene, text, from + 4, middle + 0.5, end - from - 8);
  }
  addHitBox(scene, x, lane.y + 1, body.width, lane.height - 2, op);
}

function drawDiamond(ctx, x, end, y) {
  ctx.beginPath();
  ctx.moveTo(x, y);
  ctx.lineTo(end, y);
  ctx.stroke();
  ctx.beginPath();
  ctx.moveTo(end - 4, y);
  ctx.lineTo(end, y - 4);
  ctx.lineTo(end + 4, y);
  ctx.lineTo(end, y + 4);
  ctx.closePath();
  ctx.fill();
}

function drawDashedOutline(ctx, x, end, y) {
  ctx.save();
  ctx.setLineDash([4, 3]);
  ctx.strokeRect(x, y - 3.5, end - x, 7);
  ctx.restore();
  ctx.lineWidth = 2;
  ctx.beginPath();
  ctx.moveTo(end - 3.5, y - 3.5);
  ctx.lineTo(end + 3.5, y + 3.5);
  ctx.moveTo(end + 3.5, y - 3.5);
  ctx.lineTo(end - 3.5, y + 3.5);
  ctx.stroke();
}
