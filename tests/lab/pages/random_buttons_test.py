"""Whatever a viewer does with the dashboard's buttons, `fault reset` repairs the group, unless it has really forked."""

import random
import shutil
import tempfile
import time

from gateway.dashboard.case import BrowserTest
from rig import wait_until
from rig.program import SEED

PRESSES = 200
PATIENCE_S = 3  # then the viewer presses the next button, although the gateway still works
# One liar forks a Raft group, and then a run shows little. So only every fourth seed may change the engine.
SPARED = "#save" if SEED % 4 == 0 else "#save, #do-engine"
# The page redraws itself at any time, so one script both finds a button and presses it. A dialog covers all others.
PRESS = """
const pick = (items) => items[Math.floor(arguments[0].pop() * items.length)];
for (const menu of [target, strategy]) {
  menu.value = pick(menu.options).value;
  menu.dispatchEvent(new Event("change"));
}
const buttons = [...document.querySelectorAll(warning.open ? "dialog button" : arguments[1])];
const button = pick(buttons.filter((one) => one.checkVisibility() && !one.matches(arguments[2])));
button.click();
return `${button.textContent} (${target.value}, ${strategy.value})`;
"""


class RandomButtons(BrowserTest):
    def test_a_reset_repairs_the_group_after_random_buttons(self):
        self.cluster.launch("--fault-injection")
        self.cluster.reserve("before")
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("h1", "^Healthy")
        self.pressed = []
        try:
            self.press_buttons(random.Random(SEED))
            self.expect_repair()
        except AssertionError as failure:
            notes = [event["text"] for event in self.events() if event["type"] == "note"]
            (self.cluster.tmp / "buttons.txt").write_text("\n".join(self.pressed + notes))
            kept = shutil.copytree(self.cluster.tmp, tempfile.mkdtemp(prefix="breakwater-buttons-"), dirs_exist_ok=True)
            failure.add_note(
                f"The cluster and its buttons are in {kept}. To repeat: "
                f"BREAKWATER_FULL=1 BREAKWATER_SEED={SEED} ctest -R random_buttons"
            )
            raise

    def press_buttons(self, dice):
        for count in range(PRESSES):
            (buttons,) = dice.choices(["#do-lie", "#fault-controls button", "button"], weights=[1, 4, 2])
            spared = (
                SPARED if count < PRESSES / 2 else SPARED + ", #do-reset, #reset-first"
            )  # so that the faults add up
            self.pressed.append(self.browser.run(PRESS, [dice.random() for _ in range(3)], buttons, spared))
            end = time.monotonic() + PATIENCE_S
            wait_until(lambda end=end: self.is_idle() or time.monotonic() > end, "the viewer goes on")
            self.assertNotRegex(self.browser.text("main"), r"page has failed|undefined|NaN|[Rr]eplica null|\[object")
        wait_until(self.is_idle, "the gateway has run all commands")
        self.assertEqual([line for line in self.browser.complaints() if "status of 429" not in line], [])

    def is_idle(self):
        return self.browser.run("return !document.body.matches('.busy')")

    def expect_repair(self):
        reset = self.cluster.run("fault", "reset", expect=None)
        audit = self.cluster.ask("audit", expect=None)
        if audit["verdict"] == "violated":  # a fork, or a command that a Raft leader has forged
            self.assertEqual(reset.returncode, 1, reset)
            return print(
                f"\nwith seed {SEED}, the audit finds a violation, "
                f"and {len(audit['conflicts'])} slots that were decided twice"
            )
        self.assertEqual(reset.returncode, 0, reset)
        self.cluster.reserve("after")
        self.cluster.run("book", "show", "--booking", "before")
        wait_until(lambda: self.cluster.ask("doctor", expect=None)["verdict"] == "healthy", "doctor says healthy")
        self.browser.open(self.dashboard)
        self.see("#headline", r"^All \d+ replicas are up")
