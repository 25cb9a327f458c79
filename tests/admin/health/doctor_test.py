"""Injects faults into real replicas and their hosts. The doctor must name each, and its alert must fire."""

import json
import os
import pathlib
import re
import shutil

from admin.health.doctor import DoctorTest
from rig import LONG_TIMERS, PROGRAM, Gateway, full_tier, get, wait_until

BAD_HOST = pathlib.Path(PROGRAM).parent / "tests/libbw_bad_host.so"


class Doctor(DoctorTest):
    def bad_host(self, **environment):
        if "BREAKWATER_SANITIZED" in os.environ:
            self.skipTest("a sanitizer refuses a preloaded library")
        return {"LD_PRELOAD": str(BAD_HOST), **environment}

    def restart_on_bad_host(self, number, **environment):
        self.cluster.kill(number)
        self.cluster.begin_replica(number, env=self.bad_host(**environment))

    def other_host(self, name, old, new):
        far = shutil.copytree(self.cluster.dir, self.cluster.tmp / name, ignore=shutil.ignore_patterns("replica-*"))
        self.cluster.edit_cluster_file(old, new, far)
        return far

    @full_tier
    def test_a_gateway_sees_the_group_while_the_name_server_hangs(self):
        self.cluster.launch()
        hangs, far = (
            self.cluster.tmp / "hangs",
            self.other_host("far", r"(?s).*", lambda file: file[0].replace("127.0.0.1", "replicas.test")),
        )
        gateway = Gateway(self.cluster, dir=far, env=self.bad_host(BW_NAMES_HANG_IF=str(hangs)))
        wait_until(lambda: get(gateway.url + "/readyz")[0] == 200, "it is ready")
        hangs.touch()
        self.cluster.kill(3)
        wait_until(
            lambda: gateway.metrics()["faults_left"] == 0 and get(gateway.url + "/readyz")[0] == 200,
            "it reaches the others",
        )

    def test_it_names_what_differs_in_the_local_file_and_what_is_full(self):
        self.cluster.launch(settings={"max_suites": 5001})
        for name, old, new in (
            ("pipeline is 3", "pipeline = 2", "pipeline = 3"),
            ("[[client]]", "desk-3", "desk-x"),
            ("replica 1", r"(id = 1\nhost = ).*", r'\1"localhost"'),
            ("linger_ms", "linger_ms = ", "linger_ms = 1"),
        ):
            self.assertIn(
                name,
                self.expect("degraded", ("cluster_file_differs", None), dir=self.other_host(name, old, new))[
                    "findings"
                ][0]["what"],
            )
        self.cluster.open("W", "A", 1)
        self.expect("degraded", ("capacity_full", None))

    def test_under_raft_readiness_needs_the_disks(self):
        self.cluster.launch("--engine", "raft")
        self.gateway = Gateway(self.cluster, "--timeout", 60)
        before = self.cluster.ask("status", "--wait")["replicas"][0]["executed"]
        self.assertEqual(get(self.gateway.url + "/readyz")[0], 200)
        self.assertGreater(self.cluster.ask("status", "--wait")["replicas"][0]["executed"], before)

    @full_tier
    def test_bad_hosts(self):
        self.cluster.launch("--replicas", 7, timers=LONG_TIMERS)  # no bad host may become the primary
        self.restart_on_bad_host(4, BW_SYNC_MS="150")
        self.restart_on_bad_host(5, BW_CLOCK_AHEAD_S="3600")
        self.expect("degraded", ("slow_disk", 4), ("clock", 5))
        self.watch_alerts()
        self.cluster.reserve(1)
        self.alerts.expect("ClockSkewed", replica=5)
        self.alerts.expect("ReplicaNotVoting", replica=5)
        self.alerts.expect("DiskSlow", replica=4)

    @full_tier
    def test_a_change_refuses_a_time_limit_that_the_quorum_cannot_keep(self):
        self.cluster.launch()
        self.restart_on_bad_host(2, BW_CLOCK_AHEAD_S="3")
        self.cluster.kill(3)
        self.cluster.wait_for_votes(0, 1, 2)
        self.assertIn(
            "clocks differ", self.cluster.change("--absent", 3, "--set", "max_clock_skew_ms=1000", expect=1)["reason"]
        )

    def test_a_silent_primary(self):
        self.cluster.launch("--fault-injection", start=("--byzantine", "0=silent:from=2"))
        self.expect("degraded", ("silent", 0), ("injected_fault", 0))

    @full_tier
    def test_a_replica_that_fetches_state(self):
        """It has missed a reconfiguration, and no donor runs. So it goes on trying for as long as the test needs."""
        self.cluster.launch()
        self.cluster.run("status", "--wait")
        self.cluster.kill(3)
        self.cluster.change("--absent", 3, "--set", "pipeline=4")
        self.cluster.stop()
        self.cluster.begin_replica(3)
        self.expect("stuck", ("fetches_state", 3), *(("down", number) for number in range(3)))

    @full_tier
    def test_an_old_cluster_file(self):
        self.cluster.launch("--engine", "raft")
        old = self.cluster.tmp / "old"
        shutil.copytree(self.cluster.dir, old, ignore=shutil.ignore_patterns("replica-*"))
        self.cluster.change("--rotate", 1)
        said = self.expect("healthy", dir=old)
        self.assertEqual(said["configuration"], 2)
        shutil.copytree(self.cluster.dir / "clients/desk-1", self.cluster.tmp / "desk/clients/desk-1")
        shutil.copy(self.cluster.dir / "cluster.toml", self.cluster.tmp / "desk")
        self.cluster.ask("client", "revoke", "desk-1")
        self.expect(
            "cannot_tell",
            ("old_cluster_file", None),
            *(("no_answer", n) for n in range(3)),
            dir=self.cluster.tmp / "desk",
        )

    def test_a_report_has_the_logs_and_no_secret(self):
        self.cluster.launch()
        (self.cluster.dir / "replica-1/log").unlink()
        (self.cluster.dir / "replica-1/log").symlink_to(self.cluster.dir / "clients/operator/key")
        self.cluster.run("doctor", "--report", self.cluster.tmp / "report", expect=None)
        text = (self.cluster.tmp / "report").read_text()
        self.assertIn("replica 0, pbft", "".join(json.loads(text)["replicas_here"]["0"]["log"]))
        secrets = [
            word for key in self.cluster.dir.glob("**/key") for word in re.findall(r"[0-9a-f]{64}", key.read_text())
        ]
        self.assertEqual((len(secrets), [secret for secret in secrets if secret in text]), (18, []))
        self.cluster.run("doctor", "--report", self.cluster.tmp / "report", expect=2)
