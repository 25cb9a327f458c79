"""Runs the cases of tests/sdk/live_client_test.cpp, which use the C++ libraries and need a running group."""

import os
import pathlib

from rig import PROGRAM


def run_live_client(cluster, case):
    program = pathlib.Path(PROGRAM).parent / "tests/test_unit"
    environment = {**os.environ, "BREAKWATER_DIR": str(cluster.dir)}
    cluster.finish(cluster.spawn(program, "--color_output=no", f"--run_test=live_client/{case}", env=environment))
