"""Unpacks and tests the Debian package."""

import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from deploy.package.debian import make_package, run, run_path_of
from rig import PROGRAM, ROOT

MANUAL = "usr/share/doc/breakwater"

# Exit code 2 needs the operator, so a restart would not help. SIGTERM is a clean stop.
COMMON = {
    "Type": "notify",
    "Restart": "on-failure",
    "RestartPreventExitStatus": "2",
    "KillSignal": "SIGTERM",
    "NoNewPrivileges": "yes",
    "ProtectSystem": "strict",
    "CapabilityBoundingSet": "",
}
UNITS = {
    "usr/lib/systemd/system/breakwater-replica@.service": {
        **COMMON,
        "User": "breakwater",
        "StateDirectory": "breakwater",
        "ExecStart": "/usr/bin/breakwater replica --dir /var/lib/breakwater --id %i --first-start",
    },
    "usr/lib/systemd/system/breakwater-gateway.service": {
        **COMMON,
        "User": "breakwater-gateway",
        "StateDirectory": "breakwater-gateway",
        "ExecStart": "/usr/bin/breakwater gateway --dir /var/lib/breakwater-gateway $GATEWAY_OPTIONS",
    },
}
BOUNDS = ("MemoryMax", "LimitNOFILE", "TimeoutStopSec", "RestartSec", "StartLimitBurst")


def unit_faults(text, wanted):
    """The wanted settings and the bounds that a unit file lacks."""
    settings = dict(line.split("=", 1) for line in text.splitlines() if "=" in line and not line.startswith("#"))
    wrong = [name for name, value in wanted.items() if settings.get(name) != value]
    return wrong + [name for name in BOUNDS if not re.match(r"[1-9]", settings.get(name, ""))]


class Package(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scratch = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="breakwater-package-")))
        cls.file = make_package(cls.scratch / "made")
        cls.root, cls.control = cls.scratch / "root", cls.scratch / "control"
        run("dpkg-deb", "-x", cls.file, cls.root)
        run("dpkg-deb", "-e", cls.file, cls.control)

    def field(self, name):
        return run("dpkg-deb", "-f", self.file, name).strip()

    def test_what_it_says_of_itself(self):
        version = run(PROGRAM, "--version").split()[1]
        self.assertEqual(self.field("Package"), "breakwater")
        self.assertEqual(self.field("Version"), version.replace("-", "~"))
        self.assertEqual(self.field("Architecture"), run("dpkg", "--print-architecture").strip())
        depends = {entry.split()[0] for entry in self.field("Depends").split(",")}
        for needed in ("libc6", "libsodium23", "libzmq5", "liblmdb0", "systemd"):
            self.assertIn(needed, depends)
        self.assertTrue(depends & {"libssl3", "libssl3t64"}, depends)

    def test_what_is_in_it(self):
        listed = [line.split(None, 5) for line in run("dpkg-deb", "-c", self.file).splitlines()]
        self.assertEqual({owner for _, owner, *_ in listed}, {"root/root"})
        modes = {name.removeprefix("./"): mode for mode, _, _, _, _, name in listed if mode[0] == "-"}
        sources = [*ROOT.glob("*.md"), *(f for f in ROOT.glob("docs/**/*.*") if f.parent.name != "reference")]
        documents = {f"usr/share/doc/breakwater/{f.relative_to(ROOT)}" for f in sources}
        commands = [line.split()[0] for line in run(self.root / "usr/bin/breakwater", "--complete", "").splitlines()]
        documents |= {f"usr/share/man/man1/breakwater{name}.1.gz" for name in ["", *(f"-{c}" for c in commands)]}
        documents |= {
            "usr/share/bash-completion/completions/breakwater",
            "usr/share/zsh/vendor-completions/_breakwater",
            "usr/share/fish/vendor_completions.d/breakwater.fish",
        }
        runtime = {"usr/lib/breakwater/libstdc++.so.6", "usr/lib/breakwater/libgcc_s.so.1"}
        self.assertTrue(runtime <= set(modes) or "libstdc++6 (>= 16" in self.field("Depends"))
        linked = {name for name in modes if name.startswith("usr/share/doc/breakwater/")} - documents
        self.assertEqual([name for name in linked if not (ROOT / name.split("/", 4)[4]).is_file()], [])
        self.assertEqual(
            set(modes) - runtime - linked,
            documents
            | {
                "usr/bin/breakwater",
                *UNITS,
                "usr/lib/sysusers.d/breakwater.conf",
                "usr/lib/tmpfiles.d/breakwater.conf",
            },
        )
        programs = dict.fromkeys(["usr/bin/breakwater", f"{MANUAL}/deploy/kubernetes/group"], "-rwxr-xr-x")
        self.assertEqual({name: mode for name, mode in modes.items() if mode != "-rw-r--r--"}, programs)

    def test_the_manual_has_what_it_links_to_and_what_its_commands_use(self):
        manual, missing = self.root / MANUAL, []
        for page in manual.rglob("*.md"):
            text = page.read_text()
            targets = [page.parent / link for link in re.findall(r"\]\(([^)#:]+)[)#]", text)]
            if page.parent.name in ("use", "integrate", "operate"):
                folders = r"deploy/ansible|deploy/kubernetes|sdk/examples|sdk/python|lab/scenario"
                targets += [manual / path for path in re.findall(rf"(?:{folders})[\w/]*(?:\.\w+)?", text)]
            missing += [(page.name, str(target)) for target in targets if not target.exists()]
        self.assertEqual(missing, [])

    def test_the_program_looks_for_libraries_only_beside_itself(self):
        """The image takes these same files."""
        for file in [self.root / "usr/bin/breakwater", *self.root.glob("usr/lib/breakwater/*")]:
            self.assertLessEqual(set(run_path_of(file)), {"$ORIGIN/../lib/breakwater", "$ORIGIN/.", "$ORIGIN"}, file)

    def test_the_program(self):
        program = self.root / "usr/bin/breakwater"
        self.assertIn(", stripped", run("file", "-b", program))
        cluster = self.scratch / "cluster"
        run(program, "init", "--dir", cluster, "--desks", "1")
        self.assertTrue((cluster / "cluster.toml").exists())
        # Run each unit's command line. Its options must be known, and a missing cluster must give exit code 2.
        for wanted in UNITS.values():
            words = wanted["ExecStart"].replace("%i", "0").replace("$GATEWAY_OPTIONS", "").split()[1:]
            words[words.index("--dir") + 1] = str(cluster.parent / "nothing")
            refused = subprocess.run([program, *words], capture_output=True, text=True)
            self.assertEqual(refused.returncode, 2)
            self.assertIn({"replica": "BREAKWATER_HOST", "gateway": "no cluster at"}[words[0]], refused.stderr)

    def test_the_units(self):
        for unit, wanted in UNITS.items():
            text = (self.root / unit).read_text()
            self.assertEqual(unit_faults(text, wanted), [])
            for name in [*wanted, *BOUNDS]:  # and each fault is found
                self.assertEqual(unit_faults(re.sub(rf"^{name}=.*\n", "", text, flags=re.MULTILINE), wanted), [name])
            documentation = re.search(r"^Documentation=file:/(.*)$", text, re.MULTILINE).group(1)
            self.assertTrue((self.root / documentation).exists(), documentation)
            self.assertIn(f"\nu {wanted['User']} ", (self.root / "usr/lib/sysusers.d/breakwater.conf").read_text())
            self.assertIn(
                f"\nd /var/lib/{wanted['StateDirectory']} 0750 {wanted['User']} ",
                (self.root / "usr/lib/tmpfiles.d/breakwater.conf").read_text(),
            )

    def test_the_units_as_systemd_reads_them(self):
        if shutil.which("systemd-analyze") is None:
            self.skipTest("there is no systemd-analyze")
        copies = [self.scratch / pathlib.Path(unit.replace("@", "@0")).name for unit in UNITS]
        for unit, copy in zip(UNITS, copies, strict=True):
            copy.write_text(
                (self.root / unit).read_text().replace("/usr/bin/breakwater", f"{self.root}/usr/bin/breakwater")
            )
        said = subprocess.run(["systemd-analyze", "verify", "--man=no", *copies], capture_output=True, text=True)
        own = [line for line in said.stderr.splitlines() if "breakwater" in line]  # others here may be faulty
        self.assertEqual(own, [])

    def test_the_maintainer_scripts(self):
        scripts = {f.name for f in self.control.iterdir() if f.read_bytes().startswith(b"#!/bin/sh")}
        self.assertEqual(scripts, {"postinst", "prerm", "postrm"})
        for name in scripts:
            run("sh", "-n", self.control / name)
            self.assertNotRegex((self.control / name).read_text(), r"rm -r|rm .*/var/lib")  # keys and stores stay
