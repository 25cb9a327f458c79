"""Watches whether the memory of long-lived processes stops growing."""

import itertools
import pathlib
import re
import statistics

MIB = 1 << 20
# Each restart of a gateway leaves its session behind, until the client has kMaxSessions (core/sessions/sessions.hpp).
# That takes several hours. Also, the allocator keeps some of what a burst has needed, and the names of closed voyages
# stay.
ALLOWED_GROWTH, ALLOWED_GROWTH_MIB = 0.1, 4


def anonymous_mib(pid):
    """Resident memory that no file backs. The kernel can drop the mapped pages of a store at any time."""
    status = pathlib.Path(f"/proc/{pid}/status").read_text()
    return int(re.search(r"RssAnon:\s*(\d+) kB", status)[1]) * 1024 / MIB


def quarters(samples):
    """The median of each quarter of at least four samples, which are evenly spread in time."""
    bounds = [len(samples) * n // 4 for n in range(5)]
    return [round(statistics.median(samples[begin:end]), 1) for begin, end in itertools.pairwise(bounds)]


def is_flat(samples):
    """Compares the last quarter with the second. During the first, caches and the table of calls fill."""
    _, second, _, last = quarters(samples)
    return last <= second * (1 + ALLOWED_GROWTH) + ALLOWED_GROWTH_MIB
