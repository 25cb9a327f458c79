"""Test cases that have a dashboard, and those that see it in a browser."""

import json
import re

from rig import ClusterTest, Gateway, needs, run_program, wait_until
from rig.browser import Browser


class DashboardTest(ClusterTest):
    gateway = None

    def start_dashboard(self, *words):
        self.gateway = Gateway(self.cluster, *words)
        self.dashboard, self.token = self.gateway.dashboard, self.gateway.dashboard_token
        self.addCleanup(self.gateway.stop)  # it ends the commands that it has started

    def events(self, after=0):
        events = [json.loads(line) for line in self.gateway.read(f"/dashboard/events?after={after}")[1].splitlines()]
        return events + self.events(events[-1]["n"]) if len(events) > 200 else events  # a long answer may be cut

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
            self.fail(
                f"{failure}; it says: {self.browser.text(selector)}\n{self.browser.text('#latest')}\n"
                f"{self.browser.complaints()}"
            )

    def see_in_tab(self, tab, selector, pattern):
        self.browser.click("#tab-" + tab)
        self.see(selector, pattern)
        self.browser.click("#tab-overview")

    def do(self, action, replica=None):
        if replica is not None:
            self.browser.choose("#target", replica)
        if self.browser.texts("#rare[hidden] #do-" + action):
            self.browser.click("#more")
        self.browser.click("#do-" + action)

    def expect_one_screen(self):
        """Neither the page nor a part of the overview needs scrolling."""
        script = """return [...document.querySelectorAll("html, #overview, #overview > *")]
            .filter((e) => e.scrollHeight > e.clientHeight || e.scrollWidth > e.clientWidth).map((e) => e.innerText)"""
        self.assertEqual(self.browser.run(script), [])

    def expect_fit_and_silence(self):
        for name, width, height, scheme in (
            ("phone", 390, 844, "light"),
            ("tablet", 820, 1180, "dark"),
            ("desktop", 1366, 768, "light"),
        ):
            self.browser.look(width, height, scheme)
            wait_until(
                lambda: self.browser.run("return document.documentElement.scrollWidth <= innerWidth"),
                f"the page fits a {name}",
            )
        self.assertEqual(self.browser.complaints(), [])
        own = ("data:", "about:", "file:", self.gateway.url if self.gateway else "file:")
        self.assertEqual([url for url in self.browser.addresses_called() if not url.startswith(own)], [])
