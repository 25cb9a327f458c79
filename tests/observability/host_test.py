"""What a replica tells its host, and what the program offers in a terminal."""
import json
import os
import pathlib
import pty
import re
import signal
import socket
import subprocess

from observability_rig import PROGRAM, GatewayTest, wait_until


class Terminal:
    def __init__(self, test, *words, **more):
        self.screen, other = pty.openpty()
        test.addCleanup(os.close, self.screen)
        test.children.append(subprocess.Popen(list(map(str, words)), stdin=other, stdout=other, stderr=other, **more))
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


class Host(GatewayTest):
    def test_systemd_hears_what_a_replica_does_and_the_journal_gets_levels(self):
        self.start()
        self.kill(3)
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd, open(self.tmp / "journal", "a") as journal:
            systemd.bind(str(self.tmp / "notify"))
            systemd.settimeout(120)
            stream = "{0.st_dev}:{0.st_ino}".format(os.fstat(journal.fileno()))
            replica = self.run_replica(3, log=journal, NOTIFY_SOCKET=str(self.tmp / "notify"), JOURNAL_STREAM=stream)
            told = [systemd.recv(4096).decode() for _ in range(3)]
            self.assertEqual([re.sub(r"\d+ MiB", "", line) for line in told], ["STATUS=checking its store of ", "STATUS=loading its state", "READY=1"])
            self.kill(2)
            while "hears nothing from replica 2" not in systemd.recv(4096).decode():
                pass
            self.assertEqual(self.run_replica(3, log=journal, JOURNAL_STREAM=stream).wait(), 2)  # its store is in use
            replica.terminate()
            while systemd.recv(4096) != b"STOPPING=1":
                pass
        lines = (self.tmp / "journal").read_text().splitlines()
        self.assertEqual({line[:3] for line in lines}, {"<6>", "<4>", "<3>"})
        self.assertTrue(all("warning: " in line for line in lines if line.startswith("<4>")))

    def test_json_logs_name_a_request_alike_on_all_replicas(self):
        self.dir = self.tmp / 'a "quoted" \\ h\u00e4fen'
        self.run_words("init", "--desks", 1)
        self.edit_cluster_file(r"\[cluster\]", '[cluster]\nlog_format = "json"\nlog_level = "debug"')
        self.run_words("start", "--detach")
        self.change("--rotate", 1)  # it rewrites cluster.toml
        self.assertIn('log_format = "json"', (self.dir / "cluster.toml").read_text())
        booked = self.reserve(1, expect=1)
        self.run_words("status", "--wait")
        self.assertEqual(self.run_replica(0).wait(), 2)
        self.assertIn(str(self.dir), json.loads((self.tmp / "log-0").read_text())["message"])
        self.run_words("stop")
        for number in range(4):
            events = [json.loads(line) for line in (self.dir / f"replica-{number}/log").read_text().splitlines()]
            self.assertEqual({event["replica"] for event in events}, {number})
            slots = [event["slot"] for event in events if event.get("request") == f"{booked['client']}/{booked['request']}"]
            self.assertEqual(slots, [booked["sequence"]])
        self.edit_cluster_file('"json"', '"xml"')
        self.assertIn('log_format must be "text" or "json"', self.run_words("status", expect=2)[1])

    def test_health_needs_no_key_and_status_waits_until_the_group_is_in_sync(self):
        self.start("--engine", "raft")
        version = self.run_words("--version")[0].split()[1]
        self.assertEqual({replica["version"] for replica in self.ask("status", "--wait")["replicas"]}, {version})
        (self.dir / "clients").rename(self.tmp / "clients")
        self.assertTrue(self.ask("health")["well"])
        os.kill(self.pid(1), signal.SIGSTOP)
        self.assertIn("does not answer", self.run_words("health", "--id", 1, "--timeout", 0.3, expect=1)[0])
        (self.tmp / "clients").rename(self.dir / "clients")
        self.run_words("status", "--wait", "--timeout", 0.5, expect=3)
        slot = self.reserve(1)["sequence"]
        waiting = self.begin("status", "--wait", "--json")
        os.kill(self.pid(1), signal.SIGCONT)
        self.assertGreaterEqual(json.loads(waiting.communicate()[0])["replicas"][1]["executed"], slot)

    def test_watch_shows_the_rate_and_what_happened(self):
        self.start()
        terminal = Terminal(self, PROGRAM, "status", "--watch", "--dir", self.dir)
        self.start_load()
        terminal.shows(r"\n[1-9]\d* commands a second")
        self.kill(0)
        terminal.shows("replica 0 stopped answering")
        terminal.shows(r"replica \d leads view [1-9]")

    def test_long_work_shows_its_rate_and_the_time_left(self):
        Terminal(self, PROGRAM, "sim", "--seeds", "1..1000000", "--commands", 5, "--jobs", 1).shows(r"of 1000000 seeds, .*(a second|each), \d+ \w+ left")

    def test_init_tells_each_host_what_to_do(self):
        said = self.run_words("init", "--hosts", "192.0.2.1,192.0.2.2,192.0.2.3,192.0.2.4", "--base-port", 7400)[0]
        self.assertIn("on 192.0.2.3: open TCP port 7404", said)
        self.assertIn("systemctl enable --now breakwater-replica@2", said)
        self.assertNotIn("start --detach", said)

    def test_the_manual_has_every_option_of_the_help(self):
        for page in map(pathlib.Path, self.ask("manual", self.tmp / "man")["pages"]):
            text = page.read_text().replace("\\-", "-")
            for option in set(re.findall(r"^  (--[\w-]+)", self.run_words(*page.stem.split("-")[1:], "--help")[0], re.MULTILINE)):
                self.assertIn(option, text, page)
        groff = self.need("groff")
        self.assertEqual(subprocess.run([groff, "-man", "-ww", "-z", *(self.tmp / "man").iterdir()], capture_output=True).stderr, b"")

    def completes_in(self, shell, *words):
        environment = {"PATH": f"{pathlib.Path(PROGRAM).parent}:{os.environ['PATH']}", "HOME": str(self.tmp), "TERM": "xterm"}
        (self.tmp / "script").write_text(self.run_words("completion", shell)[0])
        (self.tmp / "a-trace.csv").touch()
        terminal = Terminal(self, "setsid", "--ctty", self.need(shell), *words, env=environment, cwd=self.tmp)
        start = "autoload -U compinit; compinit -u; " if shell == "zsh" else ""
        os.write(terminal.screen, f"{start}source ./script; echo is-''loaded\n".encode())
        terminal.shows("is-loaded")
        for typed, meant in (("--dir h gro\tcha\t--dry\t", "--dir h group change --dry-run"),
                             ("client add x --role op\t", "client add x --role operator"), ("replay a-t\t", "replay a-trace.csv")):
            os.write(terminal.screen, f"breakwater {typed}\x01echo \x05> line\n".encode())
            line = self.tmp / "line"
            wait_until(lambda: terminal.shows("") or line.exists() and line.read_text(), "the line has run")
            self.assertEqual(line.read_text(), f"breakwater {meant}\n")
            line.unlink()

    def test_bash_completes(self):
        self.completes_in("bash", "--norc", "-i")

    def test_zsh_completes(self):
        self.completes_in("zsh", "-f", "-i")

    def test_fish_completes(self):
        self.completes_in("fish", "--no-config", "-i")
