"""Callers that retry as docs/integrate/http.md advises, behind a proxy that delays attempts and loses answers."""

import collections
import concurrent.futures
import datetime
import http.client
import json
import threading
import uuid

from history.history import SECOND, Answer, Attempt, now
from rig import TIMEOUT_S

FIRST_TIMEOUT_S, MAX_TIMEOUT_S = 0.5, 8
LATE_SHARE, LOST_SHARE = 0.15, 0.05  # of the first attempts of writes


class Stopped(Exception):
    """The run has ended."""


def in_thread(function, *arguments):
    """Returns a Future. Unlike the threads of an executor, this one does not keep the program from ending."""
    future = concurrent.futures.Future()

    def run():
        try:
            future.set_result(function(*arguments))
        except Exception as error:
            future.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return future


class Callers:
    """Makes calls through the gateways of a service. Any thread may use it."""

    def __init__(self, service, sends_keys=True, proxy_faults=("late", "lost")):
        self.service, self.sends_keys, self.proxy_faults = service, sends_keys, proxy_faults
        self.stopped = threading.Event()
        self.counts, self.lock = collections.Counter(), threading.Lock()

    def sleep(self, seconds):
        if self.stopped.wait(seconds):
            raise Stopped

    def count(self, what):
        with self.lock:
            self.counts[what] += 1

    def make(self, call, random, gives_up=False):
        """Tries the client's gateways in turn until one answers definitely, or only once if it `gives_up`.

        Returns the answer or None, and a Future for each attempt: those that the caller stopped waiting for go on.
        """
        call.key = str(uuid.uuid4()) if self.sends_keys and not call.is_read() else None
        gateways = self.service.gateways_of[call.client]
        turn, timeout_s, attempts = random.randrange(len(gateways)), FIRST_TIMEOUT_S, []
        chance = 1 if call.is_read() else random.random() * (LATE_SHARE + LOST_SHARE if gives_up else 1)
        fault = "late" if chance < LATE_SHARE else "lost" if chance < LATE_SHARE + LOST_SHARE else None
        if fault in self.proxy_faults:
            # The shortest delays race with the retry. The longest let many other calls come between.
            delay_s = 10 ** random.uniform(-3, 0.3) if fault == "late" else 0
            attempts.append(in_thread(self.attempt, call, gateways[turn], delay_s))
            self.count("late attempt" if fault == "late" else "lost answer")
            if fault == "lost":
                concurrent.futures.wait(attempts, timeout_s)
        while not (gives_up and attempts):
            turn = (turn + 1) % len(gateways)
            attempts.append(in_thread(self.attempt, call, gateways[turn]))
            if concurrent.futures.wait(attempts[-1:], timeout_s).done:
                if (answer := attempts[-1].result()) and answer.is_definite():
                    return answer, attempts
                self.sleep(timeout_s / 10)
            timeout_s = min(2 * timeout_s, MAX_TIMEOUT_S)
        return None, attempts

    def headers(self, call):
        headers = {"Authorization": f"Bearer {self.service.token}", "Content-Type": "application/json"}
        if call.key:
            headers["Idempotency-Key"] = f'"{call.key}"'
        if call.deadline:
            deadline = datetime.datetime.fromtimestamp(call.deadline / SECOND, datetime.UTC)
            headers["Breakwater-Deadline"] = deadline.strftime("%Y-%m-%dT%H:%M:%S.%fZ")
        return headers

    def attempt(self, call, gateway, delay_s=0):
        """Sends the call once, and records that in it. Returns the answer, or None."""
        self.sleep(delay_s)
        attempt, connection = (
            Attempt(gateway.name, now()),
            http.client.HTTPConnection(gateway.address, timeout=TIMEOUT_S),
        )
        try:
            connection.connect()
            call.attempts.append(attempt)
            connection.request(call.method, call.path, call.body and json.dumps(call.body), self.headers(call))
            response = connection.getresponse()
            body = json.loads(response.read())
            attempt.answer = Answer(now(), response.status, body, int(response.getheader("Breakwater-Slot", 0)))
        except (OSError, http.client.HTTPException):
            pass
        finally:
            connection.close()
        return attempt.answer
