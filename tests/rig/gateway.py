"""A gateway of a cluster."""

import json
import pathlib
import re
import urllib.error
import urllib.request

from .program import TIMEOUT_S

NO_PROXY = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def get(url, **headers):
    """Returns the status and the text of the response."""
    try:
        with NO_PROXY.open(urllib.request.Request(url, headers=headers), timeout=TIMEOUT_S) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as refusal:
        with refusal:
            return refusal.code, refusal.read().decode()


class Gateway:
    """Runs `breakwater gateway WORDS`, and returns when it listens. It ends with the cluster at the latest.

    `how` is for Cluster.begin(). `process` is the Popen, and `told` is the JSON line that the gateway prints at its
    start. `dashboard` is the page's address, with its `dashboard_token`.
    """

    def __init__(self, cluster, *words, **how):
        listen = () if "--listen" in words else ("--listen", "127.0.0.1:0")
        self.process = cluster.begin("gateway", "--json", *listen, *words, **how)
        line = self.process.stdout.readline()
        assert line, f"{self.process.args} has ended: {self.process.communicate()[1]}"
        self.told = json.loads(line)
        self.url = self.told["url"]
        self.address = self.url.partition("://")[2]
        self.port = int(self.address.rpartition(":")[2])
        self.dashboard_token = self.told["token"] or pathlib.Path(self.told["dashboard_token_file"]).read_text().strip()
        self.dashboard = f"{self.url}/#token={self.dashboard_token}"

    def read(self, path):
        """Like get(), with the dashboard's token."""
        return get(self.url + path, Authorization=f"Bearer {self.dashboard_token}")

    def stop(self):
        self.process.terminate()
        assert self.process.wait(TIMEOUT_S) == 0, f"exit {self.process.returncode}: {self.process.communicate()[1]}"

    def kill(self):
        self.process.kill()
        self.process.wait()

    def metrics(self):
        """Returns the value of each series, by its name without `breakwater_`."""
        status, text = get(self.url + "/metrics")
        assert status == 200, text
        return {name: float(value) for name, value in re.findall(r"^breakwater_(.*) (\S+)$", text, re.MULTILINE)}
