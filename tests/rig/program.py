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


def run_program(*words, **how):
    """Runs the program without a cluster. Returns the CompletedProcess, with text. `how` is for subprocess.run."""
    return subprocess.run(
        [PROGRAM, *map(str, words)], **{"capture_output": True, "text": True, "timeout": 5 * TIMEOUT_S, **how}
    )


def tool(name):
    """Returns the path of a program that scripts/setup may have installed, or None."""
    return shutil.which(
        name, path=f"{ROOT}/build/tools/usr/bin:{ROOT}/build/tools/usr/sbin:{os.environ['PATH']}:/usr/sbin"
    )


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
