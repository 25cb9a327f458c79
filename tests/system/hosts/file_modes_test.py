"""The program on a file system that ignores file modes. bindfs plays a Windows drive in WSL."""

import os
import subprocess
import unittest

from rig import ClusterTest, needs


@needs("bindfs")
@unittest.skipUnless(os.access("/dev/fuse", os.W_OK), "this user cannot use FUSE")
class WindowsDrive(ClusterTest):
    def test_it_advises_another_directory_and_not_chmod(self):
        self.cluster.run("init", dir=self.cluster.tmp / "real/copied")
        drive = self.cluster.tmp / "drive"
        drive.mkdir()
        mount = subprocess.run(
            ["bindfs", "--no-allow-other", "--perms=a+rwx", "--chmod-ignore", self.cluster.tmp / "real", drive]
        )
        if mount.returncode != 0:
            self.skipTest("this user cannot mount")
        self.addCleanup(subprocess.run, ["fusermount", "-uz", drive])

        for words, dir in ((["start", "--detach"], drive / "new"), (["status"], drive / "copied")):
            refusal = self.cluster.run(*words, dir=dir, expect=2).stderr
            self.assertRegex(refusal, r"^[^\n]*use a directory on a Linux file system[^\n]*\n$")
            self.assertNotIn("chmod", refusal)
        self.assertEqual([entry.name for entry in drive.iterdir()], ["copied"])
