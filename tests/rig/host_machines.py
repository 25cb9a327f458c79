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
import unittest

from rig import TIMEOUT_S, host_network, wait_until
from rig.cluster import kill_process

GROUP_SIZE = {"pbft": 4, "raft": 3}
CGROUPS = pathlib.Path("/sys/fs/cgroup")


class Place:
    """Where commands of the rig's `cluster` run. `prefix` goes before each command.

    `dir` is the cluster directory as the command sees it, and `files` is the same as this program sees it.
    """

    def __init__(self, cluster, files, dir=None, prefix=(), program=None):
        self.cluster, self.files, self.dir, self.prefix, self.program = cluster, files, dir or files, prefix, program

    def below(self, name):
        return Place(self.cluster, self.files / name, self.dir / name, self.prefix, self.program)

    def begin(self, *words, **how):
        return self.cluster.begin(*words, dir=self.dir, prefix=self.prefix, program=self.program, **how)

    def run(self, *words, expect=(0,)):
        """Returns the CompletedProcess. `expect` has the exit codes that may come."""
        done = self.cluster.finish(self.begin(*words), expect=None)
        assert done.returncode in expect, done
        return done

    def do(self, *words, **how):
        done = self.run(*words, **how)
        return done.stdout + done.stderr

    def ask(self, *words, **how):
        return json.loads(self.run(*words, "--json", **how).stdout)

    def take(self, source, name, move=False):
        """Copies a file or directory from another cluster directory, and returns its path here."""
        there, here, owner = source.files / name, self.files / name, self.files.stat()
        here.parent.mkdir(exist_ok=True)
        (shutil.move if move else shutil.copy)(there, here)
        for path in [here.parent, here, *here.glob("**/*")]:
            os.chown(path, owner.st_uid, owner.st_gid)
        return self.dir / name


class Plain(Place):
    def __init__(self, cluster, files, address, network):
        super().__init__(cluster, files, prefix=network.prefix(files.name))
        self.name, self.address, self.process, self.output = files.name, address, None, files.with_suffix(".log")

    def start(self, number, learn=False, is_new=False):
        words = ["--learn" if learn else "--first-start", *["--host", f"{self.address}:7400"] * is_new]
        with open(self.output, "ab") as log:
            self.process = self.begin("replica", "--id", number, *words, stdout=log, stderr=log)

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

    def install(self):
        """It runs the program of the build."""


class Booted(Place):
    CLUSTER_DIR = pathlib.Path("/var/lib/breakwater")
    LEARNER = f"[Service]\nExecStart=\nExecStart=/usr/bin/breakwater replica --dir {CLUSTER_DIR} --id %i --learn\n"

    def __init__(self, cluster, files, address, cgroup, package):
        """Without a package, nothing is installed."""
        super().__init__(cluster, files, self.CLUSTER_DIR, program="breakwater")
        name = files.name
        self.name, self.address, self.id = name, address, None
        self.written, work, self.root = parts = [
            pathlib.Path("/run/machines", name, p) for p in ("upper", "work", "root")
        ]
        for directory in [*parts, cgroup / name]:
            directory.mkdir(parents=True)
        layers = f"lowerdir=/,upperdir={self.written},workdir={work}"
        host_network.run("mount", "-t", "overlay", "none", "-o", layers, self.root)
        (self.root / "etc/machine-id").write_text("")
        cluster.spawn(
            *host_network.DIES_WITH_THIS_PROCESS,
            "sh",
            "-c",
            f'echo $$ > {cgroup / name}/cgroup.procs && exec "$@"',
            "-",
            "systemd-nspawn",
            "--quiet",
            f"--directory={self.root}",
            f"--machine={name}",
            "--register=no",
            "--keep-unit",
            "--link-journal=no",
            f"--network-namespace-path=/run/netns/{name}",
            f"--bind={files}:{self.CLUSTER_DIR}",
            "--console=passive",
            "--boot",
            "--",
            "--unit=basic.target",
            "systemd.mask=timers.target",
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        init = cgroup / name / "payload/init.scope/cgroup.procs"
        self.pid = wait_until(lambda: init.exists() and init.read_text().split(), f"{name} boots")[0]
        self.prefix = self.inside("runuser", "-u", "breakwater", "--")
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
        return bool(
            self.as_root("timeout", "2", "bash", "-c", f"echo connected 3<>/dev/tcp/{address}/{port}", check=False)
        )

    @property
    def unit(self):
        return f"breakwater-replica@{self.id}.service"

    def start(self, number, learn=False, is_new=False):
        self.id = number
        if is_new:
            (self.root / "etc/default/breakwater-replica").write_text(f"BREAKWATER_HOST={self.address}:7400\n")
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
        kill_process(pid)
        command.wait()

    def install(self):
        self.as_root("dpkg", "--install", "/breakwater.deb")


class Machines:
    """Makes machines for a `with` block, in the directory of the rig's `cluster`. With a package they are booted.

    Bare machines have perfect links, and do not have the package yet.
    """

    def __init__(self, cluster, package=None, is_bare=False):
        self.cluster, self.package, self.is_bare, self.all = cluster, package, is_bare, []
        self.network, self.cgroup = host_network.the_network(is_bare), CGROUPS / cluster.tmp.name
        if package is not None:
            if shutil.which("systemd-nspawn") is None:
                raise unittest.SkipTest("there is no 'systemd-nspawn' (Debian: scripts/setup --host-tools)")
            if not (CGROUPS / "cgroup.procs").exists():
                host_network.run("mount", "-t", "cgroup2", "none", CGROUPS)

    def new(self, kind):
        name, address = self.network.add(kind)
        (files := self.cluster.tmp / name).mkdir()
        if not self.is_bare:
            self.network.make_lossy(name)
        self.all.append(
            Plain(self.cluster, files, address, self.network)
            if self.package is None
            else Booted(self.cluster, files, address, self.cgroup, None if self.is_bare else self.package)
        )
        return self.all[-1]

    def start_group(self, **how):
        """Returns a host for each replica, and one for the clients. Each has only the files that it needs."""
        hosts, client = [self.new("host") for _ in range(GROUP_SIZE[self.cluster.engine])], self.new("desks")
        self.cluster.init("--hosts", ",".join(host.address for host in hosts), "--base-port", 7400, "--desks", 8, **how)
        made = Place(self.cluster, self.cluster.dir)
        for machine, part in [*((host, f"replica-{number}") for number, host in enumerate(hosts)), (client, "clients")]:
            machine.take(made, "cluster.toml")
            machine.take(made, part, move=True)
        for number, host in enumerate(hosts):
            host.start(number)
        client.run("status", "--wait", "--timeout", TIMEOUT_S)
        return hosts, client

    def __enter__(self):
        return self

    def __exit__(self, kind, error, traceback):
        for machine in self.all if isinstance(error, AssertionError) else []:
            error.add_note("\n".join(f"{machine.name}: {line}" for line in machine.log().splitlines()[-5:]))
        if self.package is not None:
            for machine in self.all:
                kill_process(int(machine.pid))  # the container's other processes end with its first
            self.cluster.end_children()
            for directory, _, _ in os.walk(self.cgroup, topdown=False):
                with contextlib.suppress(OSError):
                    os.rmdir(directory)
