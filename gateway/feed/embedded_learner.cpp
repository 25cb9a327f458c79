#include "gateway/feed/embedded_learner.hpp"

#include <fmt/format.h>

#include <fstream>
#include <iostream>
#include <thread>

#include "admin/backup/local_copies.hpp"
#include "admin/file_lock.hpp"
#include "admin/health/discarded_events.hpp"
#include "admin/stores/former_stores.hpp"
#include "breakwater/client.hpp"
#include "core/text/printable.hpp"
#include "node/host/store_identity.hpp"
#include "node/monitoring/log.hpp"
#include "node/node.hpp"
#include "node/outdated_store.hpp"
#include "node/program.hpp"
#include "node/replica_process.hpp"
#include "sdk/config/key_files.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/durable_tree.hpp"
#include "store/files/system_errors.hpp"
#include "store/repair.hpp"
#include "store/wal/store_guard.hpp"

namespace breakwater::feed {

namespace {

constexpr ReplicaId kSelf(kUnnamedLearner);
constexpr auto kAnswerTimeout = std::chrono::milliseconds(700), kIsolationTimeout = std::chrono::milliseconds(2000);
constexpr auto kRetryInterval = std::chrono::seconds(1), kProgressInterval = std::chrono::seconds(5);
constexpr auto kConfirmationTimeout = std::chrono::seconds(10);

std::string choose_client(const ClusterDir& cluster, const std::string& given) {
  for (const ClientRole role : {ClientRole::reader, ClientRole::operator_role}) {
    const auto name = given.empty() ? local_client_name(cluster.dir, cluster.config.clients, role) : given;
    if (!name) continue;
    keys_of_client(cluster, *name);
    if (cluster.config.client_named(*name)->second.role == role) return *name;
  }
  throw UserError(
      "following the log needs the key of a reader or an operator; see 'breakwater client add NAME --role reader'",
      ErrorCode::no_key);
}

// See EventIds. It takes the first four bytes of `seed`.
std::uint64_t first_index_from(ByteView seed) { return (std::uint64_t{Reader(seed).u32()} + 1) * EventIds::kIndexes; }

}  // namespace

class EmbeddedLearner::Inner final : public ReplicaObserver {
 public:
  Inner(ClusterDir cluster, Options options) : options_(std::move(options)), cluster_(std::move(cluster)) {
    options_.client = choose_client(cluster_, options_.client);
    lock_data_dir();
    expect_not_outdated(data_dir_ / "store", cluster_.config);
    load_ids();
    try {
      journal_.emplace(journal_file()).check();
    } catch (const UserError& error) {  // damaged; if the disk is at fault, the second attempt throws
      if (error.is_transient) throw;
      renew_journal();
    }
    auto opened = open_trusted(data_dir_ / "store", store_identity(cluster_.config, kSelf));
    if (!opened && opened.error().is_transient) throw UserError(opened.error().message).passing_if(true);
    if (!opened) examine_refused_store(opened.error());
    is_store_unused_ = opened && opened->store.is_empty();
    if (opened && !is_store_unused_) {  // otherwise the journal may be of another group
      disk_ = std::move(opened->disk);
      store_.emplace(opened->store);
    }
    booking_state_.listen(
        [this](booking::Event event) { events_.push_back({{}, booking_state_.now(), std::move(event)}); });
  }
  ~Inner() override {
    is_stopping_ = true;
    if (thread_.joinable()) thread_.join();
  }

  void start(std::function<void()> on_progress, std::function<void(const OwnExecution&)> on_execute) {
    on_progress_ = std::move(on_progress);
    on_execute_ = std::move(on_execute);
    if (options_.keeps_running) open_client();
    thread_ = std::thread([this] { work(); });
  }
  Progress progress() const {
    const std::lock_guard lock(mutex_);
    return progress_;
  }
  std::chrono::steady_clock::duration state_age() const { return Clock::now() - current_at_.load(); }
  const LockedMachine& booking_state() const { return booking_state_; }
  std::optional<std::string> client_name(ClientId id) const {
    const std::lock_guard lock(mutex_);
    const auto name = names_.find(id);
    return name == names_.end() ? std::nullopt : std::optional(name->second);
  }
  std::filesystem::path journal_file() const { return data_dir_ / "events.sqlite"; }
  FileStamp cluster_file_stamp() const { return stamp_of(cluster_file_); }

  std::shared_ptr<const StateSnapshot> snapshot() const {
    return booking_state_.inspect([&](const booking::BookingMachine& machine, std::uint64_t slot) {
      const std::lock_guard lock(mutex_);
      return std::make_shared<const StateSnapshot>(
          StateSnapshot{machine, names_, progress_.ids.end_of(slot), kSystemClocks.wall_time()});
    });
  }

 private:
  using Clock = std::chrono::steady_clock;
  struct PendingEvent {
    EventId id;  // slot 0 until its slot has ended
    AgreedTime time;
    booking::Event event;
  };

  struct SlotAtTime {
    std::uint64_t slot = 0;
    Clock::time_point time;
  };

  void lock_data_dir() {
    for (std::uint32_t number = 1; !lock_ || !lock_->take(); ++number) {
      data_dir_ = cluster_.dir / "followers" / fmt::format("{}-{}", options_.purpose, number);
      std::error_code refused;
      create_directories_durably(data_dir_, refused);
      if (refused) {
        throw UserError(fmt::format("{} cannot be made: {}; {}", data_dir_.string(), refused.message(),
                                    refused.value() == EROFS
                                        ? "mount a writable volume at followers/ in the cluster directory"
                                        : fix_for_errno(refused.value())))
            .passing_if(is_transient_errno(refused.value()));
      }
      lock_.emplace(data_dir_ / "lock");
    }
  }

  void open_client() {
    client_.emplace(ClientOptions{.dir = cluster_.dir,
                                  .client = options_.client,
                                  .timeout = std::chrono::seconds(2),
                                  .cluster_id = cluster_.id()});
  }

  std::filesystem::path discard_file() const {
    return data_dir_ / fmt::format("discarded-{}", to_hex(cluster_.config.cluster.view().first(8)));
  }
  void load_ids() {
    const bool is_restored = cluster_.config.first_state.slot.value > 0;
    if (is_restored) next_.ids.first_index = first_index_from(cluster_.config.cluster.view());
    std::ifstream(discard_file()) >> next_.ids.discarded_to >> next_.ids.first_rebuilt_index;
    progress_ = next_;
  }

  // Tells the readers before it writes any file, because a write may fail. The next follow() replaces the store.
  [[noreturn]] void discard_history() {
    next_.ids.discarded_to = std::max(next_.ids.discarded_to, next_.span.last);
    next_.ids.first_rebuilt_index = first_index_from(random_bytes(4));
    next_.fault = Fault::diverged;
    must_discard_ = true;
    clear_state();
    save_ids();
    keep_discarded_events();
    fault_on_error_ = Fault::diverged;
    throw UserError(fmt::format(
        "most replicas contradict this copy of the bookings, which is at slot {}; it is discarded and rebuilt",
        next_.span.last));
  }

  void save_ids() const {
    const std::string line = fmt::format("{} {}\n", next_.ids.discarded_to, next_.ids.first_rebuilt_index);
    if (const auto saved = write_durably(discard_file(), as_bytes(line), {.replaces = true}); !saved)
      throw UserError(fmt::format("{} cannot be written; {}", discard_file().string(), fix_for_errno(saved.error())));
  }

  // If the group has lost slots, this journal may be the only record of what callers were told.
  void keep_discarded_events() {
    try {
      const std::filesystem::path copy = unused_name_for_discarded_events(data_dir_);
      journal_->copy_to(copy);
      std::cerr << fmt::format("breakwater: the discarded events are in {}\n", printable(copy.string()));
    } catch (const DatabaseError& error) {
      std::cerr << fmt::format("breakwater: the discarded events are not kept: {}\n", printable(error.cause));
    }
  }

  // A mistake in cluster.toml must not cost a sound copy. This forks.
  void examine_refused_store(const StoreError& error) {
    const std::optional<StoreIdentity> kept = identity_in(data_dir_ / "store");
    if (!kept) return;
    const StoreIdentity own = store_identity(cluster_.config, kSelf);
    is_of_other_group_ = kept->cluster != own.cluster;
    if (!is_of_other_group_ && !kept->settings.empty() && kept->settings != own.settings)
      throw UserError(error.message);
  }

  // Opening it salvages it. This process has checked the file before, and cannot fork any more.
  void reopen_failed_store() {
    const std::filesystem::path directory = data_dir_ / "store";
    must_reopen_ |= store_ && std::filesystem::exists(write_failure_marker(directory));
    if (!must_reopen_) return;
    store_.reset();
    disk_.reset();
    auto opened = WalDisk::open(directory, OpenMode::read_write);
    if (!opened && opened.error().is_transient) throw UserError(opened.error().message);
    if (opened) {
      disk_ = std::move(*opened);
      or_throw(disk_->start_log());
      const auto store = Store::open(*disk_, store_identity(cluster_.config, kSelf));
      if (store && !store->is_empty()) store_.emplace(*store);
    }
    must_reopen_ = false;
  }

  bool is_disk_full() const {
    std::error_code unknown;
    return std::filesystem::space(data_dir_, unknown).available < 2 * kMaxBatchBytes;
  }

  // Its files only repeat what the members have, so it fills new ones.
  void replace_deleted_files() {
    if (store_ && store_->check_in_place() && !journal_->is_gone()) return;
    store_.reset();
    create_directories_durably(data_dir_);
    if (!lock_.emplace(data_dir_ / "lock").take())
      throw UserError(data_dir_.string() + " is in use by another process");
    if (journal_->is_gone()) renew_journal();
  }
  void renew_journal() {
    for (const char* end : {"", "-wal", "-shm"}) std::filesystem::remove(journal_file().string() + end);
    journal_ = Journal(journal_file());
  }

  void work() {
    for (std::string last_error; !is_stopping_;) {
      try {
        follow();
      } catch (const std::runtime_error& failure) {  // UserError, or a file
        if (last_error != failure.what())
          std::cerr << fmt::format("breakwater: following the log: {}\n", printable(failure.what()));
        last_error = failure.what();
        next_.fault = fault_on_error_ == Fault::no_storage && is_disk_full() ? Fault::disk_full : fault_on_error_;
        clear_state();
        for (int i = 0; i < 10 && !is_stopping_; ++i) std::this_thread::sleep_for(std::chrono::milliseconds(100));
      }
    }
  }

  // The booking state may hold half of a slot.
  void clear_state() {
    booking_state_.clear();
    age_mark_.reset();
    was_current_ = false;
    next_.is_connected = next_.has_caught_up = next_.is_isolated = next_.hears_quorum = next_.is_stalled = false;
    publish();
    booking_state_.commit_slot(0);
  }

  // After a disaster, even a damaged copy may be the only record of some bookings.
  void move_copy_aside() {
    const std::filesystem::path store = data_dir_ / "store", aside = path_for_former_store(data_dir_);
    const bool has_store = !is_store_unused_ && std::filesystem::exists(store / kDataFile);
    const bool has_events = !must_discard_ && journal_->span().last > 0;  // discarded events have a file already
    if (!has_store && !has_events) return;

    if (has_events) {
      create_directories_durably(store);
      std::filesystem::remove(store / "events.sqlite");  // of an attempt that failed
      journal_->copy_to(store / "events.sqlite");
    }
    if (const auto moved = rename_durably(store, aside); !moved)
      throw UserError(fmt::format("{} cannot be moved aside; {}", store.string(), fix_for_errno(moved.error())));

    std::string_view cause = must_discard_ ? "contradicts most replicas" : "is damaged or incomplete";
    if (is_of_other_group_) cause = "belongs to another group";
    std::cerr << fmt::format(
        "breakwater: the old copy of the bookings {}, and was moved to {}; 'breakwater store export --from' reads "
        "it{}\n",
        cause, printable(aside.string()), is_of_other_group_ ? " if --dir names that group" : "");
    is_of_other_group_ = false;
  }

  // A new file needs no check, so this does not fork.
  void reset_storage() {
    next_.span = {};
    next_.last_event_slot = 0;
    clear_state();
    {
      const std::lock_guard lock(mutex_);
      names_.clear();
    }
    store_.reset();
    disk_.reset();
    move_copy_aside();
    is_store_unused_ = true;
    std::filesystem::remove_all(data_dir_ / "store");
    journal_->clear(next_.span);
    clear_write_failure(data_dir_ / "store");
    disk_ = or_throw(WalDisk::open(data_dir_ / "store", OpenMode::read_write));
    or_throw(disk_->start_log());
    store_.emplace(or_throw(Store::open(*disk_, store_identity(cluster_.config, kSelf))));
  }

  [[noreturn]] void give_up(const StoreError& error) {
    if (!error.store_is_sound && !error.no_space) store_.reset();
    if (error.store_is_sound) fault_on_error_ = Fault::other_settings;
    throw UserError(error.message);
  }

  // Returns when it should stop, or when cluster.toml has a change that no member can report.
  void follow() {
    fault_on_error_ = Fault::cluster_file;
    cluster_ = open_again(cluster_);
    fault_on_error_ = Fault::no_key;
    keys_ = keys_of_client(cluster_, options_.client);
    fault_on_error_ = Fault::no_storage;
    reopen_failed_store();
    replace_deleted_files();
    if (must_discard_) {
      save_ids();
      reset_storage();
      must_discard_ = false;
    }
    next_.span = journal_->span();
    next_.last_event_slot = next_.span.last;
    // A rebuilt journal lacks the slots before the store's checkpoint.
    const auto checkpoint = store_ ? checkpoint_of(*store_) : SequenceNumber();
    if (!store_ || !checkpoint || checkpoint->value > next_.span.last) reset_storage();
    events_.clear();
    ended_ = 0;
    booking_state_.clear();
    const std::shared_ptr<spdlog::logger> log = make_log(kSelf, cluster_.config.log);
    log->set_level(spdlog::level::err);
    KeyFiles no_keys(data_dir_);
    ProcessHost host(cluster_.config,
                     {kSelf, this_program().latest_protocol_version, data_dir_, *store_, kSystemClocks}, *log);
    const auto recovered = Reconfigurator::recover(
        {kSelf, *store_, booking_state_, host.message_sender(), no_keys, host, keys_, "", Learner::kNever, this},
        cluster_.config.chain());
    if (!recovered) give_up(recovered.error());
    Reconfigurator& reconfigurator = **recovered;
    replica_ = &reconfigurator.replica();
    commit_slot(replica_->executed());
    fault_on_error_ = Fault::no_network;
    or_throw(host.admit(replica_->group()));
    if (const auto error = host.transport().listen()) throw UserError(error->message);
    fault_on_error_ = Fault::no_storage;
    Metrics metrics(kSystemClocks);
    heard_at_ = advanced_at_ = Clock::now();
    recovered_slot_ = replica_->executed().value;
    unconfirmed_ = {recovered_slot_, heard_at_};
    const auto stop_signal = [&] { return should_continue(reconfigurator) ? std::nullopt : std::optional(0); };
    Node node({kSelf, cluster_.config, cluster_.cluster_file(), *store_, host, reconfigurator, kSystemClocks,
               stop_signal, *log, metrics, booking_state_});
    const auto code = node.run();
    must_reopen_ = code && *code == Node::kOpenStoreAgain;
    if (reconfigurator.lacks_protocol_version() ||
        host.transport().with_other_settings().size() > host.latest().quorums().f)
      fault_on_error_ = Fault::other_settings;
    if (!code) throw UserError(code.error().message + "; trying again");
    if (*code != 0) throw UserError("the learner has stopped, and starts again");
  }

  void on_replay(const Committed& slot, const Answers&) override { end_slot(slot.sequence.value); }

  void on_execute(const Committed& slot, const Answers& answers) override {
    end_slot(slot.sequence.value);
    commit_slot(slot.sequence);
    for (const Application::Answer& a : answers) {
      if (on_execute_ && a.verdict == SessionVerdict::fresh)
        on_execute_({a.request->client, a.request->number, a.request->digest, a.sequence, a.results});
    }
    if (!slot.checkpoint_due) return;
    // Once the store has saved this checkpoint, the learner cannot produce the earlier events again.
    write_journal();
    journal_->sync();
  }

  void on_install(SequenceNumber slot) override {
    commit_slot(slot);
    events_.clear();
    ended_ = 0;
    if (slot.value > next_.span.last) journal_->clear(next_.span = {slot.value, slot.value});
  }

  void end_slot(std::uint64_t slot) {
    for (std::uint64_t index = next_.ids.first_index_of(slot); ended_ < events_.size(); ++index)
      events_[ended_++].id = {slot, index};
  }

  // Shows the state after this slot to the readers, with the names of its clients. Clients are only added.
  void commit_slot(SequenceNumber slot) {
    if (const Clients& clients = replica_->group().clients(); names_.size() != clients.size()) {
      const std::lock_guard lock(mutex_);
      for (const auto& [id, client] : clients) names_[id] = client.name;
    }
    booking_state_.commit_slot(slot.value);
    if (slot.value > 0) is_store_unused_ = false;
  }

  // After a restart, the learner executes some slots again. The journal has their events already.
  void write_journal() {
    std::vector<Journal::Line> lines;
    for (const auto& [id, time, event] : std::exchange(events_, {})) {
      if (id.slot > next_.span.last) lines.push_back({id, event_json(event, id, time, names_)});
    }
    ended_ = 0;
    const std::uint64_t last = replica_->executed().value, kept = cluster_.config.protocol.archive_retention;
    if (last <= next_.span.last) return;
    const Journal::Span now{std::max(next_.span.pruned_to, last - std::min(last, kept)), last};
    journal_->append(lines, next_.span, now);
    next_.span = now;
    advanced_at_ = Clock::now();
    if (next_.fault != Fault::diverged) next_.fault = Fault::none;
    if (!lines.empty()) next_.last_event_slot = lines.back().id.slot;
  }

  // The learner would silently install the right state, and the journal would join two histories. If the rebuilt copy
  // differs again, that is the only way on.
  void compare_with_reconfiguration(Reconfigurator& reconfigurator) {
    const Chain& chain = reconfigurator.chain();
    if (replica_->is_paused()) return;
    const Reconfiguration* const end = chain.end_of(*chain.named(reconfigurator.learner()->membership().chain_entry));
    if (end == nullptr || replica_->executed() < end->slot || std::exchange(compared_end_, end->slot) == end->slot)
      return;
    if (replica_->executed() > end->slot || replica_->state_digest() != end->root) discard_history();
  }

  bool should_continue(Reconfigurator& reconfigurator) {
    const Clock::time_point now = Clock::now();
    if (now >= next_file_check_) {
      next_file_check_ = now + kRetryInterval / 4;
      if (journal_->is_gone())
        throw UserError(journal_file().string() + " was deleted or replaced; it is filled again");
    }
    write_journal();
    compare_with_reconfiguration(reconfigurator);
    update_sync_status(reconfigurator, now);
    save_settings();
    publish();
    if (now < next_try_ || is_stopping_) return !is_stopping_;
    const std::optional<AgreedTime> expiry = booking_state_.next_expiry();
    const bool ends_hold = options_.keeps_running && next_.has_caught_up && next_.is_connected && expiry &&
                           *expiry < kSystemClocks.wall_time();
    // If this copy is ahead of an idle group, only the group's next slot can show whether they have one history.
    if (ends_hold || now - unconfirmed_.time > kRetryInterval) {
      next_try_ = now + kRetryInterval;
      if (!client_) open_client();
      client_->send({booking::encode(booking::CheckFence{ends_hold ? "end of a hold" : "check of the history", 0})},
                    Call{}, [](const Client::Answer&) {});
    }
    if (!next_.is_isolated) return true;
    next_try_ = now + kRetryInterval;
    return has_current_files(reconfigurator.chain());
  }

  // An export of this copy must name the settings under which its slots ran. Only members with the same ones are heard.
  void save_settings() {
    if (!next_.hears_quorum || !store_->identity().settings.empty()) return;
    const auto saved = store_->save_settings(store_identity(cluster_.config, kSelf).settings);
    if (!saved) throw UserError(saved.error().message);
  }

  bool has_current_files(const Chain& chain) {
    fault_on_error_ = Fault::cluster_file;
    const ClusterDir latest = open_again(cluster_);
    fault_on_error_ = Fault::no_key;
    const SecretKeys keys = keys_of_client(latest, options_.client);
    fault_on_error_ = Fault::no_storage;
    return keys == keys_ && chain.named(latest.config.chain().latest().name) != nullptr;
  }

  // A liar can claim any slot. So it has caught up when n-f members claim no later one. If fewer answer, it trusts them
  // after the others had time to answer, but not if they say that the group has no history.
  void update_sync_status(const Reconfigurator& reconfigurator, Clock::time_point now) {
    const bool is_paused = replica_->is_paused();  // it then drops what the members say
    const auto [heard, not_ahead, recent, quorum_at_most, contradict] =
        is_paused ? Learner::Sources{} : reconfigurator.learner()->sources();
    if (contradict) discard_history();
    const std::uint64_t confirmed = quorum_at_most ? quorum_at_most->value : UINT64_MAX;
    const bool is_ahead = confirmed < unconfirmed_.slot;
    if (!is_ahead) unconfirmed_ = {replica_->executed().value, now};
    const Quorums quorums = reconfigurator.chain().latest().configuration.quorums();
    if (heard > 0 && !next_.is_connected) connected_at_ = now;
    if (heard > 0 || is_paused) heard_at_ = now;
    next_.is_connected = heard > 0;
    const bool was_isolated = std::exchange(next_.is_isolated, now - heard_at_ > kIsolationTimeout);
    if (next_.is_isolated && !was_isolated && options_.keeps_running) {
      std::cerr << "breakwater: no replica answers, so this copy of the bookings may be old; after a restore, start "
                   "again with the new cluster.toml\n";
    }
    next_.hears_quorum = recent >= quorums.quorum;
    next_.is_stalled = (!next_.hears_quorum || now - unconfirmed_.time > kConfirmationTimeout) &&
                       now - advanced_at_ > kIsolationTimeout;
    const bool trusts_few = heard > 0 && not_ahead == heard && now - connected_at_ > kAnswerTimeout &&
                            (next_.hears_quorum || next_.span.last > 0);
    next_.has_caught_up |= (not_ahead >= quorums.n - quorums.f || trusts_few) && confirmed >= recovered_slot_;
    if (is_paused) next_.fault = Fault::disk_full;
    else if (next_.has_caught_up || next_.is_isolated) next_.fault = Fault::none;
    next_.group_slot = replica_->status().chosen.value;
    next_.fetched_bytes = replica_->fetched_bytes();
    next_.call_table_usage = replica_->application().call_table_usage(kSystemClocks.wall_time());
    report_catching_up(now);
    if (!age_mark_ && next_.hears_quorum && !is_ahead) age_mark_ = {next_.group_slot, now};
    update_age(replica_->application().now(), now);
  }

  // Under load it never has the very latest slot. So it measures when it reaches one that it has heard of.
  void update_age(AgreedTime of_last_slot, Clock::time_point now) {
    if (age_mark_ && next_.span.last >= age_mark_->slot) {
      current_at_ = std::exchange(age_mark_, std::nullopt)->time;
      was_current_ = true;
    } else if (!was_current_ && of_last_slot.value > 0) {
      const AgreedTime wall_time = std::max(kSystemClocks.wall_time(), of_last_slot);
      current_at_ = now - std::chrono::microseconds(wall_time.value - of_last_slot.value);
    }
  }

  void report_catching_up(Clock::time_point now) {
    if (!options_.keeps_running || next_.has_caught_up || !next_.is_connected) return;
    if (now < std::max(connected_at_, reported_at_) + kProgressInterval) return;
    reported_at_ = now;
    std::cerr << fmt::format(
        "breakwater: catching up, at slot {} of {}{}; reads must wait\n", booking_state_.slot(), next_.group_slot,
        next_.fetched_bytes == 0 ? "" : fmt::format(", with {} MiB of state", next_.fetched_bytes >> 20));
  }

  void publish() {
    {
      const std::lock_guard lock(mutex_);
      if (std::exchange(progress_, next_) == next_) return;
    }
    on_progress_();
  }

  Options options_;
  ClusterDir cluster_;
  const std::filesystem::path cluster_file_ = cluster_.cluster_file();
  SecretKeys keys_;
  std::filesystem::path data_dir_;
  std::optional<FileLock> lock_;
  std::optional<Journal> journal_;
  std::unique_ptr<WalDisk> disk_;
  std::optional<Store> store_;  // nothing if it cannot be trusted
  LockedMachine booking_state_;
  Replica* replica_ = nullptr;  // valid only inside follow()
  std::vector<PendingEvent> events_;
  std::size_t ended_ = 0;  // how many of them have their id
  Progress next_;
  Clock::time_point heard_at_, connected_at_, advanced_at_, reported_at_, next_try_, next_file_check_;
  Fault fault_on_error_ = Fault::none;  // what an exception means at this step
  bool must_discard_ = false, was_current_ = false;
  bool must_reopen_ = false;        // a write has failed for lack of space
  bool is_store_unused_ = false;    // it is known to hold no slot
  bool is_of_other_group_ = false;  // the store that was found at the start
  SequenceNumber compared_end_;
  std::uint64_t recovered_slot_ = 0;    // from its own store
  SlotAtTime unconfirmed_;              // its own last slot then; it stays while a quorum is behind that slot
  std::optional<SlotAtTime> age_mark_;  // the group had this slot then
  std::atomic<Clock::time_point> current_at_ = Clock::now();
  std::optional<Client> client_;
  std::function<void()> on_progress_;
  std::function<void(const OwnExecution&)> on_execute_;
  mutable std::mutex mutex_;  // for the next two; the learner's own thread reads them without it
  Progress progress_;
  ClientNames names_;
  std::atomic<bool> is_stopping_ = false;
  std::thread thread_;
};

EmbeddedLearner::EmbeddedLearner(ClusterDir cluster, Options options)
    : inner_(std::make_unique<Inner>(std::move(cluster), std::move(options))) {}
EmbeddedLearner::~EmbeddedLearner() = default;
void EmbeddedLearner::start(std::function<void()> on_progress, std::function<void(const OwnExecution&)> on_execute) {
  inner_->start(std::move(on_progress), std::move(on_execute));
}
EmbeddedLearner::Progress EmbeddedLearner::progress() const { return inner_->progress(); }
std::chrono::steady_clock::duration EmbeddedLearner::state_age() const { return inner_->state_age(); }
const LockedMachine& EmbeddedLearner::booking_state() const { return inner_->booking_state(); }
std::optional<std::string> EmbeddedLearner::client_name(ClientId id) const { return inner_->client_name(id); }
std::filesystem::path EmbeddedLearner::journal_file() const { return inner_->journal_file(); }
FileStamp EmbeddedLearner::cluster_file_stamp() const { return inner_->cluster_file_stamp(); }
std::shared_ptr<const StateSnapshot> EmbeddedLearner::snapshot() const { return inner_->snapshot(); }

}  // namespace breakwater::feed
