// What replicas measure, and what the doctor and the metrics make of reports that may be lies.
#include <boost/test/unit_test.hpp>

#include "admin/health/diagnosis.hpp"
#include "admin/progress.hpp"
#include "admin/reconfig/group_change.hpp"
#include "admin/reconfig/operator_session.hpp"
#include "crypto/batch.hpp"
#include "gateway/http/shared_bodies.hpp"
#include "gateway/metrics.hpp"
#include "node/monitoring/metrics.hpp"
#include "node/monitoring/state_comparison.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::monitoring_test {

using namespace std::chrono_literals;
using Verdict = Diagnosis::Verdict;

BOOST_AUTO_TEST_SUITE(watch)

std::chrono::steady_clock::time_point steady_now;
const Clocks kManualClocks{[] { return steady_now; }, nullptr};

struct PhaseMessage final : Message {
  PhaseMessage(SlotPhase::Kind kind, std::uint64_t slot) : phase_{kind, SequenceNumber(slot)} {}
  MessageKind kind() const override { return MessageKind::commit; }
  ReplicaId sender() const override { return {}; }
  std::optional<SlotPhase> phase() const override { return phase_; }
  SlotPhase phase_;
};

StatusReport report_of(const Metrics& metrics) {
  StatusReport report;
  metrics.report(report);
  return report;
}

BOOST_AUTO_TEST_CASE(a_late_vote_is_not_missed_and_a_vote_from_the_far_future_excuses_nothing) {
  Metrics metrics(kManualClocks);
  metrics.begin_configuration({ReplicaId(1), ReplicaId(2)}, SequenceNumber(10));
  metrics.note_vote(ReplicaId(2), PhaseMessage(SlotPhase::Kind::last_vote, 1'000'000));
  for (std::uint64_t slot = 11; slot <= 13; ++slot) {
    metrics.note_proposal(PhaseMessage(SlotPhase::Kind::proposal, slot));
    steady_now += 7ms;
    metrics.executed(SequenceNumber(slot));
  }
  for (int second = 0; second < 3; ++second) {
    metrics.observe({});
    metrics.note_vote(ReplicaId(1), PhaseMessage(SlotPhase::Kind::last_vote, 13));
    steady_now += Metrics::kVoteTimeout;
  }
  BOOST_TEST(report_of(metrics).missed_votes.at(ReplicaId(1)) == 0u);
  BOOST_TEST(report_of(metrics).missed_votes.at(ReplicaId(2)) == 3u);
  BOOST_TEST(report_of(metrics).commits.counts.at(10'000) == 3u);
  BOOST_TEST(report_of(metrics).commits.sum_us == 21'000u);
}

BOOST_AUTO_TEST_CASE(one_slow_write_does_not_make_a_slow_disk) {
  Metrics metrics(kManualClocks);
  for (const auto time : {1ms, 900ms, 2ms, 3ms, 1ms}) metrics.synced(time);
  BOOST_TEST(report_of(metrics).syncs.recent_us == 2000u);
}

BOOST_AUTO_TEST_CASE(progress_names_the_rate_and_the_time_left) {
  BOOST_TEST(progress_text(1200, 5200, "commands", 3s) == "1200 of 5200 commands, 400 a second, 10 s left");
  BOOST_TEST(progress_text(2, 20, "cases", 20s) == "2 of 20 cases, 10 s each, 3 min left");
  BOOST_TEST(progress_text(0, 20, "cases", 20s) == "0 of 20 cases");
}

// Four PBFT replicas on other hosts. All answer, and all is well.
struct HealthCheckFixture {
  HealthCheckFixture() {
    health_check.cluster.config.engine = "pbft";
    for (ReplicaId id; id.value < 4; id = id.next()) {
      Member& member = health_check.cluster.config.replicas[id];
      member.id = id;
      member.host = "192.0.2.1";
      member.key.bytes[0] = member.transport_key.bytes[0] = 1;
      report(id.value).replica = id;
      report(id.value).configuration = 1;
      report(id.value).role = id.value == 0 ? ReplicaRole::primary : ReplicaRole::backup;
    }
    health_check.group.can_decide = true;
  }
  StatusReport& report(std::uint32_t id) { return health_check.group.reports[ReplicaId(id)]; }
  void silence(std::uint32_t id) {
    health_check.group.reports.erase(ReplicaId(id));
    health_check.processes[ReplicaId(id)] = ReplicaProcess::elsewhere;
    health_check.group.can_decide = health_check.group.reports.size() >= 3;
  }
  Verdict verdict_from_reports() const {
    HealthCheck check = health_check;
    check.probe = ProbeResult::not_tried;
    check.group.evaluate(check.cluster.config);
    return diagnose(check).verdict;
  }

  HealthCheck health_check{{"/nowhere", {}}, 1, "desk-1", ProbeResult::answered, false, {}, {}, {}};
};

BOOST_FIXTURE_TEST_CASE(one_byzantine_replica_gets_nobody_blamed, HealthCheckFixture) {
  BOOST_TEST(diagnose(health_check).verdict == Verdict::healthy);
  report(3).settings = {{"pipeline", "7"}};
  report(3).call_table_used_percent = report(3).capacity_used_percent = 100;
  BOOST_TEST(diagnose(health_check).findings.empty());
  report(3).suspects = report(3).silent_peers = {ReplicaId(0), ReplicaId(1), ReplicaId(2)};
  report(3).with_other_settings = report(3).twinned = {ReplicaId(1)};
  report(3).executed = SequenceNumber(1'000'000);
  const Diagnosis diagnosis = diagnose(health_check);
  BOOST_TEST(diagnosis.verdict == Verdict::degraded);
  for (const Finding& finding : diagnosis.findings)
    BOOST_TEST(finding.replica.value_or(ReplicaId(3)).value == 3u, finding.what);
}

BOOST_FIXTURE_TEST_CASE(a_replica_that_stays_one_slot_behind_is_no_spare, HealthCheckFixture) {
  for (std::uint32_t id = 0; id < 3; ++id) report(id).executed = SequenceNumber(1);
  const auto faults_left_after = [&](std::uint32_t settled_at) {
    report(settled_at).settled = SequenceNumber(1);
    health_check.group.evaluate(health_check.cluster.config);
    return diagnose(health_check).faults_left.value();
  };
  BOOST_TEST(faults_left_after(0) == 1u);  // one replica may lie
  BOOST_TEST(faults_left_after(1) == 0u);
  BOOST_TEST(!health_check.group.voting().contains(ReplicaId(3)));
  BOOST_TEST(diagnose(health_check).findings.at(0).cause == "behind");
  BOOST_TEST(problem_of(report(3), diagnose(health_check), Quorums::byzantine(4)).has_value());
}

BOOST_FIXTURE_TEST_CASE(clocks_that_agree_may_still_keep_holds_from_expiring, HealthCheckFixture) {
  report(0).agreed_time_ahead_ms = 3'600'000;
  BOOST_TEST(diagnose(health_check).findings.empty());  // one replica may lie
  report(1).agreed_time_ahead_ms = 3'600'000;
  BOOST_TEST(diagnose(health_check).findings.at(0).what.starts_with("agreed time is 3600 s ahead"));
  BOOST_TEST(diagnose(health_check).findings.at(0).fix.contains("group restore plan"));
  BOOST_TEST(diagnose(health_check).summary.contains("refuses deadlines"));
  BOOST_TEST(diagnose(health_check).agreed_time_ahead_ms == 3'600'000u);
  report(1).agreed_time_ahead_ms = 0;
  for (std::uint32_t id = 0; id < 3; ++id) health_check.group.clocks_ahead[ReplicaId(id)] = -std::chrono::hours(1);
  BOOST_TEST(diagnose(health_check).findings.at(0).cause == "clock");
}

BOOST_FIXTURE_TEST_CASE(one_replica_with_a_wrong_digest_is_no_fork_but_two_are, HealthCheckFixture) {
  for (std::uint32_t id = 0; id < 4; ++id) report(id).state_digest.bytes[0] = id == 3 ? 2 : 1;
  for (std::uint32_t id = 0; id < 4; ++id) report(3).mismatches.emplace(id, 7);
  report(3).suspects = {ReplicaId(0), ReplicaId(1), ReplicaId(2)};
  const Diagnosis diagnosis = diagnose(health_check);
  BOOST_TEST(diagnosis.verdict == Verdict::degraded);
  BOOST_TEST(diagnosis.faults_left == 0u);
  for (std::uint32_t id = 0; id < 4; ++id)
    BOOST_TEST(problem_of(report(id), diagnosis, Quorums::byzantine(4)).has_value() == (id == 3));
  report(2).state_digest = report(3).state_digest;
  BOOST_TEST(diagnose(health_check).verdict == Verdict::forked);
}

BOOST_FIXTURE_TEST_CASE(more_faulty_replicas_than_f_are_never_fine, HealthCheckFixture) {
  report(2).suspects = report(3).suspects = {ReplicaId(0)};
  BOOST_TEST(diagnose(health_check).verdict == Verdict::degraded);
  report(3).mismatches = {{ReplicaId(3), SequenceNumber(7)}};  // it was quarantined once
  BOOST_TEST(diagnose(health_check).verdict == Verdict::compromised);
  report(3).mismatches.clear();
  report(2).suspects = report(3).suspects = {ReplicaId(0), ReplicaId(1)};
  BOOST_TEST(diagnose(health_check).verdict == Verdict::compromised);
  report(3).mismatches = {{ReplicaId(2), SequenceNumber(7)}};
  BOOST_TEST(diagnose(health_check).verdict == Verdict::forked);
  health_check.cluster.config.number = 2;  // the reports are now about a configuration that has ended
  BOOST_TEST(diagnose(health_check).verdict != Verdict::forked);
  BOOST_TEST(health_check.group.convicted(health_check.cluster.config).empty());
}

BOOST_FIXTURE_TEST_CASE(one_report_convicts_nobody_under_either_engine, HealthCheckFixture) {
  report(3).suspects = {ReplicaId(0)};
  for (const char* engine : {"pbft", "raft"}) {
    health_check.cluster.config.engine = engine;
    BOOST_TEST(health_check.group.convicted(health_check.cluster.config).empty(), engine);
  }
}

BOOST_FIXTURE_TEST_CASE(twins_count_as_a_liar_while_they_run_but_convict_nobody, HealthCheckFixture) {
  report(0).twinned = {ReplicaId(2)};
  BOOST_TEST(diagnose(health_check).verdict == Verdict::healthy);

  report(1).twinned = {ReplicaId(2)};
  const Diagnosis diagnosis = diagnose(health_check);
  BOOST_TEST(diagnosis.verdict == Verdict::degraded);
  BOOST_TEST(diagnosis.findings.at(0).cause == "twins");
  BOOST_TEST(diagnosis.faults_left == 0u);
  BOOST_TEST(problem_of(report(2), diagnosis, Quorums::byzantine(4)).has_value());
  BOOST_TEST(gateway::metrics_text(health_check).contains(R"(breakwater_distrusted{replica="2"} 1)"));
  BOOST_TEST(health_check.group.convicted(health_check.cluster.config).empty());

  health_check.cluster.config.engine = "raft";
  BOOST_TEST(diagnose(health_check).verdict == Verdict::compromised);
}

BOOST_FIXTURE_TEST_CASE(a_connection_that_hangs_may_end_at_a_proxy, HealthCheckFixture) {
  silence(3);
  health_check.hanging = {ReplicaId(3)};
  BOOST_TEST(diagnose(health_check).findings.at(0).cause == "hangs");
  report(0).silent_peers = report(1).silent_peers = {ReplicaId(3)};
  BOOST_TEST(diagnose(health_check).findings.at(0).cause == "down");

  health_check.probe = ProbeResult::not_sent;
  for (std::uint32_t id = 0; id < 3; ++id) {
    silence(id);
    health_check.hanging.emplace(id);
  }
  BOOST_TEST(diagnose(health_check).verdict == Verdict::cannot_tell);
}

BOOST_AUTO_TEST_CASE(replicas_compare_their_states_though_one_is_always_ahead) {
  for (const std::uint64_t forks_at : {30, 1000}) {
    std::uint64_t slot = 0;
    const auto root_after = [&](std::uint64_t n, bool is_forked) {
      Digest root;
      root.bytes[0] = static_cast<std::uint8_t>(n);
      root.bytes[1] = is_forked && n >= forks_at;
      return root;
    };
    StateComparison ahead([&] { return root_after(slot + 20, true); }), behind([&] { return root_after(slot, false); });
    while (++slot < 100) {
      ahead.executed({SequenceNumber(slot + 20), {}, nullptr, (slot + 20) % 8 == 0});
      behind.executed({SequenceNumber(slot), {}, nullptr, slot % 8 == 0});
      if (const auto root = ahead.next_root(SequenceNumber(slot + 20)))
        behind.heard(ReplicaId(0), *root, SequenceNumber(slot));
      if (const auto root = behind.next_root(SequenceNumber(slot)))
        ahead.heard(ReplicaId(1), *root, SequenceNumber(slot + 20));
    }
    StatusReport of_ahead, of_behind;
    ahead.report(of_ahead);
    behind.report(of_behind);
    BOOST_TEST(of_ahead.mismatches[ReplicaId(1)].value == (forks_at == 30 ? 32u : 0u));
    BOOST_TEST(of_behind.mismatches.size() == (forks_at == 30 ? 1u : 0u));
  }
}

BOOST_AUTO_TEST_CASE(different_batches_are_a_mismatch_even_if_they_lead_to_one_state) {
  const auto mismatches = [](std::uint64_t first_slot, std::uint64_t time) {
    StateComparison own([] { return Digest{}; }), peer([] { return Digest{}; });
    for (SequenceNumber slot(1); slot.value <= 4; slot = slot.next()) {
      own.executed({slot, {}, make_batch(AgreedTime(1), {}), slot.value == 4});
      if (slot.value >= first_slot)
        peer.executed({slot, {}, make_batch(AgreedTime(slot.value == 2 ? time : 1), {}), slot.value == 4});
    }
    own.heard(ReplicaId(1), peer.latest_root().value(), SequenceNumber(4));
    StatusReport report;
    own.report(report);
    return report.mismatches.size();
  };
  BOOST_TEST(mismatches(1, 1) == 0u);
  BOOST_TEST(mismatches(1, 2) == 1u);
  BOOST_TEST(mismatches(3, 1) == 0u);  // the peer has restarted, and does not know the earlier batches
}

BOOST_FIXTURE_TEST_CASE(silence_means_stuck_only_if_a_weak_quorum_confirms_it, HealthCheckFixture) {
  health_check.probe = ProbeResult::not_sent;
  silence(2);
  silence(3);
  report(0).silent_peers = {ReplicaId(2), ReplicaId(3)};
  BOOST_TEST(diagnose(health_check).verdict == Verdict::cannot_tell);
  report(1).silent_peers = report(0).silent_peers;
  BOOST_TEST(diagnose(health_check).verdict == Verdict::stuck);
}

BOOST_FIXTURE_TEST_CASE(a_replica_that_is_only_out_of_reach_may_keep_the_group_working, HealthCheckFixture) {
  health_check.probe = ProbeResult::not_sent;
  silence(2);
  report(3).role = ReplicaRole::paused;  // a lie
  health_check.group.can_decide = false;
  BOOST_TEST(diagnose(health_check).verdict == Verdict::cannot_tell);
}

BOOST_FIXTURE_TEST_CASE(a_byzantine_replica_chooses_neither_the_open_slot_nor_who_is_missing, HealthCheckFixture) {
  health_check.probe = ProbeResult::unanswered;
  report(0).open = report(1).open = OpenSlot{SequenceNumber(7), "commit", {ReplicaId(2)}};
  for (const OpenSlot& false_claim :
       {OpenSlot{SequenceNumber(3), "prepare", {}}, OpenSlot{SequenceNumber(7), "commit", {ReplicaId(0)}}}) {
    report(3).open = false_claim;
    BOOST_TEST(diagnose(health_check).open == report(0).open);
  }
}

BOOST_FIXTURE_TEST_CASE(a_byzantine_replica_can_neither_break_the_metrics_nor_add_many_series, HealthCheckFixture) {
  const auto lines = [&] { return std::ranges::count(gateway::metrics_text(health_check), '\n'); };
  const auto honest = lines();
  report(3).version = R"(x"} 1 \)";
  for (std::uint32_t i = 4; i < 500; ++i) report(3).round_trips_us[ReplicaId(i)] = report(3).commits.counts[i] = 1;
  BOOST_TEST(lines() == honest);
  BOOST_TEST(gateway::metrics_text(health_check).contains(R"(version="x\"} 1 \\")"));
}

BOOST_FIXTURE_TEST_CASE(a_time_limit_must_fit_the_disks_that_a_quorum_needs, HealthCheckFixture) {
  const Configuration present = health_check.cluster.config;
  Configuration next = present;
  next.protocol.view_change_timeout_cap_ms = 200;
  for (const auto& [id, member] : present.replicas) health_check.group.clocks_ahead[id] = {};
  report(3).syncs.recent_us = 100'000;
  expect_timeouts_to_fit(present, next, health_check.group);
  silence(2);
  BOOST_CHECK_THROW(expect_timeouts_to_fit(present, next, health_check.group), GroupCommandError);
  expect_timeouts_to_fit(next, next, health_check.group);  // a limit that stays
}

BOOST_FIXTURE_TEST_CASE(a_group_is_stuck_if_nobody_hears_a_quorum_or_too_many_wait_in_vain, HealthCheckFixture) {
  report(0).stalled_ms = 11'000;
  BOOST_TEST(verdict_from_reports() != Verdict::stuck);
  report(1).stalled_ms = 11'000;
  BOOST_TEST(verdict_from_reports() == Verdict::stuck);
  report(0).stalled_ms = report(1).stalled_ms = 0;
  const auto after_cut = [&](std::uint32_t a, std::uint32_t b) {
    report(a).silent_peers.emplace(b);
    report(b).silent_peers.emplace(a);
    return verdict_from_reports();
  };
  BOOST_TEST(after_cut(0, 1) == Verdict::degraded);
  BOOST_TEST(after_cut(2, 3) == Verdict::degraded);
  BOOST_TEST(after_cut(1, 2) == Verdict::degraded);
  BOOST_TEST(after_cut(0, 3) == Verdict::stuck);
}

BOOST_FIXTURE_TEST_CASE(one_backup_that_hears_a_quorum_cannot_replace_the_primary, HealthCheckFixture) {
  for (const auto& [a, b] : {std::pair(0u, 1u), {0, 2}, {0, 3}, {1, 2}}) {
    report(a).silent_peers.emplace(b);
    report(b).silent_peers.emplace(a);
  }
  BOOST_TEST(name_of(verdict_from_reports()) == "stuck");
  for (const std::uint32_t id : {1, 2, 3}) report(id).view = ViewNumber(3);
  BOOST_TEST(name_of(verdict_from_reports()) == "degraded");
}

BOOST_FIXTURE_TEST_CASE(a_full_idempotency_table_is_a_finding, HealthCheckFixture) {
  report(0).call_table_used_percent = report(1).call_table_used_percent = 100;
  BOOST_TEST(diagnose(health_check).findings.at(0).cause == "idempotency_table_full");
}

BOOST_FIXTURE_TEST_CASE(a_raft_leader_that_only_its_followers_reach_still_leads, HealthCheckFixture) {
  health_check.cluster.config.engine = "raft";
  silence(0);
  health_check.group.late = {ReplicaId(0)};
  const auto with = [&](ReplicaRole role, std::uint64_t stalled_ms) {
    for (auto& [id, each] : health_check.group.reports) {
      each.role = role;
      each.stalled_ms = stalled_ms;
      each.round_trips_us[ReplicaId(0)] = 1;
    }
    return verdict_from_reports();
  };
  BOOST_TEST(with(ReplicaRole::follower, 0) == Verdict::degraded);
  BOOST_TEST(with(ReplicaRole::candidate, 1000) == Verdict::cannot_tell);
  BOOST_TEST(with(ReplicaRole::candidate, 6000) == Verdict::stuck);
}

BOOST_AUTO_TEST_CASE(a_body_that_is_being_read_is_evicted_last) {
  using gateway::SharedBodies;
  const std::string bytes(8 * SharedBodies::kPageBytes, 'x');
  SharedBodies texts;
  const auto add = [&] { return texts.add(bytes, 3 * bytes.size()); };
  const auto oldest = add(), stalled = add(), finished = add();
  const auto busy = SharedBodies::response("", oldest, 0), idle = SharedBodies::response("", stalled, 0);
  BOOST_TEST(busy.headers.at("Content-Length") == std::to_string(bytes.size()));
  busy.more();
  SharedBodies::response("", finished, 0).more();

  const auto fourth = SharedBodies::response("", add(), 0);
  BOOST_TEST(finished->bytes.empty());
  BOOST_TEST(!stalled->bytes.empty());
  add();
  BOOST_TEST(!idle.more().has_value());
  texts.add(bytes + bytes + bytes + bytes, 3 * bytes.size());  // too long by itself
  BOOST_TEST(busy.more().has_value() != fourth.more().has_value());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::monitoring_test
