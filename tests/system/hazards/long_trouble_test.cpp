// Leftovers from old faults must not stop a group once its network is good again.
#include <boost/test/unit_test.hpp>

#include "pbft/limits.hpp"
#include "pbft/state/slot.hpp"
#include "raft/engine.hpp"
#include "tests/support/assertions.hpp"
#include "tests/system/hazards/fixture.hpp"

namespace breakwater::hazards {
namespace {

// Replica 0 lies. While all prepares are lost, it collects a certificate for slot 2 from each view. Later it speaks
// first in each view change, and shows the certificate that the others have not seen for the longest time.
class Collector {
 public:
  // `gives_late`: the liar sends the batch of that certificate just before the others leave the view.
  Collector(Fixture& fixture, bool gives_late) : fixture_(fixture), gives_late_(gives_late) {}

  bool passes(ReplicaId from, ReplicaId to, const Message& m) {
    if (from == ReplicaId(0) || delayed_.contains(&m)) return true;
    if (loses_prepares) collect(m);
    if (const auto* prepare = dynamic_cast<const pbft::Prepare*>(&m))
      return !loses_prepares && delay(from, to, *prepare, 50);
    if (const auto* asking = dynamic_cast<const pbft::ViewChange*>(&m))
      return shown.empty() || delay(from, to, *asking, 10);
    const auto* status = dynamic_cast<const pbft::Status*>(&m);
    if (status == nullptr || !status->suspects_primary || status->view.value <= 2 * pbft::kMaxBodiesPerSlot)
      return true;
    leave(status->view.value);
    return delay(from, to, *status, 20);
  }

  bool loses_prepares = true;
  std::map<std::uint64_t, BatchPtr> shown;  // by view

 private:
  struct Proposal {
    SignedStatement header;
    BatchPtr batch;
    pbft::Slot::Votes prepares = {};
  };

  void collect(const Message& m) {
    if (const auto* asking = dynamic_cast<const pbft::ViewChange*>(&m)) of_slot_one_ = asking->body.prepared;
    if (const auto* p = dynamic_cast<const pbft::PrePrepare*>(&m); p != nullptr && p->sequence().value == 2) {
      proposals_.emplace(p->view(), Proposal{p->header, p->batch});
    }
    if (const auto* p = dynamic_cast<const pbft::Prepare*>(&m); p != nullptr && p->sequence().value == 2) {
      if (proposals_.contains(p->view())) proposals_.at(p->view()).prepares[p->sender()] = p->header;
    }
  }

  void leave(std::uint64_t view) {
    const std::uint64_t next = view + (view % 4 == 3 ? 2 : 1);  // the others skip the liar's views
    if (shown.contains(next)) return;
    std::erase_if(proposals_, [](const auto& entry) { return entry.second.prepares.size() < 2; });
    const auto& old = std::next(proposals_.begin(), shown.size() % proposals_.size())->second;
    shown[next] = old.batch;
    pbft::ViewChange::Body body{std::nullopt, of_slot_one_};
    const Statement vote = without_signer(old.prepares.begin()->second.statement);
    body.prepared.push_back({old.header, pbft::collect(old.prepares, vote, 2).value()});
    const Bytes encoded = encode_body(body);
    const auto header = fixture_.sign(StatementKind::view_change, 0, next, 0, pbft::view_change_body_digest(encoded));
    const auto falsified = std::make_shared<pbft::ViewChange>(header, body, encoded);
    for (const std::uint32_t to : fixture_.correct()) {
      if (gives_late_ && shown.contains(view)) {
        fixture_.network().inject(ReplicaId(0), ReplicaId(to),
                                  std::make_shared<pbft::BatchBody>(ReplicaId(0), shown[view]), 0);
      }
      for (std::uint32_t ms = 3; ms < 20; ++ms) fixture_.network().inject(ReplicaId(0), ReplicaId(to), falsified, ms);
    }
  }

  // Returns false, because a delayed copy replaces the message.
  template <class M>
  bool delay(ReplicaId from, ReplicaId to, const M& m, std::uint32_t ms) {
    const MessagePtr copy = std::make_shared<M>(m);
    delayed_.emplace(copy.get(), copy);
    fixture_.network().inject(from, to, copy, ms);
    return false;
  }

  Fixture& fixture_;
  const bool gives_late_;
  std::map<ViewNumber, Proposal> proposals_;
  std::vector<pbft::PreparedCertificate> of_slot_one_;
  std::map<const Message*, MessagePtr> delayed_;
};

BOOST_AUTO_TEST_SUITE(long_trouble)

BOOST_AUTO_TEST_CASE(a_liar_shows_a_certificate_whose_body_all_have_dropped) {
  for (const bool gives_late : {false, true}) {
    Fixture fixture(group_of(4, {{0, kScripted}}));
    fixture.open();
    fixture.run_for(200);
    fixture.host(0).crash();
    Collector attacker(fixture, gives_late);
    fixture.rule([&](ReplicaId from, ReplicaId to, const Message& m) { return attacker.passes(from, to, m); });
    fixture.reserve(1, 1);
    BOOST_REQUIRE(fixture.run_until([&] { return !attacker.shown.empty(); }, 3'000'000));
    fixture.run_for(1000);
    attacker.loses_prepares = false;
    BOOST_TEST(fixture.answered(60'000), "gives late: " << gives_late);
    BOOST_TEST(fixture.violation() == "");
  }
}

BOOST_AUTO_TEST_CASE(thousands_of_leaders_were_replaced_before_they_could_commit) {
  sim::ClusterOptions options = group_of(3);
  options.engine = "raft";
  Fixture fixture(options);
  fixture.open();
  SequenceNumber longest;
  fixture.rule([&](ReplicaId, ReplicaId, const Message& m) {
    if (const auto* vote = dynamic_cast<const raft::RequestVote*>(&m)) longest = std::max(longest, vote->last_index);
    return dynamic_cast<const raft::AppendEntriesResult*>(&m) == nullptr;
  });
  const SequenceNumber enough(raft::max_uncommitted_entries(ViewNumber(0)) + 100);
  BOOST_REQUIRE(fixture.run_until([&] { return longest >= enough; }, 40'000'000));
  fixture.clear_rule();
  fixture.reserve(1, 1);
  BOOST_TEST(fixture.answered(300'000));
  BOOST_TEST(fixture.violation() == "");
}

BOOST_AUTO_TEST_CASE(a_liar_cannot_end_each_turn_before_a_slow_network_has_decided) {
  sim::ClusterOptions options = group_of(4, {{0, kScripted}});
  options.view_change_timeout_ticks = 20;
  options.min_delay_ms = options.max_delay_ms = 1800;
  Fixture fixture(options);
  fixture.host(0).crash();
  fixture.reserve(1, 1);
  while (!fixture.all_answered() && fixture.now_ms() < 600'000) {
    fixture.run_for(50);
    for (const std::uint32_t to : fixture.correct()) {
      auto status = std::make_shared<pbft::Status>(ReplicaId(0));
      status->view = fixture.host(to).status().view;
      status->suspects_primary = true;
      fixture.network().inject(ReplicaId(0), ReplicaId(to), status, 1);
    }
  }
  BOOST_TEST(fixture.all_answered());
}

BOOST_AUTO_TEST_CASE(timeouts_double_where_only_view_changes_are_quick) {
  sim::ClusterOptions options = group_of(4);
  options.view_change_timeout_ticks = 20;
  options.min_delay_ms = options.max_delay_ms = 1800;
  Fixture fixture(options);
  fixture.rule([&](ReplicaId from, ReplicaId to, const Message& m) {
    if (m.name() != "view-change" && m.name() != "new-view") return true;
    fixture.network().inject(from, to, Fixture::copy_of(m), 20);
    return false;
  });
  fixture.run_for(30'000);
  fixture.reserve(1, 1);
  BOOST_TEST(fixture.answered(300'000));
}

BOOST_AUTO_TEST_CASE(every_client_is_served_on_networks_that_are_slower_than_the_timeout) {
  for (const std::uint32_t n : {4, 7}) {
    for (const std::uint32_t delay_ms : {150, 600, 1800}) {
      for (const std::string falsified : {"silent", "censor:client=1", "equivocate", "slow:delay_ms=900"}) {
        sim::ClusterOptions options = group_of(n, {{0, falsified}});
        if (n == 7) options.byzantine[1] = falsified;
        options.view_change_timeout_ticks = 20;
        options.min_delay_ms = delay_ms / 10;
        options.max_delay_ms = delay_ms;
        Fixture fixture(options);
        for (std::uint32_t booking = 1; booking <= 6; ++booking) {
          fixture.reserve(1 + booking % 3, booking);
          fixture.run_for(3 * delay_ms);
        }
        BOOST_TEST(fixture.answered(600'000), n << " replicas, " << delay_ms << " ms, " << falsified);
        BOOST_TEST(fixture.violation() == "");
      }
    }
  }
}

BOOST_AUTO_TEST_CASE(a_state_is_fetched_over_slow_links) {
  sim::ClusterOptions options = group_of(4);
  options.min_delay_ms = options.max_delay_ms = 2500;
  Fixture fixture(options);
  fixture.host(3).crash();
  for (std::uint64_t booking = 1; booking <= 2 * options.log_window; ++booking) {
    fixture.reserve(1, booking);
    BOOST_REQUIRE(fixture.answered(900'000));
  }
  fixture.host(3).restart();
  BOOST_TEST(fixture.converges(600'000));
}

BOOST_AUTO_TEST_CASE(a_replica_that_is_a_little_behind_fetches_the_state_if_no_slots_come) {
  const sim::ClusterOptions options = group_of(4);
  Fixture fixture(options);
  fixture.host(3).crash();
  for (std::uint64_t booking = 1; booking <= options.checkpoint_interval; ++booking) {
    fixture.reserve(1, booking);
    BOOST_REQUIRE(fixture.answered());
  }
  fixture.run_for(1000);
  fixture.rule([](ReplicaId, ReplicaId, const Message& m) { return m.name() != "decided-slot"; });
  fixture.host(3).restart();
  for (const std::uint32_t id : {0, 1, 2}) {
    const auto votes = fixture.wire_of<pbft::Checkpoint>();
    fixture.send_as(votes.at(id)->sender().value, 3, votes.at(id));
  }
  BOOST_TEST(fixture.converges());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::hazards
