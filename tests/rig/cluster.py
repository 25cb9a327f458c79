"""A cluster of real processes in a directory of its own. Whatever goes wrong raises AssertionError."""

import atexit
import contextlib
import json
import os
import pathlib
import re
import select
import shutil
import signal
import subprocess
import tempfile

from .ports import reserve_ports
from .program import PROGRAM, TIMEOUT_S, wait_until

# Settings of cluster.toml. With short timers, a busy machine may replace a correct primary. A test that forbids this
# takes long timers.
SHORT_TIMERS = {"view_change_timeout_ms": 500, "election_timeout_ms": 400, "heartbeat_ms": 50}
LONG_TIMERS = {"view_change_timeout_ms": 20_000}
DEFAULT_TIMERS = {}
FREQUENT_CHECKPOINTS = {"checkpoint_interval": 16, "log_window": 64}
ALLOW_ANY_EXPORT = ("--allow-stale", "--allow-incomplete")


def options_that_accept(refusal):
    """Returns the words of the options that a command's refusal names for its losses."""
    options = dict.fromkeys(re.findall(r"accept it with (--[a-z-]+(?: \d+)?)", refusal))
    return [word for option in options for word in option.split()]


def kill_process(pid):
    """Returns when the process has ended. It need not be a child of this one."""
    with contextlib.suppress(ProcessLookupError), open(os.pidfd_open(pid)) as process:
        os.kill(pid, signal.SIGKILL)
        assert select.select([process], [], [], TIMEOUT_S)[0], f"process {pid} does not end"


WITHOUT_CLUSTER = ("sim", "scenario", "completion", "manual")


class Cluster:
    """`dir` is the cluster directory. `tmp` holds it, and has room for a test's own files. close() removes both."""

    def __init__(self, engine="pbft"):
        self.engine, self.program = engine, PROGRAM
        self.tmp = pathlib.Path(tempfile.mkdtemp(prefix="breakwater-test-"))
        self.dir = self.tmp / "cluster"
        self.first_port, self.port_lock = reserve_ports()
        self.children = []
        atexit.register(self.close)  # after Ctrl-C, unittest skips its cleanups

    def close(self, keeps_files=False):
        atexit.unregister(self.close)
        self.end_processes()
        self.port_lock.close()
        if not keeps_files:
            shutil.rmtree(self.tmp)

    def __enter__(self):
        return self

    def __exit__(self, *error):
        self.close()

    # Commands

    def spawn(self, *words, **how):
        """Starts any program, which ends with the cluster at the latest. `how` is for subprocess.Popen."""
        pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
        self.children.append(child := subprocess.Popen(list(map(str, words)), **{**pipes, **how}))
        return child

    def begin(self, *words, dir=None, program=None, prefix=(), env=None, **how):
        """Starts `PREFIX breakwater WORDS --dir DIR`, with `env` added to its environment. Returns the Popen.

        A command that does not work on a cluster gets no --dir.
        """
        where = (
            ()
            if words[0] in WITHOUT_CLUSTER or "--roster" in words or "--play" in words
            else ("--dir", dir or self.dir)
        )
        return self.spawn(*prefix, program or self.program, *words, *where, env={**os.environ, **(env or {})}, **how)

    def finish(self, child, expect=0):
        """Returns the CompletedProcess. `expect` is its exit code, or None for any."""
        out, err = child.communicate(timeout=3 * TIMEOUT_S)
        self.children.remove(child)
        assert expect in (None, child.returncode), (
            f"{child.args}: exit {child.returncode}\n{out}{err}{self.log_tails()}"
        )
        return subprocess.CompletedProcess(child.args, child.returncode, out, err)

    def run(self, *words, expect=0, **how):
        return self.finish(self.begin(*words, **how), expect)

    def ask(self, *words, **how):
        return json.loads(self.run(*words, "--json", **how).stdout)

    def run_accepting(self, *words, **how):
        """Like run(), but a command that refuses a loss is run again, with the options that accept it."""
        done = self.run(*words, expect=None, **how)
        return done if done.returncode == 0 else self.run(*words, *options_that_accept(done.stderr), **how)

    def end_children(self, keep=0):
        """Kills all but the first `keep` of the processes that spawn() started."""
        while self.children[keep:]:
            with self.children.pop() as child:
                child.kill()

    def end_processes(self):
        self.end_children()
        while pids := self.processes():
            for pid in pids:
                kill_process(pid)

    def processes(self):
        """Returns the ids of all processes that name `tmp` on their command line."""

        def names_tmp(process):
            with contextlib.suppress(OSError):
                return bytes(self.tmp) in (process / "cmdline").read_bytes()

        return [int(process.name) for process in pathlib.Path("/proc").glob("[0-9]*") if names_tmp(process)]

    # The group

    def init(self, *words, timers=SHORT_TIMERS, settings=None):
        """`words` are options of `breakwater init`, and replace the rig's own."""
        own = {"--engine": self.engine, "--desks": 4, "--base-port": self.first_port}
        self.run("init", *words, *(word for option in own.items() if option[0] not in words for word in option))
        text = (self.dir / "cluster.toml").read_text()
        self.set(**{**{name: value for name, value in timers.items() if f"\n{name} = " in text}, **(settings or {})})

    def set(self, **settings):
        for name, value in settings.items():
            self.edit_cluster_file(rf"(?m)^{name} = .*", f"{name} = {value}")

    def add_bench_switches(self, *names, dir=None):
        """Gives cluster.toml these switches, and the id that `bench` would have given to such a group."""
        bits = {"insecure_unsigned_votes": 2, "insecure_unsigned_requests": 4, "in_memory": 16}
        added = sum(bits[name] for name in names)
        self.edit_cluster_file(r'(?m)^(id = ")(\w\w)', lambda id: f"{id[1]}{int(id[2], 16) | added:02x}", dir)
        self.edit_cluster_file(r"\Z", "\n[bench]\n" + "".join(f"{name} = true\n" for name in names), dir)

    def edit_cluster_file(self, pattern, new, dir=None):
        file = (dir or self.dir) / "cluster.toml"
        text, count = re.subn(pattern, new, file.read_text(), count=1)
        assert count == 1, f"{file} has no {pattern}"
        file.write_text(text)

    def start(self, *words):
        """Starts the replicas that do not run. `words` are options of `breakwater start`.

        It waits for all, because a replica that joins after the first decision looks as if it had lost its store.
        """
        self.run("start", "--detach", *words)
        wait_until(lambda: all(replica["up"] for replica in self.replicas().values()), "all replicas are up")

    def launch(self, *init, start=(), **how):
        """Makes and starts the group, and opens the voyage V with suites of class C."""
        self.init(*init, **how)
        self.start(*start)
        self.open("V", "C", 5000)

    def stop(self, **how):
        self.run("stop", **how)

    def open(self, voyage, suite_class, suites):
        return self.ask(
            "book", "--as", "operator", "open", "--voyage", voyage, "--class", suite_class, "--suites", suites
        )

    def reserve(self, booking, *words, **how):
        return self.ask("book", *words, "reserve", "--voyage", "V", "--class", "C", "--booking", booking, **how)

    def change(self, *words, **how):
        return self.ask("group", "change", *words, **how)

    def export(self, number):
        """Returns a new file with the export of that replica, however much the store lacks."""
        file = self.tmp / f"export-{len(list(self.tmp.glob('export-*')))}"
        self.run("store", "export", "--id", number, file, *ALLOW_ANY_EXPORT)
        return file

    def restore(self, exports, *words, old=None, flags=(), accepts_losses=False):
        """Stops the group, and makes a new one in `dir` from a list of exports. Returns where the old directory is now.

        `words` are options of `group restore plan`. `old` is the exports' cluster directory, if that is an earlier one.
        `flags` go to each step. With `accepts_losses`, a step that is refused gets the options that it names.
        """
        self.stop()
        aside = self.dir.rename(self.tmp / f"old-{len(list(self.tmp.glob('old-*')))}")
        files = (*exports, aside.with_suffix(".manifest"))
        for step, *more in (("plan", "--into", self.dir, *words), ("sign",), ("apply", "--into", self.dir)):
            run = self.run_accepting if accepts_losses else self.run
            run("group", "restore", step, *files, *more, *flags, dir=old or aside)
        return aside

    def replicas(self):
        """Returns the status of each replica by its id, also while some are down."""
        return {replica["id"]: replica for replica in self.ask("status", expect=None)["replicas"]}

    def wait_for_votes(self, *numbers):
        def vote():
            replicas = self.replicas()
            return all(replicas[number].get("votes") for number in numbers)

        wait_until(vote, f"{numbers} vote")

    def wait_for_agreement(self, without=()):
        """Waits until all replicas, apart from those in `without`, are up and have one state."""

        def agree():
            replicas = [replica for number, replica in self.replicas().items() if number not in without]
            return all(r["up"] for r in replicas) and len({(r["executed"], r["state_digest"]) for r in replicas}) == 1

        wait_until(agree, "the replicas agree")

    def expect_safe(self, **how):
        """Returns the audit's report."""
        report = self.ask("audit", **how)
        assert (report["verdict"], report["double_sold"], report["conflicts"]) == ("safe", [], []), report
        return report

    # One replica

    def replica_dir(self, number):
        return self.dir / f"replica-{number}"

    def pid(self, number):
        return int((self.replica_dir(number) / "pid").read_text())

    def kill(self, number):
        kill_process(self.pid(number))

    @contextlib.contextmanager
    def paused(self, *numbers):
        pids = list(map(self.pid, numbers))
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        try:
            yield
        finally:
            for pid in pids:
                os.kill(pid, signal.SIGCONT)

    def begin_replica(self, number, *words, **how):
        """Runs `breakwater replica` as a child of the test. It logs where `breakwater start` would have it log."""
        with open(self.replica_dir(number) / "log", "a") as log:
            return self.begin("replica", "--id", number, *words, **{"stdout": log, "stderr": log, **how})

    def log(self, number):
        return (self.replica_dir(number) / "log").read_text(errors="replace")

    def log_tails(self):
        logs = sorted(filter(pathlib.Path.is_file, self.dir.glob("*/log")))
        return "".join(f"{log}:\n" + "".join(log.read_text(errors="replace").splitlines(True)[-5:]) for log in logs)
