"""The gateway's metrics, and what Prometheus makes of them."""

import itertools
import json
import pathlib
import re
import shutil
import subprocess
import urllib.error
import urllib.parse

from gateway.alerts import MONITORING, write_rules
from gateway.api.case import ApiTest
from rig import ROOT, TIMEOUT_S, Gateway, free_port, full_tier, get, needs, tool, wait_until

HERE = pathlib.Path(__file__).parent


class Metrics(ApiTest):
    def start_prometheus(self):
        write_rules(self.cluster.tmp)
        (self.cluster.tmp / "prometheus.yml").write_text(
            json.dumps(
                {
                    "global": {"scrape_interval": "2s", "evaluation_interval": "500ms"},
                    "rule_files": ["alerts.yml"],
                    "scrape_configs": [
                        {"job_name": "breakwater", "static_configs": [{"targets": [self.gateway.address]}]}
                    ],
                }
            )
        )
        self.prometheus = f"127.0.0.1:{free_port()}"
        self.cluster.spawn(
            tool("prometheus"),
            "--config.file=prometheus.yml",
            "--storage.tsdb.path=series",
            f"--web.listen-address={self.prometheus}",
            cwd=self.cluster.tmp,
            stderr=subprocess.DEVNULL,
        )

    def query(self, expression):
        try:
            status, text = get(f"http://{self.prometheus}/api/v1/query?query={urllib.parse.quote(expression)}")
        except urllib.error.URLError:  # it does not listen yet
            return []
        self.assertIn(status, (200, 503), text)
        return json.loads(text)["data"]["result"] if status == 200 else []

    def test_the_metrics_agree_with_status_under_both_engines(self):
        self.cluster.launch("--engine", "raft")
        self.gateway = Gateway(self.cluster)
        for change in (["--set", "pipeline=4"], ["--engine", "pbft", "--add", "127.0.0.1"]):
            self.cluster.change(*change)
            self.cluster.run("status", "--wait")
            before = self.gateway.metrics()
            self.cluster.reserve(len(change))
            replicas, after = self.cluster.ask("status", "--wait")["replicas"], self.gateway.metrics()
            for replica in replicas:
                of = f'{{replica="{replica["id"]}"}}'
                self.assertEqual(after["executed_slot" + of], replica["executed"])
                self.assertEqual(after["commands_total" + of], before["commands_total" + of] + 1)
                self.assertGreater(after["store_sync_seconds_count" + of], before["store_sync_seconds_count" + of])
            self.assertTrue(
                any(after[name] > before[name] for name in after if name.startswith("commit_seconds_count"))
            )
            phase = "prepare" if "pbft" in change else "replication"
            timed = [name for name in after if name.startswith("phase_seconds_sum") and f'"{phase}"' in name]
            self.assertEqual(sum(after[name] > before.get(name, 0) for name in timed), 1)
            self.assertEqual(after["faults_left"], 1)
            self.assertGreater(after['peer_round_trip_seconds{replica="0",peer="1"}'], 0)

    def test_each_series_whose_increase_is_watched_exists_before_it_counts(self):
        queries = (MONITORING / "alerts.yml").read_text() + (MONITORING / "dashboard.json").read_text()
        watched = tuple(re.findall(r"(?:rate|increase)\(breakwater_(\w+)", queries))

        def scrape():
            metrics = self.gateway.metrics()
            return {name: metrics[name] for name in metrics if name.startswith(watched)}

        def count(series, name):
            return sum(value for one, value in series.items() if one.startswith(name))

        self.cluster.launch()
        self.start_gateway()
        wait_until(lambda: count(self.gateway.metrics(), "up{") == 4, "all replicas report")
        before = scrape()
        self.cluster.kill(next(id for id, replica in self.cluster.replicas().items() if replica["role"] == "primary"))
        self.site().reserve(1, "V", suite_class="C")
        wait_until(lambda: count(scrape(), "view_changes_total") >= 3, "the others have counted the view change")
        self.assertEqual(set(scrape()) - set(before), set())

    @full_tier
    def test_scrapes_and_probes_do_not_wait_for_the_timeout_of_writes(self):
        self.cluster.launch()
        far = shutil.copytree(self.cluster.dir, self.cluster.tmp / "far", ignore=shutil.ignore_patterns("replica-*"))
        self.start_gateway("--timeout", 10 * TIMEOUT_S, dir=far)  # longer than get() waits
        with self.cluster.paused(2, 3):
            self.assertEqual(self.gateway.metrics()['up{replica="3"}'], 0)
            self.assertEqual(get(self.url + "/readyz")[0], 503)

    def test_the_documents_name_exactly_the_metrics_that_exist(self):
        self.cluster.launch()
        self.gateway = Gateway(self.cluster)
        served = set(re.findall(r"^# TYPE (\w+)", get(self.gateway.url + "/metrics")[1], re.MULTILINE))

        def named(file):
            return {
                re.sub("_(bucket|sum|count)$", "", name)
                for name in re.findall(r"breakwater_\w+", (MONITORING / file).read_text())
            }

        self.assertEqual(named("monitoring.md"), served)
        self.assertEqual((named("alerts.yml") | named("dashboard.json")) - served, set())

    @needs("prometheus")
    @needs("promtool")
    def test_prometheus_accepts_the_metrics_the_rules_and_the_dashboards_queries(self):
        promtool = tool("promtool")
        self.cluster.launch()
        self.gateway = Gateway(self.cluster)
        self.start_prometheus()
        subprocess.run(
            [promtool, "check", "metrics"], input=get(self.gateway.url + "/metrics")[1], text=True, check=True
        )
        subprocess.run([promtool, "check", "rules", MONITORING / "alerts.yml"], check=True, stdout=subprocess.DEVNULL)
        subprocess.run([promtool, "test", "rules", HERE / "gateway_alerts.yml"], check=True, stdout=subprocess.DEVNULL)
        bookings = itertools.count(1)
        for panel in json.loads((MONITORING / "dashboard.json").read_text())["panels"]:
            query = (
                panel["targets"][0]["expr"].replace("$gateway", self.gateway.address).replace("$__rate_interval", "1m")
            )
            wait_until(
                lambda: self.query(query) or not self.cluster.reserve(next(bookings)), panel["title"] + " has data"
            )
        self.gateway.stop()
        wait_until(
            lambda: self.query('ALERTS{alertname="BreakwaterGatewayDown",alertstate="firing"}'), "the alert fires"
        )

    def test_without_a_group_it_is_alive_but_not_ready_and_keeps_its_port(self):
        self.cluster.init()
        self.gateway = Gateway(self.cluster)
        self.assertEqual(get(self.gateway.url + "/healthz")[0], 200)
        self.assertEqual(json.loads(get(self.gateway.url + "/readyz")[1])["reason"], "no_quorum")
        second = self.cluster.begin("gateway", "--listen", self.gateway.address)
        self.assertIn("waiting, and trying again: --listen", second.stderr.readline())
        self.assertEqual(get(self.gateway.url + "/healthz")[0], 200)

    def test_each_alert_is_tested_here_and_has_a_runbook_entry(self):
        names = set(re.findall(r"alert: Breakwater(\w+)", (MONITORING / "alerts.yml").read_text()))
        modules = (
            *HERE.glob("*_test.py"),
            *ROOT.glob("tests/admin/health/*_test.py"),
            ROOT / "tests/store/repair_test.py",
        )
        tests = "".join(file.read_text() for file in modules)
        tests += (HERE / "gateway_alerts.yml").read_text()
        self.assertEqual(names, set(re.findall(r'(?:alerts.expect\("|alertname="Breakwater)(\w+)"', tests)))
        self.assertEqual(
            names, set(re.findall(r"^### Breakwater(\w+)", (MONITORING / "monitoring.md").read_text(), re.MULTILINE))
        )
