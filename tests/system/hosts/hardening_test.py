"""The release build has the protections that scripts/cmake/hardening.cmake asks for."""

import pathlib
import subprocess
import unittest

from rig import PROGRAM, needs

CACHE = pathlib.Path(PROGRAM).with_name("CMakeCache.txt")


@needs("readelf")
@unittest.skipUnless(CACHE.exists() and "CMAKE_BUILD_TYPE:STRING=Rel" in CACHE.read_text(), "this is no release build")
class Hardening(unittest.TestCase):
    def test_the_program_is_hardened(self):
        tables = subprocess.check_output(
            ["readelf", "--wide", "--segments", "--dynamic", "--dyn-syms", PROGRAM], text=True
        )
        for protection, pattern in {
            "position-independent executable": r"FLAGS_1.* PIE",
            "read-only relocations": r"GNU_RELRO",
            "all symbols bound at the start": r"FLAGS_1.* NOW",
            "stack that cannot be executed": r"GNU_STACK.* RW +0",
            "stack protector": r"__stack_chk_fail",
            "fortification": r"__mem(cpy|set)_chk",
        }.items():
            with self.subTest(protection):
                self.assertRegex(tables, pattern)
