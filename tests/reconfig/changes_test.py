"""Changes the members, the engine and the settings of a running group."""
import contextlib
import os
import shutil
import signal
import socket

from rig import ClusterTest, wait_until


class Changes(ClusterTest):
    def test_from_three_that_may_crash_to_seven_that_may_lie_and_back(self):
        self.start("--engine", "raft")
        self.start_load()
        self.assertEqual(self.change("--engine", "pbft", "--add", "127.0.0.1")["voting"], [0, 1, 2, 3])
        self.assertEqual(self.change(*["--add", "127.0.0.1"] * 3)["f"], 2)
        self.run_words("book", "--receipt", self.tmp / "receipt", "reserve", "--voyage", "V", "--class", "C", "--booking", 1)
        self.kill(1)
        self.kill(5)
        shutil.rmtree(self.dir / "replica-5")
        self.assertNotIn(1, self.change("--replace", 5)["voting"])
        self.expect_bookings()
        self.run_words("start", "--detach")  # the absent member follows with the keys that were left for it
        self.wait_for_votes(1)
        left = self.change("--engine", "raft", "--remove", 0, "--remove", 6)["may_be_switched_off"]
        self.assertEqual([member["id"] for member in left], [0, 6])
        wait_until(lambda: not list(self.dir.glob("replica-[06]/key*")), "those who left have erased their keys")
        self.assertEqual([c["engine"] for c in self.ask("group", "show")["configurations"]], ["raft", "pbft", "pbft", "pbft", "raft"])
        self.expect_sound()
        self.run_words("receipt", "verify", self.tmp / "receipt", "--roster", self.dir / "cluster.toml")

    def keys_ports_settings_and_the_lead(self, engine):
        self.start("--engine", engine)
        old = self.tmp / "old"
        shutil.copytree(self.dir, old, ignore=shutil.ignore_patterns("replica-*"))
        self.start_load()
        self.change("--rotate", 1, "--dry-run")
        stolen = [file.read_text() for file in (self.dir / "replica-1").glob("key*")]
        self.change("--rotate", 1)
        wait_until(lambda: not list((self.dir / "replica-1").glob("key.next-*")), "its unused keys are erased")
        self.assertNotIn((self.dir / "replica-1" / "key").read_text(), stolen)
        self.change("--move", "2=127.0.0.2", "--set", "checkpoint_interval=8", "--set", "log_window=32")
        self.ask("group", "lead", 2)
        self.assertIn(self.replicas()[2]["role"], ("primary", "leader"))
        self.kill(0)
        shutil.rmtree(self.dir / "replica-0" / "store")
        self.run_words("replica", "--id", 0, expect=2)
        self.ask("rejoin", "--id", 0)
        self.kill(2)  # from here on, the group needs the new member
        self.expect_bookings()
        self.reserve(1, cluster=old)  # a client that slept through all of it
        self.assertIn("configuration = 5", (old / "cluster.toml").read_text())
        self.expect_sound()

    def test_keys_ports_settings_and_the_lead_of_pbft(self):
        self.keys_ports_settings_and_the_lead("pbft")

    def test_keys_ports_settings_and_the_lead_of_raft(self):
        self.keys_ports_settings_and_the_lead("raft")

    def test_a_member_holds_few_offers(self):
        self.start()
        for _ in range(12):
            self.change("--rotate", 1, "--dry-run")
        self.assertEqual(len(list((self.dir / "replica-1").glob("key.next-*"))), 8)
        self.assertEqual(self.change("--rotate", 1)["voting"], [0, 1, 2, 3])

    def test_what_cannot_start_is_refused(self):
        self.start()
        self.assertIn("at least 4", self.change("--remove", 3, expect=1)["reason"])
        self.run_words("group", "change", "--remove", 9, expect=2)
        self.run_words("group", "change", "--set", "tick_ms=0", expect=2)
        self.assertIn("tick_ms", self.change("--set", "tick_ms=1000", "--set", "max_clock_skew_ms=100", expect=1)["reason"])
        self.assertIn("works", self.change("--move", "1=far.invalid:7000", expect=1)["reason"])
        with socket.create_server(("127.0.0.2", 0)) as other:
            self.assertIn("cannot listen", self.change("--move", "1=127.0.0.2:%d" % other.getsockname()[1], "--timeout", 4, expect=1)["reason"])
        self.change("--add", "127.0.0.1", "--as", "desk-1", expect=1)
        self.change("--add", "127.0.0.1", "--dry-run")
        self.assertFalse((self.dir / "replica-4").exists())
        self.assertIn("replica 4", self.change("--add", "far.invalid:7000", "--timeout", 4, expect=1)["reason"])
        self.assertIsNotNone(self.ask("group", "show")["pending"])
        self.ask("group", "cancel")
        self.kill(3)
        self.assertIn("replica 2 works", self.change("--replace", 2, expect=1)["reason"])
        self.assertIn("replicas 1, 3", self.change("--rotate", 0, "--absent", 1, expect=1)["reason"])
        self.reserve(1)
        shown = self.ask("group", "show")
        self.assertEqual((len(shown["configurations"]), shown["pending"]), (1, None))

    def test_only_a_faulty_replica_is_replaced_while_it_runs(self):
        self.start("--fault-injection", start=["--byzantine", "3=silent"])  # so the group needs every other member
        self.start_load()
        self.assertIn("replica 2 works", self.change("--replace", 2, expect=1)["reason"])
        self.expect_bookings()
        self.assertIn(3, self.change("--replace", 3)["voting"])
        self.expect_sound()

    def test_no_key_is_erased_while_the_group_cannot_decide(self):
        self.start("--fault-injection", start=["--byzantine", "3=silent"])
        self.kill(2)
        self.change("--replace", 2, "--timeout", 4, expect=3)
        self.assertIn("fewer operators", self.change("--replace", 2, "--set", "operators_needed=2", expect=1)["reason"])
        self.run_words("start", "--detach")
        self.reserve(1)

    @contextlib.contextmanager
    def paused(self, number):
        pid = int((self.dir / f"replica-{number}" / "pid").read_text())
        os.kill(pid, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(pid, signal.SIGCONT)

    def test_a_slow_member_keeps_its_keys(self):
        other = self.start_with_two_operators()
        self.kill(2)
        proposal, kept = self.propose("change", "--replace", 2), (self.dir / "change.pending").read_bytes()
        self.ask("group", "approve", proposal, "--as", "second")
        (self.dir / "change.pending").write_bytes(kept)  # as if the command had been killed at the very end
        with self.paused(2):
            self.assertEqual(self.change("--replace", 2, "--as", "operator")["configuration"], 3)
            refusal = self.change("--rotate", 1, "--as", "second", "--timeout", 4, cluster=other, expect=1)["reason"]
        self.assertIn("--absent 2", refusal)
        self.wait_for_votes(2)

    def propose(self, *words):
        """Returns the name of the proposal."""
        said = self.ask("group", *words, "--as", "operator", expect=1)["reason"].split()
        return said[said.index("approve") + 1]

    def start_with_two_operators(self, *init):
        """Returns the second operator's directory."""
        self.start(*init)
        self.ask("client", "add", "second", "--role", "operator")
        self.change("--set", "operators_needed=2")
        other = self.tmp / "other"
        shutil.copytree(self.dir, other, ignore=shutil.ignore_patterns("replica-*"))
        return other

    def test_a_resume_file_does_not_stand_for_a_change_that_was_undone_or_lost(self):
        other = self.start_with_two_operators("--replicas", 5)
        resume_file = self.dir / "change.pending"
        removal = self.propose("change", "--remove", 4)
        for _ in range(2):  # as after an interruption
            self.assertEqual(self.ask("group", "approve", removal, "--as", "second", cluster=other)["configuration"], 3)
        kept = resume_file.read_bytes()
        self.run_words("group", "request", self.tmp / "request", "--id", 4, "--host", "127.0.0.1", "--lost")
        self.begin_replica("--id", 4)
        self.ask("group", "approve", self.propose("change", "--request", self.tmp / "request"), "--as", "second", cluster=other)
        resume_file.write_bytes(kept)
        self.propose("change", "--remove", 4)
        first = self.propose("lead", 1)
        self.propose("lead", 3)
        kept = resume_file.read_bytes()
        self.assertEqual(self.propose("lead", 1), first)
        self.ask("group", "approve", first, "--as", "second", cluster=other)
        resume_file.write_bytes(kept)
        self.propose("lead", 3)

    def test_a_liar_that_forgets_its_next_keys_does_not_hold_up_a_change(self):
        self.start()
        command = self.begin("group", "change", "--add", "127.0.0.1")
        while not (self.dir / "change.pending").exists() and command.poll() is None:
            pass
        for spare in (self.dir / "replica-3").glob("key.next-*"):
            spare.unlink()
        self.assertEqual((command.communicate()[1].count("not ready"), command.returncode), (0, 0))

    def test_the_resume_file_of_an_old_change_does_not_stand_for_a_new_one(self):
        self.start_with_two_operators()
        resume_file = self.dir / "change.pending"

        def with_two_operators(*words):
            proposal, kept = self.propose("change", *words), resume_file.read_bytes()
            self.ask("group", "approve", proposal, "--as", "second")
            resume_file.write_bytes(kept)  # as if the second operator had another machine

        for _ in range(2):
            self.kill(2)
            shutil.rmtree(self.dir / "replica-2" / "store")
            with_two_operators("--replace", 2)
        with_two_operators("--rotate", 1)
        os.utime(resume_file, (0, 0))
        with_two_operators("--rotate", 1)
        self.assertEqual(self.change("--rotate", 1, "--as", "operator")["outcome"], "begun")  # the resume file is new now
        self.assertEqual(self.ask("status")["configuration"], 6)

    def test_an_interrupted_change_goes_on_and_happens_once(self):
        self.start()
        self.start_load()
        moments = [lambda n: (self.dir / "change.pending").exists(),
                   lambda n: (self.dir / f"replica-{n}" / "pid").exists(),
                   lambda n: (self.dir / f"replica-{n}" / "key").exists()]
        for number, has_come in enumerate(moments, 4):
            command = self.begin("group", "change", "--add", "127.0.0.1")
            while command.poll() is None and not has_come(number):
                pass
            command.kill()
            command.wait()
            if (self.dir / "change.pending").exists():
                self.change("--add", "127.0.0.1")
            self.assertEqual(self.ask("status")["n"], number + 1)
        self.expect_sound()

    def test_of_two_operators_one_wins_and_the_other_is_told(self):
        self.start()
        self.ask("client", "add", "second", "--role", "operator")
        other = self.tmp / "other"
        shutil.copytree(self.dir, other, ignore=shutil.ignore_patterns("replica-*"))
        first = self.begin("group", "change", "--add", "far.invalid:7000")
        wait_until(lambda: self.ask("group", "show")["pending"], "the first plan is approved")
        self.change("--set", "pipeline=4", "--as", "second", cluster=other)
        self.assertIn("another operator", first.communicate()[1])
        self.assertEqual((first.returncode, self.ask("status")["n"]), (1, 4))

    def test_a_host_asks_and_never_sees_the_operators_key(self):
        self.start()
        host = self.tmp / "host"
        host.mkdir()
        shutil.copy(self.dir / "cluster.toml", host)
        self.run_words("group", "request", self.tmp / "request", "--id", 7, "--host", "127.0.0.1", cluster=host)
        self.begin_replica("--id", 7, cluster=host)
        self.assertIn(7, self.change("--request", self.tmp / "request")["voting"])
        self.assertFalse((self.dir / "replica-7").exists() or (host / "clients").exists())

    def test_a_learner_follows_from_nothing_across_a_reconfiguration(self):
        self.start()
        self.start_load()
        self.begin_replica("--learn")
        wait_until(lambda: "as a learner" in (self.tmp / "log").read_text(), "the learner runs")
        self.change("--engine", "raft")
        self.expect_bookings()
        self.stop_load()
        last = f'"booking":"{max(self.sold)}"'
        wait_until(lambda: last in self.run_words("log", "--replica", 100, "--json", expect=None)[0],
                   "the learner has the last booking")
        self.assertEqual(self.ask("status")["n"], 4)
        self.load = None
        self.expect_sound()
