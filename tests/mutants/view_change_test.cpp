// Directed scenarios for mutants of the view change.
#include <boost/test/unit_test.hpp>

#include "node/host/hosted_engine.hpp"
#include "tests/mutants/fixture.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/pbft_config.hpp"
#include "tests/support/signed_request.hpp"

namespace breakwater::testing::view_change_test {

namespace {

// Only replica 0 decides slot 1, and then falls silent. Replicas 2 and 3 prepared the slot and ask for view 1, whose
// primary is the liar. The liar proposes another batch for slot 1, which contradicts the decision of replica 0.
class Usurper {
 public:
  Usurper() : fixture(options()) {
    fixture.set_filter([this](ReplicaId from, ReplicaId to, const Message& m) {
      if (cut_off_) return from.value != 0 && to.value != 0;
      return m.name() != "decided-slot" && (m.name() != "commit" || to.value == 0);
    });
    fixture.open_voyage();
    fixture.cluster.run_for(200);
    cut_off_ = true;
    fixture.cluster.run_for(1500);
    fixture.send_as(1, {2, 3}, std::make_shared<Status>(ReplicaId(1)));  // a silent replica would get no turn
    fixture.cluster.run_until([&] { return vote_of(2) && vote_of(3); }, 20'000);
    other = fixture.batch(1, 8841);
  }
  ViewChangePtr vote_of(std::uint32_t id) const { return fixture.last_sent<ViewChange>(id, 1); }

  void submit(ViewChange::Body own) {
    BOOST_REQUIRE(vote_of(2));
    BOOST_REQUIRE(vote_of(3));
    const std::vector<ViewChangePtr> v{fixture.view_change(1, 1, 0, std::move(own)), vote_of(2), vote_of(3)};
    fixture.send_as(1, {2, 3}, fixture.new_view(1, 1, v, {other->digest}));
    fixture.cluster.run_for(50);
    fixture.send_as(1, {2, 3}, std::make_shared<BatchBody>(ReplicaId(1), other));
    fixture.send_as(1, {2, 3}, std::make_shared<Commit>(fixture.sign(StatementKind::commit, 1, 1, 1, other->digest)));
    fixture.cluster.run_for(500);
    fixture.check_safe_and_live();
  }

  Fixture fixture;
  BatchPtr other;

 private:
  static ClusterOptions options() {
    ClusterOptions out;
    out.byzantine[1] = Fixture::kScripted;
    return out;
  }
  bool cut_off_ = false;
};

}  // namespace

BOOST_AUTO_TEST_SUITE(directed)

// The liar's own view-change carries a certificate that it made all alone.
BOOST_AUTO_TEST_CASE(new_view_skips_certificates) {
  Usurper usurper;
  Fixture& fixture = usurper.fixture;
  const SignedStatement vote = fixture.sign(StatementKind::prepare, 1, 0, 1, usurper.other->digest);
  Certificate alone{without_signer(vote.statement), {{ReplicaId(1), vote.signature}}};
  ViewChange::Body body;
  body.prepared.push_back({fixture.sign(StatementKind::pre_prepare, 1, 0, 1, usurper.other->digest), std::move(alone)});
  usurper.submit(std::move(body));
}

// The liar's set O does not follow from the view-changes.
BOOST_AUTO_TEST_CASE(o_unchecked) { Usurper().submit({}); }

// In slot 1, replica 3 prepared one batch in view 0, and replica 0 decided another in view 1. In view 2 the later batch
// must win.
BOOST_AUTO_TEST_CASE(lowest_view_wins) {
  Fixture fixture({});
  std::uint64_t view = 0;
  fixture.set_filter([&view](ReplicaId from, ReplicaId to, const Message& m) {
    const auto* vote = dynamic_cast<const StatementMessage*>(&m);
    const bool is_old = vote != nullptr && m.name() != "new-view" && vote->view() < ViewNumber(view);
    const bool to_others = m.name() == "commit" || m.name() == "decided-slot";
    if (view == 0) return m.name() == "prepare" ? to.value == 3 : !to_others;
    if (view == 1) return from.value != 3 && to.value != 3 && !is_old && (!to_others || to.value == 0);
    return from.value != 0 && to.value != 0 && !is_old;
  });
  fixture.open_voyage();
  fixture.cluster.run_for(500);
  view = 1;
  const auto decided = [&] { return fixture.cluster.host(0).status().executed.value == 1; };
  BOOST_REQUIRE(fixture.cluster.run_until(decided, 20'000));
  view = 2;
  fixture.cluster.run_until([&] { return fixture.cluster.host(2).status().executed.value > 0; }, 20'000);
  fixture.check_safe_and_live();
}

// A liar claims a stable checkpoint that nobody but itself signed; the new primary counts its view-change.
BOOST_AUTO_TEST_CASE(min_s_unproven) {
  ClusterOptions options;
  options.byzantine[0] = Fixture::kScripted;
  Fixture fixture(options);
  const SignedStatement vote =
      fixture.sign(StatementKind::checkpoint, 0, 0, options.checkpoint_interval, hash("any root", {}));
  ViewChange::Body body;
  body.stable_checkpoint = Certificate{without_signer(vote.statement), {{ReplicaId(0), vote.signature}}};
  // The new primary lacks replica 3's view-change, and reads the bodies once it is in that view.
  fixture.set_filter([](ReplicaId from, ReplicaId to, const Message& m) {
    return from.value != 3 || to.value != 1 || !m.name().starts_with("view-change");
  });
  fixture.open_voyage();
  BOOST_REQUIRE(fixture.cluster.run_until([&] { return fixture.cluster.host(1).status().view.value == 1; }, 20'000));
  fixture.send_as(0, {1, 2, 3}, fixture.view_change(0, 1, options.checkpoint_interval, std::move(body)));
  fixture.cluster.run_for(500);
  fixture.clear_filter();
  fixture.check_safe_and_live();
}

// Slot 2 is prepared, slot 1 was never seen: it must become a null request, or nothing executes ever again.
BOOST_AUTO_TEST_CASE(gaps_not_filled) {
  Fixture fixture({});
  bool lossy = true;
  fixture.set_filter([&lossy](ReplicaId, ReplicaId, const Message& m) {
    const auto* proposal = dynamic_cast<const PrePrepare*>(&m);
    const bool is_first = proposal != nullptr && proposal->sequence() == SequenceNumber(1);
    return !lossy || (!is_first && m.name() != "commit");
  });
  fixture.open_voyage();
  fixture.cluster.run_for(50);
  fixture.reserve(1, 8841);
  fixture.cluster.run_until([&] { return fixture.cluster.host(1).status().view.value == 1; }, 20'000);
  lossy = false;
  fixture.check_safe_and_live();
}

// Only replica 2 asks for view 1, because a liar makes it believe that others suspect the primary too. Then the
// prepares of view 0 arrive late. A commit from replica 2 would now be hidden from the new view.
BOOST_AUTO_TEST_CASE(votes_after_asking) {
  Fixture fixture({});
  fixture.set_filter([](ReplicaId, ReplicaId to, const Message& m) {
    return to.value != 2 || m.name() == "pre-prepare" || m.name() == "relayed-request";
  });
  const auto suspicion = std::make_shared<Status>(ReplicaId(1));
  suspicion->suspects_primary = true;
  fixture.send_as(1, {2}, suspicion);
  const std::size_t call = fixture.open_voyage();
  fixture.cluster.clients().send_request(wait_until_signed(fixture.cluster, call), ReplicaId(2));
  BOOST_REQUIRE(fixture.cluster.run_until([&] { return fixture.last_sent<ViewChange>(2, 1) != nullptr; }, 20'000));
  for (const std::uint32_t backup : {1u, 3u}) fixture.send_as(backup, {2}, fixture.last_sent<Prepare>(backup, 0));
  fixture.cluster.run_for(500);
  fixture.check_safe_and_live();
}

// A liar stuffs its view-changes. Each must cost a receiver only one signature check, or the liar could stall it.
BOOST_AUTO_TEST_CASE(bodies_unasked) {
  ClusterOptions options;
  options.byzantine[3] = Fixture::kScripted;
  Fixture fixture(options);
  fixture.open_voyage();
  fixture.settles();
  const Config config = testing::simulated_config(fixture.cluster, 0);
  const auto signed_by = [&](std::uint32_t id, StatementKind kind, std::uint64_t n) {
    const Statement s{kind, config.cluster, config.signatory(ReplicaId(id)), ViewNumber(0), SequenceNumber(n), {}};
    return SignedStatement{s, fixture.cluster.group().crypto().sign(s)};
  };
  ViewChange::Body body;  // genuine: others signed all of it
  for (std::uint64_t n = 1; n <= 30; ++n) {
    Certificate prepares{without_signer(signed_by(0, StatementKind::prepare, n).statement), {}};
    for (const std::uint32_t id : {1u, 2u}) {
      prepares.entries.push_back({ReplicaId(id), signed_by(id, StatementKind::prepare, n).signature});
    }
    body.prepared.push_back({signed_by(0, StatementKind::pre_prepare, n), std::move(prepares)});
  }
  const std::uint64_t before = fixture.cluster.group().crypto().checks();
  for (std::uint64_t view = 1; view <= 10; ++view) fixture.send_as(3, {0}, fixture.view_change(3, view, 0, body));
  fixture.cluster.run_for(5);
  const std::uint64_t checks = fixture.cluster.group().crypto().checks() - before;
  if (checks > 50) BOOST_ERROR("violated: bounded work: 10 view-changes cost " << checks << " signature checks");
  fixture.check_safe_and_live();
}

// The primary is correct, but no request reaches it. It must leave its view when f+1 others do. A liar is silent, so
// every quorum needs the primary.
BOOST_AUTO_TEST_CASE(no_join) {
  ClusterOptions options;
  options.primary_term_ticks = 1'000'000;
  options.byzantine[3] = Fixture::kScripted;
  Fixture fixture(options);
  fixture.set_filter(
      [](ReplicaId from, ReplicaId, const Message& m) { return from.value != 0 || m.name() != "pre-prepare"; });
  fixture.open_voyage();
  fixture.cluster.run_for(10'000);
  fixture.check_safe_and_live();
}

// Of seven replicas, two get no proposals and one is gone. The rest are too few to decide, and the two are too few to
// change the view.
BOOST_AUTO_TEST_CASE(proposal_not_forwarded) {
  ClusterOptions options;
  options.replicas = 7;
  Fixture fixture(options);
  fixture.set_filter([](ReplicaId from, ReplicaId to, const Message& m) {
    return from.value != 0 || to.value > 2 || m.name() != "pre-prepare";
  });
  fixture.cluster.host(6).crash();
  fixture.open_voyage();
  if (!fixture.settles(1000)) BOOST_ERROR("violated: liveness: what most backups know is not decided");
  fixture.check_safe_and_live();
}

// One backup is gone, and one sends the primary no votes. The primary can commit only if the third passes them on.
BOOST_AUTO_TEST_CASE(votes_not_forwarded) {
  Fixture fixture({});
  fixture.set_filter([](ReplicaId from, ReplicaId to, const Message& m) {
    return from.value != 3 || to.value != 0 || (m.name() != "prepare" && m.name() != "commit");
  });
  fixture.cluster.host(2).crash();
  fixture.open_voyage();
  if (!fixture.settles(1000)) BOOST_ERROR("violated: liveness: the primary lacks votes that a backup has");
  fixture.check_safe_and_live();
}

// A network slower than the first timeout: only a timeout that grows lets a view live long enough. Echoes stay fast, so
// the measured round trip does not lengthen the timeout.
BOOST_AUTO_TEST_CASE(no_back_off) {
  Fixture fixture({});
  const sim::GroupEngine& engine = fixture.cluster.group().engine();
  fixture.set_filter([&](ReplicaId from, ReplicaId to, const Message& m) {
    const MessagePtr copy = decode_message(engine.configuration, encode_message(engine.descriptor, m), from).value();
    fixture.cluster.network().inject(from, to, copy, 2500);
    return false;
  });
  fixture.open_voyage();
  if (!fixture.settles(300'000)) BOOST_ERROR("violated: liveness: no view lives long enough");
  fixture.check_safe_and_live();
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::view_change_test
