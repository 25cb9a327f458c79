"""What a host can do for its replicas without an operator's key."""
import shutil

from rig import ClusterTest, wait_until


class DataDirs(ClusterTest):
    def test_start_includes_a_member_that_has_not_finished_leaving(self):
        self.start("--engine", "raft")
        self.kill(2)
        self.change("--remove", 2, "--add", "127.0.0.1")
        self.run_words("stop")
        key = self.dir / "replica-2" / "key"
        self.assertTrue(key.exists())
        self.run_words("start", "--detach")
        wait_until(lambda: not key.exists(), "the leaver has seen the next configuration begin")
        self.expect_sound()

    def test_start_tells_how_to_run_a_replica_that_is_not_admitted_yet(self):
        self.run_words("init")
        for number, how in ((2, ["--lost"]), (4, ["--host", "127.0.0.1"])):
            self.run_words("group", "request", self.tmp / f"request-{number}", "--id", number, *how)
            self.assertIn(f"breakwater replica --id {number}", self.run_words("start", "--detach", "--id", number, expect=2)[1])

    def test_a_host_that_lost_its_store_is_told_to_ask(self):
        self.start("--engine", "raft")
        self.change("--rotate", 1)
        self.wait_for_votes(2)
        self.run_words("stop")
        shutil.rmtree(self.dir / "replica-2" / "store")
        self.assertIn("breakwater rejoin --id 2", self.run_words("replica", "--id", 2, expect=2)[1])
        shutil.rmtree(self.dir / "clients" / "operator")
        self.assertIn("group request replica-2.request --id 2 --lost", self.run_words("replica", "--id", 2, expect=2)[1])

    def test_a_request_keeps_a_key_that_cluster_toml_does_not_know(self):
        self.start("--engine", "raft")
        stale = (self.dir / "cluster.toml").read_text()
        self.change("--rotate", 1)
        self.wait_for_votes(2)
        self.run_words("stop")
        (self.dir / "cluster.toml").write_text(stale)
        key = self.dir / "replica-2" / "key"
        before = key.read_text()
        refusal = self.run_words("group", "request", self.tmp / "request", "--id", 2, expect=2)[1]
        self.assertIn("take the latest cluster.toml", refusal)
        self.assertEqual(key.read_text(), before)
