// Finds where two simulated runs of the same attack first differ, so that their diagrams can mark that row.
import { carriedDigest, isClient, isProposal } from "dashboard/account_events.js";
import { diagramOf } from "dashboard/diagram_rows.js";

// What a row shows, as texts that two runs can share although their digests, engines or sizes differ.
function factsOf(row, { batches, slots }, isInBoth) {
  const letter = (digest) => batches.get(digest)?.letter ?? "";
  if (row.type === "marks") {
    return row.marks
      .filter(({ replica, kind }) => isInBoth(replica) && kind !== "prepared") // the commit below it says the same
      .map(({ type, kind, replica, digest, answer }) => [type, kind, replica, letter(digest), answer].join());
  }
  if (row.type !== "arrow" || row.isRepeated || row.message.author !== row.from || !isInBoth(row.from)) return [];

  const { message, from, status } = row;
  const content = [
    isProposal(message) ? "proposal" : message.kind,
    letter(message.digest),
    message.kind === "reply" && message.detail,
    slots.map((slot) => letter(carriedDigest(message, slot))).join(""),
  ];
  return row.copies.filter(({ to }) => isInBoth(to)).map(({ to }) => [from, to, status, ...content].join());
}

// The topics that a chooser offers, in the order in which they begin.
const topicsOf = ({ log, wholeRun }) =>
  wholeRun ? [wholeRun] : [...log.topics.values()].sort((a, b) => log.factsOf(a.key).begun - log.factsOf(b.key).begun);

// Takes the contexts of two runs. It finds the first topic in which one has something that the other lacks. In each
// context's `differences`, it notes the index of the first such row under that topic's key.
export function markFirstDifference(contexts) {
  const isInBoth = (id) => isClient(id) || contexts.every(({ group }) => group.members.includes(id));
  const others = new Map(topicsOf(contexts[1]).map((topic) => [topic.key, topic]));

  for (const topic of topicsOf(contexts[0])) {
    const [left, right] = contexts,
      first = diagramOf(left.log, topic, left.group),
      other = others.get(topic.key);
    const diagrams = [first, other && diagramOf(right.log, { ...other, lettersOf: first.batches }, right.group)];
    const facts = diagrams.map((diagram) => diagram?.rows.map((row) => factsOf(row, diagram, isInBoth)) ?? []);
    const firsts = facts.map((own, at) => {
      const known = new Set(facts[1 - at].flat());
      return own.findIndex((ofRow) => ofRow.some((fact) => !known.has(fact)));
    });
    if (firsts.every((index) => index < 0)) continue;

    for (const [at, index] of firsts.entries()) contexts[at].differences.set(topic.key, index);
    return;
  }
}
