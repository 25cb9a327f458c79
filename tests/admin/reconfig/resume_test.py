"""A change that was interrupted or held up goes on, and happens once."""

import os
import shutil
import time

from admin.reconfig.operators import copy_without_replicas, launch_with_two_operators, propose
from rig import ClusterTest


class Resume(ClusterTest):
    def test_an_interrupted_change_goes_on_and_happens_once(self):
        self.cluster.launch()
        self.load.start()
        moments = [
            lambda n: (self.cluster.dir / "change.pending").exists(),
            lambda n: (self.cluster.replica_dir(n) / "pid").exists(),
            lambda n: (self.cluster.replica_dir(n) / "key").exists(),
        ]
        for number, has_come in enumerate(moments, 4):
            command = self.cluster.begin("group", "change", "--add", "127.0.0.1")
            while command.poll() is None and not has_come(number):
                time.sleep(0.001)  # wait_until() would miss the moment
            command.kill()
            command.wait()
            if (self.cluster.dir / "change.pending").exists():
                self.cluster.change("--add", "127.0.0.1")
            self.assertEqual(self.cluster.ask("status")["n"], number + 1)
        self.load.expect_sound()

    def test_a_resume_file_does_not_stand_for_a_change_that_was_undone_or_lost(self):
        launch_with_two_operators(self.cluster, "--replicas", 5)
        other = copy_without_replicas(self.cluster, "other")
        resume_file = self.cluster.dir / "change.pending"
        removal = propose(self.cluster, "change", "--remove", 4)
        for _ in range(2):  # as after an interruption
            self.assertEqual(
                self.cluster.ask("group", "approve", removal, "--as", "second", dir=other)["configuration"], 3
            )
        kept = resume_file.read_bytes()
        self.cluster.run("group", "request", self.cluster.tmp / "request", "--id", 4, "--host", "127.0.0.1", "--lost")
        self.cluster.begin_replica(4)
        readmission = propose(self.cluster, "change", "--request", self.cluster.tmp / "request")
        self.cluster.ask("group", "approve", readmission, "--as", "second", dir=other)
        resume_file.write_bytes(kept)
        propose(self.cluster, "change", "--remove", 4)
        first = propose(self.cluster, "lead", 1)
        propose(self.cluster, "lead", 3)
        kept = resume_file.read_bytes()
        self.assertEqual(propose(self.cluster, "lead", 1), first)
        self.cluster.ask("group", "approve", first, "--as", "second", dir=other)
        resume_file.write_bytes(kept)
        propose(self.cluster, "lead", 3)

    def test_the_resume_file_of_an_old_change_does_not_stand_for_a_new_one(self):
        launch_with_two_operators(self.cluster)
        resume_file = self.cluster.dir / "change.pending"

        def with_two_operators(*words):
            proposal, kept = propose(self.cluster, "change", *words), resume_file.read_bytes()
            self.cluster.ask("group", "approve", proposal, "--as", "second")
            resume_file.write_bytes(kept)  # as if the second operator had another machine

        for _ in range(2):
            self.cluster.kill(2)
            shutil.rmtree(self.cluster.replica_dir(2) / "store")
            with_two_operators("--replace", 2)
        with_two_operators("--rotate", 1)
        os.utime(resume_file, (0, 0))
        with_two_operators("--rotate", 1)
        self.assertEqual(
            self.cluster.change("--rotate", 1, "--as", "operator")["outcome"], "begun"
        )  # the resume file is new now
        self.assertEqual(self.cluster.ask("status")["configuration"], 6)

    def test_a_liar_that_forgets_its_next_keys_does_not_hold_up_a_change(self):
        self.cluster.launch()
        command = self.cluster.begin("group", "change", "--add", "127.0.0.1")
        while not (self.cluster.dir / "change.pending").exists() and command.poll() is None:
            time.sleep(0.001)  # wait_until() would miss the moment
        for spare in self.cluster.replica_dir(3).glob("key.next-*"):
            spare.unlink()
        self.assertNotIn("not ready", self.cluster.finish(command).stderr)
