// Keeps the events about messages, by topic. A topic is what one diagram shows: a slot, or the change to a view.
import { factsOf } from "dashboard/account.js";
import { isClient } from "dashboard/account_events.js";

// What a live page keeps. A recording keeps everything.
const MAX_LIVE_TOPICS = 150; // for each replica
const MAX_LIVE_EVENTS = 500; // for each replica in one topic
const MAX_NOTES = 500; // of the whole group, and as many outages
const ABOUT_TOPIC = [
  "sent",
  "lost",
  "arrived",
  "refused",
  "quorum",
  "convicted",
  "proposed",
  "heard",
  "executed",
  "view_left",
];

// A sentence about the replica for each `why` of a "view_left" event (core/engine/view_change_reason.hpp).
export const VIEW_CHANGE_REASONS = new Map([
  ["planned hand-over", "The primary hands over as planned."],
  ["before this replica restarted", "It had left the view before it restarted."],
  ["it restarted while it led", "It restarted while it was the primary."],
  ["a request waited too long", "A request has waited too long."],
  ["its new-view did not come in time", "The new primary did not begin its view in time."],
  ["nobody can follow its new-view", "The new primary sent a new-view that nobody can follow."],
  ["its primary lies", "It has proof that the primary lied."],
  ["its primary did not hand over", "The primary did not hand over at the end of its tenure."],
  ["its primary has left it", "The primary has left the view."],
  ["the connection to its primary closed", "Its connection to the primary has closed."],
  ["others left it", "It joins the view change that other replicas have begun."],
  ["its primary was slower than usual", "Requests have waited longer than usual, so the primary seems slow."],
  ["an election", "An election has begun."],
]);

const REFUSALS = {
  stale_view: "the receiver is in a later view",
  future_view: "the receiver is not in that view yet",
  view_changing: "the receiver is changing views",
  outside_watermarks: "the slot is outside its log window",
  not_primary: "the sender is not the primary",
  equivocation: "it has another proposal for this slot",
  contradicts_vote: "it contradicts an earlier statement",
  bad_signature: "the signature is wrong",
  bad_nested_signature: "a signature inside it is wrong",
  bad_carried_signature: "the primary did not sign that",
  digest_mismatch: "the digest does not fit the content",
  time_skew: "the proposed time is too far off",
  bad_view_change: "its proofs are false",
  bad_new_view: "it does not follow from the view-changes",
  stale_term: "its term is out of date",
  log_mismatch: "it does not continue the receiver's log",
  conflicts_with_committed: "it would overwrite a committed entry",
  leader_is_alive: "the receiver still hears a leader",
  already_voted: "the receiver has voted for another",
  log_behind: "the candidate's log is older",
  not_leader: "the receiver does not lead",
  unwanted_slot: "the receiver does not need it",
  from_self: "it is the receiver's own message",
};
// Puts the `why` of a "refused" event into words.
export const refusalInWords = (why) => (Object.hasOwn(REFUSALS, why) ? REFUSALS[why] : why.replaceAll("_", " "));

export const keyOf = (slot, view) => (slot > 0 ? `slot-${slot}` : `view-${view}`);

// Each replica's events are kept apart, so a Byzantine replica that floods pushes out only its own.
export class MessageLog {
  constructor(isLive) {
    this.isLive = isLive;
    this.version = 0;
    this.topics = new Map();
    this.keysOf = new Map();
    this.outages = [];
    this.notes = [];

    // Only a scenario has these.
    this.tracedRules = new Set(); // those that have acted on a message between replicas
    this.clientEvents = [];
    this.answers = [];
    this.ofClientsBySlot = new Map();
    /** @type {import("dashboard/account_events.js").Command[]} */
    this.commands = [];
  }

  add(event) {
    const outage = this.outages.findLast(({ replica }) => replica === event.replica),
      isDown = outage?.until === Infinity;
    if (event.type === "down" && !isDown) this.outages.push({ replica: event.replica, from: event.t, until: Infinity });
    if (isDown && !["down", "lost"].includes(event.type) && event.t > outage.from) outage.until = event.t;
    if (event.type === "note") this.notes.push(event);
    if (["request", "reply"].includes(event.type) && !this.isLive) this.clientEvents.push(event);
    if (event.type === "reply" && !this.isLive) this.addToSlot(event);
    for (const list of [this.outages, this.notes]) if (this.isLive && list.length > MAX_NOTES) list.shift();
    if (!ABOUT_TOPIC.includes(event.type)) return;
    if (!this.isLive) this.tracedRules.add(event.rule).add(event.lie_rule);

    const slot = event.slot ?? 0,
      view = event.next ?? event.view ?? 0,
      key = keyOf(slot, view);
    if (!this.topics.has(key)) this.topics.set(key, { key, slot, view, byReplica: new Map() });
    const topic = this.topics.get(key);
    if (!topic.byReplica.has(event.replica)) this.open(topic, event.replica);
    const events = topic.byReplica.get(event.replica);
    if (!this.isLive || events.length < MAX_LIVE_EVENTS) events.push(event);
    topic.facts = null;
    ++this.version;
  }
  addToSlot(event) {
    if (!this.ofClientsBySlot.has(event.slot)) this.ofClientsBySlot.set(event.slot, []);
    this.ofClientsBySlot.get(event.slot).push(event);
    const topic = this.topics.get(keyOf(event.slot));
    if (topic) topic.facts = null;
  }
  // Takes what a run of a scenario knows beside its events. Call it after the last event.
  addRun({ began, commands, group, timeline }) {
    this.commands = commands;
    for (const { client, booking, answer, outcome, reason, slot, to_ms: ms } of commands.filter(
      (one) => one.to_ms !== null,
    )) {
      const [t, n] = [began + ms, Number.MAX_SAFE_INTEGER]; // after all else of that millisecond
      this.answers.push({ type: "answered", replica: client, booking, answer, outcome, reason, slot, t, n });
      this.addToSlot(this.answers.at(-1));
    }

    this.notes = timeline.steps
      .filter(({ at_ms: ms }) => ms !== null)
      .map(({ at_ms: ms, text, is_end: isEnd }) => ({ type: "note", t: began + ms, text, isStep: !isEnd }));
    if (timeline.rules.length > 0) this.notes.push({ type: "note", t: began + timeline.rules_end_ms, endsRules: true });

    // No message shows what a script prints, or what a rule does to a request. So the slot that follows gets a note.
    for (const { at_ms: ms, replica, text } of timeline.printed.slice(0, MAX_NOTES))
      this.markSlotAt(began + ms, `the script of replica ${replica} says: ${text}`, "a script acts");
    for (const [at, { text, periods }] of timeline.rules.entries()) {
      if (!this.tracedRules.has(at + 1))
        for (const [ms] of periods.slice(0, MAX_NOTES)) this.markSlotAt(began + ms, text, "messages under attack");
    }

    // The events show a crash only at the next tick, but a step has the exact time.
    const faults = timeline.steps.filter(({ down }) => down);
    const exact = group.members.flatMap((replica) => {
      const turns = faults
        .filter(({ down }, at) => down.includes(replica) !== (faults[at - 1]?.down.includes(replica) ?? false))
        .map(({ at_ms: ms }) => began + ms);
      return turns.flatMap((from, at) => (at % 2 === 0 ? [{ replica, from, until: turns[at + 1] ?? Infinity }] : []));
    });
    const isKnown = ({ replica, from }) =>
      exact.some((outage) => outage.replica === replica && outage.from <= from && from <= outage.until);
    this.outages = [...exact, ...this.outages.filter((outage) => !isKnown(outage))].sort((a, b) => a.from - b.from);
  }
  markSlotAt(t, text, mark) {
    const topic = this.topics.values().find(({ key, slot }) => slot > 0 && this.factsOf(key).decisions[0]?.t >= t);
    if (!topic || topic.mark) return;
    Object.assign(topic, { mark, notesFrom: t });
    this.notes.push({ type: "note", t, text });
  }
  // A live page forgets the oldest ordinary slot, and keeps the first lies and view changes.
  open(topic, replica) {
    const keys = this.keysOf.get(replica) ?? [];
    if (this.isLive && keys.length >= MAX_LIVE_TOPICS) {
      const isOrdinary = (key) => {
        const { slot } = this.topics.get(key);
        return slot > 0 && !this.factsOf(key).hasLie;
      };
      const [key] = keys.splice(
          keys.findIndex((other, at) => at >= MAX_LIVE_TOPICS / 2 || isOrdinary(other)),
          1,
        ),
        old = this.topics.get(key);
      old.byReplica.delete(replica);
      old.facts = null;
      if (old.byReplica.size === 0) this.topics.delete(key);
    }
    keys.push(topic.key);
    this.keysOf.set(replica, keys);
    topic.byReplica.set(replica, []);
  }

  /** @returns {import("dashboard/account_events.js").Event[]} */
  eventsOf(key) {
    return [...(this.topics.get(key)?.byReplica.values() ?? [])].flat();
  }
  isDown(replica, t) {
    return this.outages.some((outage) => outage.replica === replica && outage.from <= t && t < outage.until);
  }
  // When the replica last came back before `t`.
  restartOf(replica, t) {
    return this.outages.findLast((outage) => outage.replica === replica && outage.until <= t)?.until ?? -Infinity;
  }

  commandsOf(client, topic) {
    return this.commands.filter((one) => one.client === client && (topic.parts || one.slot === topic.slot));
  }
  // A client that asks for exactly one booking in the topic is named after that booking.
  nameOf(id, topic) {
    if (!isClient(id)) return `replica ${id}`;
    const commands = this.commandsOf(id, topic);
    return (commands.length === 1 && commands[0].booking) || id;
  }

  /** @returns {import("dashboard/account.js").Facts} */
  factsOf(key) {
    const topic = this.topics.get(key);
    topic.facts ??= factsOf(this.eventsOf(key), this.ofClientsBySlot.get(topic.slot) ?? []);
    return topic.facts;
  }
}
