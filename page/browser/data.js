"use strict";

// load converts the page's data (see data.go) to objects that refer to each other. Rows of
// numbers become objects with field names.
function load(text) {
  const raw = JSON.parse(text);
  const lookup = (i) => (i < 0 ? "" : raw.texts[i]);
  const outcome = (i) => (lookup(i) === "refused" ? "failed" : lookup(i)); // the page shows "refused" as "failed"
  const run = { ...raw, end: Math.max(raw.run.virtual, 1) };
  run.nodes = raw.nodes.map((n, id) => ({ ...n, id, type: "node", states: [], terms: [], clocks: [], ops: [], events: [], faults: [] }));
  run.ops = decodeTable(raw.ops, { kind: lookup, key: lookup, outcome, what: lookup, answer: lookup, error: lookup }, "op");
  run.events = decodeTable(raw.events, { kind: lookup, text: lookup }, "event");
  run.messages = decodeTable(raw.messages, { protocol: lookup, fate: lookup }, "message");
  run.faults = raw.faults.map((f, id) => ({ sides: [], class: "other", ...f, id, type: "fault" }));
  run.states = raw.lives.map((s, id) => ({ ...s, id, type: "stateInterval" }));
  run.terms = raw.reigns.map((r, id) => ({ ...r, id, type: "roleInterval" }));
  run.tour = (raw.tour ?? []).map((p, id) => ({ ...p, id, type: "phase" }));
  run.findings = raw.verdicts.flatMap((v) => (v.findings || []).map((f) => ({ ops: [], ...f, type: "finding", check: v.check, expected: v.ok })));
  run.measures = { zones: [], rows: [], plots: [], ...raw.measures };
  run.notes = raw.notes ?? [];
  run.warnings = raw.warnings ?? [];
  run.remarks = raw.remarks ?? [];
  // The keys to filter by. A scenario has hundreds of unique ones, with one operation each, which the search finds.
  run.keys = [...new Set(run.ops.map((o) => o.key))].filter((key) => !/^unique\//.test(key)).sort();
  linkItems(run);
  return run;
}

function decodeTable(table, decode, type) {
  return table.rows.map((row, id) => {
    const o = { id, type };
    table.columns.forEach((name, i) => { o[name] = decode[name] ? decode[name](row[i]) : row[i]; });
    return o;
  });
}

// linkItems links each node to its operations, events, intervals, clocks and faults, and each operation to the
// findings that name it. It also computes derived fields, and sorts the findings by time.
function linkItems(run) {
  const assign = (list, items) => items.forEach((x) => { if (x.node >= 0) run.nodes[x.node][list].push(x); });
  run.ops.forEach((o) => { o.end = o.call + o.took; o.findings = []; });
  run.messages.forEach((m) => { m.arrived = m.sent + m.took; });
  // Drawing searches operations by the time of their call, but the rows are not in that order.
  assign("ops", [...run.ops].sort((a, b) => a.call - b.call));
  assign("events", run.events);
  run.worldEvents = run.events.filter((e) => e.node < 0);
  assign("states", run.states);
  assign("terms", run.terms);
  assign("clocks", run.clocks);
  run.faults.forEach((f) => new Set([...f.nodes, ...f.sides.flat()]).forEach((n) => run.nodes[n].faults.push(f)));
  run.findings.forEach((f, i) => {
    f.id = i;
    f.ops.forEach((op) => run.ops[op].findings.push(f));
  });
  run.nodes.forEach((n) => { n.maxOpDuration = n.ops.reduce((max, o) => Math.max(max, o.took), 0); });
  run.findings.sort((a, b) => a.at - b.at);
}

// nodeName returns the name of the node with an index, or "" for -1.
function nodeName(run, i) {
  return i >= 0 ? run.nodes[i].name : "";
}

// sideOf returns the number of the side of a partition that has a node, or -1.
function sideOf(fault, node) {
  return fault.sides.findIndex((nodes) => nodes.includes(node.id));
}

// sideName returns the name of a partition's side number i.
function sideName(i) {
  return `side ${i + 1}`;
}

// offsetAt returns the offset of a node's clock at a time, in nanoseconds; null if node.clocks has no
// entry by then.
function offsetAt(node, at) {
  let c = null;
  for (const next of node.clocks) {
    if (next.at > at) break;
    c = next;
  }
  return c && c.offset + (at - c.at) * (c.rate - 1);
}

// termSuffix returns " in term N" for a role interval, or "" if it has no term.
function termSuffix(interval) {
  return interval.term > 0 ? ` in term ${interval.term}` : "";
}

// stateAt returns the state interval of a node that contains a time, or undefined.
function stateAt(node, at) {
  return node.states.find((s) => s.from <= at && at < s.until);
}

// lowerBound returns the index of the first item whose value is at least limit, or items.length if there is
// none. It does a binary search, so items must be sorted by value.
function lowerBound(items, value, limit) {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (value(items[middle]) < limit) low = middle + 1;
    else high = middle;
  }
  return low;
}

const SECOND = 1e9;

function formatNumber(n) {
  return n.toLocaleString("en");
}

// formatCount returns a phrase such as "1 fault" or "1,200 operations".
function formatCount(n, noun) {
  return `${formatNumber(n)} ${noun}${n === 1 ? "" : "s"}`;
}

// formatSeconds formats nanoseconds as seconds.
function formatSeconds(ns, digits = 3) {
  return (ns / SECOND).toFixed(digits) + " s";
}

// formatDuration formats a duration in a suitable unit.
function formatDuration(ns) {
  const size = Math.abs(ns);
  if (size >= 100 * SECOND) return (ns / SECOND).toFixed(0) + " s";
  if (size >= SECOND) return (ns / SECOND).toFixed(2) + " s";
  if (size >= 1e6) return (ns / 1e6).toFixed(size >= 1e7 ? 1 : 2) + " ms";
  if (size >= 1e3) return (ns / 1e3).toFixed(1) + " µs";
  return ns + " ns";
}
