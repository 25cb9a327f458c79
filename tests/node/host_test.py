"""What a replica tells its host."""

import contextlib
import json
import os
import re
import socket

from rig import TIMEOUT_S, ClusterTest, Gateway, get, wait_until


class Host(ClusterTest):
    def test_systemd_hears_what_a_replica_does_and_the_journal_gets_levels(self):
        self.cluster.launch()
        self.cluster.kill(3)
        with (
            socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd,
            open(self.cluster.tmp / "journal", "a") as journal,
        ):
            systemd.bind(str(self.cluster.tmp / "notify"))
            systemd.settimeout(TIMEOUT_S)
            stream = "{0.st_dev}:{0.st_ino}".format(os.fstat(journal.fileno()))
            replica = self.cluster.begin_replica(
                3, stderr=journal, env={"NOTIFY_SOCKET": str(self.cluster.tmp / "notify"), "JOURNAL_STREAM": stream}
            )
            told = [systemd.recv(4096).decode() for _ in range(3)]
            self.assertEqual(
                [re.sub(r"\d+ MiB", "", line) for line in told],
                ["STATUS=checking its store of ", "STATUS=loading its state", "READY=1"],
            )
            self.cluster.kill(2)
            while "hears nothing from replica 2" not in systemd.recv(4096).decode():
                pass
            self.assertEqual(
                self.cluster.begin_replica(3, stderr=journal, env={"JOURNAL_STREAM": stream}).wait(), 2
            )  # its store is in use
            replica.terminate()
            while systemd.recv(4096) != b"STOPPING=1":
                pass
        lines = (self.cluster.tmp / "journal").read_text().splitlines()
        self.assertEqual({line[:3] for line in lines}, {"<6>", "<4>", "<3>"})
        self.assertTrue(all("warning: " in line for line in lines if line.startswith("<4>")))

    def test_a_busy_systemd_delays_no_service_and_still_hears_that_it_is_ready(self):
        self.cluster.init()
        for name in "replica", "gateway":
            systemd = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
            systemd.bind(address := str(self.cluster.tmp / name))
            systemd.settimeout(TIMEOUT_S)
            with contextlib.suppress(BlockingIOError):
                while True:  # one sender could fill its own buffer before the queue
                    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as other_service:
                        other_service.sendto(b"WATCHDOG=1", socket.MSG_DONTWAIT, address)

            if name == "replica":
                self.cluster.begin_replica(0, env={"NOTIFY_SOCKET": address})
                wait_until(lambda: self.cluster.replicas()[0]["up"], "the replica answers")
            else:
                self.assertEqual(get(Gateway(self.cluster, env={"NOTIFY_SOCKET": address}).url + "/healthz")[0], 200)
            while b"READY=1" not in systemd.recv(4096).splitlines():
                pass

    def test_json_logs_name_a_request_alike_on_all_replicas(self):
        self.cluster.dir = self.cluster.tmp / 'a "quoted" \\ h\u00e4fen'
        self.cluster.init()
        self.cluster.edit_cluster_file(r"\[cluster\]", '[cluster]\nlog_format = "json"\nlog_level = "debug"')
        self.cluster.start()
        self.cluster.change("--rotate", 1)  # it rewrites cluster.toml
        self.assertIn('log_format = "json"', (self.cluster.dir / "cluster.toml").read_text())
        booked = self.cluster.reserve(1, expect=1)
        self.cluster.run("status", "--wait")
        self.assertIn(
            str(self.cluster.dir), json.loads(self.cluster.run("replica", "--id", 0, expect=2).stderr)["message"]
        )
        self.cluster.stop()
        for number in range(4):
            events = [json.loads(line) for line in self.cluster.log(number).splitlines()]
            self.assertEqual({event["replica"] for event in events}, {number})
            slots = [
                event["slot"] for event in events if event.get("request") == f"{booked['client']}/{booked['request']}"
            ]
            self.assertEqual(slots, [booked["sequence"]])
        self.cluster.edit_cluster_file('"json"', '"xml"')
        self.assertIn('log_format must be "text" or "json"', self.cluster.run("status", expect=2).stderr)

    def test_health_needs_no_key_and_status_waits_until_the_group_is_in_sync(self):
        self.cluster.launch("--engine", "raft")
        version = self.cluster.run("--version").stdout.split()[1]
        self.assertEqual(
            {replica["version"] for replica in self.cluster.ask("status", "--wait")["replicas"]}, {version}
        )
        (self.cluster.dir / "clients").rename(self.cluster.tmp / "clients")
        self.assertTrue(self.cluster.ask("health")["healthy"])
        with self.cluster.paused(1):
            self.assertIn("does not answer", self.cluster.run("health", "--id", 1, "--timeout", 0.3, expect=1).stdout)
            (self.cluster.tmp / "clients").rename(self.cluster.dir / "clients")
            self.cluster.run("status", "--wait", "--timeout", 0.5, expect=3)
            slot = self.cluster.reserve(1)["sequence"]
            waiting = self.cluster.begin("status", "--wait", "--json")
        self.assertGreaterEqual(json.loads(waiting.communicate()[0])["replicas"][1]["executed"], slot)
