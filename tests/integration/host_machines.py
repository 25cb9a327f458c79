"""The machines of a test with several hosts. Each has an address (host_network.py) and a cluster directory.

A `Plain` machine is a network namespace, and this program starts and stops its replica. A `Booted` machine is a
container with its own systemd and the Debian package. Its root is an overlay on this machine's, so nothing is changed
outside.
"""
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import time

import host_network

TIMEOUT_S = 120
CGROUPS = pathlib.Path("/sys/fs/cgroup")


def say(text):
    print(f"hosts: {text}", flush=True)


def wait_until(condition, what):
    deadline = time.monotonic() + TIMEOUT_S
    while time.monotonic() < deadline:
        if found := condition():
            return found
        time.sleep(0.2)
    raise AssertionError(f"waited {TIMEOUT_S} s in vain for this: {what}")


class Place:
    """Where commands run: a cluster directory, and the words that go before each command."""

    def __init__(self, program, directory, before=lambda words: words):
        self.program, self.dir, self.before = program, directory, before

    def begin(self, *words, **more):
        return subprocess.Popen(self.before([self.program, *map(str, words), "--dir", self.dir]),
                                stdin=subprocess.DEVNULL, text=True, **more)

    def run(self, *words, expect=(0,)):
        process = self.begin(*words, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        try:
            out, self.err = process.communicate(timeout=2 * TIMEOUT_S)
        finally:
            process.kill()
        assert process.returncode in expect, f"{words}: exit code {process.returncode}\n{out}\n{self.err}"
        return out

    def ask(self, *words, expect=(0,)):
        return json.loads(self.run(*words, "--json", expect=expect))


class Machine(Place):
    """`dir` is the cluster directory as the machine sees it, and `files` is the same as this program sees it."""

    def __init__(self, program, directory, before, files, address):
        super().__init__(program, directory, before)
        self.files, self.address, self.name, self.id = files, address, files.name, None

    def take(self, source, name, move=False):
        """Copies a file or directory from another machine's cluster directory, and returns its path here."""
        there, here, owner = source.files / name, self.files / name, self.files.stat()
        here.parent.mkdir(exist_ok=True)
        (shutil.move if move else shutil.copy)(there, here)
        for path in [here.parent, here, *here.glob("**/*")]:
            os.chown(path, owner.st_uid, owner.st_gid)
        return self.dir / name


class Plain(Machine):
    def __init__(self, program, files, network, address):
        super().__init__(program, files, lambda words: network.on(files.name, words), files, address)
        self.process, self.output, self.present_program = None, files.with_suffix(".log"), program

    def start(self, number, learn=False):
        self.id = number
        with open(self.output, "ab") as log:
            self.process = self.begin("replica", "--id", number, *["--learn"] * learn, stdout=log, stderr=log)

    def stop(self):
        self.process.terminate()
        self.process.wait(TIMEOUT_S)

    def exit_code(self):
        return self.process.poll()

    def log(self):
        return self.output.read_text() if self.output.exists() else ""

    def interrupt(self, command):
        command.kill()
        command.wait()

    def install(self, older=None):
        self.program = older or self.present_program

    def end(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()


class Booted(Machine):
    CLUSTER_DIR = pathlib.Path("/var/lib/breakwater")
    LEARNER = f"[Service]\nExecStart=\nExecStart=/usr/bin/breakwater replica --dir {CLUSTER_DIR} --id %i --learn\n"

    def __init__(self, package, files, cgroup, address):
        """Without a package, nothing is installed."""
        super().__init__("breakwater", self.CLUSTER_DIR,
                         lambda words: self.inside("runuser", "-u", "breakwater", "--", *words), files, address)
        name = files.name
        self.written, work, self.root = parts = [pathlib.Path("/run/machines", name, p) for p in ("upper", "work", "root")]
        for directory in [*parts, cgroup / name]:
            directory.mkdir(parents=True)
        layers = f"lowerdir=/,upperdir={self.written},workdir={work}"
        host_network.run("mount", "-t", "overlay", "none", "-o", layers, self.root)
        (self.root / "etc/machine-id").write_text("")
        self.process = subprocess.Popen(host_network.bound_to_this_process(
            ["sh", "-c", f'echo $$ > {cgroup / name}/cgroup.procs && exec "$@"', "-", "systemd-nspawn", "--quiet",
             f"--directory={self.root}", f"--machine={name}", "--register=no", "--keep-unit", "--link-journal=no",
             f"--network-namespace-path=/run/netns/{name}", f"--bind={files}:{self.CLUSTER_DIR}", "--console=passive",
             "--boot", "--", "--unit=basic.target", "systemd.mask=timers.target"]),
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        init = cgroup / name / "payload/init.scope/cgroup.procs"
        self.pid = wait_until(lambda: init.exists() and init.read_text().split(), f"{name} boots")[0]
        booted = ("running\n", "degraded\n")
        wait_until(lambda: self.as_root("systemctl", "is-system-running", check=False) in booted, f"{name} has booted")
        if package is not None:
            shutil.copy(package, self.root / "breakwater.deb")
            self.install()

    def inside(self, *words):
        return ["nsenter", "--target", self.pid, "--all", "--", *words]

    def as_root(self, *words, check=True):
        done = subprocess.run(self.inside(*words), stdin=subprocess.DEVNULL, capture_output=True, text=True)
        assert done.returncode == 0 or not check, f"{words} on {self.name}: {done.stdout}{done.stderr}"
        return done.stdout

    def can_connect(self, address, port):
        return bool(self.as_root("timeout", "2", "bash", "-c", f"echo connected 3<>/dev/tcp/{address}/{port}", check=False))

    @property
    def unit(self):
        return f"breakwater-replica@{self.id}.service"

    def start(self, number, learn=False):
        self.id = number
        if learn:
            directory = self.root / "etc/systemd/system" / f"{self.unit}.d"
            directory.mkdir(exist_ok=True)
            (directory / "override.conf").write_text(self.LEARNER)
            self.as_root("systemctl", "daemon-reload")
        self.as_root("systemctl", "enable", "--now", self.unit, check=False)  # it fails if the replica refuses to start

    def stop(self):
        self.as_root("systemctl", "stop", self.unit)

    def exit_code(self):
        """None while the replica runs, and while systemd means to start it again."""
        unit = dict(line.split("=", 1) for line in self.as_root("systemctl", "show", self.unit).splitlines())
        assert unit["NRestarts"] == "0", f"systemd restarted the replica on {self.name}"
        return int(unit["ExecMainStatus"]) if unit["ActiveState"] in ("inactive", "failed") else None

    def log(self):
        return self.as_root("journalctl", "--unit", "breakwater-replica@*", "--output", "cat", check=False)

    def interrupt(self, command):
        pid = command.pid
        while children := pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
            pid = int(children[0])
        os.kill(pid, 9)
        command.wait()

    def install(self, older=None):
        if older is None:
            self.as_root("dpkg", "--install", "/breakwater.deb")
        else:
            shutil.copy(older, self.root / "usr/bin/breakwater")

    def end(self):
        with contextlib.suppress(ProcessLookupError):
            os.kill(int(self.pid), 9)
        self.process.wait()


class Machines:
    """Makes machines, and ends them. With a package they are booted."""

    def __init__(self, program, package, work_dir, network):
        self.program, self.package, self.work_dir, self.network, self.all = program, package, work_dir, network, []
        self.cgroup = None
        if package is not None:
            if shutil.which("systemd-nspawn") is None:
                raise host_network.Unavailable("there is no 'systemd-nspawn' (Debian: systemd-container)")
            if not (CGROUPS / "cgroup.procs").exists():
                host_network.run("mount", "-t", "cgroup2", "none", CGROUPS)
            self.cgroup = CGROUPS / work_dir.name

    def new(self, kind, is_bare=False):
        """A bare machine has a perfect link, and does not have the package yet."""
        number = len(self.all) + 1
        files, address = self.work_dir / f"{kind}{number}", f"10.77.0.{110 + number}"
        files.mkdir()
        self.network.add(files.name, address)
        if not is_bare:
            self.network.make_lossy(files.name)
        self.all.append(Plain(self.program, files, self.network, address) if self.package is None
                        else Booted(None if is_bare else self.package, files, self.cgroup, address))
        return self.all[-1]

    def print_log_tails(self):
        for machine in self.all:
            for line in machine.log().splitlines()[-5:]:
                say(f"  {machine.name}: {line}")

    def end(self):
        for machine in self.all:
            machine.end()
        for directory, _, _ in os.walk(self.cgroup, topdown=False) if self.cgroup else []:
            with contextlib.suppress(OSError):
                os.rmdir(directory)
