// A separate process checks a store before it is trusted.
#include "replica/repair/store_guard.hpp"

#include <pthread.h>
#include <signal.h>
#include <sys/resource.h>

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "store/lmdb/blank_store.hpp"
#include "store/lmdb/lmdb_disk.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::store_guard_test {
namespace {

using testing::Scratch;

const StoreIdentity kOurs{Digest{{1}}, ReplicaId(2)};
constexpr std::uint64_t kSlots = 12, kCheckpoint = 8;

bool mentions(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }

// A store with slots 1 to kSlots and a checkpoint among them.
void fill(Disk& disk) {
  Store store = Store::open(disk, kOurs).value();
  BOOST_REQUIRE(store.claim().has_value());
  std::vector<Record> records{{Table::meta, to_bytes("checkpoint"), Writer().u64(kCheckpoint).take()},
                              {Table::journal, to_bytes("V"), to_bytes("view")}};
  for (std::uint64_t n = 1; n <= kSlots; ++n) {
    records.push_back({Table::archive, sequence_key(SequenceNumber(n)), to_bytes("slot " + std::to_string(n))});
  }
  BOOST_REQUIRE(store.commit(records).has_value());
}

BOOST_AUTO_TEST_SUITE(store_guard)

BOOST_AUTO_TEST_CASE(a_blank_store_is_sound_and_is_claimed_once_by_its_replica) {
  Scratch scratch;
  BOOST_REQUIRE(create_blank_store(scratch.path(), kOurs.replica).has_value());
  BOOST_TEST(inspect_store(scratch.path()).value().check.sound());
  {
    const auto disk = LmdbDisk::open(scratch.path(), OpenMode::read_write).value();
    BOOST_TEST(!Store::open(*disk, {kOurs.cluster, ReplicaId(3)}).has_value());
    BOOST_TEST(Store::open(*disk, kOurs).value().was_blank());
    fill(*disk);
    BOOST_TEST(!Store::open(*disk, kOurs).value().was_blank());
    BOOST_TEST(!Store::open(*disk, {Digest{{9}}, kOurs.replica}).has_value());
  }
  BOOST_TEST(inspect_store(scratch.path()).value().check.sound());
}

BOOST_AUTO_TEST_CASE(a_sound_or_missing_store_passes) {
  Scratch scratch;
  BOOST_TEST(!inspect_store(scratch.path() / "none").value().exists);
  BOOST_TEST(!inspect_store(scratch.path()).value().exists);
  testing::write_to_file(scratch.path() / "data.mdb", {});
  BOOST_TEST(!inspect_store(scratch.path()).value().exists);
  fill(*LmdbDisk::open(scratch.path(), OpenMode::read_write).value());
  const Inspection verdict = inspect_store(scratch.path()).value();
  BOOST_TEST(verdict.exists);
  BOOST_TEST(verdict.check.sound());
  BOOST_TEST(verdict.check.content.of(Table::archive).records == kSlots);
}

BOOST_AUTO_TEST_CASE(damage_is_a_verdict) {
  Scratch scratch;
  fill(*LmdbDisk::open(scratch.path(), OpenMode::read_write).value());
  Bytes file = testing::content_of_file(scratch.path() / "data.mdb");
  file[4096 + 20] ^= 1;
  testing::write_to_file(scratch.path() / "data.mdb", file);
  const Inspection verdict = inspect_store(scratch.path()).value();
  BOOST_TEST(!verdict.check.sound());
  BOOST_TEST(mentions(verdict.check.problems().front(), "page 1"), verdict.check.problems().front());
}

// Each child raises the signal itself, as soon as it exists.
BOOST_AUTO_TEST_CASE(a_child_that_dies_is_damage_and_harms_nobody) {
  static bool children_die = false;
  const auto in_child = [] {
    if (!children_die) return;
    const rlimit no_core{0, 0};
    ::setrlimit(RLIMIT_CORE, &no_core);
    ::signal(SIGBUS, SIG_DFL);
    ::raise(SIGBUS);
  };
  BOOST_REQUIRE(::pthread_atfork(nullptr, nullptr, in_child) == 0);
  Scratch scratch;
  fill(*LmdbDisk::open(scratch.path(), OpenMode::read_write).value());
  BOOST_TEST(try_reading(scratch.path()).has_value());
  children_die = true;
  const auto verdict = inspect_store(scratch.path());
  const auto read = try_reading(scratch.path());
  children_die = false;
  BOOST_TEST(mentions(verdict.value().check.fault.value_or(""), "died of signal"));
  BOOST_REQUIRE(!read);
  BOOST_TEST(mentions(read.error().message, "is damaged: the process that read it died of signal"));
}

BOOST_AUTO_TEST_CASE(a_store_in_use_is_not_read) {
  Scratch scratch;
  const auto disk = LmdbDisk::open(scratch.path(), OpenMode::read_write).value();
  const auto verdict = inspect_store(scratch.path());
  BOOST_REQUIRE(!verdict.has_value());
  BOOST_TEST(mentions(verdict.error().message, "is in use by another process"), verdict.error().message);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::store_guard_test
