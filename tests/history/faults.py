"""Injects faults into the processes and links of a service, chosen by a seed."""

import collections
import json
import random
import signal
import time

from history.service import TIMERS, Process
from rig import wait_until

KINDS = ("replicas", "gateways", "links", "changes")


class FaultInjector:
    def __init__(self, service, seed, kinds, longest_fault_s, spared=()):
        """The `spared` processes may be paused, but are never ended."""
        self.spared = spared
        self.service, self.random, self.longest_fault_s = service, random.Random(seed), longest_fault_s
        replicas, gateways = service.replicas, service.gateways
        faults = {
            "replicas": [
                *[("kill -9 of a replica", self.kill, replicas, 1)] * 3,
                *[("pause of a replica", self.pause, replicas, 1)] * 3,
                ("kill -9 of two replicas", self.kill, replicas, 2),
                ("kill -9 of all replicas", self.kill, replicas, len(replicas)),
                ("pause of two replicas", self.pause, replicas, 2),
                ("clean stop of a replica", self.stop, replicas, 1),
            ],
            "gateways": [
                *[("pause of a gateway", self.pause, gateways, 1)] * 3,
                *[("kill -9 of a gateway", self.kill, gateways, 1)] * 2,
                ("clean stop of a gateway", self.stop, gateways, 1),
            ],
            "links": [("partition", self.partition)] * 2 + [("lossy links", self.degrade_links)],
            "changes": [("group change asked for", self.change_group)],
        }
        self.faults, self.planned = [fault for kind in KINDS if kind in kinds for fault in faults[kind]], []
        self.counts, self.due = collections.Counter(), []  # `due` has pairs of a time and an action
        self.next_fault = time.monotonic() + 1
        self.change = Process(service.cluster, "group change", [], service.cluster.tmp / "changes.log")
        self.completed_changes = 0

    def step(self):
        """Does what is due. Call it often."""
        now = time.monotonic()
        due, self.due = [one for one in self.due if one[0] <= now], [one for one in self.due if one[0] > now]
        for _, action in due:
            action()
        if now >= self.next_fault and self.faults:
            # Each fault has its turn before any is drawn again, so that a short run has many kinds.
            self.planned = self.planned or self.random.sample(self.faults, len(self.faults))
            name, inject, *arguments = self.planned.pop()
            if inject(*arguments):
                self.counts[name] += 1
            self.next_fault = time.monotonic() + self.random.uniform(0.1, max(1, self.longest_fault_s / 2))

    def heal(self):
        """Ends all faults."""
        while self.due:
            self.due.pop()[1]()
        wait_until(self.heal_links, "the replicas confirm that their links are healed")
        wait_until(self.has_change_ended, "the group change ends")

    def later(self, action):
        """Most faults are short, because the group should serve for much of the time."""
        delay_s = 0.1 * (self.longest_fault_s / 0.1) ** self.random.random()
        self.due.append((time.monotonic() + delay_s, action))

    def victims(self, processes, count, spared=()):
        up = [one for one in processes if one.is_up() and one not in spared]
        return self.random.sample(up, min(count, len(up)))

    def kill(self, processes, count):
        victims = self.victims(processes, count, self.spared)
        for victim in victims:
            victim.expect_alive()
            victim.pause()  # all stop at once, although each takes a while to end
        for victim in victims:
            victim.end()
            self.later(victim.start)
        return victims

    def stop(self, processes, count):
        for victim in (victims := self.victims(processes, count, self.spared)):
            victim.expect_alive()
            victim.end(signal.SIGTERM)
            self.later(victim.start)
        return victims

    def pause(self, processes, count):
        for victim in (victims := self.victims(processes, count)):
            victim.pause()
            self.later(victim.resume)
        return victims

    def partition(self):
        ids = self.random.sample(list(map(str, range(len(self.service.replicas)))), len(self.service.replicas))
        cut = self.random.randint(1, len(ids) // 2)
        return self.set_links("--loss", 1, "--between", f"{','.join(ids[:cut])}:{','.join(ids[cut:])}")

    def degrade_links(self):
        return self.set_links("--loss", 0.05, "--delay-ms", 10, "--jitter-ms", 50)

    def set_links(self, *words):
        self.later(self.heal_links)
        return bool(self.confirmed_by(*words))

    def heal_links(self):
        """A paused replica may miss this, and then keeps its faults until the next time."""
        self.service.expect_alive()
        return self.confirmed_by() | {self.service.byzantine_id} >= set(range(len(self.service.replicas)))

    def confirmed_by(self, *words):
        ids = set(range(len(self.service.replicas)))
        said = self.service.cluster.run("links", *words, "--timeout", 0.5, "--json", expect=None).stdout
        return ids - set(json.loads(said or "{}").get("unconfirmed", ids))

    def change_group(self):
        """The change goes on beside the next faults, and may fail because of them."""
        if not self.has_change_ended():
            return False
        setting = "election_timeout_ms" if self.service.cluster.engine == "raft" else "view_change_timeout_ms"
        timeout_ms = TIMERS[setting] + self.random.randrange(1, 100)
        self.change.words = [
            "group",
            "change",
            "--set",
            f"{setting}={timeout_ms}",
            "--rotate",
            self.random.randrange(len(self.service.replicas)),
        ]
        self.change.start()
        return True

    def has_change_ended(self):
        if self.change.child and self.change.child.poll() is not None and self.change.end() == 0:
            self.completed_changes += 1
        return self.change.child is None
