// The model of who may write must object to each violation that it covers, and to nothing else.
#include "audit/models/fencing.hpp"
#include "booking/results.hpp"

#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"

namespace breakwater::audit::fencing_test {
namespace {

using namespace booking;  // NOLINT: every name here is its command

constexpr std::uint64_t kSecond = 1'000'000;

struct Fixture {
  FencingModel fencing;

  void at(std::uint64_t second) { fencing.at_time(AgreedTime(second * kSecond)); }
  std::string note(const Command& command, decltype(Result::view) view) {
    return fencing.note(command, accepted(std::move(view))).value_or("");
  }
  std::string acquire(Token token, std::uint64_t until_second) {
    return note(Acquire{"J", "A", 1}, JobView{"J", token, LeaseView{"A", until_second * kSecond}});
  }
  std::string renew(Token token, std::uint64_t until_second) {
    return note(Renew{"J", token, std::nullopt}, JobView{"J", token, LeaseView{"A", until_second * kSecond}});
  }
  std::string release(Token token) { return note(Release{"J", token}, JobView{"J", token, std::nullopt}); }
  std::string check(Token token) { return note(CheckFence{"J", token}, JobView{"J", token, std::nullopt}); }
  std::string confirm(Guard guard) {
    return note(Confirm{"1", std::move(guard)}, BookingView{"1", {"V"}, "S", "C", ClientId(1)});
  }
  std::string fenced(Token token) { return confirm({Fence{"J", token}, std::nullopt}); }
};

BOOST_AUTO_TEST_SUITE(fencing)

BOOST_AUTO_TEST_CASE(a_token_that_does_not_grow_is_seen) {
  Fixture fixture;
  BOOST_TEST(fixture.acquire(3, 10) == "");
  BOOST_TEST(fixture.release(3) == "");
  BOOST_TEST(fixture.acquire(3, 10) == "job J: token 3 granted after 3");
  BOOST_TEST(fixture.acquire(2, 10) == "job J: token 2 granted after 3");
  BOOST_TEST(fixture.acquire(4, 10) == "");
  BOOST_TEST(fixture.note(Acquire{"K", "A", 1}, JobView{"K", 1, LeaseView{"A", kSecond}}) == "");
  BOOST_TEST(fixture.note(Acquire{"K", "A", 1}, {}) == "job K: token 0 granted after 1");
}

BOOST_AUTO_TEST_CASE(two_leases_at_once_are_seen) {
  Fixture fixture;
  fixture.acquire(1, 10);
  fixture.at(9);
  BOOST_TEST(fixture.acquire(2, 20) == "job J: token 2 granted while the lease of token 1 ran");
  fixture.at(20);
  BOOST_TEST(fixture.acquire(3, 30) == "");
}

BOOST_AUTO_TEST_CASE(a_deposed_writer_is_seen) {
  Fixture fixture;
  BOOST_TEST(fixture.fenced(0) == "job J: accepted under token 0 where the highest is 0");
  fixture.acquire(1, 10);
  fixture.release(1);
  BOOST_TEST(fixture.fenced(1) == "job J: accepted under token 1 whose lease is over");
  fixture.acquire(2, 10);
  BOOST_TEST(fixture.fenced(2) == "");
  const std::string stale = "job J: accepted under token 1 where the highest is 2";
  BOOST_TEST(fixture.fenced(1) == stale);
  BOOST_TEST(fixture.check(1) == stale);
  BOOST_TEST(fixture.renew(1, 20) == stale);
  BOOST_TEST(fixture.release(1) == stale);
}

BOOST_AUTO_TEST_CASE(a_lease_is_over_exactly_at_its_expiry) {
  Fixture fixture;
  fixture.acquire(1, 10);
  fixture.at(9);
  BOOST_TEST(fixture.fenced(1) == "");
  BOOST_TEST(fixture.renew(1, 20) == "");
  fixture.at(19);
  BOOST_TEST(fixture.check(1) == "");
  fixture.at(20);
  const std::string over = "job J: accepted under token 1 whose lease is over";
  BOOST_TEST(fixture.fenced(1) == over);
  BOOST_TEST(fixture.check(1) == over);
  BOOST_TEST(fixture.release(1) == over);
}

BOOST_AUTO_TEST_CASE(an_epoch_that_is_over_is_seen) {
  Fixture fixture;
  BOOST_TEST(fixture.confirm({std::nullopt, 0}) == "");
  BOOST_TEST(fixture.note(BumpEpoch{0}, EpochView{1}) == "");
  BOOST_TEST(fixture.confirm({std::nullopt, 0}) == "accepted at epoch 0 in epoch 1");
  BOOST_TEST(fixture.note(BumpEpoch{0}, EpochView{1}) == "accepted at epoch 0 in epoch 1");
  BOOST_TEST(fixture.note(BumpEpoch{1}, EpochView{3}) == "epoch 2 was skipped");
}

BOOST_AUTO_TEST_CASE(a_shard_with_two_owners_in_one_epoch_is_seen) {
  Fixture fixture;
  BOOST_TEST(fixture.note(AssignShard{"H", "A", 0}, ShardView{"H", "A", 1}) == "");
  BOOST_TEST(fixture.note(AssignShard{"H", "B", 0}, ShardView{"H", "B", 1}) == "shard H assigned at epoch 0, not 1");
  BOOST_TEST(fixture.note(AssignShard{"I", "B", 0}, ShardView{"I", "B", 1}) == "");
  BOOST_TEST(fixture.note(AssignShard{"H", "B", 1}, ShardView{"H", "B", 2}) == "");
}

BOOST_AUTO_TEST_CASE(refusals_and_what_is_shown_mean_nothing) {
  Fixture fixture;
  fixture.acquire(2, 10);
  BOOST_TEST(!fixture.fencing.note(CheckFence{"J", 1}, refused(Reason::stale_token)).has_value());
  BOOST_TEST(!fixture.fencing.note(Acquire{"J", "B", 1}, refused(Reason::lease_held)).has_value());
  BOOST_TEST(fixture.note(ShowJob{"J"}, JobView{"J", 7, std::nullopt}) == "");
  BOOST_TEST(fixture.confirm({}) == "");
  BOOST_TEST(fixture.fenced(2) == "");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::audit::fencing_test
