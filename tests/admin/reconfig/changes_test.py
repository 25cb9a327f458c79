"""Changes the members, the engine and the settings of a running group."""

import shutil
import subprocess

from admin.reconfig.operators import copy_with_keys_of, copy_without_replicas
from rig import ClusterTest, for_each_engine, full_tier, wait_until


@for_each_engine
class Maintenance(ClusterTest):
    def test_keys_ports_settings_and_the_lead(self):
        self.cluster.launch()
        old = copy_without_replicas(self.cluster, "old")
        self.load.start()
        self.assertIn("replica 1 gets new keys", self.cluster.run("group", "change", "--rotate", 1, "--dry-run").stdout)
        stolen = [file.read_text() for file in self.cluster.replica_dir(1).glob("key*")]
        self.cluster.change("--rotate", 1)
        wait_until(lambda: not list(self.cluster.replica_dir(1).glob("key.next-*")), "its unused keys are erased")
        self.assertNotIn((self.cluster.replica_dir(1) / "key").read_text(), stolen)
        self.cluster.change("--move", "2=127.0.0.2", "--set", "checkpoint_interval=8", "--set", "log_window=32")
        self.cluster.ask("group", "lead", 2)
        self.assertIn(self.cluster.replicas()[2]["role"], ("primary", "leader"))
        self.cluster.kill(0)
        shutil.rmtree(self.cluster.replica_dir(0) / "store")
        self.cluster.run("replica", "--id", 0, expect=2)
        self.cluster.change("--replace", 0)
        self.cluster.kill(2)  # from here on, the group needs the new member
        self.load.expect_bookings()
        self.cluster.reserve(1, dir=old)  # a client that slept through all of it
        self.assertIn("configuration = 5", (old / "cluster.toml").read_text())
        self.load.expect_sound()


class Members(ClusterTest):
    @full_tier
    def test_from_three_that_may_crash_to_seven_that_may_lie_and_back(self):
        self.cluster.launch("--engine", "raft")
        self.load.start()
        self.assertEqual(self.cluster.change("--engine", "pbft", "--add", "127.0.0.1")["voting"], [0, 1, 2, 3])
        self.assertEqual(self.cluster.change(*["--add", "127.0.0.1"] * 3)["f"], 2)
        self.cluster.run(
            "book",
            "--receipt",
            self.cluster.tmp / "receipt",
            "reserve",
            "--voyage",
            "V",
            "--class",
            "C",
            "--booking",
            1,
        )
        self.cluster.kill(1)
        self.cluster.kill(5)
        shutil.rmtree(self.cluster.replica_dir(5))
        self.assertNotIn(1, self.cluster.change("--replace", 5)["voting"])
        self.load.expect_bookings()
        self.cluster.start()  # the absent member follows with the keys that were left for it
        self.cluster.wait_for_votes(1)
        left = self.cluster.change("--engine", "raft", "--remove", 0, "--remove", 6)["may_be_switched_off"]
        self.assertEqual([member["id"] for member in left], [0, 6])
        wait_until(
            lambda: not list(self.cluster.dir.glob("replica-[06]/key*")), "those who left have erased their keys"
        )
        configurations = self.cluster.ask("group", "show")["configurations"]
        self.assertEqual([each["engine"] for each in configurations], ["raft", "pbft", "pbft", "pbft", "raft"])
        self.load.expect_sound()
        self.cluster.run(
            "receipt", "verify", self.cluster.tmp / "receipt", "--roster", self.cluster.dir / "cluster.toml"
        )

    def test_a_member_holds_few_offers(self):
        self.cluster.launch()
        for _ in range(12):
            self.cluster.change("--rotate", 1, "--dry-run")
        self.assertEqual(len(list(self.cluster.replica_dir(1).glob("key.next-*"))), 8)
        self.assertEqual(self.cluster.change("--rotate", 1)["voting"], [0, 1, 2, 3])

    def test_a_host_asks_and_never_sees_the_operators_key(self):
        self.cluster.launch()
        host = copy_with_keys_of(self.cluster, "host")
        self.cluster.run("group", "request", self.cluster.tmp / "request", "--id", 7, "--host", "127.0.0.1", dir=host)
        self.cluster.begin("replica", "--id", 7, dir=host, stderr=subprocess.DEVNULL)
        self.assertIn(7, self.cluster.change("--request", self.cluster.tmp / "request")["voting"])
        self.assertFalse(self.cluster.replica_dir(7).exists() or (host / "clients").exists())

    def test_a_learner_follows_from_nothing_across_a_reconfiguration(self):
        self.cluster.launch()
        self.load.start()
        log = self.cluster.tmp / "log"
        self.cluster.begin("replica", "--learn", stderr=self.enterContext(log.open("w")))
        wait_until(lambda: "as a learner" in log.read_text(), "the learner runs")
        self.cluster.change("--engine", "raft")
        self.load.expect_bookings()
        self.load.stop()
        last = f'"booking":"{max(self.load.sold)}"'
        wait_until(
            lambda: last in self.cluster.run("log", "--id", 100, "--json", expect=None).stdout,
            "the learner has the last booking",
        )
        self.assertEqual(self.cluster.ask("status")["n"], 4)
        self.load.expect_sound()
