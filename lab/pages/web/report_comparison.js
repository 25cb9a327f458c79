// Shows a run beside its control: the same attack on the protocol with all its rules. Its styles are in report.css.
import { messagesOf } from "dashboard/account_messages.js";
import { choicesOf } from "dashboard/account_topics.js";
import { drawDiagram } from "dashboard/diagram.js";
import { byId, capital, html, show } from "dashboard/dom.js";
import { headlineOf, protocolOf, showTimeline } from "dashboard/runs.js";

// Gives the page's timeline and diagram a second column, for the control. The contexts are from runs.js. Returns a
// function that draws the new diagram.
export function makeComparison(own, context) {
  const [{ run }, { run: control }] = [own, context];
  const timeline = html("div"),
    diagram = html("div", {
      id: "control-diagram",
      tabindex: 0,
      role: "group",
      "aria-label": "Message diagram of the unchanged protocol",
    });
  const titles = run.mutant
    ? [`With the mutant ${run.mutant.name}`, "With the unchanged protocol"]
    : [run, control].map(protocolOf);
  const pairUp = (left, right, captions = []) => {
    const pair = html("div", { class: "comparison" });
    left.replaceWith(pair);
    pair.append(
      ...[left, right].map((figure, at) =>
        html("div", {}, html("h3", {}, titles[at]), html("p", {}, captions[at]), figure),
      ),
    );
  };
  if (run.mutant)
    byId("summary").before(
      html(
        "p",
        { id: "mutant" },
        html("b", {}, `This run had a deliberate bug, the mutant ${run.mutant.name}. `),
        `${capital(run.mutant.summary)}.`,
      ),
    );
  pairUp(byId("run-timeline").parentNode, html("div", { class: "card" }, timeline), [run, control].map(headlineOf));
  pairUp(byId("diagram"), diagram);

  const followChooser = () => {
    const [left, right] = [own, context].map(
      (one) => choicesOf(one).find((choice) => choice.topic.key === byId("topic").value)?.topic,
    );
    const topic = right && { ...right, lettersOf: messagesOf(own.log, left, own.group).batches };
    show(
      diagram,
      topic ? drawDiagram(topic, context, diagram.clientWidth) : html("p", {}, "This run has no such messages."),
    );
  };
  for (const type of ["click", "change"]) byId("topic").parentNode.addEventListener(type, followChooser);
  showTimeline(timeline, control);
  return followChooser;
}
