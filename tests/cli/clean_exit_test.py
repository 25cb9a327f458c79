"""Starting twice, stopping, and what `status` reports then."""

import os
import signal

from rig import PROGRAM, Cluster, ClusterTest, wait_until
from rig.signal_masks import is_in_mask

STATUS_FIELDS = {"engine", "n", "f", "quorum", "quorum_healthy", "cluster", "survives", "replicas"}
REPLICA_FIELDS = {
    "id",
    "up",
    "role",
    "view",
    "chosen",
    "executed",
    "stable_checkpoint",
    "state_digest",
    "suspects",
    "byzantine",
    "uptime_s",
    "rss_bytes",
}


class Init(ClusterTest):
    def test_an_unreadable_default_cluster_directory_does_not_affect_others(self):
        """Root may search any directory. But a link to itself fails in the same way as a directory that is not ours."""
        (self.cluster.tmp / "cluster").symlink_to("cluster")
        self.cluster.run("init", "--desks", 1, dir="other", cwd=self.cluster.tmp)

    def test_an_interrupted_init_leaves_nothing(self):
        """Otherwise secret keys would stay on the disk without anybody knowing."""
        init = self.cluster.begin("init", "--desks", 10000)
        wait_until(lambda: os.listdir(self.cluster.tmp), "it has begun")
        init.send_signal(signal.SIGINT)
        self.cluster.finish(init, expect=2)
        self.assertEqual(os.listdir(self.cluster.tmp), [])


class StartAndStop(ClusterTest):
    def setUp(self):
        super().setUp()
        self.cluster.init("--fault-injection")

    def pid_file(self, number):
        return self.cluster.replica_dir(number) / "pid"

    def start_in_foreground(self, **how):
        start = self.cluster.begin("start", **how)
        self.assertEqual(start.stdout.readline(), "ready\n")
        return start

    def expect_nothing_runs(self):
        self.assertEqual(self.cluster.processes(), [])

    def test_a_second_start_starts_nothing_and_stop_leaves_nothing(self):
        self.cluster.start()
        before = self.cluster.processes()
        self.assertEqual(len(before), 4)
        self.cluster.start()
        self.assertCountEqual(self.cluster.processes(), before)
        self.cluster.stop()
        self.expect_nothing_runs()
        self.assertEqual(list(self.cluster.dir.glob("*/pid")), [])
        self.cluster.stop()  # succeeds although there is nothing to stop

    def test_a_start_that_is_refused_starts_nothing(self):
        self.cluster.start()
        for number in (0, 1):
            self.cluster.kill(number)
        self.cluster.run("start", "--byzantine", "3=silent", expect=2)
        self.assertEqual(len(self.cluster.processes()), 2)

    def test_stop_ends_a_start_that_is_under_way(self):
        start = self.cluster.begin("start", "--detach")
        wait_until(lambda: self.pid_file(0).exists() or start.poll() is not None, "a replica runs")
        self.cluster.stop()
        self.cluster.finish(start, expect=None)
        self.expect_nothing_runs()

    def test_stop_ends_what_was_started_by_hand_also_in_the_default_cluster_directory(self):
        here = {
            "cwd": self.cluster.tmp,
            "env": {name: value for name, value in os.environ.items() if name != "BREAKWATER_DIR"},
        }
        replicas = (
            self.cluster.spawn(PROGRAM, "replica", "--id", "01", **here),
            self.cluster.begin("replica", "--id", 2),
        )
        wait_until(lambda: self.pid_file(1).exists() and self.pid_file(2).exists(), "both run")
        self.cluster.finish(self.cluster.spawn(PROGRAM, "stop", **here))
        for replica in replicas:
            self.cluster.finish(replica)
        self.expect_nothing_runs()

    def test_a_stale_pid_file_harms_no_other_cluster(self):
        """Process ids are reused: a stale pid file may name the same replica of another cluster."""
        neighbour = self.enterContext(Cluster())
        neighbour.init()
        neighbour.start()
        self.cluster.start()
        self.cluster.kill(0)
        self.pid_file(0).write_text(f"{neighbour.pid(0)}\n")
        self.cluster.start()
        self.cluster.stop()
        self.assertEqual(len(neighbour.processes()), 4)

    def test_a_signal_to_start_stops_all_replicas(self):
        for number in (signal.SIGINT, signal.SIGQUIT, signal.SIGHUP):  # Ctrl-C, Ctrl-\, and a terminal that is closed
            start = self.start_in_foreground(
                prefix=["env", "--default-signal"]
            )  # the tests themselves may run under nohup
            start.send_signal(number)
            self.assertEqual(start.stdout.read(), "")
            self.cluster.finish(start)
            self.expect_nothing_runs()

    def test_start_fails_when_its_replicas_are_killed(self):
        for number, code in ((signal.SIGTERM, 0), (signal.SIGKILL, 2)):
            start = self.start_in_foreground()
            for pid in set(self.cluster.processes()) - {start.pid}:
                os.kill(pid, number)
            self.cluster.finish(start, expect=code)

    def test_nohup_keeps_start_alive(self):
        start = self.start_in_foreground(prefix=["nohup"])
        self.assertTrue(is_in_mask(start.pid, "SigIgn", signal.SIGHUP))
        start.terminate()
        self.cluster.finish(start)

    def test_nothing_runs_on_for_a_reader_that_has_gone(self):
        reader, writer = os.pipe()
        os.close(reader)
        self.addCleanup(os.close, writer)
        self.cluster.run("start", stdout=writer, expect=3)
        self.expect_nothing_runs()

    def test_closed_descriptors_do_not_reach_the_store(self):
        """New files take the lowest free descriptors.

        So with closed standard descriptors, the log could go into the store.
        """
        self.cluster.start()
        self.cluster.kill(1)
        replica = self.cluster.begin("replica", "--id", 1, prefix=["sh", "-c", 'exec "$@" <&- >&- 2>&-', "sh"])
        self.cluster.wait_for_votes(1)
        self.assertEqual(
            [os.readlink(f"/proc/{replica.pid}/fd/{descriptor}") for descriptor in range(3)], ["/dev/null"] * 3
        )

    def test_status_has_every_field_while_replicas_run_and_after_they_stop(self):
        def status(expect):
            answer = self.cluster.ask("status", expect=expect)
            self.assertLessEqual(STATUS_FIELDS, set(answer))
            self.assertEqual([REPLICA_FIELDS - set(replica) for replica in answer["replicas"]], [set()] * 4)
            return answer

        self.cluster.start()
        self.cluster.wait_for_agreement()
        running = status(0)
        self.assertEqual([running[field] for field in ("engine", "n", "f", "quorum")], ["pbft", 4, 1, 3])
        for replica in running["replicas"]:
            self.assertEqual((replica["up"], replica["suspects"], replica["byzantine"]), (True, [], None))
            self.assertGreater(replica["rss_bytes"], 0)
        self.cluster.kill(1)
        status(0)  # three of four are a quorum
        self.cluster.kill(2)
        status(3)
        self.cluster.stop()
        stopped = status(3)
        self.assertEqual([stopped["quorum_healthy"], *(replica["up"] for replica in stopped["replicas"])], [False] * 5)
