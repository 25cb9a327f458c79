"""Bookings are private by default: in a gateway's answers, in what it prints, and in files."""

import json
import os
import pathlib
import pty
import re
import stat

from gateway.api.case import SharedApiTest
from rig import ROOT, Gateway, get, run_program, wait_until

BOOKING = "order-4711"
NAMES = re.compile(rb"order-4711|desk-\d")
API = json.loads((ROOT / "gateway/api/openapi.json").read_text())
# The named exceptions. Every other route needs a token.
PUBLIC = {"/", "/healthz", "/readyz", "/metrics", "/openapi.json", "/receipt", "/v1/voyages", "/v1/voyages/V"}
TOKEN_READS = {f"/v1/bookings/{BOOKING}", "/v1/changes", "/v1/checkpoint", "/dashboard/events"}


def all_routes():
    """Yields the method, a path that names what exists, and the route's entry in openapi.json, if it has one."""
    for pattern, operations in API["paths"].items():
        path = pattern.format(booking=BOOKING, voyage="V", suite_class="C", suite="C-1")
        yield from ((method.upper(), path, operation) for method, operation in operations.items())
    yield from (("GET", path, None) for path in ("/", "/openapi.json", "/dashboard/events"))


def open_to_others(*paths):
    return [str(path) for path in paths if path.stat().st_mode & (stat.S_IRWXG | stat.S_IRWXO)]


class Privacy(SharedApiTest):
    @classmethod
    def prepare(cls):
        cls.addClassCleanup(os.umask, os.umask(0))
        cls.cluster.dir.mkdir(0o755)  # `init` would make it private
        cls.launch()
        cls.booked_in = cls.cluster.reserve(BOOKING)["sequence"]
        cls.gateway = Gateway(cls.cluster, "--operator", "operator")

    def setUp(self):
        super().setUp()
        self.slot = self.booked_in
        self.read(200, f"/v1/bookings/{BOOKING}")

    def ask(self, method, path, token):
        query = "?follow=false" if path == "/v1/changes" else ""
        return self.exchange(method, path + query, Authorization=token and f"Bearer {token}")

    def test_without_a_token_no_answer_names_a_booking_or_a_client(self):
        # Each of these comes first with the token, so that a cache would have the names.
        for path in ("/v1/voyages/V", "/receipt"):
            self.assertRegex(self.ask("GET", path, self.token)[1], NAMES)
        for token in (None, "0" * len(self.token)):
            for method, path, operation in all_routes():
                with self.subTest(method=method, path=path, token=token):
                    is_public = method == "GET" and path in PUBLIC
                    status, body = self.ask(method, path, token)
                    self.assertEqual(status, 200 if is_public else 401)
                    self.assertNotRegex(body + bytes(self.response.headers), NAMES)
                    if operation:
                        self.assertEqual(operation["security"] == [] or {} in operation["security"], is_public)
        self.assertNotRegex(self.ask("GET", "/metrics", None)[1], NAMES)  # now that it has counted all those
        self.assertEqual(self.ask("GET", "/v1/bookings/none", None), self.ask("GET", f"/v1/bookings/{BOOKING}", None))

    def test_without_a_token_a_voyage_shows_which_suites_are_free(self):
        taken, free = json.loads(self.ask("GET", "/v1/voyages/V", None)[1])["suites"][:2]
        self.assertEqual(taken, {"suite": "C-1", "class": "C", "state": "reserved"})
        self.assertEqual(free, {"suite": "C-2", "class": "C", "state": "free", "booking": None})
        self.assertEqual(self.call(200, "GET", "/v1/voyages/V")["suites"][0]["booking"], BOOKING)

    def test_the_dashboards_token_reads_and_never_writes(self):
        for method, path, _ in all_routes():
            with self.subTest(method=method, path=path):
                is_read = method == "GET" and path in PUBLIC | TOKEN_READS
                self.assertEqual(self.ask(method, path, self.gateway.dashboard_token)[0], 200 if is_read else 401)
        self.assertEqual(self.ask("GET", "/dashboard/events", self.token)[0], 200)

    def test_no_auth_opens_only_direct_reads(self):
        self.start_gateway("--no-auth")
        for path in ("/dashboard/events", f"/v1/bookings/{BOOKING}?after={self.booked_in}"):
            self.assertEqual([get(self.url + path, **more)[0] for more in ({}, {"Via": "1.1 a"})], [200, 401])
        self.assertEqual(
            [BOOKING in get(self.url + "/v1/voyages/V", **more)[1] for more in ({}, {"Via": "1.1 a"})], [True, False]
        )

    def test_only_a_terminal_gets_the_dashboards_token(self):
        file, token = self.cluster.dir / "dashboard-token", self.gateway.dashboard_token
        self.assertEqual((self.gateway.told["dashboard_token_file"], open_to_others(file)), (str(file), []))
        self.assertNotIn(token, json.dumps(self.gateway.told))

        log = self.cluster.begin("gateway", "--listen", "127.0.0.1:0").stdout
        self.assertRegex(log.readline(), r"^the dashboard is at http://[\d.:]+/$")
        self.assertRegex(log.readline(), f"#token=TOKEN .* {re.escape(str(file))}$")

        screen, terminal = (self.enterContext(open(end, "rb", 0)) for end in pty.openpty())
        self.cluster.begin("gateway", "--listen", "127.0.0.1:0", stdout=terminal)
        self.assertRegex(screen.readline().decode(), rf"^the dashboard is at http://[\d.:]+/#token={token}\s")

    def test_a_recording_is_private_and_needs_a_token(self):
        recording, page = self.cluster.tmp / "recording", self.cluster.tmp / "page.html"
        run_program("sim", "--seed", 3, "--commands", 5, "--trace", recording, check=True)
        self.cluster.run("gateway", "--play", recording, "--save", page)
        self.start_gateway("--play", recording)
        token_file = pathlib.Path(self.gateway.told["dashboard_token_file"])
        self.assertEqual(open_to_others(recording, page, token_file), [])
        self.assertEqual(get(self.url + "/dashboard/events")[0], 401)
        self.assertEqual(self.gateway.read("/dashboard/events")[0], 200)
        self.gateway.stop()
        self.assertFalse(token_file.exists())

    def test_a_token_file_is_judged_as_a_key_is(self):
        own = self.cluster.tmp / "token"
        own.write_text("0123456789abcdef")
        for file in (own, self.cluster.dir / "dashboard-token"):
            for mode in (0o604, 0o620):
                file.chmod(mode)
                error = self.cluster.run("gateway", "--listen", "127.0.0.1:0", "--token-file", own, expect=2).stderr
                self.assertEqual(error, f"breakwater: {file}: the token is open to others; run: chmod 600 {file}\n")
            file.chmod(0o640)
        own.chmod(0o660)  # as Kubernetes' fsGroup does
        self.start_gateway("--token-file", own)
        self.assertEqual(open_to_others(own), [])
        (self.cluster.dir / "dashboard-token").chmod(0o600)

    def test_each_file_with_a_booking_is_private_whatever_the_umask(self):
        tmp = self.cluster.tmp
        self.cluster.run("book", "--receipt", tmp / "receipt", "show", "--booking", BOOKING)
        self.cluster.run("store", "copy", "--id", 0, tmp / "copy")
        self.cluster.export(1)
        self.cluster.begin("changes", "--follow", "--to", f"sqlite:{tmp}/books")

        def files_with_the_booking():
            return [file for file in tmp.rglob("*") if file.is_file() and BOOKING.encode() in file.read_bytes()]

        wait_until(lambda: tmp / "books-wal" in files_with_the_booking(), "the tables have the booking")
        files = files_with_the_booking()
        self.assertLess({"receipt", "export-0", "events.sqlite-wal"}, {file.name for file in files})
        self.assertEqual(open_to_others(*files, *tmp.glob("books*"), *tmp.rglob("events.sqlite*")), [])

    def test_the_copies_of_an_earlier_release_become_private(self):
        followers, elsewhere = self.cluster.dir / "followers", self.cluster.tmp / "elsewhere"
        (unused := followers / "gateway-99").mkdir(0o755)
        for file in (unused / "lock", unused / "events.sqlite", elsewhere):
            file.touch(0o644)
        for path in (followers / "gateway-1", *followers.glob("gateway-1/events.sqlite*")):
            path.chmod(0o755 if path.is_dir() else 0o644)
        (unused / "link").symlink_to(elsewhere)

        self.start_gateway()
        self.assertEqual(open_to_others(*followers.glob("gateway-*"), *followers.rglob("events.sqlite*")), [])
        self.assertEqual(open_to_others(elsewhere), [str(elsewhere)])
