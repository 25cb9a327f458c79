// Follows each message of a topic from its sender to its receiver, and finds the votes behind each quorum.
/** @import { Event, Group, Party, Topic } from "dashboard/account_events.js" */
/** @import { MessageLog } from "dashboard/message_log.js" */
import { batchesOf, decisionsOf } from "dashboard/account.js";
import {
  byTime,
  firstsOf,
  isDecision,
  isFalse,
  isProposal,
  isSame,
  signersOf,
  sortedIds,
  VOTES,
} from "dashboard/account_events.js";
import { clientEventsOf } from "dashboard/client_events.js";
import { primaryOf } from "dashboard/dom.js";
import { engineOf } from "dashboard/engines.js";

/** @typedef {Event & {at: number}} Ordered An event with its place in the causal order. */
/**
 * One message on its way to one receiver.
 * @typedef {object} Copy
 * @property {Party} from
 * @property {Party} to
 * @property {Ordered} message
 * @property {Ordered} [send] a repetition has none, because a replica reports equal messages once
 * @property {Ordered} [end] its arrival, refusal or loss
 * @property {string} status "arrived", "unneeded", "refused", "lost", or "unseen" if no end is reported
 * @property {string} why of a refusal or loss
 * @property {Party} [signer] whom a refusal blames
 * @property {string} lie
 * @property {number} lieRule
 * @property {number} rule that has dropped it, or else has delayed or duplicated it; 0 if none has
 * @property {string} effect of that rule
 * @property {boolean} isRepeated
 */
/**
 * A quorum, a proof or a client's answer. It has the `voters` that the events show. A `donor` has passed a decision on.
 * @typedef {Ordered & {voters: Party[], donor?: Party}} Mark
 */

const MAX_CHANGES = 8;
export const IS_DOWN = "the receiver is down";
// These refusals are harmless: the receiver just did not need the message any more.
const UNNEEDED = ["already_prepared", "already_decided", "duplicate", "known_evidence", "superseded"];

/** @param {Copy} copy */
export const hasArrived = ({ status }) => status === "arrived" || status === "unneeded";
/** @param {Event} event */
export const isOfNormalCase = (event) => isProposal(event) || VOTES.includes(event.kind);
/** @param {Event} event */
export const contentOf = ({ kind, author, view, slot, digest, detail, digests, request }) =>
  `${kind} ${author} ${view} ${slot} ${digest} ${digests} ${request} ${detail}`;
/** @param {Event} event */
const isOutgoing = ({ type }) => type === "sent" || type === "lost";
/** @param {Event} event */
const endsOf = (event) => (isOutgoing(event) ? [event.replica, event.peer] : [event.peer, event.replica]);
/** @param {Event} event */
export const copyKeyOf = (event) => `${endsOf(event)} ${contentOf(event)}`;

/**
 * A slot ends when each replica has decided it once, or at the last fault if that comes later. It has the view changes
 * up to then. It leaves out later views, because each of them votes on the slot again.
 * @type {(log: MessageLog, topic: Topic) => {events: Event[], end: number}}
 */
function eventsOf(log, topic) {
  if (topic.parts) return { events: topic.parts.flatMap(({ key }) => log.eventsOf(key)), end: topic.until ?? Infinity };
  const own = log.eventsOf(topic.key).sort(byTime);
  if (topic.slot === 0) return { events: own, end: Infinity };

  const { begun, decisions, isAfterwards } = log.factsOf(topic.key),
    lastNews = own.findLast(
      (event) => (event.lie && !isAfterwards(event)) || event.effect || decisions.includes(event),
    ),
    end = decisions.length > 0 && lastNews ? lastNews.t : Infinity;
  const views = own.filter((event) => isOfNormalCase(event) && event.t <= end).map(({ view }) => view),
    lastView = views.reduce((a, b) => Math.max(a, b), 0);
  const changes = [...log.topics.values()]
    .filter(({ slot, view, key }) => {
      if (slot > 0 || !(view > views[0])) return false;
      const facts = log.factsOf(key);
      return facts.begun >= begun && facts.begun < end && (facts.reporters > 1 || !log.isLive);
    })
    .slice(0, MAX_CHANGES);
  /** @param {Event} event */
  const isRepeat = (event) =>
    (isOfNormalCase(event) || event.kind === "prepared" || isAfterwards(event)) && event.view > lastView;
  return {
    events: [...own.filter((event) => !isRepeat(event)), ...changes.flatMap(({ key }) => log.eventsOf(key))],
    end,
  };
}

/**
 * Merges the replicas' events by time. Clocks differ, so an arrival also waits for its send.
 * @type {(events: Event[]) => Ordered[]}
 */
function inCausalOrder(events) {
  const queues = Map.groupBy(events.sort(byTime), ({ replica }) => replica),
    unsent = new Set(events.filter(({ type }) => type === "sent").map(copyKeyOf));
  return events.map((_, at) => {
    const heads = [...queues.values()].flatMap((queue) => queue.slice(0, 1)).sort(byTime);
    const next =
      heads.find((head) => !("peer" in head) || isOutgoing(head) || !unsent.has(copyKeyOf(head))) ?? heads[0];
    if (next.type === "sent") unsent.delete(copyKeyOf(next));
    queues.get(next.replica)?.shift();
    return { ...next, at };
  });
}

/**
 * The repetitions of a message that has arrived are left out.
 * @type {(events: Ordered[], log: MessageLog) => Copy[]}
 */
function copiesOf(events, log) {
  const /** @type {Copy[]} */ copies = [];
  const /** @type {Map<string, Copy[]>} */ byKey = new Map();
  for (const event of events.filter((one) => "peer" in one)) {
    if (event.stage === "processing") {
      const copy = copies.findLast(
        ({ end }) => end?.type === "arrived" && end.replica === event.replica && contentOf(end) === contentOf(event),
      );
      if (copy?.status === "arrived" && event.why !== "duplicate")
        Object.assign(copy, { status: "refused", why: event.why, signer: event.peer });
      continue;
    }
    const earlier = byKey.get(copyKeyOf(event)) ?? [],
      [from, to] = endsOf(event);
    // A rule drops a message when it is sent. If it drops a repetition, an earlier copy may still be on its way.
    const isDropped = event.type === "lost" && Boolean(event.rule),
      open = earlier.filter(({ end, send }) => !end && !(isDropped && send && send.t !== event.t));
    let copy = event.type === "sent" ? undefined : open.at(0);
    if (!copy) {
      if (earlier.some(({ status, why }) => status === "arrived" || UNNEEDED.includes(why))) continue;
      const { lie = "", lieRule = 0 } = earlier[0] ?? {},
        isRepeated = earlier.length > 0;
      copy = { from, to, message: event, status: "unseen", why: "", lie, lieRule, rule: 0, effect: "", isRepeated };
      byKey.set(copyKeyOf(event), [...earlier, copy]);
      copies.push(copy);
    }
    const { lie, lie_rule: lieRule, rule, effect } = event;
    if (event.type === "sent") Object.assign(copy, { send: event, lie, lieRule, rule, effect });
    else Object.assign(copy, { end: event, status: event.type, why: event.why ?? "" });
    if (isDropped) Object.assign(copy, { rule, effect: "dropped" });
  }

  for (const copy of copies) {
    const isLateAnswer = copy.message.kind === "request-vote-result" && copy.why === "stale_term";
    if (copy.status === "refused" && (UNNEEDED.includes(copy.why) || isLateAnswer))
      Object.assign(copy, { status: "unneeded", why: "" });
    if (!copy.end && log.isDown(copy.to, copy.message.t)) Object.assign(copy, { status: "lost", why: IS_DOWN });
  }
  return copies;
}

/**
 * The messages that a replica has when the event `isBy` turns false: those that it has accepted, and its own true ones.
 * @type {(copies: Copy[], replica: Party, isBy: (event: Ordered) => boolean) => Ordered[]}
 */
export function heldBy(copies, replica, isBy) {
  const held = copies.flatMap((copy) => {
    const isOwn = copy.from === replica && copy.message.author === replica && !isFalse(copy.lie);
    return (isOwn ? copy.send : copy.to === replica && hasArrived(copy) ? copy.end : undefined) ?? [];
  });
  return held.filter(isBy).sort((a, b) => a.at - b.at);
}

/**
 * A follower's "stored" names no batch. It counts for the one that the follower was last sent for that slot.
 * @type {(stored: Ordered, copies: Copy[]) => string | undefined}
 */
const storedDigest = ({ author, slot, at }, copies) =>
  copies.findLast(
    ({ to, message, status }) =>
      to === author &&
      isProposal(message) &&
      message.slot === slot &&
      message.at < at &&
      !["lost", "refused"].includes(status),
  )?.message.digest;

/**
 * Whose votes the replica held at a quorum. That it had a quorum comes from what its engine did, not from this count.
 * @type {(mark: Ordered, copies: Copy[], group: Group) => {voters: Party[], donor?: Party}}
 */
function basisOf(mark, copies, group) {
  const { replica, kind, view, slot, digest } = mark,
    held = heldBy(copies, replica, ({ at }) => at < mark.at);
  /** @type {(fits: (message: Ordered) => boolean) => Party[]} */
  const authors = (fits) => held.filter(fits).map(({ author }) => author);
  /** @type {(vote: string) => Party[]} */
  const votersOf = (vote) => authors((message) => message.kind === vote && isSame(message, mark));
  /** @type {(ids: Party[]) => {voters: Party[]}} */
  const enough = (ids) => ({ voters: sortedIds([...new Set(ids)].slice(0, group.quorum)) });

  if (kind === "view-change") {
    const sent = copies.find(({ from, message, lie }) => from === replica && isNewView(message, view) && !lie);
    return { voters: sent ? signersOf(sent.message) : [] };
  }
  if (kind === "election")
    return enough([replica, ...authors((vote) => vote.view === view && vote.detail === "granted")]);
  if (!engineOf(group).broadcastsVotes) {
    const answers = held.filter((one) => one.detail === "stored" && one.slot === slot && one.author !== replica),
      holders = answers.filter((one) => storedDigest(one, copies) === digest).map(({ author }) => author);
    const votes = enough(answers.length > 0 ? [replica, ...holders] : []);
    // A lying leader also counts the followers that got its other batch. Then no majority is behind this one.
    const hasLied = copies.some(({ from, message, lie }) => from === replica && message.slot === slot && isFalse(lie));
    return hasLied && votes.voters.length < group.quorum ? { voters: [] } : votes;
  }

  // The mutant "no-commit" sends no commits, and decides a batch as soon as it has the prepares.
  const hasCommitPhase = copies.some(({ message }) => message.kind === "commit"),
    isByPrepares = kind === "prepared" || !hasCommitPhase,
    votes = enough(isByPrepares ? [primaryOf(group, view), ...votersOf("prepare")] : votersOf("commit"));
  const certificate = held.find((one) => one.kind === "decided-slot" && one.type !== "sent" && isSame(one, mark));
  const isLearned = kind === "committed" && votes.voters.length < group.quorum && certificate;
  return isLearned ? { voters: signersOf(certificate), donor: certificate.peer } : votes;
}
/** @type {(message: Event, view: number) => boolean} */
const isNewView = (message, view) => message.kind === "new-view" && message.view === view;

/** @type {(events: Ordered[], copies: Copy[], group: Group) => Mark[]} */
function marksOf(events, copies, group) {
  const decisions = decisionsOf(events),
    proofs = firstsOf(
      events.filter(({ type }) => type === "convicted"),
      ({ replica, accused }) => [replica, accused],
    );
  const hasPreparePhase = copies.some(({ message }) => message.kind === "prepare"); // a mutant may lack it
  /** @param {Ordered} event */
  const isNews = (event) => {
    const { type, kind, replica, slot, digest } = event;
    if (type !== "quorum") return type === "answered" || proofs.includes(event);
    const decision = decisions.find((one) => one.replica === replica && one.slot === slot && one.digest === digest);
    if (isDecision(event)) return event === decision;
    return kind !== "prepared" || (hasPreparePhase && !(decision && byTime(decision, event) < 0));
  };
  return events
    .filter(isNews)
    .map((event) => ({ ...event, ...(event.type === "quorum" ? basisOf(event, copies, group) : { voters: [] }) }));
}

/**
 * All messages and marks of a topic. A page shows those up to the time `end`.
 * @param {MessageLog} log
 * @param {Topic} topic
 * @param {Group} group
 */
export function messagesOf(log, topic, group) {
  const { events: ofReplicas, end } = eventsOf(log, topic),
    events = inCausalOrder([...ofReplicas, ...clientEventsOf(log, topic)]),
    copies = copiesOf(events, log);
  const ofSlots = (topic.parts ?? [topic]).flatMap(({ key }) => log.eventsOf(key));
  return { end, copies, marks: marksOf(events, copies, group), batches: batchesOf(ofSlots, topic.lettersOf) };
}
