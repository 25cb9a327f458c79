"""How the gateway speaks HTTP (RFC 9110 and 9112), who may call it, and how it stops."""

import email.utils
import http.client
import io
import json
import os
import re
import signal
import socket

from gateway.api.one_gateway import BODY, IDS, OneGateway
from rig import TIMEOUT_S, wait_until

GOOD = "GET /healthz HTTP/1.1\r\nHost: localhost\r\n"


def chunked(*pieces, trailers=""):
    return "".join(f"{len(piece):X}\r\n{piece}\r\n" for piece in pieces) + f"0\r\n{trailers}\r\n"


class Http(OneGateway):
    def rest_of(self, caller):
        with caller.makefile("rb") as answers:
            return answers.read()

    def answers(self, raw):
        """The caller closes its half at once, and still gets every answer."""
        caller = self.connect(raw)
        caller.shutdown(socket.SHUT_WR)
        return self.rest_of(caller)

    def expect(self, cases):
        """A good request follows each case. Its answer shows that the connection was kept, and where the case ended."""
        for raw, statuses in cases:
            with self.subTest(raw[:200]):
                self.assertEqual(
                    [int(status) for status in re.findall(rb"HTTP/1.1 (\d+) ", self.answers(raw + GOOD + "\r\n"))],
                    statuses,
                )

    def test_a_body_is_understood_however_it_is_framed(self):
        longest = BODY.ljust(64 * 1024)
        self.expect(
            (raw, [201, 200])
            for raw in (
                self.put_header(f"content-LENGTH: {len(BODY)}") + BODY + "\r\n",
                self.put_header(f"Content-Length: {len(longest)}") + longest,
                self.put_header("Transfer-Encoding: chunked") + chunked(longest[:9], longest[9:]),
                self.put_header("TRANSFER-ENCODING: Chunked") + chunked(*BODY),
                self.put_header("Transfer-Encoding: chunked") + f'{len(BODY):04x};a=1;b="c"\r\n{BODY}\r\n0\r\n\r\n',
                self.put_header("Transfer-Encoding: chunked", "Trailer: Checksum")
                + chunked(BODY, trailers="Checksum: 1\r\n"),
                self.put_header(
                    f"Content-Length: {len(BODY)}", "Connection: Keep-Alive", "Expect: 100-continue", version="1.0"
                )
                + BODY,
                self.put_header(
                    f"Content-Length: {len(BODY)}",
                    "Connection: Upgrade, HTTP2-Settings",
                    "Upgrade: h2c",
                    "HTTP2-Settings: AA",
                )
                + BODY,
            )
        )
        caller = self.connect()
        for byte in self.put_header("Transfer-Encoding: chunked") + chunked(BODY[:5], BODY[5:], trailers="A: b\r\n"):
            caller.sendall(byte.encode())
            self.call(200, "GET", "/v1/voyages")  # so the gateway reads each byte by itself
        self.assertEqual(self.answer_on(caller).status, 201)

    def test_a_trailer_is_no_header_field(self):
        late = chunked(BODY, trailers="Breakwater-Deadline: 2001-01-01T00:00:00Z\r\n")
        self.expect([(self.put_header("Transfer-Encoding: chunked") + late, [201, 200])])

    def test_a_caller_that_expects_100_gets_it_or_the_refusal(self):
        for field, body in ((f"Content-Length: {len(BODY)}", BODY), ("Transfer-Encoding: chunked", chunked(BODY))):
            caller = self.connect(self.put_header(field, "Expect: 100-Continue"))
            self.assertEqual(caller.recv(100), b"HTTP/1.1 100 Continue\r\n\r\n")
            caller.sendall(body.encode())
            self.assertEqual(self.answer_on(caller).status, 201)
        self.assertEqual(
            self.connect(self.put_header("Content-Length: 65537", "Expect: 100-continue")).recv(12), b"HTTP/1.1 413"
        )

    def test_an_unclear_or_oversized_request_ends_the_connection(self):
        self.expect(
            (GOOD + fields + "\r\n\r\n" + body, [status])
            for fields, body, status in (
                ("A: b\nC: d", "", 400),
                ("A: b\r\n c", "", 400),
                ("A : b", "", 400),
                ("Host: localhost", "", 400),
                ("Content-Length: x", "", 400),
                ("Content-Length: 1\r\nContent-Length: 2", "ab", 400),
                ("Content-Length: 5\r\nTransfer-Encoding: chunked", chunked(), 400),
                ("Transfer-Encoding: chunked\r\nContent-Length: 5", chunked(), 400),
                ("Transfer-Encoding: gzip, chunked", chunked(), 501),
                ("Transfer-Encoding: chunked", "x\r\n", 400),
                ("Transfer-Encoding: chunked", chunked("a" * 64 * 1024, "a"), 413),
                ("Content-Length: 4000000", "a" * 4000000, 413),  # the caller reads only when it has sent all
                ("\r\n".join(["A: b"] * 128), "", 431),
            )
        )
        longest = (GOOD + "A: ").ljust(8192 - 4, "a")
        self.expect(
            [
                (longest + "\r\n\r\n", [200, 200]),
                (longest + "a\r\n\r\n", [431]),
                ("GET /" + "a" * 8192, [414]),
                ("junk\r\n\r\n", [400]),
                ("GET /healthz HTTP/1.1\r\n\r\n", [400]),
                (GOOD.replace("1.1", "2.0") + "\r\n", [505]),
                (self.put_header("Transfer-Encoding: chunked", version="1.0") + chunked(BODY), [400]),
            ]
        )

    def test_versions_targets_and_methods(self):
        self.expect(
            (f"{line}\r\n{fields}\r\n", statuses)
            for line, fields, statuses in (
                ("GET /v1/voyages HTTP/1.0", "", [200]),
                ("OPTIONS / HTTP/1.0", "", [200]),
                ("GET /healthz HTTP/1.0", "Connection: keep-alive\r\n", [200, 200]),
                ("GET /healthz HTTP/1.1", "hOST: localhost\r\nconnection: CLOSE\r\n", [200]),
                ("GET HTTP://LocalHost:1/v1/voyages?after=1 HTTP/1.1", "Host: evil.example\r\n", [200, 200]),
                ("GET http://evil.example/v1/voyages HTTP/1.1", "Host: localhost\r\n", [403, 200]),
                ("HEAD http://localhost HTTP/1.1", "Host: localhost\r\n", [200, 200]),
                ("GET healthz HTTP/1.1", "Host: localhost\r\n", [400]),
                ("OPTIONS * HTTP/1.1", "Host: localhost\r\n", [200, 200]),
                ("POST /healthz HTTP/1.1", "Host: localhost\r\n", [405, 200]),
                ("get /healthz HTTP/1.1", "Host: localhost\r\n", [405, 200]),
                ("GET /other HTTP/1.1", "Host: localhost\r\n", [404, 200]),
            )
        )
        self.assertIn(
            b"\r\nConnection: keep-alive\r\n", self.answers("GET /healthz HTTP/1.0\r\nConnection: keep-alive\r\n\r\n")
        )
        self.assertEqual(
            (self.exchange("OPTIONS", "/v1/parties"), self.response.getheader("Allow")), ((200, b""), "POST")
        )
        date = self.response.getheader("Date")
        self.assertEqual(email.utils.format_datetime(email.utils.parsedate_to_datetime(date), usegmt=True), date)

    def test_head_gets_the_header_of_get_and_no_body(self):
        for path in ("/v1/voyages", "/v1/voyages/V", "/v1/changes?follow=false", "/other"):
            self.exchange("GET", path)
            header, _, after = self.answers(
                f"HEAD {path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {self.token}\r\n\r\n{GOOD}\r\n"
            ).partition(b"\r\n\r\n")
            fields = http.client.parse_headers(io.BytesIO(header.partition(b"\r\n")[2]))
            for name in ("Content-Type", "Content-Length", "Transfer-Encoding"):
                self.assertEqual(fields[name], self.response.getheader(name), path)
            self.assertTrue(after.startswith(b"HTTP/1.1 200"), path)

    def test_the_form_of_a_stream_follows_the_request(self):
        header, _, body = self.answers(
            f"GET /v1/changes?follow=false HTTP/1.0\r\nAuthorization: Bearer {self.token}\r\n"
            "Connection: keep-alive\r\n\r\n"
        ).partition(b"\r\n\r\n")
        self.assertIn(b"Connection: close", header)
        self.assertEqual([json.loads(line)["type"] for line in body.splitlines()][-1], "heartbeat")
        for accept, is_sse in (
            ("Text/Event-Stream", True),
            ("text/html, text/event-stream ;q=0.5", True),
            ("*/*", False),
            ("text/event-stream;q=0.0, application/jsonl", False),
        ):
            self.exchange("GET", "/v1/changes?follow=false", Accept=accept)
            self.assertEqual(
                self.response.getheader("Content-Type"), "text/event-stream" if is_sse else "application/jsonl", accept
            )

    def test_a_foreign_page_is_refused_and_a_health_check_is_not(self):
        for headers, status in (
            ({"Host": "sITE.example:80"}, 200),
            ({"Host": "[::1]:80"}, 200),
            ({"Origin": self.url}, 200),
            ({"Host": "Site.example", "Origin": "https://site.example"}, 200),
            ({"Host": "evil.example", "Authorization": f"Bearer {self.token}"}, 200),
            ({"Host": "evil.example", "Authorization": "Bearer 0"}, 403),
            ({"Host": "evil"}, 403),
            ({"Host": "127.0.0.1.evil.example"}, 403),
            ({"Origin": "http://127.0.0.1:1"}, 403),
            ({"Origin": "null"}, 403),
            ({"Sec-Fetch-Site": "cross-site"}, 403),
            ({"Sec-Fetch-Site": "same-origin"}, 200),
        ):
            self.assertEqual(
                self.exchange("GET", "/v1/voyages", **{"Authorization": None, **headers})[0], status, headers
            )
        self.expect([("GET / HTTP/1.0\r\nHost: evil.example\r\n\r\n", [403])])
        self.assertIn(b"--name other.example", self.exchange("GET", "/", Host="other.example:80")[1])
        for path in ("/healthz", "/readyz"):
            self.assertEqual(self.exchange("GET", path, Host="other.example")[0], 200)

    def book(self, **headers):
        return self.exchange("PUT", f"/v1/bookings/{next(IDS)}", BODY, **{"Authorization": None, **headers})[0]

    def page_has_fault_token(self, **headers):
        return "token" in json.loads(re.search(rb'id="settings">(.*?)<', self.exchange("GET", "/", **headers)[1])[1])

    def test_writes_and_faults_need_a_token_by_default(self):
        self.start_gateway()
        self.assertEqual((self.cluster.dir / "gateway-token").stat().st_mode & 0o077, 0)
        for wrong in (
            None,
            "",
            "Bearer",
            self.token,
            f"Bearer {self.token}0",
            f"Basic {self.token}",
            f"Bearer {self.token.upper()}",
        ):
            self.assertEqual(
                (self.book(Authorization=wrong), self.response.getheader("WWW-Authenticate")), (401, "Bearer"), wrong
            )
        self.assertEqual(self.book(Authorization=f"bEARER  {self.token}"), 201)
        self.assertFalse(self.page_has_fault_token())

    def test_no_auth_trusts_only_direct_calls_on_loopback(self):
        for words, env in ((["--no-auth"], {}), ([], {"BREAKWATER_NO_AUTH": "1"})):
            self.start_gateway(*words, env=env)
            self.assertEqual((self.book(), self.page_has_fault_token()), (201, True))
            for field in ("Forwarded", "X-Forwarded-For", "x-forwarded-proto", "X-Real-IP", "Via", "True-Client-IP"):
                self.assertEqual(
                    (self.book(**{field: "a"}), self.page_has_fault_token(**{field: "a"})), (401, False), field
                )
            self.assertEqual(self.book(Via="1.1 a", Authorization=f"Bearer {self.token}"), 201)
            self.gateway.stop()
        for words in (["--listen", "0.0.0.0:0"], ["--token-file", self.cluster.tmp / "other-token"]):
            self.start_gateway(*words, env={"BREAKWATER_NO_AUTH": "1"})
            self.assertEqual(self.book(), 401)
            self.gateway.stop()
            self.assertIn("BREAKWATER_NO_AUTH", self.gateway.process.stderr.read())
        self.assertRegex(
            self.cluster.run("gateway", "--no-auth", "--listen", "0.0.0.0:0", expect=2).stderr, r"\A.*--no-auth.*\n\Z"
        )

    def test_a_read_only_directory_gets_one_line(self):
        cluster = self.cluster.tmp / "read-only"
        self.cluster.run("init", "--desks", 1, dir=cluster)
        cluster.chmod(0o500)
        self.addCleanup(cluster.chmod, 0o700)
        as_user = ["--bounding-set=-dac_override"] if os.geteuid() == 0 else []
        error = self.cluster.run(
            "gateway", "--listen", "127.0.0.1:0", prefix=["setpriv", *as_user], dir=cluster, expect=2
        ).stderr
        self.assertRegex(error, r"\A.*read-only, .*--token-file FILE\n\Z")

    def test_on_sigterm_it_answers_what_it_has_taken(self):
        self.start_gateway("--timeout", 60)
        self.assertEqual(self.book(Authorization=f"Bearer {self.token}"), 201)
        idle, silent = self.connect(GOOD + "\r\n"), self.connect()
        self.answer_on(idle).read()
        feed, long_list = (
            self.answer_on(self.connect(GOOD.replace("/healthz", path) + f"Authorization: Bearer {self.token}\r\n\r\n"))
            for path in ("/v1/changes", "/v1/voyages/V")
        )
        with self.cluster.paused(0, 1, 2, 3):
            writes = [self.connect(self.put_header(f"Content-Length: {len(BODY)}") + part) for part in (BODY, BODY[:5])]
            probe = self.connect(GOOD.replace("healthz", "readyz"))
            self.gateway.process.send_signal(signal.SIGTERM)
            wait_until(lambda: not self.is_listening(), "it takes no more connections")
            probe.sendall(b"\r\n")
            self.assertEqual(json.load(self.answer_on(probe))["reason"], "stopping")
            self.assertTrue(feed.read().endswith(b"}\n"))  # it would raise IncompleteRead without the last chunk
            self.assertEqual((idle.recv(1), silent.recv(1)), (b"", b""))
            writes[1].sendall(BODY[5:].encode())
        self.assertEqual(len(json.load(long_list)["suites"]), 5000)
        for response in map(self.answer_on, writes):
            self.assertEqual((response.status, response.getheader("Connection")), (201, "close"))
        self.assertEqual(self.gateway.process.wait(TIMEOUT_S), 0)

    def test_a_second_signal_ends_it_at_once(self):
        self.start_gateway("--timeout", 600)
        self.connect(GOOD.replace("/healthz", "/v1/voyages?after=1000000") + "\r\n")
        self.gateway.process.send_signal(signal.SIGINT)
        wait_until(lambda: not self.is_listening(), "it takes no more connections")
        self.gateway.process.send_signal(signal.SIGTERM)
        self.assertEqual(self.gateway.process.wait(TIMEOUT_S), 128 + signal.SIGTERM)
