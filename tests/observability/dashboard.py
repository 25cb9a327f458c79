"""Test cases that have a dashboard, and those that see it in a browser."""
import json
import os
import pathlib
import re

from observability.browser import Browser
from rig import ClusterTest, Gateway, get, needs, run_program, wait_until

PICTURES = os.environ.get("BREAKWATER_PICTURES")  # a directory for the screenshots in docs/images/


class DashboardTest(ClusterTest):
    gateway = None

    def start_dashboard(self, *words):
        self.gateway = Gateway(self.cluster, *words)
        self.dashboard, self.token = self.gateway.told["board"], self.gateway.told["token"]
        self.addCleanup(self.gateway.stop)  # it ends the commands that it has started

    def events(self):
        return [json.loads(line) for line in get(self.gateway.url + "/board/events")[1].splitlines()]

    def simulate(self, *words):
        file = self.cluster.tmp / "run.txt"
        run_program("sim", "--commands", 20, "--trace", file, *words, check=True)
        return file


@needs("chromedriver")
class BrowserTest(DashboardTest):
    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(Browser())

    def setUp(self):
        super().setUp()
        self.browser.reset()

    def see(self, selector, pattern):
        try:
            wait_until(lambda: re.search(pattern, self.browser.text(selector)), f"{selector} says {pattern}")
        except AssertionError as failure:
            self.fail(f"{failure}; it says: {self.browser.text(selector)}\n{self.browser.texts('#news li')}\n{self.browser.complaints()}")

    def expect_fit_and_silence(self):
        for name, width, height, scheme in (("phone", 390, 844, "light"), ("tablet", 820, 1180, "dark"), ("desktop", 1280, 1500, "light")):
            self.browser.look(width, height, scheme)
            wait_until(lambda: self.browser.run("return document.documentElement.scrollWidth <= innerWidth"), f"the page fits a {name}")
            if PICTURES and self.browser.text("#sold-beside"):
                self.browser.run("scrollTo(0, 0)")
                self.browser.screenshot(pathlib.Path(PICTURES, f"dashboard-{name}.png"))
        self.assertEqual(self.browser.complaints(), [])
        own = ("data:", "about:", "file:", self.gateway.url if self.gateway else "file:")
        self.assertEqual([url for url in self.browser.addresses_called() if not url.startswith(own)], [])
