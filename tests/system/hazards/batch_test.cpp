// Batches that no honest primary proposes (hazards 7 to 9).
#include <boost/test/unit_test.hpp>

#include "pbft/codec/codec.hpp"
#include "replica/replica.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/occupied_suites.hpp"
#include "tests/system/hazards/fixture.hpp"

using namespace breakwater;
using namespace breakwater::hazards;

BOOST_AUTO_TEST_SUITE(batches)

// A booking is made and cancelled. Then the primary proposes the old request again, with its valid signature.
static RequestPtr replay_a_cancelled_reservation(Fixture& fixture) {
  fixture.open();
  const std::size_t first = fixture.reserve(1, 101);
  fixture.answered();
  fixture.clients().submit(1, booking::Cancel{"101"});
  fixture.answered();
  const RequestPtr old = fixture.clients().submission(first).request;
  fixture.broadcast_as(0, fixture.pre_prepare(0, 0, 4, fixture.batch({old})));
  fixture.run_for(500);
  return old;
}

BOOST_AUTO_TEST_CASE(hazard_07_request_replayed_in_a_later_batch) {
  Fixture fixture(group_of(4, {{0, "silent:from=4"}}));
  const RequestPtr old = replay_a_cancelled_reservation(fixture);
  const std::size_t show = fixture.clients().submit(1, booking::Show{std::nullopt, std::nullopt, "101"});
  BOOST_TEST(fixture.answered());
  BOOST_TEST(
      !fixture.clients().submission(show).result->accepted);  // still cancelled: the old request did not execute again
  BOOST_TEST(fixture.heals_and_converges());

  // The attack is real: the replayed request was decided, and a service without sessions books it again.
  booking::BookingMachine without_sessions;
  std::size_t decided = 0;
  for (const auto& slot : fixture.archive(1)) {
    if (slot.batch == nullptr) continue;
    for (const RequestPtr& request : slot.batch->requests) {
      decided += *request == *old;
      fixture.apply(without_sessions, *request, slot.batch->time);
    }
  }
  BOOST_TEST(decided == 2u);
  const auto occupied = occupied_suites(without_sessions);
  BOOST_TEST(std::ranges::count(occupied, "101", &booking::Occupied::booking) == 1);
}

// Otherwise the primary could make the client throttle every correct replica.
BOOST_AUTO_TEST_CASE(a_replayed_request_gets_no_second_reply) {
  Fixture fixture(group_of(4, {{0, "silent:from=4"}}));
  std::multiset<RequestKey> answered;
  fixture.hooks().on_reply = [&](std::uint32_t from, const Reply& reply, const adversary::Delivery&) {
    if (from == 1) answered.emplace(reply.client, reply.number);
  };
  const RequestPtr old = replay_a_cancelled_reservation(fixture);
  BOOST_TEST(fixture.host(1).replica().executed().value == 4u);
  BOOST_TEST(answered.count({old->client, old->number}) == 1u);
}

// Sets the time back by an hour, which would revive an expired hold.
static void backdate(Fixture& fixture) {
  fixture.open();
  const BatchPtr backdated = make_batch(AgreedTime(sim::kEpochUs - 3'600'000'000), {fixture.reserve_request(1, 1, 1)});
  fixture.broadcast_as(0, fixture.pre_prepare(0, 0, 2, backdated));
  fixture.run_for(500);
}

BOOST_AUTO_TEST_CASE(hazard_08_backdated_time) {
  Fixture fixture(group_of(4, {{0, kScriptedAfterOpening}}));
  backdate(fixture);
  BOOST_TEST(fixture.rejected_anywhere(RejectReason::time_skew) == 3u);
  BOOST_TEST(fixture.wire_of<pbft::Prepare>().size() == 3u);  // these are for slot 1; nobody prepares slot 2
  fixture.reserve(2, 102);
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.highest_view() >= 1u);
  BOOST_TEST(fixture.heals_and_converges());
  BOOST_TEST(fixture.time_running_back() == "");
}

BOOST_AUTO_TEST_CASE(hazard_08_bites_when_no_prepare_is_needed) {
  Fixture fixture(group_of(4, {{0, kScripted}}, 1));
  backdate(fixture);
  BOOST_TEST(fixture.time_running_back().find("from the past") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(hazard_09_oversized_malformed_and_empty_batches) {
  Fixture fixture(group_of(4, {{0, kScriptedAfterOpening}}));
  fixture.open();
  std::vector<RequestPtr> many;
  for (std::uint64_t i = 1; i <= 17; ++i) many.push_back(fixture.reserve_request(3, i, 700 + i));
  const RequestPtr once = fixture.reserve_request(4, 1, 800);
  fixture.send_as(0, 1, fixture.pre_prepare(0, 0, 2, fixture.batch(many)));
  fixture.send_as(0, 2, fixture.pre_prepare(0, 0, 2, make_batch(AgreedTime(sim::kEpochUs), {})));
  fixture.send_as(0, 3, fixture.pre_prepare(0, 0, 2, fixture.batch({once, once})));
  const SignedStatement null = fixture.sign(StatementKind::pre_prepare, 0, 0, 3, kNullDigest);
  fixture.send_as(0, 3, std::make_shared<pbft::PrePrepare>(null, nullptr));
  const SignedStatement mismatch = fixture.sign(StatementKind::pre_prepare, 0, 0, 4, hash("another", {}));
  fixture.send_as(0, 3, std::make_shared<pbft::PrePrepare>(mismatch, fixture.batch({once})));
  fixture.run_for(50);
  BOOST_TEST(fixture.host(1).rejected(RejectReason::oversized) == 1u);
  BOOST_TEST(fixture.host(2).rejected(RejectReason::malformed) == 1u);  // no empty batch decodes
  BOOST_TEST(fixture.host(3).rejected(RejectReason::duplicate_request) == 1u);
  BOOST_TEST(fixture.host(3).rejected(RejectReason::empty_batch) == 1u);
  BOOST_TEST(fixture.host(3).rejected(RejectReason::digest_mismatch) == 1u);
  fixture.reserve(1, 101);
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.heals_and_converges());
}

// Malformed bytes never become a message: the wire decoder refuses them with a reason.
BOOST_AUTO_TEST_CASE(hazard_09_malformed_bytes_are_refused_at_the_wire) {
  Fixture fixture(group_of(4));
  const MessagePtr honest = fixture.pre_prepare(0, 0, 1, fixture.batch({fixture.reserve_request(1, 1, 1)}));
  const Bytes frame = encode_frame(dynamic_cast<const pbft::PbftMessage&>(*honest));
  BOOST_REQUIRE(decode_pbft_frame(frame).has_value());
  for (std::size_t length = 0; length < frame.size(); length += 7) {
    const auto cut = decode_pbft_frame(ByteView(frame).first(length));
    // A frame that lacks only its final padding still has the same meaning.
    if (cut) BOOST_TEST(encode_frame(**cut) == frame);
    else BOOST_TEST(cut.error() == RejectReason::malformed);
  }
  const Bytes& encoded = dynamic_cast<const pbft::PrePrepare&>(*honest).batch->encoded;
  for (std::size_t length = 0; length < encoded.size(); ++length) {
    BOOST_TEST(decode_batch(ByteView(encoded).first(length)) == nullptr);
  }
  Bytes longer = encoded;
  longer.push_back(0);
  BOOST_TEST(decode_batch(longer) == nullptr);
}

BOOST_AUTO_TEST_SUITE_END()
