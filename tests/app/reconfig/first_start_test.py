"""A store is made with its key, and a replica never starts without one."""
import shutil

from rig import ClusterTest


class FirstStart(ClusterTest):
    def refusal(self, number):
        return self.cluster.run("replica", "--id", number, expect=2).stderr

    def test_a_replica_without_its_store_is_refused_before_anything_is_made(self):
        self.cluster.init("--desks", 1)
        self.assertLess((self.cluster.dir / "replica-0/store/data.mdb").stat().st_size, 2**19)
        self.assertTrue(self.cluster.ask("store", "check", "--replica", 0)["sound"])
        shutil.rmtree(self.cluster.dir / "replica-0/store")
        (self.cluster.dir / "replica-1/store/data.mdb").unlink()
        (self.cluster.dir / "replica-2/store/data.mdb").write_bytes(b"")
        for number in range(3):
            self.assertRegex(self.refusal(number), r"\A.*is missing or empty.*group change --replace.*\n\Z")
        self.assertFalse((self.cluster.dir / "replica-0/store").exists())
        shutil.copytree(self.cluster.dir / "replica-3/store", self.cluster.dir / "replica-0/store")
        self.assertIn("was made for replica 3", self.refusal(0))

    def test_a_request_never_gives_a_key_a_second_store(self):
        request = ("group", "request", "--new", "--id", 0, "--host", "127.0.0.1:7400")
        first, again = (self.cluster.ask(*request, self.cluster.tmp / name)["fingerprint"] for name in ("first", "again"))
        self.assertEqual(first, again)
        shutil.rmtree(self.cluster.dir / "replica-0/store")
        self.assertIn("has lost its store", self.cluster.run(*request, self.cluster.tmp / "third", expect=2).stderr)

    def test_a_first_key_is_refused_on_the_store_of_its_successor(self):
        self.cluster.init("--desks", 1)
        shutil.copy(self.cluster.dir / "replica-0/key", self.cluster.tmp / "key")
        self.cluster.run("group", "request", self.cluster.tmp / "request", "--id", 0, "--lost")
        shutil.copy(self.cluster.tmp / "key", self.cluster.dir / "replica-0/key")
        self.assertIn("must not vote again", self.refusal(0))

    def late_member(self, engine, size):
        self.cluster.init("--desks", 1, "--engine", engine)
        late = size - 1
        shutil.copytree(self.cluster.replica_dir(late), self.cluster.tmp / "second")
        for number in range(late):
            self.cluster.run("start", "--detach", "--id", number)
        self.cluster.run("book", "--as", "operator", "open", "--voyage", "V", "--class", "C", "--suites", 9)
        self.cluster.start()
        self.cluster.run("status", "--wait")
        self.cluster.run("stop", "--id", 1)
        self.cluster.reserve(1)  # which needs the late member's vote
        return late

    def test_a_raft_member_may_start_late(self):
        self.late_member("raft", 3)

    def test_a_pbft_member_may_start_late_and_its_second_copy_is_exposed(self):
        late = self.late_member("pbft", 4)
        self.cluster.run("stop", "--id", late)
        shutil.rmtree(self.cluster.replica_dir(late))
        (self.cluster.tmp / "second").rename(self.cluster.replica_dir(late))
        self.assertIn("is an old copy", self.refusal(late))
