"""One host cannot switch off checks in an ordinary group: not with [bench], and not with fault_injection."""

import shutil

from rig import ClusterTest
from rig.refusal import expect_refusal


class Switches(ClusterTest):
    def move_to_own_host(self, number):
        """Returns a cluster directory with this replica's files, and its own copy of cluster.toml."""
        host = self.cluster.tmp / "host"
        host.mkdir()
        shutil.move(self.cluster.replica_dir(number), host)
        shutil.copy(self.cluster.dir / "cluster.toml", host)
        return host

    def run_replica(self, host):
        return self.cluster.run("replica", "--id", 1, dir=host, expect=None)

    def test_a_member_does_not_start_with_another_switch(self):
        self.cluster.launch()
        self.cluster.run("stop", "--id", 1)
        host = self.move_to_own_host(1)

        for pattern, new, named in (
            (r"\Z", "\n[bench]\ninsecure_unsigned_requests = true\n", "[bench]"),
            (r"\Z", "\n[bench]\ninsecure_unsigned_votes = true\n", "[bench]"),
            (r"\Z", "\n[bench]\nin_memory = true\n", "[bench]"),
            ("fault_injection = false", "fault_injection = true", "made with fault_injection = false"),
        ):
            with self.subTest(new):
                shutil.copy(self.cluster.dir / "cluster.toml", host)
                self.cluster.edit_cluster_file(pattern, new, host)
                expect_refusal(self.run_replica(host), named)

        for switch in ("insecure_unsigned_requests", "in_memory"):
            with self.subTest("the id is edited too, so the store is that of another group", switch=switch):
                shutil.copy(self.cluster.dir / "cluster.toml", host)
                self.cluster.add_bench_switches(switch, dir=host)
                expect_refusal(self.run_replica(host), "of cluster")

        shutil.move(host / "replica-1", self.cluster.dir)
        self.cluster.start()
        self.cluster.wait_for_votes(1)

    def expect_stop_among(self, host):
        self.cluster.run("start", "--detach", "--id", "0,2,3")
        self.assertIn(
            "cluster.toml has other settings", self.cluster.run("replica", "--id", 1, dir=host, expect=2).stderr
        )

    def test_peers_do_not_hear_a_new_member_that_skips_syncs(self):
        """Its store is blank, so it knows no id yet."""
        self.cluster.init()
        host = self.move_to_own_host(1)
        self.cluster.add_bench_switches("in_memory", dir=host)
        self.expect_stop_among(host)

    def test_peers_compare_fault_injection_if_the_id_does_not_record_it(self):
        """A restored group has such an id, and so has a group that version 2 has made."""
        self.cluster.init()
        self.cluster.set(id=f'"{"c1" * 32}"')
        host = self.move_to_own_host(1)
        self.cluster.edit_cluster_file("fault_injection = false", "fault_injection = true", host)
        self.expect_stop_among(host)
