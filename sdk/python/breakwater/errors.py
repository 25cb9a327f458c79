"""What a call raises if it does not succeed."""

from typing import Any

Json = dict[str, Any]


class Error(Exception):
    """The base of all errors of this library. `idempotency_key` is that of the write, or None for a read."""

    idempotency_key: str | None = None


class Refused(Error):
    """The call was refused, and no attempt of it takes effect. `reason` is a word such as "sold_out".

    With "no_single_suite", `split` shows how the stay fits with the fewest changes of suite. Each part is
    {"booking": id, "suite": name, "voyages": [names]}. It is empty for other reasons, and if it would exceed 16 KiB.
    `problem` is the whole answer.
    """

    def __init__(self, problem: Json) -> None:
        super().__init__(f"{problem['reason']}: {problem['detail']}")
        self.reason: str = problem["reason"]
        self.split: list[Json] = problem.get("split", [])
        self.problem = problem

    def __reduce__(self) -> tuple[Any, ...]:
        """By default, pickle and copy would call the constructor with the message."""
        return type(self), (self.problem,), self.__dict__


class NotSent(Error):
    """The call did not reach the group in time. It has done nothing, and never will. Try again with a new key."""


class Stale(NotSent):
    """No gateway has a copy of the bookings that a quorum has confirmed in the last five seconds.

    `result` is what the read would have returned from the newest copy, which is `age_s` seconds old. It is None if that
    copy lacks the booking or the voyage, and for the feed. Show it as old, and decide nothing by it.
    """

    def __init__(self, message: str, age_s: int = 0, result: Any = None) -> None:
        super().__init__(message)
        self.age_s = age_s
        self.result = result


class Unknown(Error):
    """The write may have happened. To find out, make the same call with this error's `idempotency_key`, within the
    group's idempotency_window. If it had not happened, it happens then. Later, or if the message says call_too_old,
    read the booking instead.
    """
