"""Linux namespaces for a test program. What it mounts or binds there disappears with its last process."""

import os
import shutil
import subprocess
import sys

ENTERED = "BREAKWATER_IN_NAMESPACES"


def enter_namespaces(*options):
    """Runs this program again under `unshare OPTIONS`, and returns True there. Returns False if the user may not.

    A test module calls it while it is imported, before any case has run.
    """
    entered = os.environ.get(ENTERED, "").split()  # by this module, or by another one of the same run
    if set(options) <= set(entered):
        return True
    unshare = ["unshare", *options]
    if not shutil.which("unshare") or subprocess.run([*unshare, "true"], capture_output=True).returncode != 0:
        return False
    os.execvpe(
        "unshare",
        [*unshare, sys.executable, *sys.orig_argv[1:]],
        os.environ | {ENTERED: " ".join([*entered, *options])},
    )
