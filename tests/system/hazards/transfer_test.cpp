// Donors of state that lie, are old, or say nothing (hazard 17).
#include <boost/test/unit_test.hpp>

#include "replica/leaf_keys.hpp"
#include "tests/support/assertions.hpp"
#include "tests/system/hazards/fixture.hpp"

using namespace breakwater;
using namespace breakwater::hazards;

BOOST_AUTO_TEST_SUITE(transfer)

// Replica `away` misses several log windows and comes back. That is more than peers send at once from their archives.
static void miss_a_window(Fixture& fixture, std::uint32_t away) {
  fixture.open(250);
  fixture.host(away).crash();
  for (std::uint32_t i = 0; i < 150; ++i) {
    fixture.reserve(1 + i % 16, 100 + i);
    BOOST_REQUIRE(fixture.answered());
  }
  fixture.host(away).restart();
}

// True if the replica executed every slot. Checks its archive after one more booking: skipped slots are missing there.
static bool has_all_slots(Fixture& fixture, std::uint32_t id) {
  const std::size_t before = fixture.archive(id).size();
  fixture.reserve(1, 900 + id);
  BOOST_REQUIRE(fixture.run_until([&] { return fixture.archive(id).size() > before; }, 10'000));
  const auto archive = fixture.archive(id);
  return archive.back().commits.statement.sequence.value == archive.size();
}

BOOST_AUTO_TEST_CASE(a_window_missed_is_fetched_and_not_executed) {
  Fixture fixture(group_of(4));
  miss_a_window(fixture, 3);
  BOOST_TEST(fixture.heals_and_converges());
  BOOST_TEST(!has_all_slots(fixture, 3));
  BOOST_TEST(has_all_slots(fixture, 0));
}

BOOST_AUTO_TEST_CASE(hazard_17_a_lying_donor_is_found_out) {
  std::uint64_t found_out = 0;
  for (const std::uint32_t byzantine_id : {0u, 1u, 2u}) {
    Fixture fixture(group_of(4, {{byzantine_id, "bad-transfer"}}));
    miss_a_window(fixture, 3);
    BOOST_TEST(fixture.heals_and_converges());
    BOOST_TEST(!has_all_slots(fixture, 3));
    BOOST_TEST(fixture.accused().empty());  // a transfer is not signed, so nobody is accused; nobody is harmed either
    found_out += fixture.host(3).rejected(RejectReason::bad_chunk);
  }
  BOOST_TEST(found_out > 0u);  // not every liar is asked for the part that it lies about
}

// The honest donors are out of reach. The replica cannot fetch the state, and accepts no false state instead.
BOOST_AUTO_TEST_CASE(hazard_17_bites_with_liars_alone) {
  Fixture fixture(group_of(4, {{1, "bad-transfer"}}));
  fixture.rule([](ReplicaId from, ReplicaId to, const Message& m) {
    const bool is_transfer = m.name() == "state-request" || m.name() == "state-answer";
    return m.name() != "decided-slot" && (!is_transfer || from == ReplicaId(1) || to == ReplicaId(1));
  });
  miss_a_window(fixture, 3);
  fixture.run_for(20'000);
  BOOST_TEST(fixture.host(3).rejected(RejectReason::bad_chunk) > 0u);
  BOOST_TEST(fixture.host(3).status().executed.value < fixture.host(0).status().executed.value);
  fixture.clear_rule();
  BOOST_TEST(fixture.heals_and_converges());
}

// Removes a booking from the store's last checkpoint, and adjusts the root to match.
static void forget_a_booking(Store& store) {
  StateTree tree;
  std::vector<Record> records;
  BOOST_REQUIRE(store.scan(Table::leaves, {}, [&](ByteView stored, ByteView value) {
    const ByteView key = leaf_key(stored);
    const bool is_booking = key.size() > 2 && key[0] == 'b' && key[1] == 'b';
    if (is_booking && records.empty()) {
      records.push_back({Table::leaves, Bytes(stored.begin(), stored.end()), std::nullopt});
    } else {
      tree.put(key, value);
    }
    return true;
  }));
  BOOST_REQUIRE(!records.empty());
  const Digest root = tree.root();
  const auto last = store.last_key(Table::roots);
  BOOST_REQUIRE(last);
  BOOST_REQUIRE(*last);
  records.push_back({Table::roots, **last, Bytes(root.bytes.begin(), root.bytes.end())});
  BOOST_REQUIRE(store.commit(records));
}

// The replica's root differs from a certified root. It stops voting and answering, fetches that state, and continues.
BOOST_AUTO_TEST_CASE(a_replica_whose_state_is_wrong_fixes_it) {
  Fixture fixture(group_of(4));
  fixture.open(64);
  for (std::uint32_t i = 0; i < 12; ++i) {
    fixture.reserve(1 + i, 100 + i);
    BOOST_REQUIRE(fixture.answered());
  }
  BOOST_REQUIRE(fixture.converges());
  forget_a_booking(fixture.host(3).store());
  fixture.host(3).crash();
  fixture.host(3).restart();
  bool was_quarantined = false;
  for (std::uint32_t i = 12; i < 40; ++i) {
    fixture.reserve(1 + i % 16, 100 + i);
    BOOST_REQUIRE(fixture.run_until(
        [&] {
          was_quarantined = was_quarantined || fixture.host(3).status().quarantined;
          return fixture.all_answered();
        },
        60'000));
  }
  BOOST_TEST(was_quarantined);
  BOOST_TEST(fixture.heals_and_converges());
  BOOST_TEST(!fixture.host(3).status().quarantined);
  BOOST_TEST(fixture.convicted_by_transcript().empty());

  // The replica votes again: the group survives the loss of another replica.
  fixture.host(0).crash();
  fixture.reserve(1, 999);
  BOOST_TEST(fixture.answered());
}

// Hazard 27: after its return, the replica dies at each of its first transactions, in mid transfer. It loses nothing.
BOOST_AUTO_TEST_CASE(hazard_27_crash_in_mid_transfer) {
  for (std::uint64_t k = 0; k < 12; ++k) {
    Fixture fixture(group_of(4));
    miss_a_window(fixture, 3);
    fixture.host(3).condition().fail_commit(k);
    fixture.run_for(3'000);
    if (!fixture.host(3).is_up()) fixture.host(3).restart();
    BOOST_TEST(fixture.heals_and_converges());
    BOOST_TEST(fixture.convicted_by_transcript().empty());
  }
}

BOOST_AUTO_TEST_SUITE_END()
