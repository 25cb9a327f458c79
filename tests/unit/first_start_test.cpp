// Who may begin with an empty store.
#include "node/first_start.hpp"

#include <boost/test/unit_test.hpp>
#include <fstream>

#include "store/memory_disk.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::first_start_test {
namespace {

using testing::Scratch;

Store store_of(Disk& disk, std::uint32_t incarnation) {
  return Store::open(disk, {Digest{{1}}, ReplicaId(2), Incarnation(incarnation)}, Incarnation(0)).value();
}

BOOST_AUTO_TEST_SUITE(first_start)

BOOST_AUTO_TEST_CASE(a_readmitted_replica_begins_with_an_empty_store_once) {
  const Scratch scratch;
  std::ofstream(permit_to_begin(scratch.path(), Incarnation(3))).flush();
  MemoryDisk first, second;
  Store store = store_of(first, 3), lost = store_of(second, 3);
  BOOST_TEST(begin_incarnation(scratch.path(), store, SequenceNumber(0)).has_value());
  BOOST_TEST(!store_of(first, 3).was_empty());
  const auto again = begin_incarnation(scratch.path(), lost, SequenceNumber(0));
  BOOST_REQUIRE(!again.has_value());
  BOOST_TEST(again.error().contains("run: breakwater rejoin --id 2 --dir /"), again.error());
}

// The process died between the two steps.
BOOST_AUTO_TEST_CASE(a_permit_that_was_left_goes_with_the_next_start) {
  const Scratch scratch;
  std::ofstream(permit_to_begin(scratch.path(), Incarnation(3))).flush();
  MemoryDisk disk;
  BOOST_REQUIRE(store_of(disk, 3).claim().has_value());
  Store store = store_of(disk, 3);
  BOOST_TEST(begin_incarnation(scratch.path(), store, SequenceNumber(0)).has_value());
  BOOST_TEST(!std::filesystem::exists(permit_to_begin(scratch.path(), Incarnation(3))));
}

BOOST_AUTO_TEST_CASE(a_permit_is_for_one_incarnation) {
  const Scratch scratch;
  std::ofstream(permit_to_begin(scratch.path(), Incarnation(3))).flush();
  MemoryDisk disk;
  Store store = store_of(disk, 2);
  BOOST_TEST(!begin_incarnation(scratch.path(), store, SequenceNumber(0)).has_value());
  BOOST_TEST(std::filesystem::exists(permit_to_begin(scratch.path(), Incarnation(3))));
}

BOOST_AUTO_TEST_CASE(a_store_that_was_refused_stays_refused) {
  const Scratch scratch;
  MemoryDisk disk;
  Store store = store_of(disk, 0);
  refuse_for_good(scratch.path());
  const auto begun = begin_incarnation(scratch.path(), store, SequenceNumber(0));
  BOOST_REQUIRE(!begun.has_value());
  BOOST_TEST(begun.error().contains("run: breakwater rejoin --id 2 --dir /"), begun.error());
}

BOOST_AUTO_TEST_CASE(a_store_with_a_history_needs_none_nor_does_the_first_incarnation) {
  const Scratch scratch;
  MemoryDisk used, fresh;
  BOOST_REQUIRE(store_of(used, 1).claim().has_value());
  Store later = store_of(used, 1), first = store_of(fresh, 0);
  BOOST_TEST(begin_incarnation(scratch.path(), later, SequenceNumber(0)).has_value());
  BOOST_TEST(begin_incarnation(scratch.path(), first, SequenceNumber(0)).has_value());
  BOOST_TEST(store_of(fresh, 0).was_empty());  // it has to ask first
}

// Three hosts with new disks once began their own group, because only the fourth host had imported the checkpoint.
BOOST_AUTO_TEST_CASE(no_group_is_new_whose_keys_count_from_a_later_slot) {
  const Scratch scratch;
  MemoryDisk disk;
  Store fresh = store_of(disk, 0);
  const auto begun = begin_incarnation(scratch.path(), fresh, SequenceNumber(16));
  BOOST_REQUIRE(!begun.has_value());
  BOOST_TEST(begun.error().contains("import that here too"), begun.error());
}

BOOST_AUTO_TEST_CASE(a_mark_vouches_for_one_file_as_it_was) {
  const Scratch scratch;
  const std::filesystem::path store = scratch.path() / "data.mdb", copy = scratch.path() / "copy";
  const auto write = [](const std::filesystem::path& file) { std::ofstream(file) << "contents"; };
  write(store);
  write(copy);
  BOOST_TEST(!is_marked_as_sound(scratch.path()));
  BOOST_REQUIRE(mark_as_sound(scratch.path()));
  BOOST_TEST(is_marked_as_sound(scratch.path()));
  std::filesystem::rename(copy, store);  // another store replaces it
  BOOST_TEST(!is_marked_as_sound(scratch.path()));
  BOOST_REQUIRE(mark_as_sound(scratch.path()));
  take_mark_away(scratch.path());
  BOOST_TEST(!is_marked_as_sound(scratch.path()));
}

BOOST_AUTO_TEST_CASE(what_was_said_of_a_store_goes_with_it) {
  const Scratch scratch;
  refuse_for_good(scratch.path());
  std::ofstream(permit_to_begin(scratch.path(), Incarnation(3))).flush();
  BOOST_REQUIRE(!std::filesystem::is_empty(scratch.path()));
  forget_store(scratch.path());
  BOOST_TEST(std::filesystem::is_empty(scratch.path()));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::first_start_test
