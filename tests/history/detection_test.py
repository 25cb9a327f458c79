"""The check must object to real groups that break their promise to callers."""

from history.callers import Callers
from history.check import check
from history.history import Call
from history.linearizability import search
from history.service import Service
from history.workload import Round
from rig import ClusterTest, wait_until


class StagedRound(Round):
    """One desk makes the calls that a test names. It repeats a call that is slow, so calls have a key by default."""

    def __init__(self, service, number):
        super().__init__(Callers(service, proxy_faults=()), 0, number, basic=True)
        for suite_class in self.history.classes:
            self.open(self.voyages[0], suite_class)

    def call(self, method, path, body=None, has_key=True):
        self.callers.sends_keys = has_key
        self.make(call := Call("desk-1", method, f"/v1/bookings/{path}", body), self.random)
        return call

    def reserve(self, booking, suite):
        return self.call("PUT", booking, {"voyage": self.voyages[0], "suite": suite})

    def deliver_late(self, call):
        def is_answered():
            answer = self.callers.attempt(call, self.callers.service.gateways_of[call.client][0])
            return answer and answer.is_definite()

        wait_until(is_answered, "the late attempt gets an answer")


class Detection(ClusterTest):
    def test_a_late_change_is_illegal_unless_it_has_a_key(self):
        service = Service(self.cluster)
        service.start()

        def late_change(first, has_key):
            one = StagedRound(service, first)
            one.reserve(first, "A-1")
            one.reserve(first + 1, "A-2")
            refused = one.call("POST", f"{first}/change", {"suite": "A-2"}, has_key)
            one.call("POST", f"{first}/confirm")
            one.call("DELETE", first + 1)
            one.deliver_late(refused)
            one.reserve(first + 2, "A-1")
            return one.history

        without_key = late_change(10, has_key=False)
        self.assertEqual(search(without_key).verdict, "illegal")
        self.assertIs(search(without_key).blocked.call, without_key.calls[-1])
        report = check(late_change(20, has_key=True))
        self.assertEqual(report.verdict, "legal", report.text)


class DetectionUnderRaft(ClusterTest):
    engine = "raft"

    def test_raft_with_a_liar_is_illegal(self):
        # The leader swaps neighbouring requests in one follower's log. Only that follower can then succeed it.
        service = Service(self.cluster, byzantine="0=equivocate")
        service.start()
        liar, other, deceived = service.replicas
        wait_until(lambda: self.cluster.replicas()[0]["role"] == "leader", "the liar leads")
        one = StagedRound(service, 1)
        other.end()
        for booking in range(6):
            one.call("PUT", booking, {"voyage": one.voyages[0], "class": "A", "wait": True})
        self.assertEqual(search(one.history).verdict, "legal")
        liar.end()
        other.start()
        for booking in range(6):
            one.call("DELETE", booking)
        self.assertEqual(search(one.history).verdict, "illegal")
