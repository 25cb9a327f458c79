// Damaged stores, and stores as files: real processes, real LMDB.
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <boost/test/unit_test.hpp>
#include <cstdio>
#include <filesystem>
#include <fstream>

#include "app/admin/process/link_faults.hpp"
#include "core/engine.hpp"
#include "sdk/config/cluster_config.hpp"
#include "sdk/config/cluster_dir.hpp"
#include "store/lmdb/lmdb_check.hpp"
#include "store/lmdb/salvage.hpp"
#include "tests/integration/expectations.hpp"
#include "tests/support/scratch.hpp"

namespace store_test {

namespace {

using namespace breakwater::testing;
namespace fs = std::filesystem;

fs::path data_file(const ClusterRig& rig, int id) { return rig.replica_dir(id) / "store" / "data.mdb"; }

// Runs long enough for several checkpoints, then stops.
void work_and_stop(const ClusterRig& rig, int seed, int commands = 300) {
  rig.start();
  expect_all_answered(rig.run({"replay", rig.trace(seed, commands).string(), "--desks", "4", "--json"}), commands);
  expect_agreement(rig);
  rig.stop();
}

ProcessResult check(const ClusterRig& rig, int id) {
  return rig.run({"store", "check", "--replica", std::to_string(id), "--json"});
}

void flip(const fs::path& file, std::size_t offset) {
  breakwater::Bytes content = content_of_file(file);
  content[offset] ^= 0x01;
  write_to_file(file, content);
}

constexpr std::size_t kIntoValue = 24;

// Searches the store's file for `key`, and returns an offset in its value, outside the checksum. The key's bytes may
// also occur elsewhere, so that the offset hits this value's checksum. That match is skipped: a flip there would also
// make the archive incomplete.
std::size_t place_of(const breakwater::Bytes& file, const breakwater::Bytes& key) {
  // The newest copy is the one that the check complains of; older ones lie in free pages.
  for (auto at = file.begin();; ++at) {
    at = std::search(at, file.end(), key.begin(), key.end());
    BOOST_REQUIRE((at != file.end()));
    const auto offset = static_cast<std::size_t>(at - file.begin()) + key.size() + kIntoValue;
    breakwater::Bytes flipped = file;
    flipped[offset] ^= 0x01;
    const breakwater::FileCheck found = breakwater::check_file(flipped);
    const breakwater::TableCheck& archive = found.content.of(breakwater::Table::archive);
    if (!found.fault && archive.complete && archive.damaged_keys == std::vector<breakwater::Bytes>{key}) return offset;
  }
}

uid_t owner_of(const fs::path& file) {
  struct stat status{};
  BOOST_REQUIRE(::stat(file.c_str(), &status) == 0);
  return status.st_uid;
}

// As on a host, where an administrator works beside the service's user. Returns the owner of the cluster directory.
uid_t give_to_a_service(const ClusterRig& rig) {
  const uid_t owner = ::geteuid() == 0 ? 65534 : ::geteuid();
  if (::geteuid() != 0) std::puts("skipped: working on another user's files, because that needs root");
  fs::permissions(rig.dir().parent_path(), fs::perms::others_exec, fs::perm_options::add);
  BOOST_REQUIRE(::chown(rig.dir().c_str(), owner, static_cast<gid_t>(-1)) == 0);
  for (const auto& entry : fs::recursive_directory_iterator(rig.dir())) {
    BOOST_REQUIRE(::lchown(entry.path().c_str(), owner, static_cast<gid_t>(-1)) == 0);
  }
  return owner;
}

bool mentions(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }

}  // namespace

BOOST_AUTO_TEST_SUITE(stores)

// A restart executes the slots since the last checkpoint again. Under other rules a confirmed booking could vanish, and
// its suite could be sold again.
BOOST_AUTO_TEST_CASE(what_was_booked_stays_booked_when_a_rule_is_changed) {
  const ClusterRig rig;
  rig.start();
  rig.ask({"book", "--as", "operator", "open", "--voyage", "V", "--class", "S", "--suites", "1"});
  rig.ask({"book", "hold", "--voyage", "V", "--class", "S", "--booking", "7", "--ttl", "3600"});
  rig.ask({"book", "confirm", "--booking", "7"});
  rig.stop();
  const std::string as_made = read_file(rig.cluster_file());
  rig.set("max_hold_seconds", "600");
  rig.set("idempotency_window", "60");
  for (const Words& words : {Words{"start", "--detach"}, Words{"audit"}}) {
    const ProcessResult refused = rig.run(words);
    BOOST_TEST(refused.exit_code != 0);
    BOOST_TEST((refused.out + refused.err).contains("idempotency_window = 900, max_hold_seconds = 604800"), refused);
  }
  write_file(rig.cluster_file(), as_made);
  rig.start();
  BOOST_TEST(rig.ask({"book", "show", "--booking", "7"})["result"]["state"] == "confirmed");
  BOOST_TEST(rig.ask({"audit"})["verdict"] == "safe");
}

BOOST_AUTO_TEST_CASE(a_sound_store_passes_the_check_and_a_running_one_is_refused) {
  const ClusterRig rig;
  rig.start();
  const ProcessResult running = check(rig, 1);
  BOOST_TEST(running.exit_code == 2);
  BOOST_TEST(mentions(running.err, "replica 1 runs; stop it first"), running.err);
  rig.stop();
  work_and_stop(rig, 61);
  for (int id = 0; id < ClusterRig::kReplicas; ++id) {
    const ProcessResult checked = check(rig, id);
    BOOST_TEST(checked.exit_code == 0, checked);
    const Json json = checked.json();
    BOOST_TEST(json["sound"] == true);
    BOOST_TEST(json["contents"]["first_slot"] == 1);
    BOOST_TEST(json["contents"]["checkpoint"].get<int>() >= ClusterRig::kCheckpointInterval);
    BOOST_TEST(json["contents"]["certificates_invalid"] == 0);
    BOOST_TEST(json["tables"].size() == breakwater::kTableCount);
  }
  BOOST_TEST(rig.run({"store", "check", "--replica", "9"}).exit_code == 2);
  BOOST_TEST(rig.run({"store"}).exit_code == 2);
}

BOOST_AUTO_TEST_CASE(a_replica_does_not_start_on_a_damaged_store) {
  const ClusterRig rig;
  work_and_stop(rig, 62);
  // Flip a bit of the newer meta page's transaction number.
  // Which check finds the flip depends on whether that number is odd. Both checks name the meta pages.
  const breakwater::Bytes file = content_of_file(data_file(rig, 1));
  const std::uint64_t transaction = breakwater::check_file(file).transaction;
  flip(data_file(rig, 1), transaction % 2 * 4096 + 16 + 24 + 96 + 8);
  const ProcessResult checked = check(rig, 1);
  BOOST_TEST(checked.exit_code == 1, checked);
  BOOST_TEST(checked.json()["sound"] == false);
  const ProcessResult refused = rig.run({"replica", "--id", "1"});
  BOOST_TEST(refused.exit_code == 2);
  BOOST_TEST(mentions(refused.err, "is damaged: the meta pages"), refused.err);
  BOOST_TEST(mentions(refused.err, "must not vote"), refused.err);
  const ProcessResult log = rig.run({"log", "--replica", "1"});
  BOOST_TEST(log.exit_code == 2, log);
  BOOST_TEST(mentions(log.err, "replica-1/store/data.mdb is damaged"), log.err);
  // The others are enough.
  BOOST_TEST(rig.run({"start", "--detach"}).exit_code == 2);  // it reports which replica failed
  expect_all_answered(rig.run({"replay", rig.trace(63, 50).string(), "--desks", "4", "--json"}), 50);
}

void write_at(const fs::path& file, std::size_t offset, breakwater::ByteView bytes) {
  std::fstream out(file, std::ios::in | std::ios::out | std::ios::binary);
  out.seekp(static_cast<std::streamoff>(offset));
  out.write(reinterpret_cast<const char*>(bytes.data()), static_cast<std::streamsize>(bytes.size()));
  BOOST_REQUIRE(out.flush());
}

// After a failed write, opening the file for writing would overwrite the damaged meta page.
BOOST_AUTO_TEST_CASE(a_refused_import_hides_no_damage) {
  const ClusterRig rig;
  work_and_stop(rig, 64);
  const std::string exported = rig.scratch_path("checkpoint.bwc").string();
  BOOST_REQUIRE(rig.run({"store", "export", exported, "--replica", "2"}).exit_code == 0);
  const std::uint64_t transaction = breakwater::check_file(content_of_file(data_file(rig, 1))).transaction;
  const std::uint64_t earlier = transaction % 2;
  write_at(data_file(rig, 1), transaction % 2 * 4096 + 16 + 24 + 96 + 8, breakwater::Writer().u64(earlier).bytes());
  std::ofstream(data_file(rig, 1).parent_path().string() + ".doubtful").close();
  fs::remove(rig.replica_dir(1) / "key");  // with a member's key, the import would not even look at the store
  const ProcessResult refused = rig.run({"store", "import", exported, "--replica", "1"});
  BOOST_TEST((refused.exit_code == 2 && mentions(refused.err, "is damaged")), refused);
  BOOST_TEST(mentions(refused.err, "put it aside"), refused);
  BOOST_TEST(check(rig, 1).exit_code == 1);
}

BOOST_AUTO_TEST_CASE(an_import_by_root_changes_only_what_the_directorys_owner_may_change) {
  const ClusterRig rig;
  work_and_stop(rig, 64);
  const fs::path file = rig.scratch_path("checkpoint.bwc"), foreign = rig.scratch_path("foreign");
  BOOST_REQUIRE(rig.run({"store", "export", file.string(), "--replica", "2"}).exit_code == 0);
  fs::create_directory(foreign);
  fs::permissions(foreign, fs::perms::owner_read | fs::perms::owner_exec);
  fs::remove_all(rig.replica_dir(1));
  fs::create_directory_symlink(foreign, rig.replica_dir(1));
  give_to_a_service(rig);
  const ProcessResult refused = rig.run({"store", "import", file.string(), "--replica", "1"});
  BOOST_TEST((refused.exit_code == 2 && mentions(refused.err, "Permission denied")), refused);
  BOOST_TEST(fs::is_empty(foreign));
  fs::remove_all(rig.replica_dir(0) / "store");  // the checkpoint's file still belongs to the caller alone
  fs::remove(rig.replica_dir(0) / "key");
  BOOST_TEST(rig.run({"store", "import", file.string(), "--replica", "0"}).exit_code == 0);
}

// A store may be damaged after the replica checked it. Commands that read the store must end and report the damage.
BOOST_AUTO_TEST_CASE(damage_below_a_running_replica_ends_no_command_that_reads) {
  const ClusterRig rig;
  rig.start();
  expect_all_answered(rig.run({"replay", rig.trace(64, 400).string(), "--desks", "4", "--json"}), 400);
  expect_agreement(rig);
  const pid_t replica = std::stoi(read_file(rig.replica_dir(3) / "pid"));
  BOOST_REQUIRE(::kill(replica, SIGSTOP) == 0);  // it must not overwrite the damage
  // The key of slot 3 becomes that of slot 2. A scan requires rising keys.
  const std::size_t place = place_of(content_of_file(data_file(rig, 3)), breakwater::Writer().ordered_u64(3).take());
  write_at(data_file(rig, 3), place - kIntoValue - 1, breakwater::Bytes{2});
  const ProcessResult audit = rig.run({"audit", "--json"});
  BOOST_TEST(audit.exit_code == 3, audit);
  const Json report = audit.json();
  BOOST_TEST(report["verdict"] == "indeterminate");
  BOOST_TEST((report["damage"].size() > 0 && report["damage"][0]["replica"] == 3), report["damage"].dump());
  BOOST_TEST(report["accused"].empty());
  const ProcessResult log = rig.run({"log", "--replica", "3"});
  BOOST_TEST(log.exit_code == 2, log);
  BOOST_TEST(mentions(log.err, "replica-3/store"), log);
  BOOST_TEST(::kill(replica, SIGKILL) == 0);
}

// New files take the lowest free descriptors. So with closed standard descriptors, the log could go into the store.
BOOST_AUTO_TEST_CASE(closed_descriptors_do_not_reach_the_store) {
  const ClusterRig rig;
  rig.start();
  rig.kill_replica(1);
  const std::string replica = std::string(BREAKWATER_PROGRAM) + " replica --id 1 --dir '" + rig.dir().string() + "'";
  const Process process({"sh", "-c", "exec " + replica + " <&- >&- 2>&-"});
  BOOST_REQUIRE(wait_until([&] { return rig.status()["replicas"][1]["votes"] == true; }));
  for (const int descriptor : {0, 1, 2}) {
    const fs::path link = "/proc/" + std::to_string(process.pid()) + "/fd/" + std::to_string(descriptor);
    BOOST_TEST(fs::read_symlink(link) == "/dev/null");
  }
}

BOOST_AUTO_TEST_CASE(old_archived_slots_are_given_up_and_the_replica_goes_on) {
  const ClusterRig rig;
  work_and_stop(rig, 64);
  const breakwater::Bytes key = breakwater::Writer().ordered_u64(3).take();
  flip(data_file(rig, 1), place_of(content_of_file(data_file(rig, 1)), key));
  BOOST_TEST(check(rig, 1).exit_code == 1);
  rig.start();
  BOOST_TEST(mentions(read_file(rig.replica_dir(1) / "log"), "slots 1 to 3 were dropped from its archive"));
  expect_all_answered(rig.run({"replay", rig.trace(65, 100).string(), "--desks", "4", "--json"}), 100);
  expect_agreement(rig);
  rig.stop();
  const Json json = check(rig, 1).json();
  BOOST_TEST(json["sound"] == true);
  BOOST_TEST(json["contents"]["first_slot"] == 4);
}

BOOST_AUTO_TEST_CASE(a_snapshot_is_private_and_belongs_to_its_group) {
  const ClusterRig rig;
  work_and_stop(rig, 66);
  const std::string file = rig.scratch_path("checkpoint.bwc").string();
  const uid_t owner = give_to_a_service(rig);
  const Json exported = rig.ask({"store", "export", file, "--replica", "2"});
  BOOST_TEST(exported["certified"] == true);
  BOOST_TEST(owner_of(file) == owner);
  BOOST_TEST((fs::status(file).permissions() == (fs::perms::owner_read | fs::perms::owner_write)));
  BOOST_TEST(rig.run({"store", "export", file, "--replica", "2"}).exit_code == 2);  // never overwritten
  BOOST_TEST(rig.ask({"store", "verify", file})["root"] == exported["root"]);
  BOOST_TEST(rig.run({"store", "import", file, "--replica", "0"}).exit_code == 2);  // it is a member

  // Another cluster refuses the file. This cluster refuses it too if it is damaged.
  const ClusterRig other_cluster;
  const ProcessResult foreign = other_cluster.run({"store", "import", file, "--replica", "0"});
  BOOST_TEST(foreign.exit_code == 2);
  BOOST_TEST(mentions(foreign.err, "it belongs to cluster"), foreign.err);
  const std::string damaged = rig.scratch_path("damaged.bwc").string();
  fs::copy_file(file, damaged);
  flip(damaged, 200);
  BOOST_TEST(mentions(rig.run({"store", "verify", damaged}).err, "its checksum does not hold"));
}

BOOST_AUTO_TEST_CASE(a_replica_that_lost_its_store_cannot_return_by_an_import) {
  const ClusterRig rig;
  work_and_stop(rig, 67);
  const std::string file = rig.scratch_path("checkpoint.bwc").string();
  BOOST_TEST(rig.run({"store", "export", file, "--replica", "1"}).exit_code == 0);
  work_and_stop(rig, 68, 200);  // the group goes on
  fs::remove_all(rig.replica_dir(1) / "store");
  const ProcessResult refused = rig.run({"store", "import", file, "--replica", "1"});
  BOOST_TEST((refused.exit_code == 2 && mentions(refused.err, "group change --replace 1")), refused);
  BOOST_TEST(!fs::exists(data_file(rig, 1)));

  // It does not help to hide the key from the import.
  fs::rename(rig.replica_dir(1) / "key", rig.scratch_path("key"));
  rig.ask({"store", "import", file, "--replica", "1"});
  fs::rename(rig.scratch_path("key"), rig.replica_dir(1) / "key");
  const ProcessResult started = rig.run({"replica", "--id", "1"});
  BOOST_TEST((started.exit_code == 2 && mentions(started.err, "must not vote again")), started);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace store_test
