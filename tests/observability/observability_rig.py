"""A cluster with a gateway and, where it is installed, a Prometheus that evaluates our alert rules."""
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import urllib.error
import urllib.parse
import urllib.request

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/reconfig"))
from rig import PROGRAM, ClusterTest, wait_until  # noqa: E402

MONITORING = ROOT / "docs/operations"
NO_PROXY = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def tool(name):
    return shutil.which(name, path=f"{ROOT}/build/tools/usr/bin:{ROOT}/build/tools/usr/sbin:{os.environ['PATH']}:/usr/sbin")


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def get(url, **headers):
    try:
        with NO_PROXY.open(urllib.request.Request(url, headers=headers), timeout=120) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as refusal:
        with refusal:
            return refusal.code, refusal.read().decode()


class GatewayTest(ClusterTest):
    prometheus = None

    def need(self, name):
        return tool(name) or self.skipTest(f"{name} is not installed (Debian: scripts/setup --test-tools)")

    def edit_cluster_file(self, old, new, cluster=None):
        file = (cluster or self.dir) / "cluster.toml"
        text, count = re.subn(old, new, file.read_text(), count=1)
        self.assertEqual(count, 1, old)
        file.write_text(text)

    def pid(self, number):
        return int((self.dir / f"replica-{number}/pid").read_text())

    def run_replica(self, number, *words, cluster=None, log=None, **environment):
        with open(self.tmp / f"log-{number}", "a") as file:
            self.children.append(subprocess.Popen([PROGRAM, "replica", "--id", str(number), "--dir", cluster or self.dir, *words],
                                                  stderr=log or file, env={**os.environ, **environment}))
        return self.children[-1]

    def restart_on_bad_host(self, number, **environment):
        self.kill(number)
        self.run_replica(number, LD_PRELOAD=os.environ["BREAKWATER_BAD_HOST"], **environment)

    def start_gateway(self, *words, prefix=()):
        program, *words = *prefix, PROGRAM, "gateway", "--json", *(() if "--listen" in words else ("--listen", "127.0.0.1:0")), *words
        self.gateway = self.begin(*words, program=program)
        self.url = json.loads(self.gateway.stdout.readline())["url"]

    def stop_gateway(self):
        self.gateway.send_signal(signal.SIGTERM)
        self.assertEqual(self.gateway.wait(120), 0)

    def metrics(self):
        status, text = get(self.url + "/metrics")
        self.assertEqual(status, 200, text)
        return {name: float(value) for name, value in re.findall(r"^breakwater_(.*) (\S+)$", text, re.MULTILINE)}

    def start_prometheus(self):
        """The rules are the published ones, but they fire at once."""
        self.start_gateway()
        if not tool("prometheus"):
            return print("\nskipped: the alerts, because prometheus is not installed (Debian: scripts/setup --test-tools)", file=sys.stderr)
        (self.tmp / "alerts.yml").write_text(re.sub(r"for: \w+", "for: 0s", (MONITORING / "alerts.yml").read_text()))
        target = {"targets": [self.url.removeprefix("http://")]}
        (self.tmp / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "3s", "evaluation_interval": "500ms"}, "rule_files": ["alerts.yml"],
            "scrape_configs": [{"job_name": "breakwater", "static_configs": [target]}]}))
        address = f"127.0.0.1:{free_port()}"
        self.children.append(subprocess.Popen(
            [tool("prometheus"), "--config.file=prometheus.yml", "--storage.tsdb.path=series", f"--web.listen-address={address}"],
            cwd=self.tmp, stderr=subprocess.DEVNULL))
        self.prometheus = f"http://{address}/api/v1/query?query="

    def query(self, expression):
        try:
            status, text = get(self.prometheus + urllib.parse.quote(expression))
        except urllib.error.URLError:  # it does not listen yet
            return []
        self.assertIn(status, (200, 503), text)
        return json.loads(text)["data"]["result"] if status == 200 else []

    def expect_alert(self, name, **labels):
        matchers = "".join(f',{label}="{value}"' for label, value in labels.items())
        if self.prometheus:
            wait_until(lambda: self.query(f'ALERTS{{alertname="Breakwater{name}",alertstate="firing"{matchers}}}'), name + " fires")

    def expect_no_alert(self):
        if self.prometheus:
            wait_until(lambda: self.query("breakwater_faults_left") and not self.query("ALERTS"), "no alert fires")
