// The reads that wait at a leader, without an engine. Dissertation 6.4.
#include <boost/test/unit_test.hpp>

#include "raft/pending_reads.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::raft::raft_pending_reads_test {
namespace {

constexpr ReplicaId kLeader{0}, kFollower{1};

RequestPtr read_of(std::uint32_t client) {
  auto request = std::make_shared<Request>();
  request->client = ClientId(client);
  return request;
}

BOOST_AUTO_TEST_SUITE(raft_pending_reads)

BOOST_AUTO_TEST_CASE(a_read_waits_for_its_round_and_its_index) {
  const SequenceNumber index(7);
  PendingReads reads;
  BOOST_REQUIRE(reads.add(read_of(1), kFollower));
  BOOST_TEST(!reads.take_confirmed(3, index).has_value());  // no round has begun since it came

  reads.begin(index, 3);
  BOOST_TEST(!reads.has_new());
  BOOST_TEST(!reads.take_confirmed(2, index).has_value());
  BOOST_TEST(!reads.take_confirmed(3, SequenceNumber(6)).has_value());

  const PendingReads::Read read = reads.take_confirmed(3, index).value();
  BOOST_TEST(read.asked.value == kFollower.value);
  BOOST_TEST(read.index.value == index.value);
  BOOST_TEST(reads.size() == 0u);
}

BOOST_AUTO_TEST_CASE(a_client_has_a_limit_at_each_replica_that_it_asks) {
  PendingReads reads;
  for (std::size_t i = 0; i < kMaxReadsOfClient; ++i) BOOST_REQUIRE(reads.add(read_of(1), kLeader));
  BOOST_TEST(!reads.add(read_of(1), kLeader));
  BOOST_TEST(reads.add(read_of(1), kFollower));
  BOOST_TEST(reads.add(read_of(2), kLeader));

  reads.begin(SequenceNumber(0), 1);
  BOOST_REQUIRE(reads.take_confirmed(1, SequenceNumber(0)).has_value());
  BOOST_TEST(reads.add(read_of(1), kLeader));
  BOOST_TEST(!reads.add(read_of(1), kLeader));

  reads.clear();
  BOOST_TEST(reads.add(read_of(1), kLeader));
}

BOOST_AUTO_TEST_CASE(all_clients_together_have_a_limit) {
  PendingReads reads;
  for (std::uint32_t client = 0; client <= kMaxWaitingReads; ++client) reads.add(read_of(client), kLeader);
  BOOST_TEST(reads.size() == kMaxWaitingReads);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::raft::raft_pending_reads_test
