"""A gateway answers as /openapi.json says, whichever keys it has, and its lines are lines for every reader."""

import json
import re
import shutil

import breakwater
from gateway.api.case import SharedApiTest
from rig import ROOT, Gateway

PATHS = json.loads((ROOT / "gateway/api/openapi.json").read_text())["paths"]
OPERATIONS = [
    (method.upper(), re.sub("{.*?}", "V", path), operation["responses"])
    for path, operations in PATHS.items()
    for method, operation in operations.items()
]


class Described(SharedApiTest):
    @classmethod
    def prepare(cls):
        cls.launch()
        cls.gateway = Gateway(cls.cluster)

    def expect_closed(self, client, is_closed):
        """Starts a gateway that has only the key of that client."""
        own = self.cluster.tmp / client
        shutil.copytree(self.cluster.dir / "clients" / client, own / "clients" / client)
        for name in "cluster.toml", "gateway-token":
            shutil.copy(self.cluster.dir / name, own)
        self.start_gateway(dir=own)

        for method, path, responses in OPERATIONS:
            if path.startswith("/v1/") and is_closed(method, path):
                with self.subTest(method=method, path=path):
                    self.assertEqual(self.call(503, method, path), "no_key")
                    self.assertIn("503", responses)
        self.assertEqual(self.call(404, "PUT", "/v1/lunch"), "unknown_path")
        self.assertEqual(self.call(405, "POST", "/v1/voyages"), "unknown_method")

    def test_without_a_desk_it_sends_writes_and_receipts_to_other_gateways(self):
        self.cluster.ask("client", "add", "watcher", "--role", "reader")
        self.expect_closed("watcher", lambda method, path: method != "GET" or path.endswith("/receipt"))
        self.slot = 0
        self.assertEqual(self.read(200, "/v1/voyages/V")["voyage"], "V")

    def test_without_a_reader_it_sends_all_calls_to_other_gateways(self):
        self.expect_closed("desk-2", lambda method, path: True)

    def test_refusals_that_any_route_may_give_are_described(self):
        for method, path, responses in OPERATIONS:
            self.assertEqual(self.call(403, method, path, Origin="http://other.test"), "foreign_origin")
            self.assertIn("default", responses, path)

    def test_a_line_separator_in_a_name_does_not_end_a_line_of_the_feed(self):
        name = 'a\u2028"\u2029\\\u2026\u20ac'
        self.slot = self.cluster.open(name, "C", 1)["sequence"]
        self.read(200, "/v1/voyages")
        texts = [self.exchange("GET", path)[1].decode() for path in ("/v1/changes?follow=false", "/v1/checkpoint")]
        for text in *texts, self.cluster.run("changes", "--json").stdout:
            self.assertIn(name, [json.loads(line).get("voyage") for line in text.splitlines()])

    def test_python_passes_on_the_refusal_of_a_bad_position(self):
        with self.assertRaisesRegex(breakwater.Refused, "malformed"):
            next(self.site().changes(after="1 2"))
