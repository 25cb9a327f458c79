"""What the program offers in a terminal."""

import os
import pathlib
import pty
import re
import subprocess

from rig import PROGRAM, ClusterTest, needs, tool, wait_until, why_missing


class Terminal:
    def __init__(self, test, *words, **more):
        self.screen, other = pty.openpty()
        test.addCleanup(os.close, self.screen)
        self.process = test.cluster.spawn(*words, stdin=other, stdout=other, stderr=other, **more)
        os.close(other)
        os.set_blocking(self.screen, False)
        self.seen = b""

    def shows(self, pattern):
        def is_there():
            try:
                self.seen += os.read(self.screen, 1 << 20)
            except BlockingIOError:
                pass
            return re.search(pattern, self.seen.decode(errors="replace"))

        wait_until(is_there, f"the terminal shows {pattern}")


class InTerminal(ClusterTest):
    def test_watch_follows_the_group(self):
        self.cluster.launch()
        terminal = Terminal(self, PROGRAM, "status", "--watch", "--dir", self.cluster.dir)
        terminal.shows("healthy")
        self.cluster.kill(3)
        terminal.shows("DEGRADED")

    def test_long_work_shows_its_rate_and_the_time_left(self):
        Terminal(self, PROGRAM, "sim", "--seeds", "1..1000000", "--commands", 5, "--jobs", 1).shows(
            r"of 1000000 seeds, .*(a second|each), \d+ \w+ left"
        )

    def test_a_trace_shows_progress_while_it_is_read(self):
        self.cluster.run("init")
        os.mkfifo(trace := self.cluster.tmp / "trace.csv")
        terminal = Terminal(self, PROGRAM, "replay", trace, "--dir", self.cluster.dir)
        with trace.open("w") as out:  # the file does not end before the progress is shown
            out.write("date,action,voyage,class,booking\n" + "2030-01-01,reserve,V,C,1\n" * 100_000)
            terminal.shows(r"[1-9]\d* lines read")

    def test_a_command_that_waits_says_so_and_erases_that_before_its_result(self):
        self.cluster.run("init")
        terminal = Terminal(self, PROGRAM, "status", "--wait", "--timeout", 120, "--dir", self.cluster.dir)
        terminal.shows(r"status is at work; \d+ s so far")
        self.cluster.run("start", "--detach")
        terminal.shows(r"(?s)so far\r\x1b\[K[^\r]*\r\n.*healthy")

    def test_contrast_counts_the_seconds_of_a_row(self):
        environment = os.environ | {"TMPDIR": str(self.cluster.tmp)}
        terminal = Terminal(self, PROGRAM, "contrast", "--only", "partition", env=environment)
        terminal.shows(r"partition has run for \d")
        terminal.process.terminate()  # it removes its own files
        terminal.process.wait()

    def test_init_tells_each_host_what_to_do(self):
        said = self.cluster.run(
            "init", "--hosts", "192.0.2.1,192.0.2.2,192.0.2.3,192.0.2.4:7500", "--base-port", 7400
        ).stdout
        self.assertIn("on 192.0.2.3: open TCP port 7400", said)
        self.assertIn("on 192.0.2.4: open TCP port 7500 to the other replicas, and 7501", said)
        self.assertIn("systemctl enable --now breakwater-replica@2", said)
        self.assertNotIn("start --detach", said)

    def test_the_manual_has_every_option_of_the_help(self):
        for page in map(pathlib.Path, self.cluster.ask("manual", self.cluster.tmp / "man")["pages"]):
            text = page.read_text().replace("\\-", "-")
            for option in set(
                re.findall(r"^  (--[\w-]+)", self.cluster.run(*page.stem.split("-")[1:], "--help").stdout, re.MULTILINE)
            ):
                self.assertIn(option, text, page)
        groff = tool("groff") or self.skipTest(why_missing("groff"))
        self.assertEqual(
            subprocess.run(
                [groff, "-man", "-ww", "-z", *(self.cluster.tmp / "man").iterdir()], capture_output=True
            ).stderr,
            b"",
        )

    def completes_in(self, shell, *words):
        environment = {
            "PATH": f"{pathlib.Path(PROGRAM).parent}:{os.environ['PATH']}",
            "HOME": str(self.cluster.tmp),
            "TERM": "xterm",
        }
        (self.cluster.tmp / "script").write_text(self.cluster.run("completion", shell).stdout)
        (self.cluster.tmp / "a-trace.csv").touch()
        terminal = Terminal(self, "setsid", "--ctty", tool(shell), *words, env=environment, cwd=self.cluster.tmp)
        start = "autoload -U compinit; compinit -u; " if shell == "zsh" else ""
        os.write(terminal.screen, f"{start}source ./script; echo is-''loaded\n".encode())
        terminal.shows("is-loaded")
        for typed, meant in (
            ("--dir h gro\tcha\t--dry\t", "--dir h group change --dry-run"),
            ("client add x --role op\t", "client add x --role operator"),
            ("replay a-t\t", "replay a-trace.csv"),
        ):
            os.write(terminal.screen, f"breakwater {typed}\x01echo \x05> line\n".encode())
            line = self.cluster.tmp / "line"
            wait_until(lambda: terminal.shows("") or line.exists() and line.read_text(), "the line has run")
            self.assertEqual(line.read_text(), f"breakwater {meant}\n")
            line.unlink()

    def test_bash_completes(self):
        self.completes_in("bash", "--norc", "-i")

    @needs("zsh")
    def test_zsh_completes(self):
        self.completes_in("zsh", "-f", "-i")

    @needs("fish")
    def test_fish_completes(self):
        self.completes_in("fish", "--no-config", "-i")
