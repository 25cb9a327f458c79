"""The program under test, other tools, and waiting for them."""

import os
import pathlib
import shutil
import subprocess
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAM = os.environ.get("BREAKWATER_PROGRAM", str(ROOT / "build/release/breakwater"))
IS_FULL_TIER = "BREAKWATER_FULL" in os.environ
SEED = int(os.environ.get("BREAKWATER_SEED", 1))  # where a sample begins
TIMEOUT_S = 120  # only a test that fails waits so long
FULL_TIER_ONLY = "only scripts/test --full runs it"
# The programs of `scripts/setup --full-tools`. The quick tier never uses them, so it is the same on every machine.
FULL_TIER_TOOLS = {
    *"bindfs mkfs.btrfs mkfs.ext4 mkfs.xfs doxygen firefox-esr groff fish zsh java node mypy".split(),
    *"haproxy nginx pgbouncer prometheus promtool wrk".split(),
}


def run_program(*words, **how):
    """Runs the program without a cluster. Returns the CompletedProcess, with text. `how` is for subprocess.run."""
    return subprocess.run(
        [PROGRAM, *map(str, words)], **{"capture_output": True, "text": True, "timeout": 5 * TIMEOUT_S, **how}
    )


def tool(name):
    """Returns the path of a program that scripts/setup has installed for this tier of the tests, or None."""
    if name in FULL_TIER_TOOLS and not IS_FULL_TIER:
        return None
    return shutil.which(
        name, path=f"{ROOT}/build/tools/usr/bin:{ROOT}/build/tools/usr/sbin:{os.environ['PATH']}:/usr/sbin"
    )


def why_missing(name):
    """Returns the reason for skipping a check that needs the program `name`."""
    if name not in FULL_TIER_TOOLS:
        return f"{name} is not installed (Debian: scripts/setup --test-tools)"
    return f"{name} is not installed (Debian: scripts/setup --full-tools)" if IS_FULL_TIER else FULL_TIER_ONLY


def wait_until(condition, what):
    """Returns the first true value of condition(). Raises AssertionError after TIMEOUT_S.

    A condition often starts a process, so the pauses grow: a long wait must not take the processors from the group.
    """
    begun = time.monotonic()
    while not (value := condition()):
        waited = time.monotonic() - begun
        assert waited < TIMEOUT_S, "still waiting until " + what
        time.sleep(min(0.01 + waited / 5, 0.25))
    return value
