"""The rig of all tests on real processes. docs/contribute/testing.md says how to use it."""

from .case import ClusterTest, SharedClusterTest, for_each_engine, full_tier, needs
from .cluster import ALLOW_ANY_EXPORT, DEFAULT_TIMERS, FREQUENT_CHECKPOINTS, LONG_TIMERS, Cluster, options_that_accept
from .gateway import NO_PROXY, Gateway, get
from .load import Load
from .ports import free_port
from .program import IS_FULL_TIER, PROGRAM, ROOT, SEED, TIMEOUT_S, run_program, tool, wait_until, why_missing
