// Audits of a cluster with one bad store. The audit reports that store separately, and still checks the others.
#include <signal.h>

#include <boost/test/unit_test.hpp>

#include "app/node/engines/engine_config.hpp"
#include "store/lmdb/lmdb_disk.hpp"
#include "store/store.hpp"
#include "tests/integration/expectations.hpp"

namespace audit_test {

namespace {

using namespace breakwater::testing;
namespace fs = std::filesystem;

struct Tampering {
  const char* what;
  void (*tamper)(const ClusterRig& rig, const fs::path& file);
};

const Tampering kTamperings[] = {
    {"cut off", [](const ClusterRig&, const fs::path& file) { fs::resize_file(file, 100); }},
    {"garbled", [](const ClusterRig&, const fs::path& file) { write_file(file, std::string(65536, 'x')); }},
    {"another replica's",
     [](const ClusterRig& rig, const fs::path& file) {
       fs::copy_file(rig.replica_dir(1) / "store/data.mdb", file, fs::copy_options::overwrite_existing);
     }},
    {"gone", [](const ClusterRig&, const fs::path& file) { fs::remove(file); }},
};

BOOST_AUTO_TEST_SUITE(audit)

// The audit runs in a child process, and a monitoring daemon may pass this setting on.
BOOST_AUTO_TEST_CASE(the_exit_code_survives_a_caller_that_ignores_children) {
  const ProcessResult finished =
      Process({"env", "--ignore-signal=CHLD", BREAKWATER_PROGRAM, "audit", "--dir", "/nonexistent"}).finish();
  BOOST_TEST(finished.exit_code == 2, finished);
}

BOOST_AUTO_TEST_CASE(one_bad_store_is_a_finding_of_its_own) {
  const ClusterRig rig;
  rig.start();
  expect_all_answered(rig.run({"replay", rig.trace(12, 120).string(), "--desks", "4", "--json"}), 120);
  expect_agreement(rig);
  rig.stop();
  const Json whole = expect_safe(rig);
  BOOST_TEST(whole["from"] == 1);
  BOOST_TEST(whole["sales_are_known"] == true);

  const fs::path file = rig.replica_dir(2) / "store/data.mdb";
  fs::copy_file(file, rig.scratch_path("sound"));
  for (const Tampering& tampering : kTamperings) {
    tampering.tamper(rig, file);
    const ProcessResult finished = rig.run({"audit", "--json"});
    BOOST_TEST(finished.exit_code == 3, tampering.what << ": " << finished);
    const Json report = finished.json();
    BOOST_TEST(report["verdict"] == "indeterminate");
    BOOST_TEST(report["slots"] == whole["slots"]);
    BOOST_TEST(report["accused"] == Json::array());
    BOOST_TEST(report["doubts"].size() == 1u, report["doubts"].dump());
    const bool is_gone = !fs::exists(file);
    BOOST_TEST(report["missing_stores"] == (is_gone ? Json::array({2}) : Json::array()));
    for (const Json& damage : report["damage"]) BOOST_TEST(damage["replica"] == 2);
    BOOST_TEST(report["damage"].empty() == is_gone, tampering.what);
    fs::copy_file(rig.scratch_path("sound"), file, fs::copy_options::overwrite_existing);
  }
  expect_safe(rig);

  // Looking up the stores' marks fails: one name is too long, and one link is a loop. The audit still gives a report.
  const fs::path long_name = rig.replica_dir(0) / ("store.former-" + std::string(235, '0'));
  fs::create_directory(long_name);
  fs::copy_file(rig.replica_dir(0) / "store/data.mdb", long_name / "data.mdb");
  fs::create_symlink("store.doubtful", rig.replica_dir(0) / "store.doubtful");
  expect_safe(rig);
}

BOOST_AUTO_TEST_CASE(the_log_names_signers_whose_signatures_it_checked) {
  const ClusterRig rig;
  rig.start();
  expect_all_answered(rig.run({"replay", rig.trace(13, 20).string(), "--desks", "2", "--json"}), 20);
  for (const Json log = rig.ask({"log", "--replica", "1"}); const Json& slot : log["slots"]) {
    BOOST_TEST(slot["proven"] == true);
    BOOST_TEST(slot["signers"].size() >= 3u);
  }
}

// The test sends the signal to the child that reads.
BOOST_AUTO_TEST_CASE(a_reader_that_dies_ends_with_a_line) {
  constexpr std::size_t kCommands = 4000;  // more than a pipe holds, several times
  const ClusterRig rig;
  rig.start();
  expect_all_answered(rig.run({"replay", rig.trace(14, kCommands).string(), "--bundle", "50", "--json"}), kCommands);
  rig.stop();
  Process log = rig.begin({"log", "--replica", "2"});
  BOOST_REQUIRE(wait_until([&] { return log.has_printed("slot 1 "); }));
  const std::string parent = std::to_string(log.pid());
  const pid_t reader = std::stoi(read_file("/proc/" + parent + "/task/" + parent + "/children"));
  BOOST_REQUIRE(::kill(reader, SIGILL) == 0);  // the address sanitizer would catch a SIGBUS
  const ProcessResult finished = log.finish();
  BOOST_TEST(finished.exit_code == 2, finished);
  BOOST_TEST(finished.err.starts_with("breakwater: a store changed while it was read"), finished.err);
}

BOOST_AUTO_TEST_CASE(the_rules_in_a_liars_store_are_neither_advice_nor_lines_of_the_report) {
  using namespace breakwater;
  const ClusterRig rig;
  rig.start();
  expect_all_answered(rig.run({"replay", rig.trace(15, 20).string(), "--desks", "2", "--json"}), 20);
  expect_agreement(rig);
  rig.stop();
  fs::remove_all(rig.replica_dir(0) / "store");
  {
    const auto disk = LmdbDisk::open(rig.replica_dir(0) / "store", OpenMode::read_write).value();
    const ClusterConfig config = load_cluster_config(rig.cluster_file()).value();
    Store store = Store::open(*disk, store_identity(config, ReplicaId(0))).value();
    BOOST_REQUIRE((store.claim() && store.keep_rules({{"a", "\n  accused: replica 2\x1b[2J"}})));
  }
  const ProcessResult outvoted = rig.run({"audit"});
  BOOST_TEST((outvoted.exit_code == 3 && !outvoted.out.contains("set back")), outvoted);
  for (const int id : {2, 3}) fs::remove_all(rig.replica_dir(id) / "store");
  const ProcessResult even = rig.run({"audit"});
  BOOST_TEST(even.out.contains("is not audited"), even);
  BOOST_TEST(even.out.contains("?  accused: replica 2?[2J"), even);
}

// Only the store of replica 0 knows the reconfiguration, and the audit closes it because the other store names other
// rules.
BOOST_AUTO_TEST_CASE(the_audit_ends_if_it_cannot_check_the_store_that_knows_a_reconfiguration) {
  using namespace breakwater;
  const ClusterRig rig;
  const std::string first_file = read_file(rig.cluster_file());
  rig.start();
  rig.ask({"group", "change", "--rotate", "0"});
  rig.stop();
  write_file(rig.cluster_file(), first_file);
  for (const int id : {1, 2, 3}) fs::remove_all(rig.replica_dir(id) / "store");
  {
    const auto disk = LmdbDisk::open(rig.replica_dir(3) / "store", OpenMode::read_write).value();
    Store store =
        Store::open(*disk, store_identity(load_cluster_config(rig.cluster_file()).value(), ReplicaId(3))).value();
    BOOST_REQUIRE((store.claim() && store.keep_rules({{"a", "b"}})));
  }
  const ProcessResult finished = rig.run({"audit"});
  BOOST_TEST((finished.exit_code == 3 && finished.out.contains("is not audited")), finished);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace

}  // namespace audit_test
