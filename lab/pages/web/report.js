// The report of a scenario (lab/pages/report.cpp): its verdict, timeline, rules and steps, and the message diagrams.
import { makeDiagramPanel } from "dashboard/diagram_panel.js";
import { markFirstDifference } from "dashboard/differences.js";
import { button, byId, counted, html, listed, number, replicas, sentence, show } from "dashboard/dom.js";
import { engineOf } from "dashboard/engines.js";
import { makeComparison } from "dashboard/report_comparison.js";
import { contextsOf, headlineOf, judged, protocolOf, showTimeline, timeInWords } from "dashboard/runs.js";

const MAX_FINDINGS = 3; // of each kind
const MAX_PRINTED = 100;
const { runs, is_cut: isCut } = JSON.parse(byId("settings").textContent),
  [report, control] = runs;
const { group, verdict } = report,
  engine = engineOf(group);

function drawVerdict() {
  const { double_sold: sold, conflicts, omissions } = verdict;
  // A file's expectations are for the whole protocol, so the harm of a mutant is no surprise.
  const isHarmOfMutant = report.mutant && control?.verdict.differences.length === 0 && !(verdict.safe && verdict.live),
    differences = isHarmOfMutant ? [] : verdict.differences,
    liars = Object.entries(report.timeline.lies);
  if (report.title) document.title = report.title;
  show(
    byId("when"),
    `Breakwater · ${report.title || "a scenario"} · ${report.is_simulated ? "in the simulator" : "on real processes"}`,
  );
  show(
    byId("headline"),
    omissions.length > 0 && verdict.safe ? "No result. A part of the attack never happened." : headlineOf(report),
  );
  show(byId("explanation"), report.explanation);
  show(
    byId("summary"),
    `${protocolOf(report)} survives `,
    !engine.signs || group.members.length <= 3 * group.faults
      ? `${number(group.faults)} ${group.faults === 1 ? "crash" : "crashes"}, but no liar. `
      : `${counted(group.faults, "liar")}. `,
    liars.map(([id, lies]) =>
      lies > 0
        ? `Replica ${id} broke the protocol ${counted(lies, "time")}. `
        : `Replica ${id} never broke the protocol. `,
    ),
    liars.length === 0 && "No replica lies here. ",
    `The run ended at slot ${number(verdict.executed)}, in ${engine.viewWord} ${verdict.view}. `,
    (verdict.has_expectations || differences.length > 0) &&
      html(
        "b",
        {},
        judged(
          report,
          differences.length === 0,
          isHarmOfMutant ? "Without the mutant, all is as the scenario expects." : "All is as the scenario expects.",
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
    ...verdict.told_twice
      .slice(0, MAX_FINDINGS)
      .map(({ suite, bookings }) => `the buyers ${listed(bookings)} were both told "accepted" for suite ${suite}`),
    verdict.property && `the run violates the property "${verdict.property}": ${verdict.violation}`,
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
drawList("rules", report.timeline.rules, ({ fired }) =>
  html(
    "b",
    { class: fired ? "" : "bad" },
    fired ? `It fired ${fired === 1 ? "once" : counted(fired, "time")}.` : "It never fired.",
  ),
);
// A repeated step is listed once, with its means.
const firstTimes = report.timeline.steps.filter(({ time = 1, is_end: isEnd }) => time === 1 && !isEnd);
const isRepeated = (step) => report.timeline.steps.some((each) => each.number === step && each.time > 1);
drawList("steps", firstTimes, ({ at_ms: at, number: step, answer, is_answered: isAnswered }) =>
  at === null
    ? html("b", { class: "bad" }, "It never happened.")
    : html(
        "b",
        {},
        `It ${isRepeated(step) ? "first " : ""}happened at ${timeInWords(at)}.`,
        answer && ` The client got ${isAnswered ? `the answer "${answer}"` : answer}.`,
      ),
);
drawList("costs", report.timeline.step_figures, () => "");
byId("printed").parentNode.hidden = report.timeline.printed.length === 0;
show(
  byId("printed"),
  report.timeline.printed
    .slice(0, MAX_PRINTED)
    .map(({ at_ms: at, replica, text }) =>
      html("li", {}, `${timeInWords(at)}, replica ${replica}: `, html("code", {}, text)),
    ),
);
if (isCut) show(byId("messages-hint"), "the run was too long, so only its beginning is here");

const contexts = contextsOf(runs, byId("events").textContent);
// Two runs on real processes differ from their first slot on, by their timing alone.
if (control && report.is_simulated) markFirstDifference(contexts);
const drawPanel = makeDiagramPanel(byId("messages")),
  drawControl = control && makeComparison(...contexts);
function draw() {
  drawPanel(contexts[0]);
  drawControl?.();
}
showTimeline(byId("run-timeline"), report);
addEventListener("resize", draw);
draw();
if (contexts[0].differences.size > 0) {
  const showDifference = () => document.querySelector(".difference")?.scrollIntoView({ block: "center" });
  byId("findings").after(button("Show where the two runs first differ", {}, showDifference));
  document.querySelector("header").after(byId("messages"));
}
