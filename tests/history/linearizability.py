"""Searches for an order of the calls that respects real time, and in which the model gives the answers that were seen.

This is the algorithm of Wing and Gong ("Testing and verifying concurrent objects", 1993), with Lowe's memo of visited
configurations ("Testing for linearizability", 2017). A call without an answer may take effect at any time after its
start, or never. The slots in the answers only decide which order is tried first.
"""

import math
import typing

from history.model import Operation, State

MAX_CONFIGURATIONS = 1_000_000


class Search(typing.NamedTuple):
    verdict: str  # "legal", "illegal", or "undecided" if the search gave up
    order: list  # the longest legal order that was found, as pairs of an Operation and the State after it
    blocked: Operation | None = None  # the answered call that no such order gets past


def end_of(operation):
    return operation.call.answer.time if operation.call.answer else math.inf


def search(history, max_configurations=MAX_CONFIGURATIONS):
    operations = [Operation(history, call) for call in history.calls if call.answer or not call.did_nothing()]
    operations.sort(key=end_of)
    answered = sum(one.call.answer is not None for one in operations)
    all_answered = (1 << answered) - 1  # a set of operations is a bit mask, in the order of their ends
    by_slot = sorted(
        range(len(operations)), key=lambda i: (operations[i].call.answer.slot if i < answered else math.inf, i)
    )
    # While operation i is the first that is missing, only those that started before its end can come next.
    candidates = [
        [j for j in by_slot if j >= i and operations[j].call.start <= end_of(operations[i])] for i in range(answered)
    ]

    def first_missing(done):
        return (~done & (done + 1)).bit_length() - 1

    def steps(done, state):
        for i in candidates[first_missing(done)]:
            if not done >> i & 1:
                yield from ((i, done | 1 << i, after) for after in operations[i].successors(state))

    if answered == 0:
        return Search("legal", [])
    visited, order, stack = set(), [], [steps(0, State())]
    best, best_rank = Search("illegal", [], operations[0]), (0, 0)
    while stack:
        if (step := next(stack[-1], None)) is None:
            stack.pop()
            del order[-1:]
            continue
        i, done, state = step
        if (done, state) in visited:
            continue
        visited.add((done, state))
        order.append((operations[i], state))
        if done & all_answered == all_answered:
            return Search("legal", order)
        if (rank := ((done & all_answered).bit_count(), -len(order))) > best_rank:
            best, best_rank = Search("illegal", order.copy(), operations[first_missing(done)]), rank
        if len(visited) >= max_configurations:
            return best._replace(verdict="undecided")
        stack.append(steps(done, state))
    return best
