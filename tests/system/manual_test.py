"""Runs the commands of README.md, docs/use/ and docs/integrate/ as they are written.

Each indented block holds commands. If they begin with "$ ", the other lines are what they print, with "..." for a part
that is left out. A comment may say "exits with N", or "Ctrl-C" for a server. The pages use fixed ports, so the suite
has a network namespace of its own.
"""

import importlib.util
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import unittest

from rig import IS_FULL_TIER, PROGRAM, ROOT, ClusterTest, full_tier
from rig.namespaces import enter_namespaces

HAS_OWN_NETWORK = shutil.which("ip") and enter_namespaces("--map-root-user", "--net")
BUILD = pathlib.Path(PROGRAM).parent
SLOW = ("breakwater bench", "breakwater contrast", "breakwater scenario search")
# The commands that build or install something, or need a server, and what runs them instead.
ELSEWHERE = {
    "scripts/(build|setup|test)": "scripts/test",
    "scripts/(demo|release)|sha256sum |tar |./demo": "tests/deploy/archive_test.py",
    "docker ": "tests/deploy/containers/cases.py",
    "cmake ": "tests/gateway/api/libraries_test.py",
    "breakwater changes .*postgresql:": "tests/gateway/api/sql_test.py",
    "scripts/dev/bench-peers": None,  # it needs etcd
}
# What stands in for the files that only those commands make, and for the longest benchmark.
STAND_INS = {
    "build/release": str(BUILD),  # first, because the next one contains it
    "/tmp/examples/counter": str(BUILD / "tests/counter"),
    "--vary fault": "--vary fault=crash,silent",
    "export PATH=$PWD/": "export PATH=",
    "https://git.example/breakwater.git": ROOT.as_uri(),
}
# The pages' benchmarks would take an hour. So each case gets only a few windows.
BRIEF_BENCH = f"""breakwater() {{
  case "$*" in
    "bench compare"* | "bench export"*) ;;
    bench*) set -- "$@" --windows 3 ;;
  esac
  exec '{PROGRAM}' "$@"
}}"""


def commands_of(text):
    """Yields each command of a page, with the lines that it is shown to print."""
    for block in re.findall(r"(?m)(?:^    .*\n)+", re.sub(r"(?ms)^```.*?^```", "", text).replace("\\\n", "")):
        if block.startswith("    $ "):
            yield from re.findall(r"(?m)^    \$ (.*)\n((?:    [^$].*\n)*)", block)
        else:
            yield from ((line.strip(), "") for line in block.splitlines())


def without_numbers(text):
    text = re.sub(r"slots 1 to (\d+)", r"\1 slots", text)  # an audit says this while a replica is a slot behind
    return re.sub(r"\d[\d.]*|s\b", "", text)  # plurals follow the numbers


@unittest.skipUnless(HAS_OWN_NETWORK, "it needs the program ip, and the right to make a network namespace")
class Manual(ClusterTest):
    def setUp(self):
        super().setUp()
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        self.here = self.cluster.tmp
        for folder in ("sdk", "tests"):
            (self.here / folder).symlink_to(ROOT / folder)
        (self.here / ".curlrc").write_text('fail-with-body\nnoproxy = "*"\n')
        self.environment = os.environ | {
            "PATH": f"{BUILD}:{os.environ['PATH']}",
            "CURL_HOME": str(self.here),
            "PIP_NO_INDEX": "1",
            "PIP_TARGET": str(self.here / "site"),
            "PIP_UPGRADE": "1",
            "no_proxy": "*",
        }

    def begin(self, command):
        for written, meant in STAND_INS.items():
            command = command.replace(written, meant)
        if "bench" in command.split() or command.startswith("$T"):
            command = f"{BRIEF_BENCH}\n{command}"
        elif command.startswith("pip "):
            command = f"{sys.executable} -B -m {command}"
        elif not re.match(r"\w+=|export ", command) and " & " not in command:
            command = "exec " + command  # so that it gets the signals
        return self.cluster.spawn("sh", "-c", command, cwd=self.here, env=self.environment)

    def assign(self, command):
        """Keeps a variable of the shell for the later commands."""
        name = re.search(r"(\w+)=", command)[1]
        self.environment[name] = self.cluster.finish(self.begin(f'{command}\nprintf %s "${name}"')).stdout

    def follow(self, *pages):
        for page in pages:
            text = (ROOT / page).read_text(encoding="utf-8")
            for name, content in re.findall(r"(?s)Save [^`]*? as `([\w.-]+)`[^`]*```\w+\n(.*?)```", text):
                (self.here / name).write_text(content)
            for command, shown in commands_of(text):
                if not re.match("|".join(ELSEWHERE), command) and (IS_FULL_TIER or not command.startswith(SLOW)):
                    self.run_command(command, shown)

    def run_command(self, command, shown):
        if re.match(r"(export )?\w+=", command):
            self.assign(command)
        elif "Ctrl-C" in command or command.endswith("&"):
            server = self.begin(command.removesuffix("&"))
            self.assertRegex(server.stdout.readline(), r"http://|^\{", command)
            if "Ctrl-C" in command:
                server.send_signal(signal.SIGINT)
                self.cluster.finish(server, expect=-signal.SIGINT if command.startswith("curl") else 0)
        else:
            self.check_output(command, shown)

    def check_output(self, command, shown):
        is_race = command.endswith("; wait")
        stated = re.search(r"exits with (\d)", command)
        code = int(stated[1]) if stated else int("refused:" in shown and not is_race)
        printed = self.cluster.finish(self.begin(command), expect=code).stdout
        if is_race:  # the lie is about two buyers in one slot, and either may win
            self.assertEqual(len(set(re.findall(r"slot \d+", printed))), 1, printed)
            printed = printed.replace("booking ada", "booking ben")
        for line in [] if command.startswith(SLOW) else shown.splitlines():
            self.assertIn(without_numbers(line.strip().removeprefix("...")), without_numbers(printed), command)

    def test_readme(self):
        self.follow("README.md")

    def test_the_tutorial(self):
        self.follow("docs/use/tutorial.md")

    @full_tier
    def test_faults(self):
        self.follow("docs/use/faults.md")

    def test_the_dashboard_and_the_lab(self):
        self.follow("docs/use/dashboard.md", "docs/use/lab.md")

    @full_tier
    def test_scenarios(self):
        self.follow("docs/use/scenarios.md", "docs/use/scenario-keys.md")

    @full_tier
    def test_experiments(self):
        self.follow("docs/use/experiments.md")
        if importlib.util.find_spec("pandas") and importlib.util.find_spec("matplotlib"):
            example = re.search(r"(?s)```python\n(.*?)```", (ROOT / "docs/use/experiments.md").read_text())[1]
            self.assertIn(
                "desk-2", self.cluster.finish(self.cluster.spawn(sys.executable, "-c", example, cwd=self.here)).stdout
            )
            self.assertTrue((self.here / "pauses.png").exists())

    @full_tier
    def test_scripts(self):
        self.follow("docs/use/scripts.md")

    @full_tier
    def test_the_benchmark(self):
        self.follow("docs/use/benchmark.md")

    @full_tier
    def test_performance(self):
        self.follow("docs/use/performance.md")

    def test_a_booking_site(self):
        self.follow("docs/integrate/http.md", "docs/integrate/feed.md")

    @full_tier
    def test_replay(self):
        self.follow("docs/integrate/replay.md")

    @full_tier
    @unittest.skipUnless(importlib.util.find_spec("pip") and (ROOT / ".git").exists(), "it needs pip and a git clone")
    def test_python(self):
        self.follow("docs/integrate/http.md", "docs/integrate/python.md")
        examples = re.findall(r"(?s)```python\n(.*?)```", (ROOT / "docs/integrate/python.md").read_text())
        self.environment["PYTHONPATH"] = str(self.here / "site")
        script = self.cluster.spawn(sys.executable, "-c", "".join(examples), cwd=self.here, env=self.environment)
        self.assertRegex(self.cluster.finish(script).stdout, r"^C-2\n1/\d+ opened\n")

    @full_tier
    def test_a_service_of_your_own(self):
        self.follow("docs/integrate/service.md")

    @full_tier
    def test_an_engine_of_your_own(self):
        self.follow("docs/integrate/engine.md")


class Coverage(unittest.TestCase):
    def test_each_command_is_run_here_or_elsewhere(self):
        followed = pathlib.Path(__file__).read_text()
        for page in [*ROOT.glob("docs/use/*.md"), *ROOT.glob("docs/integrate/*.md")]:
            if f'"{page.relative_to(ROOT)}"' not in followed:
                commands = [command for command, _ in commands_of(page.read_text(encoding="utf-8"))]
                self.assertEqual([line for line in commands if not re.match("|".join(ELSEWHERE), line)], [], page)
        self.assertEqual([test for test in ELSEWHERE.values() if test and not (ROOT / test).exists()], [])
