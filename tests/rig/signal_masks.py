"""What a process does with a signal."""

import pathlib
import re


def is_in_mask(pid, mask, signal):
    """`mask` is a field of /proc/PID/status: SigCgt for handled signals, SigIgn for ignored ones."""
    status = pathlib.Path(f"/proc/{pid}/status").read_text()
    return bool(int(re.search(mask + r":\s*(\w+)", status)[1], 16) >> (signal - 1) & 1)
