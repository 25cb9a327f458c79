"""Namespaces and cgroups in which container engines can run without changing this machine. They reach no other host."""

import os
import pathlib
import shlex
import signal
import subprocess
import sys
import tempfile

from rig import ROOT, wait_until

TOOLS = ROOT / "build/tools"
CGROUPS = pathlib.Path("/sys/fs/cgroup")
ADDRESS = "192.0.2.2"
SCRATCH = "BREAKWATER_SANDBOX"  # inside, this variable names a directory that disappears with the sandbox
UNSHARE = ["unshare", "--mount", "--net", "--pid", "--uts", "--ipc", "--kill-child", "--mount-proc"]
# The kubelet would set these for the whole machine, unless it reads the values that it wants.
KUBELET_SYSCTLS = {
    "vm/overcommit_memory": 1,
    "vm/panic_on_oom": 0,
    "kernel/panic": 10,
    "kernel/panic_on_oops": 1,
    "kernel/keys/root_maxkeys": 1000000,
    "kernel/keys/root_maxbytes": 25000000,
}


def attempt(command, **how):
    """Runs a line of shell in the checkout. Returns the CompletedProcess."""
    how = {"cwd": ROOT, "input": "", "timeout": 400, **how}
    return subprocess.run(["bash", "-eo", "pipefail", "-c", command], capture_output=True, text=True, **how)


def shell(command, expect=0, **how):
    """The same, but checks the exit code, and returns stdout."""
    done = attempt(command, **how)
    assert done.returncode == expect, f"{command}: exit code {done.returncode}\n{done.stdout}\n{done.stderr}"
    return done.stdout


def scratch():
    return pathlib.Path(os.environ[SCRATCH])


def serve(command):
    """Starts a server that ends with the sandbox."""
    with open(scratch() / f"{command.split()[0]}.log", "a") as log:
        subprocess.run(
            ["setsid", "--fork", *command.split()], stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=scratch()
        )


def has_cgroup_v2():
    """A machine that mounts both versions counts as version 1, as it does for the engines."""
    return (CGROUPS / "cgroup.controllers").exists()


def own_cgroups():
    """Returns this process's cgroup in each hierarchy, by its controllers. For version 2, that key is empty."""
    lines = [line.split(":", 2) for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines()]
    return {
        names: CGROUPS / names.removeprefix("name=") / path[1:]
        for _, names, path in lines
        if has_cgroup_v2() == (not names)
    }


def obstacle():
    """Returns why this machine cannot have a sandbox, or None."""
    if os.geteuid() != 0 or attempt(" ".join([*UNSHARE, "--cgroup", "true"])).returncode != 0:
        return "it needs root, and the right to make namespaces"
    has_cgroups = has_cgroup_v2() or (CGROUPS / "memory").is_dir()
    if not has_cgroups or not all(os.access(own, os.W_OK) for own in own_cgroups().values()):
        return "it needs writable cgroups"
    if shell(f"stat -f -c %T '{tempfile.gettempdir()}'").strip() == "overlayfs":
        return "containers cannot be stored on overlayfs; set TMPDIR to a directory on a disk"
    return None


def run_inside(*words):
    """Runs a program that calls prepare() first, and returns its exit code. Leaves no process, file or cgroup."""
    for number in signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, lambda *_: sys.exit(130))
    groups = [own / f"breakwater-test-{os.getpid()}" for own in own_cgroups().values()]
    # The first unshare stays outside these cgroups, because mount_cgroups() could not move it from inside the sandbox.
    joins = "".join(f"echo 0 >{shlex.quote(str(group))}/cgroup.procs; " for group in groups)
    enter = [*UNSHARE, "sh", "-ec", joins + 'exec unshare --cgroup "$@"', "-"]
    with tempfile.TemporaryDirectory(prefix="bw-containers-") as directory:
        try:
            for group in groups:
                group.mkdir()
                for file in group / "cpuset.cpus", group / "cpuset.mems":
                    if file.exists() and not has_cgroup_v2():
                        file.write_text((group.parent / file.name).read_text())
            return subprocess.call(
                ["setpriv", "--pdeathsig", "KILL", *enter, TOOLS / "usr/bin/catatonit", "--", *words],
                # Without the user's variables, no command can find the user's own engine or cluster.
                env={name: value for name, value in os.environ.items() if name == "BREAKWATER_PROGRAM"}
                | {SCRATCH: directory, "HOME": directory, "PATH": f"{TOOLS}/conda/bin:/usr/sbin:/usr/bin"},
            )
        finally:
            for group in filter(pathlib.Path.exists, groups):
                wait_until(
                    lambda: attempt(f"find '{group}' -depth -type d -delete").returncode == 0, f"{group} is empty"
                )


def mount_cgroups():
    """Mounts a new /sys, in which the sandbox's cgroups are the roots."""
    is_v2, hierarchies = has_cgroup_v2(), own_cgroups()
    shell("mount -t sysfs none /sys")
    if not is_v2:
        shell(f"mount -t tmpfs none {CGROUPS}")
        for names, root in hierarchies.items():
            shell(f"mount --mkdir -t cgroup -o {names} none {root}")
        return

    shell(f"mount -t cgroup2 none {CGROUPS}; mkdir {CGROUPS}/init")
    for process in 1, os.getpid():  # the engines can pass controllers on only from a cgroup without processes
        (CGROUPS / "init/cgroup.procs").write_text(str(process))


def prepare():
    """Makes the sandbox look like a machine on which the unpacked packages are installed."""
    assert os.getppid() == 1, "only run_inside() may start this"
    mount_cgroups()
    lines = [f"mount -t tmpfs none {path}" for path in ("/run", "/dev/shm")]
    for top in "usr", "etc", "var", "opt":
        lower = f"/{top}:{TOOLS}/{top}" if top in ("usr", "etc") else f"/{top}"
        lines += [
            f"mkdir {top} {top}.work",
            f"mount -t overlay -o 'lowerdir={lower},upperdir={top},workdir={top}.work' none /{top}",
        ]
    for path in (
        "var/lib/containers",
        "var/lib/containerd",
        "var/lib/kubelet",
        "var/tmp",
        "etc/kubernetes",
        "etc/cni/net.d",
    ):
        lines += [f"mkdir -p own/{path}", f"mount --mkdir --bind own/{path} /{path}"]
    lines += [f"mount --bind -o ro /proc/sys/{part} /proc/sys/{part}" for part in ("vm", "kernel", "fs")]
    for name, value in KUBELET_SYSCTLS.items():
        file = name.replace("/", ".")
        lines += [f"echo {value} >{file}", f"mount --bind {file} /proc/sys/{name}"]
    shell(
        "\n".join(lines)
        + f"""
        mount --make-rshared /
        for name in ip{{,6}}tables{{,-save,-restore}}; do ln -sf xtables-nft-multi /usr/sbin/$name; done
        hostname node
        rm -f /etc/hosts /etc/resolv.conf
        printf '127.0.0.1 localhost\\n{ADDRESS} node\\n' >/etc/hosts
        echo nameserver {ADDRESS} >/etc/resolv.conf
        ip link add eth0 type veth peer name nowhere
        ip address add {ADDRESS}/24 dev eth0
        for link in lo eth0 nowhere; do ip link set $link up; done
        ip route add default via 192.0.2.1""",
        cwd=scratch(),
    )
