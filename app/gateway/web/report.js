// The report of a scenario (app/scenario/report.cpp): its verdict, timeline, rules and steps, and the message diagrams.
import { makeDiagramPanel } from "dashboard/diagram_panel.js";
import { byId, capital, counted, html, listed, number, replicas, show } from "dashboard/dom.js";
import { engineOf } from "dashboard/engines.js";
import { MessageLog } from "dashboard/message_log.js";
import { makeComparison } from "dashboard/report_comparison.js";
import { drawTimeline, timeInWords } from "dashboard/report_timeline.js";

const MAX_FINDINGS = 3; // of each kind
const { runs, is_cut: isCut } = JSON.parse(byId("settings").textContent),
  [report, control] = runs;
const { group, verdict, byzantine } = report,
  engine = engineOf(group);
const sentence = (text) => capital(text.replace(/\.?$/, "."));
// Nothing about a stalled run is green.
const judged = ({ timeline }, isGood, good, bad) =>
  html("span", { class: !isGood ? "bad" : timeline.stalled ? "" : "good" }, isGood ? good : bad);

function headlineOf(run) {
  const { verdict, timeline, byzantine } = run,
    { double_sold: sold, conflicts, convicted } = verdict;
  const harm =
    sold.length === 1
      ? `Suite ${sold[0].suite} was sold twice`
      : sold.length > 1
        ? `${counted(sold.length, "suite")} were sold twice`
        : conflicts.length > 0
          ? `Slot ${conflicts[0].slot} was decided twice`
          : verdict.violation.startsWith("answer_without_log")
            ? "A client got a false answer"
            : "A property was violated";
  const safety = judged(
    run,
    verdict.safe,
    verdict.unchecked.length > 0 ? "Safe as far as the audit could check. " : "Safe. ",
    `Not safe. ${harm}. `,
  );
  const stall =
    timeline.stalled &&
    html(
      "span",
      { class: "stalled" },
      `Stalled for ${timeInWords(Math.max(...timeline.stalls.map(([from, to]) => to - from)))}. `,
    );
  return [
    ...(verdict.safe ? [stall, safety] : [safety, stall]),
    verdict.ended_at_violation
      ? "Liveness was not judged. "
      : judged(run, verdict.live, stall ? "Live afterwards. " : "Live. ", "Not live. "),
    convicted.length > 0
      ? `The audit convicts ${replicas(convicted)}.`
      : byzantine.length > 0 && "The audit convicts nobody.",
  ];
}

function drawVerdict() {
  const { double_sold: sold, conflicts, differences } = verdict;
  if (report.title) document.title = report.title;
  show(
    byId("when"),
    `Breakwater · ${report.title || "a scenario"} · ${report.is_simulated ? "in the simulator" : "on real processes"}`,
  );
  show(byId("headline"), headlineOf(report));
  show(
    byId("summary"),
    `${engine.title} with ${group.members.length} replicas survives `,
    !engine.signs
      ? `${number(group.faults)} ${group.faults === 1 ? "crash" : "crashes"}, but no liar. `
      : `${counted(group.faults, "liar")}. `,
    byzantine.length > 0 ? `Here ${replicas(byzantine)} may lie. ` : "Here nobody lies. ",
    verdict.convicted.some((id) => !byzantine.includes(id)) &&
      "Under a mutant, even a replica that does not lie may sign what the protocol forbids. ",
    `The run ended at slot ${number(verdict.executed)}, in ${engine.viewWord} ${verdict.view}. `,
    html(
      "b",
      {},
      judged(
        report,
        differences.length === 0,
        "All is as the scenario expects.",
        "This is not what the scenario expects.",
      ),
    ),
    report.source && ` Source: ${sentence(report.source)}`,
  );
  const findings = [
    ...differences,
    ...conflicts.slice(0, MAX_FINDINGS).map(
      ({ slot, stores }) =>
        `in slot ${slot}, ${Object.values(stores)
          .map((ids, at) => `${replicas(ids)} decided ${at === 0 ? "one batch" : "another"}`)
          .join(", and ")}`,
    ),
    ...sold.slice(0, MAX_FINDINGS).map(({ suite, bookings }) => `suite ${suite} went to bookings ${listed(bookings)}`),
    verdict.violation.replace(/^(\S+): /, 'the run violates the property "$1": '),
    ...verdict.unchecked,
    verdict.stalled_at !== null && `while the rules were on, the group got no further than slot ${verdict.stalled_at}`,
    verdict.why_not_live.split("\n")[0], // the other lines are a table for the terminal
  ];
  show(
    byId("findings"),
    findings.filter(Boolean).map((finding) => html("li", {}, sentence(finding))),
  );
}

function drawList(id, items, outcomeOf) {
  byId(id).parentNode.hidden = items.length === 0;
  show(
    byId(id),
    items.map((item) => html("li", {}, sentence(item.text), " ", outcomeOf(item))),
  );
}

drawVerdict();
drawList("rules", report.rules, ({ fired }) =>
  html(
    "b",
    { class: fired ? "" : "bad" },
    fired ? `It fired ${fired === 1 ? "once" : counted(fired, "time")}.` : "It never fired.",
  ),
);
drawList("steps", report.steps, ({ at_ms: at, answer }) =>
  at === null
    ? html("b", { class: "bad" }, "It never happened.")
    : html(
        "b",
        {},
        `It happened at ${timeInWords(at)}.`,
        answer && ` The client got ${answer.includes("answer") ? answer : `the answer "${answer}"`}.`,
      ),
);
if (isCut) show(byId("messages-hint"), "the run was too long, so only its beginning is here");

// An empty line separates the events of two runs.
const contexts = byId("events")
  .textContent.split("\n\n")
  .map((lines, at) => {
    const log = new MessageLog(false),
      { safe, conflicts, convicted } = runs[at].verdict;
    for (const line of lines.split("\n")) if (line) log.add(JSON.parse(line));
    return { log, group, byzantine, witnesses: 1, isBroken: !safe, conflicts, guilty: convicted };
  });
const drawPanel = makeDiagramPanel(byId("messages")),
  drawControl = control && makeComparison(report, control, contexts[1], headlineOf);
function draw() {
  const spanMs = Math.max(...runs.map((run) => run.timeline.duration_ms));
  drawTimeline(byId("run-timeline"), report, spanMs);
  drawPanel(contexts[0]);
  drawControl?.(spanMs);
}
addEventListener("resize", draw);
draw();
