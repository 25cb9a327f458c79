// The account of one topic in a run of a scenario. Such a run has all events, the buyers' answers and an audit, so it
// can tell what each replica holds at any time, and why it gets no further.
/** @import { Command, Event, Party, Proposal, Run, Topic } from "dashboard/account_events.js" */
/** @import { Copy, Mark } from "dashboard/account_messages.js" */
/** @import { MessageLog } from "dashboard/message_log.js" */
import { isFalseAnswer } from "dashboard/account.js";
import {
  carriedDigest,
  firstsOf,
  groupsOf,
  idsOf,
  isClient,
  isDecision,
  isFalse,
  isNull,
  isProposal,
  isSame,
  signersOf,
  sortedIds,
} from "dashboard/account_events.js";
import { forkOf } from "dashboard/account_fork.js";
import { hasArrived, heldBy, messagesOf } from "dashboard/account_messages.js";
import { engineOf } from "dashboard/engines.js";
import { keyOf } from "dashboard/message_log.js";

/** @type {(run: Run) => Command[]} */
export const buyersOf = (run) => run.commands.filter(({ booking }) => booking);

/**
 * The first of each new-view that a primary has sent in the run.
 * @type {(log: MessageLog) => Event[]}
 */
const newViewsOf = (log) =>
  firstsOf(
    [...log.topics.values()]
      .flatMap(({ key, slot }) => (slot === 0 ? log.eventsOf(key) : []))
      .filter(({ type, kind, replica, author }) => type === "sent" && kind === "new-view" && replica === author),
    ({ view, digests }) => [view, digests],
  );

/**
 * Whether a new-view proposes the prepared batch of an earlier view for the slot.
 * @type {(newView: Event, slot: number) => boolean}
 */
function carriesOver(newView, slot) {
  const digest = carriedDigest(newView, slot);
  return digest ? !isNull(digest) && !isFalse(newView.lie) : false;
}

export class Account {
  /**
   * @param {{run: Run, log: MessageLog}} context
   * @param {Topic} topic
   */
  constructor({ run, log }, topic) {
    this.run = run;
    this.log = log;
    this.topic = topic;
    this.group = run.group;
    this.engine = engineOf(run.group);
    this.slots = topic.slots ?? [topic.slot];
    this.messages = messagesOf(log, topic, run.group);
    this.batches = this.messages.batches;
    this.faults = run.timeline.steps
      .filter(({ cut }) => cut) // those that have happened, and are no commands
      .map((step) => ({ ...step, t: run.began + step.at_ms }));
  }

  /** @param {Party} id */
  isLiar(id) {
    return this.run.byzantine.includes(Number(id));
  }
  /** @param {Party} id */
  nameOf(id) {
    return this.log.nameOf(id, this.topic);
  }

  // --- the state at a time

  /** @type {(id: Party, t: number) => boolean} */
  isDown(id, t) {
    return this.log.isDown(id, t);
  }
  /** @type {(a: number, b: number, t: number) => boolean} */
  isCut(a, b, t) {
    const cut = this.faults.findLast((fault) => fault.t <= t)?.cut ?? [];
    return cut.some((link) => link.includes(a) && link.includes(b));
  }
  /** @type {(id: number, t: number) => boolean} */
  isCutOff(id, t) {
    return this.group.members.every((other) => other === id || this.isCut(id, other, t));
  }
  /**
   * Who has acted as the leader of the highest view so far.
   * @param {number} t
   */
  leaderAt(t) {
    const seen = this.run.timeline.views.filter(({ at_ms: ms, leader }) => leader !== null && this.run.began + ms <= t);
    const acts = this.messages.copies
      .filter(({ message, send }) => send && send.t <= t && (isProposal(message) || message.kind === "new-view"))
      .map(({ message: { view, author } }) => ({ view, leader: author }));
    return [...seen, ...acts].sort((a, b) => a.view - b.view).at(-1)?.leader;
  }

  /**
   * The proposals that a replica has accepted by `t`, also those of a new-view, in their order.
   * @type {(replica: Party, t: number) => Proposal[]}
   */
  proposalsAt(replica, t) {
    return heldBy(this.messages.copies, replica, (event) => event.t <= t)
      .flatMap((message) => {
        if (message.kind !== "new-view") return isProposal(message) ? [message] : [];
        return message.slots.map((slot, at) => ({ view: message.view, slot, digest: message.digests[at] }));
      })
      .filter(({ slot, digest }) => digest && this.slots.includes(slot));
  }
  /**
   * What a voting replica collects for a proposal: the `kind` of vote, its `voters` by `t`, and how many are `needed`.
   * A protocol without a prepare phase begins with the commits. A restart forgets the votes of the others.
   * @param {Party} replica
   * @param {Proposal} proposal
   * @param {number} t
   */
  tallyOf(replica, proposal, t) {
    const restart = this.log.restartOf(replica, t);
    const held = heldBy(
      this.messages.copies,
      replica,
      (one) => one.t <= t && (one.type === "sent" || one.t >= restart),
    );
    const isPrepared = this.messages.marks.some(
      (mark) => mark.replica === replica && mark.kind === "prepared" && isSame(mark, proposal) && mark.t <= t,
    );
    const kind = isPrepared || this.run.mutant?.name === "no-prepare" ? "commit" : "prepare",
      votes = held.filter((message) => message.kind === kind && isSame(message, proposal));
    const needed = this.group.quorum - (kind === "prepare" ? 1 : 0); // the proposal is the primary's vote
    return { kind, needed, voters: sortedIds(votes.map(({ author }) => author)) };
  }
  /** @type {(replica: Party, slot: number, t: number) => Mark | undefined} */
  decisionOf(replica, slot, t) {
    return this.messages.marks.findLast(
      (mark) => isDecision(mark) && mark.replica === replica && mark.slot === slot && mark.t <= t,
    );
  }
  /**
   * How far a replica is with a slot at `t`, or nothing if it has no batch for it.
   * @param {Party} replica
   * @param {number} slot
   * @param {number} t
   */
  progressOf(replica, slot, t) {
    const decision = this.decisionOf(replica, slot, t);
    if (decision) return { digest: decision.digest, isDecided: true };
    const proposal = this.proposalsAt(replica, t).findLast((one) => one.slot === slot);
    if (!proposal) return undefined;
    const tally = this.engine.broadcastsVotes ? this.tallyOf(replica, proposal, t) : undefined;
    return { digest: proposal.digest, view: proposal.view, isDecided: false, tally };
  }
  /**
   * The correct replicas that are up at `t`, and still lack votes of one phase at the `horizon`. One `hasLeft` if it
   * has refused such a vote, because it was no longer in that view.
   * @param {Copy[]} votes of one kind, view and slot
   * @param {number} t
   * @param {number} horizon
   */
  lackingVotes(votes, t, horizon) {
    const { kind, view, slot } = votes[0].message;
    return this.group.members.flatMap((replica) => {
      if (this.isLiar(replica) || this.isDown(replica, t)) return [];
      const { digest, tally, view: own } = this.progressOf(replica, slot, horizon) ?? {};
      if (tally?.kind !== kind || own !== view || tally.voters.length >= tally.needed) return [];
      const hasLeft = votes.some(
        ({ to, message, why }) =>
          to === replica && message.digest === digest && ["view_changing", "stale_view"].includes(why),
      );
      return [{ t, replica, slot, digest, hasLeft, ...tally }];
    });
  }
  /** @type {(client: Party, t: number) => Mark | undefined} */
  answerOf(client, t) {
    return this.messages.marks.findLast((mark) => mark.replica === client && mark.t <= t);
  }

  // --- what happened

  /** The fork that the audit confirms, with its first two sides. A side has no `marks` if only the audit shows it. */
  fork() {
    const { group, byzantine, verdict } = this.run,
      fork = forkOf(this.messages, this.slots, { group, byzantine, conflicts: verdict.conflicts });
    return fork?.conflict && { ...fork, sides: fork.sides.filter(({ stores }) => stores.length > 0).slice(0, 2) };
  }

  /**
   * What a new-view does with the slot that matters most, and what its view-changes have reported about that slot. A
   * liar may send several `versions`, each to other `receivers`.
   * @param {Event[]} sends of one new-view
   */
  basisOfView(sends) {
    const [newView] = sends,
      carried = this.slots.find((one) => sends.some((send) => carriesOver(send, one)));
    const slot = this.fork()?.slot ?? carried ?? this.topic.slot,
      signers = signersOf(newView);
    const held = heldBy(this.messages.copies, newView.author, ({ t }) => t <= newView.t).filter(
      ({ kind, view }) => kind === "view-change" && view === newView.view,
    );
    // If a liar has sent two versions, the events do not tell which one the new-view has.
    const reports = signers.flatMap((signer) => {
      const [digest, ...others] = new Set(
        held.filter((one) => one.author === signer).map((one) => carriedDigest(one, slot)),
      );
      return digest === undefined || others.length > 0 ? [] : [{ signer, digest }];
    });
    const versions = groupsOf(sends, (send) => carriedDigest(send, slot)).map((same) => ({
      receivers: idsOf(same, "peer"),
      proposed: carriedDigest(same[0], slot),
      isCarried: same.some((send) => carriesOver(send, slot)),
    }));
    return { slot, signers, reports, versions };
  }

  /**
   * Whose answer a client took. No event tells which replies it counted, so the `senders` are all replicas whose reply
   * with that answer can have reached it by then.
   * @param {Mark} heard
   */
  sourceOf(heard) {
    const { replica: client, slot, answer, t } = heard;
    const replies = this.messages.copies.filter(
      (copy) =>
        copy.to === client &&
        hasArrived(copy) &&
        copy.message.slot === slot &&
        copy.message.answer === answer &&
        copy.message.t < t &&
        (copy.end?.t ?? Infinity) <= t,
    );
    return { senders: idsOf(replies, "from"), isFalse: isFalseAnswer(heard, this.log.ofClientsBySlot.get(slot) ?? []) };
  }

  /**
   * Each case in which liars gave a client an answer, and the client went on to believe another one, or none.
   * @returns {{client: Party, answer: string, replies: Copy[]}[]}
   */
  outvotedAnswers() {
    if (!this.engine.signs) return [];
    const told = this.messages.copies.filter((copy) => isClient(copy.to) && this.isLiar(copy.from) && hasArrived(copy));
    return firstsOf(told, ({ to, message }) => [to, message.request, message.answer]).flatMap(({ to, message }) => {
      const replies = this.messages.copies.filter((copy) => copy.to === to && copy.message.request === message.request),
        same = replies.filter((copy) => copy.message.answer === message.answer);
      const isBelieved = this.log.commandsOf(to, this.topic).some(({ answer }) => answer === message.answer);
      if (isBelieved || !same.every(({ from }) => this.isLiar(from))) return [];
      const isContradicted = same.some(({ lie }) => isFalse(lie)) || replies.length > same.length;
      return isContradicted ? [{ client: to, answer: message.answer, replies: same.filter(hasArrived) }] : [];
    });
  }

  // --- what happened while the buyers waited

  /** The replicas that were down whenever a slot of the buyers was first decided. Each buyer must have its answer. */
  downAtDecisions() {
    const decisions = buyersOf(this.run).flatMap(({ slot }) => this.log.factsOf(keyOf(slot)).decisions.slice(0, 1));
    // A step comes after all else of its millisecond.
    return this.group.members.filter((id) => decisions.every(({ t }) => this.isDown(id, t - 1)));
  }

  /**
   * The `buyers` that have their answers before any new view begins. `isCrashTooLate` if the first primary is down by
   * then, but has sent its proposal.
   */
  answersOfFirstView() {
    const { run, group } = this,
      newViewAt = Math.min(...newViewsOf(this.log).map(({ t }) => t));
    const buyers = buyersOf(run).filter(({ to_ms: ms }) => ms !== null && run.began + ms <= newViewAt);
    const hasProposed = this.messages.copies.some(({ from, message }) => from === group.first && isProposal(message)),
      isDown = buyers.some(({ to_ms: ms }) => this.isDown(group.first, run.began + Number(ms)));
    return { buyers, isCrashTooLate: hasProposed && isDown };
  }

  /**
   * The new views that begin while a buyer waits. One `isCarrying` if it proposes a prepared batch of this topic whose
   * buyers still wait. Each new view also proposes the slots again that are long decided.
   */
  newViewsWhileWaiting() {
    const buyers = buyersOf(this.run);
    return newViewsOf(this.log).flatMap((newView) => {
      const waiting = buyers.filter(({ to_ms: ms }) => ms === null || newView.t < this.run.began + ms);
      /** @param {number} slot */
      const isOpen = (slot) => waiting.some((one) => one.slot === slot) || !buyers.some((one) => one.slot === slot);
      const isCarrying = this.slots.some((slot) => isOpen(slot) && carriesOver(newView, slot));
      return waiting.length > 0 ? [{ ...newView, isCarrying }] : [];
    });
  }
}
