// Each strategy takes effect in a simulated group. Its lies are seen and refused, and the group stays safe and answers.
#include <fmt/format.h>

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <set>

#include "core/engine/transfer_messages.hpp"
#include "lab/sim/cluster/cluster.hpp"
#include "pbft/messages.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/filters.hpp"
#include "tests/support/sample.hpp"

namespace adversary_strategies_test {

using namespace breakwater;
using sim::Cluster;
using sim::ClusterOptions;

namespace {

// A group of four with one liar. Desk-1 sends reservations; replica 2 and those like it are honest witnesses.
struct Group {
  explicit Group(std::uint32_t faulty_id, const std::string& strategy, std::uint64_t seed = 1)
      : byzantine_id(faulty_id), cluster(options(faulty_id, strategy, seed)) {
    cluster.clients().submit(0, booking::Open{"V", "A", 200, {}});
    spy();
  }
  static ClusterOptions options(std::uint32_t byzantine_id, const std::string& strategy, std::uint64_t seed) {
    ClusterOptions options;
    options.seed = seed;
    options.byzantine[byzantine_id] = strategy;
    return options;
  }

  // The network carries every message except those that `lost` selects. The test sees what the liar sends.
  void spy(std::function<bool(ReplicaId from, const Message&)> lost = nullptr) {
    cluster.network().filter([this, lost](ReplicaId from, ReplicaId, const Message& message) {
      if (from.value == byzantine_id && on_send) on_send(message);
      return !lost || !lost(from, message);
    });
  }
  std::size_t reserve(std::uint32_t client = 1) {
    return cluster.clients().submit(client, booking::Reserve{{{"V"}, std::nullopt, "A"}, std::to_string(++booking_)});
  }
  // Sends the calls one by one, so that each gets its own slot.
  void serve(int calls, std::uint32_t client = 1) {
    for (; calls > 0; --calls) {
      reserve(client);
      expect_answered();
    }
  }
  void expect_answered() {
    BOOST_TEST_REQUIRE(cluster.run_until([&] { return cluster.all_answered(); }, 120'000));
    BOOST_TEST_REQUIRE(cluster.violation() == "");
  }
  bool is_answered(std::size_t call) const { return cluster.clients().submission(call).result.has_value(); }

  template <class Visit>
  void for_each_correct(Visit visit) const {
    for (std::uint32_t id = 0; id < 4; ++id) {
      if (id != byzantine_id) visit(id);
    }
  }
  std::uint64_t rejected(RejectReason reason) const {
    std::uint64_t sum = 0;
    for_each_correct([&](std::uint32_t id) { sum += cluster.host(id).rejected(reason); });
    return sum;
  }
  std::uint64_t view() const {
    std::uint64_t highest = 0;
    for_each_correct([&](std::uint32_t id) { highest = std::max(highest, cluster.host(id).status().view.value); });
    return highest;
  }
  // The kinds of evidence that the correct replicas hold. violation() checks that the evidence is against the liar.
  std::set<std::string> convictions() const {
    std::set<std::string> kinds;
    for_each_correct([&](std::uint32_t id) {
      for (const Conviction& conviction : cluster.host(id).convictions()) kinds.insert(conviction.kind);
    });
    return kinds;
  }

  const std::uint32_t byzantine_id;
  Cluster cluster;
  std::function<void(const Message&)> on_send;  // per recipient

 private:
  std::uint64_t booking_ = 0;
};

// Lets slots be prepared but not decided, until the group is past the liar's next view. Returns false if the group
// skipped that view.
bool pass_liars_turn(Group& group) {
  std::uint64_t turn = group.view() + 1;
  while (turn % 4 != group.byzantine_id) ++turn;
  bool was_asked_for = false;
  group.spy([&](ReplicaId from, const Message& message) {
    const auto* asked = dynamic_cast<const pbft::ViewChange*>(&message);
    was_asked_for |=
        asked != nullptr && asked->view().value == turn && from.value != group.byzantine_id && asked->sender() == from;
    return message.kind() == MessageKind::commit;
  });
  group.reserve();
  BOOST_TEST_REQUIRE(group.cluster.run_until([&] { return group.view() > turn; }, 400'000));
  group.spy();
  group.expect_answered();
  return was_asked_for;
}

std::vector<std::string> all_strategies() {
  const auto names = adversary::strategy_names("pbft");
  return {names.begin(), names.end()};
}

}  // namespace

BOOST_AUTO_TEST_SUITE(strategies_bite)

BOOST_AUTO_TEST_CASE(slow_delays_each_proposal_and_nothing_else) {
  Group group(0, "slow:delay_ms=400");
  std::size_t proposals = 0;
  group.cluster.hooks().on_transmit = [&](auto, auto, const Message& message, const adversary::Delivery& delivery) {
    const bool is_proposal = message.kind() == MessageKind::pre_prepare;
    proposals += is_proposal;
    BOOST_TEST(delivery.delay_ms == (is_proposal ? 400u : 0u));
  };
  for (int i = 0; i < 5; ++i) {
    const std::uint64_t before = group.cluster.now_ms();
    group.serve(1);
    BOOST_TEST(group.cluster.now_ms() - before >= 400u);
  }
  BOOST_TEST(proposals >= 15u);    // to each of three
  BOOST_TEST(group.view() == 0u);  // the liar stays primary, because it is just under the timeout
}

BOOST_AUTO_TEST_CASE(slow_beyond_the_timeout_is_replaced) {
  Group group(0, "slow:delay_ms=5000");
  group.serve(3);
  BOOST_TEST(group.view() > 0u);
}

BOOST_AUTO_TEST_CASE(censor_serves_all_but_one_until_it_is_replaced) {
  Group group(0, "censor:client=desk-3");
  group.on_send = [](const Message& message) {
    const auto* proposal = dynamic_cast<const pbft::PrePrepare*>(&message);
    if (proposal == nullptr || proposal->batch == nullptr || proposal->sender() != ReplicaId(0)) return;
    for (const RequestPtr& request : proposal->batch->requests) BOOST_TEST(request->client.value != 3u);
  };
  group.serve(3);
  const std::size_t censored = group.reserve(3);
  for (int i = 0; i < 10; ++i) {
    group.reserve(1);
    group.cluster.run_for(100);
    BOOST_TEST(!group.is_answered(censored));
  }
  BOOST_TEST(group.is_answered(censored + 1));
  BOOST_TEST(group.view() == 0u);
  group.expect_answered();  // serving other clients does not protect the primary
  BOOST_TEST(group.view() == 1u);
}

BOOST_AUTO_TEST_CASE(censor_cuts_out_what_it_learned_as_a_backup) {
  Group group(1, "censor:client=3");
  group.serve(1);
  testing::keep_from(group.cluster, 0);
  const std::size_t censored = group.reserve(3);
  group.cluster.run_until([&] { return group.view() == 1; }, 20'000);
  BOOST_TEST_REQUIRE(group.view() == 1u);
  group.cluster.run_for(500);
  BOOST_TEST(!group.is_answered(censored));
  BOOST_TEST_REQUIRE(group.cluster.run_until([&] { return group.is_answered(censored); }, 60'000));
  BOOST_TEST(group.view() == 2u);
  group.cluster.network().heal();
  group.expect_answered();
}

// So the backups' timers never run for long, and the liar stays primary.
BOOST_AUTO_TEST_CASE(relayed_only_orders_what_backups_pass_on) {
  Group group(0, "relayed-only");
  group.serve(1);
  std::set<Digest> passed_on;
  group.spy([&](ReplicaId, const Message& message) {
    if (const RequestPtr request = message.relayed_client_request()) passed_on.insert(request->digest);
    return false;
  });
  group.on_send = [&](const Message& message) {
    const auto* proposal = dynamic_cast<const pbft::PrePrepare*>(&message);
    if (proposal == nullptr || proposal->batch == nullptr) return;
    for (const RequestPtr& request : proposal->batch->requests) BOOST_TEST(passed_on.contains(request->digest));
  };
  group.serve(10);
  BOOST_TEST(passed_on.size() >= 10u);
  BOOST_TEST(group.view() == 0u);
}

BOOST_AUTO_TEST_CASE(bad_checkpoint_is_convicted_and_the_true_ones_stabilise) {
  Group group(2, "bad-checkpoint");
  group.serve(40);
  BOOST_TEST(group.rejected(RejectReason::contradicts_vote) > 0u);
  BOOST_TEST(group.convictions().contains("conflicting_checkpoints"));
  group.for_each_correct([&](std::uint32_t id) {
    BOOST_TEST(
        group.cluster.run_until([&] { return group.cluster.host(id).status().stable_checkpoint.value >= 32; }, 5'000));
  });
}

BOOST_AUTO_TEST_CASE(bad_view_change_is_refused_and_convicted) {
  std::set<std::string> convictions;
  for (const std::uint64_t seed : {1u, 2u, 3u}) {  // which of its lies are read depends on who asks for a view first
    Group group(2, "bad-view-change", seed);
    group.serve(10);
    // The liar asks for a view change alone. The others do not follow soon.
    group.cluster.run_for(10'000);
    BOOST_TEST(group.view() == 0u);
    for (int i = 0; i < 3; ++i) pass_liars_turn(group);
    BOOST_TEST(group.rejected(RejectReason::bad_nested_signature) > 0u);  // forged certificates
    BOOST_TEST(group.rejected(RejectReason::bad_view_change) > 0u);       // a low watermark that nothing proves
    convictions.merge(group.convictions());
  }
  BOOST_TEST(convictions.contains("bad_view_change"));
  BOOST_TEST(convictions.contains("hidden_prepared"));
}

// Each of the four replicas tells a different lie. Replica 0 sends two valid versions, for which it signs two
// view-changes.
BOOST_DATA_TEST_CASE(bad_new_view_is_convicted_and_its_sender_leads_no_more, boost::unit_test::data::xrange(4u), id) {
  Group group(id, "bad-new-view");
  group.serve(3);
  std::set<Digest> seen;
  group.on_send = [&](const Message& message) {
    const auto* new_view = dynamic_cast<const pbft::NewView*>(&message);
    if (new_view != nullptr && new_view->sender() == ReplicaId(id)) seen.insert(new_view->digest());
  };
  BOOST_TEST(pass_liars_turn(group));
  BOOST_TEST(seen.size() == (id == 0 ? 2u : 1u));
  BOOST_TEST((group.rejected(RejectReason::bad_new_view) > 0) == (id != 0));
  BOOST_TEST(group.convictions().contains(id == 0 ? "conflicting_view_changes" : "bad_new_view"));
  BOOST_TEST(!pass_liars_turn(group));
}

BOOST_AUTO_TEST_CASE(view_flood_moves_nobody) {
  Group group(3, "view-flood");
  std::uint64_t highest = 0, asked = 0;
  group.on_send = [&](const Message& message) {
    const auto* view_change = dynamic_cast<const pbft::ViewChange*>(&message);
    if (view_change == nullptr) return;
    highest = std::max(highest, view_change->view().value);
    ++asked;
  };
  group.serve(10);
  group.cluster.run_for(1'000);
  BOOST_TEST(asked > 3u * 20 * 100);  // to each of three
  BOOST_TEST(highest == 1'000'003u);  // its first turn from a million on
  BOOST_TEST(group.rejected(RejectReason::superseded) > 0u);
  BOOST_TEST(group.view() == 0u);
  BOOST_TEST(!pass_liars_turn(group));  // it has left its own view already
  BOOST_TEST(group.view() == 4u);
}

BOOST_AUTO_TEST_CASE(bad_votes_are_refused_and_stop_nobody) {
  Group group(3, "bad-votes");
  std::set<std::string> kinds;
  group.on_send = [&](const Message& message) { kinds.insert(std::string(message.name())); };
  group.serve(20);
  BOOST_TEST(kinds.contains("commit"));
  BOOST_TEST(kinds.contains("prepare"));
  BOOST_TEST(kinds.contains("proof"));
  BOOST_TEST(group.rejected(RejectReason::bad_signature) > 100u);
  BOOST_TEST(group.convictions().empty());  // what nobody signed convicts nobody
  BOOST_TEST(group.view() == 0u);
}

BOOST_AUTO_TEST_CASE(stuffed_view_changes_are_valid_and_move_nobody) {
  Group group(3, "stuffed-view-changes:pause_ms=100");
  std::uint64_t highest = 0;
  std::size_t most_prepared = 0;
  group.on_send = [&](const Message& message) {
    const auto* view_change = dynamic_cast<const pbft::ViewChange*>(&message);
    if (view_change == nullptr) return;
    highest = std::max(highest, view_change->view().value);
    most_prepared = std::max(most_prepared, view_change->body.prepared.size());
  };
  group.serve(80);
  group.cluster.run_for(2'000);
  BOOST_TEST(highest > 10u);
  BOOST_TEST(most_prepared >= 32u);
  BOOST_TEST(group.rejected(RejectReason::bad_view_change) == 0u);
  BOOST_TEST(group.convictions().empty());
  BOOST_TEST(group.view() == 0u);
}

BOOST_AUTO_TEST_CASE(far_behind_is_sent_old_slots_again_and_again) {
  Group group(3, "far-behind");
  std::size_t sent = 0;
  group.spy([&](ReplicaId from, const Message& message) {
    sent += from != ReplicaId(3) && message.name() == "decided-slot";
    return false;
  });
  group.serve(40);
  group.cluster.run_for(1'000);
  BOOST_TEST(sent > 100u);
  BOOST_TEST(group.view() == 0u);
}

BOOST_AUTO_TEST_CASE(false_requests_are_answered_with_nothing) {
  Group group(3, "false-requests");
  std::size_t asked = 0, given = 0;
  group.spy([&](ReplicaId from, const Message& message) {
    asked += from == ReplicaId(3) && message.name() == "state-request";
    const auto* answer = dynamic_cast<const StateAnswer*>(&message);
    for (std::size_t i = 0; answer != nullptr && i < answer->given.size(); ++i) given += answer->given[i].leaves.size();
    return false;
  });
  group.serve(40);
  BOOST_TEST(asked > 100u);
  BOOST_TEST(given == 0u);
}

BOOST_DATA_TEST_CASE(random_lies_of_every_kind_are_tolerated, boost::unit_test::data::make({1, 2, 3, 4, 5, 6}), seed) {
  Group group(0, fmt::format("random:seed={}", seed), static_cast<std::uint64_t>(seed));
  std::set<std::string> kinds;
  group.on_send = [&](const Message& message) { kinds.insert(std::string(message.name())); };
  group.serve(60);
  pass_liars_turn(group);
  BOOST_TEST(kinds.size() >= 7u);
  const std::uint64_t refused =
      group.rejected(RejectReason::stale_view) + group.rejected(RejectReason::future_view) +
      group.rejected(RejectReason::outside_watermarks) + group.rejected(RejectReason::contradicts_vote) +
      group.rejected(RejectReason::digest_mismatch) + group.rejected(RejectReason::bad_carried_signature);
  BOOST_TEST(refused > 20u);
  BOOST_TEST(!group.convictions().empty());
}

BOOST_DATA_TEST_CASE(a_liar_lies_the_same_way_again, boost::unit_test::data::make(all_strategies()), name) {
  const auto run_once = [&] {
    Group group(1, name);
    std::string seen;
    group.cluster.hooks().on_transmit = [&](std::uint32_t from, std::uint32_t to, const Message& message, const auto&) {
      seen += fmt::format("{} -> {} {}\n", from, to, message.name());
    };
    group.serve(10);
    pass_liars_turn(group);
    return seen;
  };
  BOOST_TEST(run_once() == run_once());
}

// The liar is the primary, and in the full tier also a backup.
BOOST_DATA_TEST_CASE(every_strategy_is_tolerated,
                     boost::unit_test::data::make(all_strategies()) *
                         boost::unit_test::data::xrange(testing::by_tier(1, 2)),
                     name, is_backup) {
  Group group(is_backup != 0 ? 3 : 0, name);
  group.serve(20);
  // A replica gets no turn if it is convicted, if its status does not arrive (`false-requests` pushes out its status
  // with its own flood), or if it has asked for a later view.
  const std::set<std::string> skipped = {"silent", "false-requests", "view-flood", "stuffed-view-changes"};
  if (!pass_liars_turn(group) && !skipped.contains(name)) BOOST_TEST(group.convictions().size() > 0u);
  group.serve(20);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace adversary_strategies_test
