"""A project that includes or fetches ours keeps its own settings. This only configures it."""

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from rig import ROOT

PARENT = """
cmake_minimum_required(VERSION 4.4)
project(site LANGUAGES CXX)
find_package(PkgConfig)
add_executable(own own.cpp)
"""
WITH_BREAKWATER = f"""
add_subdirectory("{ROOT}" breakwater)
add_executable(later own.cpp)
add_executable(booker own.cpp)
target_link_libraries(booker PRIVATE breakwater::client)
"""


class Subproject(unittest.TestCase):
    def configure(self, text):
        """Returns the build directory."""
        place = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (place / "CMakeLists.txt").write_text(text)
        (place / "own.cpp").write_text("int main() {}\n")
        cmake = [os.environ.get("BREAKWATER_CMAKE", "cmake"), "-S", place, "-B", place / "build", "-G", "Ninja"]
        done = subprocess.run(cmake, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)
        return place / "build"

    def test_the_parent_is_left_alone(self):
        def settings(build):
            text = (build / "CMakeCache.txt").read_text().replace(str(build.parent), "")
            return set(re.findall(r"(?m)^(?:CMAKE_|BUILD_|CPACK_)\w+:(?!INTERNAL|STATIC).*", text))

        def commands(build, target):
            text = subprocess.check_output(["ninja", "-C", build, "-t", "commands", target], text=True)
            return text.replace(str(build.parent), "")

        alone, both = self.configure(PARENT), self.configure(PARENT + WITH_BREAKWATER)
        self.assertEqual(settings(both), settings(alone))
        self.assertEqual(commands(both, "later").replace("later", "own"), commands(alone, "own"))
        self.assertEqual(
            {file.name for file in both.iterdir()} - {file.name for file in alone.iterdir()}, {"breakwater"}
        )
        self.assertNotIn("file(INSTALL", "".join(file.read_text() for file in both.rglob("cmake_install.cmake")))

        built = commands(both, "all")
        self.assertIn("libbreakwater_client.a", built)
        self.assertNotIn("libbreakwater_server.a", built)
        self.assertNotIn("-Werror", built)

    @unittest.skipUnless((ROOT / ".git").exists(), "it needs a git clone")
    def test_it_is_fetched_from_a_git_url_as_the_manual_says(self):
        page = (ROOT / "docs/integrate/cpp.md").read_text()
        (lines,) = re.findall(r"(?s)```cmake\n(include\(FetchContent\).*?)```", page)
        commit = subprocess.check_output(["git", "-C", ROOT, "rev-parse", "HEAD"], text=True).strip()
        lines = lines.replace("https://git.example/breakwater.git GIT_TAG main", f"{ROOT.as_uri()} GIT_TAG {commit}")
        build = self.configure(PARENT + lines.replace("my_site", "own"))
        built = subprocess.check_output(["ninja", "-C", build, "-t", "commands", "own"], text=True)
        self.assertIn("libbreakwater_client.a", built)
