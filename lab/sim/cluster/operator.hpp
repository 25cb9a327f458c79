// A simulated operator that makes one change of the group's configuration or of its clients.
#pragma once

#include "lab/sim/cluster/clients.hpp"

namespace breakwater::sim {

enum class ChangePhase : std::uint8_t {
  keys,
  approval,
  readiness_check,
  readiness,
  reconfigure,
  reconfiguration,
  over
};

// What an operator wants. All else stays as it is, but every member gets new keys.
struct Change {
  std::uint32_t by = 0;  // the operator's client id
  std::set<std::uint32_t> add = {}, remove = {};
  std::set<std::uint32_t> absent = {};  // members to plan as absent, besides those that do not answer
  bool replaces_lost = true;            // otherwise a member without its store becomes vacant
  std::optional<std::string> engine = {};
  std::optional<std::uint32_t> first = {}, protocol_version = {}, operators_needed = {};
  std::optional<std::uint64_t> checkpoint_interval = {}, log_window = {};
  ChangePhase stops_before = ChangePhase::over;  // the phase at which the operator is interrupted
  std::uint32_t attempts = 2;
};

// The operator sees only what a real one sees, except that it knows the Byzantine hosts, and plans no configuration
// with more than f faults. If two approvals are needed, the group's other operator gives the second.
class Operator {
 public:
  // Registers the plan, so that no later fault takes it above f faults. Returns false if it has more than f already.
  using ReserveBudget = std::function<bool(const PlannedChange&)>;
  Operator(Context& context, Hosts& hosts, Clients& clients, ReserveBudget reserve_budget, Change change,
           std::optional<Proposal> proposal);

  void act();  // at each tick
  bool is_done() const { return phase_ == ChangePhase::over; }
  bool has_succeeded() const { return has_succeeded_; }
  const std::string& last_error() const { return last_error_; }  // why its last attempt failed
  // The latest plan. The caller guarantees that there is one.
  const PlannedChange& plan() const { return std::get<PlannedChange>(*proposal_); }
  // The reconfigure command with the readiness signatures so far, even if some are missing.
  Reconfigure reconfigure() const;

 private:
  void go_to(ChangePhase phase);
  void fail(std::string why);
  bool changes_group() const { return !proposal_ || std::holds_alternative<PlannedChange>(*proposal_); }
  GroupQuery question_for_keys(const ChainEntry& chain_entry, ReplicaId id) const;
  void collect_keys();
  PlannedChange make_plan(const ChainEntry& chain_entry) const;
  void approve();
  void keep_client_busy();
  void use_changed_client();
  void collect_readiness();
  // Submits the command at the first call. Returns the command's result once that has come.
  std::optional<GroupResult> result_of(const GroupCommand& command, std::uint32_t client);

  const Context& context_;
  Hosts& hosts_;
  Clients& clients_;
  ReserveBudget reserve_budget_;
  Change change_;
  ChangePhase phase_ = ChangePhase::keys;
  std::uint64_t since_ms_ = 0, ticks_ = 0;
  Digest ends_;  // the configuration that it wants to end
  std::map<ReplicaId, std::optional<PublicKeys>> keys_;
  std::set<ReplicaId> unready_;
  std::optional<Proposal> proposal_;
  std::optional<std::size_t> call_;
  bool needs_other_operator_ = false, has_succeeded_ = false;
  std::uint32_t readiness_checks_ = 0;
  SequenceNumber readiness_check_;
  std::map<ReplicaId, Readiness> ready_;
  std::string last_error_;
};

// These draw an operator's change from a seed.
Change draw_change(const ClusterOptions& options, const Chain& history, std::uint32_t client, std::uint64_t seed);
Proposal draw_proposal(Clients& clients, std::uint64_t seed);

}  // namespace breakwater::sim
