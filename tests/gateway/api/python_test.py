"""The Python library against scripted gateways and a real one, and its types."""

import copy
import datetime
import http.server
import importlib.util
import json
import pathlib
import pickle
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import unittest.mock
import zipfile

import breakwater
from gateway.api.case import ApiTest
from rig import ROOT, free_port, full_tier, needs

BOOKING = {
    "booking": "1",
    "voyage": "V",
    "voyages": ["V"],
    "class": "C",
    "suite": "C-1",
    "state": "confirmed",
    "owner": "desk-1",
}
REASONS = {
    400: "malformed",
    401: "no_token",
    409: "sold_out",
    410: "call_too_old",
    412: "deadline_passed",
    503: "no_quorum",
    504: "unknown",
}

USER_PROGRAM = """
import breakwater
site = breakwater.Client("http://localhost:8080", token="secret")
try:
    booking: breakwater.Booking = site.reserve("a", ["V1", "V2"], suite_class="C", hold_s=60)
    names: list[str] = [site.prolong(booking.id, 90).voyage, *(event["id"] for event in site.changes())]
except breakwater.Unknown as unknown:
    site.reserve(1, "V1", suite="C-1", idempotency_key=unknown.idempotency_key)
except breakwater.Stale as stale:
    print(stale.age_s + 1, stale.result)
except breakwater.Refused as refusal:
    print(refusal.reason.upper())
site.confirm(None)  # type: ignore[arg-type]
"""


class Gateway(http.server.BaseHTTPRequestHandler):
    """Answers with the server's next status, and repeats the last. 502 is a proxy's own answer, and 0 is none."""

    def do_POST(self):
        server = self.server
        server.attempts.append(
            (self.path.split("/")[1], self.headers["Idempotency-Key"], self.headers["Breakwater-Deadline"])
        )
        status = server.statuses.pop(0) if len(server.statuses) > 1 else server.statuses[0]
        if status == "503, then 412":
            status = (
                412
                if time.time() > datetime.datetime.fromisoformat(self.headers["Breakwater-Deadline"]).timestamp()
                else 503
            )
        if status:
            self.send_response_only(status)
            if status != 502:
                self.send_header("Breakwater-Slot", "7")
            self.end_headers()
            self.wfile.write(
                json.dumps(BOOKING if status == 200 else {"reason": REASONS.get(status), "detail": ""}).encode()
            )

    def do_GET(self):
        """It is ready at slot 5, and never reaches the slot of the write."""
        is_behind = self.path.endswith("after=7")
        self.send_response_only(503 if is_behind else 200)
        self.send_header("Breakwater-Slot", "5")
        self.end_headers()
        self.wfile.write(json.dumps({"reason": "behind"} if is_behind else BOOKING).encode())


class AgedGateway(http.server.BaseHTTPRequestHandler):
    """The path begins with the age of its copy, or with 0. An older copy has fewer slots. It has only the booking 1."""

    def do_GET(self):
        age, _, path = self.path[1:].partition("?")[0].partition("/")
        slot = 100 - int(age)
        body = {
            "v1/bookings/1": BOOKING,
            "v1/voyages": {"voyages": [{"voyage": "V"}]},
            "v1/changes": {"type": "heartbeat", "slot": slot, "after": str(slot), "connected": True},
        }.get(path)
        self.send_response_only(200 if body else 404)
        self.send_header("Breakwater-Slot", str(slot))
        if age != "0":
            self.send_header("Age", age)
        self.end_headers()
        self.wfile.write(json.dumps(body or {"reason": "unknown_booking", "detail": ""}).encode() + b"\n")


class StaleReads(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), AgedGateway))
        threading.Thread(target=self.server.serve_forever, args=[0.01]).start()
        self.addCleanup(self.server.shutdown)

    def site(self, *ages):
        return breakwater.Client(*(f"http://127.0.0.1:{self.server.server_port}/{age}" for age in ages))

    def test_a_stale_read_raises_with_the_newest_result(self):
        for read, result in (
            (lambda site: site.booking(1), self.site(0).booking(1)),
            (lambda site: site.booking(2), None),
            (lambda site: site.voyages(), [{"voyage": "V"}]),
            (lambda site: site.voyage("W"), None),
            (lambda site: list(site.changes(follow=False)), None),
        ):
            with self.assertRaises(breakwater.Stale) as caught:
                read(self.site(30, 8, 20))
            self.assertEqual((caught.exception.age_s, caught.exception.result), (8, result))

    def test_a_gateway_with_a_confirmed_copy_answers_in_its_place(self):
        self.assertEqual(self.site(30, 0).booking(1).suite, "C-1")
        self.assertIsNone(self.site(30, 0).booking(2))
        self.assertEqual(list(self.site(30, 0).changes(follow=False)), [])


class Python(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Gateway))
        threading.Thread(target=self.server.serve_forever, args=[0.01]).start()
        self.addCleanup(self.server.shutdown)
        # The library's clocks advance only by its pauses, so a call of a minute takes no time.
        self.now = time.time()
        self.enterContext(
            unittest.mock.patch.multiple(time, time=lambda: self.now, monotonic=lambda: self.now, sleep=self.sleep)
        )

    def sleep(self, seconds):
        self.now += seconds

    def confirm(self, statuses, key=None, timeout_s=5):
        self.server.statuses, self.server.attempts = list(statuses), []
        urls = (f"http://127.0.0.1:{self.server.server_port}/{name}" for name in "ab")
        try:
            return breakwater.Client(*urls, timeout_s=timeout_s).confirm(1, idempotency_key=key)
        except breakwater.Error as error:
            return error

    def test_it_reports_failure_only_if_no_attempt_can_have_executed(self):
        for outcome, statuses, key in (
            (breakwater.Booking, [504, 503, 0, 502, 401, 200], None),
            (breakwater.Refused, [504, 409], None),
            (breakwater.Refused, [401], None),
            (breakwater.Unknown, [503], None),
            (breakwater.NotSent, ["503, then 412"], None),
            (breakwater.NotSent, [504, "503, then 412"], None),
            *((breakwater.Unknown, [first, then], None) for first in (504, 502, 0) for then in (503, 401, 400)),
            (breakwater.Unknown, [503], "mine"),
            (breakwater.Unknown, [401], "mine"),
            (breakwater.Refused, [400], "mine"),
            (breakwater.Booking, [200], 'a "b"'),
        ):
            with self.subTest(statuses=statuses, key=key):
                got = self.confirm(statuses, key)
                self.assertIsInstance(got, outcome)
                gateways, keys, deadlines = zip(*self.server.attempts, strict=True)
                self.assertEqual(gateways, tuple("ab" * len(gateways))[: len(gateways)])
                self.assertEqual((set(keys), len(set(deadlines))), ({json.dumps(key or got.idempotency_key)}, 1))
        self.assertNotEqual(self.confirm([200]).idempotency_key, self.confirm([200]).idempotency_key)

    def test_an_answer_may_take_more_than_a_gateways_first_share(self):
        connect, latency_s = socket.create_connection, 12

        def connect_slowly(address, timeout_s, *more):
            self.sleep(min(timeout_s, latency_s))
            if timeout_s < latency_s:
                raise TimeoutError
            return connect(address, timeout_s, *more)

        self.enterContext(unittest.mock.patch("socket.create_connection", connect_slowly))
        self.server.statuses, self.server.attempts = [200], []
        for call in (breakwater.Client.confirm, breakwater.Client.booking):
            call(breakwater.Client(*[f"http://127.0.0.1:{self.server.server_port}"] * 2, timeout_s=30), 1)

    def test_frozen_gateways_leave_time_for_the_last_one(self):
        connect, frozen_port = socket.create_connection, 1

        def connect_or_hang(address, timeout_s, *more):
            if address[1] != frozen_port:
                return connect(address, timeout_s, *more)
            self.sleep(timeout_s)
            raise TimeoutError

        self.enterContext(unittest.mock.patch("socket.create_connection", connect_or_hang))
        self.server.statuses, self.server.attempts = [200], []
        for frozen in (1, 3):
            urls = [f"http://127.0.0.1:{port}" for port in [frozen_port] * frozen + [self.server.server_port]]
            for call in (breakwater.Client.confirm, breakwater.Client.booking):
                began = self.now
                call(breakwater.Client(*urls, timeout_s=30), 1)
                self.assertLess(self.now - began, 15)

        frozen_url, overloaded_url = (f"http://127.0.0.1:{port}" for port in (frozen_port, self.server.server_port))
        self.server.statuses, self.server.attempts, began = [503, 503, 503, 200], [], self.now
        breakwater.Client(frozen_url, overloaded_url, timeout_s=30).confirm(1)
        self.assertLess(self.now - began, 15)

        began = self.now
        with self.assertRaises(breakwater.NotSent):
            breakwater.Client(frozen_url, timeout_s=30).booking(1)
        self.assertLess(self.now - began, 31)

    def test_a_read_waits_for_the_last_write_unless_a_restore_has_undone_it(self):
        self.server.statuses, self.server.attempts = [200], []
        site = breakwater.Client(f"http://127.0.0.1:{self.server.server_port}", timeout_s=3)
        site.confirm(1)
        self.assertRaises(breakwater.NotSent, site.booking, 1)
        self.sleep(10)
        self.assertEqual(site.booking(1).suite, "C-1")

    def test_it_does_not_rely_on_a_key_beyond_the_window(self):
        self.confirm([200], timeout_s=3600)
        self.assertLess(datetime.datetime.fromisoformat(self.server.attempts[0][2]).timestamp(), self.now + 900)
        self.assertIsInstance(self.confirm([504, 410]), breakwater.Unknown)
        self.assertIsInstance(self.confirm([410], "mine"), breakwater.Unknown)


class Values(unittest.TestCase):
    def test_each_error_and_a_booking_survive_pickle_and_copy(self):
        problem = {"reason": "no_single_suite", "detail": "it needs two", "split": [{"suite": "C-1"}]}
        booking = breakwater.Booking("1", ("V",), "C", "C-1", "held", "desk-1", None, None, "key")
        errors = [
            breakwater.Error("any"),
            breakwater.Refused(problem),
            breakwater.NotSent("no gateway"),
            breakwater.Stale("old", 7, booking),
            breakwater.Unknown("no answer"),
        ]
        public = {kind for kind in vars(breakwater).values() if isinstance(kind, type) and issubclass(kind, Exception)}
        self.assertEqual(set(map(type, errors)), public)
        for error in errors:
            error.idempotency_key = "key"
            error.add_note("while booking")
        for value in booking, *errors:
            for twin in pickle.loads(pickle.dumps(value)), copy.deepcopy(value):
                self.assertEqual((type(twin), str(twin), vars(twin)), (type(value), str(value), vars(value)))

    def test_a_bad_address_or_token_is_a_value_error_at_once(self):
        hosts = "", ":80", "a:x", "a:0", "a:65536", "me:secret@a", "a b", "a..b", "[::1", "a/b c", "a/\u00e4", "a\x7f"
        for address in "localhost:8080", *(f"http://{host}" for host in hosts):
            with self.subTest(address), self.assertRaises(ValueError) as raised:
                breakwater.Client("http://127.0.0.1", address)
            self.assertNotIn("secret", str(raised.exception))
        for token in "a\nb", "\u20ac":
            self.assertRaises(ValueError, breakwater.Client, token=token)
        breakwater.Client("https://[::1]:8443/b%C3%BCro/", "http://h\u00e4fen.test ", "http://a/#token=1", token="a\n")


class SourcePackage(unittest.TestCase):
    def build(self, hook, source, into):
        script = f"import build_backend, sys; print(build_backend.{hook}(sys.argv[1]))"
        return into / subprocess.check_output([sys.executable, "-BEc", script, into], cwd=source, text=True).strip()

    def test_it_builds_the_same_wheel_as_the_checkout(self):
        def files_of_wheel(source):
            with zipfile.ZipFile(self.build("build_wheel", source, scratch)) as wheel:
                return {name: wheel.read(name) for name in wheel.namelist()}

        scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        sdist = self.build("build_sdist", ROOT / "sdk/python", scratch)
        subprocess.run(["tar", "-xf", sdist], cwd=scratch, check=True)
        unpacked = scratch / sdist.name.removesuffix(".tar.gz")
        files = files_of_wheel(unpacked)
        self.assertEqual(files, files_of_wheel(ROOT / "sdk/python"))
        self.assertEqual((unpacked / "PKG-INFO").read_bytes(), files[f"{unpacked.name}.dist-info/METADATA"])


class Installed(ApiTest):
    def python(self, *words):
        return self.cluster.finish(
            self.cluster.spawn(sys.executable, "-E", *words)
        ).stdout  # -E: without the PYTHONPATH of the tests

    @full_tier
    @unittest.skipUnless(importlib.util.find_spec("pip"), "pip is not installed")
    def test_pip_installs_the_python_library(self):
        self.python(
            "-B", "-m", "pip", "install", "--no-index", "--target", self.cluster.tmp / "site", ROOT / "sdk/python"
        )
        self.assertTrue((self.cluster.tmp / "site/breakwater/py.typed").exists())
        self.cluster.launch()
        self.start_gateway()
        script = (
            f"import sys; sys.path.insert(0, '{self.cluster.tmp / 'site'}'); import breakwater, json\n"
            f"site = breakwater.Client('http://127.0.0.1:{free_port()}', '{self.url}', token='{self.token}')\n"
            "site.reserve(1, 'V', suite_class='C', hold_s=600); site.prolong(1, 900)\n"
            "site.change(1, suite='C-9'); site.confirm(1); site.cancel(2)\n"
            "print(json.dumps([site.booking(1).suite, [event['type'] for event in site.changes(follow=False)]]))"
        )
        self.assertEqual(
            json.loads(self.python("-c", script)), ["C-9", ["opened", "held", "prolonged", "changed", "confirmed"]]
        )
        with self.assertRaises(breakwater.NotSent):
            breakwater.Client(f"http://127.0.0.1:{free_port()}", timeout_s=0.2).confirm(1)
        self.gateway.process.send_signal(signal.SIGSTOP)
        with self.assertRaises(breakwater.Unknown):
            self.site(timeout_s=0.2).cancel(1)
        self.gateway.process.send_signal(signal.SIGCONT)
        parties = [
            self.site().reserve_party(["a", 2], ["V"], suite_class="C", idempotency_key="party") for _ in range(2)
        ]
        self.assertEqual([[one.id for one in party] for party in parties], [["a", "2"]] * 2)
        self.assertEqual(
            self.site().confirm(1).owner, "desk-1"
        )  # the attempts that waited in the gateway came too late


class Types(unittest.TestCase):
    @needs("mypy")
    def test_the_library_and_a_program_that_uses_it_pass_mypy_strict(self):
        with tempfile.TemporaryDirectory() as tmp:
            pathlib.Path(tmp, "user.py").write_text(USER_PROGRAM)
            done = subprocess.run(
                ["mypy", "--strict", "--cache-dir=/dev/null", ROOT / "sdk/python", "user.py"],
                cwd=tmp,
                capture_output=True,
                text=True,
            )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
