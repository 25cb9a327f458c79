"""Books suites through a Breakwater gateway. docs/integrate/http.md explains the requests.

site = breakwater.Client("http://localhost:8080", token=token)
print(site.reserve("order-8841", "V1", suite_class="C").suite)
"""

import dataclasses
import http.client
import json
import re
import time
import urllib.parse
from collections.abc import Callable, Iterator, Sequence
from typing import TypeVar

from .errors import Error, Json, NotSent, Refused, Stale, Unknown
from .gateways import BROKEN, Gateways

__all__ = ["Booking", "Client", "Error", "Json", "NotSent", "Refused", "Stale", "Unknown"]

_ABSENT = ("unknown_booking", "hold_expired")
_T = TypeVar("_T")


@dataclasses.dataclass(frozen=True)
class Booking:
    """A booking, as an answer describes it."""

    id: str
    voyages: tuple[str, ...]
    suite_class: str
    suite: str | None  # None while it waits
    state: str  # waiting, held, reserved, confirmed or cancelled
    owner: str  # the client that made it
    hold_expires: str | None  # RFC 3339
    place: int | None  # on the waitlist; 1 is next
    idempotency_key: str | None = dataclasses.field(default=None, compare=False)  # of the write that returned it

    @property
    def voyage(self) -> str:
        """The first of its voyages."""
        return self.voyages[0]


def _booking(body: Json, key: str | None = None) -> Booking:
    return Booking(
        body["booking"],
        tuple(body["voyages"]),
        body["class"],
        body["suite"],
        body["state"],
        body["owner"],
        body.get("hold_expires"),
        body.get("place"),
        key,
    )


def _malformed(detail: str) -> Refused:
    return Refused(
        {"type": "about:blank", "title": "Bad Request", "status": 400, "reason": "malformed", "detail": detail}
    )


def _stale(age_s: int, result: object) -> Stale:
    return Stale(f"no quorum has confirmed the gateway's copy for {age_s} s; run 'breakwater doctor'", age_s, result)


def _segment(name: str) -> str:
    """Refuses what a proxy may remove from a path, because the rest would be another request."""
    if name in ("", ".", ".."):
        raise _malformed("a name or an id cannot be empty, '.' or '..'")
    return urllib.parse.quote(name, safe="")


def _id(booking: str | int) -> str:
    """Does not leave this check to the gateway: a proxy that decodes "a%2F..%2Fb" would name the booking "b"."""
    if not re.fullmatch(r"[A-Za-z0-9._-]{1,64}", str(booking)):
        raise _malformed("a booking's id must have 1 to 64 characters of A-Z, a-z, 0-9, '.', '_' and '-'")
    return _segment(str(booking))


def _path(booking: str | int) -> str:
    return "/v1/bookings/" + _id(booking)


def _events_of(stream: http.client.HTTPResponse) -> Iterator[Json]:
    """Decodes all whole lines that have arrived at once, which is much faster than one by one."""
    rest = b""
    while arrived := stream.read1(1 << 16):
        lines, _, rest = (rest + arrived).rpartition(b"\n")
        yield from json.loads(b"[" + lines.replace(b"\n", b",") + b"]")


def _list(names: str | Sequence[str] | None) -> list[str] | None:
    return None if names is None else [names] if isinstance(names, str) else list(names)


class Client:
    """Repeats each request, at the gateways in turn, until it has an answer or `timeout_s` have passed.
    Every gateway is tried in the first half of that time. If all stay silent, a write then asks each for its
    outcome, which can take `timeout_s` again for each. Its reads see its own earlier writes.
    Threads may share it.

    Each write takes effect at most once, and never after its timeout: all its attempts carry one idempotency key and
    one deadline. The key is random unless you pass `idempotency_key`. This machine's clock must agree with the group's
    to well within the timeout. If the group's setting idempotency_window is not the default, pass it as
    `idempotency_window_s`; a write times out after at most half of that window. A timeout beyond the real window is
    refused with "deadline_too_far". A bad address, token or key raises ValueError.

    A booking's id is 1 to 64 characters of A-Z, a-z, 0-9, '.', '_' and '-', or a number, but not "." or "..". `voyage`
    is one name or several. Every call may raise Refused or NotSent, and a write also Unknown. The client cannot know
    whether an earlier call has sent a key that you pass. So such a write raises Unknown whenever the group's answer is
    missing. A read returns only what a quorum has confirmed in the last five seconds, and otherwise raises Stale.

    Only voyages() and voyage() work without the token.
    """

    def __init__(
        self, *gateways: str, token: str | None = None, timeout_s: float = 60, idempotency_window_s: float = 900
    ) -> None:
        self._gateways = Gateways(gateways or ["http://localhost:8080"], token, timeout_s, idempotency_window_s)

    def reserve(
        self,
        booking: str | int,
        voyage: str | Sequence[str],
        *,
        suite_class: str | None = None,
        suite: str | None = None,
        hold_s: int | None = None,
        wait: bool = False,
        idempotency_key: str | None = None,
    ) -> Booking:
        """Takes the same suite on each voyage.

        With `hold_s` it is a hold. With `wait` it joins the waitlist if the class is sold out.
        """
        body = {"voyages": _list(voyage), "class": suite_class, "suite": suite, "hold_s": hold_s, "wait": wait}
        return _booking(*self._gateways.write("PUT", _path(booking), body, idempotency_key))

    def reserve_party(
        self,
        bookings: Sequence[str | int],
        voyage: str | Sequence[str],
        *,
        suite_class: str | None = None,
        suites: Sequence[str] | None = None,
        hold_s: int | None = None,
        idempotency_key: str | None = None,
    ) -> list[Booking]:
        """Takes a suite for each of up to 16 bookings, or for none."""
        body = {
            "bookings": list(map(_id, bookings)),
            "voyages": _list(voyage),
            "class": suite_class,
            "suites": _list(suites),
            "hold_s": hold_s,
        }
        party, key = self._gateways.write("POST", "/v1/parties", body, idempotency_key)
        return [_booking(one, key) for one in party["bookings"]]

    def confirm(self, booking: str | int, *, idempotency_key: str | None = None) -> Booking:
        """Makes a reservation or a hold definite."""
        return _booking(*self._gateways.write("POST", _path(booking) + "/confirm", None, idempotency_key))

    def prolong(self, booking: str | int, hold_s: int, *, idempotency_key: str | None = None) -> Booking:
        """Makes a hold last until `hold_s` seconds from now. It never shortens one."""
        return _booking(*self._gateways.write("POST", _path(booking) + "/prolong", {"hold_s": hold_s}, idempotency_key))

    def change(
        self,
        booking: str | int,
        *,
        voyage: str | Sequence[str] | None = None,
        suite_class: str | None = None,
        suite: str | None = None,
        idempotency_key: str | None = None,
    ) -> Booking:
        """Moves a booking. After a refusal, it keeps its suite."""
        body = {"voyages": _list(voyage), "class": suite_class, "suite": suite}
        return _booking(*self._gateways.write("POST", _path(booking) + "/change", body, idempotency_key))

    def cancel(self, booking: str | int, *, idempotency_key: str | None = None) -> Booking | None:
        """Returns the booking that it cancelled, or None if there was none."""
        try:
            return _booking(*self._gateways.write("DELETE", _path(booking), None, idempotency_key))
        except Refused as refusal:
            if refusal.reason not in _ABSENT:
                raise
            return None

    def booking(self, booking: str | int) -> Booking | None:
        """Returns None if there is no such booking. It may be another client's: see `owner`."""
        try:
            return self._read(_path(booking), _booking)
        except Refused as refusal:
            if refusal.reason not in _ABSENT:
                raise
            return None

    def voyages(self) -> list[Json]:
        """The open voyages, each with its classes."""
        return self._read("/v1/voyages", lambda body: list(body["voyages"]))

    def voyage(self, name: str) -> Json:
        """A voyage with its classes and suites. Without the token, a suite that a booking has lacks "booking"."""
        return self._read("/v1/voyages/" + _segment(name), lambda body: body)

    def receipt(self, booking: str | int) -> bytes:
        """Signed proof of the present state of one of this client's bookings."""
        return self._gateways.read(_path(booking) + "/receipt", follows_writes=False).data

    def changes(self, after: int | str = 0, *, follow: bool = True) -> Iterator[Json]:
        """Yields each event once, in order, also when a gateway dies. `after` is a slot or an event's id. Without
        `follow`, it ends at the present, which includes the caller's own writes. If no gateway knows the present, it
        raises Stale before the first event, and if it cannot get there, NotSent. Raises Refused with the reason
        "history_gone", "restored" or "diverged" if you must begin from a checkpoint.
        """
        end = None if follow else self._present_slot()
        deadline = time.monotonic() + self._gateways.timeout_s
        while follow or time.monotonic() < deadline:
            path = f"/v1/changes?after={urllib.parse.quote(str(after))}&follow={str(follow).lower()}"
            stream = self._gateways.read(path, follows_writes=False, is_stream=True).stream
            assert stream is not None
            try:
                for event in _events_of(stream):
                    if event["type"] != "heartbeat":
                        after = event["id"]
                        yield event
                        deadline = time.monotonic() + self._gateways.timeout_s
                    elif not event["connected"]:
                        break  # another gateway may still reach the group
                    elif end is not None and event["slot"] >= end:
                        return
                    elif event["slot"] >= int(str(after).split("/")[0]):
                        after = event["after"]
            except BROKEN:
                pass  # connect again
            finally:
                stream.close()
            self._gateways.try_another()
            time.sleep(0.2)
        raise NotSent("no gateway is connected to the group")

    def _read(self, path: str, result_of: Callable[[Json], _T]) -> _T:
        answer = self._gateways.read(path)
        if answer.age_s is not None:
            raise _stale(answer.age_s, result_of(json.loads(answer.data)) if answer.status == 200 else None)
        return result_of(json.loads(answer.data))

    def _present_slot(self) -> int:
        answer = self._gateways.read("/v1/voyages")
        if answer.age_s is not None:
            raise _stale(answer.age_s, None)
        return answer.slot
