"""Test cases that call a gateway."""

import http.client
import json
import socket

import breakwater
from rig import LONG_TIMERS, TIMEOUT_S, ClusterTest, Gateway, SharedClusterTest, wait_until

SESSION_WINDOW = 256  # request numbers; core/sessions/sessions.hpp


class Caller:
    """Calls go to the gateway that was started last, unless they name a `url`."""

    def start_gateway(self, *words, **how):
        self.gateway = Gateway(self.cluster, *words, **how)
        return self.gateway

    @property
    def url(self):
        return self.gateway.url

    @property
    def token(self):
        """The first gateway makes the file."""
        file = self.cluster.dir / "gateway-token"
        return file.read_text().strip() if file.exists() else ""

    @property
    def authorization(self):
        return {"Authorization": f"Bearer {self.token}"}

    def site(self, *urls, **more):
        return breakwater.Client(*(urls or [self.url]), token=self.token, **more)

    def connection(self, url=None):
        connection = http.client.HTTPConnection((url or self.url).removeprefix("http://"), timeout=TIMEOUT_S)
        self.addCleanup(connection.close)
        return connection

    def connect(self, raw="", url=None):
        """Returns a socket on which `raw` has been sent."""
        caller = self.enterContext(
            socket.create_connection(("127.0.0.1", int((url or self.url).rpartition(":")[2])), TIMEOUT_S)
        )
        caller.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        caller.sendall(raw.encode())
        return caller

    def exchange(self, method, path, body=None, url=None, **headers):
        """A request carries the token unless Authorization is None, or it is for a page, a probe or the metrics.

        In a header's name, _ stands for -.
        """
        is_free = method in ("GET", "HEAD") and not path.startswith("/v1/")
        headers = {**({} if is_free else self.authorization), **headers}
        headers = {name.replace("_", "-"): value for name, value in headers.items() if value is not None}
        connection = self.connection(url)
        connection.request(method, path, body if body is None or isinstance(body, str) else json.dumps(body), headers)
        self.response = connection.getresponse()
        self.slot = int(self.response.getheader("Breakwater-Slot"))
        data = self.response.read()
        connection.close()
        return self.response.status, data

    def call(self, status, method, path, body=None, **more):
        return self.decoded(status, *self.exchange(method, path, body, **more))

    def decoded(self, status, got, data):
        """An error is returned as its reason."""
        self.assertEqual(got, status, data)
        self.assertEqual(
            self.response.getheader("Content-Type"), "application/json" if status < 400 else "application/problem+json"
        )
        return json.loads(data) if status < 400 else json.loads(data)["reason"]

    def put(self, status, booking, url=None, key=None, **members):
        body = {
            **({} if "voyages" in members else {"voyage": "V"}),
            **({} if "suite" in members else {"class": members.pop("of", "C")}),
            **members,
        }
        return self.call(status, "PUT", f"/v1/bookings/{booking}", body, url=url, Idempotency_Key=key)

    def read(self, status, path):
        """Checks the first answer that is not an unexpected 503, so that a stale answer fails the test."""

        def answer():
            got, data = self.exchange("GET", path)
            return (got != 503 or status == 503) and (got, data)

        path += f"?after={self.slot}"
        return self.decoded(status, *wait_until(answer, "the gateway has caught up"))

    def events(self, path="/v1/changes?follow=false", **headers):
        status, data = self.exchange("GET", path, **headers)
        self.assertEqual(status, 200, data)
        *events, last = map(json.loads, data.splitlines())
        self.assertEqual(last["type"], "heartbeat")
        return events

    def changes(self, *words, **more):
        return [json.loads(line) for line in self.cluster.run("changes", "--json", *words, **more).stdout.splitlines()]


class ApiTest(Caller, ClusterTest):
    """Each case starts a cluster and gateways of its own."""


class SharedApiTest(Caller, SharedClusterTest):
    """The cases of a class share a cluster, and the gateway that prepare() puts into `gateway`.

    A case may start more.
    """

    @classmethod
    def launch(cls, *init):
        cls.cluster.launch(*init, timers=LONG_TIMERS)  # no case loses a primary, and some count slots
