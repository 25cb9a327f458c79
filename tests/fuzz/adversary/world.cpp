#include "tests/fuzz/adversary/world.hpp"

#include <fmt/format.h>

#include <cstdio>
#include <cstdlib>

#include "booking/booking_machine.hpp"
#include "core/assert.hpp"
#include "crypto/batch.hpp"

namespace breakwater::fuzz {

void trace(std::string_view line) {
  if (is_tracing) fmt::print(stderr, "{}\n", line);
}

void fail(std::string_view property) {
  fmt::print(stderr, "violated: {}\n", property);
  std::abort();
}

// One correct replica, across its restarts.
class World::Host final : private MessageSender, private ReplicaObserver {
 public:
  Host(World& world, ReplicaId id)
      : world_(world),
        id_(id),
        signer_(world.crypto_, {SignerRole::replica, id.value}),
        factory_(world.setup_.make_factory(id, signer_)) {
    for (const ReplicaId member : world.setup_.quorums.ids()) roster_.add_replica(member, {});
    for (std::uint32_t client = 1; client <= kClients; ++client)
      roster_.add_client(ClientId(client), {{}, ClientRole::writer});
    const auto is_sound = [this](const Message& m) { return factory_->is_sound(m); };
    if (world.setup_.signs) gate = std::make_unique<SignatureAuthenticator>(world.crypto_, World::id(), is_sound);
  }

  void start() {
    if (replica != nullptr || disk.is_full()) return;
    disk.fail_commit(UINT64_MAX);
    is_dying = false;
    store_.emplace(Store::open(disk, {World::id(), id_}).value());
    BW_ASSERT(!store_->is_empty() || store_->claim());
    machine_.emplace();
    ReplicaParts parts{id_, *store_, *machine_, world_.setup_.signs ? &signer_ : nullptr, roster_, *this, *factory_};
    parts.execution.checkpoint_interval = world_.setup_.checkpoint_interval;
    parts.observer = this;
    auto recovered = Replica::recover(parts);
    if (!recovered) fail(fmt::format("replica {} does not start: {}", id_.value, recovered.error().message));
    replica = std::move(*recovered);
    has_input = true;
  }

  void perform_effects() {
    if (replica == nullptr || !std::exchange(has_input, false)) return;
    has_changed = true;
    const auto done = replica->run();
    if (done) return;
    if (!is_dying) fail(fmt::format("replica {} stops: {}", id_.value, done.error().message));
    trace(fmt::format("    {} dies", id_.value));
    replica = nullptr;
  }

  void took_input() {
    has_input = has_changed = true;
    if (!world_.setup_.whole_rounds) perform_effects();
  }

  MemoryDisk disk;
  std::unique_ptr<GateAuthenticator> gate = std::make_unique<ChannelAuthenticator>();
  bool is_dying = false;     // one of its next transactions fails
  bool has_input = false;    // since it last performed its effects
  bool has_changed = false;  // since `status` was read
  EngineStatus status;

 private:
  void send(std::optional<ReplicaId> to, const MessagePtr& message) override { world_.carry(id_, to, message); }
  void reply(const Reply&) override {}
  void on_replay(const Committed& slot, const Answers&) override { world_.check_agreement(id_, slot); }
  void on_execute(const Committed& slot, const Answers&) override { world_.check_agreement(id_, slot); }

  World& world_;
  const ReplicaId id_;
  sim::FakeSigner signer_;
  const std::unique_ptr<EngineFactory> factory_;
  Roster roster_{World::id()};
  std::optional<Store> store_;
  std::optional<booking::BookingMachine> machine_;

 public:
  std::unique_ptr<Replica> replica;  // null while it is down; it refers to the members above
};

const Digest& World::id() {
  static const Digest kId = hash("fuzzed group", {});
  return kId;
}

World::World(Setup setup) : setup_(std::move(setup)) {
  for (const ReplicaId id : setup_.quorums.ids()) {
    if (setup_.byzantine.contains(id)) continue;
    correct_.push_back(id);
    hosts_.emplace(id, std::make_unique<Host>(*this, id));
    start(id);
  }
}

World::~World() = default;

const EngineStatus& World::status(ReplicaId id) const { return hosts_.at(id)->status; }

MemoryDisk& World::disk(ReplicaId id) { return hosts_.at(id)->disk; }

// --- clients

RequestPtr World::new_request(ClientId client) {
  RequestNumber& number = last_numbers_[client];
  number = number.next();
  Request request = make_request(client, number, encode_commands({to_bytes("command")}), {});
  if (setup_.signs) request.signature = crypto_.sign(request_statement(id(), request));
  return std::make_shared<const Request>(std::move(request));
}

void World::submit(ReplicaId to, const RequestPtr& request) {
  Host& host = *hosts_.at(to);
  if (host.replica == nullptr || host.replica->admit(*request)) return;
  host.replica->request(host.gate->authenticate(request).value());
  host.took_input();
}

void World::send_request_auth(ReplicaId to, const Request& request) {
  Replica* const replica = hosts_.at(to)->replica.get();
  if (replica != nullptr) replica->add_request_auth(request.client, {}, request_auth_of(request));
}

// --- the network

void World::carry(ReplicaId from, std::optional<ReplicaId> to, const MessagePtr& message) {
  constexpr std::size_t kMaxWaiting = 256;
  on_send(message);
  for (const ReplicaId id : correct_) {
    if (id == from || to.value_or(id) != id) continue;
    Link& way = link(from, id);
    if (!way.loses.contains(message->kind()) && way.waiting.size() < kMaxWaiting) way.waiting.push_back(message);
  }
}

void World::deliver(ReplicaId from, ReplicaId to, const MessagePtr& message) {
  Host& host = *hosts_.at(to);
  if (host.replica == nullptr) return;
  const auto admitted = host.replica->admit(message, from);
  if (is_tracing) {
    trace(fmt::format("    {} -> {} {}{}", from.value, to.value, setup_.describe(*message),
                      admitted ? "" : fmt::format(": {}", name_of(admitted.error()))));
  }
  if (!admitted) return;
  host.replica->step(host.gate->authenticate(*admitted, from));
  host.took_input();
}

// Returns whether there was a message.
bool World::deliver_waiting(ReplicaId to) {
  bool has_delivered = false;
  for (const ReplicaId from : correct_) {
    for (Link& way = link(from, to); !way.is_held && !way.waiting.empty(); has_delivered = true) {
      way.last = std::move(way.waiting.front());
      way.waiting.pop_front();
      deliver(from, to, way.last);
    }
  }
  return has_delivered;
}

void World::settle() {
  constexpr int kMaxRounds = 1000;
  for (int round = 0; round < kMaxRounds; ++round) {
    for (const auto& [id, host] : hosts_) host->perform_effects();
    bool has_delivered = false;
    for (const ReplicaId id : correct_) has_delivered |= deliver_waiting(id);
    if (!has_delivered) return;
  }
  fail("the replicas answer each other without end, although no time passes");
}

// --- hosts

void World::tick(const std::vector<ReplicaId>& ids) {
  now_ = now_.plus(10'000);
  for (const ReplicaId id : ids) {
    Host& host = *hosts_.at(id);
    if (host.replica == nullptr) continue;
    host.replica->verify_deferred(*host.gate);
    host.replica->tick(now_);
    host.took_input();
  }
}

void World::set_timing(ReplicaId id, const Timing& timing) {
  if (Replica* const replica = hosts_.at(id)->replica.get()) replica->set_timing(timing);
}

void World::crash(ReplicaId id) { hosts_.at(id)->replica = nullptr; }

void World::crash_at_commit(ReplicaId id, std::uint64_t commits_left) {
  hosts_.at(id)->is_dying = true;
  disk(id).fail_commit(commits_left);
}

void World::start(ReplicaId id) { hosts_.at(id)->start(); }

void World::heal() {
  for (auto& [ends, way] : links_) way = {.waiting = std::move(way.waiting), .last = nullptr};
  for (const auto& [id, host] : hosts_) {
    host->disk.set_full(false);
    host->disk.fail_commit(UINT64_MAX);
    host->start();
    set_timing(id, {});
  }
}

// --- properties

void World::check_agreement(ReplicaId id, const Committed& slot) {
  const Digest digest = slot.batch == nullptr ? kNullDigest : slot.batch->digest;
  if (is_tracing) trace(fmt::format("    {} executes slot {}", id.value, slot.sequence.value));
  if (executed_.emplace(slot.sequence, digest).first->second != digest && !setup_.has_too_many_senders())
    fail(fmt::format("agreement: replica {} executes another batch in slot {}", id.value, slot.sequence.value));
}

void World::check() {
  for (const auto& [id, host] : hosts_) {
    if (host->replica == nullptr || !std::exchange(host->has_changed, false)) continue;
    const EngineStatus& now = host->status = host->replica->status(Detail::full);
    if (is_tracing) {
      trace(fmt::format("  {}: {}, view {}, executed {}, stable {}{}{}", id.value, name_of(now.role), now.view.value,
                        now.executed.value, now.stable_checkpoint.value, now.waiting_for.empty() ? "" : "; waits for ",
                        now.waiting_for));
    }

    for (const auto& [what, count, bound] : now.held) {
      if (count > bound) fail(fmt::format("bounded memory: replica {} holds {} {}", id.value, count, what));
    }
    for (const ReplicaId suspect : now.suspects) {
      if (!setup_.byzantine.contains(suspect)) fail(fmt::format("correct replica {} is convicted", suspect.value));
    }
    if (now.quarantined && !setup_.has_too_many_senders())
      fail(fmt::format("correct replica {} waits for {}", id.value, now.waiting_for));
  }
}

void World::check_progress(const std::function<void()>& keep_lying) {
  constexpr std::uint64_t kPatienceTicks = 3000;  // for each request; state transfer has timers of 500 ticks
  for (std::uint64_t slot = 0; slot <= setup_.log_window; ++slot) {
    const RequestPtr request = new_request(ClientId(1));
    const auto has_executed = [&](ReplicaId id) {
      return hosts_.at(id)->replica->application().cached_result_bytes(*request).has_value();
    };
    for (std::uint64_t ticks = 0; !std::ranges::all_of(correct_, has_executed); ++ticks) {
      if (ticks == kPatienceTicks) fail("progress: the faults have ended, but a request does not execute everywhere");
      if (ticks == 4 * setup_.timeout_ticks && std::exchange(is_tracing, false)) fmt::print(stderr, "...\n");
      if (ticks > 0) tick(correct_);
      keep_lying();
      for (const ReplicaId id : correct_) submit(id, request);
      settle();
      if (ticks % setup_.timeout_ticks == 0) check();
    }
  }
}

}  // namespace breakwater::fuzz
