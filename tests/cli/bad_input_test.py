"""Wrong usage, configuration or environment gives exit code 2 and one line that names the problem.

Nothing keeps running.
"""

import os
import pathlib
import re
import shlex
import shutil

from rig import ClusterTest
from rig.refusal import expect_refusal
from rig.replay import Replay
from rig.used_stores import copy

# For a cluster that has never run: the command, and what its line must contain.
MISTAKES = {
    "book --as nobody show --voyage V": "nobody",
    "book reserve --voyage V --booking 1": "--class",
    "book confirm --booking 1 --fence nightly": "JOB:TOKEN",
    "book confirm --booking 1 --fence :7": "--fence",
    "book confirm --booking 1 --fence nightly:seven": "nightly:seven",
    "book confirm --booking 1 --fence nightly:-1": "nightly:-1",
    "book confirm --booking 1 --epoch -1": "--epoch",
    "book renew --job nightly --token -1": "--token",
    "book acquire --job nightly --ttl 5": "--candidate",
    "book assign-shard --shard H --owner A": "--expect-epoch",
    "book bump-epoch --expect many": "--expect",
    "book show --job nightly --epoch": "--job",
    "book confirm --booking 1 --epoch 0x10": "--epoch: '0x10' is not a whole number",
    "book bump-epoch --expect 18446744073709551616": "18446744073709551616",
    "book cancel --booking " + "7" * 65: "is not a booking id; use 1 to 64",
    "book show --booking 'a\nb'": "'a?b' is not a booking id",
    "book party --voyage V --class A --bookings 1,a/b": "--bookings: 'a/b'",
    "book reserve --voyage V,W,V --class A --booking 1": "'V' is there twice",
    "book change --class A --booking 1 --voyage " + "," * 128: "at most 128",
    "book cancel --booking ' 7'": "' 7'",
    "book hold --voyage V --class A --booking 1 --ttl 0x3": "--ttl",
    "book bump-epoch --expect 0x2": "--expect",
    "book show": "--voyage",
    "book cancel --booking 1 --receipt ''": "--receipt",
    "book show --voyage " + "V" * 20000: "16384",
    "log --id -1": "--id",
    "log --id 4": "--id 4",
    "log --id 0": "replica-0",
    "log --id 0 --from 5 --to 3": "--to 3 is before --from 5",
    "audit": "start",
    "replica --id 4": "--id 4",
    "replica --id 0 --byzantine 0=equivocate": "fault_injection",
    "start --detach --byzantine 0=equivocate": "fault_injection",
    "start --detach --byzantine 0=mumble": "mumble",
    "start --detach --byzantine 7=silent": "7=silent",
    "start --detach --byzantine silent": "ID=STRATEGY",
    "start --detach --desks 3": "cannot change its --desks",
    "start --detach --hosts 10.1.2.3 --fault-injection": "cannot change its --hosts, --fault-injection",
    "replay /no/such/trace.csv": "/no/such/trace.csv",
    "replay /tmp": "/tmp is a directory",
    "status --nonsense": "--nonsense",
    "status --timeout soon": "soon",
    "frobnicate": "frobnicate",
    "bokk show --voyage V": "'bokk'; did you mean 'book'?",
    "book reserv --voyage V": "'breakwater book' has no command 'reserv'; did you mean 'reserve'?",
    "book cancel --bokking 1": "did you mean '--booking'?",
    "store chekc": "did you mean 'check'?",
    "book": "'breakwater book' needs a command: open, reserve",
}


def swap(one, other):
    aside = one.rename(f"{one}.aside")
    other.rename(one)
    aside.rename(other)


class BadInput(ClusterTest):
    def expect_refusals(self, mistakes):
        for command, named in mistakes.items():
            with self.subTest(command[:80]):
                expect_refusal(self.cluster.run(*shlex.split(command), expect=None), named)
        self.assertEqual(self.cluster.processes(), [])

    def expect_refusals_after(self, tamperings):
        """Each row tampers with a new copy of the cluster directory."""
        saved = self.cluster.dir.rename(self.cluster.tmp / "saved")
        for tamper, mistakes in tamperings:
            copy(saved, self.cluster.dir)
            tamper()
            self.expect_refusals(mistakes)
            shutil.rmtree(self.cluster.dir)

    def test_wrong_usage(self):
        self.cluster.init()
        self.expect_refusals(MISTAKES)

    def test_a_bad_cluster_file(self):
        def appending(text):
            return lambda: file.write_text(file.read_text() + text)

        self.cluster.init()
        file = self.cluster.dir / "cluster.toml"
        self.expect_refusals_after(
            [
                (
                    appending("[[replica\n"),
                    dict.fromkeys(["status", "start --detach", "replica --id 0", "stop"], "cluster.toml:"),
                ),
                (appending("[weather]\nwind = 3\n"), {"status": "weather"}),
                (appending("[[client]]\nid = 99\n"), {"book show --voyage V": "client[5].name"}),
                (lambda: self.cluster.set(log_window=17), {"start --detach": "log_window"}),
                (lambda: self.cluster.set(tick_ms='"ten"'), {"audit": "tick_ms"}),
                (lambda: self.cluster.set(host='"127.0.0.1:7000"'), {"status": "replica[0].host"}),
                (lambda: (file.unlink(), os.mkfifo(file)), {"audit": "cluster.toml is not a file"}),
            ]
        )

    def test_a_bad_key(self):
        self.cluster.init()
        key, desk_key = self.cluster.replica_dir(2) / "key", self.cluster.dir / "clients/desk-3/key"
        names_key, names_desk_key = (
            {"replica --id 2": "replica-2/key"},
            {"book --as desk-3 show --voyage V": "clients/desk-3/key"},
        )
        self.expect_refusals_after(
            [
                (key.unlink, names_key),
                (lambda: key.chmod(0o644), {"replica --id 2": "chmod 600"}),
                (lambda: os.truncate(key, 40), names_key),
                (lambda: swap(key, self.cluster.replica_dir(1) / "key"), names_key),
                (desk_key.unlink, names_desk_key),
                (lambda: desk_key.chmod(0o604), names_desk_key),
            ]
        )

    def test_a_bad_store(self):
        self.cluster.init()
        self.cluster.start()
        self.cluster.stop()
        store = self.cluster.replica_dir(2) / "store"
        self.expect_refusals_after(
            [
                (
                    lambda: swap(store, self.cluster.replica_dir(3) / "store"),
                    dict.fromkeys(["replica --id 2", "start --detach"], "replica-2/store"),
                ),
                (
                    lambda: (store / "data.mdb").write_text("x" * 65536),
                    {"replica --id 2": "replica-2/store is damaged", "log --id 2": "replica-2/store is damaged"},
                ),
            ]
        )

    def test_an_unknown_strategy_where_lies_are_allowed(self):
        self.cluster.init("--fault-injection")
        self.expect_refusals(
            {
                "start --detach --byzantine 0=mumble": "mumble",
                "replica --id 0 --byzantine 0=mumble": "mumble",
                "start --detach --byzantine 0=silent:volume=3": "volume=3",
            }
        )

    def test_a_cluster_of_other_machines_is_not_started_here(self):
        self.cluster.init("--hosts", "192.0.2.7")  # reserved for documentation, so no machine has it
        refused = self.cluster.run("start", "--detach", expect=2).stderr
        self.assertIn("192.0.2.7", refused)
        self.assertIn("breakwater replica --id N", refused)
        self.assertEqual(self.cluster.processes(), [])

    def test_no_cluster(self):
        self.expect_refusals(dict.fromkeys(["book show --voyage V", "status", "stop", "audit"], "breakwater start"))
        self.assertFalse(self.cluster.dir.exists())

    def test_init_overwrites_nothing(self):
        self.cluster.init()
        files = [self.cluster.dir / "cluster.toml", self.cluster.replica_dir(0) / "key"]
        before = [file.read_bytes() for file in files]
        self.expect_refusals({"init": self.cluster.dir})
        self.assertEqual([file.read_bytes() for file in files], before)

    def test_init_chooses_no_port_that_a_connection_could_take(self):
        low, high = map(int, pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split())
        if low < 20_000 and high > 64_000:
            self.skipTest("nearly all ports of this machine are ephemeral")
        self.cluster.run("init")
        ports = re.findall(r"_port = (\d+)", (self.cluster.dir / "cluster.toml").read_text())
        self.assertEqual([low <= int(port) <= high for port in ports], [False] * 8, ports)


class OneReplicaFails(ClusterTest):
    def test_a_replica_without_its_key_is_named_and_the_others_continue(self):
        self.cluster.init()
        (self.cluster.replica_dir(2) / "key").unlink()
        done = self.cluster.run("start", "--detach", expect=2)
        self.assertRegex(done.stderr, r"\A.*replica-2/key.*\n\Z")
        self.assertEqual(done.stdout, "running, but 1 replica did not start\n")
        Replay(self.cluster, 7, 20, "--desks", 2).expect_all_answered()
        self.assertEqual(sum(replica["up"] for replica in self.cluster.replicas().values()), 3)
