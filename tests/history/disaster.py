"""Loses a majority of the replicas with their disks, and restores the group from the others."""

import shutil

from rig import wait_until


def strike(service, random):
    """Call it under load, while all processes are up. Returns the ids of the survivors.

    First it stops as many replicas as the group tolerates. Each later decision then needs the votes of the survivors,
    so the callers must find every answer again.
    """
    cluster, count = service.cluster, len(service.replicas)
    ids = sorted(random.sample(range(count), count), key=lambda number: number != service.byzantine_id)
    lost_first = ids[: (count - 1) // (2 if cluster.engine == "raft" else 3)]
    survivors = ids[-max(1, (count - 1) // 2) :]
    for number in lost_first:
        service.replicas[number].end()
    slot = cluster.open("disaster", "A", 1)["sequence"]
    wait_until(
        lambda: all(cluster.replicas()[number].get("executed", 0) >= slot for number in survivors),
        "the survivors have what was decided without them",
    )
    running = [process for process in service.processes if process.is_up()]
    for process in running:
        process.pause()
    for process in running:
        process.end()
    for number in set(ids) - set(survivors):
        shutil.rmtree(cluster.replica_dir(number))
    # One vote cannot prove a checkpoint, and the plan cannot know that these survivors have every slot.
    cluster.restore(list(map(cluster.export, survivors)), flags=["--trust-state"], accepts_losses=True)
    for process in service.processes:
        process.start()
    return sorted(survivors)
