"""Adds, rotates and revokes the clients of a running group."""

import shutil
import subprocess

from admin.reconfig.operators import copy_with_keys_of, copy_without_replicas, launch_with_two_operators
from rig import DEFAULT_TIMERS, ClusterTest, full_tier, wait_until


class Clients(ClusterTest):
    def test_what_a_client_signed_stays_valid(self):
        self.cluster.launch()
        self.load.start()
        self.cluster.ask("client", "add", "night", "--role", "desk")
        self.cluster.ask("client", "add", "night", "--role", "desk", expect=1)
        self.cluster.reserve(1, "--as", "night", "--receipt", self.cluster.tmp / "first")
        thief = copy_without_replicas(self.cluster, "thief")
        self.cluster.ask("client", "rotate", "night")
        self.cluster.reserve(2, "--as", "night", "--timeout", 1, dir=thief, expect=3)
        self.cluster.reserve(3, "--as", "night", "--receipt", self.cluster.tmp / "second")
        self.assertTrue(self.cluster.ask("client", "revoke", "night")["revoked"])
        self.cluster.run("book", "--as", "night", "reserve", "--voyage", "V", "--class", "C", "--booking", 4, expect=2)
        self.cluster.ask("client", "add", "eye", "--role", "reader")
        self.cluster.reserve(5, "--as", "eye", expect=1)
        self.cluster.change("--rotate", 0)
        self.load.expect_sound()
        for receipt in ("first", "second"):
            self.cluster.run(
                "receipt", "verify", self.cluster.tmp / receipt, "--roster", self.cluster.dir / "cluster.toml"
            )

    def test_two_operators_must_agree(self):
        self.cluster.launch("--engine", "raft")
        self.cluster.change("--set", "operators_needed=2", expect=1)
        self.cluster.ask("client", "revoke", "operator", expect=1)
        self.cluster.ask("client", "add", "second", "--role", "operator")
        self.cluster.ask("client", "rotate", "operator")
        self.cluster.change("--set", "operators_needed=2")
        for words in (("client", "add", "third", "--role", "operator"), ("group", "change", "--add", "127.0.0.1")):
            for _ in range(2):  # one operator counts once
                self.assertEqual(self.cluster.ask(*words, expect=1)["outcome"], "approvals_missing")
            (proposal,) = self.cluster.ask("group", "show")["pending"]["proposals"]
            self.assertIn(proposal["id"], self.cluster.ask("group", "cancel", expect=1)["reason"])
            self.cluster.ask("group", "approve", proposal["id"], "--as", "second")
        self.assertEqual(self.cluster.ask("status")["n"], 4)
        self.cluster.reserve(1, "--as", "third")
        self.load.expect_sound()

    def proposal(self):
        (proposal,) = self.cluster.ask("group", "show")["pending"]["proposals"]
        return proposal

    @full_tier
    def test_the_second_operator_sees_the_proposed_keys(self):
        launch_with_two_operators(self.cluster, "--engine", "raft")
        host = copy_with_keys_of(self.cluster, "host")
        asked = self.cluster.ask("client", "request", "carol", self.cluster.tmp / "carol", dir=host)["fingerprint"]
        self.cluster.ask("client", "add", "carol", "--role", "desk", "--request", self.cluster.tmp / "carol", expect=1)
        self.assertEqual((self.proposal()["fingerprint"], len(self.proposal()["id"])), (asked, 32))
        self.assertIn(asked, self.cluster.run("group", "show").stdout)
        asked = self.cluster.ask("group", "request", self.cluster.tmp / "two", "--id", 2, dir=host)["fingerprint"]
        self.cluster.change("--request", self.cluster.tmp / "two", expect=1)
        self.assertEqual(
            [(member["what"], member["fingerprint"]) for member in self.proposal()["change"]["members"]],
            [("stays", None), ("stays", None), ("is replaced", asked)],
        )

    @full_tier
    def test_a_forged_request_under_a_later_key_convicts_its_primary(self):
        self.cluster.launch("--fault-injection", timers=DEFAULT_TIMERS)  # the primary must stay until it has lied
        first_roster = shutil.copy(self.cluster.dir / "cluster.toml", self.cluster.tmp / "first.toml")
        self.cluster.ask("client", "add", "night", "--role", "desk")
        self.cluster.ask("client", "rotate", "night")
        self.cluster.reserve(1, "--as", "night")
        primary = self.cluster.replicas()[0]["view"] % 4
        self.cluster.ask("fault", "set", f"{primary}=forge")
        self.cluster.reserve(2, "--as", "night")
        self.cluster.stop()
        evidence = self.cluster.ask("audit")["evidence"]
        self.assertEqual({(piece["accused"], piece["kind"]) for piece in evidence}, {(primary, "forged_request")})
        self.assertTrue(
            self.cluster.ask("evidence", "verify", evidence[0]["file"], "--roster", first_roster)["convicts"]
        )

    @full_tier
    def test_a_rotation_never_takes_keys_that_were_in_use(self):
        launch_with_two_operators(self.cluster, "--engine", "raft")
        office = copy_with_keys_of(self.cluster, "office", "operator")
        versions = []
        for machine in (
            office,
            self.cluster.dir,
            office,
            office,
        ):  # only the office's own command could retire its spare
            self.assertEqual(
                self.cluster.ask("client", "rotate", "desk-1", dir=machine, expect=1)["outcome"], "approvals_missing"
            )
            versions.append(
                self.cluster.ask("group", "approve", self.proposal()["id"], "--as", "second")["key_version"]
            )
        self.assertEqual(versions, [1, 2, 3, 4])

    @full_tier
    def test_a_rotation_makes_no_keys_where_its_cluster_was(self):
        self.cluster.launch()
        with self.cluster.paused(0, 1, 2, 3):
            rotation = self.cluster.begin("client", "rotate", "operator", "--timeout", 120)
            listing = ["ls", "-l", f"/proc/{rotation.pid}/fd"]
            wait_until(
                lambda: b"socket:" in subprocess.run(listing, capture_output=True).stdout, "it waits for the group"
            )
            moved = self.cluster.dir.rename(self.cluster.tmp / "moved")
        self.cluster.finish(rotation, expect=2)
        self.assertFalse(self.cluster.dir.exists())
        moved.rename(self.cluster.dir)
        self.cluster.ask("client", "rotate", "operator")

    @full_tier
    def test_an_operator_whose_keys_no_longer_count_is_told_so(self):
        launch_with_two_operators(self.cluster, "--engine", "raft")
        office, stale = (
            copy_with_keys_of(self.cluster, "office", "operator"),
            copy_with_keys_of(self.cluster, "stale", "operator"),
        )
        self.cluster.ask("client", "rotate", "operator", dir=office, expect=1)
        self.cluster.ask("group", "approve", self.proposal()["id"], "--as", "second")
        self.assertIn("client rotate operator", self.cluster.run("client", "list", dir=office, expect=3).stderr)
        self.assertIn(
            "revoked or given new keys",
            self.cluster.ask("client", "revoke", "desk-1", "--timeout", 1, dir=stale, expect=3)["reason"],
        )
        self.cluster.ask("client", "rotate", "operator", dir=office)
        self.cluster.ask("client", "list", dir=office)

    @full_tier
    def test_a_request_counts_for_one_rotation(self):
        self.cluster.launch("--engine", "raft")
        desk = copy_with_keys_of(self.cluster, "desk")
        for request in (self.cluster.tmp / "first", self.cluster.tmp / "second"):
            self.cluster.ask("client", "request", "desk-1", request, dir=desk)
            self.cluster.ask("client", "rotate", "desk-1", "--request", request)
            self.assertIn(
                "already", self.cluster.ask("client", "rotate", "desk-1", "--request", request, expect=1)["reason"]
            )
            shutil.copy(self.cluster.dir / "cluster.toml", desk)
        self.cluster.reserve(1, "--as", "desk-1", dir=desk)
