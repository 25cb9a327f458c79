"""Books suites through a Breakwater gateway. docs/booking-site.md explains the requests.

    cluster = breakwater.Client("http://localhost:8080")
    print(cluster.reserve(8841, "V1", suite_class="C").suite)
"""
import dataclasses
import http.client
import json
import random
import threading
import time
import urllib.parse
from collections.abc import Iterator, Sequence
from typing import Any

Json = dict[str, Any]
_BROKEN = (OSError, http.client.HTTPException)
_SILENCE_S = 30  # a gateway answers within ten seconds, and a stream has a heartbeat every five


class Error(Exception):
    """The base of all errors of this library."""


class Refused(Error):
    """The request was refused. `reason` is a word such as "sold_out"."""

    def __init__(self, problem: Json) -> None:
        super().__init__(f"{problem['reason']}: {problem['detail']}")
        self.reason: str = problem["reason"]
        self.problem = problem


class NotSent(Error):
    """No gateway could take the request in time. Nothing has happened."""


class Unknown(Error):
    """It may have happened, or may still happen. Make the same call again later."""


@dataclasses.dataclass(frozen=True)
class Booking:
    number: int
    voyage: str
    suite_class: str | None
    suite: str | None  # None while it waits
    state: str  # waiting, held, reserved or confirmed
    hold_expires: str | None
    place: int | None  # on the waitlist

    @staticmethod
    def of(body: Json) -> "Booking":
        return Booking(body["booking"], body["voyage"], body["class"], body["suite"], body["state"], body.get("hold_expires"), body.get("place"))


class Client:
    """Repeats each request, at the gateways in turn, until it has an answer or `timeout_s` have passed. It reads what it wrote.
    Threads may share it."""

    def __init__(self, *gateways: str, token: str | None = None, timeout_s: float = 60) -> None:
        self._gateways = [urllib.parse.urlsplit(url) for url in gateways or ["http://localhost:8080"]]
        if any(gateway.scheme not in ("http", "https") for gateway in self._gateways):
            raise ValueError("a gateway's address begins with http:// or https://")
        self._headers = {"Authorization": f"Bearer {token.strip()}"} if token else {}
        self._timeout_s = timeout_s
        self._turn = 0
        self._written = 0  # the slot of the last write
        self._lock = threading.Lock()

    def reserve(self, number: int, voyage: str, *, suite_class: str | None = None, suite: str | None = None,
                hold_s: int | None = None, wait: bool = False) -> Booking:
        """With `hold_s` it is a hold. With `wait` it joins the waitlist if the class is sold out."""
        body = {"voyage": voyage, "class": suite_class, "suite": suite, "hold_s": hold_s, "wait": wait}
        return Booking.of(json.loads(self._call("PUT", f"/v1/bookings/{number:d}", body)))

    def reserve_party(self, numbers: Sequence[int], voyage: str, *, suite_class: str | None = None,
                      suites: Sequence[str] | None = None, hold_s: int | None = None) -> list[Booking]:
        body = {"bookings": list(numbers), "voyage": voyage, "class": suite_class, "suites": suites and list(suites), "hold_s": hold_s}
        return [Booking.of(one) for one in json.loads(self._call("POST", "/v1/parties", body))["bookings"]]

    def confirm(self, number: int) -> Booking:
        return Booking.of(json.loads(self._call("POST", f"/v1/bookings/{number:d}/confirm")))

    def change(self, number: int, *, voyage: str | None = None, suite_class: str | None = None, suite: str | None = None) -> Booking:
        body = {"voyage": voyage, "class": suite_class, "suite": suite}
        return Booking.of(json.loads(self._call("POST", f"/v1/bookings/{number:d}/change", body)))

    def cancel(self, number: int) -> None:
        """Afterwards the booking does not exist. It is not an error if it did not exist before."""
        try:
            self._call("DELETE", f"/v1/bookings/{number:d}")
        except Refused as refusal:
            if refusal.reason not in ("unknown_booking", "hold_expired"):
                raise

    def booking(self, number: int) -> Booking | None:
        try:
            return Booking.of(self._read(f"/v1/bookings/{number:d}"))
        except Refused as refusal:
            if refusal.reason not in ("unknown_booking", "hold_expired"):
                raise
            return None

    def voyages(self) -> list[Json]:
        voyages: list[Json] = self._read("/v1/voyages")["voyages"]
        return voyages

    def voyage(self, name: str) -> Json:
        return self._read("/v1/voyages/" + urllib.parse.quote(name, safe=""))

    def receipt(self, number: int) -> bytes:
        return self._call("GET", f"/v1/bookings/{number:d}/receipt")

    def changes(self, after: int | str = 0, *, follow: bool = True) -> Iterator[Json]:
        """Yields each event once, in order, also when a gateway dies. `after` is a slot or an event's id. Without `follow`, it
        ends at the present. Raises Refused with the reason "history_gone" or "restored" if you must begin from a checkpoint."""
        end = None  # it must come at least this far, so that it includes the caller's own writes
        if not follow:
            end = int(self._exchange("GET", "/v1/voyages", is_read=True)[0].headers["Breakwater-Slot"])
        deadline = time.monotonic() + self._timeout_s
        while follow or time.monotonic() < deadline:
            response, _ = self._exchange("GET", f"/v1/changes?after={after}&follow={str(follow).lower()}", is_stream=True)
            try:
                while (line := response.readline()).endswith(b"\n"):
                    event = json.loads(line)
                    if event["type"] != "heartbeat":
                        after = event["id"]
                        yield event
                        deadline = time.monotonic() + self._timeout_s
                    elif not event["connected"]:
                        break  # another gateway may still reach the group
                    elif end is not None and event["slot"] >= end:
                        return
                    elif event["slot"] >= int(str(after).split("/")[0]):
                        after = event["after"]
            except _BROKEN:
                pass  # connect again
            finally:
                response.close()
            self._turn += 1
            time.sleep(0.2)
        raise NotSent("no gateway is connected to the group")

    def _read(self, path: str) -> Json:
        body: Json = json.loads(self._exchange("GET", path, is_read=True)[1])
        return body

    def _call(self, method: str, path: str, body: Json | None = None) -> bytes:
        return self._exchange(method, path, body)[1]

    def _note_write(self, slot: int, known_before: int) -> None:
        """Slots only fall when the group was restored from a backup. Reads must then not wait for the lost ones."""
        with self._lock:
            self._written = slot if self._written == known_before else max(self._written, slot)

    def _exchange(self, method: str, path: str, body: Json | None = None, *, is_stream: bool = False,
                  is_read: bool = False) -> tuple[http.client.HTTPResponse, bytes]:
        deadline, pause_s, may_have_happened = time.monotonic() + self._timeout_s, 0.05, False
        others = len(self._gateways) - 1  # that may still have the history
        while True:
            turn, written = self._turn, self._written
            gateway = self._gateways[turn % len(self._gateways)]
            kind = http.client.HTTPSConnection if gateway.scheme == "https" else http.client.HTTPConnection
            connection = kind(gateway.netloc, timeout=min(_SILENCE_S, self._timeout_s))
            is_connected = False
            try:
                connection.connect()
                is_connected = True
                connection.request(method, gateway.path.rstrip("/") + path + (f"?after={written}" if is_read else ""),
                                   body and json.dumps(body), {**self._headers, "Connection": "close"})
                response = connection.getresponse()
                if is_stream and response.status == 200:
                    return response, b""
                data = response.read()
                if is_read and b'"behind"' in data and response.status == 503:  # /readyz writes, so it knows the present slot
                    connection.request("GET", gateway.path.rstrip("/") + "/readyz", headers={"Connection": "close"})
                    with connection.getresponse() as ready:
                        if ready.status == 200 and "Breakwater-Slot" in ready.headers:
                            self._note_write(int(ready.headers["Breakwater-Slot"]), written)
                            if self._written < written:
                                continue
            except _BROKEN as error:
                connection.close()
                failure, may_have_happened = str(error), may_have_happened or is_connected
            else:
                slot = response.getheader("Breakwater-Slot")  # a proxy's own answer lacks it, and tells nothing
                if slot and method != "GET" and response.status < 500:  # a refusal may carry the gateway's own, older slot
                    self._note_write(int(slot) if response.status < 300 else max(int(slot), written), written)
                if slot and response.status < 300:
                    return response, data
                # Only the group's refusals tell the outcome of an earlier attempt.
                if may_have_happened and method != "GET" and b'"voyage_closed"' in data:
                    raise Unknown("the voyage has closed since the first attempt; the change feed says what happened")
                if slot and response.status == 410 and b'"history_gone"' in data and others > 0:
                    others -= 1
                elif slot and response.status < 500 and (method == "GET" or not may_have_happened or response.status in (404, 409)):
                    raise Refused(json.loads(data))
                failure, may_have_happened = f"status {response.status}", may_have_happened or not slot or response.status != 503
            self._turn = turn + 1
            if time.monotonic() + pause_s > deadline:
                raise (Unknown if may_have_happened and method != "GET" else NotSent)(f"{gateway.netloc}: {failure}")
            time.sleep(pause_s * random.uniform(0.5, 1))
            pause_s = min(2 * pause_s, 1)
