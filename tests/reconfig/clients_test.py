"""Adds, rotates and revokes the clients of a running group."""
import os
import shutil
import signal
import subprocess

from rig import ClusterTest, wait_until


class Clients(ClusterTest):
    def test_what_a_client_signed_stays_valid(self):
        self.start()
        self.start_load()
        self.ask("client", "add", "night", "--role", "desk")
        self.ask("client", "add", "night", "--role", "desk", expect=1)
        self.reserve(1, "--as", "night", "--receipt", self.tmp / "first")
        thief = self.tmp / "thief"
        shutil.copytree(self.dir, thief, ignore=shutil.ignore_patterns("replica-*"))
        self.ask("client", "rotate", "night")
        self.reserve(2, "--as", "night", "--timeout", 2, cluster=thief, expect=3)
        self.reserve(3, "--as", "night", "--receipt", self.tmp / "second")
        self.assertTrue(self.ask("client", "revoke", "night")["revoked"])
        self.run_words("book", "--as", "night", "reserve", "--voyage", "V", "--class", "C", "--booking", 4, expect=2)
        self.ask("client", "add", "eye", "--role", "reader")
        self.reserve(5, "--as", "eye", expect=1)
        self.change("--rotate", 0)
        self.expect_sound()
        for receipt in ("first", "second"):
            self.run_words("receipt", "verify", self.tmp / receipt, "--roster", self.dir / "cluster.toml")

    def test_two_operators_must_agree(self):
        self.start("--engine", "raft")
        self.change("--set", "operators_needed=2", expect=1)
        self.ask("client", "revoke", "operator", expect=1)
        self.ask("client", "add", "second", "--role", "operator")
        self.ask("client", "rotate", "operator")
        self.change("--set", "operators_needed=2")
        for words in (("client", "add", "third", "--role", "operator"), ("group", "change", "--add", "127.0.0.1")):
            for _ in range(2):  # one operator counts once
                self.assertEqual(self.ask(*words, expect=1)["outcome"], "approvals_missing")
            proposal, = self.ask("group", "show")["pending"]["proposals"]
            self.ask("group", "approve", proposal["id"], "--as", "second")
        self.assertEqual(self.ask("status")["n"], 4)
        self.reserve(1, "--as", "third")
        self.expect_sound()

    def elsewhere(self, name, *clients):
        """Another machine, with the present cluster.toml and the keys of these clients."""
        machine = self.tmp / name
        machine.mkdir()
        shutil.copy(self.dir / "cluster.toml", machine)
        for client in clients:
            shutil.copytree(self.dir / "clients" / client, machine / "clients" / client)
        return machine

    def start_with_two_operators(self):
        self.start("--engine", "raft")
        self.ask("client", "add", "second", "--role", "operator")
        self.change("--set", "operators_needed=2")

    def proposal(self):
        proposal, = self.ask("group", "show")["pending"]["proposals"]
        return proposal

    def test_the_second_operator_sees_the_proposed_keys(self):
        self.start_with_two_operators()
        host = self.elsewhere("host")
        asked = self.ask("client", "request", "carol", self.tmp / "carol", cluster=host)["fingerprint"]
        self.ask("client", "add", "carol", "--role", "desk", "--request", self.tmp / "carol", expect=1)
        self.assertEqual((self.proposal()["fingerprint"], len(self.proposal()["id"])), (asked, 32))
        self.assertIn(asked, self.run_words("group", "show")[0])
        asked = self.ask("group", "request", self.tmp / "two", "--id", 2, cluster=host)["fingerprint"]
        self.change("--request", self.tmp / "two", expect=1)
        self.assertEqual([(member["what"], member["fingerprint"]) for member in self.proposal()["change"]["members"]],
                         [("stays", None), ("stays", None), ("is replaced", asked)])

    def test_a_forged_request_under_a_later_key_convicts_its_primary(self):
        self.start("--fault-injection")
        first_roster = shutil.copy(self.dir / "cluster.toml", self.tmp / "first.toml")
        self.ask("client", "add", "night", "--role", "desk")
        self.ask("client", "rotate", "night")
        self.reserve(1, "--as", "night")
        primary = self.replicas()[0]["view"] % 4
        self.ask("fault", "set", primary, "forge")
        self.reserve(2, "--as", "night")
        self.run_words("stop")
        evidence = self.ask("audit")["evidence"]
        self.assertEqual({(piece["accused"], piece["kind"]) for piece in evidence}, {(primary, "forged_request")})
        self.assertTrue(self.ask("evidence", "verify", evidence[0]["file"], "--roster", first_roster)["convicts"])

    def test_a_rotation_never_takes_keys_that_were_in_use(self):
        self.start_with_two_operators()
        office = self.elsewhere("office", "operator")
        versions = []
        for machine in (office, self.dir, office, office):  # only the office's own command could retire its spare
            self.assertEqual(self.ask("client", "rotate", "desk-1", cluster=machine, expect=1)["outcome"], "approvals_missing")
            versions.append(self.ask("group", "approve", self.proposal()["id"], "--as", "second")["key_version"])
        self.assertEqual(versions, [1, 2, 3, 4])

    def test_a_rotation_makes_no_keys_where_its_cluster_was(self):
        self.start()
        pids = [int(file.read_text()) for file in self.dir.glob("replica-*/pid")]
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        rotation = self.begin("client", "rotate", "operator", "--timeout", 120)
        listing = ["ls", "-l", f"/proc/{rotation.pid}/fd"]
        wait_until(lambda: b"socket:" in subprocess.run(listing, capture_output=True).stdout, "it waits for the group")
        self.dir.rename(self.tmp / "moved")
        for pid in pids:
            os.kill(pid, signal.SIGCONT)
        rotation.communicate(timeout=300)
        is_made_again = self.dir.exists()
        shutil.rmtree(self.dir, ignore_errors=True)
        (self.tmp / "moved").rename(self.dir)
        self.assertEqual((rotation.returncode, is_made_again), (2, False))
        self.ask("client", "rotate", "operator")

    def test_an_operator_whose_keys_no_longer_count_is_told_so(self):
        self.start_with_two_operators()
        office, stale = self.elsewhere("office", "operator"), self.elsewhere("stale", "operator")
        self.ask("client", "rotate", "operator", cluster=office, expect=1)
        self.ask("group", "approve", self.proposal()["id"], "--as", "second")
        self.assertIn("client rotate operator", self.run_words("client", "list", cluster=office, expect=3)[1])
        self.assertIn("revoked or given new keys",
                      self.ask("client", "revoke", "desk-1", "--timeout", 2, cluster=stale, expect=3)["reason"])
        self.ask("client", "rotate", "operator", cluster=office)
        self.ask("client", "list", cluster=office)

    def test_a_request_counts_for_one_rotation(self):
        self.start("--engine", "raft")
        desk = self.elsewhere("desk")
        for request in (self.tmp / "first", self.tmp / "second"):
            self.ask("client", "request", "desk-1", request, cluster=desk)
            self.ask("client", "rotate", "desk-1", "--request", request)
            self.assertIn("already", self.ask("client", "rotate", "desk-1", "--request", request, expect=1)["reason"])
            shutil.copy(self.dir / "cluster.toml", desk)
        self.reserve(1, "--as", "desk-1", cluster=desk)
