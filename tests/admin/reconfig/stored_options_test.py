"""An option either takes effect, or the program says that something stored overrides it."""

import shutil

from admin.reconfig.first_start_test import Pod
from rig import TIMEOUT_S, Cluster, ClusterTest, Gateway, wait_until


class StoredOptions(ClusterTest):
    engine = "raft"  # there, a gateway does not see the rotation that ends its own key

    def setUp(self):
        super().setUp()
        self.published = self.cluster.tmp / "published"

    def publish(self, cluster):
        shutil.copy(cluster.dir / "cluster.toml", self.cluster.tmp / "next").rename(self.published)

    def publish_another_group(self):
        other = self.enterContext(Cluster())
        other.init()
        self.publish(other)

    def test_a_corrected_address_is_named_with_a_fix_that_works(self):
        port = self.cluster.first_port + 4
        pods = [Pod(self.cluster, 0), Pod(self.cluster, 1), pod := Pod(self.cluster, 2, f"192.0.2.1:{port}")]
        init = "init", "--if-missing", "--publish", self.published, "--request", *(each.request for each in pods)
        self.cluster.run(*init, "--engine", "raft")
        self.assertEqual(self.cluster.run(*init, "--engine", "raft").stderr, "")
        pod.request.write_text(pod.request.read_text().replace("192.0.2.1", "127.0.0.1"))
        self.assertIn(
            f"not used: --engine, --request {pod.request};", self.cluster.run(*init, "--engine", "pbft").stderr
        )

        pod.host = f"127.0.0.1:{port}"
        pod.restart()
        pod.says(fix := f"group request {pod.request} --id 2 --host {pod.host} --lost")
        pod.kill()
        for peer in pods[:2]:
            peer.says("clients at")  # only then may the third give up its keys
        self.cluster.run(*fix.split(), dir=pod.dir)
        pod.start()
        self.cluster.change("--request", pod.request, "--timeout", TIMEOUT_S)
        self.cluster.run("status", "--wait", "--timeout", TIMEOUT_S)

        self.publish_another_group()
        pod.restart()
        pod.says("is of another group")
        pod.gets_ready()
        self.assertNotIn("--host", pod.log.read_text())

    def test_a_newcomer_takes_a_corrected_cluster_file(self):
        self.publish_another_group()
        pod = Pod(self.cluster, 4)
        pod.says("as a learner")

        self.cluster.launch()
        self.publish(self.cluster)
        pod.restart()
        pod.waits("as a learner")
        self.assertIn(str(next(pod.dir.glob("other-group-*"))), pod.log.read_text())
        self.cluster.change("--request", pod.request, "--timeout", TIMEOUT_S)
        pod.gets_ready()

    def test_a_gateway_follows_its_cluster_file(self):
        def hand_out(*change):
            self.cluster.run("client", *change)
            shutil.copytree(self.cluster.dir / "clients", pod / "clients", dirs_exist_ok=True)
            self.publish(self.cluster)

        def expect_a_new_booking(name):
            self.cluster.reserve(name)
            for path in (f"/v1/bookings/{name}", "/readyz"):
                wait_until(lambda path=path: gateway.read(path)[0] == 200, f"it serves {path}")

        pod, options = self.cluster.tmp / "pod", ("--reader", "site", "--cluster-file", self.published)
        self.cluster.launch()
        hand_out("add", "site", "--role", "reader")
        Gateway(self.cluster, *options, dir=pod).kill()
        hand_out("rotate", "site")
        gateway = Gateway(self.cluster, *options, dir=pod)
        expect_a_new_booking("after-a-restart")
        hand_out("rotate", "site")
        expect_a_new_booking("without-a-restart")

        self.publish_another_group()
        self.assertTrue(any("is of another group" in line for line in gateway.process.stderr))
        self.assertIn("is of another group", self.cluster.run("gateway", *options, dir=pod, expect=2).stderr)

    def test_a_filled_database_and_a_newcomers_keys_override_no_option_silently(self):
        self.cluster.launch()
        fill = "changes", "--checkpoint", "--to", f"sqlite:{self.cluster.tmp / 'tables'}"
        self.assertNotIn("--checkpoint", self.cluster.run(*fill).stderr)
        self.assertIn("--checkpoint counts only for an empty database", self.cluster.run(*fill).stderr)

        self.cluster.run("group", "request", self.cluster.tmp / "request", "--id", 5, "--host", "127.0.0.1")
        self.assertIn("leave --as out", self.cluster.run("replica", "--learn", "--id", 5, "--as", "x", expect=2).stderr)
