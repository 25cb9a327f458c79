// A simulated host: starts, pauses and crashes the process that runs one production replica.
#include "lab/sim/cluster/host/host.hpp"

#include <fmt/format.h>

#include "booking/booking_machine.hpp"
#include "core/engine/round_trip_estimator.hpp"
#include "sdk/verify/proofs.hpp"
#include "store/repair.hpp"

namespace breakwater::sim {

namespace {

constexpr std::size_t kBufferedInputs = 4096;  // how many inputs the sockets of a paused process buffer

// Passes the events of a host's replica on to the cluster's Observer.
class Reporter final : public ReplicaObserver {
 public:
  Reporter(const Context& context, const Host& host) : context_(context), host_(host) {}

  void on_replay(const Committed& slot, const Answers& answers) override {
    if (Observer* const observer = context_.observer_of(host_.id())) observer->replayed(host_.id(), slot, answers);
  }
  void on_read(const Request& request, const Application::Done& done) override {
    if (context_.observer != nullptr)
      context_.observer->has_read(host_.id(), host_.replica().executed(), request, done.results.list());
  }
  void on_execute(const Committed& slot, const Answers& answers) override {
    if (is_observed()) context_.observer->executed(host_.id(), slot, answers);
  }
  void on_install(SequenceNumber checkpoint) override {
    if (is_observed()) context_.observer->installed(host_.id(), checkpoint);
  }
  void on_evidence(const EvidenceFound& found) override {
    if (!is_observed()) return;
    BW_ASSERT(audit::read_evidence(found.bytes));
    const auto verdict = host_.endpoint().engine->checker->verify(found.bytes);
    if (verdict) context_.observer->convicted(host_.id(), *verdict);
  }

 private:
  bool is_observed() const { return host_.is_up() && context_.observer_of(host_.id()) != nullptr; }

  const Context& context_;
  const Host& host_;
};

}  // namespace

Host::Host(ReplicaId id, Context& context, Group& group, Network& network, ClientInbox& clients)
    : context_(context),
      group_(group),
      network_(network),
      clients_(clients),
      endpoint_{.id = id,
                .index = static_cast<std::uint32_t>(network.endpoints().size()),
                .engine = &group.engine(),
                .faults = adversary::ReplicaFaults(id),
                .receive = [this](const Packet& packet) { arrive([=, this] { deliver(packet); }, packet.message); }},
      is_off_(id.value >= context.options.replicas),
      reporter_(std::make_unique<Reporter>(context, *this)),
      signer_(group.crypto(), {SignerRole::replica, id.value}),
      keys_(group.id(), id.value, !is_off_, [this] {
        const bool may_die = condition_.commits_left && condition_.commit_fault == FaultKind::crash_at_commit;
        if (may_die && (*condition_.commits_left)-- == 0) {
          condition_.is_dying = true;
          context_.took_effect(FaultKind::crash_at_commit);
        }
        return !condition_.is_dying;
      }) {
  endpoint_.faults.time_ms = [this] { return context_.now_ms(); };
  endpoint_.faults.leadership = [this]() -> adversary::Leadership {
    const EngineStatus now = is_up() ? status() : EngineStatus{};
    return {now.view, now.redirect, endpoint_.engine->descriptor.elects_leader ? nullptr : &endpoint_.engine->quorums};
  };
  network.attach(endpoint_);
}

bool Host::start() {
  condition_.is_dying = false;
  condition_.sends_left.reset();
  condition_.commits_left.reset();
  const auto make = context_.options.own_service.make;
  machine_ = make != nullptr ? make() : std::make_unique<booking::BookingMachine>();
  std::expected<Store, StoreError> store = open_checked();
  if (!store) {
    context_.note("  " + store.error().message);
    return false;
  }
  store_ = std::make_unique<Store>(*store);
  roster_ = group_.fresh_roster();
  if (is_byzantine()) adversary_sender_ = endpoint_.faults.decorate(*this);
  MessageSender& message_sender = adversary_sender_ ? *adversary_sender_ : static_cast<MessageSender&>(*this);
  Reconfigurator::Parts parts{id(), *store_, *machine_, message_sender, keys_, *this};
  parts.max_lag = context_.options.max_lag;
  parts.observer = reporter_.get();
  auto reconfigurator = Reconfigurator::recover(std::move(parts), known_);
  if (!reconfigurator) {
    context_.note("  " + reconfigurator.error().message);
    store_ = nullptr;
    refusal_ = reconfigurator.error().message;
    return false;
  }
  reconfigurator_ = std::move(*reconfigurator);
  endpoint_.is_up = true;
  attach_step_observer();
  if (context_.observer != nullptr) report_start();
  return true;
}

// Checks the simulated disk as a real process checks its store at startup (store/wal/store_guard.hpp).
std::expected<Store, StoreError> Host::open_checked() {
  const auto check = check_content(*disk_);
  if (!check) return std::unexpected(check.error());
  std::expected<Store, StoreError> store = Store::open(faulty_disk_, {group_.id(), id()});
  if (!store || check->sound()) return store;
  const auto checkpoint = checkpoint_of(*store);
  if (!checkpoint) return std::unexpected(checkpoint.error());
  const auto last = droppable_archive(*check, *checkpoint);
  if (!last) return std::unexpected(StoreError{check->problems().front()});
  ++context_.counts["archive-dropped"];
  if (auto dropped = drop_archive(*store, *last); !dropped) return std::unexpected(dropped.error());
  return store;
}

std::expected<EngineParts, std::string> Host::make_parts(const Assignment& assignment) {
  const ChainEntry& latest = assignment.chain.latest();
  for (const ChainEntry& chain_entry : assignment.chain.entries()) group_.engine_of(chain_entry);
  if (!is_byzantine()) {
    group_.extend_history(assignment.chain);
    if (context_.observer != nullptr) context_.observer->entered_configuration(id(), assignment, keys_.signing_keys());
  }
  if (is_up()) {
    context_.note(fmt::format("  {} moves: configuration {} of {}", index(),
                              assignment.chain_entry.configuration.number, latest.configuration.number));
    if (endpoint_.channel.latest != latest.name) announce_reconfiguration(assignment.chain);
  }
  const TransportPublicKey key = transport_public_key(assignment.keys.transport);
  endpoint_.channel = {latest.name, key, names_channel(latest.configuration, id(), key),
                       assignment.member_role == MemberRole::leaves};

  const GroupEngine& engine = group_.engine_of(assignment.chain_entry);
  endpoint_.engine = &engine;
  roster_ = assignment.chain_entry.roster(roster_);
  factory_ = group_.make_factory(assignment.chain_entry, id(), signer_);
  latest_factory_ = group_.make_factory(latest, id(), signer_);
  authenticator_ = latest.configuration.descriptor().authenticator(*latest_factory_, checker_, group_.id());
  EngineParts engine_parts{roster_, *factory_, nullptr, nullptr};
  if (engine.descriptor.signs) {
    engine_parts.signer = &signer_;
    engine_parts.proves = [&engine](ByteView record) { return engine.read_decided(record).has_value(); };
  }
  if (is_byzantine()) {
    const adversary::BranchParts branch_parts{*store_, roster_, assignment.chain_entry, engine_parts.signer};
    engine_parts.decorate = [this, branch_parts](std::unique_ptr<Engine> correct) {
      return endpoint_.faults.decorate(std::move(correct), branch_parts.chain_entry.configuration, *factory_,
                                       branch_parts);
    };
  }
  return engine_parts;
}

void Host::attach_observer() {
  if (!is_up()) return;
  const Reconfigurator& now = reconfigurator();
  const Assignment assignment{now.chain(), now.chain_entry(), now.member_role(), {}};
  if (!is_byzantine()) context_.observer->entered_configuration(id(), assignment, keys_.signing_keys());
  report_start();
}

void Host::attach_step_observer() {
  if (!context_.make_step_observer || !is_up() || is_byzantine()) return;
  BW_ASSERT(step_observer_ == nullptr);
  step_observer_ = context_.make_step_observer(id());
  replica().add_observer(*step_observer_);
}

void Host::report_start() {
  if (!is_byzantine()) context_.observer->started(id(), replica().executed());
  if (context_.hooks.on_start) context_.hooks.on_start(index(), replica());
}

void Host::revive() {
  if (is_stopping_) crash();
  if (is_up() || is_free() || start()) return;
  if (!disk_->is_full()) stop(refusal_);
}

bool Host::try_restart() {
  context_.note(fmt::format("restart {}", index()));
  BW_ASSERT(!is_up());
  return start();
}

void Host::crash() {
  context_.note(fmt::format("crash {}", index()));
  endpoint_.is_up = false;
  reconfigurator_ = nullptr;
  step_observer_ = nullptr;
  store_ = nullptr;
  machine_ = nullptr;
  buffered_.clear();
  disk_detector_.reset();
  paused_until_ms_ = 0;
  is_stopping_ = false;
}

// Lets a leader begin to hand over, and crashes it a moment later: on a slow network, in the middle of the hand-over.
void Host::hand_over_and_crash() {
  constexpr std::uint64_t kHandOverMs = 80;
  if (!is_leading(status().role)) return crash();
  is_stopping_ = true;
  ++context_.counts["leader-stopped"];
  context_.scheduler.after(kHandOverMs, [this] {
    if (is_stopping_) crash();
  });
}

// The process ends by itself, and nobody starts it again.
void Host::stop(const std::string& why) {
  context_.note(fmt::format("  {} stops: {}", index(), why));
  const Member* const member = group_.history().latest().configuration.member(id());
  if (member != nullptr && !is_faulty(*member)) context_.violation = fmt::format("member {} stops: {}", index(), why);
  ++context_.counts["switched-off"];
  crash();
  is_off_ = true;
}

void Host::join(const Chain& chain) {
  BW_ASSERT(is_free());
  context_.note(fmt::format("newcomer {}", index()));
  disk_->wipe();
  disk_->set_full(false);
  keys_.replace_host();
  known_ = chain;
  condition_.is_lost = is_off_ = false;
  ++context_.counts["newcomer"];
  revive();
}

void Host::end_faults() {
  condition_.sends_left.reset();
  condition_.commits_left.reset();
  disk_->set_full(false);
  endpoint_.sync_ms = 0;
  condition_.clock_skew_us = 0;
  condition_.frozen_at_us.reset();
  if (paused_until_ms_ > context_.now_ms()) resume();
  revive();
}

void Host::pause(std::uint64_t ms) {
  paused_until_ms_ = context_.now_ms() + ms;
  context_.scheduler.at(paused_until_ms_, [this] { resume(); });
}

// Ends a pause. The buffered inputs run first, in order. The missed ticks are merged into one.
void Host::resume() {
  paused_until_ms_ = 0;
  const auto& rank_of = context_.hooks.order_after_pause;
  const std::vector<BufferedInput> inputs = std::exchange(buffered_, {});
  std::multimap<int, const BufferedInput*> ranked;  // equal keys keep their order
  for (const BufferedInput& input : inputs) ranked.emplace(rank_of ? rank_of(input.message.get()) : 0, &input);
  for (const auto& [rank, input] : ranked) {
    if (is_up()) input->run();
  }
}

void Host::arrive(std::function<void()> input, MessagePtr message) {
  if (is_running()) input();
  else if (is_up() && buffered_.size() < kBufferedInputs) buffered_.push_back({std::move(input), std::move(message)});
}

void Host::took_input() {
  has_input_ = true;
  if (!context_.options.whole_rounds) run_effects();
}

void Host::end_round() {
  const std::uint64_t wake_time_us = is_running() ? replica().wake_time_us() : 0;
  if (has_input_ || (wake_time_us > 0 && wake_time_us <= 1000 * context_.now_ms())) run_effects();
}

void Host::tick() {
  const AgreedTime wall_clock(condition_.wall_clock_us(context_.now_ms()));
  if (context_.observer_of(id()) != nullptr) context_.observer->reads_clock(wall_clock);
  replica().verify_deferred(*authenticator_);
  reconfigurator_->tick(wall_clock);
  if (context_.options.may_change) poll_for_chain();
  run_effects();
  if (is_up() && !endpoint_.engine->descriptor.signs && status().old_copy) {
    ++context_.counts["old-copy-refused"];
    condition_.is_lost = condition_.was_rolled_back;  // otherwise stopping is a violation
    stop("it takes its store for an old copy");
  }
  if (is_up() && context_.observer_of(id()) != nullptr) context_.observer->ticked(id(), replica());
}

// Runs the replica's pending effects (writes and sends), and ends the process if a fault kills it meanwhile.
void Host::run_effects() {
  has_input_ = false;
  if (!is_up()) return;
  Timing timing{.has_slow_disk = disk_detector_ && disk_detector_->is_slow()};
  if (const ClusterOptions& options = context_.options; options.measures_distance) {
    timing.round_trip_us = std::min(1000 * (options.min_delay_ms + options.max_delay_ms), RoundTripEstimator::kLongest);
    timing.now_us = 1000 * context_.now_ms();
  }
  if (context_.options.closes_links) timing.closed_links = closed_links();
  timing.is_stopping = is_stopping_;
  replica().set_timing(timing);
  const std::uint64_t commits = condition_.commits;
  const auto done = reconfigurator_->run();
  if (condition_.is_dying) crash();
  else if (!done) stop(done.error().message);
  else if (reconfigurator_->is_released()) stop("it is released");
  else wait_for_syncs(condition_.commits - commits);
  if (is_up() && replica().wake_time_us() > 0)
    context_.scheduler.at((replica().wake_time_us() + 999) / 1000, [] {});  // end_round() then wakes it
}

// Returns the peers whose connections are closed. A link stays open while any process of that peer can be reached.
ReplicaSet Host::closed_links() const {
  ReplicaSet open;
  for (const HostEndpoint* peer : network_.endpoints()) {
    const bool is_reached = peer->is_up && !network_.links().is_cut({index(), peer->index});
    if (is_reached || peer->id == id()) open.set(peer->id.value);
  }
  return ~open;
}

// Pauses the process for the syncs of its last round. Simulated peers do not report their sync times, so this tells the
// slow-disk detector what each would report: the truth, or for a Byzantine peer a disk that takes no time.
void Host::wait_for_syncs(std::uint64_t syncs) {
  if (syncs == 0 || (endpoint_.sync_ms == 0 && !disk_detector_)) return;
  const Quorums& quorums = endpoint_.engine->quorums;
  if (!disk_detector_) disk_detector_.emplace(quorums.quorum);
  for (const HostEndpoint* peer : network_.endpoints()) {
    if (peer->id == id() || !quorums.has(peer->id) || !peer->is_up) continue;
    if (network_.links().is_cut({peer->index, index()})) continue;
    disk_detector_->heard(peer->id, 1 + (context_.options.is_byzantine(peer->id.value) ? 0 : 1000 * peer->sync_ms));
  }
  for (std::uint64_t i = 0; i < syncs; ++i) disk_detector_->synced(1000 * endpoint_.sync_ms);
  if (endpoint_.sync_ms == 0 || paused_until_ms_ > context_.now_ms()) return;
  context_.took_effect(FaultKind::slow_disk);
  paused_until_ms_ = context_.now_ms() + syncs * endpoint_.sync_ms;
  context_.scheduler.at(paused_until_ms_, [this] {
    if (paused_until_ms_ != context_.now_ms()) return;
    resume();
    if (is_up()) tick();  // the regular ticks may all fall into a pause
  });
}

bool Host::is_faulty(const Member& member) const {
  return is_byzantine() || condition_.is_lost || !keys_.made().contains(member.key);
}

std::vector<Conviction> Host::convictions() const {
  std::vector<Conviction> out;
  const auto scanned = store_->scan(Table::evidence, {}, [&](ByteView, ByteView value) {
    const std::optional<EvidenceSummary> evidence = audit::read_evidence(value);
    BW_ASSERT(evidence);
    const auto& checker = group_.engine_named(evidence->first.statement.cluster).checker;
    BW_ASSERT(checker != nullptr);
    if (const auto conviction = checker->verify(value)) out.push_back(*conviction);
    return true;
  });
  BW_ASSERT(scanned);
  return out;
}

}  // namespace breakwater::sim
