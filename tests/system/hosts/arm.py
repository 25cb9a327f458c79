"""The program for 64-bit Arm, under qemu-user, beside the one for this machine. `scripts/test --full arm` runs it.

The emulator runs Arm's instructions, but with this machine's stronger order of memory accesses.
"""

import os
import shlex
import subprocess

from rig import FREQUENT_CHECKPOINTS, LONG_TIMERS, PROGRAM, ROOT, TIMEOUT_S, ClusterTest, for_each_engine, wait_until


def emulated_program(directory):
    """Returns a script that starts the program for Arm."""
    qemu = ["qemu-aarch64", "-L", ROOT / "build/tools/arm64", ROOT / "build/arm64/breakwater"]
    script = directory / "arm"
    script.write_text(f'#!/bin/sh\nBREAKWATER_LAUNCHER="$0" exec {shlex.join(map(str, qemu))} "$@"\n')
    script.chmod(0o755)
    return script


class Simulator(ClusterTest):
    def test_a_seed_gives_the_same_run(self):
        arm = emulated_program(self.cluster.tmp)
        few_seeds = {"BREAKWATER_SEEDS": "16", **os.environ}  # the emulator is some forty times slower
        subprocess.run([ROOT / "tests/lab/sim/determinism.py", PROGRAM, arm], check=True, env=few_seeds)


@for_each_engine
class MixedGroup(ClusterTest):
    def start(self, arm, on_arm):
        numbers = range(len(list(self.cluster.dir.glob("replica-*"))))
        for number in numbers:
            self.cluster.begin_replica(number, program=arm if number in on_arm else PROGRAM)
        self.cluster.run("status", "--wait", "--timeout", TIMEOUT_S)
        self.cluster.wait_for_votes(*numbers)

    def test_it_agrees_and_each_processor_reads_the_stores_of_the_other(self):
        arm = emulated_program(self.cluster.tmp)
        self.cluster.init(timers=LONG_TIMERS, settings=FREQUENT_CHECKPOINTS)
        self.start(arm, on_arm=(0, 2))
        self.cluster.open("V", "C", 5000)
        self.load.start()
        wait_until(lambda: all(r.get("stable_checkpoint") for r in self.cluster.replicas().values()), "a checkpoint")
        self.load.stop()
        self.cluster.wait_for_agreement()
        self.cluster.stop()

        self.start(arm, on_arm=(1, 3))
        self.assertEqual(self.cluster.reserve("from-arm", program=arm)["result"]["booking"], "from-arm")
        self.load.start()
        self.load.expect_sound()
        self.cluster.expect_safe(program=arm)
