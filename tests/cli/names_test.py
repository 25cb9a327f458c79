"""A directory or a host on the command line means what it means to the system, or is refused."""

from rig import ClusterTest
from rig.refusal import expect_refusal


class Names(ClusterTest):
    def test_dots_after_a_link_leave_the_links_target(self):
        self.cluster.init()
        tmp = self.cluster.tmp
        for name in ("release", "app"):
            (tmp / name).mkdir()
        (tmp / "app/current").symlink_to(tmp / "release")
        kept = self.cluster.ask("init", "--if-missing", dir=f"{tmp}/app/current/.././cluster")
        self.assertEqual(kept["dir"], str(self.cluster.dir.resolve()))
        expect_refusal(self.cluster.run("init", dir=f"{tmp}/app/missing/../cluster", expect=None), "missing")
        self.assertEqual([path.name for path in (tmp / "app").iterdir()], ["current"])

    def test_a_number_is_no_host(self):
        for host in ("1", "7400", "4:7400", "127.1", "010.0.0.1", "0x7f000001", "10.0.0.256"):
            with self.subTest(host):
                expect_refusal(self.cluster.run("init", "--hosts", host, expect=None), "is no host")
        self.cluster.launch()
        for words in (("--add", 1), ("--move", "1=7500")):
            expect_refusal(self.cluster.run("group", "change", *words, expect=None), "is no host")
        self.cluster.change("--add", "1st.invalid:7400", "--dry-run")
