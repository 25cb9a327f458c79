"""A cluster with gateways, and the books that a site would keep from the feed."""
import http.client
import json
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/observability"), str(ROOT / "tests/oracle"), str(ROOT / "sdk/python")]
from observability_rig import PROGRAM, GatewayTest, free_port, wait_until  # noqa: E402,F401

import breakwater  # noqa: E402

SESSION_WINDOW = 256  # request numbers; core/sessions.hpp


class Books:
    """Who has which suite. It fails on any event that cannot follow from the earlier ones."""

    def __init__(self, events=()):
        self.suites, self.states = {}, {}
        for event in events:
            self.take(event)

    def take(self, event):
        kind, booking = event["type"], event.get("booking")
        suites = [(voyage, event["suite"]) for voyage in event["voyages"]] if booking else []
        if kind == "changed":
            assert all(self.suites.pop((voyage, event["from_suite"])) == booking for voyage in event["from_voyages"]), event
        if kind in ("reserved", "held", "changed", "prolonged", "confirmed"):
            assert all(self.suites.setdefault(suite, booking) == booking for suite in suites), event
            self.states[booking] = self.states[booking] if kind in ("changed", "prolonged") else kind
        elif kind in ("cancelled", "hold_expired") and event["suite"]:
            assert all(self.suites.pop(suite) == booking for suite in suites), event
        elif kind == "closed":
            self.suites = {key: other for key, other in self.suites.items() if key[0] != event["voyage"]}

    def occupied(self):
        return {suite: (booking, self.states[booking]) for suite, booking in self.suites.items()}


class ApiTest(GatewayTest):
    def open(self, voyage, suite_class, suites):
        self.run_words("book", "--as", "operator", "open", "--voyage", voyage, "--class", suite_class, "--suites", suites)

    @property
    def token(self):
        """The first gateway makes the file."""
        file = self.dir / "gateway-token"
        return file.read_text().strip() if file.exists() else ""

    def site(self, *urls, **more):
        return breakwater.Client(*(urls or [self.url]), token=self.token, **more)

    def connection(self, url=None):
        connection = http.client.HTTPConnection((url or self.url).removeprefix("http://"), timeout=120)
        self.addCleanup(connection.close)
        return connection

    def exchange(self, method, path, body=None, url=None, **headers):
        """A write carries the token, unless Authorization is None. In a header's name, _ stands for -."""
        headers = {"Authorization": None if method in ("GET", "HEAD") else f"Bearer {self.token}", **headers}
        headers = {name.replace("_", "-"): value for name, value in headers.items() if value is not None}
        connection = self.connection(url)
        connection.request(method, path, body if body is None or isinstance(body, str) else json.dumps(body), headers)
        self.response = connection.getresponse()
        self.slot = int(self.response.getheader("Breakwater-Slot"))
        data = self.response.read()
        connection.close()
        return self.response.status, data

    def call(self, status, method, path, body=None, **more):
        """An error is returned as its reason."""
        got, data = self.exchange(method, path, body, **more)
        self.assertEqual(got, status, data)
        self.assertEqual(self.response.getheader("Content-Type"), "application/json" if status < 400 else "application/problem+json")
        return json.loads(data) if status < 400 else json.loads(data)["reason"]

    def put(self, status, booking, url=None, key=None, **members):
        body = {**({} if "voyages" in members else {"voyage": "V"}), **({} if "suite" in members else {"class": members.pop("of", "C")}), **members}
        return self.call(status, "PUT", f"/v1/bookings/{booking}", body, url=url, Idempotency_Key=key)

    def read(self, status, path):
        return self.call(status, "GET", f"{path}?after={self.slot}")

    def events(self, path="/v1/changes?follow=false", **headers):
        status, data = self.exchange("GET", path, **headers)
        self.assertEqual(status, 200, data)
        *events, last = map(json.loads, data.splitlines())
        self.assertEqual(last["type"], "heartbeat")
        return events

    def changes(self, *words, **more):
        return [json.loads(line) for line in self.run_words("changes", "--json", *words, **more)[0].splitlines()]


class SharedCluster(ApiTest):
    """The cases of a class share the cluster and the gateways that prepare() starts. A case may start more processes."""

    @classmethod
    def setUpClass(cls):
        cls.shared = ApiTest()
        cls.shared.setUp()
        cls.addClassCleanup(cls.shared.doCleanups)
        cls.prepare(cls.shared)

    def setUp(self):
        self.tmp, self.dir, self.url, self.children = self.shared.tmp, self.shared.dir, self.shared.url, []
        self.addCleanup(self.end)

    def end(self):
        for child in self.children:
            child.kill()
            child.communicate()
