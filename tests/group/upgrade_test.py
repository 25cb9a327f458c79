"""Upgrades a running group to a program with one rule more, and starts from stores of the previous format."""
import os
import pathlib
import re
import socket

import kept_harbor
from rig import HarborTest, wait_until

NEXT = os.environ["BREAKWATER_NEXT_PROGRAM"]


class Upgrade(HarborTest):
    def upgrade(self, number):
        self.kill(number)
        self.run_words("start", "--detach", program=NEXT)
        self.wait_for_votes(number)
        self.books_on()

    def test_member_by_member_under_load(self):
        self.start()
        self.start_load()
        self.upgrade(1)
        self.upgrade(2)
        self.assertIn("replicas 0, 3", self.change("--rules", "latest", expect=1)["reason"])
        self.upgrade(0)
        self.reserve(13)  # new programs speak the old rules
        self.assertEqual(self.change("--rules", "latest")["rules"], 4)
        self.assertEqual(self.reserve(13, expect=1)["reason"], "malformed")
        log = self.dir / "replica-3" / "log"
        wait_until(lambda: "install the newer program" in log.read_text().splitlines()[-1], "the old program has stopped")
        wait_until(lambda: not (self.dir / "replica-3" / "pid").exists(), "its process has ended")
        self.run_words("start", "--detach", program=NEXT)
        self.wait_for_votes(3)
        self.kill(1)
        self.books_on()
        self.assertIn("install the newer program", self.run_words("audit", expect=2)[1])
        self.expect_sound(program=NEXT)

    def from_format_6(self, engine):
        kept_harbor.unpack(pathlib.Path(__file__).with_name(f"format-6-{engine}.json"), self.dir)
        sockets = []

        def free_port(match):
            sockets.append(socket.create_server(("127.0.0.1", 0)))
            return f"{match[1]}{sockets[-1].getsockname()[1]}"

        file = self.dir / "cluster.toml"
        file.write_text(re.sub(r"(_port = )\d+", free_port, file.read_text()))
        for each in sockets:
            each.close()
        self.run_words("start", "--detach")
        self.assertIn("the store now has format 7", (self.dir / "replica-0" / "log").read_text())
        self.kill(2)  # for all that the operator knows, it may come back with the older program
        self.assertIn("replica 2 does not answer", self.ask("client", "add", "night", "--role", "desk", expect=1)["reason"])
        self.run_words("start", "--detach")
        self.ask("client", "add", "night", "--role", "desk")
        self.change("--add", "127.0.0.1")
        sold = self.ask("book", "reserve", "--voyage", "V1", "--class", "C", "--booking", 6)
        self.assertEqual(sold["result"]["suite"], "C-6")
        self.expect_sound()

    def test_pbft_stores_of_the_previous_format(self):
        self.from_format_6("pbft")

    def test_raft_stores_of_the_previous_format(self):
        self.from_format_6("raft")
