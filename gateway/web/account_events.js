// The account of a run turns its events into facts, and all pages take their sentences, labels and boxes from it. It
// guesses no delay: a fact rests on events, or it is left out. This file has the input of the files account*.js.

/** @typedef {number | string} Party A replica's id, or a client's name. */
/**
 * One event of node/events/event.cpp. It has only the fields of its type.
 * @typedef {object} Event
 * @property {string} type
 * @property {number} t in ms
 * @property {number} n orders the events of one ms
 * @property {Party} replica who reports it
 * @property {Party} peer
 * @property {Party} author who has signed a message; another may forward it
 * @property {string} kind
 * @property {number} view
 * @property {number} slot
 * @property {string} digest
 * @property {string} detail
 * @property {number[]} slots those that a view-change or new-view carries, with their `digests`
 * @property {string[]} digests
 * @property {string[]} what the first commands of a batch, or their outcomes, in words
 * @property {string[]} subjects for each of those, the booking that asks for a suite, or ""
 * @property {number} commands
 * @property {number} accused
 * @property {string} answer in words
 * @property {string} [lie] why a correct replica would not have sent it
 * @property {number} [lie_rule] the scenario's rule that has caused the lie, from 1
 * @property {number} [rule] the one that has let the network act on the message
 * @property {string} [effect] of that rule: "dropped", "delayed" or "duplicated"
 * @property {string} [why]
 * @property {string} [stage]
 * @property {string} [client]
 * @property {string} [booking]
 * @property {string} [request]
 */
/** @typedef {{view: number, slot: number, digest: string}} Proposal */
/** @typedef {{engine: string, members: number[], first: number, quorum: number, faults: number}} Group */
/**
 * What one diagram shows: a slot, the change to a view (its `slot` is 0), or a whole run.
 * @typedef {object} Topic
 * @property {string} key
 * @property {number} slot
 * @property {number} view
 * @property {number[]} [slots] of a whole run
 * @property {Topic[]} [parts] of a whole run
 * @property {number} [from] when the first buyer of a whole run asks
 * @property {string} [mark] what has acted on a slot, although no message shows it
 * @property {number} [notesFrom] from when its diagram shows the steps
 * @property {number} [last] when its last buyer stops waiting
 * @property {number} [until] when the last of its parts has ended
 * @property {Map<string, import("dashboard/account.js").Batch>} [lettersOf] the batches of a run beside it
 */
/** @typedef {{slot: number, stores: Record<string, number[]>, guilty: number[]}} Conflict The audit's, by digest. */
/**
 * @typedef {object} Command
 * @property {string} client
 * @property {string} booking
 * @property {number} from_ms
 * @property {number | null} to_ms when it was answered
 * @property {number} slot
 * @property {string} answer in words
 * @property {string} outcome as in the table of calls
 * @property {string} reason of a refusal
 */
/** @typedef {{at_ms: number, view: number, leader: number | null}} Tenure */
/** @typedef {{text: string, at_ms: number, down: number[], cut: number[][]}} Step Only a fault has `down` and `cut`. */
/**
 * A run of a scenario, as run_json() in lab/pages/report.cpp writes it. Its times count from `began`.
 * @typedef {object} Run
 * @property {number} began
 * @property {boolean} has_load
 * @property {Group} group
 * @property {number[]} byzantine
 * @property {{name: string} | null} mutant
 * @property {Command[]} commands
 * @property {{conflicts: Conflict[]}} verdict
 * @property {{steps: Step[], waits: number[][], views: Tenure[]}} timeline
 */

const MAX_CARRIED = 16; // MessageTrace::kMaxCarriedSlots
export const VOTES = ["prepare", "commit", "append-entries-result"];
// These acts of a Byzantine replica prepare a lie, but tell the receiver nothing false.
export const PREPARATIONS = new Map([
  ["early commit", "It commits without waiting for a quorum."],
  ["collusion", "The primary hands its other proposal to its accomplice."],
]);

/** @param {string | undefined} lie */
export const isFalse = (lie) => (lie ? !PREPARATIONS.has(lie) : false);
/** @param {string} digest */
export const isNull = (digest) => /^0+$/.test(digest);
/** @param {Party} id */
export const isClient = (id) => typeof id === "string";
/** @param {{kind: string}} event */
export const isProposal = ({ kind }) => kind === "pre-prepare" || kind === "append-entries";
/** @param {Event} event */
export const isDecision = ({ type, kind }) => type === "quorum" && kind === "committed";
/** @type {(one: Proposal, other: Proposal) => boolean} */
export const isSame = (one, other) => one.view === other.view && one.slot === other.slot && one.digest === other.digest;
/** @type {(one: Event, other: Event) => number} */
export const byTime = (one, other) => one.t - other.t || one.n - other.n;

/** @type {<T extends Party>(ids: T[]) => T[]} */
export const sortedIds = (ids) => [...new Set(ids)].sort((a, b) => Number(a > b) - Number(a < b));
/** @type {<F extends string = "replica">(items: Record<NoInfer<F>, Party>[], field?: F) => Party[]} */
export const idsOf = (items, field) => sortedIds(items.map((item) => Reflect.get(item, field ?? "replica")));
/** @type {<T>(items: T[], keyOf: (item: T) => unknown) => T[][]} */
export const groupsOf = (items, keyOf) => [...Map.groupBy(items, (item) => String(keyOf(item))).values()];
/** @type {<T>(items: T[], keyOf: (item: T) => unknown) => T[]} */
export const firstsOf = (items, keyOf) => groupsOf(items, keyOf).map(([first]) => first);

/**
 * Whose view-changes a new-view has, or whose commits a decided-slot has.
 * @param {Event} message
 */
export const signersOf = ({ detail }) => sortedIds(detail.split(" ").filter(Boolean).map(Number));

/**
 * What a view-change or new-view says about the slot: a digest, "" for nothing, or undefined if the event does not say.
 * @param {Event} message
 * @param {number} slot
 */
export function carriedDigest({ kind, slots, digests }, slot) {
  if (slot === 0 || !["view-change", "new-view"].includes(kind) || (slots.length >= MAX_CARRIED && slot < slots[0]))
    return undefined;
  return digests[slots.indexOf(slot)] ?? "";
}
