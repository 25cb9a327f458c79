"""A fault that may fail beside other faults must work alone, or a torture run would pass without it."""

from history.faults import FaultInjector
from history.service import Service
from rig import ClusterTest, for_each_engine


@for_each_engine
class Faults(ClusterTest):
    def test_a_group_change_completes(self):
        service = Service(self.cluster)
        service.start_replicas()
        injector = FaultInjector(service, seed=1, kinds=["changes"], longest_fault_s=1)
        injector.change_group()
        injector.heal()
        self.assertEqual(injector.completed_changes, 1, injector.change.log.read_text())
