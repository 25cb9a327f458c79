"""The counts of `bench` for one booking must agree with the protocols' arithmetic, and its syncs with the kernel's."""

import json
import re

from rig import ClusterTest, for_each_engine, needs, run_program

ONE_CALL = ("--outstanding", 1, "--windows", 2, "--window-ms", 400, "--warm-up-ms", 0)
N, QUORUM, CHECKPOINT_INTERVAL = 4, 3, 128
# A group sends heartbeats and echoes whatever the load is, and syncs a decided slot alone if no vote follows soon.
BACKGROUND_PER_S = {"messages": 600, "syncs": 150}


class Arithmetic(ClusterTest):
    """With one call in flight, each booking has a slot of its own.

    If all replicas keep up, they do what the upper bounds count. One that is late on a busy machine may skip its votes
    on a decided slot, or sync two records at once. So the lower bounds count only a quorum.
    """

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cases = json.loads(run_program("bench", "--json", *ONE_CALL, check=True).stdout)["cases"]
        cls.raft, cls.unsigned, cls.pbft = cases

    def expect(self, case, count, low, high):
        high += BACKGROUND_PER_S.get(count, 0) / case["throughput_per_s"]
        self.assertTrue(0.97 * low <= case["per_booking"][count] <= 1.03 * high, (count, low, high, case))

    def test_pbft(self):
        def signed_by(n):  # a pre-prepare, and the prepares, commits and replies
            return 1 + (n - 1) + n + n

        def sent_by(n):  # each vote goes to all others
            return (1 + (n - 1) + n) * (N - 1) + 2

        self.expect(self.pbft, "signatures", signed_by(QUORUM), signed_by(N) + N / CHECKPOINT_INTERVAL)
        # A quorum needs: the request; the pre-prepare; prepares and commits beside its own. At most, all verify all.
        needed = 1 + (QUORUM - 1) + (QUORUM * (QUORUM - 2) + 1) + QUORUM * (QUORUM - 1)
        self.expect(self.pbft, "verifications", needed, N + (1 + (N - 1) + N) * (N - 1))
        for case in (self.pbft, self.unsigned):
            self.expect(case, "messages", sent_by(QUORUM), sent_by(N) + 2)
            self.expect(case, "syncs", 2 * QUORUM - 1, 2 * N)
            self.assertGreater(case["per_booking"]["bytes"], sent_by(QUORUM) * (64 + 32))  # a signature and a digest

    def test_raft(self):
        # The entry to both followers, their answers, and the reply. Followers may also be told of the commit.
        self.expect(self.raft, "messages", 3, 2 + 2 + 1 + 2 + 2)
        self.expect(self.raft, "syncs", 2, 3)

    def test_only_the_product_signs(self):
        for case in (self.raft, self.unsigned):
            self.assertEqual((case["per_booking"]["signatures"], case["per_booking"]["verifications"]), (0, 0))

    def test_the_busiest_replica_has_a_part_of_the_processor_time(self):
        for case in (self.raft, self.unsigned, self.pbft):
            self.assertTrue(0 < case["busiest_replica_cpu_us"] < case["cpu_us_per_command"], case)


@needs("strace")
@for_each_engine
class Syncs(ClusterTest):
    def test_the_kernel_sees_as_many(self):
        cluster = self.cluster
        cluster.init()
        logs = [cluster.tmp / f"syncs-{number}" for number in range({"pbft": 4, "raft": 3}[self.engine])]
        for number, log in enumerate(logs):
            strace = ("strace", "-D", "-f", "--seccomp-bpf", "-qq", "-e", "trace=fdatasync,fsync,msync", "-o", log)
            cluster.begin_replica(number, prefix=strace)
        cluster.run("status", "--wait")

        def traced():
            return sum(len(re.findall(r"sync\(", log.read_text())) for log in logs)

        before = traced()
        (case,) = cluster.ask("bench", "--outstanding", 1, "--windows", 1, "--window-ms", 1500)["cases"]
        counted = case["per_booking"]["syncs"] * case["bookings"]
        uncounted = 10 * 2 * len(logs)  # the slots outside the turn, in which clients connect and the voyage closes
        self.assertTrue(-1 <= traced() - before - counted <= uncounted, (traced() - before, counted, case))
