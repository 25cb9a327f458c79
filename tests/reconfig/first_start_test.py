"""A store is made with its key, and a replica never starts without one."""
import shutil

from rig import ClusterTest


class FirstStart(ClusterTest):
    def refusal(self, number):
        return self.run_words("replica", "--id", number, expect=2)[1]

    def test_a_replica_without_its_store_is_refused_before_anything_is_made(self):
        self.run_words("init", "--desks", 1)
        self.assertLess((self.dir / "replica-0/store/data.mdb").stat().st_size, 2**19)
        self.assertTrue(self.ask("store", "check", "--replica", 0)["sound"])
        shutil.rmtree(self.dir / "replica-0/store")
        (self.dir / "replica-1/store/data.mdb").unlink()
        (self.dir / "replica-2/store/data.mdb").write_bytes(b"")
        for number in range(3):
            self.assertRegex(self.refusal(number), r"\A.*is missing or empty.*group change --replace.*\n\Z")
        self.assertFalse((self.dir / "replica-0/store").exists())
        shutil.copytree(self.dir / "replica-3/store", self.dir / "replica-0/store")
        self.assertIn("was made for replica 3", self.refusal(0))

    def test_a_request_never_gives_a_key_a_second_store(self):
        request = ("group", "request", "--new", "--id", 0, "--host", "127.0.0.1:7400")
        first, again = (self.ask(*request, self.tmp / name)["fingerprint"] for name in ("first", "again"))
        self.assertEqual(first, again)
        shutil.rmtree(self.dir / "replica-0/store")
        self.assertIn("has lost its store", self.run_words(*request, self.tmp / "third", expect=2)[1])

    def test_a_first_key_is_refused_on_the_store_of_its_successor(self):
        self.run_words("init", "--desks", 1)
        shutil.copy(self.dir / "replica-0/key", self.tmp / "key")
        self.run_words("group", "request", self.tmp / "request", "--id", 0, "--lost")
        shutil.copy(self.tmp / "key", self.dir / "replica-0/key")
        self.assertIn("must not vote again", self.refusal(0))

    def late_member(self, engine, size):
        self.run_words("init", "--desks", 1, "--engine", engine)
        late = size - 1
        shutil.copytree(self.dir / f"replica-{late}", self.tmp / "second")
        for number in range(late):
            self.run_words("start", "--detach", "--id", number)
        self.run_words("book", "--as", "operator", "open", "--voyage", "V", "--class", "C", "--suites", 9)
        self.run_words("start", "--detach")
        self.run_words("status", "--wait")
        self.run_words("stop", "--id", 1)
        self.reserve(1)  # which needs the late member's vote
        return late

    def test_a_raft_member_may_start_late(self):
        self.late_member("raft", 3)

    def test_a_pbft_member_may_start_late_and_its_second_copy_is_exposed(self):
        late = self.late_member("pbft", 4)
        self.run_words("stop", "--id", late)
        shutil.rmtree(self.dir / f"replica-{late}")
        (self.tmp / "second").rename(self.dir / f"replica-{late}")
        self.assertIn("is an old copy", self.refusal(late))
