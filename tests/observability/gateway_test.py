"""The gateway's metrics, and what it does with hostile callers."""
import json
import re
import resource
import socket
import subprocess
from pathlib import Path

from observability_rig import MONITORING, GatewayTest, get, wait_until


def setUpModule():
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 4096), hard))


class Gateway(GatewayTest):
    def connect(self):
        connection = socket.create_connection(("127.0.0.1", int(self.url.rsplit(":", 1)[1])), timeout=120)
        self.addCleanup(connection.close)
        return connection

    def test_the_metrics_agree_with_status_under_both_engines(self):
        self.start("--engine", "raft")
        self.start_gateway()
        for change in (["--set", "pipeline=4"], ["--engine", "pbft", "--add", "127.0.0.1"]):
            self.change(*change)
            self.run_words("status", "--wait")
            before = self.metrics()
            self.reserve(len(change))
            replicas, after = self.ask("status", "--wait")["replicas"], self.metrics()
            for replica in replicas:
                of = f'{{replica="{replica["id"]}"}}'
                self.assertEqual(after["executed_slot" + of], replica["executed"])
                self.assertEqual(after["commands_total" + of], before["commands_total" + of] + 1)
                self.assertGreater(after["store_sync_seconds_count" + of], before["store_sync_seconds_count" + of])
            self.assertTrue(any(after[name] > before[name] for name in after if name.startswith("commit_seconds_count")))
            self.assertEqual(after["faults_left"], 1)
            self.assertGreater(after['peer_round_trip_seconds{replica="0",peer="1"}'], 0)

    def test_the_documents_name_exactly_the_metrics_that_exist(self):
        self.start()
        self.start_gateway()
        served = set(re.findall(r"^# TYPE (\w+)", get(self.url + "/metrics")[1], re.MULTILINE))

        def named(file):
            return {re.sub("_(bucket|sum|count)$", "", name) for name in re.findall(r"breakwater_\w+", (MONITORING / file).read_text())}

        self.assertEqual(named("monitoring.md"), served)
        self.assertEqual((named("alerts.yml") | named("dashboard.json")) - served, set())

    def test_prometheus_accepts_the_metrics_the_rules_and_the_dashboards_queries(self):
        promtool = self.need("promtool")
        self.start()
        self.start_prometheus()
        subprocess.run([promtool, "check", "metrics"], input=get(self.url + "/metrics")[1], text=True, check=True)
        subprocess.run([promtool, "check", "rules", MONITORING / "alerts.yml"], check=True, stdout=subprocess.DEVNULL)
        subprocess.run([promtool, "test", "rules", Path(__file__).with_name("gateway_alerts.yml")], check=True, stdout=subprocess.DEVNULL)
        self.start_load()
        for panel in json.loads((MONITORING / "dashboard.json").read_text())["panels"]:
            query = panel["targets"][0]["expr"].replace("$gateway", self.url.removeprefix("http://")).replace("$__rate_interval", "1m")
            wait_until(lambda: self.query(query), panel["title"] + " has data")

    def test_without_a_group_it_is_alive_but_not_ready_and_keeps_its_port(self):
        self.run_words("init", "--desks", 1)
        self.start_gateway()
        self.assertEqual(get(self.url + "/healthz")[0], 200)
        self.assertEqual(json.loads(get(self.url + "/readyz")[1])["reason"], "no_quorum")
        second = self.begin("gateway", "--listen", self.url.removeprefix("http://"))
        self.assertIn("waiting, and trying again: --listen", second.stderr.readline())
        self.assertEqual(get(self.url + "/healthz")[0], 200)

    def test_callers_that_read_nothing_take_little_memory(self):
        self.start()
        self.start_gateway("--timeout", 60)
        callers = [self.connect() for _ in range(1000)]
        for caller in callers:  # /readyz answers all at once, and then each wants the page
            caller.sendall(b"GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n" + b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n" * 40)
        for _ in range(3):  # each is answered after theirs
            self.assertEqual(get(self.url + "/readyz")[0], 200)
        peak = int(re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{self.gateway.pid}/status").read_text())[1])
        self.assertLess(peak, 100 * 1024)
        self.assertLess(sum(self.unsent_in_kernel()), 128 << 20)

    def unsent_in_kernel(self):
        port = f":{int(self.url.rsplit(':', 1)[1]):04X}"
        rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()]
        return [int(row[4].split(":")[0], 16) for row in rows if row[1].endswith(port)]

    def test_a_caller_that_has_closed_its_half_leaves_nothing_in_the_kernel(self):
        self.run_words("init", "--desks", 1)
        self.start_gateway()
        with socket.socket() as caller:
            caller.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1)
            caller.connect(("127.0.0.1", int(self.url.rsplit(":", 1)[1])))
            caller.sendall(b"GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n" * 80)
            caller.shutdown(socket.SHUT_WR)
            wait_until(lambda: sum(self.unsent_in_kernel()) > 1000, "responses wait")
            wait_until(lambda: sum(self.unsent_in_kernel()) == 0, "they are dropped")

    def test_callers_that_wait_for_the_group_take_neither_all_places_nor_all_files(self):
        self.start()
        self.start_gateway("--timeout", 60, prefix=["prlimit", "--nofile=1024:1024"])
        for _ in range(1100):
            self.connect().sendall(b"GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n" * 200)
        newcomer = self.connect()
        for _ in range(20):
            self.connect()
        newcomer.sendall(b"GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n")
        self.assertEqual(newcomer.recv(12), b"HTTP/1.1 200")

    def test_idle_connections_keep_nobody_out_and_many_callers_share_one_command(self):
        self.start()
        self.start_gateway("--timeout", 60)
        idle = [self.connect() for _ in range(1200)]
        self.assertEqual(idle[0].recv(1), b"")
        before = self.ask("status", "--wait")["replicas"][0]["executed"]
        callers = [self.connect() for _ in range(200)]
        for caller in callers:
            caller.sendall(b"GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n")
        self.assertEqual({caller.recv(12) for caller in callers}, {b"HTTP/1.1 200"})
        self.assertLess(self.replicas()[0]["executed"] - before, len(callers) / 4)
        self.stop_gateway()
