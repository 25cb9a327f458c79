"""A gateway answers from its own execution of the log (docs/design/calls.md)."""

import re
import shutil

from gateway.api.case import ApiTest
from rig import LONG_TIMERS, wait_until


class OwnExecution(ApiTest):
    def test_it_needs_no_reply(self):
        self.cluster.launch("--fault-injection", timers=LONG_TIMERS)  # the links will be slow
        self.start_gateway()
        wait_until(lambda: self.exchange("GET", "/readyz")[0] == 200, "it is ready")
        self.cluster.run("links", "--delay-ms", 200)  # so the false replies come well after the commits
        for replica in range(4):
            self.cluster.run("fault", "set", f"{replica}=lie-to-clients")
        attempts = iter(range(1, 100))

        def is_right():
            number = next(attempts)
            status, answer = self.exchange("PUT", f"/v1/bookings/{number}", {"voyage": "V", "class": "C"})
            slot = self.slot
            shown, booking = self.exchange("GET", f"/v1/bookings/{number}")
            return (
                (status, shown, slot) == (201, 200, self.slot)
                and f'"C-{number}"'.encode() in answer
                and f'"C-{number}"'.encode() in booking
            )

        wait_until(lambda: all(is_right() for _ in range(4)), "four answers in a row are right")

    def test_a_gateway_with_other_settings_executes_nothing(self):
        self.cluster.launch()
        elsewhere = self.cluster.tmp / "elsewhere"
        shutil.copytree(self.cluster.dir / "clients", elsewhere / "clients")
        right = (self.cluster.dir / "cluster.toml").read_text()
        wrong, count = re.subn(r"(?m)^max_hold_seconds = \d+", "max_hold_seconds = 5", right)
        self.assertEqual(count, 1)
        (elsewhere / "cluster.toml").write_text(wrong)
        self.start_gateway("--timeout", 2, dir=elsewhere)
        shutil.copy(elsewhere / "gateway-token", self.cluster.dir)
        hold = {"voyage": "V", "class": "C", "hold_s": 60}
        self.call(201, "PUT", "/v1/bookings/1", hold)
        wait_until(lambda: self.call(503, "GET", "/readyz") == "other_rules", "it names the cause")
        self.read(503, "/v1/bookings/1")
        wait_until(lambda: self.gateway.metrics()["gateway_state_lag_slots"] >= 2, "it lags behind the group")
        (elsewhere / "cluster.toml").write_text(right)
        wait_until(lambda: self.exchange("GET", "/v1/bookings/1")[0] == 200, "it has read the corrected file")
        self.gateway.stop()
        log = self.gateway.process.stderr.read()
        self.assertIn("cluster.toml has other settings", log)
        self.assertNotIn("another process", log)
