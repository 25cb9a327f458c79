"""What root creates in a user's cluster directory belongs to that user."""

import os
import unittest

from rig import ClusterTest, Gateway

USER = 54321


@unittest.skipUnless(os.geteuid() == 0, "only root can give files away")
class Owner(ClusterTest):
    def test_no_command_leaves_a_file_of_root(self):
        cluster, outside = self.cluster, self.cluster.tmp / "outside"
        cluster.tmp.chmod(0o755)  # some commands act as the owner
        for directory in cluster.dir, outside:
            directory.mkdir()
            os.chown(directory, USER, USER)
        cluster.launch(settings={"checkpoint_interval": 4})
        Gateway(cluster)
        for number in range(6):
            cluster.reserve(number)
        cluster.run("book", "--receipt", cluster.dir / "receipt", "show", "--booking", 1)
        cluster.run("changes", "--to", f"sqlite:{cluster.dir}/books.db")
        cluster.run("changes", "--to", f"sqlite:{outside}/books.db")
        cluster.run("client", "add", "site", "--role", "desk")
        cluster.change("--rotate", 1)
        cluster.run("store", "copy", "--id", 0, cluster.dir / "copies")

        self.assertEqual([file for file in cluster.dir.rglob("*") if file.lstat().st_uid != USER], [])
        self.assertEqual((outside / "books.db").stat().st_uid, 0)

    def test_root_gives_away_nothing_that_a_link_leads_to(self):
        cluster, of_root = self.cluster, self.cluster.tmp / "of-root"
        for directory in cluster.dir, of_root:
            directory.mkdir()
        os.chown(cluster.dir, USER, USER)
        cluster.launch()
        (cluster.dir / "followers").symlink_to(of_root)
        cluster.run("changes")
        self.assertEqual({file.lstat().st_uid for file in [of_root, *of_root.rglob("*")]}, {0})
