"""`start` when other processes have its ports, such as those of a copied directory, which have the same keys too."""

import shutil
import socket

from rig import ClusterTest, wait_until


class TakenPort(ClusterTest):
    def hold(self, port):
        """Listens with a full accept queue, so that a further connect() gets no answer."""
        address = ("127.0.0.1", port)
        self.enterContext(socket.create_server(address, backlog=0))
        self.enterContext(socket.create_connection(address))

    def test_a_listener_that_accepts_nothing_blocks_no_command(self):
        self.cluster.init()
        port = self.cluster.first_port + 1
        self.hold(port)
        self.assertIn(f"listens on port {port}", self.cluster.run("start", "--detach", expect=2).stderr)
        self.assertNotEqual(self.cluster.ask("doctor", "--timeout", 1, expect=None)["verdict"], "healthy")

    def test_a_new_cluster_is_not_made_so_that_other_ports_can_be_tried(self):
        port = self.cluster.first_port
        self.hold(port)
        refused = self.cluster.run("start", "--detach", "--base-port", port, expect=2)
        self.assertIn("no cluster was made", refused.stderr)
        self.assertIn("ready", self.cluster.run("start", "--detach", "--base-port", port + 2).stdout)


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
