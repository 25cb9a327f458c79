"""Breaks and slows links between real replicas. The doctor must name the fault, and its alert must fire."""

import contextlib
import shutil
import socketserver
import subprocess
import threading

from admin.health.doctor import DoctorTest
from rig import DEFAULT_TIMERS, LONG_TIMERS, TIMEOUT_S, free_port, wait_until


class SmallPacketsOnly(socketserver.BaseRequestHandler):
    """A replica behind a path that loses large packets: it sees the doctor's probe, but never a TLS handshake."""

    def handle(self):
        with contextlib.suppress(OSError):
            while len(self.request.recv(4096)) > 100:
                pass


class Links(DoctorTest):
    def test_a_port_that_the_probe_has_reached_is_not_blamed(self):
        self.cluster.launch()
        far = shutil.copytree(self.cluster.dir, self.cluster.tmp / "far", ignore=shutil.ignore_patterns("replica-*"))
        server = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), SmallPacketsOnly))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        for port, is_open in (free_port(), False), (server.server_address[1], True):
            self.cluster.edit_cluster_file(r"(id = 2\n(?:.*\n)*?client_port = )\d+", rf"\g<1>{port}", far)
            said = self.expect("degraded", ("no_answer", 2), ("cluster_file_differs", None), dir=far)
            fix = next(finding["fix"] for finding in said["findings"] if finding["cause"] == "no_answer")
            self.assertEqual((f"port {port} is open" in fix, "large packets" in fix), (not is_open, is_open), fix)

    def with_own_file(self, number, old, new):
        """Restarts the replica from a directory whose cluster.toml differs."""
        self.cluster.kill(number)
        cluster = self.cluster.tmp / "own"
        cluster.mkdir()
        shutil.copy(self.cluster.dir / "cluster.toml", cluster)
        self.cluster.replica_dir(number).rename(cluster / f"replica-{number}")
        self.cluster.edit_cluster_file(old, new, cluster)
        self.cluster.begin("replica", "--id", number, dir=cluster, stderr=subprocess.DEVNULL)

    def test_it_names_the_open_slot_and_who_has_not_voted(self):
        self.cluster.launch("--fault-injection", timers=LONG_TIMERS)  # a view change would close the slot
        self.cluster.run("status", "--wait")
        self.cluster.run("links", "--loss", 1, "--between", "0,1:2,3")
        self.cluster.run("links", "--loss", 1, "--between", "2:3")
        said = self.expect(
            "stuck",
            ("silent", 0),
            ("silent", 1),
            ("silent", 2),
            ("silent", 3),
            ("link", None),
            where=lambda said: said["open_slot"],
        )
        self.assertEqual(said["open_slot"], {"slot": 2, "phase": "prepare", "missing": [2, 3]})

    def test_a_group_that_decides_over_a_ring_is_not_stuck(self):
        self.cluster.launch("--fault-injection")
        for link in ("0:1", "2:3"):
            self.cluster.run("links", "--loss", 1, "--between", link)
        self.expect("degraded", ("link", None), where=lambda said: str(said).count("nothing from each other") == 2)
        wait_until(
            lambda: self.cluster.ask("status", expect=None)["spare"] == 0, "the reports alone show that it works"
        )

    def test_a_slow_link_does_not_count_as_spare(self):
        """The delay outlasts the test, so the doctor's slot cannot reach replica 3 while a busy machine holds the
        doctor up.
        """
        self.cluster.launch("--fault-injection", timers=LONG_TIMERS)  # replica 3 must not give up on the primary
        self.watch_alerts()
        self.cluster.run("links", "--delay-ms", 60_000, "--between", "3:0,1,2")
        said = self.cluster.ask("doctor", "--timeout", TIMEOUT_S, expect=1)
        found = {(finding["cause"], finding["replica"]) for finding in said["findings"]}
        self.assertEqual(
            (said["verdict"], said["faults_left"], ("slow_link", None) in found), ("degraded", 0, True), said
        )
        # After three seconds, the same fault is found as `behind` or `silent`. Each link gets there at its own moment.
        self.assertTrue(found & {("slow_link", 3), ("behind", 3), ("silent", 3), ("one_way_link", 3)}, said)
        self.alerts.expect("VotesLate", peer=3)

    def test_a_raft_group_without_links_is_stuck_for_a_reason(self):
        self.cluster.launch("--fault-injection", "--engine", "raft")
        self.cluster.run("links", "--loss", 1)
        self.assertIn("links", self.expect("stuck", ("no_agreement", None), ("link", None))["findings"][-1]["fix"])

    def test_a_link_that_works_one_way(self):
        self.cluster.launch(timers=LONG_TIMERS)  # the link must not become one of the primary's
        self.watch_alerts()
        self.with_own_file(1, r"(id = 2\nhost = .*\nreplica_port = )\d+", rf"\g<1>{free_port()}")
        said = self.expect("degraded", ("one_way_link", 2))
        self.assertIn("replica 2 says that it hears nothing from replica 1", said["findings"][-1]["what"])
        self.alerts.expect("LinkSilent", replica=2, peer=1)

    def test_under_raft_a_follower_that_the_leader_does_not_hear_does_not_count_as_spare(self):
        self.cluster.launch("--engine", "raft", timers=DEFAULT_TIMERS)  # the leader must stay
        roles = {replica["role"]: replica["id"] for replica in self.cluster.ask("status", "--wait")["replicas"]}
        self.with_own_file(
            roles["follower"], rf"(id = {roles['leader']}\nhost = .*\nreplica_port = )\d+", rf"\g<1>{free_port()}"
        )
        self.expect("degraded", ("silent", roles["follower"]), where=lambda said: said["faults_left"] == 0)
