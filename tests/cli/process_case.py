"""What the tests of a process's life share."""

import itertools

from rig import TIMEOUT_S, SharedClusterTest, wait_until

BOOKINGS = itertools.count(1)


class ProcessTest(SharedClusterTest):
    """A case may harm replica 2. `home` is its directory, and `log` gets the output of what begin() starts."""

    def setUp(self):
        self.tmp, self.dir, self.home = self.cluster.tmp, self.cluster.dir, self.cluster.replica_dir(2)
        self.store, self.log = self.home / "store", self.tmp / "log"
        self.log.write_text("")
        self.addCleanup(self.cli, "status", "--wait", "--timeout", TIMEOUT_S)
        self.addCleanup(self.cli, "start", "--detach")
        super().setUp()

    def cli(self, *words, **how):
        done = self.cluster.run(*words, **how)
        return done.stdout + done.stderr

    def begin(self, *words, log=None, out=None, **how):
        with self.log.open("a") as file:
            return self.cluster.begin(*words, stdout=out or log or file, stderr=log or file, **how)

    def run_by_hand(self, **how):
        self.cli("stop", "--id", 2)
        return self.begin("replica", "--id", 2, **how)

    def status(self):
        return self.cluster.replicas()[2]

    def book(self, *words):
        booking = str(next(BOOKINGS))
        self.cluster.reserve(booking, *words, "--timeout", TIMEOUT_S)
        return booking

    def expect_log(self, text):
        wait_until(lambda: text in self.log.read_text(), f"the log says '{text}'")

    def expect_to_work(self):
        self.cluster.wait_for_votes(2)
        self.book()
        self.cli("status", "--wait", "--timeout", TIMEOUT_S)
