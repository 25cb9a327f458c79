// The first step of a repair: what a rebuilt store keeps, what it says that it lacks, and when it is refused.
#include "replica/repair/rebuild.hpp"

#include <boost/test/unit_test.hpp>

#include "raft/journal_records.hpp"
#include "replica/repair/lost_slots.hpp"
#include "store/memory_disk.hpp"
#include "store/repair.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::rebuild_test {
namespace {

using Ranges = std::vector<std::pair<std::uint64_t, std::uint64_t>>;

Ranges ranges_of(const SlotRanges& slots) {
  Ranges ranges;
  for (const auto& [first, last] : slots.ranges()) ranges.emplace_back(first.value, last.value);
  return ranges;
}
SlotRanges slots_of(const Ranges& ranges) {
  SlotRanges slots;
  for (const auto& [first, last] : ranges) slots.add(SequenceNumber(first), SequenceNumber(last));
  return slots;
}
Bytes slot_key(std::uint64_t n) { return n == 0 ? Bytes() : sequence_key(SequenceNumber(n)); }
Bytes entry_key(std::uint64_t n) { return raft::entry_erasure(SequenceNumber(n)).key; }

// A Raft store with slots 1 to 12 and a checkpoint at 8. Its journal has the entries 5 to 13.
struct Damaged {
  Damaged() {
    Store store = Store::open(disk, {Digest{{1}}, ReplicaId(2)}).value();
    BOOST_REQUIRE(store.claim().has_value());
    std::vector<Record> records{checkpoint_record(SequenceNumber(8)),
                                raft::base_record(SequenceNumber(4), ViewNumber(1)),
                                raft::vote_record(ViewNumber(1), ReplicaId(0)),
                                {Table::meta, to_bytes("first state 0"), to_bytes("some leaves")},
                                {Table::meta, to_bytes("of a later version"), to_bytes("unknown")},
                                {Table::roots, slot_key(8), Bytes(Digest::kSize, 1)},
                                {Table::evidence, to_bytes("e"), to_bytes("a proof")}};
    for (std::uint64_t n = 1; n <= 13; ++n) {
      const raft::Entry entry{ViewNumber(1), nullptr};
      if (n <= 12) records.push_back({Table::archive, slot_key(n), raft::encode_archived({SequenceNumber(n), entry})});
      if (n >= 5) records.push_back(raft::entry_record(SequenceNumber(n), entry));
      records.push_back({Table::leaves, Bytes{0, static_cast<std::uint8_t>(n), 'k'}, to_bytes("a leaf")});
    }
    BOOST_REQUIRE(store.commit(records).has_value());
    journal = store.head().of(Table::journal);
  }

  void flip(Table table, ByteView key, std::size_t byte = kChecksumBytes) {
    BOOST_REQUIRE(disk.damage(table, key, byte, 4));
  }
  bool rebuild() {
    MemoryDisk fresh;
    const auto keep = [&](const Record& record) { BOOST_REQUIRE(fresh.commit({&record, 1})); };
    if (std::holds_alternative<Refused>(rebuild_store(remains_of(disk), keep, AgreedTime(7)))) return false;
    disk = fresh;
    BOOST_TEST(check_content(disk).value().is_intact());
    BOOST_TEST(std::is_eq(store().head().of(Table::journal) <=> journal));
    return true;
  }
  Store store() { return Store::open_any(disk).value(); }
  Losses losses() { return losses_of(store()).value(); }

  MemoryDisk disk;
  TableDigest journal;
};

BOOST_AUTO_TEST_SUITE(rebuild)

BOOST_AUTO_TEST_CASE(a_store_that_may_have_lost_a_promise_is_refused) {
  const std::pair<Table, Bytes> promises[] = {{Table::journal, to_bytes("v")},
                                              {Table::journal, entry_key(13)},
                                              {Table::meta, to_bytes("head")},
                                              {Table::meta, to_bytes("checkpoint")},
                                              {Table::meta, to_bytes("of a later version")}};
  for (const auto& [table, key] : promises) {
    Damaged flipped, without;
    flipped.flip(table, key);
    without.disk.lose(table, key);
    BOOST_TEST(!flipped.rebuild(), to_hex(key));
    BOOST_TEST(!without.rebuild(), to_hex(key));
  }
}

BOOST_AUTO_TEST_CASE(a_damaged_first_state_hides_no_lost_promise) {
  Damaged only_that, both;
  for (Damaged* const damaged : {&only_that, &both}) damaged->flip(Table::meta, as_bytes("first state 0"));
  both.disk.lose(Table::meta, as_bytes("of a later version"));
  BOOST_TEST(only_that.rebuild());
  BOOST_TEST(!both.rebuild());

  Damaged in_checksum, in_key;
  in_checksum.flip(Table::meta, as_bytes("first state 0"), 3);
  BOOST_TEST(in_checksum.rebuild());
  const Bytes sealed = in_key.disk.get(Table::meta, as_bytes("first state 0")).value().value();
  in_key.disk.lose(Table::meta, as_bytes("first state 0"));
  BOOST_REQUIRE(in_key.disk.commit(std::array{Record{Table::meta, to_bytes("firsu state 0"), sealed}}));
  BOOST_TEST(in_key.rebuild());
}

BOOST_AUTO_TEST_CASE(the_archive_completes_the_journal) {
  for (const std::size_t byte : {std::size_t{3}, kChecksumBytes}) {
    Damaged damaged;
    for (const std::uint64_t n : {5, 6, 9}) damaged.flip(Table::journal, entry_key(n), byte);
    BOOST_REQUIRE(damaged.rebuild());
    BOOST_TEST(!damaged.losses().any());
  }
}

BOOST_FIXTURE_TEST_CASE(a_second_rebuild_adds_to_the_losses_of_the_first, Damaged) {
  flip(Table::archive, slot_key(1));
  flip(Table::archive, slot_key(12), 3);
  flip(Table::leaves, Bytes{0, 4, 'k'});
  flip(Table::evidence, as_bytes("e"));
  BOOST_REQUIRE(rebuild());
  BOOST_TEST(!check_content(disk).value().sound());

  flip(Table::archive, slot_key(11));
  flip(Table::roots, slot_key(8));
  BOOST_REQUIRE(rebuild());
  BOOST_TEST(ranges_of(losses().slots) == (Ranges{{1, 1}, {11, 12}}));
  BOOST_TEST(losses().lacks_root);
  BOOST_TEST(any_may_have_held(losses().holes, Table::leaves, Bytes{0, 4, 'k'}, as_bytes("a leaf")));
  BOOST_TEST(!any_may_have_held(losses().holes, Table::leaves, Bytes{0, 4, 'l'}, as_bytes("a later leaf")));
  BOOST_TEST(repair_history_of(store()).repairs == 2u);
}

BOOST_AUTO_TEST_CASE(the_holes_and_the_count_tell_which_slots_are_lost) {
  const auto page = [](std::uint64_t after, std::uint64_t before) {
    return Hole{slot_key(after), slot_key(before), 0, true};
  };
  const struct {
    const char* what;
    Ranges known;
    std::vector<Hole> holes;
    std::uint64_t missing, installed;
    Ranges lost;
  } cases[] = {
      {"without a trace", {{1, 4}, {7, 12}}, {}, 2, 0, {{5, 6}}},
      {"the first page", {{7, 12}}, {page(0, 7)}, 3, 0, {{4, 6}}},
      {"the last page", {{1, 6}}, {page(6, 0)}, 6, 0, {{7, 12}}},
      {"both, so the end is unknown", {{4, 6}}, {page(0, 4), page(6, 0)}, 9, 0, {{1, 3}, {7, 8}}},
      {"expired slots have come back in place of the last ones", {{1, 4}}, {}, 1, 0, {{5, 8}}},
      {"all", {}, {page(0, 0)}, 12, 0, {{1, 8}}},
      {"no slot leads to an installed state", {{1, 2}, {6, 12}}, {page(2, 6)}, 1, 4, {{5, 5}}},
      {"the slot of an installed checkpoint", {}, {page(0, 0)}, 1, 8, {{8, 8}}},
  };
  for (const auto& c : cases) {
    DamagedArchive archive{slots_of(c.known), c.holes, c.missing, SequenceNumber(8), {}};
    if (c.installed > 0) archive.installed.emplace(c.installed);
    BOOST_TEST(ranges_of(find_lost_slots(archive).slots) == c.lost, c.what);
  }
}

BOOST_AUTO_TEST_CASE(ranges_of_slots_merge_and_split) {
  SlotRanges slots = slots_of({{5, 6}, {1, 2}, {9, 9}, {3, 4}});
  BOOST_TEST(ranges_of(slots) == (Ranges{{1, 6}, {9, 9}}));
  slots.remove(SequenceNumber(3), SequenceNumber(3));
  slots.remove(SequenceNumber(6), SequenceNumber(20));
  BOOST_TEST(ranges_of(slots) == (Ranges{{1, 2}, {4, 5}}));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::rebuild_test
