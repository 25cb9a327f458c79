"""Adds, rotates and revokes the clients of a running group."""
import shutil

from rig import HarborTest


class Clients(HarborTest):
    def test_what_a_client_signed_stays_valid(self):
        self.start()
        self.start_load()
        self.ask("client", "add", "night", "--role", "desk")
        self.ask("client", "add", "night", "--role", "desk", expect=1)
        self.reserve(1, "--as", "night", "--receipt", self.home / "first")
        thief = self.home / "thief"
        shutil.copytree(self.dir, thief, ignore=shutil.ignore_patterns("replica-*"))
        self.ask("client", "rotate", "night")
        self.reserve(2, "--as", "night", "--timeout", 2, harbor=thief, expect=3)
        self.reserve(3, "--as", "night", "--receipt", self.home / "second")
        self.assertTrue(self.ask("client", "revoke", "night")["revoked"])
        self.run_words("book", "--as", "night", "reserve", "--voyage", "V", "--class", "C", "--booking", 4, expect=2)
        self.ask("client", "add", "eye", "--role", "reader")
        self.reserve(5, "--as", "eye", expect=1)
        self.change("--rotate", 0)
        self.expect_sound()
        for receipt in ("first", "second"):
            self.run_words("receipt", "verify", self.home / receipt, "--roster", self.dir / "cluster.toml")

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
