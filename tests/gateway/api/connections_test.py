"""Callers that hold connections open: they are slow, or idle, or read nothing."""

import http.client
import pathlib
import re
import resource
import socket

from gateway.api.case import SharedApiTest
from rig import get, wait_until


def setUpModule():
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 32768), hard))


class Connections(SharedApiTest):
    """Each case starts a gateway of its own."""

    @classmethod
    def prepare(cls):
        cls.launch()

    def peak_mib(self):
        return (
            int(re.search(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{self.gateway.process.pid}/status").read_text())[1])
            / 1024
        )

    def unsent_by_caller(self):
        port = f":{self.gateway.port:04X}"
        rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()]
        return {row[2]: int(row[4].split(":")[0], 16) for row in rows if row[1].endswith(port)}

    def unsent_in_kernel(self):
        return self.unsent_by_caller().values()

    def test_slow_callers_are_dropped_leave_nothing_in_the_kernel_and_idle_ones_are_kept(self):
        """One case, because each part waits for the gateway's timeout of ten seconds."""
        self.start_gateway()
        pooled = self.connection()
        pooled.request("GET", "/healthz")
        pooled.getresponse().read()
        slow = [self.connect() for _ in range(200)]
        rests = (b"", b"Content-Length: 99\r\n\r\n{", b"Transfer-Encoding: chunked\r\n\r\n1\r\n{")
        for caller, rest in zip(slow, rests * 66, strict=False):  # the last two send nothing
            caller.sendall(b"PUT /v1/bookings/7 HTTP/1.1\r\nHost: localhost\r\n" + rest)
        half_closed = self.enterContext(socket.socket())
        half_closed.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1)
        half_closed.connect(("127.0.0.1", self.gateway.port))
        half_closed.sendall(b"GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n" * 80)
        half_closed.shutdown(socket.SHUT_WR)
        wait_until(lambda: sum(self.unsent_in_kernel()) > 1000, "responses wait")
        self.put(201, "beside-slow-callers")
        self.assertEqual({caller.recv(1) for caller in slow}, {b""})
        wait_until(lambda: sum(self.unsent_in_kernel()) == 0, "the responses are dropped")
        pooled.request("GET", "/healthz")
        self.assertEqual(pooled.getresponse().status, 200)

    def test_slow_readers_of_a_long_list_keep_nobody_from_reading(self):
        name = "x" * 58
        self.cluster.open("W", name, 10000)
        self.start_gateway()
        readers = []
        for number in range(45):  # each holds a copy of its own
            self.put(201, number)
            readers.append(self.connection())
            readers[-1].request("GET", f"/v1/voyages/W?after={self.slot}")
            readers[-1].response = readers[-1].getresponse()
            self.assertEqual(readers[-1].response.status, 200)
        self.assertEqual(len(self.read(200, "/v1/voyages/W")["suites"]), 10000)
        with self.assertRaises((http.client.IncompleteRead, ConnectionError)):
            readers[0].response.read()

    def test_ten_thousand_idle_streams_keep_nobody_out(self):
        if resource.getrlimit(resource.RLIMIT_NOFILE)[0] < 16384:
            self.skipTest("the limit on open files is below 16384 (ulimit -Hn)")
        self.start_gateway("--timeout", 60)
        self.put(201, "before")
        self.read(200, "/v1/bookings/before")
        streams, token = [], self.token.encode()
        for _ in range(50):
            streams += [self.connect() for _ in range(200)]
            for stream in streams[-200:]:
                stream.sendall(
                    b"GET /v1/changes?after=%d HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n"
                    b"Authorization: Bearer %s\r\n\r\n" % (self.slot, token)
                )
            self.assertEqual({stream.recv(12) for stream in streams[-200:]}, {b"HTTP/1.1 200"})
        self.put(201, "streamed")
        for stream in streams:
            text = b""
            while b'"booking":"streamed",' not in text:
                text += stream.recv(4096) or self.fail("a stream has ended")
        self.assertLess(self.peak_mib(), 150)
        self.gateway.stop()

    def test_streams_that_nobody_reads_take_little_memory(self):
        # Another case has made an event of 600 KB. With that, the gateway would end these streams for their memory.
        first = max(replica["executed"] for replica in self.cluster.ask("status")["replicas"])
        for number in range(30):  # their events have 2 MB
            self.cluster.open(f"long-{number}", "x" * 58, 1000)
        self.start_gateway("--timeout", 60)
        self.slot = max(replica["executed"] for replica in self.cluster.ask("status")["replicas"])
        self.read(200, "/v1/voyages")
        streams = [self.connect() for _ in range(200)]
        for stream in streams:
            stream.sendall(
                b"GET /v1/changes?after=%d HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\n\r\n"
                % (first, self.token.encode())
            )
        held = {}  # on a busy machine, the first stream times out before the last is held up

        def are_all_held_up():
            held.update({caller: unsent for caller, unsent in self.unsent_by_caller().items() if unsent > 0})
            return len(held) >= len(streams)

        wait_until(are_all_held_up, "all streams are held up")
        self.assertLess(max(held.values()), 160 << 10)
        self.assertLess(self.peak_mib(), 150)

    def test_callers_that_read_nothing_take_little_memory(self):
        self.start_gateway("--timeout", 60)
        callers = [self.connect() for _ in range(1000)]
        for caller in callers:  # /readyz answers all at once, and then each wants the page
            caller.sendall(
                b"GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n" + b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n" * 40
            )
        for _ in range(3):  # each is answered after theirs
            self.assertEqual(get(self.url + "/readyz")[0], 200)
        self.assertLess(self.peak_mib(), 100)
        self.assertLess(sum(self.unsent_in_kernel()), 128 << 20)

    def test_callers_that_wait_for_the_group_take_neither_all_places_nor_all_files(self):
        self.start_gateway("--timeout", 60, prefix=["prlimit", "--nofile=1024:1024"])
        for _ in range(1100):
            self.connect().sendall(b"GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n" * 200)
        newcomer = self.connect()
        for _ in range(20):
            self.connect()
        newcomer.sendall(b"GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n")
        self.assertEqual(newcomer.recv(12), b"HTTP/1.1 200")

    def test_streams_without_a_token_yield_to_the_feed_and_a_low_limit_is_reported(self):
        self.cluster.open("X", "C", 3000)
        self.start_gateway(prefix=["prlimit", "--nofile=1024:1024"])
        self.assertIn("raise ulimit -n", self.gateway.process.stderr.readline())
        self.assertIn("few_files", [warning["cause"] for warning in self.cluster.ask("doctor")["warnings"]])
        wait_until(lambda: self.exchange("GET", "/v1/voyages/X")[0] == 200, "the gateway has the voyage")
        statuses = set()
        while b"HTTP/1.1 503" not in statuses:
            stranger = self.enterContext(socket.socket())
            stranger.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
            stranger.connect(("127.0.0.1", self.gateway.port))
            stranger.sendall(b"GET /v1/voyages/X HTTP/1.1\r\nHost: localhost\r\n\r\n")
            statuses.add(stranger.recv(12))
        self.assertEqual(self.exchange("GET", "/v1/changes?follow=false")[0], 200)

    def test_idle_connections_keep_nobody_out_and_many_callers_share_one_command(self):
        self.start_gateway("--timeout", 60)
        idle = [self.connect() for _ in range(1200)]
        self.assertEqual(idle[0].recv(1), b"")
        before = self.cluster.ask("status", "--wait")["replicas"][0]["executed"]
        callers = [self.connect() for _ in range(200)]
        for caller in callers:
            caller.sendall(b"GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n")
        self.assertEqual({caller.recv(12) for caller in callers}, {b"HTTP/1.1 200"})
        self.assertLess(self.cluster.replicas()[0]["executed"] - before, len(callers) / 4)
        self.gateway.stop()
