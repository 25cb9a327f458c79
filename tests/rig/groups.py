"""Who leads a group, who lies in it, and whether its replicas hold one history, under either engine."""

import json

from rig import run_program, wait_until
from rig.replay import expect_certified, slots_of


def with_role(cluster, *roles):
    """Waits until a replica has one of the roles. Returns the ids of all that have."""
    return wait_until(
        lambda: [number for number, replica in cluster.replicas().items() if replica.get("role") in roles],
        f"a replica is {' or '.join(roles)}",
    )


def leader(cluster):
    return with_role(cluster, "primary", "leader")[0]


def followers(cluster):
    return with_role(cluster, "backup", "follower")


def expect_one_history(cluster):
    """Raft signs nothing, so there the logs must be equal up to the end of the shorter one."""
    cluster.wait_for_agreement()
    if cluster.engine == "pbft":
        expect_certified(cluster)
        return
    first, *others = (slots_of(cluster, number) for number in cluster.replicas())
    for other in others:
        common = min(len(first), len(other))
        assert common > 0 and first[:common] == other[:common], (first, other)


def expect_liars(cluster, strategies):
    """Expects that exactly these replicas lie. `strategies` has the strategy of each by its id."""
    lying = {number: replica["byzantine"] for number, replica in cluster.replicas().items() if replica.get("byzantine")}
    assert lying == strategies, lying


def strategies_of(engine):
    listed = json.loads(run_program("fault", "list", "--json").stdout)["strategies"]
    return {strategy["name"] for strategy in listed if engine in strategy["engines"]}
