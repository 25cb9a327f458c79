#!/usr/bin/env python3
"""Checks a history that scripts/dev/torture has saved, and explains what is wrong with it.

Exit code: 0 if the history is legal, 1 if it is illegal, 2 if the file cannot be read, 3 if the search gave up.
"""

import argparse
import pathlib
import sys
import typing

if __name__ == "__main__":
    sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])
from history.history import SECOND, History
from history.linearizability import MAX_CONFIGURATIONS, search
from history.model import State, View, outcome_of

CALLS_SHOWN = 4


class Report(typing.NamedTuple):
    verdict: str  # "legal", "illegal" or "undecided"
    text: str


def disagreeing_calls(history):
    """The writes whose attempts got different definite answers."""
    return [
        call
        for call in history.calls
        if not call.is_read()
        and (attempts := call.definite_attempts())
        and any(one.answer.content() != attempts[0].answer.content() for one in attempts)
    ]


def check(history, max_configurations=MAX_CONFIGURATIONS):
    found, disagreeing = search(history, max_configurations), disagreeing_calls(history)
    printer, lines = Printer(history), []
    if found.verdict == "undecided":
        lines += [f"The search for a legal order gave up after {max_configurations:,} configurations."]
    if found.verdict == "illegal":
        lines += printer.dead_end(found)
    if disagreeing:
        lines += [
            f"The attempts of a call got different answers (1 of {len(disagreeing)}):",
            *printer.call(disagreeing[0], disagreeing[0].definite_attempts()),
        ]
    return Report("illegal" if disagreeing else found.verdict, "\n".join(lines))


def describe_view(view):
    if view.id is None:
        return f"{view.suite} {view.state}"
    where = view.suite or f"for class {view.suite_class}" + (f" at place {view.place}" if view.place else "")
    return f"{view.id} {view.state} {where}" + (f" on {'+'.join(sorted(view.voyages))}" if view.voyages else "")


def describe_outcome(outcome):
    return f"{outcome.status} {', '.join(map(describe_view, outcome.views))}".strip()


class Printer:
    """Describes parts of a history. Times are in seconds since its first call."""

    def __init__(self, history):
        self.origin = min((call.start for call in history.calls), default=0)

    def time(self, time):
        return f"{(time - self.origin) / SECOND:.3f}"

    def answer(self, answer):
        if answer is None:
            return "no answer"
        outcome, ends = outcome_of(answer)
        return describe_outcome(outcome) + (f" until {self.time(min(ends.values()))}" if ends else "")

    def call(self, call, attempts):
        words = [
            f"{name}={'+'.join(map(str, value)) if isinstance(value, list) else value}"
            for name, value in (call.body or {}).items()
        ]
        words += [f"deadline={self.time(call.deadline)}"] if call.deadline else []
        span = f"{self.time(call.start)}..{self.time(call.answer.time) if call.answer else ''}"
        return [
            f"  {span:15} {call.client}: {' '.join([call.method, call.path, *words])}",
            f"  {'':15}   -> {self.answer(call.answer)}",
            *(
                f"  {'':15}   attempt at {self.time(one.sent)} to {one.gateway} -> {self.answer(one.answer)}"
                for one in attempts
            ),
        ]

    def dead_end(self, found):
        blocked = found.blocked.call
        states = [State(), *(state for _, state in found.order)]
        writes = [
            one.call for (one, after), before in zip(found.order, states[:-1], strict=True) if after[1:] != before[1:]
        ]
        # A late attempt is the usual suspect, so show those that were sent last before the blocked call ended.
        late = sorted(
            (
                (one.sent, i)
                for i, (operation, _) in enumerate(found.order)
                if not operation.call.is_read()
                for one in operation.call.late_attempts()
                if one.sent < blocked.answer.time
            )
        )
        shown = writes[-CALLS_SHOWN:] + [found.order[i][0].call for _, i in late[-CALLS_SHOWN // 2 :]]
        expected = dict.fromkeys(describe_outcome(outcome) for outcome, _ in found.blocked.outcomes(states[-1]))
        return [
            (
                f"The history is not linearizable. The longest legal order has {len(found.order)} calls. "
                "Its last changes and late attempts:"
            ),
            *(
                line
                for one, _ in found.order
                if one.call in shown
                for line in self.call(one.call, one.call.late_attempts())
            ),
            "The bookings are then:",
            *map(self.booking, sorted(states[-1].bookings)),
            "No order explains this answer:",
            *self.call(blocked, []),
            f"The model allows: {'; or '.join(expected) or 'no answer at that time'}",
        ]

    def booking(self, booking):
        view = View(booking.id, booking.state, booking.suite, booking.suite_class, booking.voyages)
        until = f" until {self.time(booking.expires[0])}" if booking.expires else ""
        return f"  {booking.owner}: {describe_view(view)}{until}"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("file", type=pathlib.Path)
    parser.add_argument(
        "--max-configurations",
        type=int,
        default=MAX_CONFIGURATIONS,
        metavar="N",
        help="give up after so many; each takes about 1 KiB (default: %(default)s)",
    )
    options = parser.parse_args()
    try:
        history = History.load(options.file)
    except (OSError, ValueError, KeyError, TypeError) as error:
        parser.exit(2, f"{options.file} cannot be read ({error}); name a history that scripts/dev/torture has saved\n")
    report = check(history, options.max_configurations)
    print(f"{report.text}\n{report.verdict}: {len(history.calls)} calls".lstrip())
    return {"legal": 0, "illegal": 1, "undecided": 3}[report.verdict]


if __name__ == "__main__":
    sys.exit(main())
