"""Plays the saved runs in runs/. Each guards against the fault that its first comment names."""

import pathlib
import unittest

from rig import run_program


class SavedRuns(unittest.TestCase):
    def test_each_ends_as_it_expects(self):
        files = sorted((pathlib.Path(__file__).parent / "runs").glob("*.toml"))
        self.assertTrue(files)
        for file in files:
            with self.subTest(file.stem):
                done = run_program("scenario", "run", file)
                self.assertEqual(done.returncode, 0, done.stdout[-2000:] + done.stderr)
