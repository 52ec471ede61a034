"use strict";

// Groups of findings shown initially for each check: few enough for the timeline to begin on the first screen of a
// small display.
const FIRST_FINDINGS = 3;

// writeSummary fills in the header, the verdicts, and the warnings and remarks that qualify them.
function writeSummary(app) {
  const { run } = app;
  writeHeader(run);
  const isPlainPass = (v) => v.ok && v.got === v.expected && !run.findings.some((f) => f.check === v.check);
  const notable = run.verdicts.filter((v) => !isPlainPass(v)).sort((a, b) => a.ok - b.ok);
  const nothingElse = notable.length === 0 && run.measures.rows.length === 0;
  document.getElementById("verdicts").append(
    ...notable.map((v) => verdictCard(app, v)),
    remarkList("warnings", run.warnings.map((text) => "warning: " + text)),
    remarkList("remarks", run.remarks),
    ...passedVerdicts(app, run.verdicts.filter(isPlainPass), nothingElse));
}

function writeHeader(run) {
  const r = run.run;
  document.getElementById("scenario").append(r.scenario + " ", make("small", {}, "seed " + r.seed));
  const pill = document.getElementById("outcome");
  const hasWarnings = run.warnings.length > 0;
  pill.textContent = describeOutcome(run) + (hasWarnings ? ", with " + formatCount(run.warnings.length, "warning") : "");
  if (!r.ok) pill.classList.add("bad");
  else pill.classList.add(hasWarnings ? "doubtful" : "good");
  if (r.mutant) pill.after(make("span", { id: "mutant", class: "pill doubtful" }, "with the deliberate bug " + r.mutant));
  document.getElementById("about").textContent = r.about;
  const facts = runFacts(run).filter(([, value]) => value !== "");
  document.getElementById("facts").append(...facts.map(([name, value]) => make("div", {}, make("dt", {}, name), make("dd", {}, value))));
}

function describeOutcome(run) {
  const failed = run.verdicts.filter((v) => !v.ok).length;
  if (run.died) return "the run died";
  if (failed > 0) return `${failed} of ${run.verdicts.length} checks failed`;
  return run.verdicts.length === 0 ? "nothing was checked" : "all as expected";
}

// runFacts returns the names and values of the figures in the header. A value is "" if the run has none.
function runFacts(run) {
  const r = run.run;
  const faults = run.faults.filter((f) => run.tour.length === 0 || f.from <= run.tour[0].from);
  const faultsEnded = Math.max(0, ...faults.map((f) => f.until));
  const hasEnded = faults.length > 0 && faultsEnded < r.virtual; // a run may die during a fault
  return [
    ["options", r.options ? make("code", {}, r.options) : ""],
    ["virtual time", formatSeconds(r.virtual, 1)],
    ["real time", formatSeconds(r.took, 1)],
    ["speed", r.took > 0 ? `${(r.virtual / r.took).toFixed(0)} × real time` : ""],
    ...operationFacts(run),
    ["faults", String(faults.length)],
    ["faults in the tour", String(run.faults.length - faults.length || "")],
    ["elections won", String(run.terms.filter((t) => t.role === "leader" && t.term > 0).length || "")],
    ["faults ended at", hasEnded ? formatSeconds(faultsEnded, 1) : ""],
    ["memory", r.memory > 0 ? `${(r.memory / 1048576).toFixed(0)} MiB` : ""],
    ["fingerprint", r.fingerprint ? make("code", { title: r.fingerprint }, r.fingerprint.slice(0, 16) + "…") : ""],
  ];
}

// operationFacts counts operations as the terminal does, and then those that only the timeline has.
function operationFacts(run) {
  const { done, refused, unknown } = run.run;
  const others = run.sample.ops - done - refused - unknown;
  if (run.sample.ops === 0) return [];
  return [
    ["operations succeeded", formatNumber(done)],
    ["failed", formatNumber(refused + unknown)],
    ["of these, outcome unknown", formatNumber(unknown)],
    ["other operations", others > 0 ? formatNumber(others) : ""],
  ];
}

// remarkList shows the first line of each text, and its other lines, such as a stack, on request.
function remarkList(id, texts) {
  if (texts.length === 0) return "";
  return make("ul", { id, class: "verdict" }, ...texts.map((text) => {
    const [first, ...rest] = text.trimEnd().split("\n");
    return make("li", {}, rest.length === 0 ? first : make("details", {}, make("summary", {}, first), make("pre", {}, rest.join("\n"))));
  }));
}

// writeNotes lists what the run left out. Like the measures, the list is collapsed if a check failed.
function writeNotes(app) {
  const { notes, run } = app.run;
  if (notes.length === 0) return;
  document.getElementById("verdicts").append(make("details", { id: "notes", open: run.ok },
    make("summary", {}, make("b", {}, `Notes (${notes.length})`)),
    make("ul", { class: "card" }, ...notes.map((note) => make("li", {}, note)))));
}

// passedVerdicts shows the number and names of the passed checks, with their verdicts in a collapsible section.
function passedVerdicts(app, verdicts, open) {
  if (verdicts.length === 0) return [];
  const names = verdicts.map((v) => v.check).join(", ");
  const title = verdicts.length === 1 ? "1 check is" : `${verdicts.length} checks are`;
  return [make("details", { class: "passed", open },
    make("summary", {}, make("span", { class: "mark" }, "✓"), make("b", {}, `${title} as expected`), make("span", { class: "text" }, ` · ${names}`)),
    make("div", { class: "cards" }, ...verdicts.map((v) => verdictCard(app, v))))];
}

function verdictCard(app, v) {
  const asExpected = v.got === "violated" ? "violated, as expected" : v.got;
  const failure = v.expected === "holds" && v.got === "violated" ? "failed" : `${v.got}, expected ${v.expected}`;
  const status = v.ok ? asExpected : failure;
  const findings = app.run.findings.filter((f) => f.check === v.check);
  // A check that could not decide fails no run, but has not passed either.
  const [mark, style] = !v.ok ? ["✗", "bad"] : v.got === v.expected ? ["✓", "good"] : ["?", "doubtful"];
  return make("div", { class: "verdict " + style + (findings.length > 0 ? " long" : "") },
    make("div", {}, make("span", { class: "mark" }, mark), make("span", { class: "name" }, v.check), ` ${status}`, v.text ? make("span", { class: "text" }, " · " + v.text) : ""),
    make("div", { class: "description" }, v.means),
    findings.length > 0 ? findingList(app, findings) : "");
}

// findingList shows the first findings, and all others on request.
function findingList(app, findings) {
  const groups = groupByCause(findings);
  const list = make("ul", { class: "findings" });
  const add = (batch) => list.append(...batch.map((g) => make("li", {}, findingGroup(app, g))));
  add(groups.slice(0, FIRST_FINDINGS));
  const shown = groups.slice(0, FIRST_FINDINGS).reduce((n, g) => n + g.length, 0);
  if (shown === findings.length) return list;
  const rest = make("button", { class: "link more-findings" }, `and ${findings.length - shown} more`);
  rest.addEventListener("click", () => {
    add(groups.slice(FIRST_FINDINGS));
    rest.remove();
  });
  return make("div", {}, list, rest);
}

// groupByCause groups findings with a common cause, such as all reads that missed the same write.
function groupByCause(findings) {
  const groups = new Map();
  for (const f of findings) {
    const cause = f.ops.length > 1 ? `${f.kind} ${f.ops[1]}` : `one ${f.id}`;
    groups.set(cause, [...(groups.get(cause) || []), f]);
  }
  return [...groups.values()];
}

// findingGroup shows the first finding of a group, and all others on request.
function findingGroup(app, group) {
  const first = findingButton(app, group[0]);
  if (group.length === 1) return first;
  const others = make("button", { class: "link show-similar" }, `and ${group.length - 1} more like it`);
  const box = make("div", { class: "finding-group" }, first, others);
  others.addEventListener("click", () => {
    others.remove();
    box.append(...group.slice(1).map((f) => findingButton(app, f)));
  });
  return box;
}

function findingButton(app, f) {
  return make("button", { "data-finding": f.id, onclick: () => app.select(f, true) },
    make("span", { class: "at" }, formatSeconds(f.at)), make("span", { class: "kind" }, f.kind), make("span", {}, f.text));
}

// writeMore fills in the part below the timeline.
function writeMore(app) {
  const { run } = app;
  const more = document.getElementById("more");
  const addSection = (title, open, ...content) => more.append(make("details", { open }, make("summary", {}, title), ...content));
  if (run.died) addSection("Output of the crashed process", true,
    make("p", {}, `${run.died.end}. The timeline above is from the trace, as far as it goes. ` +
      `died.txt, in the same directory, has the complete output.`),
    make("pre", { class: "output" }, run.died.output));
  if (run.picture) addSection("Porcupine's diagram of the history that is not linearizable", false,
    make("p", {}, "Clients from top to bottom, operations in time order from left to right, and the longest valid order found. The diagram may end at an anomaly, and may omit earlier operations."),
    diagramFrame(run.picture));
  if (run.picture_file) addSection("Porcupine's diagram", false,
    make("p", {}, `It is too large for this page: ${run.picture_file}, in the same directory.`));
  if (run.steps) addSection("Steps", true, make("pre", {}, run.steps));
  addSection("Replay", true, make("div", { class: "commands" }, ...run.replay.map((c) => make("div", {}, make("code", {}, c.line), make("span", {}, c.about))),
    run.run.fingerprint ? make("div", {}, "Fingerprint ", make("code", {}, run.run.fingerprint)) : ""));
  if (run.faults.length > 0) addSection(`Faults (${run.faults.length})`, false, faultTable(app));
  if (run.tour.length > 0) addSection("Tour", false, tourTable(app));
  if (run.terms.length > 0) addSection(`Leaders and other roles (${run.terms.length})`, false, termTable(app));
  addSection("Settings", false, make("pre", {}, run.settings));
  if (run.plan) addSection("Plan", false, make("pre", {}, run.plan));
}

// diagramFrame shows porcupine's page in a sandboxed frame, whose script can access neither this page nor
// the network. The frame is loaded when it first becomes visible.
function diagramFrame(html) {
  const frame = make("iframe", { sandbox: "allow-scripts", title: "porcupine", loading: "lazy" });
  const observer = new IntersectionObserver((entries) => {
    if (!entries.some((s) => s.isIntersecting)) return;
    observer.disconnect();
    frame.srcdoc = html;
  });
  observer.observe(frame);
  return frame;
}

// table creates a table. A column whose heading begins with "#" is aligned right, and the "#" is not shown.
function table(head, rows) {
  const cell = (tag) => (text, i) => make(tag, { class: head[i].startsWith("#") ? "number" : undefined }, typeof text === "string" ? text.replace(/^#/, "") : text);
  return make("table", {}, make("thead", {}, make("tr", {}, ...head.map(cell("th")))), make("tbody", {}, ...rows.map((r) => make("tr", {}, ...r.map(cell("td"))))));
}

function faultTable(app) {
  return table(["#from", "#until", "#lasted", "kind", "what"], app.run.faults.map((f) => [
    formatSeconds(f.from), formatSeconds(f.until), formatDuration(f.until - f.from), f.kind, make("button", { class: "link", onclick: () => app.select(f, true) }, f.text)]));
}

function tourTable(app) {
  return table(["#from", "#until", "#lasted", "what"], app.run.tour.map((p) => [
    formatSeconds(p.from), formatSeconds(p.until), formatDuration(p.until - p.from), make("button", { class: "link", onclick: () => app.select(p, true) }, p.text)]));
}

function termTable(app) {
  return table(["#first seen", "#last seen", "#for", "role", "#term", "node"], app.run.terms.map((r) => [
    formatSeconds(r.from), formatSeconds(r.until), formatDuration(r.until - r.from), r.role, r.term > 0 ? String(r.term) : "", make("button", { class: "link", onclick: () => app.select(r, true) }, app.run.nodes[r.node].name)]));
}
