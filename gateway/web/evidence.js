// The dashboard's evidence panel: shows what a convicted replica signed, and how the group dealt with it.
import { byId, capital, clock, counted, html, replicas, sentence, shortened, show, uncapital } from "dashboard/dom.js";
import { ENGINES, engineOf } from "dashboard/engines.js";
import { doubleSaleInWords, drawFork } from "dashboard/fork.js";
import { deedsInWords, nameOf, playInWords } from "dashboard/strategies.js";
import { batchStyle } from "dashboard/traffic.js";

const WHY = {
  hidden_prepared: "It voted to commit a slot, and then hid that vote when the primary changed.",
  forged_request: "It proposed a request that its client never signed.",
  bad_view_change: "It asked for a new primary with false proofs.",
  bad_new_view: "It began to lead with a list of slots that does not follow from the votes.",
};
const CHECKED = {
  valid: "✓ Your browser checked the signature.",
  "no key": "This recording has no real keys, so nobody can check the signature.",
  "no Ed25519": "To check the signature, your browser needs Ed25519, and localhost or HTTPS.",
};
const paragraph = (...parts) => html("p", {}, ...parts);

// A main sentence about a batch and a second one, chosen so that they show how it differs from the `other`.
function wordsOf(batch, other = batch) {
  const { what, commands, stamp_us: stamp } = batch,
    size = `The batch has ${counted(commands, "command")}`;
  const at = [0, 1, 2, 3].find((index) => what[index] !== other.what[index]);
  if (at === 0 && commands === 2 && what[1]) return [`First, ${uncapital(what[0])}`, `Then ${uncapital(what[1])}`];
  if (what[at]) return [what[at], `This is command ${at + 1} of ${commands}`];
  if (commands !== other.commands) return [size, what[0]];
  if (stamp && other.stamp_us && stamp !== other.stamp_us)
    return [`The time is ${clock(Number(stamp.slice(0, -3)))}.${stamp.slice(-6)}`, what[0]];
  return [what[0], size];
}

// `batch` is what the statement names, and `other` is what the contradicting one names. Either may be unknown.
function statementCard({ kind, digest, checked }, batch, other) {
  const ids = batch?.heardBy ?? [];
  const [said, detail] = (batch?.asked ? wordsOf(batch.asked, other?.asked) : []).map(
    (words) => words && sentence(shortened(words, 160)),
  );
  return html(
    "div",
    { class: "statement", style: batchStyle(batch) },
    paragraph(
      batch && [html("i", { class: "batch" }, batch.letter), " "],
      ids.length > 0 && kind === "proposal" ? `It told ${replicas(ids)}:` : `Its ${kind} says:`,
    ),
    html("p", { class: "said" }, said ?? `The digest is ${digest.slice(0, 8)}.`),
    detail && paragraph(detail),
    html("p", { class: checked === "valid" ? "signature good" : "signature" }, CHECKED[checked]),
  );
}

function drawLie(model, lie) {
  const { statements, areInConflict } = lie.event.proof,
    last = statements.at(-1);
  const batches = model.factsOf(lie)?.batches ?? new Map(),
    named = statements.map(({ digest }) => batches.get(digest.slice(0, 12)));
  const cards = [...statements.keys()]
    .sort((a, b) => named[a]?.at - named[b]?.at)
    .map((at) => statementCard(statements[at], named[at], named[1 - at]));
  const slotOrView =
    (last.kind.includes("view") ? `view ${last.view}` : `slot ${last.slot}`) +
    (lie.group === model.group ? "" : ` of configuration ${lie.group.configuration}`);
  const decided = [...batches.values()].filter(
    ({ executed, executors }) => executed?.what.length > 0 && executors.length >= model.witnesses,
  );
  return [
    paragraph(
      areInConflict
        ? `Replica ${lie.accused} signed both of these for ${slotOrView}. An honest replica never does that.`
        : `Replica ${lie.accused} lied in ${slotOrView}. ${WHY[lie.event.kind]}`,
    ),
    html(
      "div",
      { class: "lie" },
      cards[0],
      areInConflict && html("div", { class: "unequal", role: "img", "aria-label": "contradicts" }, "≠"),
      cards[1],
    ),
    !areInConflict &&
      paragraph(
        `This is reported by ${replicas(lie.matchingReports.map((report) => report.replica))}. ` +
          `“breakwater audit” writes the whole proof.`,
      ),
    decided.length === 1 &&
      !model.isBroken &&
      html(
        "p",
        { id: "outcome" },
        html("b", {}, "The group decided the slot only once. "),
        decided[0].executed.what
          .slice(0, 2)
          .map((words) => sentence(shortened(words, 160)))
          .join(" "),
      ),
    model.fork && paragraph(html("b", {}, doubleSaleInWords(model.fork))),
  ];
}

function withoutProof(model, strategies) {
  const [title, text] = !model.engine.signs
    ? [
        `${model.engine.title} cannot convict a liar.`,
        "Its replicas sign nothing, and believe whatever the leader says.",
      ]
    : model.blamed.length > 0
      ? ["The replicas report a lie.", "This page has not seen their proof. “breakwater audit” writes it to a file."]
      : model.isForked
        ? [
            "The replicas contradict each other.",
            "This page has seen no signed proof of a lie. “breakwater audit” looks for it.",
          ]
        : [
            "Nobody is convicted.",
            "Every proposal and every vote is signed. " +
              "If a replica signs two that contradict each other, both appear here.",
          ];
  const told = model.withStrategy.map((id) => {
    const { status } = model.reporter(id),
      known = strategies?.find(({ name }) => name === nameOf(status.strategy));
    return paragraph(
      html("b", {}, `Replica ${id} ${playInWords(status.strategy)} `),
      known && `It ${known.summary}. `,
      deedsInWords(status, model.standingOf(id)),
    );
  });
  const hint =
    told.length > 0
      ? model.engine.signs &&
        model.toldToLie.length > 0 &&
        "Not every fault leaves a proof, and some strategies act only while their replica leads."
      : strategies?.some((one) => one.name === "equivocate" && model.engine.name in one.engines) &&
        !model.isBroken &&
        model.convicted.length === 0 &&
        "Press “Make it lie” below. With the strategy “equivocate”, two buyers ask for one suite, " +
          "and the liar tells each side that another buyer came first.";
  return [html("p", { class: "said" }, title), paragraph(text), ...told, hint && paragraph(hint)];
}

// `engine` is that under which the lie above was told. The group may have changed it since.
function contrastOf({ contrast, withStrategy, members }, engine) {
  const isPlayed = members.some(
    ({ id, status }) => withStrategy.includes(id) && nameOf(status.strategy) === contrast?.strategy,
  );
  if (!isPlayed || contrast.state === "failed") return "";
  const other = ENGINES.find((one) => one !== engine),
    group = `a second, real group that runs ${other.title}`,
    sold = contrast[other.name];
  if (contrast.state === "running") return paragraph(`${capital(group)} now hears the same lie …`);
  return paragraph(
    `Under the same lie and many bookings, ${group} `,
    html("b", { class: sold > 0 ? "bad" : "good" }, `sold ${sold > 0 ? counted(sold, "suite") : "no suite"} twice.`),
  );
}

let selectedReplica = null;

// It shows one lie at a time. `strategies` are known only with fault injection. `replay` gets the lie's topic.
export function drawEvidence(model, strategies, replay) {
  // Beside a broken agreement, the proof of an older lie would read as its cause.
  const lies = model.convictions.filter(({ group }) => !model.isBroken || group === model.group),
    lie = lies.find(({ accused }) => String(accused) === selectedReplica) ?? lies.at(-1);
  const fork = !model.engine.signs && model.fork,
    topic = lie ? model.topicOf(lie) : fork && model.topicOfFork;
  show(
    byId("convicted-replicas"),
    lies.length > 1 &&
      lies.map((one) => html("button", { value: one.accused, "aria-pressed": one === lie }, `Replica ${one.accused}`)),
  );
  byId("convicted-replicas").onclick = ({ target }) => {
    selectedReplica = target.value;
    drawEvidence(model, strategies, replay);
  };
  Object.assign(byId("replay"), { hidden: !topic, onclick: () => replay(topic) });
  if (lie) show(byId("evidence"), drawLie(model, lie));
  else show(byId("evidence"), fork ? drawFork(model.log, fork, model.engine) : withoutProof(model, strategies));
  show(byId("contrast"), contrastOf(model, engineOf((lie ?? model).group)));
}
