// A simulated host: starts, drives and crashes the process that runs one Node.
#include "lab/sim/cluster/host/host.hpp"

#include <fmt/format.h>
#include <spdlog/logger.h>

#include "booking/booking_machine.hpp"
#include "lab/injection/faulty_node.hpp"
#include "lab/sim/cluster/host/repair_watch.hpp"
#include "lab/sim/disk/real_store.hpp"
#include "lab/sim/network/transports.hpp"
#include "node/found_damage.hpp"
#include "node/node.hpp"
#include "replica/repair/rebuild.hpp"
#include "sdk/verify/proofs.hpp"
#include "store/content_check.hpp"

namespace breakwater::sim {

// Passes the events of a host's replica on to the cluster's Observer.
class Host::Reporter final : public ReplicaObserver {
 public:
  explicit Reporter(const Host& host) : host_(host) {}
  std::optional<RepairWatch> repair;  // if the process repairs its store

  void on_arrival(ReplicaId from, const Message& message, std::optional<RejectReason> refusal) override {
    if (repair && !refusal && message.kind() == MessageKind::catch_up_response) repair->heard(from, context_.now_ms());
  }
  void on_replay(const Committed& slot, const Answers& answers) override {
    context_.tell(host_.id(), &Observer::replayed, slot, answers);
  }
  void on_read(const Request& request, const Application::Done& done) override {
    if (context_.observer != nullptr)
      context_.observer->has_read(host_.id(), host_.replica().executed(), request, done.results.list());
  }
  void on_execute(const Committed& slot, const Answers& answers) override {
    if (host_.is_up()) context_.tell(host_.id(), &Observer::executed, slot, answers);
  }
  void on_install(SequenceNumber checkpoint) override {
    if (host_.is_up()) context_.tell(host_.id(), &Observer::installed, checkpoint);
  }
  void on_evidence(const EvidenceFound& found) override {
    if (!host_.is_up() || context_.observer_of(host_.id()) == nullptr) return;
    const WorkMeter::Exemption exemption;
    BW_ASSERT(audit::read_evidence(found.bytes));
    if (const auto verdict = host_.engine().checker->verify(found.bytes))
      context_.observer->convicted(host_.id(), *verdict);
  }

 private:
  const Host& host_;
  const Context& context_ = host_.context_;
};

// The lab's plug-in, as a process has it. It also shows the oracles and the hooks what the replica sends.
class Host::Plugin final : public FaultyNode {
 public:
  Plugin(ProcessHost& process_host, Host& owner) : FaultyNode(process_host, owner.faults_), owner_(owner) {}
  using FaultyNode::links;

 private:
  using FaultyNode::decorate;
  void decorate(EngineParts& parts, const Assignment& assignment) override {
    owner_.enter(assignment);
    if (is_byzantine() || context_.options.any_may_lie) FaultyNode::decorate(parts, assignment);
  }
  bool is_byzantine() const override { return owner_.is_byzantine(); }

  // An injected crash here falls after the replica has persisted its state, and before it sends the message.
  void send(std::optional<ReplicaId> to, const MessagePtr& message) override {
    HostCondition& condition = owner_.condition_;
    ++condition.sends;
    if (condition.count_send()) {
      condition.is_dying = true;
      context_.count("crash-at-send");
    }
    if (condition.is_dying) return;

    context_.tell(self_, &Observer::sent_message, to, *message);
    FaultyNode::send(to, message);
  }
  void reply(const Reply& reply) override {
    if (owner_.condition_.is_dying) return;
    if (reply.signed_reply) {
      const Digest& configuration = owner_.engine().name;
      const Signatory signer = owner_.signer_.identity();
      context_.tell(self_, &Observer::has_signed, reply_statement(configuration, signer, reply.sequence, reply.root));
    }
    FaultyNode::reply(reply);
  }

  void on_message(ReplicaId to, const Message& message, const adversary::Delivery& delivery) override {
    if (context_.hooks.on_transmit) context_.hooks.on_transmit(index(), to.value, message, delivery);
  }
  void on_reply(const Reply& reply, const adversary::Delivery& delivery) override {
    if (context_.hooks.on_reply) context_.hooks.on_reply(index(), reply, delivery);
  }
  void on_request(const Request& request, const adversary::Delivery& delivery) override {
    if (context_.hooks.on_request) context_.hooks.on_request(index(), request, delivery);
  }
  bool watches_requests() const override { return context_.hooks.on_request != nullptr; }

  std::uint32_t index() const { return owner_.index(); }

  Host& owner_;
  Context& context_ = owner_.context_;
};

// In the order of their dependencies, as in node/replica_process.cpp.
struct Host::Process {
  Process(Host& owner, Clocks given) : clocks(std::move(given)), reporter(owner) { log.set_level(spdlog::level::off); }

  const Clocks clocks;
  spdlog::logger log{""};
  Metrics metrics{clocks};
  Reporter reporter;
  std::unique_ptr<ReplicaObserver> step_observer;
  std::unique_ptr<StateMachine> machine;
  std::optional<HostDisk> disk;
  std::optional<Store> store;
  std::optional<ProcessHost> host;
  std::unique_ptr<Reconfigurator> reconfigurator;
  std::optional<NodeParts> parts;
  std::optional<Node> node;

  bool has_started = false;
  bool is_stopping = false;  // it hands over, and its crash is scheduled
  // The bytes that the node had read and not accounted for at the last check. They must not grow from one check to the
  // next. Empty if they may have: input still waited, a reconfiguration dropped some, or the node did not see it all.
  std::optional<std::int64_t> forgotten_bytes = 0;
};

Host::Host(ReplicaId id, Context& context, Group& group, Network& network)
    : Party(context),
      group_(group),
      network_(network),
      endpoint_{*this, id, static_cast<std::uint32_t>(network.endpoints().size()), &group.engine()},
      is_off_(id.value >= context.options.replicas),
      random_(context.options.seed * Quorums::kIdLimit + endpoint_.index),
      signer_(group.crypto(), {SignerRole::replica, id.value}),
      keys_(group.id(), id.value, !is_off_, [this] {
        if (condition_.commit_failure == CommitFailure::crash && condition_.count_commit()) {
          condition_.is_dying = true;
          context_.count(name_of(CommitFailure::crash));
        }
        return !condition_.is_dying;
      }) {
  faults_->time_ms = [this] { return context_.now_ms(); };
  condition_.true_time_us = [this] { return kEpochUs + 1000 * context_.now_ms(); };
  if (context.options.real_stores && !is_byzantine()) real_store_ = std::make_unique<RealStore>(context, id, *disk_);
  network.attach(endpoint_);
}

Host::~Host() = default;

const Reconfigurator& Host::reconfigurator() const { return *process_->reconfigurator; }
const StateMachine& Host::machine() const { return *process_->machine; }
Participant& Host::participant() const { return reconfigurator().participant(); }
Replica& Host::replica() const {
  BW_ASSERT(!is_repairing());
  return *reconfigurator().replica();
}
const EngineFactory& Host::factory() const { return process_->host->engine().factory(); }
Store& Host::store() const { return *process_->store; }

// --- the node's environment

std::expected<std::unique_ptr<ReplicaTransport>, TransportError> Host::prepare(ReplicaTransportConfig config) {
  return std::make_unique<VirtualReplicaTransport>(network_, endpoint_, std::move(config));
}

std::expected<std::unique_ptr<ClientTransport>, TransportError> Host::open(ClientTransportConfig config) {
  return std::make_unique<VirtualClientTransport>(network_, *this, config);
}

// A Byzantine replica accepts a Byzantine client's bad signature, unless its lies will end with that request queued.
const SignatureScheme& Host::signature_scheme() const {
  const bool colludes = context_.options.byzantine.contains(index()) && !context_.options.lies_end;
  return colludes ? group_.colluders_scheme() : group_.crypto();
}

std::unique_ptr<EngineFactory> Host::make_factory(const EngineContext& context) const {
  const Configuration& configuration = context.chain_entry.configuration;
  const auto make = lab_of(configuration.engine).make_factory;
  return make != nullptr ? make(context_.options, context) : configuration.descriptor().make_factory(context);
}

std::shared_ptr<const Bytes> Host::outgoing(std::shared_ptr<const Bytes> frame) {
  if (condition_.is_dying) return nullptr;
  if (auto tampered = tamper ? tamper(*frame) : std::nullopt)
    return std::make_shared<const Bytes>(std::move(*tampered));
  return falsifier_.falsify(std::move(frame), process_->reconfigurator.get());
}

// --- starting

bool Host::start() {
  condition_.is_dying = may_start_later_ = false;
  condition_.sends_left.reset();
  condition_.commits_left.reset();

  std::expected<void, std::string> started;
  as_party([&] { started = start_process(); });
  if (!started) {
    refusal_ = started.error();
    process_ = nullptr;
    if (real_store_ != nullptr) {
      may_start_later_ |= real_store_->is_without_power();
      real_store_->close(true);
    }
    return false;
  }

  is_up_ = true;
  attach_step_observer();
  if (context_.observer != nullptr) report_start();
  wake();
  return true;
}

std::expected<void, std::string> Host::start_process() {
  const auto wall = [this] {
    const AgreedTime time(condition_.wall_clock_us(kEpochUs + 1000 * now_ms()));
    if (Observer* const observer = context_.observer_of(id())) observer->reads_clock(time);
    return std::chrono::system_clock::time_point(std::chrono::microseconds(time.value));
  };
  process_ = std::make_unique<Process>(*this, Clocks{[this] { return now(); }, wall});
  Process& p = *process_;

  const auto make = context_.options.own_service.make;
  p.machine = make != nullptr ? make() : std::make_unique<booking::BookingMachine>();
  if (auto opened = open_disk(); !opened) return opened;
  const std::expected<Store, StoreError> store = Store::open(*p.disk, group_.identity_of(id()));
  if (!store) return std::unexpected(store.error().message);
  p.store.emplace(*store);

  const auto make_plugin = [this](ProcessHost& host, spdlog::logger&) { return std::make_unique<Plugin>(host, *this); };
  p.host.emplace(group_.cluster(),
                 ProcessHost::Options{id(), condition_.latest_protocol_version, *this, *p.store, p.clocks,
                                      member_at(id(), {}).host, make_plugin},
                 p.log);
  auto recovered = Reconfigurator::recover({id(), *p.store, *p.machine, p.host->replica_sender(), keys_, *p.host,
                                            std::nullopt, "", context_.options.max_lag, &p.reporter},
                                           known_);
  if (!recovered) return std::unexpected(recovered.error().message);
  p.reconfigurator = std::move(*recovered);
  if (p.reconfigurator->replica() == nullptr) p.reporter.repair.emplace(*p.store);
  else if (auto admitted = p.host->admit(replica().group()); !admitted) return admitted;
  p.host->transport().listen();

  p.parts.emplace(
      NodeParts{id(), group_.cluster(), *p.store, *p.host, *p.reconfigurator, p.log, p.metrics, *p.machine});
  p.node.emplace(*p.parts);
  p.node->on_throttle([this](const Principal& sender) { check_throttled(sender.is_replica, sender.id); });
  p.host->plugin()->attach(*p.node, *p.parts);
  if (link_faults_) static_cast<Plugin&>(*p.host->plugin()).links().set(*link_faults_);
  return {};
}

std::expected<void, std::string> Host::open_disk() {
  if (real_store_ == nullptr) {
    if (auto whole = check_and_rebuild(); !whole) return whole;
  } else if (const auto start = real_store_->open(group_.identity_of(id())); start != RealStore::Start::opened) {
    if (start == RealStore::Start::lost) condition_.is_lost = condition_.was_refused = true;
    may_start_later_ = start == RealStore::Start::postponed;
    return std::unexpected(name() + " does not start");
  }

  Disk& inner = real_store_ == nullptr ? static_cast<Disk&>(*disk_) : real_store_->disk();
  HostDisk& disk = process_->disk.emplace(context_, endpoint_, condition_, inner);
  disk.on_sync = [this](std::chrono::nanoseconds time) {
    spend(time);
    process_->metrics.synced(time);
  };
  if (real_store_ == nullptr) return {};
  disk.write_files = [this](std::span<const Record> records) {
    auto done = real_store_->commit(records);
    condition_.is_dying |= real_store_->is_without_power();
    return done;
  };
  return {};
}

std::expected<void, std::string> Host::check_and_rebuild() {
  const ContentCheck check = check_content(*disk_).value();
  if (check.is_intact()) return {};
  MemoryDisk fresh;
  const auto keep = [&](const Record& record) { BW_ASSERT(fresh.commit({&record, 1})); };
  const Verdict verdict = rebuild_store(remains_of(*disk_), keep, AgreedTime(kEpochUs + 1000 * context_.now_ms()));
  if (std::holds_alternative<Refused>(verdict)) return std::unexpected(check.problems().front());
  *disk_ = fresh;
  return {};
}

bool Host::scrub() {
  const std::optional<StoreDamage> damage = real_store_->scrub();
  if (damage) restart_for_repair(*damage);
  return damage.has_value();
}

void Host::restart_for_repair(const StoreDamage& damage) {
  const WorkMeter::Exemption exemption;
  real_store_->keep_for_repair(abandon_store(real_store_->disk(), reconfigurator(), damage));
  crash();
  context_.scheduler.after(kTickMs, [this] { revive(); });
}

void Host::watch_repair() {
  const bool is_slowed = condition_.sync_ms > 0 || participant().is_paused() || is_byzantine();
  const Quorums quorums = reconfigurator().chain().latest().configuration.quorums();
  if (!is_slowed && process_->reporter.repair->has_waited_too_long(quorums, context_.now_ms()))
    context_.report(
        {"bounded-repair", name() + " has a whole state and hears a quorum, but still waits for old slots"});
}

// Notes that the replica starts, or that its configuration or its role changes.
void Host::enter(const Assignment& assignment) {
  const WorkMeter::Exemption exemption;
  for (const ChainEntry& chain_entry : assignment.chain.entries()) group_.engine_of(chain_entry);
  if (!is_byzantine()) group_.extend_history(assignment.chain);
  context_.tell(id(), &Observer::entered_configuration, assignment, keys_.signing_keys());
  endpoint_.engine = &group_.engine_of(assignment.chain_entry);

  if (!is_up()) return;
  process_->forgotten_bytes.reset();
}

void Host::attach_observer() {
  if (!is_up()) return;
  const Reconfigurator& now = reconfigurator();
  const Assignment assignment{now.chain(), now.chain_entry(), now.member_role(), {}};
  context_.tell(id(), &Observer::entered_configuration, assignment, keys_.signing_keys());
  report_start();
}

void Host::attach_step_observer() {
  if (!context_.make_step_observer || !is_up() || is_byzantine() || is_repairing()) return;
  BW_ASSERT(process_->step_observer == nullptr);
  process_->step_observer = context_.make_step_observer(id());
  replica().add_observer(*process_->step_observer);
}

void Host::report_start() {
  context_.tell(id(), &Observer::started, participant().executed());
  if (context_.hooks.on_start) context_.hooks.on_start(index(), participant());
}

void Host::revive() {
  if (is_up() && process_->is_stopping) crash();
  if (is_up() || is_free() || start()) return;
  if (!condition_.is_disk_full && !condition_.is_lost && !may_start_later_) stop(refusal_);
}

bool Host::try_restart() {
  BW_ASSERT(!is_up());
  return start();
}

void Host::wipe_disk() {
  disk_->wipe();
  if (real_store_ != nullptr) real_store_->wipe();
  condition_.is_disk_full = false;
}

void Host::join(const Chain& chain) {
  BW_ASSERT(is_free());
  context_.note(fmt::format("host {} starts as a newcomer", index()));
  wipe_disk();
  keys_.replace_host();
  known_ = chain;
  condition_.is_lost = is_off_ = false;
  ++context_.counts["newcomer"];
  revive();
}

void Host::restart_with(const Chain& chain) {
  known_ = chain;
  ++context_.counts["cluster-file-copied"];
  crash();
  revive();
}

// --- running

Party::Clock::time_point Host::run_round() {
  if (!is_up()) return Clock::time_point::max();
  Node& node = *process_->node;
  std::optional<NodeEnd> end;
  if (!std::exchange(process_->has_started, true)) end = node.start();
  if (!end && process_->is_stopping) end = node.stop();
  if (!end && !condition_.is_dying) {
    receive_and_check(node);
    end = node.act();
  }

  if (condition_.is_dying) crash();
  else if (end) on_end(*end);
  return is_up() ? node.wake_time() : Clock::time_point::max();
}

// The oracle for a node's accounts: each signature and each byte of its input must be attributed to a sender.
void Host::receive_and_check(Node& node) {
  const InputWork before = node.accounted_work();
  WorkMeter meter;
  node.receive();
  const std::size_t checked = meter.take().curve_operations;

  const InputWork& after = node.accounted_work();
  if (const std::size_t charged = after.signatures - before.signatures; charged < checked && !is_byzantine()) {
    context_.report({"work-is-charged", fmt::format("{} has checked {} signatures in one round, and charged for {}",
                                                    name(), checked, charged)});
  }

  // A Byzantine replica, and one with a scenario's rules or link faults, drop frames before the node sees them.
  if (node.has_input() || is_byzantine() || faults_->has_rules() || link_faults_)
    return process_->forgotten_bytes.reset();
  const auto unaccounted = static_cast<std::int64_t>(endpoint_.listener->counters().bytes_in - after.bytes);
  if (unaccounted > std::exchange(process_->forgotten_bytes, unaccounted).value_or(unaccounted))
    context_.report({"work-is-charged", fmt::format("{} has read a frame, and charged nobody for it", name())});
}

void Host::check_throttled(bool is_replica, std::uint32_t sender) {
  const bool is_learner = !is_replica && is_learner_only(ClientId(sender));
  const std::uint32_t id = is_learner ? sender % Quorums::kIdLimit : sender;
  const bool lies = is_replica || is_learner ? context_.options.is_byzantine(id)
                                             : is_byzantine_client(ClientId(id)) || faults_->is_faulty(ClientId(id));
  if (is_byzantine()) return;
  if (lies) return void(++context_.counts["flooder-throttled"]);
  context_.report({"no-innocent-throttled", fmt::format("{} drops the frames of {} {}, which is correct", name(),
                                                        is_replica || is_learner ? "replica" : "client", id)});
}

void Host::set_link_faults(const SetLinkFaults& faults) {
  link_faults_ = faults;
  if (!is_up()) return;
  static_cast<Plugin&>(*process_->host->plugin()).links().set(faults);
  wake();
}

void Host::campaign() {
  as_party([this] { breakwater::campaign(*process_->parts, context_.options.election_timeout_ticks); });
  wake();
}

bool Host::ask(const std::function<void(Reconfigurator&)>& work) {
  as_party([&] { work(*process_->reconfigurator); });
  if (condition_.is_dying) crash();
  wake();
  return is_up();
}

// --- ending

void Host::on_end(const NodeEnd& end) {
  if (end.cause == NodeEnd::Cause::stopped) return end_process(true);
  if (end.cause == NodeEnd::Cause::damaged && real_store_ != nullptr) return restart_for_repair({end.message});
  if (end.cause == NodeEnd::Cause::repaired) {
    context_.count("store-repaired");
    end_process(true);
    return context_.scheduler.after(kTickMs, [this] { revive(); });
  }
  if (end.cause == NodeEnd::Cause::old_copy) {
    ++context_.counts["old-copy-refused"];
    condition_.is_lost = condition_.was_rolled_back;  // otherwise stopping is a violation
  }
  stop(end.message);
}

void Host::end_process(bool is_clean) {
  is_up_ = false;
  process_ = nullptr;
  if (real_store_ != nullptr) real_store_->close(is_clean);
  faults_->leadership = [] { return adversary::Leadership{}; };
  reset_clock();
}

// Lets a leader begin to hand over, and crashes it a moment later: on a slow network, in the middle of the hand-over.
void Host::hand_over_and_crash() {
  constexpr std::uint64_t kHandOverMs = 130;
  if (!is_leading(status().role)) return end_process(true);
  process_->is_stopping = true;
  ++context_.counts["leader-stopped"];
  wake();
  context_.scheduler.after(kHandOverMs, [this] {
    if (is_up() && process_->is_stopping) crash();
  });
}

// The process ends by itself, and nobody starts it again.
void Host::stop(const std::string& why) {
  const Member* const member = group_.history().latest().configuration.member(id());
  if (member != nullptr && !is_faulty(*member)) context_.violation = fmt::format("member {} stops: {}", index(), why);
  ++context_.counts["switched-off"];
  crash();
  is_off_ = true;
}

void Host::end_faults() {
  condition_.end_faults();
  if (real_store_ != nullptr) real_store_->end_faults();
  if (is_up() && condition_.is_dying && real_store_ != nullptr) crash();
  resume();
  revive();
}

// --- state

bool Host::is_faulty(const Member& member) const {
  return is_byzantine() || condition_.is_lost || !keys_.made().contains(member.key);
}

bool Host::has_losses() const { return disk_->get(Table::meta, as_bytes(Losses::kKey)).value().has_value(); }

bool Host::is_repairing() const { return is_up() && reconfigurator().replica() == nullptr; }

std::set<ReplicaId> Host::twinned() const { return process_->node->check_health().twinned; }

StatusReport Host::report() const {
  StatusReport report = make_brief_report(process_->parts.value());
  report.commands = participant().counters().commands;
  process_->metrics.report(report);
  return report;
}

const PhaseTotals& Host::phase_totals() const { return process_->node->phase_totals(); }

std::vector<Conviction> Host::convictions() const {
  std::vector<Conviction> out;
  const auto scanned = Store::open_any(*disk_).value().scan(Table::evidence, {}, [&](ByteView, ByteView value) {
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

bool tells_of_changes(const Configuration& asked, const Hosts& hosts, const Chain& history, const Host* asker) {
  return std::ranges::any_of(asked.replicas, [&](const auto& entry) {
    const Host& host = hosts[entry.first.value];
    if (&host == asker || entry.second.is_vacant() || host.is_free() || host.is_byzantine()) return false;
    const Member* const member = history.latest().configuration.member(entry.first);
    if (!host.is_up() || (member != nullptr && !host.is_faulty(*member))) return true;
    return host.reconfigurator().member_role() == MemberRole::leaves;
  });
}

}  // namespace breakwater::sim
