"""A replica's ports against the openssl program, and a replica that listens elsewhere than it is reached."""

import os
import pathlib
import re
import select
import socket
import struct
import subprocess
import threading
import time
import tomllib

from admin.reconfig.operators import copy_without_replicas
from rig import ROOT, TIMEOUT_S, ClusterTest, needs, wait_until

SHOW_KEY, CONVERT_KEY = re.findall(r"```sh\n(.*?)```", (ROOT / "docs/operate/network.md").read_text(), re.S)


def read_until(child, is_enough):
    output, deadline = b"", time.monotonic() + TIMEOUT_S
    while not is_enough(output):
        assert select.select([child.stdout], [], [], max(0, deadline - time.monotonic()))[0], output
        more = os.read(child.stdout.fileno(), 65536)
        assert more, output
        output += more
    return output


def frame(body, settings_checksum=0):
    return struct.pack("<II", len(body), settings_checksum) + body + bytes(-len(body) % 8)


def has_frame(output):
    return len(output) >= 8 and 0 < struct.unpack_from("<I", output)[0] <= len(output) - 8


def is_listening(port):
    """Whether a socket listens on this port of 127.0.0.1. It opens no connection."""
    with open("/proc/net/tcp", encoding="ascii") as sockets:
        return f"0100007F:{port:04X} 00000000:0000 0A" in sockets.read()


class Network(ClusterTest):
    def members(self):
        return tomllib.loads((self.cluster.dir / "cluster.toml").read_text())["replica"]

    def shell(self, script, **variables):
        return subprocess.run(
            ["sh", "-ec", script],
            cwd=self.cluster.tmp,
            env={**os.environ, **variables},
            check=True,
            capture_output=True,
            text=True,
        ).stdout

    def pem_of(self, owner):
        self.shell(CONVERT_KEY, KEY=str(self.cluster.dir / owner / "key"))
        return (self.cluster.tmp / "probe.pem").rename(self.cluster.tmp / f"{pathlib.Path(owner).name}.pem")

    def openssl(self, *words, stderr=subprocess.STDOUT):
        return self.cluster.spawn(
            "openssl", *words, "-quiet", stdin=subprocess.PIPE, stderr=stderr, text=False, bufsize=0
        )

    def refused(self):
        return self.cluster.replicas()[0]["counters"]["refused_handshakes"]

    @needs("openssl")
    def test_openssl_as_client_and_as_server(self):
        self.cluster.launch("--engine", "raft", "--replicas", 3)
        zero, _, two = self.members()
        for_clients, for_replicas = (f"127.0.0.1:{zero[port]}" for port in ("client_port", "replica_port"))
        desk, member = self.pem_of("clients/desk-1"), self.pem_of("replica-2")

        client = self.openssl("s_client", "-connect", for_clients, "-cert", desk, stderr=subprocess.DEVNULL)
        self.assertEqual(read_until(client, lambda output: len(output) >= 8), b"welcome\n")
        query = (ROOT / "tests/fuzz/corpus/client_frame/status_query").read_bytes()
        client.stdin.write(frame(query))
        self.assertIn(b"frames_in", read_until(client, has_frame))

        for alert, words in (
            (b"bad certificate", (for_replicas, "-cert", desk)),
            (b"certificate required", (for_clients,)),
            (b"protocol version", (for_clients, "-cert", desk, "-tls1_2")),
            (b"handshake failure", (for_clients, "-cert", desk, "-groups", "P-256")),
        ):
            with self.subTest(alert):
                before = self.refused()
                output = read_until(
                    self.openssl("s_client", "-connect", *words), lambda output: b"alert " + alert in output
                )
                self.assertNotIn(b"welcome", output)
                wait_until(lambda: self.refused() > before, "the refusal is counted")
        self.assertEqual(self.shell(SHOW_KEY, ADDRESS=for_clients).strip(), zero["transport_key"])

        # openssl takes the place of replica 2. The other two call it.
        self.cluster.kill(2)
        serve = ("s_server", "-accept", f"127.0.0.1:{two['replica_port']}", "-Verify", 1, "-cert")
        for alert, words in ((b"alert bad certificate", (desk,)), (b"unsupported protocol", (member, "-tls1_2"))):
            with self.subTest(alert):
                before = self.refused()
                server = self.openssl(*serve, *words)
                read_until(server, lambda output: alert in output)
                wait_until(lambda: self.refused() > before, "the refusal is counted")
                server.kill()
                server.wait()
        server = self.openssl(*serve, member, stderr=subprocess.DEVNULL)
        server.stdin.write(b"welcome\n")
        read_until(server, has_frame)

    @needs("openssl")
    def test_departed_liars_cannot_stop_a_late_member_by_naming_other_settings(self):
        """Members that have left are outside the fault budget, so all of them may lie."""
        self.cluster.init("--engine", "raft", "--replicas", 5)
        departed = [(self.members()[number]["client_port"], self.pem_of(f"replica-{number}")) for number in (3, 4)]
        self.cluster.start()
        self.cluster.kill(2)
        self.cluster.change("--remove", 3, "--remove", 4, "--absent", 2)
        self.cluster.stop()
        liars = [
            self.openssl("s_server", "-accept", f"127.0.0.1:{port}", "-cert", key, stderr=subprocess.DEVNULL)
            for port, key in departed
        ]
        late = self.cluster.begin_replica(2)
        for liar in liars:
            liar.stdin.write(b"welcome\n" + frame(b"a lie", settings_checksum=7))

        def has_heard_both():
            self.assertIsNone(late.poll(), self.cluster.log(2))
            return {"other_rules_at_3", "other_rules_at_4"} <= set(self.cluster.replicas()[2].get("counters") or ())

        wait_until(has_heard_both, "the late member has heard both liars")
        wait_until(has_heard_both, "it still answers")

    @needs("openssl")
    def test_programs_of_another_wire_version_are_refused_with_one_line(self):
        """openssl plays those programs. The serial number of its certificate is not our wire version."""
        self.cluster.init("--engine", "raft", "--replicas", 3)
        for member in self.members()[1:]:
            key = self.pem_of(f"replica-{member['id']}")
            for port in (member["client_port"], member["replica_port"]):
                self.openssl("s_server", "-accept", f"127.0.0.1:{port}", "-cert", key).stdin.write(b"welcome\n")
                # It serves one connection at a time. If it started late, a client's discovery could take that one.
                wait_until(lambda port=port: is_listening(port), "openssl listens")

        for words in (("book", "show", "--booking", "b", "--timeout", 20), ("replica", "--id", 0)):
            said = self.cluster.run(*words, expect=2)
            self.assertIn("the other version that runs on replicas 1, 2", (said.stdout + said.stderr).splitlines()[-1])

    def forward(self, port, delay_s=0):
        """Forwards a port of 127.0.0.5 to 127.0.0.6. After the handshake, each answer takes `delay_s`."""
        listener = socket.create_server(("127.0.0.5", port))
        self.addCleanup(listener.close)
        self.addCleanup(listener.shutdown, socket.SHUT_RDWR)

        def relay(outer):
            try:
                with outer, socket.create_connection(("127.0.0.6", port)) as inner:
                    turns = 0  # of the client; it has two in the handshake, and the third is a question
                    while True:
                        for source in select.select([outer, inner], [], [])[0]:
                            if not (data := source.recv(65536)):
                                return
                            turns += source is outer
                            if source is inner and turns > 2:
                                time.sleep(delay_s)
                            (inner if source is outer else outer).sendall(data)
            except OSError:
                pass  # the replica is down

        def accept():
            try:
                while True:
                    threading.Thread(target=relay, args=(listener.accept()[0],), daemon=True).start()
            except OSError:
                pass  # the test is over

        threading.Thread(target=accept, daemon=True).start()

    def test_a_replica_listens_where_its_host_says_also_after_a_change(self):
        self.cluster.init("--desks", 1, "--hosts", "127.0.0.1,localhost,127.0.0.5,127.0.0.1")
        self.assertIn(
            "without a port", self.cluster.run("replica", "--id", 2, "--listen", "127.0.0.6:7400", expect=2).stderr
        )
        for port in ("replica_port", "client_port"):
            self.forward(self.members()[2][port])
        self.cluster.begin_replica(2, "--listen", "127.0.0.6")
        for number in (0, 1, 3):
            self.cluster.begin_replica(number)
        self.cluster.run("status", "--wait", "--timeout", 120)
        self.cluster.change("--rotate", 0, "--timeout", 120)
        self.cluster.run("status", "--wait", "--timeout", 120)
        self.cluster.kill(2)
        self.cluster.begin_replica(2, env={"BREAKWATER_LISTEN": "127.0.0.6"})
        self.cluster.run("status", "--wait", "--timeout", 120)

    def test_a_change_waits_for_the_keys_of_a_member_on_a_slow_link(self):
        """The operator repeats its first question, and gets the second answer while it asks for keys."""
        self.cluster.init("--desks", 1, "--hosts", "127.0.0.1,127.0.0.1,127.0.0.5,127.0.0.1")
        self.forward(self.members()[2]["replica_port"])
        self.forward(self.members()[2]["client_port"], delay_s=0.7)
        for number in range(4):
            self.cluster.begin_replica(number, *["--listen", "127.0.0.6"] * (number == 2))
        self.cluster.run("status", "--wait", "--timeout", 120)
        operator = copy_without_replicas(self.cluster, "operator")
        self.assertRegex(
            self.cluster.run("group", "change", "--rotate", 0, "--dry-run", dir=operator).stdout,
            r"127\.0\.0\.5.* stays",
        )
