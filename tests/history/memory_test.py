"""The soak's verdict on memory."""

import os
import unittest

from history.memory import MIB, anonymous_mib, is_flat


class Memory(unittest.TestCase):
    def test_a_warm_up_and_a_burst_are_flat(self):
        samples = [min(minute * 4, 60) for minute in range(60)]
        samples[50] = 300
        self.assertTrue(is_flat(samples))

    def test_a_slow_leak_is_not(self):
        self.assertFalse(is_flat([60 + minute / 2 for minute in range(60)]))

    def test_it_counts_what_a_process_holds(self):
        before = anonymous_mib(os.getpid())
        held = b"x" * (64 * MIB)
        self.assertGreater(anonymous_mib(os.getpid()) - before, len(held) / MIB / 2)
