"""What the pages draw can be seen: each arrow, label and sentence, on a phone, a small laptop and a desktop."""

import json
import pathlib
import tempfile
import unittest

from bench import results_test
from gateway.dashboard.case import BrowserTest
from lab.pages.page import LESSONS, Lab, Page
from rig import IS_FULL_TIER, full_tier, needs, run_program, wait_until
from rig.browser import ESCAPE, Browser
from rig.firefox import Firefox

PHONE, LAPTOP, DESKTOP = (390, 844), (1366, 625), (1920, 1080)
ALL_SCREENS = [(*size, scheme) for size in (PHONE, LAPTOP, DESKTOP) for scheme in ("light", "dark")]
SCREENS = ALL_SCREENS if IS_FULL_TIER else [(*PHONE, "dark"), (*LAPTOP, "light")]


class Looking:
    """For a test case with a `browser`."""

    screens = SCREENS
    maxDiff = None

    def each_screen(self):
        for screen in self.screens:
            self.screen = screen
            self.browser.look(*screen)
            self.browser.run("return new Promise((drawn) => requestAnimationFrame(() => setTimeout(drawn)))")
            yield screen

    def expect_visible(self, what):
        with self.subTest(what, screen=self.screen):
            self.assertEqual(self.browser.invisible(), [])

    def expect_visible_on_each_screen(self, what):
        for _ in self.each_screen():
            self.expect_visible(what)

    def scratch(self, name):
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / name

    def look_at_report(self, name):
        report = self.scratch("report.html")
        run_program("scenario", "run", name, "--report", report, check=True)
        self.browser.open(report.as_uri())
        self.assertTrue(self.browser.texts(".diagram .arrow"))
        self.expect_visible_on_each_screen(name)

    def look_at_win(self, page, lesson):
        page.choose(lesson)
        page.play_solution()
        for _ in self.each_screen():
            self.expect_visible(f"the solution of {lesson}")
            page.click("#show-diagram")
            self.expect_visible(f"the diagram of {lesson}")
            self.browser.press(ESCAPE)


@needs("chromedriver")
class Pages(Looking, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.browser, cls.lab = cls.enterClassContext(Browser()), cls.enterClassContext(Lab())

    def test_the_check_finds_each_kind_of_fault(self):
        drawing = '<svg class="diagram" width="500" height="40">{}</svg>'
        arrow = drawing.format('<g class="arrow" {}><path d="M0 9H50" stroke="{}"/></g>')
        faults = {
            "clip-path": arrow.format('style="clip-path: inset(50%)"', "black"),
            "is not drawn": arrow.format('style="visibility: hidden"', "black"),
            "contrast of 1.0": arrow.format("", "white"),
            "contrast of 2": '<p style="opacity: 0.35">pale</p>',
            "is cut off by svg": drawing.format('<text x="-9" y="20">1,002 ms</text>'),
            "sideways": drawing.format('<text class="sentence" x="380" y="20">far</text>'),
            "spills out": '<div class="card" style="height: 5px">high</div>',
            "has no room": '<div style="height: 5px; overflow: auto">squeezed</div>',
            "collides": '<p>one</p><p style="margin-top: -2em">other</p>',
            "font of 6px": '<p style="font-size: 6px">small</p>',
        }
        self.browser.open("about:blank")
        self.browser.look(*PHONE)
        for fault, content in {"^$": arrow.format("", "black"), **faults}.items():
            self.browser.run(
                "document.body.innerHTML = `Text<div style='overflow: auto'>${arguments[0]}</div>`", content
            )
            self.assertRegex(" ".join(self.browser.invisible()), fault)

    def test_the_lab_after_a_win(self):
        page = Page(self.browser, self.lab.url)
        for lesson in LESSONS if IS_FULL_TIER else ["prepare-phase"]:
            self.look_at_win(page, lesson)

    @full_tier
    def test_a_finger_can_hit_the_buttons_of_the_lab(self):
        self.browser.look(*PHONE)
        Page(self.browser, self.lab.url).click("#own [data-replica='1']")
        low = """return [...document.querySelectorAll("button, select, summary")]
            .filter((e) => e.checkVisibility() && !e.closest(".network") && e.offsetHeight < 44)
            .map((e) => e.innerText)"""
        self.assertEqual(self.browser.run(low), [])

    @full_tier
    def test_each_lesson_and_attack_as_it_opens_and_the_menus_and_dialogs(self):
        self.browser.forget(self.lab.url)
        page = Page(self.browser, self.lab.url)
        for name in self.browser.run("return [...exercise.options].map((one) => one.value)"):
            page.choose(name)
            self.expect_visible_on_each_screen(name)
        page.choose("normal-slot")
        for opener in ("#own .message", "#own [data-replica='2']", "#show-file", "#reset"):
            for _ in self.each_screen():
                page.click(opener)
                self.expect_visible(opener)
                self.browser.press(ESCAPE)
        Page(self.browser, self.lab.url + "#exercise=normal-slot&file=replicas")
        self.expect_visible_on_each_screen("a damaged link")

    def test_a_report_with_arrows_that_were_not_seen_to_arrive(self):
        self.look_at_report("hostile-scheduler")
        self.assertTrue(self.browser.texts(".arrow.unseen"))

    @full_tier
    def test_the_report_of_each_lesson_and_of_a_conviction(self):
        for name in [*LESSONS, "two-colluders", "two-proposals", "raft-equivocation"]:
            self.look_at_report(name)

    def export(self, result, name):
        saved, report = self.scratch("result.json"), self.scratch(name)
        saved.write_text(json.dumps(result))
        run_program("bench", "export", saved, "--report", report, check=True)
        return report

    def test_the_report_of_the_benchmark_marks_each_interval_that_it_cuts_off(self):
        for vary, marks in (("", 1), ("load", 4)):  # a bar's end; both ends in two plots
            result = {**results_test.result(), "vary": vary}
            self.browser.open(self.export(result, "bench.html").as_uri())
            self.assertEqual(self.browser.texts(".chart .cut"), [])

            result["cases"][3] = results_test.case("pbft", 256, 4000, scatter=50)
            self.browser.open(self.export(result, "bench.html").as_uri())
            self.assertEqual(len(self.browser.texts(".chart .cut")), marks)
            self.assertIn("An arrowhead marks an interval that is cut off", self.browser.text(".chart"))
            self.expect_visible_on_each_screen(f"the benchmark, varying '{vary}'")

    @full_tier
    def test_the_report_of_a_real_benchmark(self):
        report = self.scratch("bench.html")
        for words in (["--windows", 1, "--window-ms", 100], ["--fault", "equivocate", "--timeline-ms", 3000]):
            run_program("bench", "--warm-up-ms", 0, *words, "--report", report)
            self.browser.open(report.as_uri())
            self.assertTrue(self.browser.texts(".chart"))
            self.expect_visible_on_each_screen(f"bench {words[0]}")
            report.unlink()


@full_tier
class Dashboard(Looking, BrowserTest):
    def look_at_each_tab(self, what):
        for _ in self.each_screen():
            for tab in self.browser.run("return [...tabs.children].filter((e) => !e.hidden).map((e) => e.id)"):
                self.browser.click(f"#{tab}")
                self.expect_visible(f"{what}, {tab}")
        self.browser.click("#tab-overview")

    def test_a_recording_of_a_lie(self):
        self.start_dashboard("--play", self.simulate("--seed", 3, "--profile", "calm", "--byzantine", "0=equivocate"))
        self.browser.open(self.dashboard)
        self.see("h1", "Replica 0 lied")
        self.look_at_each_tab("a recording")

    def test_an_idle_group_and_its_axis(self):
        self.cluster.launch("--fault-injection")
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("h1", "^Healthy")
        self.browser.click("#tab-speed")
        labels = wait_until(lambda: self.browser.texts("#rate .dygraph-axis-label-y"), "the chart is drawn")
        self.assertRegex(" ".join(labels), r"^[\d. ]+$")
        self.look_at_each_tab("an idle group")


@needs("firefox-esr")
class InFirefox(Looking, unittest.TestCase):
    screens = (LAPTOP, DESKTOP)

    def test_the_lab_a_report_and_a_recording(self):
        trace, recording = self.scratch("run.txt"), self.scratch("recording.html")
        run_program(
            "sim", "--seed", 3, "--profile", "calm", "--byzantine", "0=equivocate", "--trace", trace, check=True
        )
        run_program("gateway", "--play", trace, "--save", recording, check=True)
        for scheme in ("light", "dark"):
            with Firefox(scheme) as self.browser, Lab() as lab:
                self.look_at_win(Page(self.browser, lab.url), "prepare-phase")
                self.assertTrue(self.browser.run(f"return matchMedia('(prefers-color-scheme: {scheme})').matches"))
                self.look_at_report("two-colluders")
                self.browser.open(recording.as_uri())
                wait_until(lambda: "Replica 0 lied" in self.browser.text("h1"), "the recording is shown")
                self.expect_visible_on_each_screen("a recording")
