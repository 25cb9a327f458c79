"""Makes the Debian package of the build that is tested. Nothing is compiled or installed."""

import contextlib
import fcntl
import os
import pathlib
import re
import shutil
import subprocess
import unittest

from rig import PROGRAM

TOOLS = {"dpkg-deb": "dpkg", "dpkg-shlibdeps": "dpkg-dev", "file": "file"}
CPACK_CONFIG = pathlib.Path(PROGRAM).resolve().with_name("CPackConfig.cmake")


def run(*words):
    done = subprocess.run(words, capture_output=True, text=True)
    assert done.returncode == 0, (
        f"{' '.join(map(str, words))}: exit code {done.returncode}\n{done.stdout}\n{done.stderr}"
    )
    return done.stdout


def run_path_of(file):
    """Returns the entries of its RUNPATH and RPATH. An empty one stands for the current directory."""
    paths = re.findall(r"Library r(?:un)?path: \[(.*)\]", run("readelf", "--dynamic", file))
    return [entry for path in paths for entry in path.split(":")]


def expect_debian_build():
    """Raises SkipTest if this machine or this build cannot have a package or an archive."""
    for tool, package in TOOLS.items():
        if shutil.which(tool) is None:
            raise unittest.SkipTest(f"there is no '{tool}' (Debian: {package})")
    if (
        not re.search(r"libsodium\S* => /(usr/)?lib", run("ldd", PROGRAM))
        or not pathlib.Path("/etc/debian_version").exists()
    ):
        raise unittest.SkipTest("it needs a build with apt's libraries")


@contextlib.contextmanager
def installing():
    """Keeps other tests from installing the build, because that rewrites the manual pages in the build directory."""
    with open(CPACK_CONFIG) as config:
        fcntl.flock(config, fcntl.LOCK_EX)
        yield


def make_package(directory):
    """Returns the file. Raises SkipTest as expect_debian_build() does."""
    expect_debian_build()
    cpack = pathlib.Path(os.environ.get("BREAKWATER_CMAKE", "cmake")).with_name("cpack")
    with installing():
        run(cpack, "-G", "DEB", "-B", directory, "--config", CPACK_CONFIG)
    (file,) = directory.glob("breakwater_*.deb")
    return file
