// The part of a run's account that follows a fork: where the replicas' logs differ, and which suite they sold twice.
// A live group reports only some slots, so this says nothing that a slot between them could have undone.
/** @import { Event, Party } from "dashboard/account_events.js" */
/** @import { MessageLog } from "dashboard/message_log.js" */
import { groupsOf, idsOf } from "dashboard/account_events.js";
import { keyOf } from "dashboard/message_log.js";

/**
 * @typedef {{replica: number, t: number, slot: number, voyage: string, suite: string, booking: string, state: string,
 *   until: number}} Booked
 * @typedef {object} Side replicas that have one log
 * @property {Party[]} replicas
 * @property {(Event | undefined)[]} entries their execution of each of the fork's `slots`, if it is reported
 * @property {Booked} [sale] with which they gave the suite away
 * @typedef {object} Fork
 * @property {number} slot one that was decided twice
 * @property {number[]} slots the part of the logs that shows it
 * @property {Side[]} sides
 */

const MAX_OUTCOMES = 4; // a live replica reports no more bookings of one slot (node/events/tracer.cpp)
const MAX_SLOTS_SHOWN = 3;

/** @param {Booked} booked */
const suiteOf = ({ voyage, suite }) => `${voyage} ${suite}`;

/** @type {(log: MessageLog, slot: number) => Event[]} */
const executionsOf = (log, slot) => log.eventsOf(keyOf(slot, 0)).filter(({ type }) => type === "executed");

export class Sales {
  /** @type {Map<number, Booked[]>} by slot */
  #booked = new Map();
  /** @type {{version: number, fork: Fork | undefined} | undefined} */
  #cached;
  #log;

  /** @param {MessageLog} log it has the other events of the same configuration */
  constructor(log) {
    this.#log = log;
  }

  /** @param {Booked} event */
  add(event) {
    const log = this.#log,
      known = this.#booked.get(event.slot) ?? [];
    if (log.isLive && known.filter(({ replica }) => replica === event.replica).length >= MAX_OUTCOMES) return;
    if (log.isLive && known.length === 0) {
      for (const slot of this.#booked.keys()) if (!log.topics.has(keyOf(slot, 0))) this.#booked.delete(slot);
    }
    known.push(event);
    this.#booked.set(event.slot, known);
    this.#cached = undefined; // a booking does not raise the log's version
  }

  /** The first double sale, or else the first slot that was decided twice. It believes each replica's own reports. */
  get fork() {
    const { version } = this.#log;
    if (this.#cached?.version !== version) this.#cached = { version, fork: this.#findFork() };
    return this.#cached?.fork;
  }

  /** @returns {Fork | undefined} */
  #findFork() {
    const log = this.#log;
    const slots = [...log.topics.values()].map(({ slot }) => slot).sort((a, b) => a - b);
    const forked = slots.filter((slot) => slot > 0 && log.factsOf(keyOf(slot, 0)).isDecidedTwice);
    if (forked.length === 0) return undefined;

    const sales = this.#firstDoubleSale(slots.filter((slot) => slot >= forked[0]));
    if (!sales) {
      const byDigest = groupsOf(executionsOf(log, forked[0]), ({ digest }) => digest);
      const sides = byDigest.map((same) => ({ replicas: idsOf(same) }));
      return sides.length > 1 ? this.#forkOf(forked[0], sides) : undefined;
    }
    const sides = groupsOf(sales, ({ booking }) => booking)
      .map((same) => ({ replicas: idsOf(same), sale: same[0] }))
      .sort((a, b) => a.sale.slot - b.sale.slot || a.sale.booking.localeCompare(b.sale.booking));
    const cause = forked.findLast((slot) => slot <= sides[0].sale.slot) ?? forked[0];
    return this.#forkOf(cause, sides);
  }

  /**
   * Follows each replica's suites through the slots, until two replicas have one suite for different bookings after the
   * same slot. Returns the sale of that suite at each replica.
   * @param {number[]} slots
   */
  #firstDoubleSale(slots) {
    /** @type {Map<Party, {slot: number, suites: Map<string, Booked>}>} by replica */
    const states = new Map();
    for (const slot of slots) {
      const executions = executionsOf(this.#log, slot),
        booked = this.#booked.get(slot) ?? [];
      const present = executions.map(({ replica, commands }) => {
        const before = states.get(replica),
          isWhole = before?.slot === slot - 1 && !(this.#log.isLive && commands > MAX_OUTCOMES);
        const suites = isWhole ? before.suites : new Map();
        for (const event of booked) if (event.replica === replica) suites.set(suiteOf(event), event);
        states.set(replica, { slot, suites });
        return suites;
      });
      for (const event of booked) {
        /** @type {Booked[]} */
        const sales = present
          .map((suites) => suites.get(suiteOf(event)))
          .filter((sale) => sale && sale.state !== "free" && (sale.until === 0 || sale.until > event.t));
        if (sales.some(({ booking }) => booking !== sales[0].booking)) return sales;
      }
    }
    return undefined;
  }

  /**
   * @param {number} slot
   * @param {Omit<Side, "entries">[]} sides
   * @returns {Fork}
   */
  #forkOf(slot, sides) {
    const wanted = [slot, ...sides.map(({ sale }) => sale?.slot ?? slot), slot - 1];
    const slots = [...new Set(wanted)]
      .filter((one) => executionsOf(this.#log, one).length > 0)
      .slice(0, MAX_SLOTS_SHOWN)
      .sort((a, b) => a - b);
    /** @param {Party[]} replicas */
    const entriesOf = (replicas) =>
      slots.map((one) => executionsOf(this.#log, one).find(({ replica }) => replicas.includes(replica)));
    return { slot, slots, sides: sides.map((side) => ({ ...side, entries: entriesOf(side.replicas) })) };
  }
}
