"""A real file system on a loop device. The caller is root, and has a mount namespace of its own."""

import contextlib
import itertools
import mmap
import os
import subprocess
import unittest

from rig import tool, why_missing


def shell(*words):
    return subprocess.run(list(map(str, words)), check=True, capture_output=True, text=True).stdout.strip()


class Volume:
    """Mounts a new file system at `path`, until close(). Raises SkipTest if this machine cannot."""

    def __init__(self, kind, path, sector_bytes=512, mib=400):
        self.path, self.image, self.sector_bytes = path, path.with_suffix(".image"), sector_bytes
        if not tool(f"mkfs.{kind}"):
            raise unittest.SkipTest(why_missing(f"mkfs.{kind}"))
        path.mkdir(exist_ok=True)
        self.image.touch()
        os.truncate(self.image, mib << 20)
        sizes = ("-s", f"size={sector_bytes}", "-b", f"size={sector_bytes}") if sector_bytes > 512 else ()
        shell(tool(f"mkfs.{kind}"), "-q", *sizes, self.image)
        try:
            self.mount()
        except (subprocess.CalledProcessError, FileNotFoundError):
            raise unittest.SkipTest(f"cannot mount {kind} on a loop device with {sector_bytes}-byte sectors") from None

    def mount(self):
        device = shell("losetup", "--find", "--show", "--sector-size", self.sector_bytes, self.image)
        try:
            shell("mount", device, self.path)
        finally:
            shell("losetup", "--detach", device)  # the kernel does so when the mount ends

    def close(self):
        if self.path.is_mount():
            shell("umount", "--lazy", self.path)

    @contextlib.contextmanager
    def full(self):
        """Takes all free space. A sync may give some back, so it fills the volume several times."""
        names = (self.path / f"filler-{number}" for number in itertools.count())
        for step in (16 << 20, 1 << 20, 4096, 4096, 4096):
            with contextlib.suppress(OSError), open(next(names), "wb", buffering=0) as filler:
                for offset in itertools.count(0, step):
                    if step > 4096:
                        os.posix_fallocate(filler.fileno(), offset, step)
                    else:
                        filler.write(bytes(step))
            shell("sync", "--file-system", self.path)
        yield
        for filler in self.path.glob("filler-*"):
            filler.unlink()
        shell("sync", "--file-system", self.path)

    def cut_power(self):
        """Loses all that is only in the page cache. No process may use the volume."""
        copy = self.image.with_suffix(".copy")
        for _ in range(10):  # a copy during which the kernel wrote back is no state that the device ever had
            modified = self.image.stat().st_mtime_ns
            shell("cp", "--sparse=always", self.image, copy)
            if self.image.stat().st_mtime_ns == modified:
                break
        shell("umount", self.path)
        copy.rename(self.image)
        self.mount()

    def make_unreadable(self, file, offset):
        """Changes the block of 4 KiB at `offset` behind the back of btrfs. No process may use the volume."""
        marker = os.urandom(4096)
        with open(file, "r+b") as opened:
            os.pwrite(opened.fileno(), marker, offset)
        shell("umount", self.path)
        with open(self.image, "r+b") as image, mmap.mmap(image.fileno(), 0) as device:
            at = device.find(marker)
            assert at > 0, "the block is not on the device"
            device[at] ^= 1
        self.mount()
