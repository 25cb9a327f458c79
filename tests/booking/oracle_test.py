"""Every outcome must match the independent oracle (tests/booking/oracle), in order.

One desk sends one request at a time.
"""

import sys

from booking.oracle import booking_oracle
from rig import FREQUENT_CHECKPOINTS, PROGRAM, ROOT, ClusterTest, full_tier
from rig.replay import expect_certified, make_trace


class Oracle(ClusterTest):
    def setUp(self):
        super().setUp()
        self.cluster.init(settings=FREQUENT_CHECKPOINTS)
        self.cluster.start()

    def script(self, name, *words, expect=0):
        return self.cluster.finish(
            self.cluster.spawn(sys.executable, "-B", ROOT / "tests/booking/oracle" / name, *words), expect
        ).stdout

    def compare(self, *words, expect=0):
        return self.script("compare.py", PROGRAM, self.cluster.dir, *words, expect=expect)

    def test_outcomes_are_the_oracles(self):
        self.compare(make_trace(self.cluster, 1, 400), "default=3", 4)
        expect_certified(self.cluster)

    @full_tier
    def test_each_stay_gets_the_suite_that_the_oracle_gives_it(self):
        """A full bundle of these stays would cost more work than one slot allows."""
        trace = self.cluster.tmp / "stays.csv"
        trace.write_text(self.script("make_stays.py", 1, 600))
        compared = self.compare(trace, "A=70,default=3", 256)
        self.assertIn("sold_out", compared)
        self.assertIn("no_single_suite", compared)
        self.assertIn("the longest has 128 voyages", compared)
        expect_certified(self.cluster)

    @full_tier
    def test_a_wrong_expectation_is_noticed(self):
        """The oracle does not know that one suite of each class is closed."""
        trace = make_trace(self.cluster, 1, 60)
        for voyage, suite_class in {
            (voyages[0], suite_class) for _, voyages, suite_class, _ in booking_oracle.read(trace)
        }:
            self.cluster.open(voyage, suite_class, 2)
            self.cluster.run(
                "book", "--as", "operator", "close-suite", "--voyage", voyage, "--suite", f"{suite_class}-1"
            )
        self.assertIn("they differ", self.compare(trace, "default=2", expect=1))
