"""What callers were told. Every claim of the program is checked against this, and never against a store."""

import dataclasses
import datetime
import time

CLOCK_TOLERANCE_S = 25  # agreed time may differ from ours by max_clock_skew_ms
UNDECIDED = (None, 400, 410, 503, 504)  # these statuses say nothing about a call's other attempts


class FalseClaim(Exception):
    """The program said something untrue. `claim` names the kind, and is the same whenever that fault shows."""

    def __init__(self, claim, detail):
        super().__init__(f"{claim}: {detail}")
        self.claim, self.detail = claim, str(detail)


def expect(condition, claim, detail):
    if not condition:
        raise FalseClaim(claim, detail)


@dataclasses.dataclass(eq=False)
class Call:
    """One write over HTTP, with all its attempts. `status` is None until an attempt gets a final answer."""

    key: str
    booking: str
    method: str
    path: str
    body: dict | None
    deadlines: list  # in seconds since 1970; an attempt takes the last one
    remembered_until: float  # until then, the group has promised to know the key
    status: int | None = None
    answer: dict | None = None

    @property
    def slot(self):
        """The slot in which the call changed its booking, or 0."""
        return self.answer["slot"] if self.status in (200, 201) else 0

    def record(self, status, answer):
        """Takes the answer to one attempt. Raises FalseClaim if it contradicts an earlier one."""
        if status in UNDECIDED:
            return
        if self.status is None:
            self.status, self.answer = status, answer
        is_same = status == self.status and (status >= 300 or answer == self.answer)
        expect(is_same, "a call has one outcome", f"{self.key} got {self.status} {self.answer}, then {status} {answer}")


class Ledger:
    def __init__(self):
        self.calls = []
        self.counters = {}  # by name: the latest fencing token or epoch, also of a history that a restore lost

    def last_slot(self):
        return max((call.slot for call in self.calls), default=0)

    def unanswered(self):
        return [call for call in self.calls if call.status is None]

    def bookings(self):
        """Returns (suite, state) for each booking that surely exists, and the ids of those that may."""
        latest = {call.booking: call.answer for call in sorted(self.calls, key=lambda call: call.slot) if call.slot}
        unsure = {call.booking for call in self.unanswered()}
        unsure |= {booking for booking, answer in latest.items() if may_have_expired(answer)}
        sure = {
            booking: (answer["suite"], answer["state"])
            for booking, answer in latest.items()
            if booking not in unsure and answer["state"] != "cancelled"
        }
        return sure, unsure

    def expect_bookings(self, claim, shown):
        """`shown` has (suite, state) for each booking. A suite that was sold twice lacks one of its buyers there."""
        sure, unsure = self.bookings()
        wrong = [
            f"{booking} was told {sure.get(booking)}, and is {shown.get(booking)}"
            for booking in sorted((sure.keys() | shown.keys()) - unsure)
            if sure.get(booking) != shown.get(booking)
        ]
        expect(not wrong, claim, f"{len(wrong)} bookings differ: {'; '.join(wrong[:3])}")

    def record_counter(self, name, value):
        before, self.counters[name] = self.counters.get(name, 0), value
        expect(value > before, "tokens and epochs never repeat", f"the {name} was {before}, and is now {value}")

    def calls_after(self, slot):
        return [call for call in self.calls if call.slot > slot]

    def forget_after(self, slot):
        """For a restore that admits a loss. A refusal names no slot, so any of them may be lost too."""
        self.calls = [call for call in self.calls if call.slot <= slot]
        for call in self.calls:
            del call.deadlines[1:]  # the attempt that renewed its key may be lost
            if not call.slot:
                call.status = call.answer = None


def may_have_expired(answer):
    if answer["state"] != "held":
        return False
    return datetime.datetime.fromisoformat(answer["hold_expires"]).timestamp() < time.time() + CLOCK_TOLERANCE_S
