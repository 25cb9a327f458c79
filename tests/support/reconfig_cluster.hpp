// A simulated group that may change, with the oracles of lab/sim/ and the usual steps of a change.
#pragma once

#include <boost/test/unit_test.hpp>

#include "lab/sim/oracles/reconfig_oracles.hpp"
#include "pbft/messages.hpp"
#include "replica/replica.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::testing {

// Four spare hosts follow the founders. Replica `scripted_id` counts as a liar, but only the test sends its lies.
inline sim::ClusterOptions changing(std::string_view engine, std::optional<std::uint32_t> scripted_id = {}) {
  sim::ClusterOptions options;
  options.engine = engine;
  options.replicas = engine == "raft" ? 3 : 4;
  options.may_change = true;
  options.spare_hosts = 4;
  options.view_change_timeout_ticks = 50;
  if (scripted_id) options.byzantine[*scripted_id] = "silent:from=1000000000";
  return options;
}

// Every failure is a line "violated: ...", as tests/mutants/run.py expects it. One thread.
class ReconfigCluster : public sim::Cluster {
 public:
  static constexpr std::uint64_t kTimeoutMs = 20'000;

  // Opens a voyage.
  explicit ReconfigCluster(sim::ClusterOptions options) : Cluster(std::move(options)), oracles(*this) {
    oracles.expect(this->options().service);
    observe(oracles);
    clients().submit(0, booking::Open{"V", "A", 200, {}});
    settles();
  }

  sim::ReconfigOracles oracles;

  bool soon(const std::function<bool()>& holds) { return run_until(holds, kTimeoutMs); }
  bool settles() {
    return soon([&] { return all_answered(); });
  }
  std::size_t reserve(std::uint32_t client) {
    return clients().submit(client, booking::Reserve{{{"V"}, std::nullopt, "A"}, std::to_string(++bookings_)});
  }
  // Decides enough slots for a stable checkpoint that contains all earlier slots.
  void pass_checkpoint() {
    for (std::uint64_t i = 0; i < options().checkpoint_interval + 1; ++i) {
      clients().submit(sim::kDesks, booking::Confirm{"none"});
      const std::size_t last = clients().submissions() - 1;
      soon([&] { return !clients().submission(last).is_open; });
    }
    run_for(100);
  }
  std::uint64_t last_booking() const { return bookings_; }
  std::uint32_t configurations() const { return group().history().latest().configuration.number; }
  std::uint32_t leader() const {
    for (std::uint32_t id = 0; id < options().hosts(); ++id) {
      if (host(id).is_up() && is_leading(host(id).status().role)) return id;
    }
    return 0;
  }

  const sim::Operator& work_on(const sim::Change& wanted) {
    const sim::Operator& at_work = group_changes().start(wanted);
    soon([&] { return at_work.is_done(); });
    return at_work;
  }
  // True once the next configuration has begun.
  bool changes(const sim::Change& wanted) {
    return work_on(wanted).has_succeeded() && soon([&] { return group_changes().has_begun(); });
  }
  // Prepares the change, and returns the final command without sending it.
  Reconfigure prepare(sim::Change wanted) {
    wanted.stops_before = sim::ChangePhase::reconfigure;
    return work_on(wanted).reconfigure();
  }
  std::optional<GroupResult> ask_group(const GroupCommand& command, std::uint32_t client = 0) {
    const std::size_t index = clients().submit_to_group(client, command);
    soon([&] { return clients().submission(index).group_result.has_value(); });
    return clients().submission(index).group_result;
  }
  void send_to_members(const RequestPtr& request) {
    for (const auto& [id, member] : group().history().latest().configuration.replicas)
      clients().send_request(request, id);
  }
  // The two steps each make the PBFT primary propose a slot. The second slot is decided before the first.
  void decide_in_reverse(const std::function<void()>& first, const std::function<void()>& second) {
    const SequenceNumber held = host(leader()).replica().executed().next();
    network().filter([held](ReplicaId, ReplicaId, const Message& m) {
      const auto* const commit = dynamic_cast<const pbft::Commit*>(&m);
      return commit == nullptr || commit->sequence() != held;
    });
    first();
    run_for(40);
    second();
    run_for(200);
    BOOST_TEST(host(leader()).status().chosen > held);
    network().heal();
  }

  // Returns whether all is well so far.
  bool is_safe() {
    std::string problems;
    for (const std::string& property : oracles.violated_properties()) problems += property + " ";
    if (oracles.violation()) problems += "(" + oracles.violation()->detail + ")";
    if (problems.empty()) problems = violation();
    if (!problems.empty()) BOOST_ERROR("violated: " << problems);
    return problems.empty();
  }
  // The network heals, but what is down stays down. The group must be safe, and take one more booking.
  void check_safe_and_live() {
    if (!is_safe()) return;
    network().heal();
    reserve(sim::kDesks);
    soon([&] { return all_answered() || oracles.violation(); });
    if (is_safe() && !all_answered()) BOOST_ERROR("violated: liveness");
  }

 private:
  std::uint64_t bookings_ = 0;
};

}  // namespace breakwater::testing
