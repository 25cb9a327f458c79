"""The program beside a terminal that closes, an old kernel, and a libsodium with other rules."""

import contextlib
import ctypes
import errno
import json
import os
import pathlib
import pty
import shlex
import signal
import struct
import unittest

from rig import PROGRAM, ClusterTest, free_port, get, run_program, wait_until

BAD_HOST = pathlib.Path(PROGRAM).parent / "tests/libbw_bad_host.so"


def forbid_close_range():
    """Makes the call fail in this process and its children, as it does before Linux 5.9. See seccomp(2)."""
    load_number, jump_if_equal, answer = 0x20, 0x15, 0x06
    close_range, fail_with, allow = 436, 0x00050000, 0x7FFF0000
    no_new_privileges, set_seccomp, filter_mode = 38, 22, 2
    steps = [
        (load_number, 0, 0, 0),
        (jump_if_equal, 0, 1, close_range),
        (answer, 0, 0, fail_with | errno.ENOSYS),
        (answer, 0, 0, allow),
    ]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    prctl = ctypes.CDLL(None).prctl
    assert prctl(no_new_privileges, 1, 0, 0, 0) == 0
    assert prctl(set_seccomp, filter_mode, struct.pack("HP", len(steps), ctypes.addressof(code))) == 0


def serves(port):
    with contextlib.suppress(OSError):
        return get(f"http://127.0.0.1:{port}/healthz")[0] == 200


class Surroundings(ClusterTest):
    def test_daemons_end_with_their_terminal_unless_they_are_in_the_background_or_under_nohup(self):
        def job(name, *words):
            command = shlex.join(map(str, (*words, "--dir", self.cluster.dir)))
            return f"{command} >{name}.log 2>&1 & echo $! >{name}.pid;"

        def gateway(name, *prefix):
            return job(name, *prefix, PROGRAM, "gateway", "--listen", f"127.0.0.1:{ports[name]}")

        def pids(*names):
            return {int((self.cluster.tmp / f"{name}.pid").read_text()) for name in names}

        self.cluster.launch()
        self.cluster.kill(3)
        ports = {name: free_port() for name in ("gateway", "nohup", "background")}
        # With job control, the parentheses are one job in the foreground.
        script = f"""{gateway("background")} (
            {job("replica", PROGRAM, "replica", "--id", 3)} {job("changes", PROGRAM, "changes", "--follow")}
            {gateway("gateway")} {gateway("nohup", "nohup")} touch started; wait); true"""
        screen, terminal = (self.enterContext(open(end, "rb", buffering=0)) for end in pty.openpty())
        shell = "env", "--default-signal", "setsid", "--ctty", "bash", "-mc", script
        self.cluster.spawn(*shell, stdin=terminal, stdout=terminal, stderr=terminal, cwd=self.cluster.tmp)
        wait_until(lambda: (self.cluster.tmp / "started").exists() and all(map(serves, ports.values())), "they serve")
        self.cluster.wait_for_votes(3)
        feed = self.cluster.tmp / "changes.log"
        wait_until(lambda: "opened" in feed.read_text(), "the feed runs")

        foreground = pids("replica", "changes", "gateway")
        for pid in foreground:
            os.kill(pid, signal.SIGHUP)
        self.cluster.reserve("ada")
        wait_until(lambda: "ada" in feed.read_text(), "the feed goes on")
        self.assertLessEqual(foreground, set(self.cluster.processes()))

        screen.close()
        wait_until(lambda: not foreground & set(self.cluster.processes()), "the foreground has ended")
        self.assertEqual([name for name in ports if serves(ports[name])], ["nohup", "background"])

    def test_replicas_inherit_no_descriptor_where_close_range_fails(self):
        self.cluster.init()
        with open(self.cluster.tmp / "of-the-caller", "w") as file:
            self.cluster.run("start", "--detach", pass_fds=[file.fileno()], preexec_fn=forbid_close_range)
            inherited = pathlib.Path(f"/proc/{self.cluster.pid(0)}/fd/{file.fileno()}")
            self.assertNotEqual(os.path.realpath(inherited), os.path.realpath(file.name))

    @unittest.skipIf("BREAKWATER_SANITIZED" in os.environ, "a sanitizer refuses a preloaded library")
    def test_a_libsodium_that_accepts_more_signatures_is_refused(self):
        done = self.cluster.run("init", env={"LD_PRELOAD": str(BAD_HOST), "BW_USES_COFACTOR": "1"}, expect=2)
        self.assertIn("a signature whose R has mixed order passes; install a current release", done.stderr)
        self.assertFalse(self.cluster.dir.exists())


class Version(unittest.TestCase):
    def test_json_has_what_the_text_says(self):
        text = (
            "breakwater {version} (commit {commit}, protocol versions up to {latest_protocol_version}, "
            "store format {store_format})\n"
        )
        for words in ("--version", "--json"), ("--json", "--version"), ("status", "--json", "--version"):
            done = run_program(*words, check=True)
            self.assertEqual(text.format_map(json.loads(done.stdout)), run_program("--version").stdout)
