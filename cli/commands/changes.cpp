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
#include "gateway/feed/shared_copies.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater::cli {

namespace {

struct ChangesArguments {
  std::string after = "0", to, as;
  bool follow = false, checkpoint = false, allows_stale = false;
};

// What one run remembers when it begins again with a new reader.
struct RebuildState {
  bool has_discarded_log = false;  // so the learner has kept the events that the database has
  bool has_emptied = false;        // so the database is refilled from a snapshot if old events are gone
};

std::optional<feed::ReadModel> open_model(const ClusterDir& cluster, const ChangesArguments& a,
                                          std::chrono::milliseconds timeout) {
  if (a.to.empty()) return std::nullopt;
  return feed::ReadModel(a.to, cluster.id(), a.follow ? std::nullopt : std::optional(timeout));
}

class ChangeReader {
 public:
  ChangeReader(const GlobalOptions& options, const ClusterDir& cluster, const ChangesArguments& arguments,
               feed::EventId after, RebuildState& rebuild)
      : options_(options),
        a_(arguments),
        rebuild_(rebuild),
        cluster_(cluster),
        model_(open_model(cluster, a_, options.timeout_or(30))),
        given_(model_ ? model_->position().id : after),
        learner_(cluster, {feed::kSharedCopy, a_.as, a_.follow, feed::choose_copy(followers_, given_.slot)}) {
    if (model_ && a_.checkpoint && given_.slot > 0)
      warn("--checkpoint counts only for an empty database; this one continues after slot {}", given_.slot);
  }

  // Returns the exit code, or nothing if the learner has discarded its log, and a new reader must judge the database.
  std::optional<int> run() {
    try {
      return read();
    } catch (const HistoryDiscarded&) {
      rebuild_.has_discarded_log |= learner_.progress().ids != ids_;
      if (model_) return std::nullopt;
      return refuse("the group does not have the history of the earlier events");
    }
  }

 private:
  using Clock = std::chrono::steady_clock;
  using Standing = feed::Journal::Standing;
  struct HistoryDiscarded : std::exception {};
  static constexpr std::chrono::milliseconds kPause{10};
  // A commit writes every index page that was touched, so large transactions are much cheaper for each event.
  static constexpr std::size_t kPageBytes = std::size_t{256} << 10, kTransactionBytes = std::size_t{64} << 20;

  int read() {
    if (!take_given_position()) return refuse_given();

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

    // Nothing is printed yet, and a database's position has its mark, so changed ids do no harm.
    rebuild_.has_discarded_log |= std::exchange(ids_, learner_.progress().ids) != learner_.progress().ids;
    const std::uint64_t end = learner_.progress().span.last;
    const bool is_beyond_end = !a_.allows_stale && given_.slot > end;
    if (!take_given_position() || feed::is_of_later_restore(given_, learner_.progress().group_slot))
      return refuse_given();
    if (model_) return fill_database(is_beyond_end);
    if (is_beyond_end && at_.mark == feed::kNoMark)
      return fail(kRefused,
                  fmt::format("--after {}: this group's log ends with slot {}; check that position", a_.after, end));
    const bool is_of_this_log = !is_beyond_end && journal_.standing_of(at_) != Standing::other_history;
    return is_of_this_log ? copy_events() : refuse(feed::kOfOtherHistory);
  }

  // A database of another history may be the only record of lost bookings. It is emptied only if the learner has them.
  int fill_database(bool is_beyond_end) {
    feed::remove_superseded_copies(followers_, journal_);
    const bool is_contradicted = is_beyond_end || journal_.standing_of(at_) == Standing::other_history;
    if (is_contradicted && !rebuild_.has_discarded_log && !ids_.was_discarded(given_.slot)) {
      return fail(kRefused,
                  "--to: this database holds a history that the group does not have, and may be the only record of "
                  "lost bookings; keep it, and name an empty one");
    }
    if (is_contradicted || !give_mark()) rebuild_database();
    return copy_events();
  }

  // Returns false if the id that the user gave cannot be of this log.
  bool take_given_position() {
    const std::optional<feed::Position> position = model_ ? model_->position() : ids_.position_of(given_);
    at_ = position.value_or(at_);
    return position.has_value();
  }

  int refuse_given() const {
    return refuse(ids_.was_discarded(given_.slot) ? feed::kOfOtherHistory : feed::kOfOtherGroup);
  }

  static int refuse(std::string_view why) {
    return fail(kRefused, fmt::format("{}; begin again with --checkpoint", why));
  }

  int refuse_gone(const feed::Journal::Span& own) const {
    if (at_.id.slot > 0 && at_.id.slot < own.pruned_to && !feed::copies_with_slot(followers_, at_.id.slot).empty()) {
      return fail(kRefused,
                  "only the copy of the log that another run of `changes` uses has the next events; stop that "
                  "run until this one has caught up");
    }
    return fail(kRefused, fmt::format("history is gone up to slot {}; begin from the present state with --checkpoint{}",
                                      own.pruned_to, model_ ? " and an empty database" : ""));
  }

  // A database that lacks a mark gets one. Returns false if its rows do not show that it is of this log. If its next
  // events are gone, copy_events() says so.
  bool give_mark() {
    const feed::Journal::Span span = learner_.progress().span;
    if (at_.mark != feed::kNoMark || at_.id.slot == 0 || at_.id.slot > span.last || span.has_lost(at_.id)) return true;
    if (!model_->agrees_with(journal_)) return false;
    take([](const auto&) {}, {at_.id, journal_.mark_at(at_.id.slot)});
    return true;
  }

  void rebuild_database() {
    model_->reset();
    at_ = model_->position();
    rebuild_.has_emptied = true;
    warn("the database may hold a history that the group does not have; its tables are rebuilt");
  }

  // Copies the events up to the slot that the learner has reached. With --follow, it goes on until it is interrupted.
  int copy_events() {
    const std::uint64_t end = learner_.progress().span.last;
    if (a_.checkpoint && !model_) take_checkpoint();
    const std::uint64_t first = std::min(at_.id.slot, end);
    std::optional<ProgressLine> progress(std::in_place, "slots copied", end - first);
    while (!was_interrupted() && printer_.flush()) {
      if (at_.id.slot >= end) progress.reset();
      if (progress) progress->show(at_.id.slot - std::min(at_.id.slot, first));
      const feed::EmbeddedLearner::Progress now = learner_.progress();
      expect_same_history();
      const bool has_more = at_.id < feed::EventId{now.span.last};
      const bool is_database_empty = model_ && at_.id.slot == 0;
      if (has_more && is_database_empty && (a_.checkpoint || (rebuild_.has_emptied && now.span.has_lost(at_.id)))) {
        take_checkpoint();
        continue;
      }
      const Standing standing = has_more ? take_page() : Standing::known;
      if (standing == Standing::other_history) throw HistoryDiscarded();
      if (standing == Standing::gone) return refuse_gone(now.span);
      if (!a_.follow && at_.id.slot >= end) break;
      if (has_more) continue;
      if (!a_.follow)
        return finish(
            {{"incomplete", "the output is incomplete: the local journal started over", "run the command again"}});

      emit_heartbeat(ids_.end_of(now.span.last, now.last_mark), now.is_connected);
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
    const bool is_unchecked = given_.slot > learner_.progress().span.last;
    return {
        "stale",
        fmt::format("no quorum has confirmed where the log ends, so accepted bookings may be missing{}",
                    is_unchecked ? "; the position lies beyond the last slot, so it may be of another history" : ""),
        "find the cause with " + command_for(cluster_.dir, "doctor"), kAllowStale, a_.allows_stale};
  }

  // Says how far the database has come, if there is one. Returns the exit code.
  int finish(std::vector<Gap> gaps) const {
    if (!model_) return printer_.finish({.gaps = std::move(gaps)});
    return printer_.finish({.json = {{"slot", at_.id.slot}, {"events", events_}},
                            .text = Lines("the database is at slot {}; events applied: {}", at_.id.slot, events_),
                            .gaps = std::move(gaps)});
  }

  // Throws HistoryDiscarded if the learner has discarded the log from which this reader took events, because the group
  // contradicts it. Call it after each read from the learner, before the data is used.
  void expect_same_history() const {
    if (learner_.progress().ids != ids_) throw HistoryDiscarded();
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
  // end that a quorum confirms, and so does one that begins beyond the learner's last slot. Returns false if it makes
  // no progress for --timeout. With --follow and no --timeout, it waits for ever.
  bool catch_up() {
    std::optional<feed::LogEnd> log_end;
    std::optional<ProgressLine> line;
    std::uint64_t reached = 0, fetched = 0;
    for (Clock::time_point moved = Clock::now(); !was_interrupted();) {
      const feed::EmbeddedLearner::Progress now = learner_.progress();
      const bool is_ahead = a_.follow && now.has_caught_up && given_.slot > now.span.last;
      if (!log_end && (needs_confirmed_end() || is_ahead)) {
        log_end.emplace(ClientOptions{.dir = cluster_.dir,
                                      .client = learner_.own_name(),
                                      .timeout = options_.timeout_or(30),
                                      .cluster_id = cluster_.id()});
      }
      const std::optional<std::uint64_t> end = log_end ? log_end->poll() : 0;
      if (now.has_caught_up && end && now.span.last >= *end) return true;
      if (std::exchange(reached, now.span.last) != now.span.last) moved = Clock::now();
      if (std::exchange(fetched, now.fetched_bytes) != now.fetched_bytes) moved = Clock::now();
      if ((!a_.follow || options_.timeout_s) && Clock::now() - moved > options_.timeout_or(30)) break;

      // With --checkpoint, the first heartbeat line marks the end of the state's events, so none may come earlier.
      if (a_.follow && now.is_isolated && !a_.checkpoint) emit_given_position();
      if (now.is_isolated) expect_same_group();
      if (!line && now.group_slot > reached) line.emplace("slots", now.group_slot);
      if (line) line->show(reached, "");
      const feed::Position before = at_;
      if (copies_meanwhile(now)) take_page();  // if that fails, the position is judged afterwards
      if (at_ == before) std::this_thread::sleep_for(kPause);
      else moved = Clock::now();
    }
    return false;
  }

  // While the learner fetches a long log, a database takes the slots that it has verified so far.
  bool copies_meanwhile(const feed::EmbeddedLearner::Progress& now) const {
    constexpr std::uint64_t kLeadSlots = 100;  // with fewer, the transactions would be small
    const bool is_position_safe =
        at_.id.slot == 0 ? !a_.checkpoint && !rebuild_.has_emptied : at_.mark != feed::kNoMark;
    return model_ && is_position_safe && now.is_connected && now.group_slot > now.span.last &&
           now.span.last > at_.id.slot + kLeadSlots && !now.span.has_lost(at_.id);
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
    take(lines, {{state->end.slot}, state->mark});
    if (model_) return;
    printer_.print_encoded(feed::heartbeat_json(state->end, true), [&] {
      return Lines("that was the state at slot {}; go on with --after {}", state->end.slot, state->end.text());
    });
    printer_.flush();
  }

  // Copies the next events from the journal. Returns the standing of the position before.
  Standing take_page() {
    std::optional<feed::Journal::Page> page;
    try {
      page = journal_.read(at_, model_ ? kTransactionBytes : kPageBytes, true);
    } catch (const feed::DatabaseError& error) {
      if (!a_.follow || !error.is_transient) throw;
      std::this_thread::sleep_for(10 * kPause);  // the disk may be full; on copy-on-write, even reading needs space
      return Standing::known;
    }
    expect_same_history();
    if (!page) throw UserError("the local journal has lost events; run the command again");
    if (page->standing != Standing::known) return page->standing;

    const auto lines = [&](const auto& visit) {
      for (const feed::Journal::Line& line : page->lines) visit(line.json);
    };
    take(lines, page->end);
    return Standing::known;
  }

  void take(const feed::Events& lines, const feed::Position& end) {
    if (model_) {
      events_ += model_->advance(lines, end);
      at_ = model_->position();
      return;
    }
    at_ = end;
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
    at_ = model_->position();
    next_refresh_ = Clock::now() + feed::kHeartbeatInterval;
  }

  // A heartbeat tells a script that the feed is alive. People need none, so its text is empty.
  void emit_heartbeat(feed::EventId end, bool is_connected, bool is_within_slot = false) {
    if (model_ || Clock::now() < next_heartbeat_) return;
    next_heartbeat_ = Clock::now() + feed::kHeartbeatInterval;
    printer_.print_encoded(feed::heartbeat_json(end, is_connected, is_within_slot), [] { return Lines(); });
    printer_.flush();
  }

  void emit_given_position() {
    const bool is_within_slot = at_.id.index != feed::EventId::kEnd;
    emit_heartbeat(is_within_slot ? given_ : ids_.end_of(at_.id.slot, at_.mark), false, is_within_slot);
  }

  const GlobalOptions& options_;
  const Printer printer_ = options_.printer();
  const ChangesArguments& a_;
  RebuildState& rebuild_;
  const ClusterDir cluster_;
  const std::filesystem::path followers_ = cluster_.dir / "followers";
  FileStamp checked_file_;
  feed::Position at_;  // the last event that was copied
  std::uint64_t events_ = 0;
  Clock::time_point next_heartbeat_, next_refresh_;
  std::optional<feed::ReadModel> model_;
  const feed::EventId given_;  // by --after, or by the database at the start
  feed::EmbeddedLearner learner_;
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
    if (!position) throw user_error("--after {}: give a slot such as 12, or the id of an event", a->after);
    if (a->checkpoint && a->after != "0") throw UserError("give --after or --checkpoint, but not both");

    RebuildState rebuild;
    const auto read = [&] {
      for (;;) {
        ChangeReader reader(options, open_cluster(options.cluster()), *a, *position, rebuild);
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
