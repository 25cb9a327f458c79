#!/usr/bin/env python3
"""Tests the image, compose.yaml and the Kubernetes manifests in a sandbox.

    scripts/test --full containers

It takes the options of unittest, such as -k Compose. With --obstacle, it only prints why this machine cannot have the
sandbox.
"""

import os
import pathlib
import sys
import unittest

sys.path[0] = str(pathlib.Path(__file__).resolve().parents[2])
from deploy.containers import sandbox  # noqa: E402

if sys.argv[1:] == ["--obstacle"]:
    print(sandbox.obstacle() or "")
elif sandbox.SCRATCH in os.environ:
    sandbox.prepare()
    unittest.main("deploy.containers.cases", verbosity=2)
elif not (sandbox.TOOLS / "conda/complete").exists():
    sys.exit("first run: scripts/setup --container-tools")
else:
    sys.exit(sandbox.obstacle() or sandbox.run_inside(sys.executable, "-B", __file__, *sys.argv[1:]))
