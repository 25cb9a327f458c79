#include "gateway/feed/embedded_learner.hpp"

#include <fmt/format.h>

#include <iostream>
#include <thread>

#include "breakwater/client.hpp"
#include "core/text/printable.hpp"
#include "gateway/feed/event_recorder.hpp"
#include "gateway/feed/learner_files.hpp"
#include "gateway/feed/sync_monitor.hpp"
#include "node/host/shared_settings.hpp"
#include "node/monitoring/log.hpp"
#include "node/os/system_environment.hpp"
#include "node/process_driver.hpp"
#include "node/program.hpp"
#include "node/replica_process.hpp"
#include "replica/replica.hpp"
#include "sdk/config/key_files.hpp"

namespace breakwater::feed {

namespace {

constexpr ReplicaId kSelf(kUnnamedLearner);
constexpr auto kRetryInterval = std::chrono::seconds(1), kProgressInterval = std::chrono::seconds(5);

std::string choose_client(const ClusterDir& cluster, const std::string& given) {
  for (const ClientRole role : {ClientRole::reader, ClientRole::operator_role}) {
    const auto name = given.empty() ? local_client_name(cluster.dir, cluster.config.clients, role) : given;
    if (!name) continue;
    keys_of_client(cluster, *name);  // throws if the key is missing
    if (cluster.config.client_named(*name)->second.role == role) return *name;
  }
  throw UserError(
      "following the log needs the key of a reader or an operator; see 'breakwater client add NAME --role reader'",
      ErrorCode::no_key);
}

}  // namespace

// The learner's thread. It runs a Node, records the events of each executed slot, and publishes the result. After
// start(), other threads use only journal_file(), own_name(), `is_damage_reported` and the destructor.
class EmbeddedLearner::Worker final : public ReplicaObserver {
 public:
  Worker(ClusterDir cluster, const Options& options, PublishedState& published)
      : keeps_running_(options.keeps_running),
        client_name_(choose_client(cluster, options.client)),
        cluster_(std::move(cluster)),
        published_(published),
        files_(cluster_, options.purpose, options.preferred_dir, store_identity(cluster_.config, kSelf)) {
    bookings().listen([this](booking::Event event) { events_.add(bookings().now(), std::move(event)); });
    publish();
  }
  ~Worker() override {
    is_stopping_ = true;
    if (thread_.joinable()) thread_.join();
  }

  void start(std::function<void()> on_progress, std::function<void(const OwnExecution&)> on_execute) {
    on_progress_ = std::move(on_progress);
    on_execute_ = std::move(on_execute);
    if (keeps_running_) open_client();
    thread_ = std::thread([this] { work(); });
  }
  std::filesystem::path journal_file() const { return files_.journal_file(); }
  const std::string& own_name() const { return client_name_; }

  std::atomic<bool> is_damage_reported = false;

 private:
  using Clock = std::chrono::steady_clock;

  LockedMachine& bookings() { return published_.bookings(); }

  void work() {
    for (std::string last_error; !is_stopping_;) {
      try {
        follow();
      } catch (const std::runtime_error& failure) {  // a UserError, or an error of the file system
        if (last_error != failure.what())
          std::cerr << fmt::format("breakwater: following the log: {}\n", printable(failure.what()));
        last_error = failure.what();

        fault_ = fault_on_error_ == Fault::no_storage && files_.is_disk_full() ? Fault::disk_full : fault_on_error_;
        // A lack of descriptors says nothing about the key or cluster.toml.
        const auto* const own = dynamic_cast<const UserError*>(&failure);
        const bool was_reading_files = fault_on_error_ == Fault::cluster_file || fault_on_error_ == Fault::no_key;
        if (was_reading_files && own != nullptr && own->is_transient) fault_ = Fault::no_network;
        if (fault_ == Fault::no_storage && own != nullptr && !own->is_transient) files_.note_journal_suspect();
        clear_state();  // the bookings may hold half of a slot
        is_damage_reported = false;
        for (int i = 0; i < 10 && !is_stopping_; ++i) std::this_thread::sleep_for(std::chrono::milliseconds(100));
      }
    }
  }

  // Follows the group until told to stop, or until no member answers and cluster.toml has new members or a new key.
  void follow() {
    std::tie(cluster_, keys_) = read_cluster_files();
    open_files();

    // Replay the store.
    bookings().clear();
    const std::shared_ptr<spdlog::logger> log = make_log(kSelf, cluster_.config.log);
    log->set_level(spdlog::level::err);
    KeyFiles no_keys(files_.dir());
    Store& store = files_.store();
    ProcessHost host(cluster_.config,
                     {kSelf, this_program().latest_protocol_version, system_environment(), store, kSystemClocks}, *log);
    const auto recovered = Reconfigurator::recover(
        {kSelf, store, bookings(), host.message_sender(), no_keys, host, keys_, "", Learner::kNever, this},
        cluster_.config.chain());
    if (!recovered) give_up(recovered.error());
    Reconfigurator& reconfigurator = **recovered;
    replica_ = reconfigurator.replica();  // LearnerFiles has left no losses
    events_.on_recovered(files_.journal(), replica_->executed().value, [&](std::uint64_t slot) {
      return slot == 0 ? Digest{} : replica_->history_digest(SequenceNumber(slot)).batch;
    });
    show_slot(replica_->executed());

    // Connect to the members.
    fault_on_error_ = Fault::no_network;
    or_throw(host.admit(replica_->group()));
    if (const auto error = host.transport().listen()) throw UserError(error->message);
    fault_on_error_ = Fault::no_storage;
    sync_.on_recovered(replica_->executed().value, Clock::now());

    // Execute their slots.
    Metrics metrics(kSystemClocks);
    const auto stop_signal = [&] { return after_round(reconfigurator) ? std::nullopt : std::optional(0); };
    const auto code = run_node({kSelf, cluster_.config, store, host, reconfigurator, *log, metrics, bookings()},
                               {cluster_.cluster_file(), stop_signal});

    if (code && *code == kOpenStoreAgain) files_.note_write_failed();
    if (reconfigurator.lacks_protocol_version() || host.with_other_settings().size() > host.latest().quorums().f)
      fault_on_error_ = Fault::other_settings;
    if (!code) throw UserError(code.error().message + "; trying again");
    if (*code != 0) throw UserError("the learner has stopped, and starts again");
  }

  std::pair<ClusterDir, SecretKeys> read_cluster_files() {
    fault_on_error_ = Fault::cluster_file;
    ClusterDir cluster = open_again(cluster_);
    fault_on_error_ = Fault::no_key;
    SecretKeys keys = keys_of_client(cluster, client_name_);
    fault_on_error_ = Fault::no_storage;
    return {std::move(cluster), keys};
  }

  void open_files() {
    const StoreIdentity identity = store_identity(cluster_.config, kSelf);
    if (!files_.reopen(identity)) {
      events_ = {};
      ++resets_;
      clear_state();  // tell readers before the journal is emptied
      published_.set_names({});
      files_.reset(identity);
    }
    events_ = EventRecorder(files_.journal().span());
  }

  [[noreturn]] void give_up(const StoreError& error) {
    if (!error.store_is_sound && !error.no_space) files_.note_store_damaged();
    if (error.store_is_sound) fault_on_error_ = Fault::other_settings;
    throw UserError(error.message);
  }

  // --- the replica calls these

  void on_replay(const Committed& slot, const Answers&) override { end_slot(slot); }

  void on_execute(const Committed& slot, const Answers& answers) override {
    end_slot(slot);
    show_slot(slot.sequence);
    for (const Application::Answer& a : answers) {
      if (on_execute_ && a.verdict == SessionVerdict::fresh)
        on_execute_({a.request->client, a.request->number, a.request->digest, a.sequence, a.results});
    }

    if (!slot.checkpoint_due) return;
    // Once the store has saved this checkpoint, the learner cannot produce the earlier events again.
    write_journal();
    files_.journal().sync();
  }

  void on_install(SequenceNumber slot) override {
    events_.skip_to(files_.journal(), slot.value);
    show_slot(slot);
  }

  void end_slot(const Committed& slot) {
    events_.end_slot(slot.sequence.value, HistoryDigest::of_batch(slot).batch, files_.ids());
  }

  // --- after each round of the Node

  // Returns whether the Node should go on.
  bool after_round(Reconfigurator& reconfigurator) {
    const Clock::time_point now = Clock::now();
    if (is_damage_reported)
      throw UserError(journal_file().string() + " cannot be read; if it is damaged, it is rebuilt");
    if (now >= next_file_check_) {
      next_file_check_ = now + kRetryInterval / 4;
      if (files_.journal().is_gone())
        throw UserError(journal_file().string() + " was deleted or replaced; it is filled again");
    }

    write_journal();
    compare_with_reconfiguration(reconfigurator);
    update_status(reconfigurator, now);
    save_settings();
    publish();

    if (now < next_try_ || is_stopping_) return !is_stopping_;
    ask_for_slot_if_needed(now);
    if (!sync_.status().is_isolated) return true;

    // No member answers. Perhaps the operator has replaced the members or the key.
    next_try_ = now + kRetryInterval;
    const auto [latest, keys] = read_cluster_files();
    return keys == keys_ && reconfigurator.chain().named(latest.config.chain().latest().name) != nullptr;
  }

  void write_journal() {
    const std::uint64_t retention = cluster_.config.protocol.archive_retention;
    if (events_.contradicts(files_.journal())) discard_history();
    if (!events_.write(files_.journal(), retention, published_.names())) return;
    sync_.on_advance(Clock::now());
    if (fault_ != Fault::diverged) fault_ = Fault::none;
  }

  // Discards the state if it differs from the root in a reconfiguration. Otherwise the learner would silently install
  // the right state, and its journal would mix two logs. It compares only once: a rebuilt copy must be free to install.
  void compare_with_reconfiguration(Reconfigurator& reconfigurator) {
    if (replica_->is_paused()) return;
    const Chain& chain = reconfigurator.chain();
    const Reconfiguration* const end = chain.end_of(*chain.named(reconfigurator.learner()->membership().chain_entry));
    if (end == nullptr || replica_->executed() < end->slot || end->slot == compared_end_) return;

    compared_end_ = end->slot;
    if (replica_->executed() > end->slot || replica_->state_digest() != end->root) discard_history();
  }

  // Gives up a log that the group contradicts. It tells readers first, as a write may fail. follow() then restarts.
  [[noreturn]] void discard_history() {
    files_.discard_history(events_.span().last);
    fault_ = Fault::diverged;
    clear_state();

    files_.save_discarded_history();
    fault_on_error_ = Fault::diverged;
    throw UserError(fmt::format(
        "most replicas contradict this copy of the bookings, which is at slot {}; it is discarded and rebuilt",
        events_.span().last));
  }

  void update_status(const Reconfigurator& reconfigurator, Clock::time_point now) {
    const bool is_paused = replica_->is_paused(), was_isolated = sync_.status().is_isolated;
    const Learner::Sources sources = is_paused ? Learner::Sources{} : reconfigurator.learner()->sources();
    if (sources.contradict) discard_history();

    const AgreedTime wall_time = kSystemClocks.wall_time();
    const ProtocolSettings& protocol = reconfigurator.chain().latest().configuration.protocol;
    readings_ = {.group_slot = replica_->status().chosen.value,
                 .fetched_bytes = replica_->fetched_bytes(),
                 .call_table_usage = replica_->application().call_table_usage(wall_time),
                 .time = {replica_->application().now(), std::uint64_t{protocol.max_clock_skew_ms} * 1000,
                          idempotency_window_us(protocol.service)}};
    sync_.update({.sources = sources,
                  .quorums = reconfigurator.chain().latest().configuration.quorums(),
                  .is_paused = is_paused,
                  .executed_slot = replica_->executed().value,
                  .journal_slot = events_.span().last,
                  .group_slot = readings_.group_slot,
                  .slot_time = replica_->application().now(),
                  .wall_time = wall_time},
                 now);

    if (is_paused) fault_ = Fault::disk_full;
    else if (sync_.status().has_caught_up || sync_.status().is_isolated) fault_ = Fault::none;
    if (keeps_running_) tell_operator(was_isolated, now);
  }

  void tell_operator(bool was_isolated, Clock::time_point now) {
    if (sync_.status().is_isolated && !was_isolated) {
      std::cerr << "breakwater: no replica answers, so this copy of the bookings may be old; after a restore, start "
                   "again with the new cluster.toml\n";
    }

    if (sync_.status().has_caught_up || !sync_.status().is_connected) return;
    if (now < std::max(sync_.connected_at(), reported_at_) + kProgressInterval) return;
    reported_at_ = now;
    std::cerr << fmt::format(
        "breakwater: catching up, at slot {} of {}{}; reads must wait\n", bookings().slot(), readings_.group_slot,
        readings_.fetched_bytes == 0 ? "" : fmt::format(", with {} MiB of state", readings_.fetched_bytes >> 20));
  }

  // Saves the shared settings, which an export of this copy must name. The transport drops members with other settings,
  // so a quorum that answers confirms ours.
  void save_settings() {
    if (!sync_.status().hears_quorum || !files_.store().identity().settings.empty()) return;
    const auto saved = files_.store().save_settings(store_identity(cluster_.config, kSelf).settings);
    if (!saved) throw UserError(saved.error().message);
  }

  // An idle group makes no slots. But only a slot ends a hold whose time is up, and only a slot can show whether a copy
  // that is ahead of the group has the same history, or give a mark to one that has taken a checkpoint. So the
  // learner sends a command that changes nothing.
  void ask_for_slot_if_needed(Clock::time_point now) {
    const std::optional<AgreedTime> expiry = bookings().next_expiry();
    const bool ends_hold = keeps_running_ && sync_.status().has_caught_up && sync_.status().is_connected && expiry &&
                           *expiry <= std::max(kSystemClocks.wall_time(), readings_.time.agreed);
    const bool lacks_mark = keeps_running_ && sync_.status().has_caught_up && sync_.status().hears_quorum &&
                            events_.written_mark() == kNoMark && events_.span().pruned_to > files_.ids().first_slot;
    if (!ends_hold && !lacks_mark && now - sync_.ahead_since() <= kRetryInterval) return;

    next_try_ = now + kRetryInterval;
    if (!client_) open_client();
    client_->send({booking::encode(booking::CheckFence{ends_hold ? "end of a hold" : "check of the history", 0})},
                  Call{}, [](const Client::Answer&) {});
  }

  void open_client() {
    client_.emplace(ClientOptions{
        .dir = cluster_.dir, .client = client_name_, .timeout = std::chrono::seconds(2), .cluster_id = cluster_.id()});
  }

  // --- what other threads see

  // Publishes the bookings as of this slot, with the names of their clients. Clients are never removed.
  void show_slot(SequenceNumber slot) {
    if (const Clients& clients = replica_->group().clients(); published_.names().size() != clients.size()) {
      ClientNames names = published_.names();
      for (const auto& [id, client] : clients) names[id] = client.name;
      published_.set_names(std::move(names));
    }
    bookings().commit_slot(slot.value, events_.executed_mark());
    if (slot.value > 0) files_.note_slot_stored();
  }

  // Empties the bookings. Readers are locked out until the published progress says that the learner has not caught up.
  void clear_state() {
    bookings().clear();
    sync_.reset();
    publish();
    bookings().commit_slot(0, kNoMark);
  }

  void publish() {
    const Progress progress{sync_.status(),
                            readings_,
                            fault_,
                            files_.ids(),
                            events_.span(),
                            events_.written_mark(),
                            events_.last_event_slot(),
                            resets_};
    if (published_.set_progress(progress, sync_.current_at()) && on_progress_) on_progress_();
  }

  const bool keeps_running_;
  const std::string client_name_;
  ClusterDir cluster_;  // as follow() last read it, like `keys_`
  SecretKeys keys_;
  std::function<void()> on_progress_;
  std::function<void(const OwnExecution&)> on_execute_;

  PublishedState& published_;
  LearnerFiles files_;
  EventRecorder events_;
  SyncMonitor sync_{Clock::now()};
  std::optional<Client> client_;
  Replica* replica_ = nullptr;  // valid only inside follow()

  ReplicaReadings readings_;
  Fault fault_ = Fault::none;
  Fault fault_on_error_ = Fault::none;  // what an exception would mean at this step
  std::uint64_t resets_ = 0;
  SequenceNumber compared_end_;  // the slot of the last reconfiguration that was compared
  Clock::time_point reported_at_, next_try_, next_file_check_;

  std::atomic<bool> is_stopping_ = false;
  std::thread thread_;
};

EmbeddedLearner::EmbeddedLearner(ClusterDir cluster, const Options& options)
    : cluster_file_(cluster.cluster_file()),
      worker_(std::make_unique<Worker>(std::move(cluster), options, published_)) {}

EmbeddedLearner::~EmbeddedLearner() = default;

void EmbeddedLearner::start(std::function<void()> on_progress, std::function<void(const OwnExecution&)> on_execute) {
  worker_->start(std::move(on_progress), std::move(on_execute));
}

EmbeddedLearner::Progress EmbeddedLearner::progress() const {
  const bool is_damaged = worker_->is_damage_reported;  // the learner publishes its own fault before it clears this
  Progress progress = published_.progress();
  if (is_damaged) progress.fault = Fault::no_storage;
  return progress;
}

void EmbeddedLearner::report_damage() const { worker_->is_damage_reported = true; }

std::filesystem::path EmbeddedLearner::journal_file() const { return worker_->journal_file(); }

const std::string& EmbeddedLearner::own_name() const { return worker_->own_name(); }

std::shared_ptr<const StateSnapshot> EmbeddedLearner::snapshot() const {
  return published_.snapshot(kSystemClocks.wall_time());
}

}  // namespace breakwater::feed
