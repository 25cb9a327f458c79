"""What callers saw: calls over HTTP, each with its attempts. Times are microseconds since 1970."""

import dataclasses
import json
import time

SECOND = 1_000_000
_EPOCH = time.time_ns() - time.monotonic_ns()


def now():
    """The wall clock, but it never steps back."""
    return (_EPOCH + time.monotonic_ns()) // 1000


@dataclasses.dataclass
class Answer:
    time: int
    status: int
    body: dict
    slot: int = 0

    def is_definite(self):
        return self.status not in (503, 504)

    def content(self):
        return self.status, {name: value for name, value in self.body.items() if name != "slot"}


@dataclasses.dataclass
class Attempt:
    gateway: str
    sent: int
    answer: Answer | None = None  # None if the connection broke


@dataclasses.dataclass
class Call:
    """All attempts under one Idempotency-Key. It lasts from `start` until the caller gets a definite answer."""

    client: str
    method: str
    path: str
    body: dict | None = None
    deadline: int | None = None
    key: str | None = None
    start: int = 0
    answer: Answer | None = None  # None if the caller gave up
    attempts: list[Attempt] = dataclasses.field(default_factory=list)  # also those that the caller did not wait for

    def is_read(self):
        return self.method == "GET"

    def did_nothing(self):
        """503 promises that an attempt did nothing."""
        return bool(self.attempts) and all(one.answer and one.answer.status == 503 for one in self.attempts)

    def definite_attempts(self):
        return [one for one in self.attempts if one.answer and one.answer.is_definite()]

    def late_attempts(self):
        """The attempts that may have arrived after the caller had the answer."""
        return [one for one in self.attempts if self.answer and (not one.answer or one.answer.time > self.answer.time)]


@dataclasses.dataclass
class History:
    """The calls of one round. No other round uses its voyages or its booking ids."""

    classes: dict[str, int]  # how many suites each voyage has of each class
    max_clock_skew: int
    calls: list[Call] = dataclasses.field(default_factory=list)

    def save(self, path):
        path.write_text(json.dumps(dataclasses.asdict(self), indent=1) + "\n")

    @staticmethod
    def load(path):
        def answered(fields):
            return fields | {"answer": fields["answer"] and Answer(**fields["answer"])}

        def call(fields):
            return Call(**answered(fields) | {"attempts": [Attempt(**answered(one)) for one in fields["attempts"]]})

        fields = json.loads(path.read_text())
        return History(**fields | {"calls": [call(one) for one in fields["calls"]]})
