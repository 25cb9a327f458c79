"""A round: a few callers compete for the suites of new voyages, and record what they see."""

import dataclasses
import random
import threading

from history.callers import in_thread
from history.history import SECOND, Call, History, now
from history.service import SETTINGS

CLASSES = {"A": 2, "B": 1}
SUITES = ["A-1", "A-2", "B-1"]
CLIENTS = ["desk-1", "desk-1", "desk-2", "desk-2"]  # one for each caller
CALLS_PER_CALLER = 25
MEAN_PAUSE_S = 0.08  # so a round outlasts its short holds
HOLD_S = [1, 1, 1, 2, 600]
DEADLINES_S = [None, None, *[60] * 15, 0.3, 0.02, -10]


class Round:
    """A `basic` round makes each booking only once, under a numeric id and on one voyage. It sends no prolong, no
    deadline and no operator's call. So its answers depend on no rule for ids that are shared or used again."""

    def __init__(self, callers, seed, number, basic=False):
        self.callers, self.seed, self.number, self.is_basic = callers, f"{seed}/{number}", number, basic
        self.history = History(CLASSES, SETTINGS["max_clock_skew_ms"] * 1000)
        self.voyages = [f"V{number}{letter}" for letter in "abc"]
        self.ids = [] if basic else [f"{number}.{letter}" for letter in "stuvwxyz"]
        self.owners = {}  # of the bookings that probably exist
        self.attempts, self.slot, self.lock = [], 0, threading.Lock()
        self.random = random.Random(self.seed)

    def run(self):
        for voyage in self.voyages:
            for suite_class in CLASSES:
                self.open(voyage, suite_class)
        for caller in [in_thread(self.run_caller, n, client) for n, client in enumerate(CLIENTS)]:
            caller.result()
        for attempt in self.attempts:
            attempt.result()
        self.attempts.clear()
        self.read_all()
        return self

    def run_and_close(self):
        """Leaves no booking behind, and so nothing to read again."""
        self.run()
        for voyage in self.voyages:
            self.operate("POST", f"/v1/voyages/{voyage}/close", {"voyage": voyage})
        return self

    def open(self, voyage, suite_class):
        self.operate("PUT", f"/v1/voyages/{voyage}/classes/{suite_class}", {"suites": CLASSES[suite_class]})

    def operate(self, method, path, body=None):
        """Makes a call that is no part of the history, and must succeed."""
        call = Call("operator", method, path, body)
        answer, _ = self.callers.make(call, self.random)
        assert answer.status < 300, f"{call.method} {call.path} got {answer.status} {answer.body}"
        self.slot = max(self.slot, answer.slot)

    def read_all(self):
        """Reads the whole state, as of a slot that comes after all attempts so far."""
        self.open(self.voyages[0], "A")
        for path in [f"voyages/{one}" for one in self.voyages] + [f"bookings/{one}" for one in self.ids]:
            self.make(Call(self.random.choice(CLIENTS), "GET", f"/v1/{path}"), self.random)

    def make(self, call, dice, gives_up=False):
        # A read is only as new as it asks to be. It asks for every slot that a call has seen which ended before it.
        with self.lock:
            call.start = now()
            call.path += f"?after={self.slot}" if call.is_read() else ""
            self.history.calls.append(call)
        answer, attempts = self.callers.make(call, dice, gives_up)
        with self.lock:
            self.attempts += attempts
            if answer:
                call.answer = dataclasses.replace(answer, time=now())
                self.slot = max(self.slot, answer.slot)
                self.note_owner(call)

    def note_owner(self, call):
        for part in call.answer.body.get("bookings", [call.answer.body]) if call.answer.status == 201 else []:
            self.owners[str(part.get("booking"))] = call.client
        if call.answer.body.get("state") == "cancelled" or call.answer.body.get("reason") == "hold_expired":
            self.owners.pop(call.path.split("?")[0].split("/")[3], None)

    def run_caller(self, number, client):
        dice = random.Random(f"{self.seed}/{number}")
        gives_up_at = dice.randrange(CALLS_PER_CALLER)  # only once: each such call doubles the checker's work
        last_put = None
        for step in range(CALLS_PER_CALLER):
            self.callers.sleep(dice.expovariate(1 / MEAN_PAUSE_S))
            with self.lock:
                call = self.choose_call(client, dice, last_put)
            if not self.is_basic and not call.is_read() and (seconds := dice.choice(DEADLINES_S)):
                call.deadline = now() + int(seconds * SECOND)
            last_put = call if call.method == "PUT" else last_put
            self.make(call, dice, gives_up=step == gives_up_at and not call.is_read())

    def choose_call(self, client, dice, last_put):
        weights = {"reserve": 8, "hold": 14, "wait": 8, "party": 3, "confirm": 7, "change": 15, "cancel": 16, "read": 8}
        if not self.is_basic:
            weights |= {"prolong": 8, "again": 4 if last_put else 0, "cancel any": 3, "close": 1, "reopen": 3}
        kind = dice.choices(list(weights), weights.values())[0]
        booking = f"/v1/bookings/{self.used_id(client, dice)}"
        match kind:
            case "reserve" | "hold":
                hold = {"hold_s": dice.choice(HOLD_S)} if kind == "hold" else {}
                body = self.some_voyages(dice) | self.some_suite(dice) | hold
                return Call(client, "PUT", f"/v1/bookings/{self.new_ids(1, dice)[0]}", body)
            case "wait":
                body = {"voyage": self.one_voyage(dice), "class": dice.choice("AB"), "wait": True}
                return Call(client, "PUT", f"/v1/bookings/{self.new_ids(1, dice)[0]}", body)
            case "party":
                suites = dice.choice([{"class": "A"}, {"suites": dice.sample(SUITES, 2)}])
                hold = dice.choice([{}, {"hold_s": dice.choice(HOLD_S)}])
                body = self.some_voyages(dice) | {"bookings": self.new_ids(2, dice)} | suites | hold
                return Call(client, "POST", "/v1/parties", body)
            case "again":
                return Call(dice.choice([client, *CLIENTS]), "PUT", last_put.path, last_put.body)
            case "confirm":
                return Call(client, "POST", f"{booking}/confirm")
            case "prolong":
                return Call(client, "POST", f"{booking}/prolong", {"hold_s": dice.choice(HOLD_S)})
            case "change":
                body = dice.choice([{}, self.some_voyages(dice)]) | self.some_suite(dice)
                return Call(client, "POST", f"{booking}/change", body)
            case "cancel" | "cancel any":
                return Call(client if kind == "cancel" else "operator", "DELETE", booking)
            case "close" | "reopen":
                return Call("operator", "POST", f"/v1/voyages/{self.voyages[0]}/suites/{dice.choice(SUITES)}/{kind}")
        return Call(client, "GET", dice.choice([booking, f"/v1/voyages/{self.one_voyage(dice)}"]))

    def one_voyage(self, dice):
        return dice.choices(self.voyages, [6, 2, 1])[0]

    def some_voyages(self, dice):
        if self.is_basic or dice.random() < 0.6:
            return {"voyage": self.one_voyage(dice)}
        return {"voyages": dice.sample(self.voyages, dice.choice([2, 2, 3]))}

    def some_suite(self, dice):
        return dice.choice([{"class": dice.choice("AAB")}, {"suite": dice.choice(SUITES)}])

    def new_ids(self, count, dice):
        if self.is_basic:
            self.ids += [self.number * 1000 + len(self.ids) + n for n in range(count)]
            return self.ids[-count:]
        unused = [one for one in self.ids if one not in self.owners]
        return dice.sample(unused if len(unused) >= count and dice.random() < 0.85 else self.ids, count)

    def used_id(self, client, dice):
        own = [one for one, owner in self.owners.items() if owner == client]
        return dice.choice(own if own and dice.random() < 0.85 else self.ids or [0])
