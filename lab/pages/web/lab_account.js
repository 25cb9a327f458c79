// Puts the account of a run (gateway/web/account_run.js) into sentences. Each belongs to one frame of a Replay, and is
// true of what that frame shows.
import { PLANNED } from "dashboard/account.js";
import { firstsOf, groupsOf, idsOf, isClient, isDecision, isFalse, isNull } from "dashboard/account_events.js";
import { choicesOf, mostInteresting } from "dashboard/account_topics.js";
import { capital, listed, number, replicas, sentence } from "dashboard/dom.js";
import { Replay } from "dashboard/lab_replay.js";
import { keyOf, refusalInWords, VIEW_CHANGE_REASONS } from "dashboard/message_log.js";

const NO_MESSAGES = { key: "run", slot: 0, slots: [], parts: [] };
// With these reasons, a replica refuses a lie. The others only say that a message came at the wrong time.
const REFUSED_LIES = /^(bad_|equivocation|contradicts_vote|conflicts_with_committed|digest_mismatch|not_primary)/;

const verb = ({ length }, one, several = one.slice(0, -1)) => (length === 1 ? one : several);
const named = (replay, ids) => (isClient(ids[0]) ? listed(ids.map((id) => replay.nameOf(id))) : replicas(ids));
const correct = (replay, ids) => ids.filter((id) => !replay.isLiar(id));
const firstOf = (facts, kinds) => kinds.map((kind) => facts.find((fact) => fact.kind === kind)).find(Boolean);
export const quoted = (answer) => `“${answer.replaceAll("_", " ")}”`;

function nameOfBatch({ batches }, digest) {
  const letter = batches.get(digest)?.letter;
  if (isNull(digest)) return letter ? `the empty batch ${letter}` : "an empty batch";
  return letter ?? "another batch";
}

// --- what the adversary did

const steps = ({ frames }) =>
  frames.flatMap((frame) => frame.steps).map(({ t, text }) => ({ t, kind: "step", text: sentence(text) }));

function lies(replay) {
  const told = replay.copies.filter(({ lie, status }) => isFalse(lie) && status !== "lost");
  const keyOf = ({ t, from, to, message }) => [t, from, message.kind, message.digest, isClient(to) && to];
  return groupsOf(told, keyOf).map((copies) => {
    const [{ t, from, message, batch }] = copies,
      receivers = named(replay, idsOf(copies, "to"));
    const lie =
      message.kind === "reply"
        ? `replies ${quoted(message.detail)} to ${receivers}, against its own log`
        : `sends ${receivers} a false ${message.kind}${batch ? `, for ${batch.letter}` : ""}`;
    return { t, kind: "lie", text: `${capital(replay.nameOf(from))} ${lie}.` };
  });
}

// Such as "from replicas 0 and 1 to replica 2, and from replica 0 to replica 3".
function waysOf(replay, copies) {
  const sendersTo = (receiver) =>
    idsOf(
      copies.filter(({ to }) => to === receiver),
      "from",
    );
  return groupsOf(idsOf(copies, "to"), sendersTo)
    .map((receivers) => `from ${named(replay, sendersTo(receivers[0]))} to ${named(replay, receivers)}`)
    .join(", and ");
}

function losses(replay) {
  const lost = replay.copies.filter(({ effect }) => effect === "dropped");
  return groupsOf(lost, ({ t, message }) => [t, message.kind]).map((copies) => ({
    t: copies[0].t,
    kind: "loss",
    text: `The network loses the ${copies[0].message.kind} ${waysOf(replay, copies)}.`,
  }));
}

// No event tells how long a client's message travels, but only how long it is held back.
function delays(replay) {
  const late = replay.copies.filter((copy) => copy.late > 0 && copy.rule);
  return groupsOf(late, ({ t, message, late: ms }) => [t, message.kind, ms]).map((copies) => {
    const [{ t, from, to, late: ms, message }] = copies,
      how = [from, to].some(isClient) ? "was held back for" : "arrives after";
    return { t, kind: "delay", text: `The ${message.kind} ${waysOf(replay, copies)} ${how} ${number(ms)} ms.` };
  });
}

// --- the checks that held

function refusals(replay) {
  const refused = replay.copies.filter(
    ({ status, why, to }) => status === "refused" && REFUSED_LIES.test(why) && !replay.isLiar(to),
  );
  const blamedBy = ({ signer, from }) => signer ?? from; // others may have forwarded it
  const keyOf = (copy) => [copy.t, blamedBy(copy), blamedBy(copy) === copy.from, copy.message.kind, copy.why];
  return groupsOf(refused, keyOf).map((copies) => {
    const [{ t, message, why }] = copies,
      blamed = blamedBy(copies[0]),
      ids = idsOf(copies, "to"),
      senders = idsOf(copies, "from");
    const what = `the ${message.kind} of ${replay.nameOf(blamed)}`,
      way = senders.includes(blamed) ? "" : ` ${capital(replicas(senders))} passed it on.`;
    const text = `${capital(replicas(ids))} ${verb(ids, "refuses")} ${what}: ${refusalInWords(why)}.${way}`;
    return { t, kind: "refusal", check: `refused ${message.kind}`, text };
  });
}

function shortfalls(replay) {
  const short = replay.shortfalls();
  return groupsOf(short, (one) => [one.t, one.kind, one.slot, one.digest, one.voters.length, one.hasLeft]).map(
    (all) => {
      const [{ t, kind, slot, digest, voters, needed, hasLeft }] = all,
        ids = idsOf(all, "replica");
      const [subject, pronoun] = [capital(replicas(ids)), verb(ids, "it", "they")];
      const count = voters.length > 0 ? `only ${voters.length}` : "none",
        batch = nameOfBatch(replay, digest);
      const effect =
        kind === "prepare" ? `${verb(ids, "is", "are")} not prepared` : `cannot decide ${batch} at that moment`;
      return {
        t,
        kind: "shortfall",
        check: `${kind}s ${ids} ${slot}`,
        ids,
        batch: replay.batches.get(digest),
        text:
          `${subject} ${verb(ids, "has", "have")} ${count} of the ${needed} ${kind}s that ${pronoun} ` +
          `${verb(ids, "needs")} for ${batch} in slot ${slot}` +
          `${hasLeft ? `, when ${pronoun} ${verb(ids, "leaves")} the view` : ""}. So ${pronoun} ${effect}.`,
      };
    },
  );
}

function outvotedReplies(replay) {
  return replay.outvotedAnswers().flatMap(({ client, answer, replies }) => {
    const drawn = replay.copies.filter(({ message }) => replies.some((reply) => reply.message === message)),
      liars = idsOf(drawn, "from"),
      needed = replay.group.faults + 1;
    if (drawn.length === 0) return [];
    const why =
      liars.length < needed
        ? `only ${replicas(liars)} ${verb(liars, "says")} ${quoted(answer)}`
        : `the liars' ${quoted(answer)} comes too late`;
    const text = `${replay.nameOf(client)} waits for ${needed} equal replies, and ${why}.`;
    return [{ t: drawn.at(-1).t, kind: "outvoted", check: "replies", text }];
  });
}

// --- what the group did

// Why the first replicas ask for each new view, unless that is a hand-over.
function complaints(replay) {
  const asked = replay.copies.filter(
    ({ from, message, send }) =>
      message.kind === "view-change" && message.author === from && send && !replay.isLiar(from),
  );
  return groupsOf(asked, ({ message }) => message.view).flatMap((copies) => {
    const left = replay.log.eventsOf(keyOf(0, copies[0].message.view)).filter(({ type }) => type === "view_left"),
      whyOf = ({ from }) => left.find(({ replica }) => replica === from)?.why;
    const first = copies.find((copy) => whyOf(copy) !== PLANNED && VIEW_CHANGE_REASONS.has(whyOf(copy)));
    if (!first) return [];
    const { t, from, message } = first,
      why = whyOf(first);
    return {
      t,
      kind: "complaint",
      text: `Replica ${from} asks for view ${message.view}. ${VIEW_CHANGE_REASONS.get(why)}`,
    };
  });
}

function newViews(replay) {
  const sent = replay.copies.filter(
    ({ from, message, send }) => message.kind === "new-view" && message.author === from && send,
  );
  const equals = groupsOf(sent, ({ message }) => [message.view, message.digests]);
  return groupsOf(equals, ([{ send }]) => [send.view, send.detail, send.t]).map((together) => {
    const [[{ t, from, send }]] = together,
      { slot, signers, reports, versions } = replay.basisOfView(together.flat().map((copy) => copy.send));
    const begins = `Replica ${from} begins view ${send.view} with the view-changes of ${replicas(signers)}.`;
    if (versions.some(({ proposed }) => proposed === undefined)) return { t, kind: "new-view", text: begins };

    const inWords = (digest) => (digest ? nameOfBatch(replay, digest) : "nothing");
    const said = groupsOf(reports, ({ digest }) => digest).map((same) => {
      const ids = idsOf(same, "signer");
      return `${replicas(ids)} ${verb(ids, "reports")} ${inWords(same[0].digest)}`;
    });
    const where = said.length > 0 ? "there" : `in slot ${slot}`,
      isCarried = versions.some((version) => version.isCarried);
    const contents = versions.map((version) => {
      const to = versions.length > 1 ? ` to ${replicas(version.receivers)}` : "";
      return `The new-view${to} has ${inWords(version.proposed)} ${where}${version.isCarried ? " again" : ""}.`;
    });
    return {
      t,
      kind: isCarried ? "carried" : "new-view",
      check: isCarried ? `carried ${slot}` : undefined,
      quorums: [{ ids: signers, label: "view-change" }],
      text: `${begins} ${said.length > 0 ? `For slot ${slot}, ${said.join(", and ")}. ` : ""}${contents.join(" ")}`,
    };
  });
}

// A follower of Raft may decide an entry in a later term than the entry's, and its event has only that of the entry.
function decisions(replay) {
  const marks = replay.marks.filter((mark) => isDecision(mark) && !replay.isLiar(mark.replica));
  const keyOf = (mark) => [replay.frameOf(mark), mark.slot, mark.digest, mark.view, "donor" in mark];
  return groupsOf(marks, keyOf).map((all) => {
    const [{ slot, digest, view }] = all,
      ids = idsOf(all, "replica"),
      isLearned = "donor" in all[0];
    const what = `${nameOfBatch(replay, digest)} for slot ${slot}`;
    const text = isLearned
      ? `${verb(ids, "learns")} the decision of ${what} from a decided-slot of ${replicas(idsOf(all, "donor"))}`
      : `${verb(ids, "decides")} ${what}${replay.engine.electsLeader ? "" : `, in view ${view}`}`;
    return {
      t: replay.frameOf(all[0]),
      kind: "decision",
      check: isLearned ? `learned ${slot}` : undefined,
      text: `${capital(replicas(ids))} ${text}.`,
    };
  });
}

// The audit's conflict between correct replicas, with the two quorums behind it.
function fork(replay) {
  const found = replay.fork();
  if (!found) return [];
  const { engine, frames, batches } = replay,
    { slot, sides } = found,
    isSeen = sides.every(({ marks }) => marks.length > 0),
    t = isSeen ? replay.frameOf(sides[1].marks[0]) : frames.at(-1).t;
  const [one, other] = sides.map((side) => {
    const deciders = idsOf(
      side.marks.filter((mark) => replay.frameOf(mark) <= t),
      "replica",
    );
    const isTwin = sides[0].digest === sides[1].digest, // two empty entries of Raft
      name = nameOfBatch(replay, side.digest) + (isTwin ? ` of term ${side.view}` : "");
    return { ...side, name, deciders: isSeen ? deciders : side.stores };
  });
  const decided = [one, other].map(({ name, deciders }) => `${name} by ${replicas(deciders)}`).join(", and ");
  const fact = { t, kind: "fork", letters: sides.map(({ digest }) => batches.get(digest)?.letter) };
  if (!isSeen) return [{ ...fact, text: `The audit finds slot ${slot} decided twice: ${decided}.` }];
  fact.text = `Slot ${slot} is decided twice: ${decided}.`;
  if (sides.some(({ quorum }) => quorum.length < replay.group.quorum)) return [fact];

  const shared = one.quorum.filter((id) => other.quorum.includes(id)),
    honest = correct(replay, shared),
    liars = shared.filter((id) => replay.isLiar(id));
  const word = engine.quorumWord,
    did = engine.broadcastsVotes ? "voted" : "stored",
    [first, second] = [one, other].map(({ name, view }) =>
      engine.broadcastsVotes ? `for ${name} in view ${view}` : `${name} of term ${view}`,
    );
  const sentences = [
    fact.text,
    `The ${word} for ${one.name} is ${replicas(one.quorum)}, and for ${other.name} it is ${replicas(other.quorum)}.`,
    shared.length > 0 ? `In both: ${replicas(shared)}.` : "Nobody is in both.",
    liars.length > 0 && `${capital(replicas(liars))} ${verb(liars, "is a liar", "are liars")}.`,
    honest.length > 0 && `${capital(replicas(honest))} did not lie, but ${did} ${first} and ${second}.`,
  ];
  const quorums = sides.map(({ quorum, digest }) => ({ ids: quorum, label: word, batch: batches.get(digest) }));
  return [{ ...fact, quorums, text: sentences.filter(Boolean).join(" ") }];
}

function proofs(replay) {
  const marks = replay.marks.filter(({ type, replica }) => type === "convicted" && !replay.isLiar(replica));
  return firstsOf(marks, ({ accused }) => accused).map((mark) => ({
    t: replay.frameOf(mark),
    kind: "proof",
    text: `Replica ${mark.replica} has signed proof that replica ${mark.accused} lied.`,
  }));
}

function answers(replay) {
  return replay.marks
    .filter(({ type }) => type === "answered")
    .map((mark) => {
      const { replica: client, booking, answer } = mark,
        name = replay.nameOf(client);
      const { senders, isFalse: isUntrue } = replay.sourceOf(mark);
      const about = booking && booking !== name ? ` for ${booking}` : "";
      const source = `${isUntrue ? "Only " : ""}${replicas(senders)} ${verb(senders, "has", "have")} sent that answer`;
      return {
        t: replay.frameOf(mark),
        kind: "answer",
        isAccepted: answer === "accepted",
        isFalse: isUntrue,
        text:
          `${name} hears ${quoted(answer)}${about}.` +
          (senders.length > 0 ? ` ${capital(source)}${isUntrue ? ", and no correct replica" : ""}.` : ""),
      };
    });
}

// Returns the facts of a Replay in their order. Each has its `text`, its `kind`, the time `t` and the `clock` of its
// frame, and perhaps `quorums` to draw. A fact in which the protocol resists has a `check`, which is equal if another
// run resists alike.
function accountOf(replay) {
  const parts = [
    steps,
    lies,
    losses,
    delays,
    refusals,
    proofs,
    shortfalls,
    complaints,
    newViews,
    decisions,
    fork,
    outvotedReplies,
    answers,
  ];
  const withClock = (fact) => ({ ...fact, clock: `${number(fact.t - replay.run.began)} ms` });
  return parts.flatMap((part) => part(replay).map(withClock)).sort((a, b) => a.t - b.t);
}

// The fact at which the control stops the harm of the user's `own` run, if the accounts show one. Both runs have the
// same letters. A fork is stopped by a check on one of its batches; a false answer alone is stopped by the buyer.
function refusalOf(control, own) {
  const checks = control.filter(({ check }) => check && !own.some((fact) => fact.check === check)),
    harm = own.find(({ kind }) => kind === "fork");
  if (!harm) return firstOf(checks, ["outvoted"]);

  const short = checks.filter(({ kind, batch }) => kind === "shortfall" && harm.letters.includes(batch.letter));
  const stops = checks.filter(({ kind }) => kind === "refusal" || kind === "carried");
  return short.find(({ batch }) => batch.isFalse) ?? checks.find((fact) => [...short, ...stops].includes(fact));
}

// Takes the contexts of the user's run and perhaps of its control. Returns for each the `replay` and the `facts` of the
// topic `key`, or else of the most interesting one. The control shows the same topic, even if it has no such messages.
export function runsOf(contexts, key) {
  const runOf = (context, choose, beside) => {
    const choices = choicesOf(context),
      replay = new Replay(context, choose(choices)?.topic ?? NO_MESSAGES, beside);
    return { run: context.run, choices, replay, facts: accountOf(replay) };
  };
  const withKey = (choices, wanted) => choices.find(({ topic }) => topic.key === wanted);
  const own = runOf(contexts[0], (choices) => withKey(choices, key) ?? mostInteresting(choices));
  if (contexts.length === 1) return [own];

  // Raft counts its slots from another start than PBFT, so the same lie is in another slot.
  const { key: ownKey } = own.replay.topic,
    hasLie = ({ log }, topicKey) => log.topics.has(topicKey) && log.factsOf(topicKey).hasLie;
  const followsLie = contexts[0].group.engine !== contexts[1].group.engine && hasLie(contexts[0], ownKey);
  const chooseLike = (choices) =>
    (followsLie && choices.find(({ topic }) => topic.slot > 0 && hasLie(contexts[1], topic.key))) ||
    withKey(choices, ownKey);
  const control = runOf(contexts[1], chooseLike, own.replay),
    isStopped = !own.run.verdict.safe && control.run.verdict.safe;
  return [own, { ...control, refusal: isStopped && refusalOf(control.facts, own.facts) }];
}

// What stood in the way of an attack that failed.
export const obstacleOf = (facts) =>
  firstOf(
    facts.filter(({ check }) => check),
    ["refusal", "carried", "decision", "outvoted"],
  );

// The fact that shows best what an attack did.
export const climaxOf = (facts) =>
  firstOf(facts, ["fork"]) ??
  facts.find((fact) => fact.isFalse) ??
  firstOf(facts, ["carried", "refusal", "new-view", "lie", "shortfall", "loss", "step"]);
