"""What `book` prints, and how it uses request numbers."""

import pathlib
import signal

from rig import LONG_TIMERS, ClusterTest, SharedClusterTest, wait_until
from rig.signal_masks import is_in_mask


class Desk(SharedClusterTest):
    @classmethod
    def prepare(cls):
        cls.cluster.init(timers=LONG_TIMERS)  # during a view change, status names no spare replica
        cls.cluster.start()

    def book(self, *words, **how):
        return self.cluster.ask("book", "--as", "desk-2", *words, **how)

    def expect_text(self, words, code, text):
        self.assertIn(text, self.cluster.run("book", *words, expect=code).stdout)

    def test_a_counter_from_a_copy_does_no_harm(self):
        """An old answer is not shown again, and nobody has to fix the counter."""

        def book(*words):
            return self.cluster.ask("book", "--as", "desk-3", *words, "--booking", "copied")

        counter = self.cluster.dir / "clients/desk-3/counter"
        reserve = "reserve", "--voyage", "copied", "--class", "A"
        self.cluster.open("copied", "A", 2)
        book(*reserve)
        copy = counter.read_text()
        cancelled = book("cancel")
        counter.write_text("0\n")
        self.assertGreater(book(*reserve)["sequence"], cancelled["sequence"])
        # The counter may be behind by a whole window or more.
        counter.write_text("9000\n")
        self.assertEqual(book("show")["request"], 9001)
        for old in (copy, "5000\n", "8999\n"):
            counter.write_text(old)
            self.assertGreater(book("show")["request"], 9001)

    def test_only_the_operator_opens(self):
        refused = self.book("open", "--voyage", "O", "--class", "C", "--suites", 2, expect=1)
        self.assertEqual((refused["outcome"], refused["reason"]), ("refused", "not_permitted"))
        self.assertEqual(self.cluster.open("O", "C", 2)["outcome"], "accepted")

    def test_a_number_with_zeros_before_it_is_that_number(self):
        """A number must not be read as octal. An id is text, so its zeros count."""
        self.cluster.open("Z", "C", "012")
        self.book("reserve", "--voyage", "Z", "--class", "C", "--booking", "010")
        self.assertEqual(self.book("show", "--booking", "010")["result"]["booking"], "010")
        self.book("show", "--booking", "10", expect=1)
        self.assertEqual(len(self.book("show", "--voyage", "Z")["result"]["suites"]), 12)

    def test_a_suspended_replica_is_reported_as_suspended(self):
        wait_until(lambda: self.cluster.ask("status", expect=None)["spare"] == 1, "one replica is spare")
        self.enterContext(self.cluster.paused(3))
        status = self.cluster.ask("status")
        self.assertEqual([status[field] for field in ("quorum_healthy", "voting", "spare")], [True, 3, 0])
        self.assertEqual(status["replicas"][3]["process"], "suspended")
        shown = self.cluster.run("status").stdout
        self.assertIn("DEGRADED: the group works, and survives no further fault", shown)
        self.assertIn(f"kill -CONT {self.cluster.pid(3)}", shown)

    def test_an_interrupt_says_whether_it_was_sent(self):
        """Nobody decides, and the person gives up."""
        self.enterContext(self.cluster.paused(2, 3))
        book = self.cluster.begin("book", "reserve", "--voyage", "V", "--class", "A", "--booking", 1)
        wait_until(lambda: is_in_mask(book.pid, "SigCgt", signal.SIGINT), "it handles signals")
        book.send_signal(signal.SIGINT)
        self.assertIn("nothing has happened: interrupted", self.cluster.finish(book, expect=3).stdout)

    def test_output_beyond_the_limit_on_files_is_like_a_full_disk(self):
        self.cluster.open("L", "C", 2)
        with open(self.cluster.tmp / "output", "a") as output:
            print(" " * 1024, file=output, flush=True)
            booked = self.cluster.run(
                "book",
                "reserve",
                "--voyage",
                "L",
                "--class",
                "C",
                "--booking",
                7,
                prefix=["prlimit", "--fsize=1024"],
                stdout=output,
                expect=3,
            )
        self.assertIn("the command succeeded, but its output could not be written", booked.stderr)
        self.cluster.run("book", "show", "--booking", 7)

    def test_answers_name_the_booking_and_refusals_name_the_fix(self):
        for voyage in ("V", "W", "X", "Y", r"Oslo\, May"):
            self.cluster.open(voyage, "A", 2)
        self.cluster.run("book", "--as", "operator", "open", "--voyage", "P,Q", "--class", "A", "--suites", 2, expect=2)
        self.cluster.open("V", "D", 2)
        self.expect_text(
            ["reserve", "--voyage", "V", "--class", "C", "--booking", 1],
            1,
            "refused: unknown_suite: voyage V has the classes A, D",
        )
        self.expect_text(["reserve", "--voyage", "Oslo, May", "--class", "A", "--booking", 1], 1, r"write it as '\,'")

        big = "9007199254740993"  # a double cannot hold it
        hold = ["hold", "--voyage", r"W,V,X,Y,Oslo\, May", "--class", "A", "--booking", big, "--ttl", 600]
        held = self.book(*hold)["result"]
        expiry = held.pop("hold_expires_us")
        self.assertEqual(
            held,
            {
                "booking": big,
                "voyage": "W",
                "voyages": ["W", "V", "X", "Y", "Oslo, May"],
                "suite": "A-1",
                "class": "A",
                "state": "held",
                "owner": "desk-2",
            },
        )
        self.expect_text(hold, 1, "booking_exists: the id belongs to a different booking, or to another client")
        self.expect_text(["--as", "desk-2", *hold], 1, "booking_exists: it is already exactly that: booking " + big)
        repeated = self.book(*hold, expect=1)
        self.assertEqual((repeated["result"], repeated["existing"]["suite"]), (None, "A-1"))

        self.assertGreater(self.book("prolong", "--booking", big, "--ttl", 900)["result"]["hold_expires_us"], expiry)
        shorten = ["--as", "desk-2", "prolong", "--booking", big, "--ttl", 60]
        self.expect_text(shorten, 1, "hold_is_longer: the hold already lasts longer")
        self.book("confirm", "--booking", big)
        self.expect_text(shorten, 1, "not_held: only a hold can be prolonged")
        self.expect_text(
            ["show", "--booking", big],
            0,
            'voyages W,...,"Oslo, May" (5), suite A-1, confirmed, owner desk-2\n    W V X Y "Oslo, May"\n',
        )
        self.assertEqual(self.book("cancel", "--booking", big, "--tombstone")["result"]["state"], "free")
        self.assertEqual(self.book(*hold)["outcome"], "accepted")


class OtherGroups(ClusterTest):
    def test_without_a_replica_nothing_is_sent(self):
        self.cluster.init()
        shown = self.cluster.run("book", "show", "--voyage", "V", expect=3).stdout
        self.assertIn("not sent", shown)
        self.assertIn(f"breakwater start --detach --dir {self.cluster.dir}", shown)
        answer = self.cluster.ask("book", "show", "--voyage", "V", expect=3)
        self.assertEqual((answer["outcome"], answer["sent"]), ("unknown", False))

    def test_a_group_on_ipv6(self):
        addresses = pathlib.Path("/proc/net/if_inet6")
        if not addresses.exists() or f"{1:032}" not in addresses.read_text():
            self.skipTest("this machine has no address ::1")
        self.cluster.launch("--hosts", "::1")
        self.cluster.wait_for_agreement()
