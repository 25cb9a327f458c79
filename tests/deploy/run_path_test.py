"""Where the program looks for its libraries. package_test.py and archive_test.py check their own copies."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from deploy.package.debian import installing, run, run_path_of
from rig import PROGRAM, ROOT, full_tier

BUILD = pathlib.Path(PROGRAM).parent


@unittest.skipUnless(shutil.which("readelf"), "there is no 'readelf' (Debian: binutils)")
class RunPath(unittest.TestCase):
    def setUp(self):
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="breakwater-run-path-")))

    def test_the_built_programs_name_only_absolute_folders(self):
        programs = [PROGRAM, *(file for file in BUILD.glob("tests/*") if file.is_file() and os.access(file, os.X_OK))]
        self.assertEqual([(file, e) for file in programs for e in run_path_of(file) if not e.startswith("/")], [])

    def test_the_program_ignores_a_file_with_the_name_of_a_library(self):
        (self.scratch / "libc.so.6").write_text("only text")
        self.assertEqual(subprocess.run([PROGRAM, "--version"], cwd=self.scratch, capture_output=True).returncode, 0)

    @full_tier
    def test_an_installed_program_names_only_its_own_folder_and_the_libraries_of_conda_forge(self):
        with installing():
            cmake = os.environ.get("BREAKWATER_CMAKE", "cmake")
            run(cmake, "--install", BUILD, "--component", "program", "--prefix", self.scratch)
        installed = self.scratch / "bin/breakwater"
        self.assertLessEqual(set(run_path_of(installed)), {"$ORIGIN/../lib/breakwater", f"{ROOT}/build/conda/lib"})
        self.assertEqual(run(installed, "--version"), run(PROGRAM, "--version"))
