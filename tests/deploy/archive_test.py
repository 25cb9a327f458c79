"""Packs the tested build as the release archive, and uses it as a plain user, in a root that has only /bin/sh."""

import contextlib
import hashlib
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import tarfile
import unittest

from deploy.package.debian import expect_debian_build, installing, run, run_path_of
from rig import PROGRAM, ROOT, SharedClusterTest, get, wait_until
from rig.cluster import kill_process

PLACE = "un packed: here"  # a path that a launcher could get wrong
MOUNTS = """
    root="$1" && shift
    mount --rbind /proc "$root/proc" && mount --bind /dev/null "$root/dev/null" && exec "$@"
"""


class Archive(SharedClusterTest):
    @classmethod
    def prepare(cls):
        expect_debian_build()
        if subprocess.run(["unshare", "--mount", "--map-root-user", "true"], capture_output=True).returncode != 0:
            raise unittest.SkipTest("this user cannot make namespaces")
        with installing():
            packed = run(ROOT / "deploy/packaging/archive", pathlib.Path(PROGRAM).parent, cls.cluster.tmp / "dist")
        cls.file = pathlib.Path(packed.strip())

        cls.root = cls.cluster.tmp / "root"
        for name in ("proc", "dev", "home", PLACE):
            (cls.root / name).mkdir(parents=True)
        (cls.root / "dev/null").touch()
        for file in ["/bin/sh", *re.findall(r"/\S+", run("ldd", "/bin/sh"))]:
            (cls.root / file[1:]).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(file, cls.root / file[1:])
        run("tar", "-xf", cls.file, "-C", cls.root / PLACE)
        cls.name = cls.file.name.removesuffix(".tar.gz")
        cls.unpacked = cls.root / PLACE / cls.name

    def setUp(self):
        super().setUp()
        self.addCleanup(lambda: [kill_process(pid) for pid in self.processes_in_root()])

    def processes_in_root(self):
        def is_in_root(process):
            with contextlib.suppress(OSError):
                return os.path.samefile(process / "root", self.root)

        return [int(process.name) for process in pathlib.Path("/proc").glob("[0-9]*") if is_in_root(process)]

    def begin(self, command):
        """Starts a line of shell in that root, as the user 1000. `breakwater` and `demo` are the archive's."""
        folder = shlex.quote(f"../{PLACE}/{self.name}")
        functions = f'breakwater() {{ {folder}/bin/breakwater "$@"; }}; demo() {{ {folder}/demo "$@"; }}; '
        plain_user = ["unshare", "--map-user=1000", "--map-group=1000", "--root", self.root, "--wd", "/home"]
        namespace = ["unshare", "--mount", "--map-root-user", "sh", "-c", MOUNTS, "sh", self.root]
        return self.cluster.spawn(
            *namespace, *plain_user, "/bin/sh", "-c", functions + command, env={"PATH": os.defpath}
        )

    def shell(self, command, expect=0):
        return self.cluster.finish(self.begin(command), expect).stdout

    def test_it_is_small_and_has_its_checksum_and_notices(self):
        self.assertLessEqual(self.file.stat().st_size, 25_000_000)
        checksum = hashlib.sha256(self.file.read_bytes()).hexdigest()
        self.assertEqual(self.file.with_name("SHA256SUMS").read_text(), f"{checksum}  {self.file.name}\n")
        with tarfile.open(self.file) as archive:
            self.assertEqual({name.split("/")[0] for name in archive.getnames()}, {self.name})

        packages = re.findall(r"(?m)^(\S+) +\S+ +\d\S*$", (self.unpacked / "NOTICES").read_text())
        self.assertLessEqual({"libc6", "libzmq5", "liblmdb0", "libcli11-dev", "libjs-dygraphs"}, set(packages))
        self.assertEqual([p for p in packages if not (self.unpacked / f"share/licenses/{p}.txt").stat().st_size], [])

    def test_nothing_looks_for_libraries_outside_the_archive(self):
        for file in [*self.unpacked.glob("libexec/*"), *self.unpacked.glob("lib/*")]:
            self.assertLessEqual(set(run_path_of(file)), {"$ORIGIN/../lib/breakwater", "$ORIGIN/.", "$ORIGIN"}, file)

    def test_a_link_to_the_program_works_and_a_copy_explains_itself(self):
        link, copy = self.cluster.tmp / "link", self.cluster.tmp / "copy"
        link.symlink_to(self.unpacked / "bin/breakwater")
        shutil.copy(self.unpacked / "bin/breakwater", copy)
        self.assertEqual(run(link, "--version"), run(PROGRAM, "--version"))
        self.assertIn("not a copy", self.cluster.run("status", program=copy, expect=2).stderr)

    def test_the_files_that_running_replicas_map_cannot_be_overwritten(self):
        for file in ("libexec/breakwater", "lib/libc.so.6"):
            self.shell(f"test -w {shlex.quote(f'/{PLACE}/{self.name}/{file}')}", expect=1)

    def test_a_cluster_convicts_a_liar_and_has_a_dashboard(self):
        self.shell("breakwater start --detach --fault-injection --byzantine 0=equivocate")
        self.shell("breakwater book --as operator open --voyage V1 --class S --suites 12")
        self.assertIn("accepted", self.shell("breakwater book reserve --voyage V1 --suite S-12 --booking 8841"))
        wait_until(lambda: "convicted: replica 0" in self.shell("breakwater audit"), "the audit convicts the liar")

        replica = pathlib.Path("/proc", (self.root / "home/cluster/replica-1/pid").read_text().strip())
        self.assertEqual((replica / "comm").read_text(), "breakwater\n")
        libraries = re.findall(r"(?m)/.*\.so\b.*$", (replica / "maps").read_text())
        self.assertEqual({os.path.dirname(library) for library in libraries}, {str(self.unpacked / "lib")})

        gateway = self.begin("breakwater gateway --listen 127.0.0.1:0 --json")
        status, page = get(json.loads(gateway.stdout.readline())["url"])
        self.assertEqual((status, "Dygraph" in page), (200, True))

    def test_the_demo_shows_the_three_uses_on_two_screens_and_leads_to_the_dashboard(self):
        lines = self.shell("demo").splitlines()
        self.assertLessEqual(sum(max(1, -(-len(line) // 80)) for line in lines), 48, lines)
        for result in ("suite_taken", "convicted: replica 0", "convicts replica 0", "times as much as PBFT"):
            self.assertIn(result, "\n".join(lines))

        dashboard = lines[1].strip()
        self.assertEqual(get(dashboard)[0], 200)
        self.assertEqual(len(self.processes_in_root()), 5)
        self.shell("demo stop --dir ./demo-cluster/")
        wait_until(lambda: not self.processes_in_root(), "the demo has left no process")
