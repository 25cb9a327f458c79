"""Clients of a Raft group that reach only followers get their answers."""

import shutil

from admin.reconfig.operators import copy_without_replicas
from gateway.api.case import ApiTest
from rig import DEFAULT_TIMERS
from rig.groups import leader


class OnlyFollowers(ApiTest):
    engine = "raft"

    def test_writes_and_reads_through_two_followers_and_through_one(self):
        cluster = self.cluster
        cluster.launch(timers=DEFAULT_TIMERS)
        first, client = leader(cluster), copy_without_replicas(cluster, "client")
        for blocked in (first, (first + 1) % 3):
            port = cluster.first_port + 2 * blocked + 1
            cluster.edit_cluster_file(
                f"client_port = {port}", f"client_port = {port + 100}", dir=client
            )  # nobody listens there
            sold = cluster.reserve(f"cli-{blocked}", dir=client)
            seen = cluster.ask("book", "show", "--booking", f"cli-{blocked}", dir=client)
            self.assertEqual(seen["result"]["suite"], sold["result"]["suite"])
            self.assertNotIn(blocked, sold["replies"] + seen["replies"])
            self.start_gateway(dir=client)
            shutil.copy(client / "gateway-token", cluster.dir)
            suite = self.put(201, f"http-{blocked}")["suite"]
            self.assertEqual(self.read(200, f"/v1/bookings/http-{blocked}")["suite"], suite)
            self.gateway.stop()
        for blocked in (first, (first + 1) % 3):
            cluster.kill(blocked)
        self.start_gateway("--timeout", 1, dir=client)
        self.assertEqual(self.put(503, "held-back"), "no_quorum")
