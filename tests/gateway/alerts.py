"""Evaluates the published alert rules on what a gateway serves.

It uses promtool, which has the rule engine of Prometheus. A Prometheus server would need seconds before its first
scrape.
"""

import json
import re
import sys

from rig import ROOT, tool, wait_until, why_missing

MONITORING = ROOT / "docs/operate"


def write_rules(folder):
    """Writes alerts.yml with rules that fire at once, and returns its text."""
    rules = re.sub(r"for: \w+", "for: 0s", (MONITORING / "alerts.yml").read_text())
    (folder / "alerts.yml").write_text(rules)
    return rules


class Alerts:
    """The rules see two scrapes: the one that the constructor makes, and a fresh one."""

    def __init__(self, cluster, gateway):
        self.cluster, self.gateway, self.first = cluster, gateway, gateway.metrics()
        self.used = tuple(re.findall(r"breakwater_(\w+)", write_rules(cluster.tmp)))
        if not tool("promtool"):
            print(f"\nskipped: the check of alerts: {why_missing('promtool')}", file=sys.stderr)

    def has_result(self, query):
        series = [
            {"series": "breakwater_" + name, "values": f"{self.first.get(name, '_')} {value}"}
            for name, value in self.gateway.metrics().items()
            if name.startswith(self.used)
        ]
        check = {"expr": f"group({query})", "eval_time": "1m", "exp_samples": [{"labels": "{}", "value": 1}]}
        file = self.cluster.tmp / "scrapes.yml"
        file.write_text(
            json.dumps(
                {
                    "rule_files": ["alerts.yml"],
                    "tests": [{"interval": "1m", "input_series": series, "promql_expr_test": [check]}],
                }
            )
        )
        done = self.cluster.finish(self.cluster.spawn(tool("promtool"), "test", "rules", file), expect=None)
        assert done.returncode == 0 or "got: nil" in done.stdout + done.stderr, done
        return done.returncode == 0

    def wait_for(self, query):
        if tool("promtool"):
            wait_until(lambda: self.has_result(query), query + " has a result")

    def expect(self, name, unless=None, **labels):
        """Waits until the alert fires, and the alert `unless` does not."""
        matchers = "".join(f',{label}="{value}"' for label, value in labels.items())
        other = f' unless on () ALERTS{{alertname="Breakwater{unless}"}}' if unless else ""
        self.wait_for(f'ALERTS{{alertname="Breakwater{name}",alertstate="firing"{matchers}}}{other}')

    def expect_none(self):
        self.wait_for("breakwater_faults_left unless on () ALERTS")
