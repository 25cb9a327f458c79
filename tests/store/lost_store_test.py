"""A replica refuses to start if its store is lost, is an old copy, or belongs to another engine."""

import re
import shutil

from rig import FREQUENT_CHECKPOINTS, ClusterTest, for_each_engine, wait_until
from rig.groups import followers
from rig.replay import Replay, executed, reserve_many


def refusal(cluster, number):
    """Returns why a replica refuses to run. Its log goes to stderr too, and the reason comes last."""
    refused = cluster.run("replica", "--id", number, expect=2)
    assert refused.stdout == "", refused
    return refused.stderr.splitlines()[-1]


@for_each_engine
class LostStore(ClusterTest):
    def test_the_group_goes_on_without_a_replica_that_lost_its_store(self):
        cluster = self.cluster
        cluster.launch()
        lost = followers(cluster)[0]
        cluster.kill(lost)
        shutil.rmtree(cluster.replica_dir(lost) / "store")
        replay = Replay(cluster, 7, 100, "--desks", 3)
        self.assertRegex(
            refusal(cluster, lost),
            f"replica-{lost}/store is missing or empty.*breakwater group change --replace {lost}",
        )
        self.assertIn(
            f"replica {lost} ended", cluster.run("start", "--detach", expect=2).stderr
        )  # although a quorum answers
        replay.expect_all_answered()
        if self.engine == "pbft":  # only the lost store could show what that replica decided
            report = cluster.ask("audit", expect=3)
            self.assertEqual((report["verdict"], report["missing_stores"]), ("indeterminate", [lost]))

    def edit_engine(self, engine):
        """Edits the file as a person would: changes the engine's name, and removes the settings of one engine."""
        self.cluster.set(engine=f'"{engine}"')
        file = self.cluster.dir / "cluster.toml"
        file.write_text(
            re.sub(
                r"(?m)^(view_change_|primary_term_ms|verify_threads|election_timeout_ms|heartbeat_ms).*\n",
                "",
                file.read_text(),
            )
        )

    def test_the_store_of_another_engine_is_refused(self):
        cluster = self.cluster
        cluster.launch("--replicas", 4)
        cluster.wait_for_agreement()
        cluster.stop()
        self.edit_engine({"pbft": "raft", "raft": "pbft"}[self.engine])
        self.assertIn(f"set back in cluster.toml: engine = {self.engine}", refusal(cluster, 1))
        self.edit_engine(self.engine)
        cluster.start()
        cluster.wait_for_agreement()


class OldCopy(ClusterTest):
    def test_an_old_copy_of_a_store_is_found(self):
        cluster, store = self.cluster, self.cluster.replica_dir(2) / "store"
        cluster.launch(settings=FREQUENT_CHECKPOINTS)
        cluster.stop()
        copy = shutil.copytree(store, cluster.tmp / "copy")
        cluster.start()
        reserve_many(cluster, 20, "--desks", 1)
        wait_until(lambda: executed(cluster, 2) >= 21, "replica 2 has later slots than its copy")
        cluster.kill(2)
        shutil.rmtree(store)
        copy.rename(store)
        audit = cluster.ask("audit", expect=None)
        self.assertEqual(audit["verdict"], "safe")
        self.assertLess(audit["to"], audit["slots"])  # the verdict covers only the slots that the copy holds
        self.assertRegex(refusal(cluster, 2), "is an old copy.*breakwater group change --replace 2")
