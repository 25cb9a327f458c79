// An operator in a simulated world that makes one change of the group or of its clients.
#pragma once

#include "replica/reconfig/messages.hpp"

namespace breakwater::sim {

class Cluster;

// What an operator wants. All else stays as it is, but every member gets new keys.
struct Change {
  enum class Step : std::uint8_t { keys, approval, readiness_check, readiness, reconfigure, reconfiguration, over };

  std::uint32_t by = 0;  // the operator's client
  std::set<std::uint32_t> add = {}, remove = {};
  std::set<std::uint32_t> absent = {};  // also those that turn out not to answer, if the budget allows it
  bool replaces_lost = true;            // otherwise a member without its store becomes vacant
  std::optional<std::string> engine = {};
  std::optional<std::uint32_t> first = {}, rules = {}, operators_needed = {};
  std::optional<std::uint64_t> checkpoint_interval = {}, log_window = {};
  Step stops_before = Step::over;  // it is interrupted there
  std::uint32_t attempts = 2;
};

// It sees only what a real operator sees, except that it knows the liars and keeps each plan within its fault budget.
// If two approvals are needed, the other operator gives the second. `world` must outlive it. One thread.
class Operator {
 public:
  Operator(Cluster& world, Change change) : world_(world), change_(std::move(change)) {}
  Operator(Cluster& world, std::uint32_t client, Proposal proposal);

  void act();  // at each tick
  bool is_done() const { return step_ == Step::over; }
  bool has_succeeded() const { return has_succeeded_; }
  const std::string& last_error() const { return last_error_; }  // why its last attempt failed
  // The latest plan. The caller guarantees that there is one.
  const PlannedChange& plan() const { return std::get<PlannedChange>(*proposal_); }
  // The reconfigure command with the readiness signatures so far, even if some are missing.
  Reconfigure reconfigure() const;

 private:
  using Step = Change::Step;
  void go_to(Step step);
  void fail(std::string why);
  bool changes_group() const { return !proposal_ || std::holds_alternative<PlannedChange>(*proposal_); }
  GroupQuery question_for_keys(const ChainEntry& chain_entry, ReplicaId id) const;
  void collect_keys();
  PlannedChange make_plan(const ChainEntry& chain_entry) const;
  void approve();
  void keep_client_busy();
  void use_changed_client();
  void collect_readiness();
  // Submits the command once. Returns its result when that has come.
  std::optional<GroupResult> result_of(const GroupCommand& command, std::uint32_t client);

  Cluster& world_;
  Change change_;
  Step step_ = Step::keys;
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
Change draw_change(Cluster& world, std::uint32_t client, std::uint64_t seed);
Proposal draw_proposal(Cluster& world, std::uint64_t seed);

}  // namespace breakwater::sim
