// When committed slots go to the disk, and which of them stay. No engine takes part.
#include <boost/test/unit_test.hpp>

#include "raft/archive.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::raft::raft_archive_test {
namespace {

// An empty archive that keeps four slots.
struct Fixture {
  void add(std::uint64_t first, std::uint64_t last) {
    for (std::uint64_t n = first; n <= last; ++n) archive.add(SequenceNumber(n), {ViewNumber(1), nullptr});
  }
  std::size_t take_records() { return outbox.take().persist.size(); }

  Archive archive{4, {}};
  Outbox outbox;
};

BOOST_FIXTURE_TEST_SUITE(raft_archive, Fixture)

BOOST_AUTO_TEST_CASE(slots_get_a_transaction_of_their_own_at_the_second_tick) {
  add(1, 2);
  archive.tick(outbox);
  archive.join_transaction(outbox);
  BOOST_TEST(take_records() == 0u);
  BOOST_TEST(archive.last_written().value == 0u);

  archive.tick(outbox);
  BOOST_TEST(take_records() == 2u);
  BOOST_TEST(archive.last_written().value == 2u);
}

BOOST_AUTO_TEST_CASE(slots_join_another_transaction_once_they_are_due) {
  add(1, 2);
  outbox.erase(Table::journal, to_bytes("v"));
  archive.join_transaction(outbox);
  BOOST_TEST(archive.last_written().value == 0u);

  archive.make_due();
  archive.join_transaction(outbox);
  BOOST_TEST(take_records() == 3u);
}

BOOST_AUTO_TEST_CASE(it_reaches_back_as_far_as_the_retention_and_the_store_allow) {
  BOOST_TEST(!archive.reaches_back_to(SequenceNumber(1)));

  add(1, 6);
  archive.write(outbox);
  BOOST_TEST(take_records() == 6u + 2u);  // slots 1 and 2 are erased
  BOOST_TEST(!archive.reaches_back_to(SequenceNumber(2)));
  BOOST_TEST(archive.reaches_back_to(SequenceNumber(3)));

  archive.note_dropped_before(SequenceNumber(4));
  BOOST_TEST(!archive.reaches_back_to(SequenceNumber(3)));
}

BOOST_AUTO_TEST_CASE(a_snapshot_replaces_the_slots_that_wait) {
  add(1, 2);
  archive.restart_at(SequenceNumber(16));
  add(17, 17);
  archive.write(outbox);
  BOOST_TEST(take_records() == 1u);
  BOOST_TEST(!archive.reaches_back_to(SequenceNumber(15)));
  BOOST_TEST(archive.reaches_back_to(SequenceNumber(16)));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::raft::raft_archive_test
