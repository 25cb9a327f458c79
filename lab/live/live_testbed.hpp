// The Testbed that plays a scenario on real replica processes, instead of in the simulator.
#pragma once

#include <filesystem>

#include "lab/live/live_clients.hpp"
#include "lab/live/live_group.hpp"
#include "lab/trace/recorded_run.hpp"

namespace breakwater::scenario {

// Any function may throw what play_live() throws.
class LiveTestbed : public Testbed {
 public:
  // Gives the group the scenario's rules. The run's time begins now. Both arguments must outlive this object.
  LiveTestbed(const Scenario& scenario, LiveGroup& group);

  std::uint64_t now_ms() const override;
  bool advance(std::uint64_t until_ms) override;
  void show_wait(const std::function<std::string()>& what) override;
  SequenceNumber executed() override { return executed_; }
  ViewNumber view() override { return view_; }
  Leader leader() override;
  std::set<ReplicaId> suspects() override;
  std::vector<ReplicaId> members() override { return group_.cluster().quorums().ids(); }
  std::size_t submit(const Book& book) override;
  std::optional<Answer> answer_to(std::size_t submission) override { return clients_.answer_to(submission); }
  Bytes receipt_of(std::size_t submission) override { return clients_.receipt_of(submission); }
  std::string cluster_file() override { return breakwater::to_toml(group_.cluster().config); }
  std::size_t unanswered() override { return clients_.unanswered(); }
  Wait wait_of(std::size_t submission) override { return clients_.wait_of(submission, start_); }
  void replace_link_faults(std::span<const fault::Fault> faults) override { group_.replace_link_faults(faults); }
  void inject(const fault::Fault& fault) override;
  std::map<ReplicaId, std::uint64_t> lies() override;
  std::vector<adversary::ScriptLine> script_lines() override;
  std::uint64_t lies_of_strategies(ReplicaId id) override;
  std::set<ReplicaId> awaiting_faults() override { return group_.awaiting_faults(); }
  std::vector<std::uint64_t> fired() override { return group_.fired(); }
  std::vector<std::uint64_t> end_rules() override;
  std::optional<NotLive> check_liveness(const std::function<void()>& observe) override;
  // A running group goes on. Without all its stores here, the report has only the convictions that its replicas agree
  // on.
  audit::Report audit() override;
  std::optional<Violation> violation(const audit::Report& report) override;
  std::vector<std::string> failures() override;

  LiveGroup& group() { return group_; }
  LiveClients& clients() { return clients_; }
  // Whether the running correct replicas were in one view, and had executed the same slots, when audit() stopped them.
  bool has_converged() const { return has_converged_; }
  std::function<void(ReplicaId)> on_crash;          // called after a step has killed the replica
  std::function<void(const std::string&)> on_wait;  // gets a line every few seconds: what the run waits for

 protected:
  void settle();
  // Reads the replicas' reports, and asks for new ones if `interval` has passed. `answered` is a slot that a client
  // knows.
  void observe(std::chrono::milliseconds interval, SequenceNumber answered);

 private:
  // Those of the correct replicas that run. If no replica is correct, those of the Byzantine ones.
  std::vector<const StatusReport*> trusted_reports() const;

  const Scenario& scenario_;
  LiveGroup& group_;
  std::set<ReplicaId> byzantine_ = scenario_.byzantine;  // also those that a step has named by their role
  std::map<ReplicaId, std::uint64_t> earlier_lies_;      // of a running group
  LiveClients clients_;
  std::chrono::steady_clock::time_point start_;
  SequenceNumber executed_;
  ViewNumber view_;
  std::uint64_t wait_shown_ms_ = 0;
  bool has_converged_ = false;
};

struct LiveOptions {
  // A new or empty directory, in which the stopped cluster stays. If the path is empty, a temporary one is used.
  std::filesystem::path keep = {};
  bool with_events = false;          // for html_report()
  std::filesystem::path steps = {};  // if given, the correct replicas record their protocol steps in this file
  bool with_receipts = false;        // for the commands of Verdict::told_twice
};

// Creates a cluster with fault injection, starts its replicas, and calls play(). The caller guarantees that parse()
// accepts the scenario for Target::live. It catches Ctrl-C from now on (admin/interrupts.hpp). No process outlives
// the call. Throws UserError, and ExperimentFailed if a process does not work or the
// user interrupts. `progress` gets the lines of play() and of LiveTestbed::on_wait.
RecordedRun play_live(const Scenario& scenario, const LiveOptions& options,
                      const std::function<void(const std::string&)>& progress = {});

}  // namespace breakwater::scenario
