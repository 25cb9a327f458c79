// The archive shrinks to keep its bound in bytes, and to leave space for the journal when the disk is nearly full.
#include "replica/archive_quota.hpp"

#include <boost/test/unit_test.hpp>

#include "store/layout.hpp"
#include "store/memory_disk.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::archive_quota_test {
namespace {

struct Rig {
  explicit Rig(std::uint64_t max_bytes) : quota(store, max_bytes) { BOOST_REQUIRE(store.claim()); }
  // Archives slots `first` to `last`, a kilobyte each. The last saved checkpoint does not move.
  void archive(std::uint64_t first, std::uint64_t last) {
    for (std::uint64_t n = first; n <= last; ++n) {
      std::vector<Record> records{{Table::archive, sequence_key(SequenceNumber(n)), Bytes(1000, 1)}};
      const auto expired = quota.reclaim_space(records).value();
      records.insert(records.end(), expired.begin(), expired.end());
      BOOST_REQUIRE(store.commit(records));
    }
  }
  void save_checkpoint(std::uint64_t n) {
    BOOST_REQUIRE(store.commit(std::vector<Record>{{Table::meta, to_bytes("checkpoint"), Writer().u64(n).take()}}));
  }
  std::vector<std::uint64_t> kept() const {
    std::vector<std::uint64_t> slots;
    BOOST_REQUIRE(store.scan_keys(Table::archive, [&](ByteView key) {
      slots.push_back(sequence_of_key(key)->value);
      return true;
    }));
    return slots;
  }
  MemoryDisk disk;
  Store store = Store::open(disk, {Digest{}, ReplicaId(0)}).value();
  ArchiveQuota quota;
};

BOOST_AUTO_TEST_SUITE(archive_quota)

BOOST_AUTO_TEST_CASE(the_oldest_slots_go_first_and_the_bound_holds) {
  Rig rig(200'000);
  rig.save_checkpoint(10'000);
  rig.archive(1, 2000);
  const auto kept = rig.kept();
  BOOST_TEST(kept.back() == 2000u);
  BOOST_TEST(kept.size() == kept.back() - kept.front() + 1);  // without a gap
  BOOST_TEST(rig.store.bytes_in(Table::archive) < 400'000u);
}

// A late replica asks for slots until it is so far behind that it fetches the state.
BOOST_AUTO_TEST_CASE(what_a_restart_or_a_late_replica_needs_stays) {
  Rig rig(100'000);
  rig.save_checkpoint(2500);
  rig.archive(1, 3000);
  BOOST_TEST(rig.kept().front() == 2500u - 2048u);
  BOOST_TEST(rig.kept().back() == 3000u);
}

BOOST_AUTO_TEST_CASE(without_a_bound_nothing_goes) {
  Rig rig(0);
  rig.save_checkpoint(10'000);
  rig.archive(1, 300);
  BOOST_TEST(rig.kept().size() == 300u);
}

BOOST_AUTO_TEST_CASE(it_frees_space_on_a_nearly_full_disk) {
  Rig rig(1'000'000'000);
  rig.save_checkpoint(10'000);
  rig.archive(1, 500);
  BOOST_TEST(rig.kept().size() == 500u);
  rig.disk.set_low_on_space(true);
  rig.archive(501, 1500);
  BOOST_TEST(rig.kept().size() < 300u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::archive_quota_test
