"""A booking site: a gateway on a machine of its own, its callers, and a reader of its feed."""

import concurrent.futures
import contextlib
import datetime
import http.client
import json
import re
import shutil
import threading
import time

from history.operators.group import eventually
from history.operators.ledger import Call, expect

CLIENTS = ("site", "site-reader")
CALLERS = 16


class Site:
    def __init__(self, group, ledger):
        self.group, self.ledger = group, ledger
        self.dir, self.port = group.home / "site", group.cluster.first_port + 127
        self.gateway = None
        self.feed_position, self.feed_bookings = "0", {}

    # The gateway

    def start(self):
        """Publishes the present keys and cluster.toml, and starts the gateway with them, as a container would."""
        for client in CLIENTS:
            (self.dir / "clients" / client).mkdir(parents=True, exist_ok=True)
            shutil.copy(self.group.dir / "clients" / client / "key", self.dir / "clients" / client)
        command = "gateway --no-auth --as site --reader site-reader --cluster-file cluster/cluster.toml --timeout 3"
        self.group.note(f"breakwater {command} --dir site &  # with copies of these two clients' keys")
        with open(self.group.cluster.tmp / "gateway.log", "a") as log:
            words = [*command.split(), "--listen", f"127.0.0.1:{self.port}"]
            self.gateway = self.group.cluster.begin(*words, dir=self.dir, cwd=self.group.home, stdout=log, stderr=log)
        eventually(lambda: self.gateway.poll() is not None or self.get("/healthz"))
        self.expect_running()

    def stop(self):
        self.group.note("# the gateway gets SIGTERM")
        self.gateway.terminate()
        self.group.cluster.finish(self.gateway, expect=None)

    def expect_running(self):
        log = (self.group.cluster.tmp / "gateway.log").read_text()
        expect(self.gateway.poll() is None, "the gateway runs", f"exit {self.gateway.returncode}: {log[-300:]}")

    def request(self, method, path, body=None, headers=None):
        """Returns the status and the bytes of the answer. The status is None if the connection fails."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        try:
            connection.request(method, path, body and json.dumps(body), headers or {})
            response = connection.getresponse()
            return response.status, response.read()
        except (OSError, http.client.HTTPException):
            return None, b"{}"
        finally:
            connection.close()

    def get(self, path):
        status, content = self.request("GET", path)
        expect(status == 200, "the gateway answers", f"GET {path}: {status} {content[:300]}")
        return content

    def metrics(self):
        series = re.findall(r"(?m)^breakwater_(.*) (\S+)$", self.get("/metrics").decode())
        return {name: float(value) for name, value in series}

    # Callers

    def new_call(self, booking, method, action="", body=None):
        path, remembered_until = f"/v1/bookings/{booking}{action}", time.time() + self.window_s()
        call = Call(self.group.new_name("key"), booking, method, path, body, [self.new_deadline()], remembered_until)
        self.ledger.calls.append(call)
        return call

    def new_booking(self, **wish):
        booking = f"order-{next(self.group.numbers):036}"  # as long as a UUID
        return self.new_call(booking, "PUT", body={"voyage": "V", "class": "C", **wish})

    def window_s(self):
        return self.group.settings["idempotency_window"]

    def new_deadline(self):
        return time.time() + min(60, 0.8 * self.window_s())

    def attempt(self, call):
        deadline = datetime.datetime.fromtimestamp(call.deadlines[-1], datetime.UTC).isoformat()
        headers = {"Idempotency-Key": call.key, "Breakwater-Deadline": deadline}
        status, content = self.request(call.method, call.path, call.body, headers)
        answer = json.loads(content)
        call.record(status, answer)
        return status, answer

    def complete(self, call):
        """Repeats a call until it is answered. A full table of keys is an answer, but leaves the outcome open."""

        def is_answered():
            status, answer = self.attempt(call)
            has_ended = status not in (None, 503, 504) or answer.get("reason") == "idempotency_table_full"
            expect(has_ended, "a group with a quorum answers", f"{call.method} {call.path}: {status} {answer}")

        eventually(is_answered)

    def complete_all(self, calls):
        """Returns the calls that have changed their booking."""
        pool = concurrent.futures.ThreadPoolExecutor(CALLERS)
        try:
            list(pool.map(self.complete, calls))
        finally:
            pool.shutdown(wait=False, cancel_futures=True)
        return [call for call in calls if call.slot]

    @contextlib.contextmanager
    def busy(self):
        """One caller keeps booking meanwhile."""
        has_ended = threading.Event()

        def book():
            while not has_ended.wait(0.02):
                self.attempt(self.new_booking())

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            caller = pool.submit(book)
            try:
                yield
            finally:
                has_ended.set()
            caller.result()

    # The feed

    def follow_feed(self):
        """Reads on from the saved position, as docs/integrate/feed.md says."""
        status, content = self.request("GET", f"/v1/changes?follow=false&after={self.feed_position}")
        if status == 410:
            status, content, self.feed_bookings = 200, self.get("/v1/checkpoint"), {}
        expect(status == 200, "the feed answers", f"{status} {content[:300]}")
        for event in map(json.loads, content.splitlines()):
            apply_event(self.feed_bookings, event)
            self.feed_position = event.get("id") or event.get("after") or self.feed_position


def apply_event(bookings, event):
    if event["type"] in ("reserved", "held", "confirmed"):
        bookings[event["booking"]] = (event["suite"], event["type"])
    elif event["type"] in ("cancelled", "hold_expired"):
        expect(bookings.pop(event["booking"], None), "the feed ends only bookings that it has shown", event)
