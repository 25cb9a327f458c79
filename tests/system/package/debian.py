"""Makes the Debian package of the build that is tested. Nothing is compiled or installed."""

import fcntl
import os
import pathlib
import re
import shutil
import subprocess
import unittest

from rig import PROGRAM

TOOLS = {"dpkg-deb": "dpkg", "dpkg-shlibdeps": "dpkg-dev", "file": "file"}


def run(*words):
    done = subprocess.run(words, capture_output=True, text=True)
    assert done.returncode == 0, (
        f"{' '.join(map(str, words))}: exit code {done.returncode}\n{done.stdout}\n{done.stderr}"
    )
    return done.stdout


def make_package(directory):
    """Returns the file. Raises SkipTest if this machine or this build cannot have a package."""
    for tool, package in TOOLS.items():
        if shutil.which(tool) is None:
            raise unittest.SkipTest(f"there is no '{tool}' (Debian: {package})")
    if re.search(r"=> /(?!lib|usr/lib)", run("ldd", PROGRAM)) or not pathlib.Path("/etc/debian_version").exists():
        raise unittest.SkipTest("the package needs a build with Debian's libraries")
    cpack = pathlib.Path(os.environ.get("BREAKWATER_CMAKE", "cmake")).with_name("cpack")
    with open(pathlib.Path(PROGRAM).resolve().with_name("CPackConfig.cmake")) as config:
        fcntl.flock(config, fcntl.LOCK_EX)  # cpack rewrites the manual pages in the build directory
        run(cpack, "-G", "DEB", "-B", directory, "--config", config.name)
    (file,) = directory.glob("breakwater_*.deb")
    return file
