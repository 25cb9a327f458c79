// Plays a scenario on a Testbed, which is the simulator or a group of real processes, and judges the outcome.
#pragma once

#include <cmath>

#include "audit/audit.hpp"
#include "lab/scenario/answers.hpp"
#include "lab/scenario/scenario.hpp"
#include "lab/scenario/timeline.hpp"

namespace breakwater::scenario {

// The voyage that the default load books on. Its one class has the suites S1 to S48. Two clients race for S12 first, or
// in the first slot that a rule equivocates on. The load leaves the suites below S25 to `book` steps, if there are any.
// When it has sold the rest, it opens further voyages.
inline constexpr std::string_view kLoadVoyage = "V1", kLoadClass = "S";

inline constexpr std::string_view kAnswerWithoutLog = "answer_without_log";  // a value of Violation::property
// Why a run does not count as live.
struct NotLive {
  std::string reason;
  bool is_unjudged = false;  // a violation has ended the run before its liveness could be judged
};

// A running group that has the scenario's rules, checkpoint interval and log window, and has executed no request yet.
// Replica 0 leads first unless a rule prevents it; under Raft, its election timer ends at once. One thread.
class Testbed {
 public:
  virtual ~Testbed() = default;

  virtual std::uint64_t now_ms() const = 0;  // since the start
  // Lets the group run for a moment, and not beyond `until_ms`. Returns false if the run must end now.
  virtual bool advance(std::uint64_t until_ms) = 0;
  // `what` describes what the run waits for. A testbed of real processes prints that every few seconds.
  virtual void show_wait(const std::function<std::string()>& /*what*/) {}
  // The highest slot and view that any correct replica has reached.
  virtual SequenceNumber executed() = 0;
  virtual ViewNumber view() = 0;
  // These two are as they were at the latest call of view(). A suspect is one that a correct replica reports.
  virtual Leader leader() = 0;
  virtual std::set<ReplicaId> suspects() = 0;
  virtual std::vector<ReplicaId> members() = 0;  // in rising order

  // Whether the testbed keeps the group busy with a load of its own. The scenario's default load is then left out.
  virtual bool has_load() const { return false; }
  // Whether that load is in its longest wait so far. The steps do not end in the middle of such an outage.
  virtual bool is_in_outage() const { return false; }

  // The client repeats the command until it has an answer. Clients 0 to 16 exist. Returns a number for answer_to().
  virtual std::size_t submit(const Book& book) = 0;
  virtual std::optional<Answer> answer_to(std::size_t submission) = 0;
  // Returns a command's receipt. Empty if it has no answer or too few signatures, or the testbed asks for no receipts.
  virtual Bytes receipt_of(std::size_t submission) = 0;
  // The cluster.toml that checks the group's receipts and evidence. Empty if the signatures are simulated.
  virtual std::string cluster_file() = 0;
  virtual std::size_t unanswered() = 0;
  virtual Wait wait_of(std::size_t submission) = 0;
  // Returns when the fault has taken effect. The fault names no role.
  virtual void inject(const fault::Fault& fault) = 0;
  // Injects Heal and the faults of links that follow it, with no time between them.
  virtual void replace_link_faults(std::span<const fault::Fault> faults) = 0;
  // How often each replica has lied since the start; see adversary::ReplicaFaults::lies().
  virtual std::map<ReplicaId, std::uint64_t> lies() = 0;
  // A count that grows when the replica's strategy acts, and not when a rule does.
  virtual std::uint64_t lies_of_strategies(ReplicaId id) = 0;
  // What the scripts have printed since the start, and their errors, in the order of time.
  virtual std::vector<adversary::ScriptLine> script_lines() = 0;
  // The replicas that run, and wait for a fault such as `crash-at-commit` to strike.
  virtual std::set<ReplicaId> awaiting_faults() = 0;
  // How often each rule has fired so far. end_rules() returns the final counts.
  virtual std::vector<std::uint64_t> fired() = 0;
  virtual std::vector<std::uint64_t> end_rules() = 0;
  // How many frames the steps `hostile-frames` and `flood` have sent so far. Only the simulator has those steps.
  virtual std::uint64_t hostile_frames() { return 0; }

  // Runs until all commands are answered, and then returns nothing. If that takes longer than a correct group needs,
  // returns the reason. Calls `observe` whenever time has passed. After a success, play() submits
  // one more command and calls this again.
  virtual std::optional<NotLive> check_liveness(const std::function<void()>& observe) = 0;
  // Stops the group, and audits its stores. The audit is not told who is Byzantine.
  virtual audit::Report audit() = 0;
  // What went wrong apart from the audit's findings, such as an answer that no log has. It is reported even if there
  // are more Byzantine replicas than the protocol tolerates.
  struct Violation {
    std::string property, detail;
    bool is_unsafe = true;  // false if it concerns liveness, resources or monitoring
  };
  virtual std::optional<Violation> violation(const audit::Report& report) = 0;
  // One sentence for each failure that no scenario may expect, such as a correct replica that exited by itself.
  virtual std::vector<std::string> failures() = 0;
};

// For Testbed::show_wait(): "at most 8 s more".
std::string time_left_in_words(std::uint64_t now_ms, std::uint64_t until_ms);

struct Verdict {
  bool safe = false;  // the audit, `violation` and `told_twice` show no harm; see audit.uncertainties
  bool live = false;  // after the rules ended, every command and a new one were answered
  std::set<ReplicaId> convicted;
  std::vector<std::uint64_t> fired;                 // how often each rule fired
  std::uint64_t hostile_frames = 0;                 // sent until liveness was judged
  std::size_t steps_done = 0;                       // how many of the scenario's steps have happened at least once
  std::map<ReplicaId, std::uint64_t> lies;          // how often each Byzantine replica acted
  std::vector<fault::SetStrategy> idle_strategies;  // those during which their replica never lied
  std::set<ReplicaId> spared;                       // a fault that should have ended their process never struck
  std::vector<SubmittedCommand> commands;  // of the load and the steps, in order; the last may only test liveness
  std::vector<ToldTwice> told_twice;       // its buyers refer to `commands`
  std::string cluster_file;                // see Testbed
  audit::Report audit;
  std::optional<Testbed::Violation> violation;
  std::vector<std::string> failures;
  NotLive not_live;                          // empty if `live`
  std::optional<SequenceNumber> stalled_at;  // the load got no further than this while the rules were on
  SequenceNumber executed;                   // at the end
  ViewNumber view;
  Timeline timeline;

  bool stalled() const { return !timeline.stalls.empty(); }
  // Whether the run was cut short by a violation. Liveness was then not judged, and `live` is false.
  bool ended_at_violation() const { return not_live.is_unjudged; }
  // Whether `violation` is one that neither `safe` nor `live` shows, such as `work-is-charged`.
  bool has_other_violation() const { return violation && !violation->is_unsafe && violation->property != "liveness"; }
};

inline std::uint64_t whole_ms(double ms) { return static_cast<std::uint64_t>(std::llround(ms)); }

// A measured number of a run, for which a scenario's [expect] table can give a range.
struct Measurement {
  std::string_view key;
  std::optional<adversary::Range> Expectation::* expected;
  std::uint64_t (*of)(const Verdict&);
};
inline constexpr Measurement kMeasurements[] = {
    {"p50_ms", &Expectation::p50_ms,
     [](const Verdict& verdict) { return whole_ms(latency_of(verdict.timeline.calls).p50_ms); }},
    {"max_ms", &Expectation::max_ms,
     [](const Verdict& verdict) { return whole_ms(latency_of(verdict.timeline.calls).max_ms); }},
    {"view", &Expectation::view, [](const Verdict& verdict) { return verdict.view.value; }}};
// In a sentence of differences(), this text precedes the measured number, so that shrink() can ignore that number.
inline constexpr std::string_view kBeforeMeasurement = ": it was ";

// One run of a scenario, in its two halves. Both throw what the testbed throws.
class Play {
 public:
  virtual ~Play() = default;
  // Sends the load, and takes the steps. Returns what has happened so far. The rules and the faults stay.
  virtual const Verdict& take_steps() = 0;
  // Ends the rules, and judges liveness and safety. Call it once, after take_steps().
  virtual Verdict judge() = 0;
};

// `progress` gets a line for each step, and for each phase. The scenario and the testbed must outlive the result.
using Progress = std::function<void(const std::string&)>;
std::unique_ptr<Play> begin_play(const Scenario& scenario, Testbed& testbed, Progress progress = {});
// Plays both halves.
Verdict play(const Scenario& scenario, Testbed& testbed, Progress progress = {});

// Returns one sentence for each part of the attack that never happened: a script with an error, a liar or a strategy
// that never acted, a rule that never fired, or the first step that was not reached. Each says what would make it
// happen, if that is known.
std::vector<std::string> omissions(const Scenario& scenario, const Verdict& verdict);

// Compares a run with its scenario. Returns one sentence for each failure, each unmet expectation, and each omission.
std::vector<std::string> differences(const Scenario& scenario, const Verdict& verdict);

}  // namespace breakwater::scenario
