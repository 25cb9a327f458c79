"""Injects each fault on real processes. The doctor must name it, and Prometheus must raise its alert."""
import json
import pathlib
import re
import shutil

from observability_rig import MONITORING, GatewayTest, free_port, get, wait_until

EXIT_CODES = {"healthy": 0, "degraded": 1, "stuck": 3, "cannot_tell": 3}


class Doctor(GatewayTest):
    def expect(self, verdict, *causes, cluster=None, where=lambda said: True):
        """A cause is (word, replica). Nothing else may be found, but for a disk that this machine makes slow."""
        said = {}

        def agrees():
            doctor = self.begin("doctor", "--json", "--timeout", 2, cluster=cluster)
            said.update(json.loads(doctor.communicate()[0]))
            self.assertEqual(doctor.returncode, EXIT_CODES[said["verdict"]])
            found = {(finding["cause"], finding["replica"]) for finding in said["findings"]}
            others = {cause for cause, _ in found - set(causes)}
            return said["verdict"] == verdict and found >= set(causes) and others <= {"slow_disk"} and where(said)

        try:
            wait_until(agrees, f"{verdict} {causes}")
        except AssertionError as failure:
            self.fail(f"{failure}; it says {said}")
        return said

    def with_own_file(self, number, old, new):
        """Restarts the replica from a cluster whose cluster.toml differs."""
        self.kill(number)
        cluster = self.tmp / "own"
        cluster.mkdir()
        shutil.copy(self.dir / "cluster.toml", cluster)
        (self.dir / f"replica-{number}").rename(cluster / f"replica-{number}")
        self.edit_cluster_file(old, new, cluster)
        self.run_replica(number, cluster=cluster)

    def test_it_names_the_open_slot_and_who_has_not_voted(self):
        self.start("--fault-injection")
        self.run_words("status", "--wait")
        self.run_words("links", "--loss", 1, "--between", "0,1:2,3")
        self.run_words("links", "--loss", 1, "--between", "2:3")
        said = self.expect("stuck", ("silent", 0), ("silent", 1), ("silent", 2), ("silent", 3), ("link", None), where=lambda said: said["open_slot"])
        self.assertEqual(said["open_slot"], {"slot": 2, "phase": "prepare", "missing": [2, 3]})

    def test_a_slow_link_does_not_count_as_spare(self):
        self.start("--fault-injection")
        self.start_prometheus()
        self.run_words("links", "--delay-ms", 2500, "--between", "3:0,1,2")
        self.assertEqual(self.expect("degraded", ("slow_link", 3), ("slow_link", None))["faults_left"], 0)
        self.start_load()
        self.expect_alert("VotesLate", peer=3)

    def test_a_raft_group_without_links_is_stuck_for_a_reason(self):
        self.start("--fault-injection", "--engine", "raft")
        self.run_words("links", "--loss", 1)
        self.assertIn("links", self.expect("stuck", ("no_agreement", None), ("link", None))["findings"][-1]["fix"])

    def test_a_link_that_works_one_way(self):
        self.start()
        self.start_prometheus()
        self.with_own_file(1, r'(id = 2\nhost = .*\nreplica_port = )\d+', rf"\g<1>{free_port()}")
        said = self.expect("degraded", ("one_way_link", 2))
        self.assertIn("replica 2 says that it hears nothing from replica 1", said["findings"][-1]["what"])
        self.expect_alert("LinkSilent", replica=2, peer=1)

    def test_under_raft_a_follower_that_the_leader_does_not_hear_does_not_count_as_spare(self):
        self.start("--engine", "raft")
        roles = {replica["role"]: replica["id"] for replica in self.ask("status", "--wait")["replicas"]}
        self.with_own_file(roles["follower"], rf'(id = {roles["leader"]}\nhost = .*\nreplica_port = )\d+', rf"\g<1>{free_port()}")
        self.expect("degraded", ("silent", roles["follower"]), where=lambda said: said["faults_left"] == 0)

    def test_under_raft_readiness_needs_the_disks(self):
        self.start("--engine", "raft")
        self.start_gateway("--timeout", 60)
        before = self.ask("status", "--wait")["replicas"][0]["executed"]
        self.assertEqual(get(self.url + "/readyz")[0], 200)
        self.assertGreater(self.ask("status", "--wait")["replicas"][0]["executed"], before)

    def test_bad_hosts(self):
        self.start("--replicas", 7)
        self.start_prometheus()
        self.restart_on_bad_host(4, BW_SYNC_MS="150")
        self.restart_on_bad_host(5, BW_CLOCK_AHEAD_S="3600")
        self.expect("degraded", ("slow_disk", 4), ("clock", 5))
        self.expect_alert("ClockAstray", replica=5)
        self.expect_alert("ReplicaNotVoting", replica=5)
        self.start_load()
        self.expect_alert("DiskSlow", replica=4)

    def test_a_change_refuses_a_time_limit_that_the_quorum_cannot_keep(self):
        self.start()
        self.restart_on_bad_host(2, BW_CLOCK_AHEAD_S="3")
        self.kill(3)
        self.wait_for_votes(0, 1, 2)
        self.assertIn("clocks differ", self.change("--absent", 3, "--set", "max_clock_skew_ms=1000", expect=1)["reason"])

    def test_a_silent_primary(self):
        self.start("--fault-injection", start=("--byzantine", "0=silent:from=2"))
        self.expect("degraded", ("silent", 0))

    def test_a_replica_that_fetches_state(self):
        """It has missed a reconfiguration, and no donor runs. So it goes on trying for as long as the test needs."""
        self.start()
        self.run_words("status", "--wait")
        self.kill(3)
        self.change("--absent", 3, "--set", "pipeline=4")
        self.run_words("stop")
        self.run_replica(3)
        self.expect("stuck", ("fetches_state", 3), *(("down", number) for number in range(3)))

    def test_an_old_cluster_file(self):
        self.start("--engine", "raft")
        old = self.tmp / "old"
        shutil.copytree(self.dir, old, ignore=shutil.ignore_patterns("replica-*"))
        self.change("--rotate", 1)
        said = self.expect("healthy", cluster=old)
        self.assertEqual(said["configuration"], 2)
        shutil.copytree(self.dir / "clients/desk-1", self.tmp / "desk/clients/desk-1")
        shutil.copy(self.dir / "cluster.toml", self.tmp / "desk")
        self.ask("client", "revoke", "desk-1")
        self.expect("cannot_tell", ("old_cluster_file", None), *(("no_answer", n) for n in range(3)), cluster=self.tmp / "desk")

    def test_a_report_has_the_logs_and_no_secret(self):
        self.start()
        (self.dir / "replica-1/log").unlink()
        (self.dir / "replica-1/log").symlink_to(self.dir / "clients/operator/key")
        self.run_words("doctor", "--report", self.tmp / "report", expect=None)
        text = (self.tmp / "report").read_text()
        self.assertIn("replica 0, pbft", "".join(json.loads(text)["replicas_here"]["0"]["log"]))
        secrets = [word for key in self.dir.glob("**/key") for word in re.findall(r"[0-9a-f]{64}", key.read_text())]
        self.assertEqual((len(secrets), [secret for secret in secrets if secret in text]), (18, []))
        self.run_words("doctor", "--report", self.tmp / "report", expect=2)

    def test_each_alert_is_tested_here_and_has_a_runbook_entry(self):
        alerts = set(re.findall(r"alert: Breakwater(\w+)", (MONITORING / "alerts.yml").read_text()))
        tests = "".join(file.read_text() for file in pathlib.Path(__file__).parent.glob("*_test.py"))
        tests += pathlib.Path(__file__).with_name("gateway_alerts.yml").read_text()
        self.assertEqual(alerts, set(re.findall(r'(?:expect_alert\("|alertname="Breakwater)(\w+)"', tests)))
        self.assertEqual(alerts, set(re.findall(r"^### Breakwater(\w+)", (MONITORING / "monitoring.md").read_text(), re.MULTILINE)))
