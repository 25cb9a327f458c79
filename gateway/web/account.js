// The facts about one slot or view change that need no order of its messages: its batches, decisions and lies. They
// take one pass over its events, so a live page can keep them for every topic (MessageLog.factsOf).
/** @import { Event, Party } from "dashboard/account_events.js" */
import {
  byTime,
  firstsOf,
  groupsOf,
  idsOf,
  isDecision,
  isFalse,
  isNull,
  isProposal,
  sortedIds,
  VOTES,
} from "dashboard/account_events.js";

/**
 * @typedef {object} Batch
 * @property {string} digest
 * @property {number} at its place among the letters
 * @property {string} letter
 * @property {number} slot in which it first appears
 * @property {number} view
 * @property {boolean} isFalse its proposer reports that it has sent it as a lie
 * @property {Event | undefined} asked the report of its commands
 * @property {Event | undefined} executed the report of their outcomes
 * @property {Party[]} heardBy those that report its proposal's arrival
 * @property {Party[]} decidedBy
 * @property {Party[]} executors those that report these outcomes
 * @property {Party[]} falseVoters those that lie with a vote for it, if nobody has proposed it
 */
/** @typedef {ReturnType<typeof factsOf>} Facts */

// Values of a "view_left" event's `why`.
export const PLANNED = "planned hand-over";
const FOLLOWING = ["others left it", "its primary has left it", "an election"];

const PROOFS_OF_VOTES = ["conflicting_prepares", "conflicting_commits", "conflicting_prepare_commit"];

/** @param {{kind: string}} proof */
const isProofOfVotes = ({ kind }) => PROOFS_OF_VOTES.includes(kind);
/** @type {(events: Event[]) => number} */
const firstTimeOf = (events) => events.reduce((first, { t }) => Math.min(first, t), Infinity);
/** @type {(events: Event[], keyOf: (event: Event) => unknown) => number} */
const countOf = (events, keyOf) => new Set(events.map(keyOf)).size;

/**
 * A liar may report anything about a batch, so this returns the reports on which the most replicas agree.
 * @param {Event[]} reports
 */
const mostReported = (reports) =>
  groupsOf(reports, ({ what }) => what).sort((a, b) => idsOf(b).length - idsOf(a).length)[0] ?? [];

/**
 * @param {Event[]} events all that name one digest, in the order of time
 * @returns {Omit<Batch, "at" | "letter">}
 */
function batchOf(events) {
  const proposals = events.filter((event) => "peer" in event && isProposal(event)),
    sent = proposals.filter(({ type }) => type === "sent"),
    decisions = events.filter(isDecision);
  const first = proposals[0] ?? events.find((event) => "view" in event) ?? events[0],
    original = sent.filter(({ replica, view }) => replica === first.author && view === first.view);
  const outcomes = mostReported(events.filter(({ type }) => type === "executed")),
    heard = events.filter(({ type }) => type === "heard"), // the accused must not choose what its proof says
    [asked] = mostReported(heard.length > 0 ? heard : events.filter(({ type }) => type === "proposed"));
  const isInvented = proposals.length === 0 && decisions.length === 0 && !asked;
  return {
    digest: first.digest,
    slot: first.slot,
    view: first.view ?? 0,
    isFalse: original.length > 0 && original.every(({ lie }) => lie),
    asked,
    executed: outcomes[0],
    heardBy: idsOf([...proposals.filter(({ type }) => type === "arrived"), ...heard]),
    decidedBy: idsOf(decisions),
    executors: idsOf(outcomes),
    falseVoters: isInvented ? idsOf(events.filter(({ lie }) => isFalse(lie))) : [],
  };
}

/**
 * The first commands of a batch, each as its booking if it has one. The outcomes stand in if nobody reports a proposal.
 * @param {Pick<Batch, "asked" | "executed">} batch
 */
export function subjectsOf({ asked, executed }) {
  const report = asked ?? executed;
  return report?.what.map((what, at) => report.subjects[at] || what) ?? [];
}

/**
 * Equal for two batches with the same commands in the same order, although their digests differ from run to run.
 * @param {Pick<Batch, "digest" | "asked" | "executed">} batch
 */
const contentOf = (batch) => (isNull(batch.digest) ? batch.digest : subjectsOf(batch).join() || batch.digest);

/**
 * The batches get letters in the order of their views and slots; a true one comes before a lie. Beside another run, a
 * batch takes the letter of its like in `lettersOf`, and otherwise one that the other run does not use.
 * @param {Event[]} events
 * @param {Map<string, Batch>} lettersOf
 * @returns {Map<string, Batch>} by digest
 */
export function batchesOf(events, lettersOf = new Map()) {
  const batches = groupsOf(events.filter(({ digest }) => digest).sort(byTime), ({ digest }) => digest).map(batchOf);
  batches.sort(
    (a, b) =>
      Number(a.falseVoters.length > 0) - Number(b.falseVoters.length > 0) ||
      a.view - b.view ||
      a.slot - b.slot ||
      Number(a.isFalse) - Number(b.isFalse),
  );

  const likes = Map.groupBy(lettersOf.values(), contentOf);
  let unused = Math.max(0, ...lettersOf.values().map(({ at }) => at + 1));
  const lettered = batches.map((batch) => {
    const at = likes.get(contentOf(batch))?.shift()?.at ?? unused++;
    return { ...batch, at, letter: at < 26 ? String.fromCharCode(65 + at) : `#${at + 1}` };
  });
  return new Map(lettered.sort((a, b) => a.at - b.at).map((batch) => [batch.digest, batch]));
}

/**
 * When each replica decided each batch. A later view may decide a slot again, and that changes nothing.
 * @param {Event[]} events
 */
export const decisionsOf = (events) =>
  firstsOf(events.filter(isDecision).sort(byTime), ({ replica, slot, digest }) => [replica, slot, digest]);

/**
 * Whether a client believed an answer that only false replies gave.
 * @param {Event} heard
 * @param {Event[]} replies
 */
export function isFalseAnswer(heard, replies) {
  const same = replies.filter(({ client, answer }) => client === heard.replica && answer === heard.answer);
  return same.length > 0 && same.every(({ lie }) => isFalse(lie));
}

/**
 * Why the replicas left their view for this one: the reason that most of them give. Those that only follow others do
 * not count. A hand-over is planned only if nobody has seen a fault.
 * @param {Event[]} events
 */
function causeOf(events) {
  const own = events.filter(({ type, why }) => type === "view_left" && why && !FOLLOWING.includes(why)),
    faults = own.filter(({ why }) => why !== PLANNED);
  return groupsOf(faults.length > 0 ? faults : own, ({ why }) => why).sort(
    (a, b) => idsOf(b).length - idsOf(a).length,
  )[0]?.[0].why;
}

/**
 * @param {Event[]} events those of one slot or view change
 * @param {Event[]} ofClients the replies for that slot, and the answers that clients took from them
 */
export function factsOf(events, ofClients) {
  const messages = events.filter((event) => "peer" in event),
    proposals = messages.filter(isProposal),
    decisions = decisionsOf(events),
    lastView = Math.max(0, ...firstsOf(decisions, ({ replica }) => replica).map(({ view }) => view));

  const isDecidedTwice = countOf(decisions, ({ digest }) => digest) > 1;
  /**
   * Each new view votes again on the slots that are long decided. A lie in that changes nothing.
   * @param {Event} event
   */
  const isAfterwards = ({ view, kind }) =>
    decisions.length > 0 && !isDecidedTwice && view > lastView && (VOTES.includes(kind) || isProofOfVotes({ kind }));
  const told = messages.filter((message) => isFalse(message.lie) && !isAfterwards(message)),
    proofs = events.filter((event) => event.type === "convicted" && !isAfterwards(event)),
    lies = told.filter(({ kind }) => !VOTES.includes(kind));
  const equivocations = groupsOf(proposals, ({ author, view }) => [author, view]).filter(
    (same) => countOf(same, ({ digest }) => digest) > 1,
  );
  const accused = idsOf(proofs, "accused"),
    liars = sortedIds([...idsOf(lies), ...accused, ...idsOf(equivocations.flat(), "author")]);
  const replies = ofClients.filter(({ type }) => type === "reply");

  return {
    begun: firstTimeOf(messages),
    reporters: countOf(messages, ({ replica }) => replica),
    isComplete: events.some(({ type }) => type === "quorum"),
    cause: causeOf(events),
    ended: messages.reduce((last, { t }) => Math.max(last, t), 0),
    hasLoss: messages.some(({ type }) => type === "lost"),
    hasRule: [...messages, ...replies].some(({ rule }) => rule),

    batches: batchesOf(events),
    decisions,
    isDecidedTwice,
    isAfterwards,
    lastView,
    spansViews: countOf(proposals, ({ view }) => view) > 1 || proposals.some(({ view }) => view < lastView),

    liars,
    accused,
    hasLie: liars.length > 0,
    liesAreVotes: lies.length === 0 && equivocations.length === 0 && proofs.every(isProofOfVotes),
    liedAt: firstTimeOf([...told, ...proofs]),
    falseVoters: idsOf(told).filter((id) => !liars.includes(id)),
    falseRepliers: idsOf(replies.filter(({ lie }) => isFalse(lie))),
    hasFalseAnswer: ofClients.some((event) => event.type === "answered" && isFalseAnswer(event, replies)),
  };
}
