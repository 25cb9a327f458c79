// changes: prints the booking events in order, or keeps the tables of a database up to date with them.
//
// The command runs a learner, which verifies the group's slots and writes their events to a local journal. ChangeReader
// copies the events from that journal to stdout, or to the database (the "read model").
#include <thread>

#include "admin/interrupts.hpp"
#include "admin/progress.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/event_output.hpp"
#include "gateway/feed/embedded_learner.hpp"
#include "gateway/feed/log_end.hpp"
#include "gateway/feed/read_model.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater::cli {

namespace {

struct ChangesArguments {
  std::string after = "0", to, as;
  bool follow = false, checkpoint = false, allows_stale = false;
  bool rebuilds = false;  // this run emptied the database; refill it from a snapshot if old events are gone
};

std::optional<feed::ReadModel> open_model(const ClusterDir& cluster, const ChangesArguments& a,
                                          std::chrono::milliseconds timeout) {
  if (a.to.empty()) return std::nullopt;
  return feed::ReadModel(a.to, cluster.id(), a.follow ? std::nullopt : std::optional(timeout));
}

class ChangeReader {
 public:
  ChangeReader(const GlobalOptions& options, const ClusterDir& cluster, const ChangesArguments& arguments,
               feed::EventId after)
      : options_(options),
        a_(arguments),
        cluster_(cluster),
        at_(after),
        model_(open_model(cluster, a_, options.timeout_or(30))),
        learner_(cluster, {model_ ? "database-" + model_->name() : "changes", a_.as, a_.follow}) {
    if (model_) at_ = {model_->position()};
    if (model_ && a_.checkpoint && at_.slot > 0)
      warn("--checkpoint counts only for an empty database; this one continues after slot {}", at_.slot);
  }

  // Returns the exit code, or nothing if the database was emptied, and a new reader must fill it.
  std::optional<int> run() {
    try {
      return read();
    } catch (const HistoryDiscarded&) {
      if (!model_)
        return fail(kRefused,
                    "the group does not have the history of the earlier events; begin again with --checkpoint");
      model_->reset(model_name_);
      if (was_interrupted()) return kUnknown;
      warn("the database held a history that the group does not have; its tables are rebuilt");
      return std::nullopt;
    }
  }

 private:
  using Clock = std::chrono::steady_clock;
  struct HistoryDiscarded : std::exception {};
  static constexpr std::chrono::milliseconds kPause{10};
  // A commit writes every index page that was touched, so large transactions are much cheaper for each event.
  static constexpr std::size_t kPageBytes = std::size_t{256} << 10, kTransactionBytes = std::size_t{64} << 20;

  int read() {
    expect_same_history();
    const std::optional<feed::EventId> position = ids_.position_of(at_);
    const feed::EventId given = at_;
    const std::string refusal = fmt::format("{}; begin again with --checkpoint", ids_.why_refused(given));
    if (!position) return fail(kRefused, refusal);
    at_ = *position;

    // Signals are caught only from here on. Opening a locked database may take for ever, and Ctrl-C must end that.
    catch_interrupts();
    learner_.start([] {});
    const std::jthread guard(end_soon_after_interrupt, a_.follow ? kDone : kUnknown);
    const bool has_caught_up = catch_up();
    if (was_interrupted()) return a_.follow ? kDone : finish({interrupted()});
    if (!has_caught_up && learner_.progress().has_caught_up) return finish({unconfirmed_end()});
    if (!has_caught_up) {
      return finish(
          {{"no_answer", "too few replicas answer even for a stale result, or those that do lack the next slot",
            "see 'breakwater status'; after a restore, take the new cluster.toml"}});
    }
    if (feed::is_of_later_restore(given, learner_.progress().group_slot)) return fail(kRefused, refusal);
    const std::uint64_t end = learner_.progress().span.last;
    if (needs_confirmed_end() && !model_ && given.slot > end)
      return fail(kRefused,
                  fmt::format("--after {}: this group's log ends with slot {}; check that position", a_.after, end));
    if (!model_ && at_.slot == 0) ids_ = learner_.progress().ids;  // nothing is printed yet, so changed ids do no harm
    return copy_events();
  }

  // Copies the events up to the slot that the learner has reached. With --follow, it goes on until it is interrupted.
  int copy_events() {
    const std::uint64_t end = learner_.progress().span.last;
    if (a_.checkpoint && !model_) take_checkpoint();
    const std::uint64_t first = std::min(at_.slot, end);
    std::optional<ProgressLine> progress(std::in_place, "slots copied", end - first);
    while (!was_interrupted() && printer_.flush()) {
      if (at_.slot >= end) progress.reset();
      if (progress) progress->show(at_.slot - std::min(at_.slot, first));
      const feed::EmbeddedLearner::Progress now = learner_.progress();
      expect_same_history();
      const bool has_more = at_ < feed::EventId{now.span.last};
      const bool is_database_empty = model_ && at_.slot == 0;
      if (has_more && is_database_empty && (a_.checkpoint || (a_.rebuilds && now.span.has_lost(at_)))) {
        take_checkpoint();
        continue;
      }
      if (has_more && !take_page()) {
        return fail(kRefused,
                    fmt::format("history is gone up to slot {}; begin from the present state with --checkpoint{}",
                                now.span.pruned_to, model_ ? " and an empty database" : ""));
      }
      if (!a_.follow && at_.slot >= end) break;
      if (has_more) continue;
      if (!a_.follow)
        return finish(
            {{"incomplete", "the output is incomplete: the local journal started over", "run the command again"}});

      emit_heartbeat({now.span.last}, now.is_connected);
      if (!now.is_connected) expect_same_group();
      refresh_model();
      std::this_thread::sleep_for(kPause);
    }

    if (a_.follow) return finish({});
    if (was_interrupted()) return finish({interrupted()});
    return a_.allows_stale ? finish({unconfirmed_end()}) : finish({});
  }

  bool needs_confirmed_end() const { return !a_.follow && !a_.allows_stale; }

  static Gap interrupted() { return {"interrupted", "interrupted before the end of the log", "run the command again"}; }

  Gap unconfirmed_end() const {
    return {"stale", "no quorum has confirmed where the log ends, so accepted bookings may be missing",
            "find the cause with " + command_for(cluster_.dir, "doctor"), kAllowStale, a_.allows_stale};
  }

  // Says how far the database has come, if there is one. Returns the exit code.
  int finish(std::vector<Gap> gaps) const {
    if (!model_) return printer_.finish({.gaps = std::move(gaps)});
    return printer_.finish({.json = {{"slot", at_.slot}, {"events", events_}},
                            .text = Lines("the database is at slot {}; events applied: {}", at_.slot, events_),
                            .gaps = std::move(gaps)});
  }

  // Throws HistoryDiscarded if the learner has discarded the log from which this reader took events, because the group
  // contradicts it. Call it after each read from the learner, before the data is used. For a database, a log that was
  // discarded in an earlier run counts too: emptying a database gives it a new name, and so a new learner.
  void expect_same_history() const {
    const feed::EventIds now = learner_.progress().ids;
    if (now != ids_ || (model_ && (now.discarded_to > 0 || model_->name() != model_name_))) throw HistoryDiscarded();
  }

  static int fail(int code, const std::string& line) {
    warn("{}", line);
    return code;
  }

  // Ends the process three seconds after an interrupt, because a full pipe or a locked database can block the main
  // thread for ever. Exiting at any moment loses no data.
  static void end_soon_after_interrupt(const std::stop_token& stop, int code) {
    constexpr int kPauses = 300;
    for (int pauses = 0; !stop.stop_requested(); std::this_thread::sleep_for(kPause)) {
      if (was_interrupted() && ++pauses > kPauses) std::_Exit(code);
    }
  }

  // Waits until the learner has caught up with the members that answer. A run that ends also needs every slot up to the
  // end that a quorum confirms. Returns false if it makes no progress for --timeout. With --follow and no --timeout, it
  // waits for ever.
  bool catch_up() {
    std::optional<feed::LogEnd> log_end;
    if (needs_confirmed_end()) {
      log_end.emplace(ClientOptions{.dir = cluster_.dir,
                                    .client = learner_.own_name(),
                                    .timeout = options_.timeout_or(30),
                                    .cluster_id = cluster_.id()});
    }

    std::optional<ProgressLine> line;
    std::uint64_t reached = 0, fetched = 0;
    for (Clock::time_point moved = Clock::now(); !was_interrupted();) {
      const feed::EmbeddedLearner::Progress now = learner_.progress();
      const std::optional<std::uint64_t> end = log_end ? log_end->poll() : 0;
      if (now.has_caught_up && end && now.span.last >= *end) return true;
      if (std::exchange(reached, now.span.last) != now.span.last) moved = Clock::now();
      if (std::exchange(fetched, now.fetched_bytes) != now.fetched_bytes) moved = Clock::now();
      if ((!a_.follow || options_.timeout_s) && Clock::now() - moved > options_.timeout_or(30)) break;

      // With --checkpoint, the first heartbeat line marks the end of the state's events, so none may come earlier.
      if (a_.follow && now.is_isolated && !a_.checkpoint) emit_heartbeat(at_, false);
      if (now.is_isolated) expect_same_group();
      if (!line && now.group_slot > reached) line.emplace("slots", now.group_slot);
      if (line) line->show(reached, "");
      const feed::EventId before = at_;
      if (copies_meanwhile(now)) take_page();  // copy_events() reports pruned events
      if (at_ == before) std::this_thread::sleep_for(kPause);
      else moved = Clock::now();
    }
    return false;
  }

  // While the learner fetches a long log, a database takes the slots that it has verified so far.
  bool copies_meanwhile(const feed::EmbeddedLearner::Progress& now) const {
    constexpr std::uint64_t kLeadSlots = 100;  // with fewer, the transactions would be small
    const bool may_need_checkpoint = at_.slot == 0 && (a_.checkpoint || a_.rebuilds);
    return model_ && !may_need_checkpoint && now.is_connected && now.group_slot > now.span.last &&
           now.span.last > at_.slot + kLeadSlots && !now.span.has_lost(at_);
  }

  void take_checkpoint() {
    const std::shared_ptr<const feed::StateSnapshot> state = learner_.snapshot();
    expect_same_history();
    const auto lines = [&](const auto& visit) {
      std::optional<ProgressLine> progress;
      if (model_) progress.emplace("events", std::nullopt);
      booking::StateEvents events(state->machine);
      for (std::uint64_t done = 0; const std::optional<booking::Event> event = events.next(); ++done) {
        visit(state->line_of(*event));
        if (progress) progress->show(done);
      }
    };
    take(lines, state->end.slot);
    if (model_) return;
    printer_.print_encoded(feed::heartbeat_json(state->end, true),
                           [&] { return Lines("that was the state at slot {}", state->end.slot); });
    printer_.flush();
  }

  // Copies the next events from the journal. Returns false if the journal has pruned them.
  bool take_page() {
    std::optional<feed::Journal::Page> page;
    try {
      page = journal_.read(at_, model_ ? kTransactionBytes : kPageBytes, true);
    } catch (const feed::DatabaseError& error) {
      if (!a_.follow || !error.is_transient) throw;
      std::this_thread::sleep_for(10 * kPause);  // the disk may be full; on copy-on-write, even reading needs space
      return true;
    }
    expect_same_history();
    if (!page) throw UserError("the local journal has lost events; run the command again");
    if (page->is_gone) return false;

    const auto lines = [&](const auto& visit) {
      for (const feed::Journal::Line& line : page->lines) visit(line.json);
    };
    take(lines, page->end.slot);
    return true;
  }

  void take(const feed::Events& lines, std::uint64_t end) {
    if (model_) {
      events_ += model_->advance(lines, end);
      at_ = {model_->position()};
      return;
    }
    at_ = {end};
    lines([&](std::string_view line) { printer_.print_encoded(line, [&] { return event_text(line); }); });
    printer_.flush();
  }

  // Throws UserError if cluster.toml has come to name another group, as after a restore. A file that does not load is
  // ignored, because that may be temporary.
  void expect_same_group() {
    const FileStamp stamp = learner_.cluster_file_stamp();
    if (std::exchange(checked_file_, stamp) != stamp && load_cluster_config(cluster_.cluster_file()))
      open_again(cluster_);
  }

  // Reads the database's position again from time to time, because a failover may lose its last commits.
  void refresh_model() {
    if (!model_ || Clock::now() < next_refresh_) return;
    model_->refresh();
    at_ = {model_->position()};
    next_refresh_ = Clock::now() + feed::kHeartbeatInterval;
  }

  // A heartbeat tells a script that the feed is alive. People need none, so its text is empty.
  void emit_heartbeat(feed::EventId end, bool is_connected) {
    if (model_ || Clock::now() < next_heartbeat_) return;
    next_heartbeat_ = Clock::now() + feed::kHeartbeatInterval;
    const bool is_within_slot = end.index != feed::EventId::kEnd;
    const std::string json =
        feed::heartbeat_json(is_within_slot ? end : ids_.end_of(end.slot), is_connected, is_within_slot);
    printer_.print_encoded(json, [] { return Lines(); });
    printer_.flush();
  }

  const GlobalOptions& options_;
  const Printer printer_ = options_.printer();
  const ChangesArguments& a_;
  const ClusterDir cluster_;
  FileStamp checked_file_;
  feed::EventId at_;  // the last event that was copied
  std::uint64_t events_ = 0;
  Clock::time_point next_heartbeat_, next_refresh_;
  std::optional<feed::ReadModel> model_;
  feed::EmbeddedLearner learner_;
  const std::string model_name_ = model_ ? model_->name() : "";
  feed::EventIds ids_ = learner_.progress().ids;
  feed::Journal journal_{learner_.journal_file()};
};

}  // namespace

void add_changes_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command =
      app.add_subcommand("changes", "print the verified booking events in order, or copy them to a database");
  const auto a = std::make_shared<ChangesArguments>();
  const Option after =
      command.add_option("--after", a->after, "begin after this slot, or after the event with this id").show_default();
  const Option follow = command.add_flag("--follow", a->follow, "keep running, and print new events as they happen");
  command.add_flag(kAllowStale, a->allows_stale, "end where the replicas that answer do, even if they are no quorum")
      .excludes(follow);
  command.add_flag("--checkpoint", a->checkpoint,
                   "begin with events that describe the present state, instead of all past events");
  command
      .add_option("--to", a->to,
                  "sqlite:FILE or postgresql:URL: apply the events to tables in this database; a later run continues "
                  "where this one stopped")
      .excludes(after);
  command.add_option("--as", a->as,
                     "the reader or operator whose key to use (default: one whose key is on this machine)");

  command.needs(kRunningGroup).runs([&options, a] {
    const auto position = feed::EventId::parse(a->after);
    if (!position) throw user_error("--after {}: give a slot such as 12, or an event's id such as 12/0", a->after);
    if (a->checkpoint && a->after != "0") throw UserError("give --after or --checkpoint, but not both");

    const auto read = [&] {
      for (;; a->rebuilds = true) {
        ChangeReader reader(options, open_cluster(options.cluster()), *a, *position);
        try {
          if (const std::optional<int> code = reader.run()) return *code;
        } catch (UserError& error) {
          if (a->to.empty()) error.is_transient = false;  // another attempt would print the same events again
          throw;
        }
      }
    };
    return a->follow ? run_as_daemon(read) : read();
  });
}

}  // namespace breakwater::cli
