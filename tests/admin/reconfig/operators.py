"""Other machines of a group, and changes that need two operators."""

import shutil


def copy_without_replicas(cluster, name):
    """Returns the directory of another machine, which has the present cluster.toml and the keys of all clients."""
    return shutil.copytree(cluster.dir, cluster.tmp / name, ignore=shutil.ignore_patterns("replica-*"))


def copy_with_keys_of(cluster, name, *clients):
    """Returns the directory of another machine, with the present cluster.toml and only these clients' keys."""
    machine = cluster.tmp / name
    machine.mkdir()
    shutil.copy(cluster.dir / "cluster.toml", machine)
    for client in clients:
        shutil.copytree(cluster.dir / "clients" / client, machine / "clients" / client)
    return machine


def launch_with_two_operators(cluster, *init):
    """Every change then needs `operator` and `second`."""
    cluster.launch(*init)
    cluster.ask("client", "add", "second", "--role", "operator")
    cluster.change("--set", "operators_needed=2")


def propose(cluster, *words):
    """Runs `breakwater group WORDS` as the first of two operators. Returns the name of the proposal."""
    said = cluster.ask("group", *words, "--as", "operator", expect=1)["reason"].split()
    return said[said.index("approve") + 1]
