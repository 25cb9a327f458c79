"""The page of `breakwater lab`, in a real browser."""

import pathlib
import random
import tempfile
import tomllib
import unittest

from lab.pages.page import LESSONS, Lab, Page, message
from rig import SEED, full_tier, needs, run_program, wait_until
from rig.browser import DOWN, ENTER, ESCAPE, TAB, Browser

ADA_HEARS = ".rows button[aria-label^='Ada: accepted']"


def falsify_proposal(page, kind, liars, victim):
    for liar in liars:
        page.replica(liar, "liar")
    page.move(message(kind, 0), victim, "falsify")


def drop_votes(page, kind, *receivers):
    for receiver in receivers:
        page.move(message(kind, slot=2), receiver, "drop", all_senders=True)


def win_normal_slot(page):
    for replica in (0, 2):
        page.replica(replica, "crash")


def win_prepare_phase(page):
    falsify_proposal(page, "pre-prepare", [0], 1)
    drop_votes(page, "commit", 2)
    page.move(message("view-change", 0), 1, "falsify")


def win_commit_phase(page):
    drop_votes(page, "prepare", 1, 2)
    page.click(ADA_HEARS)
    page.replica(3, "isolate")
    page.replica(0, "liar")
    page.move(message("view-change", 0), 1, "falsify")


def win_certificates(page):
    drop_votes(page, "commit", 1, 2)
    page.click(ADA_HEARS)
    page.replica(0, "crash")


def win_new_view_check(page):
    page.replica(1, "liar")
    page.move(message("new-view", 1), "all", "falsify")


# The clicks that win each lesson, and the first row of the control run that the student's run lacks.
COURSE = {
    "normal-slot": (win_normal_slot, None),
    "liar-under-raft": (lambda page: falsify_proposal(page, "append-entries", [0], 1), ": prepare "),
    "three-f-plus-one": (lambda page: falsify_proposal(page, "pre-prepare", [0], 1), ": view-change"),
    "prepare-phase": (win_prepare_phase, ": prepare "),
    "commit-phase": (win_commit_phase, ": commit A"),
    "view-change-certificates": (win_certificates, ": view-change"),
    "new-view-check": (win_new_view_check, "new-view.*bad_new_view"),
    "who-is-to-blame": (lambda page: falsify_proposal(page, "pre-prepare", [0, 1], 2), "."),
}


@needs("chromedriver")
class LabPage(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.browser, cls.lab = cls.enterClassContext(Browser()), cls.enterClassContext(Lab())

    def setUp(self):
        self.browser.reset()
        self.page = Page(self.browser, self.lab.url)

    def focused(self):
        return self.browser.run("return document.activeElement.ariaLabel ?? document.activeElement.textContent")

    def test_clicks_win_each_lesson_and_whole_pbft_survives_them(self):
        self.assertEqual(list(COURSE), list(LESSONS))
        for name, (win, first_difference) in COURSE.items():
            with self.subTest(name):
                self.page.choose(name)
                self.assertEqual((self.page.has_won(), self.browser.texts("#why")), (False, []))
                win(self.page)
                self.assertTrue(self.page.has_won(), self.browser.text("#outcome") + self.page.file())
                self.assertEqual(self.browser.text("#why").split(), LESSONS[name]["lesson"]["why"].split())
                if first_difference is None:
                    continue

                self.assertRegex(self.browser.text("#result"), r"against PBFT with [47] replicas and all.*Safe\. Live")
                self.assertNotIn("Stalled", self.browser.text("#result"))
                self.assertIn(LESSONS[name]["lesson"]["place"], self.browser.text("#result"))
                self.assertEqual(len(self.browser.texts("#diagram .difference")), 1)
                self.page.click("#show-control")
                self.assertRegex(self.focused(), first_difference)
        self.assertEqual(self.browser.complaints(), [])

    @full_tier
    def test_a_move_leaves_all_before_it_as_it_was(self):
        """Random moves on random exercises. A move acts when its message is sent, or at the red line."""
        draw = random.Random(SEED)
        names = self.browser.run("return [...document.querySelectorAll('#exercise option')].map((one) => one.value)")
        record = """const fetch = window.fetch;
            window.fetch = async (...words) => {
              const response = await fetch(...words);
              window.events = (await response.clone().json()).events?.split("\\n\\n")[0] ?? window.events;
              return response;
            };"""
        # A replica emits "heard" only when it has a proof, with the earlier time of the proposal. A liar never gets
        # its own messages back, so it does not refuse them.
        past = """return window.events.trim().split("\\n").map(JSON.parse)
            .filter(({ t, type }) => t < 1.7e12 + arguments[0] && !["status", "note", "heard"].includes(type))
            .filter(({ why }) => why !== "from_self")
            .map((event) => JSON.stringify({ ...event, n: 0 }))"""
        self.browser.run(record)
        for name in draw.sample(names[1:], len(names) - 1):
            self.page.choose(name)
            for _ in range(3):
                rows = len(self.browser.texts(".rows [data-kind]"))
                if rows == 0:
                    break
                self.page.click(f".rows > :nth-child({draw.randint(1, rows)} of [data-kind])")
                ms = int(self.browser.text("#menu h3").split()[-2].replace(",", ""))
                if draw.random() < 0.4:
                    self.browser.press(ESCAPE)
                    self.page.click(f"[data-replica='{draw.randrange(3)}']")
                joins_earlier_lies = "joins the lies" in self.browser.text("#menu")
                moves = "#menu button:not(.liar)" if joins_earlier_lies else "#menu button"
                if choices := len(self.browser.texts(moves)):
                    before = self.browser.run(past, ms)
                    self.browser.run(
                        "document.querySelectorAll(arguments[0])[arguments[1]].click()", moves, draw.randrange(choices)
                    )
                    self.page.wait()
                    self.assertEqual(self.browser.run(past, ms), before, f"{name} at {ms} ms:\n{self.page.file()}")
                else:
                    self.browser.press(ESCAPE)

    @full_tier
    def test_undo_a_link_and_a_saved_file_that_runs_on_real_processes(self):
        self.page.choose("view-change-certificates")
        start = self.page.file()
        win_certificates(self.page)
        won, link = self.page.file(), self.browser.run("return location.href")
        self.page.click("#undo", "#undo", "#undo")
        self.assertEqual((self.page.file(), self.page.has_won()), (start, False))

        self.page = Page(self.browser, link)
        self.assertEqual((self.page.file(), self.page.has_won()), (won, True))
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.browser.devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder))
        self.page.click("#save-file")
        saved = folder / "view-change-certificates.toml"
        wait_until(saved.exists, "the file is saved")
        self.assertEqual(saved.read_text(), won)
        self.assertRegex(run_program("scenario", "run", saved, "--live", "--json").stdout, '"safe":')

        self.page = Page(self.browser, link + "%5B")
        self.assertRegex(self.browser.text("#problem"), "this is not TOML")
        self.assertEqual(self.page.file(), start)

    @full_tier
    def test_a_move_can_be_taken_back_and_an_attack_takes_a_mutant(self):
        self.page.replica(0, "crash")
        self.assertIn("At 900 ms, replica 0 crashes.", self.page.rows())
        self.page.replica(0, "restart")

        self.page.choose("three-f-plus-one")
        start = self.page.file()
        falsify_proposal(self.page, "pre-prepare", [0], 2)
        self.page.click("#moves button")
        self.assertEqual((self.browser.text("#problem"), self.page.file()), ("", start))

        self.page.choose("prepared-alone")
        self.page.click("#mutant option[value='no-commit']")
        self.assertRegex(self.browser.text("#outcome") + self.browser.text("#result"), "Not safe.*all its rules.*Safe")

    def test_the_keyboard_shows_the_votes_and_makes_a_move(self):
        while self.focused() != "The start":
            self.browser.press(TAB)
        self.assertNotIn("from", self.browser.text("#votes"))
        while "Replica 2 to replicas 0, 1 and 3: prepare" not in self.focused():
            self.browser.press(DOWN)
        self.assertEqual(self.browser.texts("#votes tr:nth-child(3) td"), ["Afrom 1, 2"] * 4)
        self.assertEqual(self.browser.text("#votes tr:last-child"), "executed")

        for key in (ENTER, ENTER):
            self.browser.press(key)
        self.page.wait()
        rule = {"from": [2], "to": [0], "message": "prepare", "view": 0, "slot": 2, "action": "drop"}
        self.assertEqual(tomllib.loads(self.page.file())["rule"], [rule])
        self.assertIn("Replica 2 to", self.focused())

    def test_the_page_fits_a_laptop_and_calls_nobody_else(self):
        self.page.choose("prepare-phase")
        win_prepare_phase(self.page)
        script = """const page = document.documentElement, diagram = document.getElementById("diagram");
            return [page.scrollWidth, page.scrollHeight, diagram.scrollWidth - diagram.clientWidth]"""
        self.assertEqual(self.browser.run(script), [1366, 768, 0])
        own = ("data:", "about:", self.lab.url)
        self.assertEqual([url for url in self.browser.addresses_called() if not url.startswith(own)], [])
