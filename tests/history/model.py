"""A sequential model of the booking API, written from docs/integrate/booking.md and docs/integrate/http.md.

It shares no code with the product. Callers do not see the agreed time, so the model keeps bounds for it, and a call
can have several outcomes: one for each set of holds that may have expired before it.
"""

import dataclasses
import datetime
import math
import typing

from history.history import SECOND


class Booking(typing.NamedTuple):
    id: str
    owner: str
    voyages: frozenset
    suite_class: str
    suite: str | None
    state: str
    hold_s: int | None = None
    expires: tuple | None = None  # the earliest and the latest time; they are equal if a caller was told the time


class State(typing.NamedTuple):
    time: int = 0  # agreed time is at least this
    bookings: frozenset = frozenset()
    waitlist: tuple = ()  # ids, for all voyages and classes
    expired: frozenset = frozenset()  # pairs of id and owner
    closed: frozenset = frozenset()  # pairs of voyage and suite


class View(typing.NamedTuple):
    """What an answer says about one booking, or about one suite of a voyage."""

    id: str | None
    state: str
    suite: str | None
    suite_class: str
    voyages: frozenset = frozenset()
    place: int | None = None


class Response(typing.NamedTuple):
    status: int | str  # a refusal is known by its reason
    views: tuple = ()


class Refusal(Exception):
    """Its arguments are the reasons that the rules allow."""


def voyages_in(body):
    return frozenset(body.get("voyages") or ([body["voyage"]] if "voyage" in body else []))


def outcome_of(answer):
    """Returns the Response that an answer tells, and the end of each hold that it names."""
    if answer.status >= 300:
        return Response(answer.body.get("reason", answer.status)), {}
    views, ends = [], {}
    for part in answer.body.get("suites") or answer.body.get("bookings") or [answer.body]:
        name = None if part.get("booking") is None else str(part["booking"])
        views.append(
            View(
                name,
                part.get("state"),
                part.get("suite"),
                part.get("class"),
                voyages_in(part),
                part.get("place") if part.get("state") == "waiting" else None,
            )
        )
        if part.get("state") == "held" and "hold_expires" in part:
            end = datetime.datetime.fromisoformat(part["hold_expires"].replace("Z", "+00:00"))
            ends[name] = round(end.timestamp() * SECOND)
    return Response(answer.status, tuple(views)), ends


@dataclasses.dataclass
class Inventory:
    """A State that can be changed, with the rules for suites."""

    classes: dict
    bookings: dict
    waitlist: list
    expired: dict
    closed: set

    @staticmethod
    def of(classes, state):
        return Inventory(
            classes,
            {one.id: one for one in state.bookings},
            list(state.waitlist),
            dict(state.expired),
            set(state.closed),
        )

    def state(self, time):
        return State(
            time,
            frozenset(self.bookings.values()),
            tuple(self.waitlist),
            frozenset(self.expired.items()),
            frozenset(self.closed),
        )

    def suites(self, suite_class):
        return [f"{suite_class}-{number + 1}" for number in range(self.classes[suite_class])]

    def obstacles(self, suite, voyages, mover=None):
        taken = any(one.suite == suite and one.voyages & voyages and one.id != mover for one in self.bookings.values())
        return ["suite_taken"] * taken + ["suite_closed"] * any((one, suite) in self.closed for one in voyages)

    def lowest_free(self, suite_class, voyages, mover=None):
        return next((suite for suite in self.suites(suite_class) if not self.obstacles(suite, voyages, mover)), None)

    def choose(self, suite, suite_class, voyages, mover=None):
        if suite and (reasons := self.obstacles(suite, voyages, mover)):
            raise Refusal(*reasons)
        if not (suite := suite or self.lowest_free(suite_class, voyages, mover)):
            raise Refusal("sold_out")
        return {"suite": suite, "suite_class": suite.split("-")[0], "voyages": voyages}

    def find(self, name):
        if name not in self.bookings:
            raise Refusal("hold_expired" if name in self.expired else "unknown_booking")
        return self.bookings[name]

    def update(self, name, **fields):
        self.bookings[name] = self.bookings[name]._replace(**fields)
        self.serve_waitlist()

    def remove(self, name):
        del self.bookings[name]
        if name in self.waitlist:
            self.waitlist.remove(name)
        self.serve_waitlist()

    def serve_waitlist(self):
        for waiting in [self.bookings[name] for name in self.waitlist]:
            if suite := self.lowest_free(waiting.suite_class, waiting.voyages):
                self.waitlist.remove(waiting.id)
                self.bookings[waiting.id] = waiting._replace(suite=suite, state="reserved")

    def view(self, name):
        booking, place = self.bookings[name], None
        if name in self.waitlist:
            ahead = [self.bookings[other] for other in self.waitlist[: self.waitlist.index(name) + 1]]
            place = sum((one.voyages, one.suite_class) == (booking.voyages, booking.suite_class) for one in ahead)
        return View(name, booking.state, booking.suite, booking.suite_class, booking.voyages, place)

    def suite_view(self, voyage, suite):
        name, state = next(
            ((one.id, one.state) for one in self.bookings.values() if one.suite == suite and voyage in one.voyages),
            (None, "free"),
        )
        return View(name, "closed" if (voyage, suite) in self.closed else state, suite, suite.split("-")[0])


class Operation:
    """One call, as a step of the model."""

    def __init__(self, history, call):
        self.call, self.classes, self.body = call, history.classes, call.body or {}
        self.route = [call.method, *call.path.split("?")[0].split("/")[2:]]
        self.seen, self.seen_ends = outcome_of(call.answer) if call.answer else (None, {})
        # The bounds of the agreed time at which it executes. A read sees the time of some earlier write.
        self.earliest = 0 if call.is_read() else call.start - history.max_clock_skew
        self.latest = call.answer.time + history.max_clock_skew if call.answer else math.inf
        self.may_be_too_late = call.deadline is not None and self.latest >= call.deadline
        self.latest = min(self.latest, call.deadline or math.inf)
        if self.seen_ends and (self.seen.status == 201 or self.route[-1] == "prolong"):
            told = min(self.seen_ends.values()) - self.body.get("hold_s", 0) * SECOND
            self.earliest, self.latest = max(self.earliest, told), min(self.latest, told)

    def successors(self, state):
        """Yields each state that can follow, if the call executes in `state` and gives the answer that was seen."""
        for outcome, after in self.outcomes(state):
            if self.seen is None:
                if isinstance(outcome.status, int):  # a refusal that nobody saw is the same as no attempt
                    yield after
            elif outcome == self.seen and all(
                one.expires[0] <= self.seen_ends[one.id] <= one.expires[1]
                for one in after.bookings
                if one.id in self.seen_ends
            ):
                yield after

    def outcomes(self, state):
        """Yields each possible pair of a Response and the next state."""
        if self.may_be_too_late:
            yield Response("deadline_passed"), state
        for before in self.after_expiry(state):
            inventory = Inventory.of(self.classes, before)
            try:
                if self.route[-1] == "prolong" and self.may_be_longer(inventory, before.time):
                    yield Response("hold_is_longer"), before
                yield self.execute(inventory), inventory.state(before.time)
            except Refusal as refusal:
                yield from (
                    (Response(self.without_suite(before) if reason == "sold_out" else reason), before)
                    for reason in refusal.args
                )

    def without_suite(self, state):
        """Returns the reason for a call whose class has too few suites that are free on all its voyages."""
        inventory, mover = Inventory.of(self.classes, state), self.route[2] if self.route[-1] == "change" else None
        voyages, guests = (
            voyages_in(self.body) or inventory.bookings[mover].voyages,
            len(self.body.get("bookings", [None])),
        )
        free = {
            (voyage, suite)
            for voyage in voyages
            for suite in inventory.suites(self.body["class"])
            if not inventory.obstacles(suite, {voyage}, mover)
        }
        if any(sum(one == voyage for one, _ in free) < guests for voyage in voyages):
            return "sold_out"
        split = self.call.answer.body.get("split", []) if self.call.answer else []
        offered = {(voyage, part["suite"]) for part in split for voyage in part["voyages"]}
        fits = offered <= free and sorted(voyage for voyage, _ in offered) == sorted([*voyages] * guests)
        return "no_single_suite" if fits else "no_single_suite, with a split of free suites"

    def after_expiry(self, state):
        """Yields the states in which the call may execute. Holds that expire together may do so in any order."""
        states = [state._replace(time=max(state.time, self.earliest))]
        for one in states:
            if one.time > self.latest:
                continue
            holds = [booking for booking in one.bookings if booking.expires]
            if all(one.time <= hold.expires[1] for hold in holds):
                yield one
            for hold in sorted(hold for hold in holds if hold.expires[0] <= self.latest):
                inventory = Inventory.of(self.classes, one)
                inventory.remove(hold.id)
                inventory.expired[hold.id] = hold.owner
                if (after := inventory.state(max(one.time, hold.expires[0]))) not in states:
                    states.append(after)

    def execute(self, inventory):
        match self.route:
            case ["PUT", "bookings", name]:
                return self.create(inventory, [name], [self.body.get("suite")])
            case ["POST", "parties"]:
                names = self.body["bookings"]
                return self.create(inventory, list(map(str, names)), self.body.get("suites", [None] * len(names)))
            case ["DELETE", "bookings", name]:
                view = inventory.view(self.own(inventory, name).id)
                inventory.remove(name)
                return Response(200, (view._replace(state="cancelled", place=None),))
            case ["POST", "bookings", name, verb]:
                {"confirm": self.confirm, "prolong": self.prolong, "change": self.change}[verb](
                    inventory, self.own_with_suite(inventory, name)
                )
                return Response(200, (inventory.view(name),))
            case ["POST", "voyages", voyage, "suites", suite, verb]:
                (inventory.closed.add if verb == "close" else inventory.closed.discard)((voyage, suite))
                inventory.serve_waitlist()
                return Response(200, (inventory.suite_view(voyage, suite),))
            case ["GET", "bookings", name]:
                return Response(200, (inventory.view(inventory.find(name).id),))
            case ["GET", "voyages", voyage]:
                suites = [suite for name in self.classes for suite in inventory.suites(name)]
                return Response(200, tuple(inventory.suite_view(voyage, suite) for suite in suites))
        raise ValueError(f"the model has no rule for {self.call.method} {self.call.path}")

    def own(self, inventory, name):
        owner = inventory.bookings[name].owner if name in inventory.bookings else inventory.expired.get(name)
        if owner and self.call.client not in (owner, "operator"):
            raise Refusal("not_permitted")
        return inventory.find(name)

    def own_with_suite(self, inventory, name):
        booking = self.own(inventory, name)
        if booking.state == "waiting":
            raise Refusal("still_waiting")
        return booking

    def fits(self, booking, suite, voyages):
        is_wanted = booking.suite == suite if suite else booking.suite_class == self.body["class"]
        return is_wanted and booking.voyages == voyages

    def hold(self):
        hold_s = self.body["hold_s"]
        return {
            "state": "held",
            "hold_s": hold_s,
            "expires": (self.earliest + hold_s * SECOND, self.latest + hold_s * SECOND),
        }

    def create(self, inventory, names, suites):
        voyages, suite_class = voyages_in(self.body), self.body.get("class")
        existing = [inventory.bookings.get(name) for name in names]
        if any(existing):
            if not all(
                one and self.is_repeat(one, suite, voyages) for one, suite in zip(existing, suites, strict=True)
            ):
                raise Refusal("booking_exists")
            return Response(200, tuple(map(inventory.view, names)))
        for name, suite in zip(names, suites, strict=True):
            booking = Booking(name, self.call.client, voyages, suite_class, None, "waiting")
            if self.body.get("wait") and not inventory.lowest_free(suite_class, voyages):
                inventory.waitlist.append(name)
            else:
                terms = self.hold() if "hold_s" in self.body else {"state": "reserved"}
                booking = booking._replace(**inventory.choose(suite, suite_class, voyages), **terms)
            inventory.bookings[name] = booking
            inventory.expired.pop(name, None)
        return Response(201, tuple(map(inventory.view, names)))

    def is_repeat(self, booking, suite, voyages):
        return (
            booking.owner == self.call.client
            and self.fits(booking, suite, voyages)
            and booking.hold_s == self.body.get("hold_s")
            and (booking.suite or self.body.get("wait"))
        )

    def confirm(self, inventory, booking):
        inventory.update(booking.id, state="confirmed", expires=None)

    def may_be_longer(self, inventory, time):
        expires = self.own_with_suite(inventory, self.route[2]).expires
        return expires and expires[1] > time + self.body["hold_s"] * SECOND

    def prolong(self, inventory, booking):
        if booking.state != "held":
            raise Refusal("not_held")
        if self.hold()["expires"][1] < booking.expires[0]:
            raise Refusal("hold_is_longer")
        inventory.update(booking.id, **self.hold())

    def change(self, inventory, booking):
        suite, voyages = self.body.get("suite"), voyages_in(self.body) or booking.voyages
        if self.fits(booking, suite, voyages) and not inventory.obstacles(booking.suite, voyages, booking.id):
            return
        needed = voyages - booking.voyages if suite == booking.suite else voyages  # it may keep a closed suite by name
        chosen = inventory.choose(suite, self.body.get("class"), needed, booking.id)
        inventory.update(booking.id, **chosen | {"voyages": voyages})
