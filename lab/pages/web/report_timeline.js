// The timeline of one run of a scenario: decisions, latency, who leads, and when each rule fired and each step
// happened. Its styles are in report.css.
import { capital, colourOf, counted, html, number, show, svg } from "dashboard/dom.js";
import { engineOf } from "dashboard/engines.js";

const LEFT = 58,
  RIGHT = 8,
  NAME = 34,
  PLOT = 70,
  BAR = 18,
  GAP = 6,
  LETTER = 7.5; // in pixels

export const timeInWords = (ms) => (ms < 1000 ? `${ms}\u00a0ms` : `${Number((ms / 1000).toFixed(1))}\u00a0s`);
const text = (x, y, words, anchor = "start", kind = "") =>
  svg("text", { x, y, "text-anchor": anchor, class: kind }, words);
const line = (x1, y1, x2, y2, kind = "") => svg("line", { x1, y1, x2, y2, class: kind });
const explained = (attributes, sentence, ...shapes) => svg("g", attributes, svg("title", {}, sentence), ...shapes);
const bar = (x, from, to, height = BAR) => svg("rect", { x: x(from), width: Math.max(2, x(to) - x(from) - 1), height });
const fitting = (width, ...choices) => choices.find((words) => words.length * LETTER + 4 <= width) ?? "";
const level = (right, y, words) => [line(LEFT, y, right, y, "gridline"), text(LEFT - 6, y + 4, words, "end")];

// Each of these returns a lane: its height, its shapes, and a `name` above it or a `label` beside it.

function decisionsLane({ timeline: { decisions, stalls, duration_ms: end } }, x, right) {
  const top = Math.max(1, decisions.at(-1)[1]),
    y = (slot) => PLOT * (1 - slot / top);
  const path = `M${LEFT} ${PLOT}${decisions.map(([ms, slot]) => `H${x(ms)}V${y(slot)}`).join("")}H${x(end)}`;
  const notes = stalls.map(([from, to]) => {
    const words = fitting(x(to) - x(from), `Nothing was decided for ${timeInWords(to - from)}.`, "Stalled");
    const curve = y(decisions.findLast(([ms]) => ms <= from)[1]);
    return text(x((from + to) / 2), curve + (curve > PLOT / 2 ? -10 : 18), words, "middle", "stalled");
  });
  const shapes = [
    ...level(right, PLOT, "0"),
    ...level(right, 0, number(top)),
    svg("path", { d: path, class: "decisions" }),
    ...notes,
  ];
  return { name: "Slots decided", height: PLOT, shapes };
}

// The scale is logarithmic, because an attack can turn milliseconds into minutes.
function latencyLane(
  {
    timeline: {
      waits,
      latency_ms: { max },
    },
  },
  x,
  right,
) {
  const decades = Math.ceil(Math.log10(Math.max(10, max))),
    y = (ms) => PLOT * (1 - Math.log10(Math.max(1, ms)) / decades);
  const powers = [...Array(decades + 1).keys()].filter((power) => decades < 5 || (decades - power) % 2 === 0);
  const distinct = new Map(
    waits.map((wait) => [[x(wait[1]), y(wait[1] - wait[0]), wait[2]].map(Math.round).join(), wait]),
  );
  const marks = [...distinct.values()].map(([from, to, isAnswered]) =>
    explained(
      { class: isAnswered ? "wait" : "wait unanswered" },
      `A command was sent at ${timeInWords(from)}, ` +
        `and had ${isAnswered ? "its" : "no"} answer after ${timeInWords(to - from)}.`,
      line(x(from), y(to - from), x(to), y(to - from)),
      svg("circle", { cx: x(to), cy: y(to - from), r: isAnswered ? 2.5 : 4 }),
    ),
  );
  return {
    name: "Latency of each command",
    height: PLOT,
    shapes: [...powers.flatMap((power) => level(right, y(10 ** power), timeInWords(10 ** power))), ...marks],
  };
}

function leadersLane({ timeline: { views, duration_ms: end }, group, byzantine }, x) {
  const { leaderWord, viewWord: noun } = engineOf(group),
    label = capital(leaderWord);
  const shapes = views.map(({ at_ms: from, view, leader }, at) => {
    const to = views[at + 1]?.at_ms ?? end,
      caption = (...choices) => text(x((from + to) / 2), 13, fitting(x(to) - x(from), ...choices), "middle");
    if (leader === null)
      return explained(
        { class: "leaderless" },
        `Nobody led ${noun} ${view} from ${timeInWords(from)} to ${timeInWords(to)}.`,
        bar(x, from, to),
        caption(`nobody, ${noun} ${view}`, "nobody"),
      );
    return explained(
      { class: "leader", style: colourOf(leader, byzantine.includes(leader)) },
      `Replica ${leader} led ${noun} ${view} from ${timeInWords(from)} to ${timeInWords(to)}.`,
      bar(x, from, to),
      caption(`replica ${leader}, ${noun} ${view}`, `replica ${leader}`, `${leader}`),
    );
  });
  return { name: "Who leads, and the attack", label, height: BAR, shapes };
}

const ruleLane = (rule, at, x) => ({
  label: `Rule ${at + 1}`,
  height: BAR,
  shapes: [
    explained(
      { class: "fired" },
      `${capital(rule.text)}.`,
      rule.periods.map(([from, to]) => bar(x, from, to)),
    ),
  ],
});

// Steps that are too close for a number each share a label.
function stepsLane({ steps }, x, right) {
  let first = 1;
  const shapes = steps
    .filter((step) => step.at_ms !== null)
    .map(({ at_ms: ms, text: words }, at, all) => {
      const numbers = first === at + 1 ? `${first}` : `${first}–${at + 1}`,
        next = all[at + 1];
      const fits = fitting((next ? x(next.at_ms) : right + RIGHT) - x(ms) - 2, numbers);
      const caption = fits
        ? text(x(ms) + 5, 13, numbers)
        : !next && text(x(all[first - 1].at_ms) - 3, 13, numbers, "end");
      if (fits) first = at + 2;
      return explained({ class: "happened" }, `Step ${at + 1}: ${words}.`, bar(x, ms, ms), caption);
    });
  return { label: "Steps", height: BAR, shapes };
}

function axisLane(x, right, span) {
  const least = Math.max(1, (span * 64) / (right - LEFT)),
    power = 10 ** Math.floor(Math.log10(least));
  const step = [1, 2, 5, 10].map((factor) => factor * power).find((ms) => ms >= least);
  const ticks = Array.from({ length: Math.floor(span / step) + 1 }, (_, at) => at * step).flatMap((ms) => [
    line(x(ms), 0, x(ms), 5, "gridline"),
    x(ms) < right - 16 && text(x(ms), 18, step < 100 ? `${ms} ms` : `${ms / 1000} s`, "middle"),
  ]);
  return { height: BAR, shapes: [line(LEFT, 0, right, 0, "gridline"), ...ticks] };
}

// Draws `run` (run_json() in lab/pages/report.cpp) at the width of `parent`, which must have no padding. The axis
// covers `spanMs` milliseconds, so that two runs can share a scale. Call it again when the width changes.
export function drawTimeline(parent, run, spanMs = run.timeline.duration_ms) {
  const { stalls, waits, latency_ms: latency, rules_end_ms: rulesEnd, duration_ms: end } = run.timeline;
  const width = Math.max(200, parent.clientWidth),
    right = width - RIGHT,
    span = Math.max(1, spanMs),
    x = (ms) => LEFT + ((right - LEFT) * ms) / span;
  const lanes = [
    decisionsLane(run, x, right),
    latencyLane(run, x, right),
    leadersLane(run, x),
    ...run.rules.map((rule, at) => ruleLane(rule, at, x)),
    run.steps.length > 0 && stepsLane(run, x, right),
    axisLane(x, right, span),
  ];
  let bottom = 0;
  const drawn = lanes.filter(Boolean).map(({ name, label, height, shapes }) => {
    const top = bottom + (name ? NAME : 0);
    bottom = top + height + GAP;
    return svg(
      "g",
      { transform: `translate(0 ${top})` },
      name && text(0, -12, name, "start", "name"),
      label && text(LEFT - 6, 13, label, "end"),
      shapes,
    );
  });
  const axis = bottom - BAR - GAP,
    hasEnd = run.rules.length > 0 && rulesEnd < end,
    unanswered = waits.filter((wait) => !wait[2]).length;
  parent.classList.add("run-timeline");
  show(
    parent,
    svg(
      "svg",
      { width: "100%", viewBox: `0 0 ${width} ${bottom}`, role: "group", "aria-label": "Timeline" },
      svg(
        "g",
        { class: "stall", transform: `translate(0 ${NAME})` },
        stalls.map(([from, to]) => bar(x, from, to, axis - NAME)),
      ),
      hasEnd && line(x(rulesEnd), NAME, x(rulesEnd), axis, "rules-end"),
      drawn,
    ),
    html(
      "p",
      {},
      `The run took ${timeInWords(end)}. ` +
        `The median latency was ${timeInWords(latency.p50)}, and the longest ${timeInWords(latency.max)}. `,
      unanswered > 0 && `At the end, ${counted(unanswered, "command")} still waited. `,
      hasEnd && "The rules ended at the dashed line.",
    ),
  );
}
