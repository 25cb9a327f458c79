"""A file with a public key that is no point of the curve's prime-order subgroup is refused."""

import re

from admin.reconfig.operators import copy_without_replicas
from rig import ClusterTest

# The neutral element, a number that encodes no point, and a point outside the subgroup.
INVALID = [f"{y:02x}" + "00" * 31 for y in (1, 2, 3)]


class PublicKeys(ClusterTest):
    def expect_refusals(self, file, *command, **how):
        text = file.read_text()
        keys = re.findall(r'key (?:= ")?([0-9a-f]{64})', text)
        self.assertGreaterEqual(len(keys), 2)
        for number, key in enumerate(keys[:2] + keys[-2:]):
            file.write_text(text.replace(key, INVALID[number % 3]))
            (line,) = self.cluster.run(*command, expect=2, **how).stderr.splitlines()
            self.assertRegex(line, f"{file.name}.* not a valid Ed25519 public key; ")
        file.write_text(text)

    def test_each_file_that_brings_keys_is_checked(self):
        cluster = self.cluster
        cluster.launch()
        other, client, member = copy_without_replicas(cluster, "other"), cluster.tmp / "client", cluster.tmp / "member"
        self.expect_refusals(other / "cluster.toml", "status", dir=other)
        cluster.run("client", "request", "night", client, dir=other)
        self.expect_refusals(client, "client", "add", "night", "--role", "desk", "--request", client)
        cluster.run("client", "add", "night", "--role", "desk", "--request", client)
        self.expect_refusals(client, "client", "rotate", "night", "--request", client)
        cluster.run("group", "request", member, "--id", 4, "--host", f"127.0.0.1:{cluster.first_port + 20}", dir=other)
        self.expect_refusals(member, "group", "change", "--request", member)
