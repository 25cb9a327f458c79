"""A network of hosts on one machine. Each host is a network namespace. Links delay and lose frames, and can be cut.

If the kernel has netem, the links are veth pairs into a bridge, with `tc ... netem` on each end. Otherwise each host
has a TAP device, and a switch in this program delays and loses the frames in the same way.

Everything lives in private mount and network namespaces, which end with their last process. So names cannot clash,
nothing is visible from outside, and nothing is left to remove, however this program ends.
"""

import fcntl
import functools
import heapq
import itertools
import os
import pathlib
import random
import selectors
import shutil
import struct
import subprocess
import threading
import time
import unittest

from rig.namespaces import enter_namespaces

TUN = pathlib.Path("/dev/net/tun")
TOOLS = {"ip": "iproute2", "tc": "iproute2", "unshare": "util-linux", "nsenter": "util-linux", "setpriv": "util-linux"}
DIES_WITH_THIS_PROCESS = ["setpriv", "--pdeathsig", "KILL"]
# These apply at each end of a link, in each direction. So they count twice on the way from host to host.
DELAY_MS, JITTER_MS, LOSS = 10, 3, 0.01
MIN_DELAY_S = 2 * (DELAY_MS - JITTER_MS) / 1000


def run(*words):
    """For commands that some kernels or containers refuse."""
    done = subprocess.run(words, capture_output=True, text=True)
    if done.returncode != 0:
        raise unittest.SkipTest(f"'{' '.join(map(str, words))}' failed: {done.stderr.strip()}")
    return done.stdout


def enter_own_network():
    """Runs this program again in private mount and network namespaces, and returns there. Raises SkipTest."""
    if os.geteuid() != 0:
        raise unittest.SkipTest("network namespaces need root")
    for tool, package in TOOLS.items():
        if shutil.which(tool) is None:
            raise unittest.SkipTest(f"there is no '{tool}' (Debian: {package})")
    if not enter_namespaces("--mount", "--net"):
        raise unittest.SkipTest("this machine allows no namespaces")
    run("mount", "-t", "tmpfs", "none", "/run")  # `ip netns` keeps its names there
    run("ip", "link", "set", "lo", "up")


def needs_own_network(cases):
    """Calls enter_own_network() while the module of a class is imported, or skips the class."""
    try:
        enter_own_network()
    except unittest.SkipTest as reason:
        return unittest.skip(str(reason))(cases)
    return cases


def kernel_has_netem():
    made = subprocess.run(["tc", "qdisc", "add", "dev", "lo", "root", "netem", "delay", "1ms"], capture_output=True)
    if made.returncode == 0:
        run("tc", "qdisc", "del", "dev", "lo", "root")
    return made.returncode == 0


class BridgeAndNetem:
    """Links in the kernel: a bridge in this namespace, and a veth pair to each host with netem on both ends."""

    def __init__(self):
        run("ip", "link", "add", "bridge0", "type", "bridge")
        run("ip", "link", "set", "bridge0", "up")

    def connect(self, host):
        run("ip", "link", "add", f"to-{host}", "type", "veth", "peer", "name", "eth0", "netns", host)
        run("ip", "link", "set", f"to-{host}", "master", "bridge0", "up")

    def shape(self, host, delay_ms, jitter_ms, loss):
        rules = ["root", "netem", "limit", "100000", "delay", f"{delay_ms}ms", f"{jitter_ms}ms", "loss", f"{loss:.1%}"]
        run("tc", "qdisc", "replace", "dev", f"to-{host}", *rules)
        run("tc", "-n", host, "qdisc", "replace", "dev", "eth0", *rules)


class OwnSwitch:
    """A thread that moves Ethernet frames between TAP devices."""

    TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x0002, 0x1000
    BROADCAST = 1  # the address bit that marks multicast and broadcast
    LARGEST_FRAME = 65536

    def __init__(self):
        if not TUN.exists():
            raise unittest.SkipTest(f"this kernel has neither netem nor {TUN}")
        self.taps, self.host_by_address, self.links = {}, {}, {}  # by host; by Ethernet address; by host
        self.due = []  # (when, count, host, frame): frames under way
        self.random, self.count = random.Random(1), 0
        self.selector = selectors.DefaultSelector()
        threading.Thread(target=self.forward, daemon=True).start()

    def connect(self, host):
        tap = os.open(TUN, os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(tap, self.TUNSETIFF, struct.pack("16sH22x", f"tap-{host}".encode(), self.IFF_TAP | self.IFF_NO_PI))
        run("ip", "link", "set", f"tap-{host}", "netns", host, "name", "eth0")
        self.taps[host] = tap
        self.selector.register(tap, selectors.EVENT_READ, host)

    def shape(self, host, delay_ms, jitter_ms, loss):
        self.links[host] = (delay_ms / 1000, jitter_ms / 1000, loss)

    def forward(self):
        while True:
            wait = min(0.05, max(0.0, self.due[0][0] - time.monotonic())) if self.due else 0.05
            for key, _ in self.selector.select(wait):
                for frame in self.frames_of(key.fd):
                    self.take(key.data, frame)
            now = time.monotonic()
            while self.due and self.due[0][0] <= now:
                _, _, host, frame = heapq.heappop(self.due)
                try:
                    os.write(self.taps[host], frame)
                except OSError:
                    pass  # the interface is down or its queue is full, so the frame is lost

    def frames_of(self, tap):
        for _ in range(64):
            try:
                yield os.read(tap, self.LARGEST_FRAME)
            except OSError:
                return

    def take(self, sender, frame):
        to, source = frame[:6], frame[6:12]
        self.host_by_address[source] = sender
        if to[0] & self.BROADCAST or to not in self.host_by_address:
            receivers = [host for host in list(self.taps) if host != sender]
        else:
            receivers = [self.host_by_address[to]]
        for receiver in receivers:
            ends = [self.links.get(sender, (0, 0, 0)), self.links.get(receiver, (0, 0, 0))]
            if any(self.random.random() < loss for _, _, loss in ends):
                continue
            delay = sum(self.random.uniform(delay - jitter, delay + jitter) for delay, jitter, _ in ends)
            self.count += 1
            heapq.heappush(self.due, (time.monotonic() + delay, self.count, receiver, frame))


class Network:
    """Hosts by name, each with an address. `links` is BridgeAndNetem or OwnSwitch."""

    def __init__(self, has_perfect_links):
        self.links = (BridgeAndNetem if has_perfect_links or kernel_has_netem() else OwnSwitch)()
        self.numbers = itertools.count(1)

    def add(self, kind):
        """Returns the name and the address of a new host."""
        number = next(self.numbers)
        host, address = f"{kind}{number}", f"10.77.0.{number}"
        run("ip", "netns", "add", host)
        self.links.connect(host)
        for words in (
            ["addr", "add", f"{address}/24", "dev", "eth0"],
            ["link", "set", "eth0", "up"],
            ["link", "set", "lo", "up"],
        ):
            run("ip", "-n", host, *words)
        return host, address

    def make_lossy(self, host):
        self.links.shape(host, DELAY_MS, JITTER_MS, LOSS)

    def cut(self, host):
        self.links.shape(host, DELAY_MS, JITTER_MS, 1)

    def prefix(self, host):
        """The words that make a command run on `host`."""
        return [*DIES_WITH_THIS_PROCESS, "nsenter", f"--net=/run/netns/{host}", "--"]


the_network = functools.cache(
    Network
)  # the cases of a module share it, because its devices last until the process ends
