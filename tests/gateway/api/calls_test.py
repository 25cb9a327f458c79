"""What a caller is told stays true: idempotency keys, deadlines, owners, and requests that would be misunderstood."""

import datetime
import itertools
import json
import signal
import sys

import breakwater
from gateway.api.case import ApiTest, SharedApiTest
from rig import Gateway, for_each_engine, full_tier, wait_until

PAST, FUTURE = "2001-01-01T00:00:00Z", "2201-01-01T00:00:00Z"
ANY = {"voyage": "V", "class": "C"}


class TwoGateways(SharedApiTest):
    """The cases of a class share a cluster and two gateways of desk-1. Each case has voyages and ids of its own."""

    @classmethod
    def prepare(cls):
        cls.launch()
        cls.other_gateway, cls.gateway = (
            Gateway(cls.cluster, "--operator", "operator", "--timeout", 60) for _ in range(2)
        )
        cls.other = cls.other_gateway.url

    def offer(self, suites, *voyages):
        for voyage in voyages:
            self.call(201, "PUT", f"/v1/voyages/{voyage}/classes/C", {"suites": suites})

    def attempt(self, key, method, path, body=None, **more):
        status, data = self.exchange(method, path, body, Idempotency_Key=key, **more)
        return status, data, self.response.getheader("Idempotent-Replayed")


@for_each_engine
class LateAttempts(TwoGateways):
    def test_a_late_attempt_gets_the_outcome_of_its_retry_and_changes_nothing(self):
        self.offer(1, "cancelled", "sold-out", "no-key")
        self.offer(2, "moved")
        self.put(201, "first", voyage="sold-out")
        for booking in ("stays", "leaves"):
            self.put(201, booking, voyage="moved")
        calls = [
            ("a", "PUT", "/v1/bookings/a", {"voyage": "cancelled", "class": "C"}),
            ("b", "PUT", "/v1/bookings/b", {"voyage": "sold-out", "class": "C"}),
            ("c", "POST", "/v1/bookings/stays/change", {"suite": "C-2"}),
            (None, "PUT", "/v1/bookings/d", {"voyage": "no-key", "class": "C"}),
        ]
        self.other_gateway.process.send_signal(signal.SIGSTOP)
        try:
            late = [self.connection(self.other) for _ in calls]
            for connection, (key, method, path, body) in zip(late, calls, strict=True):
                connection.request(
                    method,
                    path,
                    json.dumps(body),
                    {"Authorization": f"Bearer {self.token}", **({"Idempotency-Key": key} if key else {})},
                )
            told = [self.attempt(*call)[:2] for call in calls]
            self.assertEqual([status for status, _ in told], [201, 409, 409, 201])
            for booking in ("a", "first", "leaves", "d"):
                self.call(200, "DELETE", f"/v1/bookings/{booking}")
        finally:
            self.other_gateway.process.send_signal(signal.SIGCONT)
        *with_key, (status, without_key) = [
            (response.status, response.read()) for response in (one.getresponse() for one in late)
        ]
        self.assertEqual(with_key, told[:3])
        self.assertEqual((status, json.loads(without_key)["reason"]), (409, "booking_cancelled"))
        self.assertEqual(self.call(200, "POST", "/v1/bookings/stays/confirm")["suite"], "C-1")
        for booking in "abd":
            self.read(404, f"/v1/bookings/{booking}")
        self.put(201, "d", voyage="no-key", key="a-new-body")


class Requests(TwoGateways):
    def test_every_write_gets_its_first_answer_again_at_another_gateway(self):
        body, voyage = {"voyage": "R", "class": "C"}, "/v1/voyages/R"
        writes = [
            (404, "PUT", "/v1/bookings/r1", body),
            (201, "PUT", voyage + "/classes/C", {"suites": 2}),
            (200, "PUT", voyage + "/classes/C", {"suites": 4}),
            (409, "PUT", voyage + "/classes/C", {"suites": 3}),
            (201, "PUT", "/v1/bookings/r1", {**body, "hold_s": 600}),
            (200, "PUT", "/v1/bookings/r1", {**body, "hold_s": 600}),
            (200, "POST", "/v1/bookings/r1/prolong", {"hold_s": 900}),
            (200, "POST", "/v1/bookings/r1/change", {"suite": "C-2"}),
            (200, "POST", "/v1/bookings/r1/confirm", None),
            (201, "POST", "/v1/parties", {**body, "bookings": ["r2", "r3"]}),
            (200, "POST", voyage + "/suites/C-4/close", None),
            (201, "PUT", "/v1/bookings/r4", {**body, "wait": True}),
            (200, "POST", voyage + "/suites/C-4/reopen", None),
            (200, "DELETE", "/v1/bookings/r1", None),
            (200, "POST", voyage + "/close", {"voyage": "R"}),
        ]
        told = [self.attempt(f"r-{number}", *write) for number, (_, *write) in enumerate(writes)]
        self.assertEqual([(status, replayed) for status, _, replayed in told], [(write[0], None) for write in writes])
        for number, (_, *write) in enumerate(writes):
            with self.subTest(write):
                self.assertEqual(self.attempt(f'"r-{number}"', *write, url=self.other), (*told[number][:2], "true"))
                self.assertEqual(
                    self.call(422, *write, Idempotency_Key=f"r-{(number + 2) % len(writes)}"), "idempotency_key_reused"
                )
                self.assertEqual(self.call(412, *write, Breakwater_Deadline=PAST), "deadline_passed")
                self.assertEqual(self.call(412, *write, If_Match='"x"'), "precondition_failed")
                self.call(400, write[0], write[1] + "?dry_run=true", write[2])
                self.call(400, *write[:2], {**(write[2] or {}), "if_suite": "C-1"})

    def test_a_write_that_takes_several_calls_is_counted_once(self):
        executed = 'gateway_writes_total{outcome="executed"}'
        before = self.gateway.metrics()[executed]
        self.call(201, "PUT", "/v1/voyages/counted/classes/C", {"suites": 1}, Idempotency_Key="counted")
        self.assertEqual(self.gateway.metrics()[executed], before + 1)

    def test_a_stay_that_needs_a_change_of_suite_is_told_how_it_fits(self):
        self.offer(2, "n1", "n2", "n3")
        for night, suite in (("n1", "C-1"), ("n3", "C-2")):
            self.call(201, "PUT", f"/v1/bookings/{night}", {"voyage": night, "suite": suite})
        split = [
            {"booking": "stay", "suite": "C-2", "voyages": ["n1", "n2"]},
            {"booking": "stay", "suite": "C-1", "voyages": ["n3"]},
        ]
        with self.assertRaises(breakwater.Refused) as refused:
            breakwater.Client(self.other, token=self.token).reserve("stay", ["n1", "n2", "n3"], suite_class="C")
        self.assertEqual(
            (refused.exception.problem["status"], refused.exception.reason, refused.exception.split),
            (409, "no_single_suite", split),
        )
        book = "book", "reserve", "--voyage", "n1,n2,n3", "--class", "C", "--booking", "stay"
        self.assertEqual(self.cluster.ask(*book, expect=1)["split"], split)
        self.assertIn("booking stay: suite C-2 on n1,n2\n", self.cluster.run(*book, expect=1).stdout)

    def test_a_key_is_quoted_or_bare(self):
        confirm = "POST", "/v1/bookings/nobody/confirm"
        for first, same in (("k" * 255, f'"{"k" * 255}"'), ("0a+/=", '"0a+/="'), (r'"a, \"b\" \\"',) * 2):
            self.assertEqual(
                [self.attempt(key, *confirm)[::2] for key in (first, same)], [(404, None), (404, "true")], first
            )
        for key in ("", '""', '"', "k" * 256, "a b", "a, b", '"a", "b"', '"a', r'"a\"', r'"\n"', '"a";b', "\xe9"):
            self.assertEqual(self.attempt(key, *confirm)[0], 400, key)

    def test_a_deadline_is_any_time_of_rfc_3339(self):
        def from_now(hours, offset_hours):
            return (
                datetime.datetime.now(datetime.timezone(datetime.timedelta(hours=offset_hours)))
                + datetime.timedelta(hours=hours)
            ).isoformat()

        confirm = "POST", "/v1/bookings/nobody/confirm"
        for status, deadlines in (
            (
                404,
                [
                    from_now(0.2, -9.5),
                    "9999-12-31T23:59:59-23:59",
                    "2400-02-29t00:00:00.123456789012z",
                    "2200-12-31T23:59:60.5Z",
                ],
            ),
            (
                412,
                [from_now(-0.2, 9.5), "0000-01-01T00:00:00+23:59", "1970-01-01T00:00:00Z", "1600-01-01T00:00:00-00:00"],
            ),
            (
                400,
                [
                    "",
                    "60",
                    "2200-01-01",
                    "2200-01-01T00:00:00",
                    "2200-02-29T00:00:00Z",
                    "2200-01-01T24:00:00Z",
                    "2200-01-01T00:00:00.Z",
                    "2200-01-01T00:00:00.5",
                    "2200-01-01T00:00:00+24:00",
                    "2200-01-01T00:00:00+0100",
                    f"{FUTURE}, {FUTURE}",
                ],
            ),
        ):
            for deadline in deadlines:
                self.assertEqual(self.exchange(*confirm, Breakwater_Deadline=deadline)[0], status, deadline)
        self.assertEqual(
            self.call(400, *confirm, Idempotency_Key="far", Breakwater_Deadline=from_now(1, 0)), "deadline_too_far"
        )
        soon = from_now(0.2, 0)
        for key, status, deadlines in (("too-late", 412, (PAST, soon)), ("in-time", 201, (soon, PAST))):
            for deadline in deadlines:  # the first outcome counts
                self.call(status, "PUT", f"/v1/bookings/{key}", ANY, Idempotency_Key=key, Breakwater_Deadline=deadline)
        self.read(404, "/v1/bookings/too-late")

    def test_only_the_same_booking_gets_200(self):
        self.offer(2, "H1", "H2")
        held = self.put(201, "h", voyages=["H1", "H2"], hold_s=600)
        self.assertEqual((held["voyage"], held["voyages"], held["suite"]), ("H1", ["H1", "H2"], "C-1"))
        self.assertEqual(self.put(200, "h", voyages=["H2", "H1"], hold_s=600)["hold_expires"], held["hold_expires"])
        for other in ({"hold_s": 900}, {}, {"hold_s": 600, "voyages": ["H1"]}, {"hold_s": 600, "suite": "C-2"}):
            self.assertEqual(self.put(409, "h", **{"voyages": ["H1", "H2"], **other}), "booking_exists")
        self.assertGreater(
            self.call(200, "POST", "/v1/bookings/h/prolong", {"hold_s": 900})["hold_expires"], held["hold_expires"]
        )
        self.assertEqual(self.call(409, "POST", "/v1/bookings/h/prolong", {"hold_s": 60}), "hold_is_longer")
        self.assertNotIn("hold_expires", self.call(200, "POST", "/v1/bookings/h/confirm", {}))
        self.assertEqual(self.call(409, "POST", "/v1/bookings/h/prolong", {"hold_s": 900}), "not_held")
        self.assertEqual(
            self.call(200, "POST", "/v1/bookings/h/change", {"voyages": ["H2"], "class": "C"})["voyages"], ["H2"]
        )
        party = {"voyages": ["H1", "H2"], "class": "C", "bookings": ["h1", "h2"]}
        self.assertEqual(self.call(409, "POST", "/v1/parties", party), "sold_out")
        self.assertEqual(
            self.call(201, "POST", "/v1/parties", {**party, "bookings": [7e15]})["bookings"][0]["booking"],
            "7000000000000000",
        )

    def test_a_booking_belongs_to_the_client_that_made_it(self):
        big = str(2**53 + 1)
        self.assertEqual(self.put(201, big)["booking"], big)
        self.assertEqual(self.exchange("GET", f"/v1/bookings/{big}/receipt")[0], 200)
        for method in "GET", "HEAD":
            self.assertEqual(self.exchange(method, f"/v1/bookings/{big}/receipt", Authorization=None)[0], 401)
        self.cluster.ask("client", "add", "newer", "--role", "desk")  # than the first gateways
        self.start_gateway("--as", "newer")
        self.assertEqual(self.put(409, big), "booking_exists")
        self.assertEqual(self.read(200, f"/v1/bookings/{big}")["owner"], "desk-1")
        self.assertEqual(self.read(404, f"/v1/bookings/{big}/receipt"), "not_permitted")
        self.assertEqual(self.call(403, "DELETE", f"/v1/bookings/{big}"), "not_permitted")
        self.assertEqual(self.put(201, "theirs")["owner"], "newer")
        self.call(403, "POST", "/v1/bookings/theirs/confirm", url=self.other)
        status, data, _ = self.attempt("cancel-theirs", "DELETE", "/v1/bookings/theirs", url=self.other)
        self.assertEqual((status, json.loads(data)["owner"]), (200, "newer"))
        self.put(201, "theirs", key="again")
        self.assertEqual(
            self.attempt("cancel-theirs", "DELETE", "/v1/bookings/theirs", url=type(self).gateway.url),
            (status, data, "true"),
        )
        self.gateway.stop()
        self.start_gateway("--as", "operator")
        self.assertEqual(self.call(200, "DELETE", "/v1/bookings/theirs")["owner"], "newer")
        self.gateway.stop()

    def test_gateways_with_other_operators_or_desks_do_not_share_a_call(self):
        self.offer(2, "mixed")
        self.start_gateway("--as", "desk-2", "--operator", "operator")
        for booking in ("refused", "cancelled"):
            self.put(201, booking, voyage="mixed")
        suite = "/v1/voyages/mixed/suites/C-1"
        self.call(200, "POST", suite + "/close", url=self.other, Idempotency_Key="1")
        self.call(200, "POST", suite + "/reopen", url=self.other)
        self.assertEqual(self.attempt("1", "POST", suite + "/close")[::2], (200, None))  # desk-2 has not used this key
        self.gateway.stop()

        self.start_gateway()  # desk-1 without an operator
        for booking, first, status, second in (
            ("refused", self.url, 403, self.other),
            ("cancelled", self.other, 200, self.url),
        ):
            for url, expected in ((first, status), (second, 422), (first, status)):
                self.call(expected, "DELETE", f"/v1/bookings/{booking}", url=url, Idempotency_Key=booking)
        self.read(200, "/v1/bookings/refused")
        self.gateway.stop()

    def test_a_precondition_is_honoured_or_refused(self):
        for header in ("If-Match", "If-None-Match", "If-Unmodified-Since", "If-Modified-Since", "If-Range", "if"):
            self.call(412, "PUT", "/v1/bookings/p", ANY, **{header: "*"})
        self.call(400, "PUT", "/v1/bookings/p", ANY, Content_Range="bytes 0-28/99")
        self.call(415, "PUT", "/v1/bookings/p", ANY, Content_Encoding="gzip")
        self.put(201, "p")
        self.read(200, "/v1/bookings/p")
        for path in (
            "/v1/bookings/p",
            "/v1/bookings/p/receipt",
            "/v1/voyages",
            "/v1/voyages/V",
            "/v1/changes?follow=false",
            "/v1/checkpoint",
        ):
            for status, headers in (
                (200, {"If_Match": "*", "If_None_Match": '"x"'}),
                (412, {"If_Match": '"x"'}),
                (304, {"If_None_Match": "*"}),
            ):
                self.assertEqual(self.exchange("GET", path, **headers)[0], status, (path, headers))
            self.call(400, "GET", path, "{}")
            for query in ("state=held", "after", "after=1&after=2"):
                self.call(400, "GET", path.split("?")[0] + "?" + query)
        self.call(404, "GET", "/v1/bookings/nobody", If_Match='"x"')

    def test_the_schema_and_the_gateway_agree_on_each_member(self):
        # None of these voyages is open, so nothing changes.
        def names(count):
            return [f"{number:064}" for number in range(count)]

        put, change, prolong, party, of_class = routes = (
            "PUT /v1/bookings/{booking}",
            "POST /v1/bookings/{booking}/change",
            "POST /v1/bookings/{booking}/prolong",
            "POST /v1/parties",
            "PUT /v1/voyages/{voyage}/classes/{suite_class}",
        )
        base = dict(
            zip(
                routes,
                (
                    {"voyage": "X", "class": "C"},
                    {"class": "C"},
                    {"hold_s": 1},
                    {"voyage": "X", "class": "C", "bookings": ["0"]},
                    {"suites": 1},
                ),
                strict=True,
            )
        )
        good = {
            put: [
                {"hold_s": 60.0},
                {"hold_s": 31622400},
                {"suite": None, "hold_s": None, "wait": None, "voyages": None},
                {"wait": True},
                {"wait": False, "hold_s": 1},
                {"voyage": None, "voyages": ["X"], "wait": True},
                {"class": "\u00e9" * 32},
                {"class": "\U0001f6a2" * 16},
            ],
            change: [{"voyage": "X"}, {"voyages": ["X", "Y"]}, {"class": None, "suite": "S"}],
            prolong: [{"hold_s": 1e3}],
            party: [
                {"voyage": None, "class": None, "voyages": names(128), "bookings": names(16), "suites": names(16)},
            ],
            of_class: [{"suites": 1e4}, {"suites": None, "names": names(48)}],
        }
        # Generators need flat schemas, so only the descriptions mention these two kinds.
        tolerated = {party: [{"bookings": [2**53 - 1, 1.0]}]}
        bad_together = {
            put: [
                {"class": None},
                {"suite": "S"},
                {"voyage": None},
                {"voyages": ["X"]},
                {"wait": True, "hold_s": 1},
                {"wait": True, "class": None, "suite": "S"},
                {"wait": True, "voyage": None, "voyages": ["X", "Y"]},
            ],
            change: [{"class": None}, {"suite": "S"}, {"voyage": "X", "voyages": ["X"]}],
            party: [{"suites": ["S"]}, {"class": None, "suites": ["S", "T"]}],
            of_class: [{"suites": None}, {"names": ["S"]}],
        }
        bad = {
            put: [
                {"voyage": None, "voyages": ["X", "X"]},
                {"voyage": None, "voyages": names(129)},
                *({"hold_s": seconds} for seconds in (0, 1.5, "1", 31622401)),
                {"hold": 1},
                {"wait": 1},
                {"voyage": {}},
                {"voyage": [[]]},
                *({"class": name} for name in ("", "C\n", "\x85", "c" * 65, "\u00e9" * 33, 1)),
            ],
            change: [{"voyages": []}],
            prolong: [{"hold_s": None}, {"hold_s": -1}],
            party: [
                *(
                    {"bookings": ids}
                    for ids in (None, [], ["1", "1"], [1, "1"], [2**53], [-1], ["a b"], ["a\n"], names(17))
                ),
                {"class": None, "bookings": ["1", "2"], "suites": ["S", "S"]},
            ],
            of_class: [{"suites": 10001}, {"suites": None, "names": []}, {"suites": None, "names": ["S", "S"]}],
        }
        tables = (True, True, good), (True, False, tolerated), (False, True, bad_together), (False, False, bad)
        self.offer(1, "s")
        self.call(200, "POST", "/v1/voyages/s/close", {"voyage": "s"})
        api = self.call(200, "GET", "/openapi.json")
        try:
            from jsonschema import Draft202012Validator as Validator
        except ImportError:
            Validator = print(
                "\nskipped: the schema's side, because jsonschema is not installed (Debian: "
                "scripts/setup --test-tools)",
                file=sys.stderr,
            )
        for route, (is_good, fits, table) in itertools.product(routes, tables):
            method, path = route.split()
            for body in ({**base[route], **members} for members in table.get(route, [])):
                with self.subTest(route=route, body=body):
                    # The largest body must fit even if each of its letters and digits is escaped.
                    parts = json.dumps(body).split('"')
                    parts[1::2] = [
                        "".join(f"\\u{ord(c):04x}" for c in part) if part.isalnum() else part for part in parts[1::2]
                    ]
                    status, _ = self.exchange(
                        method, path.format(booking="s", voyage="s", suite_class="C"), '"'.join(parts)
                    )
                    self.assertIn(status, (404, 409) if is_good else (400,))
                    if Validator:
                        schema = api["paths"][path][method.lower()]["requestBody"]["content"]["application/json"][
                            "schema"
                        ]
                        self.assertEqual(Validator({**schema, "components": api["components"]}).is_valid(body), fits)
        for text in ("", "[]", "null", '{"voyage":"X","class":"C","class":"D"}', '{"voyage":"X","class":"C"}{}'):
            self.assertEqual(self.call(400, "PUT", "/v1/bookings/s", text), "malformed")


class Memory(ApiTest):
    def test_an_attempt_without_a_deadline_cannot_execute_long_after_its_504(self):
        self.cluster.launch("--engine", "raft", settings={"idempotency_window": 4})
        self.start_gateway("--timeout", 3)  # longer than the default deadline, which is half that window
        wait_until(lambda: self.exchange("PUT", "/v1/bookings/1", ANY)[0] < 300, "it books")
        with self.cluster.paused(0, 1, 2):
            self.assertEqual(self.put(504, 2, key="held"), "unknown")
        wait_until(lambda: "held" in self.cluster.run("log", "--id", 0).stdout, "the attempt has a slot")
        wait_until(lambda: self.exchange("PUT", "/v1/bookings/3", ANY)[0] < 300, "it books again")
        self.read(404, "/v1/bookings/2")

    @full_tier
    def test_a_key_outlives_restarts_and_changes_and_a_full_table_until_its_window_ends(self):
        def expect_first_answer():
            wait_until(
                lambda: self.exchange("PUT", "/v1/bookings/1", ANY, Idempotency_Key="first")[0] < 500,
                "the group answers",
            )
            self.assertEqual(self.put(201, 1, key="first"), first)

        self.cluster.launch("--engine", "raft", settings={"idempotency_table_bytes": 65536})
        self.start_gateway("--timeout", 60)
        first = self.put(201, 1, key="first")
        self.call(200, "DELETE", "/v1/bookings/1")
        for number in range(60):
            party = {**ANY, "bookings": [f"{number}-{one:060}" for one in range(16)]}
            if self.exchange("POST", "/v1/parties", party, Idempotency_Key=f"party-{number}")[0] != 201:
                break
        self.assertEqual(
            (self.put(503, 2, key="more"), self.response.getheader("Retry-After")), ("idempotency_table_full", "1")
        )
        wait_until(
            lambda: self.gateway.metrics()["gateway_idempotency_table_usage"] >= 1, "the metrics say that it is full"
        )
        self.put(201, 2, hold_s=600)  # the attempt did nothing, and a call without a key needs no room
        self.call(503, "POST", "/v1/bookings/nobody/confirm", Idempotency_Key="refused")
        self.call(200, "POST", "/v1/bookings/2/prolong", {"hold_s": 900}, Idempotency_Key="prolong")
        self.call(200, "POST", "/v1/bookings/2/confirm", Idempotency_Key="confirm")
        self.assertEqual(self.read(200, "/v1/bookings/2")["state"], "confirmed")
        self.call(200, "DELETE", "/v1/bookings/2", Idempotency_Key="cancel")
        expect_first_answer()
        self.cluster.change("--engine", "pbft", "--add", "127.0.0.1", "--set", "idempotency_window=4")
        expect_first_answer()
        self.cluster.stop()
        self.cluster.start()
        expect_first_answer()
        self.call(200, "DELETE", "/v1/bookings/2", Idempotency_Key="cancel")
        self.read(404, "/v1/bookings/1")

        self.gateway.stop()
        deadline = datetime.datetime.now(datetime.UTC).isoformat()
        self.start_gateway("--as", "desk-2")  # it has a share of its own, and its records get the new window
        made = self.put(201, 3, key="first")
        self.call(200, "DELETE", "/v1/bookings/3")
        again = "PUT", "/v1/bookings/3", ANY
        wait_until(  # a repeat with a new deadline would renew the key
            lambda: self.exchange(*again, Idempotency_Key="first", Breakwater_Deadline=deadline)[0] == 410,
            "the key is forgotten",
        )
        self.assertNotEqual(self.put(201, 3, key="first"), made)
        self.assertEqual(
            self.call(410, "PUT", "/v1/bookings/4", ANY, Idempotency_Key="old", Breakwater_Deadline=deadline),
            "call_too_old",
        )
