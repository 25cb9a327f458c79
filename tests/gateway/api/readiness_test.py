"""What the gateway says about itself: /readyz and its own metrics."""

import shutil

import breakwater
from gateway.api.case import ApiTest
from rig import wait_until

WRITES, READS = 'gateway_ready{for="writes"}', 'gateway_ready{for="reads"}'


class Readiness(ApiTest):
    def ready(self, purpose="writes"):
        return self.exchange("GET", f"/readyz?for={purpose}")[0] == 200

    def outcomes(self):
        metrics = self.gateway.metrics()
        return [
            metrics[f'gateway_writes_total{{outcome="{name}"}}']
            for name in ("executed", "rejected", "not_sent", "unknown")
        ]

    def executed(self):
        return self.cluster.ask("status", "--wait")["replicas"][0]["executed"]

    def test_probes_share_their_proof_and_the_metrics_count_what_callers_get(self):
        self.cluster.launch()
        self.start_gateway()
        wait_until(lambda: self.gateway.metrics()[WRITES], "it hears a quorum")
        before = self.executed()
        self.put(201, 1)
        self.assertTrue(all(self.ready() for _ in range(10)))
        # A busy machine may keep the replicas from answering for a moment, and that justifies a probe.
        self.assertLess(self.executed() - before, 8)
        self.assertEqual(self.call(400, "GET", "/readyz?for=lunch"), "malformed")

        self.put(409, 2, key="k", suite="C-1")
        self.put(422, 3, key="k")
        for number in range(3):
            self.exchange(f"ODD{'X' * number}", f"/odd/{number}")
        stream = self.connection()
        stream.request("GET", "/v1/changes", headers=self.authorization)
        events = stream.getresponse()
        self.addCleanup(events.close)
        wait_until(lambda: self.gateway.metrics()["gateway_state_slot"] == self.executed(), "it has every slot")
        metrics, put = self.gateway.metrics(), 'method="PUT",route="/v1/bookings/*"'
        self.assertEqual(
            [metrics[f'gateway_answers_total{{{put},status="{status}"}}'] for status in (201, 409, 422)], [1, 1, 1]
        )
        self.assertEqual(
            [
                metrics[f"gateway_answer_seconds_count{{{put}}}"],
                metrics[f'gateway_answer_seconds_bucket{{{put},le="+Inf"}}'],
            ],
            [3, 3],
        )
        for histogram in "gateway_answer_seconds", "commit_seconds":
            bounds = {
                float(name.split('le="')[1].split('"')[0]) for name in metrics if name.startswith(histogram + "_bucket")
            }
            self.assertLess({1.5, 2, 3, 5}, bounds)
        self.assertEqual([name for name in metrics if "odd" in name.lower()], [])
        self.assertEqual(
            [metrics[name] for name in (WRITES, READS, "gateway_streams", "gateway_state_lag_slots")], [1, 1, 1, 0]
        )
        self.assertEqual(self.outcomes(), [2, 1, 0, 0])

        # Its key is revoked on another machine, so its own cluster.toml does not change.
        elsewhere = self.cluster.tmp / "elsewhere"
        shutil.copytree(self.cluster.dir / "clients", elsewhere / "clients")
        shutil.copy(self.cluster.dir / "cluster.toml", elsewhere)
        self.cluster.run("client", "revoke", "desk-1", dir=elsewhere)
        wait_until(lambda: not self.ready(), "it notices")
        self.assertEqual([self.gateway.metrics()[name] for name in (WRITES, READS)], [0, 1])

    def test_reads_are_ready_without_a_quorum_but_never_with_an_empty_state(self):
        self.cluster.launch()
        self.start_gateway("--timeout", 1)
        wait_until(self.ready, "it is ready")
        self.cluster.reserve(1)
        wait_until(lambda: self.exchange("GET", "/v1/bookings/1")[0] == 200, "it has the booking")
        with self.cluster.paused(0, 1):  # their connections stay open
            wait_until(lambda: self.gateway.metrics()["gateway_state_age_seconds"] > 1, "it misses them")
            self.assertEqual([self.ready(), self.ready("reads")], [False, True])
            status = self.exchange("DELETE", "/v1/bookings/2")[0]
            self.assertEqual(
                (self.outcomes(), self.gateway.metrics()[WRITES]), ({503: [0, 0, 1, 0], 504: [0, 0, 0, 1]}[status], 0)
            )
        wait_until(lambda: self.gateway.metrics()[WRITES], "a scrape alone finds that it has recovered")

        for stopped, has_own_state in (((0, 1), False), ((2, 3), True)):
            self.gateway.kill()
            for number in stopped:
                self.cluster.kill(number)
            if not has_own_state:
                shutil.rmtree(self.cluster.dir / "followers")
            self.start_gateway("--timeout", 1)
            wait_until(lambda: self.ready("reads"), "it is ready for reads")
            self.assertEqual(self.call(200, "GET", "/v1/bookings/1")["suite"], "C-1")
        self.put(503, 3)
        self.assertEqual(
            (self.outcomes(), self.gateway.metrics()[WRITES], self.gateway.metrics()[READS]), ([0, 0, 1, 0], 0, 1)
        )

    def test_a_member_that_has_missed_everything_does_not_make_it_ready(self):
        self.cluster.init()
        self.cluster.start()
        self.cluster.run("status", "--wait")
        self.cluster.kill(3)
        self.cluster.open("V", "C", 1)
        for number in (0, 1, 2):
            self.cluster.kill(number)
        self.cluster.begin_replica(3)
        self.start_gateway("--timeout", 3)
        self.assertEqual(self.call(503, "GET", "/v1/voyages"), "behind")
        self.assertFalse(self.ready("reads"))

    def test_each_answer_of_a_copy_that_is_cut_off_has_its_age(self):
        def ages():
            paths = (
                "/v1/bookings/1",
                "/v1/bookings/2",
                "/v1/voyages",
                "/v1/voyages/V",
                "/v1/changes?follow=false",
                "/v1/checkpoint",
                "/readyz?for=reads",
            )
            return [self.exchange("GET", path) and int(self.response.getheader("Age", 0)) for path in paths]

        self.cluster.launch()
        self.start_gateway()
        self.put(201, 1)
        self.read(200, "/v1/bookings/1")
        with self.cluster.paused(0, 1):
            wait_until(lambda: all(ages()), "all answers have an age")
            with self.assertRaises(breakwater.Stale) as caught:
                self.site().booking(1)
            self.assertEqual(caught.exception.result.suite, "C-1")
            before = max(ages())
            self.gateway.kill()
            self.start_gateway()
            self.assertGreaterEqual(min(ages()), before)
        wait_until(lambda: not any(ages()), "an idle group confirms the copy")
        self.gateway.kill()
        self.cluster.stop()
        shutil.rmtree(self.cluster.dir / "followers")
        self.start_gateway()
        wait_until(lambda: self.call(503, "GET", "/readyz?for=reads") == "disconnected", "it names the cause")
