"""All clocks jump ahead and are corrected. Everybody says so, and a restore sets agreed time back."""

import datetime
import json
import os
import time

from admin.health.doctor_test import BAD_HOST
from gateway.alerts import Alerts
from gateway.api.case import ApiTest
from rig import for_each_engine, wait_until

HOUR, YEAR = 3600, 365 * 24 * 3600


def deadline_in(seconds):
    return datetime.datetime.fromtimestamp(time.time() + seconds, datetime.UTC).isoformat()


@for_each_engine
class WrongClock(ApiTest):
    def clock(self, seconds, **more):
        if "BREAKWATER_SANITIZED" in os.environ:
            self.skipTest("a sanitizer refuses a preloaded library")
        return {"LD_PRELOAD": str(BAD_HOST), "BW_CLOCK_AHEAD_S": str(seconds), **more}

    def launch(self, jump_s):
        self.is_ahead = self.cluster.tmp / "ahead"
        self.cluster.init(settings={"checkpoint_interval": 4, "log_window": 16})
        self.cluster.run("start", "--detach", env=self.clock(jump_s, BW_CLOCK_AHEAD_IF=str(self.is_ahead)))
        self.cluster.wait_for_agreement()
        self.cluster.open("V", "C", 100)

    def jump_and_return(self):
        """Afterwards the group decides more slots, so that its checkpoint is after the jump."""
        self.is_ahead.touch()
        wait_until(lambda: self.cluster.ask("book", "show", "--booking", "held", expect=None)["reason"], "it expires")
        self.hold("during")
        self.is_ahead.unlink()
        for number in range(12):
            self.cluster.reserve(f"after-{number}")
        self.cluster.wait_for_agreement()

    def book(self, status, name, deadline):
        """Returns the body of the answer."""
        body = {"voyage": "V", "class": "C"}
        got, data = self.exchange(
            "PUT", f"/v1/bookings/{name}", body, Idempotency_Key=name, Breakwater_Deadline=deadline
        )
        self.assertEqual(got, status, data)
        return json.loads(data)

    def expect_unready(self, direction):
        def names_the_clock():
            status, data = self.exchange("GET", "/readyz")
            return status == 503 and json.loads(data)["reason"] == "clock" and direction in json.loads(data)["detail"]

        wait_until(names_the_clock, "the gateway is not ready")

    def plan(self, exports, *more, **how):
        name = f"plan-{len(list(self.cluster.tmp.glob('plan-*')))}"
        words = *exports, self.cluster.tmp / name, "--into", self.cluster.tmp / f"new-{name}"
        return self.cluster.run_accepting("group", "restore", "plan", *words, *more, **how).stdout

    def hold(self, name):
        self.cluster.run("book", "hold", "--voyage", "V", "--class", "C", "--booking", name, "--ttl", 600)

    def test_calls_work_after_the_restore_that_the_doctor_advises(self):
        self.launch(YEAR)
        self.start_gateway()
        alerts, deadline = Alerts(self.cluster, self.gateway), deadline_in(800)
        self.book(201, "first", deadline)
        self.cluster.run("book", "--as", "operator", "cancel", "--booking", "first")
        self.hold("held")
        self.jump_and_return()

        self.expect_unready("ahead of")
        self.assertIn("breakwater doctor", self.book(410, "refused", deadline)["detail"])
        self.assertIn("agreed time", self.cluster.run("load", "--seconds", 1, expect=3).stderr)
        self.assertRegex(self.cluster.run("doctor", expect=None).stdout, "export --id N FILE.*group restore plan")
        alerts.expect("TimeAhead")
        self.gateway.stop()
        self.cluster.stop()

        exported = self.cluster.run("store", "export", "--id", 2, self.cluster.tmp / "third").stdout
        self.assertIn("ahead of this machine's clock", exported)
        exports = [self.cluster.export(number) for number in (0, 1)]
        plan = self.plan(exports)
        self.assertIn("agreed time goes back", plan)
        self.assertIn("no answered call is lost", plan)
        self.assertNotIn("WARNING", plan)
        self.cluster.restore(exports)
        self.cluster.start()
        self.start_gateway()
        wait_until(lambda: self.exchange("GET", "/readyz")[0] == 200, "the gateway is ready")
        self.book(201, "new", deadline_in(60))
        self.book(410, "first", deadline)
        self.book(410, "refused", deadline)
        self.assertEqual(self.cluster.ask("book", "confirm", "--booking", "held", expect=1)["reason"], "hold_expired")
        self.cluster.run("book", "confirm", "--booking", "during")
        self.cluster.run("load", "--rate", 10, "--seconds", 1)
        self.assertEqual(self.cluster.ask("audit")["verdict"], "safe")

    def test_without_the_slots_before_the_jump_old_deadlines_stay_refused(self):
        self.launch(HOUR)
        self.start_gateway()
        self.book(201, "first", deadline := deadline_in(800))
        self.cluster.run("book", "--as", "operator", "cancel", "--booking", "first")
        self.gateway.stop()
        self.hold("held")
        self.jump_and_return()
        self.cluster.stop()

        self.cluster.run("store", "import", "--id", 60, self.cluster.export(0))  # it keeps only the checkpoint
        exports = [self.cluster.export(60)]
        plan = self.plan(exports, "--trust-state")
        self.assertRegex(plan, "WARNING: .* stays, .* lack slot .* --risk-double-execution")
        self.assertNotIn("goes back", plan)
        plan = self.plan(exports, "--trust-state", "--risk-double-execution")
        self.assertRegex(plan, "time goes back.*\nWARNING: .* execute twice.\nWARNING: agreed time will be ahead")
        sign = "group", "restore", "sign", *exports, self.cluster.tmp / "plan-1", "--trust-state"
        self.assertIn("--risk-double-execution", self.cluster.run(*sign, expect=1).stderr)
        self.cluster.restore(exports, flags=["--trust-state", "--risk-double-execution"], accepts_losses=True)
        self.cluster.start()
        self.start_gateway()
        self.expect_unready("ahead of")
        self.book(410, "first", deadline)

    def test_the_health_of_a_replica_names_its_wrong_clock(self):
        self.cluster.launch()
        self.cluster.kill(2)
        self.cluster.begin_replica(2, env=self.clock(HOUR))
        wait_until(lambda: "clock" in self.cluster.run("health", "--id", 2, expect=None).stdout, "it names the clock")

    def test_one_wrong_clock_stops_only_its_own_host(self):
        self.cluster.launch()
        for seconds, direction in ((-HOUR, "ahead of"), (HOUR, "behind")):
            self.start_gateway(env=self.clock(seconds))
            self.expect_unready(direction)
            self.gateway.stop()
        self.assertIn("clock", self.cluster.run("load", "--seconds", 1, expect=3, env=self.clock(-HOUR)).stderr)
        for seconds in -HOUR, HOUR:
            self.cluster.reserve(f"at{seconds}", env=self.clock(seconds))
        self.cluster.run("load", "--rate", 10, "--seconds", 1)
        self.cluster.stop()
        self.assertNotIn("goes back", self.plan([self.cluster.export(0)], env=self.clock(-YEAR)))
