// Lays the account of one topic out as the rows of its message diagram. diagram.js draws them.
import { isClient, isProposal, sortedIds } from "dashboard/account_events.js";
import { contentOf, copyKeyOf, IS_DOWN, isOfNormalCase, messagesOf } from "dashboard/account_messages.js";
import { keyOf } from "dashboard/message_log.js";

const LATE_MS = 100,
  BURST_MS = 20;

const unique = (items) => [...new Set(items)];

// A copy is drawn at its `anchor`: when it is sent, or when it ends if it is refused or `late` by so many ms.
function placed(copy) {
  const took = copy.send && copy.end && copy.status !== "lost" ? copy.end.t - copy.send.t : 0,
    late = took >= LATE_MS || copy.effect === "delayed" ? Math.max(0, took) : 0;
  return { ...copy, late, anchor: late || copy.status === "refused" ? copy.end : (copy.send ?? copy.end) };
}

// Whether to hide a message that was repeated or forwarded in vain, or came too late in a slot's second view.
function isNoise({ status, why, isRepeated, from, message, lie, rule }, firstView) {
  if (isRepeated && status === "unseen" && !lie) return true;
  if (message.author !== from && (status === "lost" || why === "stale_view" || why === "from_self")) return true;
  const isFirstVote = ["prepare", "commit"].includes(message.kind)
    ? message.view === firstView
    : ["view-change", "checkpoint"].includes(message.kind);
  return status === "unneeded" && !rule && (isRepeated || message.author !== from || !(isFirstVote || lie));
}

const isRepeatedRefusal = (copy, copies) =>
  copy.isRepeated &&
  copy.status === "refused" &&
  copies.find((other) => other.why === copy.why && copyKeyOf(other.message) === copyKeyOf(copy.message)) !== copy;

// The copies of one message share an arrow, unless something different happened to them. A copy to a replica that is
// down needs no arrow of its own, because the missing lifeline explains its cross.
function arrowsOf(copies) {
  const arrows = [];
  for (const copy of copies.sort((a, b) => a.anchor.at - b.anchor.at)) {
    const {
      from,
      message,
      lie,
      lieRule,
      rule,
      effect,
      late,
      isRepeated,
      anchor: { t, at },
    } = copy;
    const isOrdinary = ["arrived", "unneeded"].includes(copy.status) || copy.why === IS_DOWN;
    const [status, why] = isOrdinary ? ["arrived", ""] : [copy.status, copy.why],
      isUnconfirmed = !copy.send && !isRepeated;
    const key = JSON.stringify([
      from,
      contentOf(message),
      lie,
      rule,
      effect,
      status,
      why,
      late > 0,
      isRepeated,
      isUnconfirmed,
    ]);
    let arrow = arrows.findLast((other) => other.key === key && t - other.t <= BURST_MS);
    if (!arrow) {
      arrow = {
        type: "arrow",
        key,
        t,
        at,
        from,
        message,
        lie,
        lieRule,
        rule,
        effect,
        status,
        why,
        late,
        isRepeated,
        isUnconfirmed,
        copies: [],
      };
      arrows.push(arrow);
    }
    arrow.copies.push(copy);
  }
  return arrows.map((arrow) =>
    arrow.copies.every(({ why }) => why === IS_DOWN) ? { ...arrow, status: "lost", why: IS_DOWN } : arrow,
  );
}

// Marks on different lifelines share a row if no arrow comes between them.
function rowsOf(arrows, marks, log, topic) {
  const rows = [],
    begun = new Set();
  for (const item of [...arrows, ...marks].sort((a, b) => a.at - b.at)) {
    const last = rows.at(-1),
      t = Math.max(item.t, last?.t ?? 0),
      { slot, view } = item.message ?? {};
    const since = last?.t ?? topic.notesFrom ?? t,
      notes = log.notes.filter((note) => note.t >= since && note.t < t);
    rows.push(...notes.slice(-4));
    if (slot === 0 && !begun.has(view)) rows.push({ type: "change", t, view });
    if (slot === 0) begun.add(view);
    const shares =
      last === rows.at(-1) && last?.marks?.every((mark) => mark.replica !== item.replica) && t - last.t <= BURST_MS;
    if (item.type === "arrow") rows.push({ ...item, t });
    else if (shares) last.marks.push(item);
    else rows.push({ type: "marks", t, marks: [item] });
  }
  const isLater = ({ t, isStep }) => topic.parts && isStep && t >= (rows.at(-1)?.t ?? topic.notesFrom);
  rows.push(...log.notes.filter(isLater));
  return rows;
}

// Takes the messagesOf() a topic.
export function layOut(messages, log, topic) {
  const { end, batches } = messages,
    copies = messages.copies.map(placed);
  const firstView = copies.find(({ message }) => isOfNormalCase(message))?.message.view;
  const isInTime = ({ slot, t }) => (slot > 0 && !topic.parts) || t <= end;
  const all = arrowsOf(copies.filter((copy) => isInTime(copy.anchor) && !isRepeatedRefusal(copy, copies)));
  const arrows = all.filter((arrow) => !arrow.copies.every((copy) => isNoise(copy, firstView)));
  const marks = messages.marks.filter(isInTime);
  const reasonOf = ({ message: { author, view } }) =>
    log.eventsOf(keyOf(0, view)).find((event) => event.type === "view_left" && event.replica === author)?.why;
  for (const arrow of arrows)
    if (arrow.message.kind === "view-change" && !arrow.isRepeated) arrow.reason = reasonOf(arrow);

  const ends = [...arrows.flatMap((arrow) => [arrow.from, arrow.copies[0].to]), ...marks.map((mark) => mark.replica)];
  const drawn = new Set(
    [...arrows.map(({ message }) => message), ...marks].flatMap(({ digest, digests = [] }) => [digest, ...digests]),
  );
  return {
    slots: topic.slots ?? [topic.slot],
    clients: unique(ends.filter(isClient)).sort(),
    hidden: all.length - arrows.length,
    rows: rowsOf(arrows, marks, log, topic),
    batches: new Map([...batches].filter(([digest]) => drawn.has(digest))),
    views: sortedIds(arrows.filter(({ message }) => isOfNormalCase(message)).map(({ message }) => message.view)),
    proposers: unique(arrows.filter((arrow) => isProposal(arrow.message)).map((arrow) => arrow.message.author)),
    falseSenders: unique(arrows.filter((arrow) => arrow.lie).map((arrow) => arrow.from)),
  };
}

// `topic` is a slot, a view change, or a whole run.
export function diagramOf(log, topic, group) {
  const messages = messagesOf(log, topic, group);
  return { ...layOut(messages, log, topic), messages };
}
