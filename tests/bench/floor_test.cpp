// How many signatures a slot takes, counted by hand, and what follows from them.
#include "bench/floor.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <ostream>

#include "bench/headline.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/relative_error.hpp"

namespace breakwater::bench::bench_floor_test {
namespace {

constexpr double kNoCheckpoints = 1e18;
constexpr GroupKind kVotesAlone{&pbft::kDescriptor, 4, true, false};
constexpr GroupKind kRequestsAlone{&pbft::kDescriptor, 4, false, true};
constexpr GroupKind kNothing{&pbft::kDescriptor, 4, false, false};
constexpr GroupKind kRaft{&raft::kDescriptor, 3, false, false};
constexpr GroupKind kRaftSigned{&raft::kDescriptor, 3, false, true};

GroupKind product_of(std::uint32_t n) { return {&pbft::kDescriptor, n, true, true}; }

struct Slot {
  const char* what;
  GroupKind kind;
  double requests;
  double signs, verifies;
};
std::ostream& operator<<(std::ostream& out, const Slot& slot) { return out << slot.what; }

const Slot kSlots[] = {
    // 1 + 3 + 4 + 4; 3 pre-prepares, 2 prepares at the primary and 1 at each backup, 2 commits at each replica.
    {"n = 4, votes alone", kVotesAlone, 58, 12, 16},
    {"n = 4, requests alone", kRequestsAlone, 10, 10, 10},
    {"n = 4, both", kProduct, 10, 22, 26},
    {"n = 4, nothing is signed", kNothing, 10, 0, 0},
    // quorum 5: 1 + 6 + 7 + 7; 6, then 4 and 6 times 3, then 7 times 4.
    {"n = 7", product_of(7), 1, 21 + 1, 6 + 4 + 18 + 28 + 1},
    // quorum 7: 1 + 9 + 10 + 10; 9, then 6 and 9 times 5, then 10 times 6.
    {"n = 10", product_of(10), 1, 30 + 1, 9 + 6 + 45 + 60 + 1},
    // Not 3f+1: the quorum of 5 is 4.
    {"n = 5", product_of(5), 1, 1 + 4 + 5 + 5 + 1, 4 + 3 + 8 + 15 + 1},
    {"Raft", kRaft, 10, 0, 0},
    {"Raft with signed requests: the leader checks", kRaftSigned, 10, 10, 10},
};

BOOST_AUTO_TEST_SUITE(bench_floor)

BOOST_DATA_TEST_CASE(a_slot_takes_so_many_signatures, boost::unit_test::data::make(kSlots), slot) {
  const SignatureCounts counted = signatures_per_slot(slot.kind, slot.requests, kNoCheckpoints);
  BOOST_TEST(testing::relative_error(counted.signs, slot.signs) <= 1e-9);
  BOOST_TEST(testing::relative_error(counted.verifies, slot.verifies) <= 1e-9);
}

BOOST_AUTO_TEST_CASE(checkpoints_count_in_proportion) {
  const SignatureCounts counted = signatures_per_slot(kProduct, 0, 128);
  BOOST_TEST(testing::relative_error(counted.signs, 12 + 4.0 / 128) <= 1e-9);
  BOOST_TEST(testing::relative_error(counted.verifies, 16 + 8.0 / 128) <= 1e-9);
}

// Three examples of the counts in bench/floor.hpp's first comment.
BOOST_AUTO_TEST_CASE(the_floors_of_the_performance_page) {
  const UnitCosts unit{16.4, 47.6, 0};
  const auto cpu = [&](double requests_per_slot, std::uint32_t bundle) {
    const BenchCase bench_case{kProduct};
    return floor_of(bench_case, {requests_per_slot, static_cast<double>(bundle)}, 128, unit, 2).cpu_us_per_command;
  };
  BOOST_TEST(testing::relative_error(cpu(58, 1), 80.6) <= 0.01);
  BOOST_TEST(testing::relative_error(cpu(8.2, 1), 181) <= 0.01);
  BOOST_TEST(testing::relative_error(cpu(120 / 16.0, 16), 12) <= 0.01);
}

BOOST_AUTO_TEST_CASE(signatures_bound_the_throughput_of_all_cores) {
  const UnitCosts unit{10, 50, 0};
  const Floor one = floor_of({kProduct}, {10, 1}, kNoCheckpoints, unit, 1);
  BOOST_TEST(testing::relative_error(one.cpu_us_per_command, (22 * 10 + 26 * 50) / 10.0) <= 1e-9);
  BOOST_TEST(testing::relative_error(*one.throughput_per_s, 1e6 / one.cpu_us_per_command) <= 1e-9);
  const Floor four = floor_of({kProduct}, {10, 1}, kNoCheckpoints, unit, 4);
  BOOST_TEST(testing::relative_error(*four.throughput_per_s, 4 * *one.throughput_per_s) <= 1e-9);
  BOOST_TEST(!floor_of({kRaft}, {10, 1}, kNoCheckpoints, unit, 4).throughput_per_s.has_value());
}

// The request waits for two transactions and five signatures in sequence. It also waits for these verifications: the
// request at the primary, the pre-prepare, one prepare, and two commits.
BOOST_AUTO_TEST_CASE(a_request_alone_waits_for_two_transactions) {
  const UnitCosts unit{10, 50, 1000};
  const BenchCase alone{kProduct};
  BOOST_TEST(testing::relative_error(floor_of(alone, {1, 1}, kNoCheckpoints, unit, 2).latency_us,
                                     2000 + 5 * 10 + 5 * 50) <= 1e-9);
  BenchCase far{.kind = kNothing, .durable = false};
  far.scenario.network.round_trip_ms = 40;
  BOOST_TEST(floor_of(far, {1, 1}, kNoCheckpoints, unit, 2).latency_us == 100'000);
  const BenchCase in_memory{.kind = kProduct, .durable = false};
  BOOST_TEST(testing::relative_error(floor_of(in_memory, {1, 1}, kNoCheckpoints, unit, 2).latency_us,
                                     5 * 10 + 5 * 50) <= 1e-9);
  BOOST_TEST(testing::relative_error(floor_of({kNothing}, {1, 1}, kNoCheckpoints, unit, 2).latency_us, 2000) <= 1e-9);
}

// The transactions of the leader and the followers run in parallel.
BOOST_AUTO_TEST_CASE(raft_waits_for_one) {
  const UnitCosts unit{10, 50, 1000};
  BOOST_TEST(floor_of({kRaft}, {1, 1}, kNoCheckpoints, unit, 2).latency_us == 1000);
  BOOST_TEST(floor_of({kRaftSigned}, {9, 1}, kNoCheckpoints, unit, 2).latency_us == 1060);
}

BOOST_AUTO_TEST_CASE(a_leader_that_decides_alone_needs_one_round_trip_and_one_transaction) {
  EngineDescriptor alone = raft::kDescriptor;
  alone.vote_phases = 0;
  BenchCase far{.kind = {&alone}};
  far.scenario.network.round_trip_ms = 40;
  BOOST_TEST(floor_of(far, {1, 1}, kNoCheckpoints, {10, 50, 1000}, 2).latency_us == 41'000);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::bench::bench_floor_test
