"""Ports that no other test takes. A port that is only free now may be taken before its replica listens on it."""

import contextlib
import socket

BLOCK = 128


def is_free(port):
    with socket.socket() as probe, contextlib.suppress(OSError):
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        probe.bind(("0.0.0.0", port))
        return True
    return False


def reserve_ports():
    """Returns the first of BLOCK ports, and a socket. The ports are reserved until that socket is closed."""
    for first in range(10_240, 32_768, BLOCK):  # Linux itself hands out the ports from 32768 on
        lock = socket.socket(socket.AF_UNIX)
        with contextlib.suppress(OSError):
            lock.bind(f"\0breakwater-test-ports-{first}")
            if all(map(is_free, range(first, first + BLOCK))):
                return first, lock
        lock.close()
    raise OSError("no block of free ports is left")


def free_port():
    """For a server that starts at once."""
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]
