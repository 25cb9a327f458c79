// Sets a run under a mutant beside the same attack on the unchanged protocol. Its styles are in report.html.
import { drawDiagram } from "dashboard/diagram.js";
import { byId, capital, html, show } from "dashboard/dom.js";
import { drawTimeline } from "dashboard/report_timeline.js";

// Gives the page's timeline and diagram a second column, for `control`. Both runs are as run_json() in
// app/scenario/report.cpp writes them, and `context` is that of the control's diagrams. Returns a function that draws
// the new column; its argument is the length of the time axis in milliseconds.
export function makeComparison(mutated, control, context, headlineOf) {
  const timeline = html("div"),
    diagram = html("div", {
      id: "control-diagram",
      tabindex: 0,
      role: "group",
      "aria-label": "Message diagram without the mutant",
    });
  const titles = [`With the mutant ${mutated.mutant.name}`, "With the unchanged protocol"];
  const pairUp = (left, right, captions = []) => {
    const pair = html("div", { class: "comparison" });
    left.replaceWith(pair);
    pair.append(
      ...[left, right].map((figure, at) =>
        html("div", {}, html("h3", {}, titles[at]), html("p", {}, captions[at]), figure),
      ),
    );
  };
  byId("summary").before(
    html(
      "p",
      { id: "mutant" },
      html("b", {}, `This run had a deliberate bug, the mutant ${mutated.mutant.name}. `),
      `${capital(mutated.mutant.summary)}.`,
    ),
  );
  pairUp(byId("run-timeline").parentNode, html("div", { class: "card" }, timeline), [mutated, control].map(headlineOf));
  pairUp(byId("diagram"), diagram);

  const followChooser = () => {
    const topic = context.log.topics.get(byId("topic").value),
      conflict = context.conflicts.find(({ slot }) => slot === topic?.slot);
    show(
      diagram,
      topic && context.log.factsOf(topic.key).reporters > 0
        ? drawDiagram(topic, { ...context, conflict }, diagram.clientWidth)
        : html("p", {}, "This run has no such messages."),
    );
  };
  for (const type of ["click", "change"]) byId("topic").parentNode.addEventListener(type, followChooser);
  return (spanMs) => {
    drawTimeline(timeline, control, spanMs);
    followChooser();
  };
}
