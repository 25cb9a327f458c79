// Plays a scenario on a Testbed: sends the load, applies the steps, and then judges safety and liveness.
#include "lab/scenario/play.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "core/random.hpp"
#include "core/text/plural.hpp"
#include "lab/scenario/file.hpp"
#include "lab/scenario/race_load.hpp"
#include "lab/scenario/step_schedule.hpp"

namespace breakwater::scenario {

namespace {

using fault::SetStrategy;

constexpr std::uint64_t kTimeoutsInStall = 5, kScenarioTickMs = 10;
constexpr std::uint64_t kMinStallTimeoutMs = 10'000;  // the rules last at least this long while nothing moves
// Each Raft election decides an empty slot. Such slots must not keep the rules in force forever.
constexpr std::uint64_t kMaxSlotsWithoutAnswer = 32;
constexpr std::uint64_t kTimelineResolution = 1000;  // ignore pauses in a rule's firing below 1/1000 of the time so far

std::uint64_t stall_ms_of(const sim::ClusterOptions& options) {
  const std::uint64_t election_ticks = options.descriptor().elects_leader ? options.election_timeout_ticks : 0;
  return kTimeoutsInStall * std::max(options.view_change_timeout_ticks, election_ticks) * kScenarioTickMs;
}

// The last time at which a rule's window of time opens or closes.
std::uint64_t last_window_edge_ms(const std::vector<adversary::Rule>& rules) {
  std::uint64_t last = 0;
  for (const adversary::Rule& rule : rules) {
    const adversary::Range window = rule.time_ms.value_or(adversary::Range{});
    last = std::max(last, window.last == adversary::Range().last ? window.first : window.last);
  }
  return last;
}

// Counts each Byzantine replica's lies, finds the strategies that never acted, and collects what scripts print.
class LieCounter {
 public:
  LieCounter(const Scenario& scenario, Testbed& testbed) : testbed_(testbed) {
    for (const ReplicaId id : scenario.byzantine) by_steps_[id] = 0;
  }

  // Call it before the fault is injected. Some faults are lies themselves, and count once.
  void note(const fault::Fault& fault) {
    if (fault::is_lie(fault)) {
      const std::optional<ReplicaId> named = fault::replica_of(fault);
      if (const auto liar = named ? by_steps_.find(*named) : by_steps_.begin(); liar != by_steps_.end()) ++liar->second;
    }

    const auto* const strategy = std::get_if<SetStrategy>(&fault);
    if (strategy == nullptr) return;
    by_steps_.try_emplace(strategy->replica, 0);
    const std::uint64_t lies = testbed_.lies_of_strategies(strategy->replica);
    if (const auto ended = playing_.extract(strategy->replica); ended && ended.mapped().lies_before == lies)
      idle_.push_back(ended.mapped().strategy);
    if (!strategy->text().empty()) playing_.emplace(strategy->replica, Playing{*strategy, lies});
  }

  void fill(Verdict& verdict) const {
    std::map<ReplicaId, std::uint64_t> counted = testbed_.lies();
    for (const auto& [id, by_steps] : by_steps_) verdict.lies[id] = by_steps + counted[id];
    verdict.timeline.script_lines = testbed_.script_lines();
    verdict.idle_strategies = idle_;
    for (const auto& [id, playing] : playing_) {
      if (testbed_.lies_of_strategies(id) == playing.lies_before) verdict.idle_strategies.push_back(playing.strategy);
    }
  }

 private:
  struct Playing {
    SetStrategy strategy;
    std::uint64_t lies_before;
  };

  Testbed& testbed_;
  std::map<ReplicaId, std::uint64_t> by_steps_;  // it has every Byzantine replica
  std::map<ReplicaId, Playing> playing_;
  std::vector<SetStrategy> idle_;
};

class Player final : public Play {
 public:
  Player(const Scenario& scenario, Testbed& testbed, Progress progress)
      : scenario_(scenario),
        testbed_(testbed),
        progress_(std::move(progress)),
        load_(scenario, [this](const Book& book) { return submissions_[submit(book)]; }) {
    verdict_.fired.resize(scenario.rules.size());
    timeline_.rules.resize(scenario.rules.size());
    for (std::size_t i = 0; i < scenario.steps.size(); ++i) {
      const Repetition& repetition = scenario.steps[i].repetition;
      if (repetition.every_ms > 0 || repetition.down_ms > 0) steps_that_hold_load_ = i + 1;
    }
  }

  const Verdict& take_steps() override {
    play_under_rules();
    schedule_.end_repetitions();
    take_scheduled(UINT64_MAX);
    lie_counter_.fill(verdict_);
    if (testbed_.has_load()) record_calls();
    record_rules(testbed_.fired());
    timeline_.duration_ms = timeline_.rules_end_ms = testbed_.now_ms();
    return verdict_;
  }

  Verdict judge() override {
    if (!is_stalled()) waiting_since_ms_.reset();  // a stall that has begun is measured to its end
    record_rules(testbed_.end_rules());
    timeline_.rules_end_ms = testbed_.now_ms();
    report_progress(scenario_.rules.empty() ? "liveness is checked" : "the rules end, and liveness is checked");
    judge_liveness();
    lie_counter_.fill(verdict_);
    verdict_.spared.merge(testbed_.awaiting_faults());
    report_progress("the stores are audited");
    verdict_.audit = testbed_.audit();
    verdict_.executed = std::max(verdict_.executed, SequenceNumber(verdict_.audit.slots));
    verdict_.violation = testbed_.violation(verdict_.audit);
    if (!verdict_.violation) verdict_.violation = unexplained_damage();
    verdict_.failures = testbed_.failures();
    verdict_.safe = !verdict_.audit.violated() && !(verdict_.violation && verdict_.violation->is_unsafe);
    record_answers();
    judge_answers();
    verdict_.convicted = verdict_.audit.accused;
    return std::move(verdict_);
  }

 private:
  // Returns the command's index in the verdict. Another service gets one of its sample commands in place of a booking.
  std::size_t submit(Book book) {
    if (const sim::OwnService& service = scenario_.options.own_service; service && book.text.empty())
      book = {book.client, {}, service.sample_command(Random(scenario_.options.seed + submissions_.size()).next())};
    submissions_.push_back(testbed_.submit(book));
    verdict_.commands.push_back({book.client, book.command, book.text});
    return verdict_.commands.size() - 1;
  }

  void record_answers() {
    for (std::size_t i = 0; i < submissions_.size(); ++i) {
      SubmittedCommand& sent = verdict_.commands[i];
      sent.wait = testbed_.wait_of(submissions_[i]);
      sent.answer = testbed_.answer_to(submissions_[i]);
    }
  }
  void record_calls() {
    record_answers();
    timeline_.calls = calls_of(verdict_.commands, scenario_);
  }

  // Looks for suites that were promised twice, but only in an unsafe run. In a safe run, one log has all answers, so
  // the suite became free between two sales. The answers need not show how, because a fault may expire a hold early.
  void judge_answers() {
    verdict_.cluster_file = testbed_.cluster_file();
    if (verdict_.safe) return;

    verdict_.told_twice = told_twice(verdict_.commands);
    for (const ToldTwice& twice : verdict_.told_twice) {
      for (const ToldTwice::Buyer& buyer : twice.buyers)
        verdict_.commands[buyer.command].receipt = testbed_.receipt_of(submissions_[buyer.command]);
    }
  }

  void judge_liveness() {
    const auto observe = [this] { note_progress(); };
    std::optional<NotLive> why_not = testbed_.check_liveness(observe);
    end_wait();
    record_calls();
    if (!why_not && !testbed_.has_load()) {
      submit(last_buyer());
      why_not = testbed_.check_liveness(observe);
      if (timeline_.calls.rows().empty()) record_calls();
    }
    record_progress();
    timeline_.duration_ms = testbed_.now_ms();
    verdict_.hostile_frames = testbed_.hostile_frames();
    verdict_.live = !why_not;
    verdict_.not_live = why_not.value_or(NotLive{});
  }

  // Reports damage in a correct replica's store. The scenario knows which stores should be intact; the audit does not.
  std::optional<Testbed::Violation> unexplained_damage() const {
    const sim::ClusterOptions& options = scenario_.options;
    for (const auto& [id, what] : verdict_.audit.damage) {
      const auto damages = [damaged = id](const TakenStep& step) {
        const fault::Fault* const fault = step.fault();
        return fault != nullptr && fault::kind_of(*fault).damages_store && fault::replica_of(*fault) == damaged;
      };
      const bool is_byzantine = scenario_.byzantine.contains(id) || options.byzantine.contains(id.value);
      if (!is_byzantine && std::ranges::none_of(timeline_.steps, damages))
        return {{"stores", fmt::format("replica {} is correct, but its store is damaged: {}", id.value, what)}};
    }
    return std::nullopt;
  }

  void play_under_rules() {
    const std::uint64_t stall_timeout_ms =
        std::max(kMinStallTimeoutMs, stall_ms_) + scenario_.load.value_or(Load()).round_ms;
    const std::uint64_t windows_ms = last_window_edge_ms(scenario_.rules);
    for (;;) {
      note_progress();
      record_rules(testbed_.fired());
      const SequenceNumber executed = verdict_.executed;
      take_scheduled(testbed_.now_ms());
      while (next_step() != nullptr && is_due(*next_step(), executed)) take_next_step();
      const bool has_default_load = scenario_.slots > 0 && !testbed_.has_load();
      const bool is_held = verdict_.steps_done < steps_that_hold_load_ || schedule_.holds_load();
      const bool is_load_done =
          (!has_default_load || load_.has_its_slots(executed)) && testbed_.now_ms() >= load_end_ms() && !is_held;
      if (has_default_load && !is_load_done) load_.advance(testbed_, executed);
      if (is_load_done) schedule_.end_repetitions();
      begin_wait();

      // Keep the rules on until the commands of the last round or step are answered.
      const bool waits = testbed_.is_in_outage() || (!scenario_.rules.empty() && testbed_.unanswered() > 0);
      const bool is_idle = is_load_done && !waits;
      if (is_idle && next_step() == nullptr && !schedule_.next_ms()) return;
      std::optional<std::uint64_t> due = next_step() != nullptr ? due_ms(next_step()->when) : std::nullopt;
      if (due && *due <= testbed_.now_ms() && lacks_leader(*next_step())) due.reset();
      if (!due && (is_idle || schedule_.holds_load())) due = schedule_.next_ms();
      const std::uint64_t until_ms = due.value_or(std::max({moved_ms_, windows_ms, load_end_ms()}) + stall_timeout_ms);
      if (!due && testbed_.now_ms() >= until_ms) {
        if (!is_idle) verdict_.stalled_at = executed;
        return report_progress(fmt::format("nothing has moved for {} s", stall_timeout_ms / 1000));
      }
      testbed_.show_wait([this, until_ms] { return wait_in_words(until_ms); });
      if (!testbed_.advance(std::min(until_ms, schedule_.next_ms().value_or(until_ms)))) return;
    }
  }

  std::uint64_t load_end_ms() const {
    const std::uint64_t duration_ms = scenario_.load ? scenario_.load->duration_ms : 0;
    return duration_ms == 0 ? 0 : std::max(duration_ms, last_step_ms_ + duration_ms / 4);
  }

  std::string wait_in_words(std::uint64_t until_ms) const {
    const std::string left = time_left_in_words(testbed_.now_ms(), until_ms);
    const auto step = [this] { return fmt::format("the step '{}'", describe_step(scenario_, verdict_.steps_done)); };
    if (next_step() != nullptr && due_ms(next_step()->when)) return fmt::format("{}, {}", step(), left);
    if (schedule_.holds_load()) return "a step to come again or to end, " + left;

    const std::string what = unanswered_ > 0          ? "the answer to " + plural(unanswered_, "command")
                             : next_step() != nullptr ? step()
                                                      : "the next slot";
    return fmt::format("{}, {} unless the group moves on", what, left);
  }

  // Resets the stall timer on progress. A new view counts too, but only as often in a row as there are replicas.
  void note_progress() {
    const auto [executed, view] = std::pair(verdict_.executed, verdict_.view);
    record_progress();
    if (verdict_.executed > executed || testbed_.unanswered() == 0) end_wait();
    if (testbed_.unanswered() < unanswered_) answered_at_ = verdict_.executed;
    if (!expects_answers()) return;
    if (verdict_.executed > executed) idle_views_ = 0;
    if (verdict_.executed > executed || (verdict_.view > view && idle_views_++ < scenario_.options.replicas))
      moved_ms_ = testbed_.now_ms();
  }
  bool expects_answers() const { return verdict_.executed <= answered_at_.plus(kMaxSlotsWithoutAnswer + unanswered_); }

  // These measure how long commands wait for the next decision.
  void begin_wait() {
    unanswered_ = testbed_.unanswered();
    if (waiting_since_ms_ || unanswered_ == 0) return;
    waiting_since_ms_ = testbed_.now_ms();
    if (expects_answers()) moved_ms_ = *waiting_since_ms_;
  }
  void end_wait() {
    if (is_stalled()) timeline_.stalls.push_back({waiting_since_ms_.value_or(0), testbed_.now_ms()});
    waiting_since_ms_.reset();
  }
  bool is_stalled() const { return waiting_since_ms_ && testbed_.now_ms() >= *waiting_since_ms_ + stall_ms_; }

  void record_progress() {
    const auto record = [this](auto& changes, const auto& value) {
      if (changes.empty() || changes.back().second != value) changes.emplace_back(testbed_.now_ms(), value);
    };
    verdict_.executed = testbed_.executed();
    verdict_.view = testbed_.view();
    record(timeline_.decisions, verdict_.executed);
    record(timeline_.leaders, testbed_.leader());
    for (const ReplicaId id : testbed_.suspects()) timeline_.suspected.try_emplace(id, testbed_.now_ms());
  }

  // While nobody leads, the roles follow from the last leader.
  ReplicaId replica_in(ReplicaId role) {
    if (!fault::is_role(role)) return role;
    if (role == fault::kLeader) return testbed_.leader().replica.value();
    if (line_.empty()) {
      line_ = testbed_.members();
      ReplicaId leader = line_.front();
      for (const auto& [ms, known] : timeline_.leaders) leader = known.replica.value_or(leader);
      std::ranges::rotate(line_, std::ranges::find(line_, leader));
    }
    return role == fault::kPrimary ? line_.front() : role == fault::kSuccessor ? line_.at(1) : line_.back();
  }

  void record_rules(std::vector<std::uint64_t> fired) {
    const std::uint64_t now = testbed_.now_ms();
    for (std::size_t i = 0; i < fired.size(); ++i) {
      if (fired[i] == verdict_.fired[i]) continue;
      std::vector<Period>& periods = timeline_.rules[i];
      if (periods.empty() || now - periods.back().to_ms > now / kTimelineResolution) periods.push_back({now, now});
      periods.back().to_ms = now;
    }
    verdict_.fired = std::move(fired);
  }

  const Step* next_step() const {
    return verdict_.steps_done < scenario_.steps.size() ? &scenario_.steps[verdict_.steps_done] : nullptr;
  }

  std::optional<std::uint64_t> due_ms(const Trigger& when) const {
    if (when.kind == Trigger::Kind::at_ms) return when.value;
    if (when.kind == Trigger::Kind::after_ms) return last_step_ms_ + when.value;
    return std::nullopt;
  }

  bool lacks_leader(const Step& step) {
    if (step.fault() == nullptr || !std::ranges::contains(fault::replicas_in(*step.fault()), fault::kLeader))
      return false;
    record_progress();  // the step before may have ended the leader
    return !testbed_.leader().replica;
  }

  bool is_due(const Step& step, SequenceNumber executed) {
    const auto [kind, value] = step.when;
    const std::optional<std::uint64_t> due = due_ms(step.when);
    const std::uint64_t reached = kind == Trigger::Kind::at_slot ? executed.value : verdict_.view.value;
    return (due ? testbed_.now_ms() >= *due : reached >= value) && !lacks_leader(step);
  }

  void take_next_step() {
    take_step({verdict_.steps_done++, 1, testbed_.now_ms()});
    moved_ms_ = last_step_ms_ = testbed_.now_ms();
  }

  void take_scheduled(std::uint64_t until_ms) {
    while (const std::optional<StepSchedule::Entry> entry = schedule_.take_due(until_ms)) {
      const Step& step = scenario_.steps[entry->index];
      if (entry->ends) end_step(*entry->ends);
      else if (lacks_leader(step)) schedule_.postpone(*entry, testbed_.now_ms());
      else take_step(*entry);
      if (step.repetition.holds_load()) moved_ms_ = testbed_.now_ms();
    }
  }

  void take_step(const StepSchedule::Entry& entry) {
    TakenStep taken{entry.index, entry.time, 0, scenario_.steps[entry.index].action};
    auto* const fault = std::get_if<fault::Fault>(&taken.action);
    if (fault != nullptr) {
      *fault = fault::with_replicas(*fault, std::bind_front(&Player::replica_in, this));
      lie_counter_.note(*fault);
      if (std::holds_alternative<fault::Recover>(*fault)) verdict_.spared.merge(testbed_.awaiting_faults());
    }
    taken.at_ms = testbed_.now_ms();
    if (progress_) progress_(describe_step(scenario_, taken));

    if (fault != nullptr) testbed_.inject(*fault);
    else taken.command = submit(std::get<Book>(taken.action));
    timeline_.steps.push_back(std::move(taken));
    schedule_.note_step(entry.planned_ms);
  }

  void end_step(std::size_t row) {
    const std::vector<fault::Fault> faults = schedule_.faults_that_end(row, testbed_.now_ms());
    if (faults.empty()) return;
    timeline_.steps[row].ended_ms = testbed_.now_ms();
    timeline_.ends.push_back({row, timeline_.steps.size(), faults});
    report_progress(fmt::format("step {} ends", timeline_.steps[row].index + 1));
    lie_counter_.note(faults.front());
    if (fault::is_of_links(faults.front())) testbed_.replace_link_faults(faults);
    else testbed_.inject(faults.front());
  }

  void report_progress(const std::string& line) const {
    if (progress_) progress_(line);
  }

  const Scenario& scenario_;
  Testbed& testbed_;
  const Progress progress_;
  RaceLoad load_;
  LieCounter lie_counter_{scenario_, testbed_};
  std::vector<ReplicaId> line_;  // the members from the leader on, once a step has named a role
  Verdict verdict_;
  Timeline& timeline_ = verdict_.timeline;
  const std::uint64_t stall_ms_ = stall_ms_of(simulated_options(scenario_));
  std::optional<std::uint64_t> waiting_since_ms_;
  std::size_t unanswered_ = 0;            // the count before the last advance()
  SequenceNumber answered_at_;            // the executed slot at the latest answer
  std::vector<std::size_t> submissions_;  // the testbed's number for each of the verdict's commands
  StepSchedule schedule_{scenario_.steps, timeline_};
  std::size_t steps_that_hold_load_ = 0;  // the load goes on until so many steps have begun
  std::uint64_t moved_ms_ = 0, last_step_ms_ = 0;
  std::uint32_t idle_views_ = 0;  // view changes since the last executed slot
};

}  // namespace

std::string time_left_in_words(std::uint64_t now_ms, std::uint64_t until_ms) {
  return fmt::format("at most {} s more", (std::max(until_ms, now_ms) - now_ms + 999) / 1000);
}

std::unique_ptr<Play> begin_play(const Scenario& scenario, Testbed& testbed, Progress progress) {
  return std::make_unique<Player>(scenario, testbed, std::move(progress));
}

Verdict play(const Scenario& scenario, Testbed& testbed, Progress progress) {
  Player player(scenario, testbed, std::move(progress));
  player.take_steps();
  return player.judge();
}

}  // namespace breakwater::scenario
