"""Test cases that ask `breakwater doctor`."""

import json

from gateway.alerts import Alerts
from rig import ClusterTest, Gateway, wait_until

EXIT_CODES = {"healthy": 0, "degraded": 1, "stuck": 3, "cannot_tell": 3}


class DoctorTest(ClusterTest):
    def watch_alerts(self):
        self.alerts = Alerts(self.cluster, Gateway(self.cluster))

    def expect(self, verdict, *causes, dir=None, where=lambda said: True):
        """A cause is (word, replica). Nothing else may be found, but for a disk that this machine makes slow."""
        said = {}

        def agrees():
            timeout = 1 if EXIT_CODES[verdict] == 3 else 2  # it waits that long for a group that does not answer
            doctor = self.cluster.run("doctor", "--json", "--timeout", timeout, dir=dir, expect=None)
            said.update(json.loads(doctor.stdout))
            self.assertEqual(doctor.returncode, EXIT_CODES[said["verdict"]])
            found = {(finding["cause"], finding["replica"]) for finding in said["findings"]}
            others = {cause for cause, _ in found - set(causes)}
            return said["verdict"] == verdict and found >= set(causes) and others <= {"slow_disk"} and where(said)

        try:
            wait_until(agrees, f"{verdict} {causes}")
        except AssertionError as failure:
            self.fail(f"{failure}; it says {said}")
        return said
