"""The routes that the dashboard calls, without a browser."""

import json
import re
import urllib.error
import urllib.request

from gateway.dashboard.case import DashboardTest
from rig import NO_PROXY, ROOT, TIMEOUT_S, Gateway, get, wait_until


class Routes(DashboardTest):
    def play(self, body, **headers):
        request = urllib.request.Request(
            self.gateway.url + "/dashboard/play",
            json.dumps(body).encode(),
            {"Authorization": f"Bearer {self.token}", **headers},
        )
        try:
            return NO_PROXY.open(request, timeout=TIMEOUT_S).status
        except urllib.error.HTTPError as refusal:
            with refusal:
                return refusal.code

    def test_nobody_can_play_without_fault_injection(self):
        self.cluster.init()
        self.start_dashboard()
        self.assertEqual((self.gateway.told["token"], self.play({"action": "heal"})), (None, 404))
        self.assertRegex(get(self.gateway.url)[1], r'id="settings">{"run":"\d+","live":true}<')

    def test_play_needs_the_token_and_our_own_origin(self):
        self.cluster.init("--fault-injection")
        self.start_dashboard()
        for headers, status in (
            ({}, 202),
            ({"Authorization": "Bearer 0"}, 401),
            ({"Authorization": ""}, 401),
            ({"Origin": "http://evil.example"}, 403),
            ({"Host": "evil.example"}, 403),
        ):
            self.assertEqual(self.play({"action": "heal"}, **headers), status, headers)
        for body in (
            [],
            "stop",
            {"action": "rm"},
            {"action": "stop"},
            {"action": "stop", "replica": -1},
            {"action": "stop", "replica": 2**32},
        ):
            self.assertEqual(self.play(body), 400, body)
        self.assertEqual(get(self.gateway.url + "/dashboard/play")[0], 405)
        self.assertEqual(self.gateway.read("/dashboard/events?after=x")[0], 400)

    def test_the_commands_of_the_buttons_end_with_a_killed_gateway(self):
        self.cluster.launch("--fault-injection")
        replicas = set(self.cluster.processes())
        self.gateway = Gateway(self.cluster, env={"TMPDIR": self.cluster.tmp})  # a killed gateway leaves files there
        self.token = self.gateway.told["token"]
        self.assertEqual(self.play({"action": "slow", "replica": 3}), 202)
        wait_until(lambda: self.cluster.replicas()[3]["slowed"] == [0, 1, 2], "the links are slow")
        self.assertEqual(self.play({"action": "book"}), 202)
        wait_until(lambda: self.cluster.replicas()[1]["executed"] > 8, "the load books")
        self.gateway.kill()
        wait_until(lambda: set(self.cluster.processes()) == replicas, "only the replicas run")

    def test_a_page_that_others_can_reach_has_no_token(self):
        self.cluster.init("--fault-injection")
        self.start_dashboard("--no-auth", "--name", "watch.example")
        self.assertTrue(self.gateway.told["board"].endswith("#token=" + self.token))
        self.assertNotIn(self.token, get(self.gateway.url)[1])

    def test_a_desk_sees_no_events_of_the_replicas(self):
        self.cluster.launch()
        (self.cluster.dir / "clients/operator").rename(self.cluster.tmp / "operator")
        self.start_dashboard()
        wait_until(lambda: "status" in [event["type"] for event in self.events()], "a status comes")
        self.assertEqual(
            {event["type"] for event in self.events()} - {"audited", "verdict"}, {"note", "group", "status"}
        )

    def test_the_document_has_the_fields_of_each_event(self):
        code = (ROOT / "node/events/event.cpp").read_text()
        table = code[code.index("kTypes = {") : code.index("clang-format on")]
        in_code = {
            name: set(re.findall(r'"(\w+)"', rest))
            for name, rest in re.findall(r'(?s)\n    \{"(\w+)", (.*?)(?=\n    \{|\Z)', table)
        }
        document = (ROOT / "docs/integrate/events.md").read_text()
        rows = re.findall(r"^\| `(\w+)` \| (?:replica|watcher) \|(.*?)\|", document, re.MULTILINE)
        of_message = code[code.index("message_with = ") : code.index("clang-format off")]
        self.assertEqual(
            set(re.findall(r"`(\w+)`", re.search(r"A \*message\* has (.*?)\.", document)[1])),
            set(re.findall(r'"(\w+)"', of_message)),
        )
        self.assertEqual({name: set(re.findall(r"`(\w+)`", fields)) for name, fields in rows}, in_code)

    def test_a_file_that_is_not_a_recording_gets_one_error_line(self):
        good = self.simulate("--seed", 3).read_text()
        for text in ("", "seed 3\n", good + '{"n":1,"t":1,"type":"voted","replica":0}\n', good + "[]\n"):
            (self.cluster.tmp / "bad").write_text(text)
            self.assertRegex(
                self.cluster.run("gateway", "--play", self.cluster.tmp / "bad", expect=2).stderr,
                r"^[^\n]*--play[^\n]*--trace FILE[^\n]*\n$",
            )
