// An attempt arrives after its caller has repeated the call, and has acted on the answer (hazard 41).
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "booking/results.hpp"
#include "lab/fault/fault.hpp"
#include "replica/superseded_history.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/reconfig_cluster.hpp"

namespace breakwater::hazards::late_attempt_test {
namespace {

using Holder = sim::LateCall::Holder;
constexpr std::uint32_t kDesk = 1, kBackup = 2;
const auto kEngines = boost::unit_test::data::make({"pbft", "raft"});

// Raft promises nothing when a member lies, so there the attempt waits in the network instead.
sim::ClusterOptions options_for(std::string_view engine, Holder holder) {
  const std::optional<std::uint32_t> liar = holder == Holder::byzantine_replica ? std::optional(0u) : std::nullopt;
  sim::ClusterOptions options = engine == "raft" ? testing::changing("raft") : testing::changing("pbft", liar);
  options.log_window = 16;
  options.snapshot_lag = 8;
  return options;
}

// Booking 1 has A-1 and asks for A-2. The second attempt is refused, because booking 2 has A-2. Then booking 2 is
// cancelled, so the first attempt would succeed.
class Story : public testing::ReconfigCluster {
 public:
  Story(std::string_view engine, Holder holder) : ReconfigCluster(options_for(engine, holder)), holder_(holder) {
    for (int i = 0; i < 2; ++i) {
      reserve(kDesk);
      settles();
    }
  }

  void begin(const std::string& key = "k") {
    caller_ = &faults().call_late({.client = kDesk,
                                   .command = booking::ChangeSuite{"1", {}, "A-2"},
                                   .key = key,
                                   .holder = holder_,
                                   .replica = leader(),
                                   .held_ms = 15000,
                                   .retry_ms = 100,
                                   .next = booking::Cancel{"2"}});
    run_for(3000);
  }

  // Returns the suite that booking 1 has after the late attempt.
  std::string end() {
    BOOST_REQUIRE(!caller_->is_done());
    BOOST_REQUIRE(settles());
    const sim::Submission& late = clients().submission(caller_->first());
    const sim::Submission& retry = clients().submission(caller_->second());
    BOOST_TEST(retry.result == booking::refused(booking::Reason::suite_taken));
    BOOST_TEST(late.sequence.value > retry.sequence.value + 1);
    BOOST_TEST(faults().counts().contains("late-attempt"));
    const std::size_t show = clients().submit(kDesk, booking::Show{{}, {}, "1"});
    check_safe_and_live();
    const std::string suite = std::get<booking::BookingView>(clients().submission(show).result.value().view).suite;
    BOOST_TEST((late.result == retry.result) == (suite == "A-1"));
    return suite;
  }

 private:
  Holder holder_;
  const sim::Caller* caller_ = nullptr;
};

BOOST_AUTO_TEST_SUITE(late_attempts)

BOOST_DATA_TEST_CASE(hazard_41_wherever_the_attempt_waits, kEngines* boost::unit_test::data::xrange(4), engine,
                     holder) {
  Story story(engine, static_cast<Holder>(holder));
  story.begin();
  BOOST_TEST(story.end() == "A-1");
}

BOOST_DATA_TEST_CASE(hazard_41_bites_without_a_key, kEngines* boost::unit_test::data::xrange(4), engine, holder) {
  Story story(engine, static_cast<Holder>(holder));
  story.begin("");
  BOOST_TEST(story.end() == "A-2");
}

BOOST_DATA_TEST_CASE(hazard_41_across_a_restart_from_a_checkpoint, kEngines, engine) {
  Story story(engine, Holder::network);
  story.begin();
  story.pass_checkpoint();
  fault::inject(story, fault::KillAll{});
  BOOST_TEST(story.end() == "A-1");
}

// The oracle compares the results of the replica that never saw the second attempt with those of the others.
BOOST_DATA_TEST_CASE(hazard_41_across_a_state_transfer, kEngines, engine) {
  Story story(engine, Holder::network);
  const std::uint32_t absent = story.leader() == kBackup ? 1 : kBackup;
  story.host(absent).crash();
  story.begin();
  for (int i = 0; i < 16; ++i) story.pass_checkpoint();
  story.host(absent).restart();
  BOOST_TEST(story.soon([&] { return !installed_checkpoints(story.host(absent).store())->empty(); }));
  BOOST_TEST(story.end() == "A-1");
}

BOOST_DATA_TEST_CASE(hazard_41_across_a_change_of_members_and_engine, kEngines, engine) {
  Story story(engine, Holder::network);
  story.begin();
  const bool is_raft = engine == std::string_view("raft");
  BOOST_TEST(story.changes({.add = {4, 5}, .remove = {1}, .engine = is_raft ? "pbft" : "raft"}));
  BOOST_TEST(story.end() == "A-1");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::hazards::late_attempt_test
