"""Drives Debian's chromium through its driver, with the few calls of WebDriver that the tests need."""

import base64
import contextlib
import json
import os
import pathlib
import signal
import socket
import subprocess
import tempfile
import urllib.error
import urllib.request

from rig import NO_PROXY, free_port, tool, wait_until

TAB, CONTROL, ENTER, ESCAPE, RIGHT = "\ue004", "\ue009", "\ue007", "\ue00c", "\ue014"
VISIBILITY_CHECK = pathlib.Path(__file__).with_name("visibility.js").read_text(encoding="utf-8")


class Browser:
    """A context manager."""

    def __enter__(self):
        with contextlib.ExitStack() as cleanups:
            home = cleanups.enter_context(tempfile.TemporaryDirectory(prefix="breakwater-", ignore_cleanup_errors=True))
            # A proxy that refuses everybody. Loopback needs no proxy, and nothing else can be reached.
            proxy = cleanups.enter_context(socket.socket())
            proxy.bind(("127.0.0.1", 0))
            self.port, self.proxy_port = free_port(), proxy.getsockname()[1]
            driver = cleanups.enter_context(
                subprocess.Popen(
                    self.command(pathlib.Path(home)),
                    stdout=subprocess.DEVNULL,
                    stderr=subprocess.DEVNULL,
                    start_new_session=True,
                    env={**os.environ, "HOME": home, "TMPDIR": home},
                )
            )
            cleanups.callback(os.killpg, driver.pid, signal.SIGKILL)
            self.begin_session()
            cleanups.callback(self.end_session)
            self.look(1366, 768)
            self.cleanups = cleanups.pop_all()
        return self

    def __exit__(self, *error):
        self.cleanups.close()

    def command(self, home):
        return [tool("chromedriver"), f"--port={self.port}"]

    def end_session(self):
        self.call("", method="DELETE")

    def begin_session(self):
        self.url = f"http://127.0.0.1:{self.port}"
        wait_until(self.is_listening, "the driver listens")
        words = [
            "--headless",
            "--no-sandbox",
            "--disable-gpu",
            "--disable-dev-shm-usage",
            "--hide-scrollbars",
            f"--proxy-server=127.0.0.1:{self.proxy_port}",
        ]
        capabilities = {
            "goog:chromeOptions": {"args": words},
            "goog:loggingPrefs": {"browser": "WARNING", "performance": "ALL"},
        }
        self.url += "/session/" + self.call("/session", {"capabilities": {"alwaysMatch": capabilities}})["sessionId"]

    def reset(self):
        """Leaves the page, and drops what it has logged."""
        self.call("/url", {"url": "about:blank"})
        self.look(1366, 768)
        self.complaints()
        self.addresses_called()

    def forget(self, url):
        """Clears what the pages of that address have stored."""
        self.devtools("Storage.clearDataForOrigin", origin=url.rstrip("/"), storageTypes="all")

    def is_listening(self):
        try:
            return self.call("/status")["ready"]
        except urllib.error.URLError:
            return False

    def call(self, path, body=None, method=None):
        request = urllib.request.Request(
            self.url + path, None if body is None else json.dumps(body).encode(), method=method
        )
        try:
            with NO_PROXY.open(request, timeout=300) as response:
                return json.load(response)["value"]
        except urllib.error.HTTPError as refusal:
            with refusal:
                raise AssertionError(f"{path}: {json.load(refusal)['value']['message']}") from None

    def devtools(self, command, **parameters):
        return self.call("/goog/cdp/execute", {"cmd": command, "params": parameters})

    def look(self, width, height, scheme="light", motion="reduce"):
        self.devtools(
            "Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False
        )
        self.devtools(
            "Emulation.setEmulatedMedia",
            features=[
                {"name": "prefers-color-scheme", "value": scheme},
                {"name": "prefers-reduced-motion", "value": motion},
            ],
        )

    def open(self, url):
        self.call("/url", {"url": "about:blank"})
        self.call("/url", {"url": url})

    def run(self, script, *arguments):
        return self.call("/execute/sync", {"script": script, "args": arguments})

    def texts(self, selector):
        return self.run(
            "return [...document.querySelectorAll(arguments[0])]"
            ".map((e) => e.textContent.replace(/\\s+/g, ' ').trim())",
            selector,
        )

    def text(self, selector):
        return " ".join(self.texts(selector))

    def click(self, selector):
        (element,) = self.call("/element", {"using": "css selector", "value": selector}).values()
        self.call(f"/element/{element}/click", {})

    def choose(self, select, value):
        self.click(f"{select} option[value='{value}']")

    def press(self, *chord):
        keys = [{"type": action, "value": key} for action in ("keyDown", "keyUp") for key in chord]
        self.call("/actions", {"actions": [{"type": "key", "id": "keyboard", "actions": keys}]})

    def invisible(self):
        """Returns a line for each text and arrow of the page that a person cannot see whole."""
        return self.run(VISIBILITY_CHECK + "return findInvisible();")

    def complaints(self):
        return [entry["message"] for entry in self.call("/se/log", {"type": "browser"})]

    def addresses_called(self):
        messages = [json.loads(entry["message"])["message"] for entry in self.call("/se/log", {"type": "performance"})]
        return {m["params"]["request"]["url"] for m in messages if m["method"] == "Network.requestWillBeSent"}

    def screenshot(self, file):
        file.write_bytes(base64.b64decode(self.call("/screenshot")))
