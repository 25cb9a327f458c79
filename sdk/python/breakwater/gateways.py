"""Sends a request to the gateways in turn, until one of them gives a definite answer."""

import dataclasses
import datetime
import http.client
import json
import random
import re
import threading
import time
import urllib.parse
import uuid
from collections.abc import Callable, Iterator, Sequence

from .errors import Error, Json, NotSent, Refused, Unknown

BROKEN = (OSError, http.client.HTTPException)
_SILENCE_S = 30  # a gateway answers within ten seconds, and a stream has a heartbeat every five
_READY_AGE_S = 10  # /readyz may rely on work of the last five seconds, so it knows the slots that are older than this


@dataclasses.dataclass
class Answer:
    """The end of one attempt. `status` is 0 unless a gateway answered: a proxy's own answer tells nothing."""

    text: str  # for messages
    may_have_executed: bool
    status: int = 0
    slot: int = 0
    data: bytes = b""
    problem: Json = dataclasses.field(default_factory=dict)
    is_replayed: bool = False
    age_s: int | None = None  # how long no quorum has confirmed the gateway's copy, if that is more than a moment
    stream: http.client.HTTPResponse | None = None

    @property
    def reason(self) -> str:
        return str(self.problem.get("reason"))

    @property
    def is_refused_by_the_group(self) -> bool:
        """Whether the group, not just a gateway, refused. Only then is the outcome of earlier attempts known too."""
        return "slot" in self.problem or (self.status in (404, 409, 422) and self.reason != "unknown_path")


@dataclasses.dataclass
class _Turn:
    """Where an attempt goes, and how long it may wait for the answer."""

    url: urllib.parse.SplitResult
    timeout_s: float


def _address(text: str) -> urllib.parse.SplitResult:
    """Raises ValueError for whatever http.client would refuse only in the middle of a call."""
    url = urllib.parse.urlsplit(text.strip())
    if url.scheme not in ("http", "https"):
        raise ValueError("a gateway's address begins with http:// or https://")
    if "@" in url.netloc:
        raise ValueError("a gateway's address has no user or password; pass the token as token=")
    try:
        host, port = (url.hostname or "").encode("idna").decode(), url.port
    except ValueError as error:
        raise ValueError(f"{text!r} is not a gateway's address: {error}") from None
    if not host or port == 0 or not re.fullmatch(r"[!-~]*", host + url.path):
        raise ValueError(f"{text!r} is not a gateway's address; give one such as http://localhost:8080")
    return url


class Gateways:
    """The gateways of one client, and the slot of its last write. Threads may share this object."""

    def __init__(self, urls: Sequence[str], token: str | None, timeout_s: float, window_s: float) -> None:
        self._urls = [_address(url) for url in urls]
        token = (token or "").strip()
        if not (token.isascii() and token.isprintable()):
            raise ValueError("a token is one line of printable ASCII characters; see the gateway's token file")
        self._headers = {"Connection": "close", **({"Authorization": f"Bearer {token}"} if token else {})}
        self.timeout_s = timeout_s
        self._window_s = window_s
        self._turn = 0
        self._written = 0  # the slot of the last write
        self._written_at = 0.0  # when `_written` last rose
        self._lock = threading.Lock()

    def try_another(self) -> None:
        self._turn += 1

    def write(self, method: str, path: str, body: Json | None, given_key: str | None) -> tuple[Json, str]:
        """Returns the answer and the idempotency key. Raises Refused, NotSent or Unknown."""
        key = str(uuid.uuid4()) if given_key is None else given_key
        if not (0 < len(key) <= 255 and key.isascii() and key.isprintable()):
            raise ValueError("an idempotency key has 1 to 255 printable ASCII characters")
        try:
            return json.loads(self._write(method, path, body, key, was_tried=given_key is not None)), key
        except Error as error:
            error.idempotency_key = key
            raise

    def read(self, path: str, *, follows_writes: bool = True, is_stream: bool = False) -> Answer:
        """Returns the first successful answer to a GET. Raises Refused or NotSent.

        A stale answer, even a 404, counts only once every gateway has had its turn. The newest one is then returned,
        and has an `age_s`. A stream never has one.
        """
        others = len(self._urls) - 1  # how many other gateways may still have the history
        stale: list[Answer] = []
        for attempts, turn in enumerate(self._turns(self.timeout_s), 1):
            written = self._written
            answer = self._attempt(
                turn, "GET", path + (f"?after={written}" if follows_writes else ""), is_stream=is_stream
            )
            if follows_writes and answer.reason == "behind" and time.monotonic() > self._written_at + _READY_AGE_S:
                ready = self._attempt(turn, "GET", "/readyz")
                if ready.status == 200 and ready.slot < written:
                    self._note_write(ready.slot, written)
                    answer = self._attempt(turn, "GET", f"{path}?after={self._written}")
            if answer.age_s is not None and answer.status in (200, 404):
                stale.append(answer)
            elif answer.status == 200:
                return answer
            elif answer.reason == "history_gone" and others > 0:
                others -= 1
            elif 400 <= answer.status < 500:
                raise Refused(answer.problem)
            if stale and attempts >= len(self._urls):
                break
        if stale:
            return max(stale, key=lambda one: one.slot)
        raise NotSent(answer.text)

    def _write(self, method: str, path: str, body: Json | None, key: str, was_tried: bool) -> bytes:
        """`was_tried` says that an earlier call may have sent this key."""
        timeout_s = min(self.timeout_s, self._window_s / 2)  # the group refuses a deadline beyond its window
        deadline = datetime.datetime.fromtimestamp(time.time() + timeout_s, datetime.UTC)
        headers = {"Idempotency-Key": json.dumps(key), "Breakwater-Deadline": deadline.isoformat()}
        is_in_doubt, refusals = False, 0
        # After the deadline no attempt executes, and the group says whether one has.
        # So each gateway gets one more chance.
        for turn in self._turns(timeout_s, extra=lambda: len(self._urls) if is_in_doubt else 0):
            written = self._written
            answer = self._attempt(turn, method, path, body, headers)
            if 200 <= answer.status < 300:
                self._note_write(max(answer.slot, written) if answer.is_replayed else answer.slot, written)
                return answer.data
            if answer.is_refused_by_the_group:
                self._note_write(max(answer.slot, written), written)
                raise Refused(answer.problem)
            if answer.reason == "call_too_old" and (is_in_doubt or was_tried):
                raise Unknown(answer.text)
            if answer.reason in ("deadline_passed", "call_too_old"):
                raise NotSent(answer.text)
            if 400 <= answer.status < 500:
                if not is_in_doubt and (answer.reason == "malformed" or not was_tried):
                    raise Refused(answer.problem)
                refusals += 1
                if not is_in_doubt and refusals >= len(self._urls):
                    break
            is_in_doubt = is_in_doubt or answer.may_have_executed
        raise (Unknown if is_in_doubt or was_tried else NotSent)(answer.text)

    def _turns(self, timeout_s: float, extra: Callable[[], int] = lambda: 0) -> Iterator[_Turn]:
        """Yields the gateway for each attempt, after a growing pause: until the timeout, then `extra()` times.

        The first attempts at all gateways share half of the timeout. A gateway that uses up its time sits out for as
        long, so that the others get their turns. It may just be slow, so its next attempt gets half of the timeout.
        """
        end, pause_s, late = time.monotonic() + timeout_s, 0.05, 0
        gateways = len(self._urls)
        sits_out_until: dict[int, float] = {}
        turn = self._turn
        while True:
            began = time.monotonic()
            if began < end:
                ready = (one for one in range(turn, turn + gateways) if sits_out_until.get(one % gateways, 0) <= began)
                turn = next(ready, turn)

            share_s = min(_SILENCE_S, timeout_s / 2 / (1 if turn % gateways in sits_out_until else gateways))
            yield _Turn(self._urls[turn % gateways], min(share_s, end - began) if began < end else share_s)
            if time.monotonic() >= began + share_s:
                sits_out_until[turn % gateways] = time.monotonic() + share_s

            self._turn = turn = turn + 1
            time.sleep(pause_s * random.uniform(0.5, 1))
            pause_s = min(2 * pause_s, 1)
            late += time.monotonic() > end
            if late > extra():
                return

    def _attempt(
        self,
        turn: _Turn,
        method: str,
        path: str,
        body: Json | None = None,
        headers: dict[str, str] | None = None,
        *,
        is_stream: bool = False,
    ) -> Answer:
        url, end = turn.url, time.monotonic() + turn.timeout_s
        kind = http.client.HTTPSConnection if url.scheme == "https" else http.client.HTTPConnection
        connection = kind(url.netloc, timeout=turn.timeout_s)
        headers = {**self._headers, **(headers or {}), **({"Content-Type": "application/json"} if body else {})}
        text, is_connected = json.dumps(body) if body else None, False
        try:
            connection.connect()
            is_connected, sock = True, connection.sock
            sock.settimeout(max(end - time.monotonic(), 0.001))
            connection.request(method, url.path.rstrip("/") + path, text, headers)
            response = connection.getresponse()
            status, slot = response.status, response.getheader("Breakwater-Slot")
            if is_stream and slot and status == 200:
                sock.settimeout(min(_SILENCE_S, self.timeout_s))
                return Answer("", False, status, int(slot), stream=response)
            data = response.read()
            connection.close()
            if not slot:
                return Answer(f"{url.netloc}: status {status}, but not from a gateway", True)
            problem, age = json.loads(data) if status >= 400 else {}, response.getheader("Age")
            # Even a 503 leaves doubt: a proxy may have sent this attempt to another gateway first.
            return Answer(
                f"{url.netloc}: {problem.get('reason')}: {problem.get('detail')}",
                status >= 500,
                status,
                int(slot),
                data,
                problem,
                response.getheader("Idempotent-Replayed") == "true",
                int(age or 0) or None,  # a caching proxy may add an Age of 0
            )
        except (*BROKEN, json.JSONDecodeError) as error:
            connection.close()
            return Answer(f"{url.netloc}: {error}", is_connected)

    def _note_write(self, slot: int, known_before: int) -> None:
        """Records the last write's slot. It falls only after a restore; reads must then not wait for lost slots."""
        with self._lock:
            if slot > self._written:
                self._written_at = time.monotonic()
            self._written = slot if self._written == known_before else max(self._written, slot)
