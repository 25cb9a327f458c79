#include "faults/sim/cluster/cluster.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "core/assert.hpp"
#include "core/engine/round_trip_estimator.hpp"
#include "faults/sim/cluster/message_bytes.hpp"
#include "faults/sim/cluster/rosters.hpp"
#include "store/repair.hpp"

namespace breakwater::sim {

namespace {
constexpr std::uint32_t kByzantineClients = 2;
constexpr std::size_t kHeldInputs = 4096;  // how many inputs the sockets of a paused process buffer
constexpr std::size_t kOldMessages = 256;

Roster roster_of(const ClusterOptions& options, const Digest& cluster) {
  return make_roster(cluster, options.replicas,
                     options.may_change ? kSecondOperator : Cluster::kDesks + kByzantineClients);
}
}  // namespace

// Sits between a replica and the network. It simulates a crash between persisting and sending.
class Cluster::NodeSender final : public MessageSender {
 public:
  NodeSender(Cluster& world, std::uint32_t place) : world_(world), place_(place) {}
  void send(std::optional<ReplicaId> to, const MessagePtr& message) override {
    Node& node = world_.nodes_[place_];
    ++node.sends;
    if (node.sends_left && (*node.sends_left)-- == 0) {
      node.dying = true;
      world_.took_effect(FaultKind::crash_at_send);
    }
    if (node.dying) return;
    if (world_.observer_ != nullptr && !world_.is_byzantine(node.id.value)) {
      world_.observer_->sent_message(node.id, to, *message);
    }
    if (world_.trace) {
      world_.note(fmt::format("  {} -> {} {}", place_, to ? std::to_string(to->value) : "all", message->name()));
    }
    for (std::uint32_t other = 0; other < world_.nodes_.size(); ++other) {
      const ReplicaId receiver = world_.nodes_[other].id;
      if (receiver == node.id || (to ? *to != receiver : !node.protocol->quorums().has(receiver))) continue;
      if (const MessagePtr outgoing = world_.falsify(node, message)) world_.transmit(place_, other, outgoing);
    }
  }
  void reply(const Reply& reply) override {
    const Node& node = world_.nodes_[place_];
    if (node.dying) return;
    if (world_.observer_ != nullptr && reply.signed_reply && !world_.is_byzantine(node.id.value)) {
      world_.observer_->has_signed(node.id, {StatementKind::reply,
                                             node.roster.cluster(),
                                             {SignerRole::replica, node.id.value},
                                             ViewNumber(0),
                                             reply.sequence,
                                             reply.root});
    }
    if (!node.faults->has_rules()) return world_.on_reply(node, reply);
    world_.carry_out(node.faults->delivery(reply), [&world = world_, &node, reply] { world.on_reply(node, reply); });
  }

 private:
  Cluster& world_;
  std::uint32_t place_;
};

// The disk of a replica that may crash. Transactions after the crash are discarded.
class Cluster::NodeDisk final : public Disk {
 public:
  NodeDisk(Cluster& world, std::uint32_t id) : world_(world), id_(id) {}
  std::expected<void, StoreError> commit(std::span<const Record> records) override {
    Node& node = world_.nodes_[id_];
    ++node.commits;
    if (node.commits_left && (*node.commits_left)-- == 0) inject_commit_fault(node, records);
    if (node.dying) return std::unexpected(StoreError{"the process died"});
    auto done = node.disk->commit(records);
    if (done) report_writes(node, records);
    if (done && world_.on_commit) world_.on_commit(id_, records);
    return done;
  }
  bool may_have_space() override { return world_.nodes_[id_].disk->may_have_space(); }
  std::expected<std::optional<Bytes>, StoreError> get(Table table, ByteView key) const override {
    return inner().get(table, key);
  }
  std::expected<void, StoreError> scan(Table table, ByteView from,
                                       const std::function<bool(ByteView, ByteView)>& visit) const override {
    return inner().scan(table, from, visit);
  }
  std::expected<void, StoreError> find_replaced(
      std::span<const Record> records, const std::function<void(const Record&, ByteView)>& visit) const override {
    return inner().find_replaced(records, visit);
  }
  std::expected<std::optional<Bytes>, StoreError> last_key(Table table) const override {
    return inner().last_key(table);
  }
  std::uint64_t bytes_in(Table table) const override { return inner().bytes_in(table); }
  bool is_low_on_space() const override { return inner().is_low_on_space(); }
  std::expected<std::unique_ptr<FrozenTable>, StoreError> freeze(Table table) override { return inner().freeze(table); }
  std::string where() const override { return fmt::format("replica {}", id_); }

 private:
  void inject_commit_fault(Node& node, std::span<const Record> records) {
    world_.took_effect(node.commit_fault);
    if (node.commit_fault == FaultKind::disk_full) return node.disk->set_full(true);
    node.dying = true;
    if (node.commit_fault != FaultKind::sync_error) return;
    if (node.disk->commit(records)) report_writes(node, records);  // a full disk stored nothing
  }
  void report_writes(const Node& node, std::span<const Record> records) const {
    if (world_.observer_ == nullptr || world_.is_byzantine(node.id.value)) return;
    for (const Record& record : records) {
      Record unsealed{record.table, record.key, std::nullopt};
      if (record.value) {
        if (const auto value = unseal_value(record.table, record.key, *record.value)) {
          unsealed.value.emplace(value->begin(), value->end());
        }
      }
      world_.observer_->wrote(node.id, unsealed);
    }
  }
  MemoryDisk& inner() const { return *world_.nodes_[id_].disk; }
  Cluster& world_;
  std::uint32_t id_;
};

Cluster::Cluster(ClusterOptions options)
    : options_(std::move(options)),
      random_(options_.seed),
      cluster_id_(hash("simulated cluster", as_bytes(std::to_string(options_.seed)))),
      crypto_(cluster_id_, options_.real_crypto),
      roster_(roster_of(options_, cluster_id_)),
      history_(make_genesis_chain()),
      protocol_(&protocol_of(history_.latest())),
      network_({options_.min_delay_ms, options_.max_delay_ms, options_.tail_percent, options_.tail_ms,
                options_.drop_percent, options_.duplicate_percent},
               random_, counts_) {
  BW_ASSERT(options_.may_change ? options_.twins.empty() : options_.spare_hosts == 0);
  for (std::uint32_t id = 0; id < options_.hosts(); ++id) add_node(ReplicaId(id));
  for (const std::uint32_t id : options_.twins) add_node(ReplicaId(id));
  for (Node& node : nodes_) revive(node);
  at(kTickMs, [this] { tick_all(); });
}

Cluster::~Cluster() = default;

Cluster::Node& Cluster::add_node(ReplicaId id) {
  const std::uint32_t place = places();
  Node& node = nodes_.emplace_back();
  node.id = id;
  node.place = place;
  node.disk = std::make_unique<MemoryDisk>();
  node.faulty_disk = std::make_unique<NodeDisk>(*this, place);
  node.host = make_host(node);
  node.protocol = protocol_;
  node.known = history_;
  node.is_off = id.value >= options_.replicas;
  node.keys = std::make_unique<MemoryKeyRing>(cluster_id_, id.value, !node.is_off, [this, &node] {
    const bool may_die = node.commits_left && node.commit_fault == FaultKind::crash_at_commit;
    if (may_die && (*node.commits_left)-- == 0) {
      node.dying = true;
      took_effect(FaultKind::crash_at_commit);
    }
    return !node.dying;
  });
  node.signer = std::make_unique<FakeSigner>(crypto_, Signatory{SignerRole::replica, id.value});
  node.faults = std::make_unique<adversary::ReplicaFaults>(id);
  node.faults->leadership = [&node]() -> adversary::Leadership {
    const EngineStatus now = node.replica != nullptr ? node.replica->status() : EngineStatus{};
    return {now.view, now.redirect, node.protocol->signs_replies() ? &node.protocol->quorums() : nullptr};
  };
  give_strategy(node);
  give_rules(node);
  return node;
}

void Cluster::at(std::uint64_t ms, std::function<void()> act) { events_.push({ms, next_order_++, std::move(act)}); }

void Cluster::carry_out(const adversary::Delivery& delivery, const std::function<void()>& deliver_copy) {
  for (std::uint32_t copy = 0; copy < delivery.copies; ++copy) {
    if (delivery.delay_ms == 0) deliver_copy();
    else at(now_ms_ + delivery.delay_ms, deliver_copy);
  }
}

bool Cluster::start(Node& node) {
  node.dying = false;
  node.sends_left.reset();
  node.commits_left.reset();
  const auto make = options_.own_service.make;
  node.machine = make != nullptr ? make() : std::make_unique<booking::BookingMachine>();
  node.message_sender = std::make_unique<NodeSender>(*this, node.place);
  std::expected<Store, StoreError> store = open_checked(node);
  if (!store) {
    note("  " + store.error().message);
    return false;
  }
  node.store = std::make_unique<Store>(*store);
  node.roster = roster_of(options_, cluster_id_);
  if (is_byzantine(node.id.value)) node.adversary_sender = node.faults->decorate(*node.message_sender);
  MessageSender& message_sender = node.adversary_sender ? *node.adversary_sender : *node.message_sender;
  Reconfigurator::Parts parts{node.id, *node.store, *node.machine, message_sender, *node.keys, *node.host};
  parts.max_lag = options_.max_lag;
  if (observer_ != nullptr && !is_byzantine(node.id.value)) {
    parts.on_replay = [this, &node](const Committed& slot, const std::vector<Application::Answer>& answers) {
      observer_->replayed(node.id, slot, answers);
    };
  }
  auto reconfigurator = Reconfigurator::recover(std::move(parts), *node.known);
  if (!reconfigurator) {
    note("  " + reconfigurator.error().message);
    node.store = nullptr;
    node.refusal = reconfigurator.error().message;
    return false;
  }
  node.reconfigurator = std::move(*reconfigurator);
  node.replica = &node.reconfigurator->replica();
  attach_step_observer(node);
  start_observing(node);
  return true;
}

void Cluster::revive(Node& node) {
  if (node.replica != nullptr || node.lost || node.is_off || start(node)) return;
  if (!node.disk->is_full()) stop(node, node.refusal);
}

// Checks the simulated disk as a real process checks its store at startup (store/wal/store_guard.hpp).
std::expected<Store, StoreError> Cluster::open_checked(Node& node) {
  const auto check = check_content(*node.disk);
  if (!check) return std::unexpected(check.error());
  std::expected<Store, StoreError> store = Store::open(*node.faulty_disk, {cluster_id_, node.id});
  if (!store || check->sound()) return store;
  const auto checkpoint = checkpoint_of(*store);
  if (!checkpoint) return std::unexpected(checkpoint.error());
  const auto last = droppable_archive(*check, *checkpoint);
  if (!last) return std::unexpected(StoreError{check->problems().front()});
  ++counts_["archive-dropped"];
  if (auto dropped = drop_archive(*store, *last); !dropped) return std::unexpected(dropped.error());
  return store;
}

void Cluster::observe(Observer& observer) {
  observer_ = &observer;
  for (Node& node : nodes_) {
    if (node.replica != nullptr && !is_byzantine(node.id.value)) {
      const Reconfigurator& at = *node.reconfigurator;
      observer.entered_configuration(node.id, {at.chain(), at.chain_entry(), at.member_role(), {}},
                                     node.keys->signing_keys());
    }
    start_observing(node);
  }
}

void Cluster::observe_steps(MakeStepObserver make) {
  make_step_observer_ = std::move(make);
  for (Node& node : nodes_) attach_step_observer(node);
}

void Cluster::attach_step_observer(Node& node) {
  if (make_step_observer_ && node.replica != nullptr && !is_byzantine(node.id.value))
    node.replica->observe_steps(make_step_observer_(node.id));
}

void Cluster::start_observing(Node& node) {
  if (node.replica == nullptr) return;
  if (observer_ != nullptr) attach_observer(node);
  if (observer_ != nullptr && on_start) on_start(node.place, *node.replica);
}

void Cluster::attach_observer(Node& node) {
  node.replica->on_read = [this, &node](const Request& request, const Application::Done& done) {
    observer_->has_read(node.id, node.replica->executed(), request, done.results.list());
  };
  if (is_byzantine(node.id.value)) return;
  observer_->started(node.id, node.replica->executed());
  node.replica->on_execute = [this, &node](const Committed& slot, const std::vector<Application::Answer>& answers) {
    observer_->executed(node.id, slot, answers);
  };
  node.replica->on_install = [this, &node](SequenceNumber n) { observer_->installed(node.id, n); };
  node.replica->on_evidence = [this, &node](const EvidenceFound& found) {
    const auto evidence = pbft::decode_evidence(found.bytes);
    BW_ASSERT(evidence);
    if (const auto conviction = pbft::verify(*evidence, crypto_, node.protocol->pbft_config(node.id)))
      observer_->convicted(node.id, *conviction);
  };
}

void Cluster::run_effects(Node& node) {
  node.has_input = false;
  if (node.replica == nullptr) return;
  Timing timing{.has_slow_disk = node.disk_detector && node.disk_detector->is_slow()};
  if (options_.measures_distance) {
    timing.round_trip = std::min(1000 * (options_.min_delay_ms + options_.max_delay_ms), RoundTripEstimator::kLongest);
    timing.now = 1000 * now_ms_;
  }
  node.replica->set_timing(timing);
  const std::uint64_t commits = node.commits;
  const auto done = node.reconfigurator->run();
  if (node.dying) crash(node.place);
  else if (!done) stop(node, done.error().message);
  else if (node.reconfigurator->is_released()) stop(node, "it is released");
  else wait_for_syncs(node, node.commits - commits);
  if (node.replica != nullptr && node.replica->wake_time() > 0)
    at((node.replica->wake_time() + 999) / 1000, [] {});  // end_round() then wakes it
}

void Cluster::transmit(std::uint32_t from, std::uint32_t to, const MessagePtr& message) {
  if (on_send) on_send(now_ms_, from, to, *message);
  add_to_hash(*message, from, to);
  const Sent sent{from, to, message, nodes_[from].channel};
  if (sent_++ % 8 == 0) {
    // Half of the old messages are kept forever, so that they grow old.
    if (old_.size() < kOldMessages) old_.push_back(sent);
    else old_[kOldMessages / 2 + sent_ / 8 % (kOldMessages / 2)] = sent;
  }
  if (filter_ && !filter_(nodes_[from].id, nodes_[to].id, *message)) return;
  const adversary::Delivery delivery = nodes_[from].faults->delivery(nodes_[to].id, *message);
  if (on_transmit) on_transmit(from, to, *message, delivery);
  for (std::uint32_t copy = 0; copy < delivery.copies; ++copy) {
    const std::size_t bytes = network_.is_thin(to) ? message_bytes(*message) : 0;
    const std::vector<std::uint64_t> arrivals = network_.arrivals({from, to}, now_ms_, bytes);
    if (arrivals.empty()) report_loss(sent, network_.is_cut({from, to}) ? "the link is cut" : "the link is lossy");
    for (std::uint64_t when : arrivals) {
      if (options_.quorum_delay_ms > 0 && completes_quorum(to, *message)) {
        when += options_.quorum_delay_ms;
        ++counts_["quorum-delayed"];
      }
      schedule(sent, when + delivery.delay_ms);
    }
  }
}

// A message is not lost if it can reach the receiver's twin.
void Cluster::report_loss(const Sent& sent, const char* why) {
  const auto is_reached_twin = [&](const Node& node) {
    return node.place != sent.to && node.id == nodes_[sent.to].id && node.replica != nullptr &&
           !network_.is_cut({sent.from, node.place});
  };
  if (on_loss && std::ranges::none_of(nodes_, is_reached_twin)) on_loss(sent.from, sent.to, *sent.message, why);
}

void Cluster::add_to_hash(const Message& message, std::uint32_t from, std::uint32_t to) {
  const auto add = [this](std::uint64_t part) { trace_hash_ = (trace_hash_ ^ part) * 0x100000001b3ull; };
  for (const std::uint64_t part : {now_ms_, std::uint64_t{from}, std::uint64_t{to}}) add(part);
  add(static_cast<std::uint8_t>(message.kind()));
  nodes_[from].protocol->add_to_hash(message, add);
}

void Cluster::schedule(const Sent& sent, std::uint64_t when_ms) {
  const bool is_queued = network_.is_thin(sent.to);
  if (is_queued) backlog_.emplace(next_order_, sent);
  at(when_ms, [this, sent, is_queued, order = next_order_] {
    if (is_queued && backlog_.erase(order) == 0) return;
    if (nodes_[sent.to].replica == nullptr) report_loss(sent, "the receiver is down");
    arrive(sent.to, [this, sent] { deliver(sent); }, sent.message);
  });
}

// What waits for a thin link arrives at once. It would otherwise trickle in for minutes, after newer messages.
void Cluster::heal_network() {
  network_.heal();
  for (const auto& [order, sent] : std::exchange(backlog_, {})) schedule(sent, now_ms_);
}

// Whether this vote completes a quorum at the receiver, counting the votes in transit and the receiver's own vote.
bool Cluster::completes_quorum(std::uint32_t to, const Message& message) {
  const Protocol& protocol = *nodes_[to].protocol;
  const std::optional<VoteKey> vote = protocol.vote(message);
  if (!vote) return false;
  auto& senders = votes_[{to, *vote}];
  const bool is_new = senders.insert(message.sender()).second;
  return is_new && senders.size() + 1 == protocol.quorums().quorum;
}

void Cluster::inject(ReplicaId from, ReplicaId to, MessagePtr message, std::uint64_t delay_ms) {
  schedule({from.value, to.value, message, nodes_[from.value].channel}, now_ms_ + delay_ms);
}

// Delivers an input to a process now, or at the end of its pause.
void Cluster::arrive(std::uint32_t place, std::function<void()> input, MessagePtr message) {
  Node& node = nodes_[place];
  if (node.replica == nullptr) return;
  if (now_ms_ >= node.paused_until_ms) return input();
  if (node.held.size() < kHeldInputs) node.held.push_back({std::move(input), std::move(message)});
}

void Cluster::deliver(const Sent& sent) {
  Node& node = nodes_[sent.to];
  if (node.replica == nullptr || !connects(sent)) return;
  const ReplicaId from = nodes_[sent.from].id;
  const MessagePtr& message = sent.message;
  if (deliver_to_reconfigurator(sent)) return took_input(node);
  if (message->sender() == node.id && options_.byzantine.contains(node.id.value)) return;  // its own lie, sent back
  const std::expected<MessagePtr, RejectReason> admitted = node.replica->admit(message, from);
  if (!admitted) return node.replica->count_rejected(admitted.error());
  node.replica->step(node.authenticator->authenticate(*admitted, from));
  took_input(node);
}

void Cluster::took_input(Node& node) {
  node.has_input = true;
  if (!options_.whole_rounds) run_effects(node);
}

void Cluster::end_round() {
  for (Node& node : nodes_) {
    const std::uint64_t wake_time =
        node.replica == nullptr || node.paused_until_ms > now_ms_ ? 0 : node.replica->wake_time();
    if (node.has_input || (wake_time > 0 && wake_time <= 1000 * now_ms_)) run_effects(node);
  }
}

void Cluster::tick(Node& node) {
  const AgreedTime wall_clock(wall_clock_us(node));
  if (observer_ != nullptr && !is_byzantine(node.id.value)) observer_->reads_clock(wall_clock);
  node.replica->verify_deferred(*node.authenticator);
  node.reconfigurator->tick(wall_clock);
  if (options_.may_change) poll_for_chain(node);
  run_effects(node);
  if (node.replica != nullptr && !node.protocol->signs_replies() && node.replica->status().old_copy) {
    ++counts_["old-copy-refused"];
    node.lost = node.was_rolled_back;  // otherwise stopping is a violation
    stop(node, "it takes its store for an old copy");
  }
  if (observer_ != nullptr && node.replica != nullptr && !is_byzantine(node.id.value)) {
    observer_->ticked(node.id, *node.replica);
  }
}

void Cluster::tick_all() {
  for (Node& node : nodes_) {
    if (node.replica != nullptr && now_ms_ >= node.paused_until_ms) tick(node);
  }
  for (const auto& active_operator : operators_) active_operator->act();
  for (const auto& caller : callers_) caller->act();
  drive_clients();
  if (on_tick) on_tick();
  at(now_ms_ + kTickMs, [this] { tick_all(); });
}

void Cluster::run_for(std::uint64_t ms) {
  const std::uint64_t end = now_ms_ + ms;
  while (!events_.empty() && events_.top().at_ms <= end) {
    Event event = events_.top();
    events_.pop();
    now_ms_ = event.at_ms;
    event.act();
    if (events_.empty() || events_.top().at_ms > now_ms_) end_round();
  }
  now_ms_ = end;
}

bool Cluster::run_until(const std::function<bool()>& condition, std::uint64_t limit_ms) {
  const std::uint64_t end = now_ms_ + limit_ms;
  while (!condition()) {
    if (now_ms_ >= end) return false;
    run_for(kTickMs);
  }
  return true;
}

// --- faults

void Cluster::partition(std::vector<std::vector<std::uint32_t>> sides) {
  filter([sides = std::move(sides)](ReplicaId from, ReplicaId to, const Message&) {
    return std::ranges::any_of(sides, [&](const auto& side) {
      return std::ranges::count(side, from.value) > 0 && std::ranges::count(side, to.value) > 0;
    });
  });
}

void Cluster::isolate(std::uint32_t replica) {
  filter(
      [replica](ReplicaId from, ReplicaId to, const Message&) { return from.value != replica && to.value != replica; });
}

void Cluster::heal() { filter_ = nullptr; }

void Cluster::set_loss(std::uint32_t drop_percent, std::uint32_t duplicate_percent) {
  network_.options().drop_percent = drop_percent;
  network_.options().duplicate_percent = duplicate_percent;
}

void Cluster::crash(std::uint32_t id) {
  note(fmt::format("crash {}", id));
  Node& node = nodes_[id];
  node.replica = nullptr;
  node.reconfigurator = nullptr;
  node.store = nullptr;
  node.machine = nullptr;
  node.held.clear();
  node.disk_detector.reset();
  node.paused_until_ms = 0;
}

void Cluster::restart(std::uint32_t id) { BW_ASSERT(try_restart(id)); }

bool Cluster::try_restart(std::uint32_t id) {
  note(fmt::format("restart {}", id));
  BW_ASSERT(nodes_[id].replica == nullptr);
  return start(nodes_[id]);
}

void Cluster::crash_before_send(std::uint32_t id, std::uint64_t k) { nodes_[id].sends_left = k; }
void Cluster::crash_at_commit(std::uint32_t id, std::uint64_t k) {
  nodes_[id].commits_left = k;
  nodes_[id].commit_fault = FaultKind::crash_at_commit;
}
void Cluster::skew_clock(std::uint32_t id, std::int64_t us) { nodes_[id].clock_skew_us = us; }

std::vector<pbft::Conviction> Cluster::convictions(std::uint32_t id) const {
  std::vector<pbft::Conviction> out;
  const auto scanned = nodes_[id].store->scan(Table::evidence, {}, [&](ByteView, ByteView value) {
    const std::optional<pbft::Evidence> evidence = pbft::decode_evidence(value);
    BW_ASSERT(evidence);
    const auto of_chain_entry = protocols_.find(evidence->first.statement.cluster);
    const Protocol& protocol = of_chain_entry == protocols_.end() ? *protocol_ : *of_chain_entry->second;
    const auto conviction = pbft::verify(*evidence, crypto_, protocol.pbft_config(nodes_[id].id));
    if (conviction) out.push_back(*conviction);
    return true;
  });
  BW_ASSERT(scanned);
  return out;
}

}  // namespace breakwater::sim
