"""`start` knows its own processes from those of a copied directory, which have the same keys and addresses."""

import shutil

from rig import ClusterTest, wait_until


class Copy(ClusterTest):
    def setUp(self):
        super().setUp()
        self.cluster.init()
        self.copy = shutil.copytree(self.cluster.dir, self.cluster.tmp / "copy")
        self.cluster.start()

    def expect_start_to_fail(self, *words):
        before = set(self.cluster.processes())
        done = self.cluster.run("start", "--detach", *words, dir=self.copy, expect=2)
        self.assertNotIn("ready", done.stdout)
        self.assertIn("cannot start", done.stderr)
        self.assertEqual(set(self.cluster.processes()), before)

    def test_no_replica_starts_if_the_port_of_one_is_taken(self):
        self.cluster.run("stop", "--id", 0)
        self.expect_start_to_fail()
        self.assertFalse((self.copy / "replica-0/log").exists())

    def test_the_original_cannot_answer_for_a_replica_that_waits_for_its_port(self):
        self.cluster.begin_replica(1, dir=self.copy)
        wait_until(lambda: "its host" in self.cluster.run("health", dir=self.copy, expect=1).stdout, "it waits")
        self.expect_start_to_fail("--id", 1)
