"""The recipes of docs/operate/, on hosts whose links delay and lose packets. The group has the default timers."""

from deploy.package.debian import make_package
from rig import SEED, ClusterTest
from rig.host_machines import Machines
from rig.host_network import needs_own_network
from system.package_recipes import PACKAGE_RECIPES
from system.recipes import RECIPES, lost_disk, run_recipes

PARTS = 3


@needs_own_network
class OnNetworkNamespaces(ClusterTest):
    def test_a_lost_disk(self):
        with Machines(self.cluster) as machines:
            run_recipes(machines, [lost_disk])


class OnNetworkNamespacesUnderRaft(OnNetworkNamespaces):
    engine = "raft"


@needs_own_network
class OnBootedHosts(ClusterTest):
    """BREAKWATER_SEED chooses the engine and a part of the recipes. Any 2 * PARTS seeds in a row try everything."""

    engine = ("pbft", "raft")[SEED % 2]

    def test_a_part_of_the_recipes(self):
        with Machines(self.cluster, make_package(self.cluster.tmp / "package")) as machines:
            run_recipes(machines, (PACKAGE_RECIPES + RECIPES)[SEED // 2 % PARTS :: PARTS])
