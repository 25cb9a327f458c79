"""The checker and its model, on histories that were made by hand."""

import datetime
import pathlib
import tempfile
import unittest

from history.check import check
from history.history import SECOND, Answer, Attempt, Call, History

ORIGIN = 1_900_000_000


def at(seconds):
    return int((ORIGIN + seconds) * SECOND)


def booking(name, suite, state="reserved", on="V", until=None, **more):
    end = {"hold_expires": datetime.datetime.fromtimestamp(ORIGIN + until, datetime.UTC).isoformat()} if until else {}
    return {"booking": name, "voyages": on.split("+"), "class": "C", "suite": suite, "state": state, **end, **more}


def call(start, end, request, body=None, answer=None, client="desk-1", deadline=None, slot=0):
    """`answer` is a refusal's reason, or a status and a body."""
    method, path = request.split()
    status, said = (409, {"reason": answer}) if isinstance(answer, str) else answer or (0, {})
    return Call(
        client,
        method,
        f"/v1/{path if path.startswith(('voyages', 'parties')) else 'bookings/' + path}",
        body,
        deadline and at(deadline),
        None,
        at(start),
        answer and Answer(at(end), status, said, slot),
    )


def reserve(start, end, name, got, on="V", **more):
    """`got` is a suite, a refusal's reason, or None."""
    answer = (201, booking(name, got, on=on)) if got in ("C-1", "C-2") else got
    return call(start, end, f"PUT {name}", {"voyages": on.split("+"), "class": "C"}, answer, **more)


def split(on_v, on_w):
    return 409, {
        "reason": "no_single_suite",
        "split": [{"suite": on_v, "voyages": ["V"]}, {"suite": on_w, "voyages": ["W"]}],
    }


def hold(start, name, suite, hold_s, status=201):
    return call(
        start,
        start + 0.5,
        f"PUT {name}",
        {"voyage": "V", "class": "C", "hold_s": hold_s},
        (status, booking(name, suite, "held", until=start + hold_s)),
    )


def wait(start, name, place):
    return call(
        start,
        start + 0.5,
        f"PUT {name}",
        {"voyage": "V", "class": "C", "wait": True},
        (201, booking(name, None, "waiting", place=place)),
    )


def cancel(start, name, suite, **more):
    return call(start, start + 0.5, f"DELETE {name}", None, (200, booking(name, suite, "cancelled")), **more)


def read(start, name, suite, state="reserved", **more):
    return call(start, start + 0.5, f"GET {name}?after=1", None, (200, booking(name, suite, state, **more)))


def with_attempts(one, *answers):
    one.attempts = [Attempt("gateway", one.start, Answer(one.start + 1, *answer)) for answer in answers]
    return one


def history_of(*calls):
    return History({"C": 2}, 2 * SECOND, list(calls))


FIRST = reserve(0, 1, "a", "C-1")
FULL = [FIRST, reserve(2, 3, "b", "C-2")]
HELD = [FIRST, hold(2, "b", "C-2", 10)]
UNANSWERED = reserve(0, None, "a", None)
CONFIRMED = (200, booking("b", "C-2", "confirmed"))
PROLONGED = (200, booking("b", "C-2", "held", until=24))
CLOSED = call(
    2,
    3,
    "POST voyages/V/suites/C-1/close",
    None,
    (200, {"suite": "C-1", "class": "C", "state": "closed", "booking": "a"}),
    "operator",
)
PARTY = {"voyage": "V", "class": "C", "bookings": ["b", "c"]}
# Each row has what must hold, the first calls, an end that is legal, and an end that is not.
CASES = [
    ("a suite is sold once", [FIRST], reserve(0, 1, "b", "C-2"), reserve(0, 1, "b", "C-1")),
    (
        "only calls that overlap may swap",
        [reserve(0, 2, "a", "C-2")],
        reserve(1, 3, "b", "C-1"),
        reserve(3, 4, "b", "C-1"),
    ),
    (
        "slots decide nothing",
        [reserve(0, 2, "a", "C-2", slot=5)],
        reserve(1, 3, "b", "C-1", slot=9),
        reserve(3, 4, "b", "C-1", slot=1),
    ),
    ("a refusal has a cause", FULL, reserve(2, 3, "c", "sold_out"), reserve(0, 1.5, "c", "sold_out")),
    ("a read is not stale", [FIRST, cancel(2, "a", "C-1")], read(2.2, "a", "C-1"), read(3, "a", "C-1")),
    (
        "an unanswered call may never execute",
        [UNANSWERED],
        reserve(90, 91, "b", "C-1"),
        reserve(90, 91, "b", "sold_out"),
    ),
    (
        "an unanswered call may execute at any later time",
        [UNANSWERED, reserve(50, 51, "b", "C-1")],
        read(90, "a", "C-2"),
        read(90, "a", "C-1"),
    ),
    (
        "an unanswered call executes once",
        [UNANSWERED, cancel(2, "a", "C-1")],
        call(4, 5, "GET a", None, "unknown_booking"),
        read(4, "a", "C-1"),
    ),
    (
        "an unanswered call does not execute before it starts",
        [read(2, "a", "C-1")],
        reserve(2, None, "a", None),
        reserve(3, None, "a", None),
    ),
    (
        "503 did nothing",
        [read(2, "a", "C-1")],
        with_attempts(reserve(0, None, "a", None), (504, {}), (503, {})),
        with_attempts(reserve(0, None, "a", None), (503, {}), (503, {})),
    ),
    (
        "nothing executes after its deadline",
        [call(10, 11, "GET a", None, "unknown_booking"), hold(12, "b", "C-1", 60), read(14, "a", "C-2")],
        reserve(0, None, "a", None, deadline=13),
        reserve(0, None, "a", None, deadline=11),
    ),
    (
        "a deadline does not pass early",
        [],
        reserve(0, 1, "a", "deadline_passed", deadline=2),
        reserve(0, 1, "a", "deadline_passed", deadline=4),
    ),
    (
        "attempts agree",
        [],
        with_attempts(reserve(0, 1, "a", "C-1"), (201, {"slot": 1}), (504, {}), (201, {"slot": 2})),
        with_attempts(reserve(0, 1, "a", "C-1"), (201, {}), (200, {})),
    ),
    ("a hold does not expire early", HELD, reserve(10, 11, "c", "C-2"), reserve(8, 9, "c", "C-2")),
    (
        "a hold does not expire late",
        HELD,
        call(13, 14, "POST b/confirm", None, CONFIRMED),
        call(15, 16, "POST b/confirm", None, CONFIRMED),
    ),
    (
        "agreed time does not go back",
        [*HELD, call(10, 10.2, "POST b/confirm", None, "hold_expired")],
        hold(12.5, "c", "C-2", 5),
        hold(11, "c", "C-2", 5),
    ),
    (
        "a confirmed hold stays",
        [*HELD, call(4, 5, "POST b/confirm", None, CONFIRMED)],
        reserve(50, 51, "c", "sold_out"),
        reserve(50, 51, "c", "C-2"),
    ),
    (
        "a prolonged hold lasts",
        [*HELD, call(4, 5, "POST b/prolong", {"hold_s": 20}, PROLONGED)],
        reserve(18, 19, "c", "sold_out"),
        reserve(18, 19, "c", "C-2"),
    ),
    (
        "prolong never shortens",
        HELD,
        call(4, 5, "POST b/prolong", {"hold_s": 1}, "hold_is_longer"),
        call(4, 5, "POST b/prolong", {"hold_s": 1}, (200, booking("b", "C-2", "held", until=5))),
    ),
    ("expiry serves the waitlist", [*HELD, wait(4, "c", 1)], read(20, "c", "C-2"), reserve(20, 21, "d", "C-2")),
    (
        "the waitlist keeps its order",
        [*FULL, wait(4, "c", 1), wait(5, "d", 2), cancel(6, "a", "C-1")],
        read(7, "c", "C-1"),
        read(7, "d", "C-1"),
    ),
    (
        "200 means exactly that booking",
        HELD,
        hold(2, "b", "C-2", 10, 200),
        call(4, 5, "PUT b", {"voyage": "V", "class": "C", "hold_s": 20}, (200, booking("b", "C-2", "held", until=12))),
    ),
    (
        "200 is only for the owner",
        [FIRST],
        reserve(2, 3, "a", "booking_exists", client="desk-2"),
        reserve(2, 3, "a", (200, booking("a", "C-1")), client="desk-2"),
    ),
    (
        "only the owner or an operator cancels",
        [FIRST],
        cancel(2, "a", "C-1", client="operator"),
        cancel(2, "a", "C-1", client="desk-2"),
    ),
    ("a suite is free on all voyages", [FIRST], reserve(2, 3, "b", "C-2", "W+V"), reserve(2, 3, "b", "C-1", "W+V")),
    *(
        (
            "a refusal shows the room that there is",
            [FIRST, call(2, 3, "PUT b", {"voyage": "W", "suite": "C-2"}, (201, booking("b", "C-2", on="W")))],
            reserve(4, 5, "c", split("C-2", "C-1"), "V+W"),
            reserve(4, 5, "c", wrong, "V+W"),
        )
        for wrong in ("sold_out", split("C-1", "C-2"))
    ),
    (
        "a party gets all or nothing",
        [FIRST, call(2, 3, "POST parties", PARTY, "sold_out")],
        reserve(4, 5, "d", "C-2"),
        read(4, "b", "C-2"),
    ),
    (
        "a closed suite is not sold",
        [FIRST, CLOSED, cancel(4, "a", "C-1")],
        reserve(6, 7, "b", "C-2"),
        reserve(6, 7, "b", "C-1"),
    ),
    (
        "a change by class leaves a closed suite",
        [FIRST, CLOSED],
        call(4, 5, "POST a/change", {"class": "C"}, (200, booking("a", "C-2"))),
        call(4, 5, "POST a/change", {"class": "C"}, (200, booking("a", "C-1"))),
    ),
    (
        "a refused change does not happen later",
        [*FULL, call(4, 5, "POST a/change", {"suite": "C-2"}, "suite_taken"), cancel(6, "b", "C-2")],
        reserve(8, 9, "c", "C-2"),
        reserve(8, 9, "c", "C-1"),
    ),
]


class Checker(unittest.TestCase):
    def test_each_rule_accepts_and_objects(self):
        for rule, first, legal, illegal in CASES:
            with self.subTest(rule):
                self.assertEqual(check(history_of(*first, legal)), ("legal", ""))
                self.assertEqual(check(history_of(*first, illegal)).verdict, "illegal")

    def test_a_search_that_gives_up_is_not_legal(self):
        self.assertEqual(check(history_of(*FULL), max_configurations=1).verdict, "undecided")

    def test_the_memo_keeps_the_search_small(self):
        reads = [read(2, "a", "C-1") for _ in range(9)]  # 362,880 orders, but 512 sets
        self.assertEqual(check(history_of(FIRST, *reads, read(4, "a", "C-2")), 1000).verdict, "illegal")

    def test_a_saved_history_names_the_answer_that_nothing_explains(self):
        history = history_of(*FULL, with_attempts(reserve(4, 5, "c", "C-1"), (504, {})), UNANSWERED)
        with tempfile.TemporaryDirectory() as directory:
            history.save(file := pathlib.Path(directory) / "round.json")
            self.assertEqual(History.load(file), history)
        self.assertRegex(
            check(history).text,
            r"explains this answer:\n.* PUT /v1/bookings/c .*\n.*201 c reserved C-1 "
            r"on V\nThe model allows: sold_out$",
        )
