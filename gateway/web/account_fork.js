// The part of a run's account that tells who decided what in a forked slot, and with which quorum. A liar may store and
// report anything, so only the correct replicas' decisions count.
/** @import { Conflict, Group } from "dashboard/account_events.js" */
/** @import { Copy, Mark } from "dashboard/account_messages.js" */
import { groupsOf, idsOf, isDecision, isNull, isProposal, sortedIds } from "dashboard/account_events.js";
import { engineOf } from "dashboard/engines.js";

/**
 * The audit's conflicts in which correct replicas are on different sides. The liars' stores are left out.
 * @type {(conflicts: Conflict[], byzantine: number[]) => Conflict[]}
 */
export const forksOf = (conflicts, byzantine) =>
  conflicts.flatMap((conflict) => {
    const sides = Object.entries(conflict.stores)
      .map(([digest, ids]) => /** @type {const} */ ([digest, ids.filter((id) => !byzantine.includes(id))]))
      .filter(([, ids]) => ids.length > 0);
    return sides.length > 1 ? [{ ...conflict, stores: Object.fromEntries(sides) }] : [];
  });

/**
 * For each batch that was decided in a slot: who decided it, and the `quorum` that voted for it or stored it in `view`.
 * The audit's `conflict` adds the `stores`, and with them the replicas whose decision no event shows.
 * @param {Mark[]} decisions of one slot
 * @param {Copy[]} proposals those for that slot that have arrived
 * @param {Group} group
 * @param {Conflict} [conflict]
 */
function sidesOf(decisions, proposals, group, conflict) {
  // The audit names an empty, unsigned slot after its view, because two of those conflict too.
  const audited = Object.entries(conflict?.stores ?? {}).map(([name, stores]) => {
    const isReported = decisions.some(({ digest }) => digest === name),
      empty = decisions.filter(({ digest, replica }) => isNull(digest) && stores.includes(Number(replica)));
    return isReported || empty.length === 0
      ? { digest: name, stores, marks: decisions.filter(({ digest }) => digest === name) }
      : { digest: empty[0].digest, stores, marks: empty };
  });
  const others = groupsOf(
    decisions.filter((mark) => !audited.some(({ digest }) => digest === mark.digest)),
    ({ digest }) => digest,
  ).map((marks) => ({ digest: marks[0].digest, stores: /** @type {number[]} */ ([]), marks }));

  return [...audited, ...others].map(({ digest, stores, marks }) => {
    const side = { digest, stores, marks, deciders: sortedIds([...stores, ...idsOf(marks)]) };
    if (engineOf(group).broadcastsVotes) {
      const mark = marks.find(({ voters }) => voters.length >= group.quorum) ?? marks.at(0);
      return { ...side, quorum: mark?.voters ?? [], view: mark?.view };
    }
    const holders = proposals.filter(({ message }) => message.digest === digest).flatMap(({ from, to }) => [from, to]),
      isAmbiguous = audited.filter((other) => other.digest === digest).length > 1;
    return { ...side, quorum: isAmbiguous ? [] : sortedIds(holders), view: marks.at(0)?.view };
  });
}

/**
 * The slot among `slots` that correct replicas decided twice, with its sides in the order of their decisions. If the
 * audit has no `conflict` there, the replicas' own reports about the first slot count.
 * @param {{marks: Mark[], copies: Copy[]}} messages
 * @param {number[]} slots
 * @param {{group: Group, byzantine: number[], conflicts?: Conflict[]}} context
 */
export function forkOf({ marks, copies }, slots, { group, byzantine, conflicts = [] }) {
  const conflict = forksOf(conflicts, byzantine).find(({ slot }) => slots.includes(slot)),
    slot = conflict?.slot ?? slots[0];
  const decisions = marks.filter(
    (mark) => isDecision(mark) && mark.slot === slot && !byzantine.includes(Number(mark.replica)),
  );
  const proposals = copies.filter(
    ({ message, status }) => isProposal(message) && message.slot === slot && status === "arrived",
  );
  const sides = sidesOf(decisions, proposals, group, conflict).sort(
    (a, b) => (a.marks[0]?.t ?? Number.MAX_VALUE) - (b.marks[0]?.t ?? Number.MAX_VALUE),
  );
  return sides.length > 1 ? { slot, conflict, sides } : undefined;
}
