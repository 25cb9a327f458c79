"""What a host can do for its replicas without an operator's key."""

import shutil

from rig import ClusterTest, wait_until


class DataDirs(ClusterTest):
    def test_start_includes_a_member_that_has_not_finished_leaving(self):
        self.cluster.launch("--engine", "raft")
        self.cluster.kill(2)
        self.cluster.change("--remove", 2, "--add", "127.0.0.1")
        self.cluster.stop()
        key = self.cluster.replica_dir(2) / "key"
        self.assertTrue(key.exists())
        self.cluster.start()
        wait_until(lambda: not key.exists(), "the leaver has seen the next configuration begin")
        self.load.expect_sound()

    def test_start_tells_how_to_run_a_replica_that_is_not_admitted_yet(self):
        self.cluster.init()
        for number, how in ((2, ["--lost"]), (4, ["--host", "127.0.0.1"])):
            self.cluster.run("group", "request", self.cluster.tmp / f"request-{number}", "--id", number, *how)
            self.assertIn(
                f"breakwater replica --id {number}",
                self.cluster.run("start", "--detach", "--id", number, expect=2).stderr,
            )

    def test_a_host_that_lost_its_store_is_told_to_ask(self):
        self.cluster.launch("--engine", "raft")
        self.cluster.change("--rotate", 1)
        self.cluster.wait_for_votes(2)
        self.cluster.stop()
        shutil.rmtree(self.cluster.replica_dir(2) / "store")
        self.assertIn("breakwater group change --replace 2", self.cluster.run("replica", "--id", 2, expect=2).stderr)
        shutil.rmtree(self.cluster.dir / "clients" / "operator")
        self.assertIn(
            "group request replica-2.request --id 2 --lost", self.cluster.run("replica", "--id", 2, expect=2).stderr
        )

    def test_a_mistyped_id_erases_no_member_that_the_group_needs(self):
        self.cluster.launch("--engine", "raft")
        self.cluster.kill(2)
        shutil.rmtree(self.cluster.replica_dir(2) / "store")
        request = "group", "request", self.cluster.tmp / "request", "--lost", "--id"
        key = self.cluster.replica_dir(1) / "key"
        before = key.read_text()

        self.assertRegex(self.cluster.run(*request, 1, expect=2).stderr, r"\A.*replica 1 .*stop it first.*\n\Z")
        self.cluster.reserve(1)
        self.cluster.stop()
        self.assertIn("no quorum without it", self.cluster.run(*request, 1, expect=2).stderr)
        shutil.rmtree(self.cluster.replica_dir(2))
        self.assertIn("no quorum without it", self.cluster.run(*request, 1, expect=2).stderr)
        self.assertEqual(key.read_text(), before)
        self.assertEqual(list(self.cluster.dir.glob("replica-*/store.former*")), [])
        self.cluster.run(*request, 2)

    def test_a_request_keeps_a_key_that_cluster_toml_does_not_know(self):
        self.cluster.launch("--engine", "raft")
        stale = (self.cluster.dir / "cluster.toml").read_text()
        self.cluster.change("--rotate", 1)
        self.cluster.wait_for_votes(2)
        self.cluster.stop()
        (self.cluster.dir / "cluster.toml").write_text(stale)
        key = self.cluster.replica_dir(2) / "key"
        before = key.read_text()
        refusal = self.cluster.run("group", "request", self.cluster.tmp / "request", "--id", 2, expect=2).stderr
        self.assertIn("take the latest cluster.toml", refusal)
        self.assertEqual(key.read_text(), before)
