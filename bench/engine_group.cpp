#include "bench/engine_group.hpp"

#include <algorithm>
#include <chrono>

#include "breakwater/booking.hpp"
#include "core/assert.hpp"
#include "crypto/batch.hpp"
#include "faults/sim/cluster/rosters.hpp"

namespace breakwater::bench {

namespace {

constexpr std::uint32_t kDesks = 1024;
constexpr int kMaxTicks = 1000;

class Stopwatch {
 public:
  explicit Stopwatch(std::uint64_t& sum) : sum_(sum), from_(std::chrono::steady_clock::now()) {}
  ~Stopwatch() {
    const std::chrono::nanoseconds took = std::chrono::steady_clock::now() - from_;
    sum_ += static_cast<std::uint64_t>(took.count());
  }
  Stopwatch(const Stopwatch&) = delete;
  Stopwatch& operator=(const Stopwatch&) = delete;

 private:
  std::uint64_t& sum_;
  std::chrono::steady_clock::time_point from_;
};

sim::ClusterOptions options_of(sim::Engines engine, std::uint32_t replicas) {
  sim::ClusterOptions options;
  options.engine = engine;
  options.replicas = replicas;
  options.checkpoint_interval = 128;
  options.log_window = 512;
  options.checks_all_invariants = false;
  options.max_batch_requests = 64;
  return options;
}

}  // namespace

struct EngineGroup::Member {
  ReplicaId id;
  std::unique_ptr<sim::FakeSigner> signer;
  std::unique_ptr<EngineFactory> factory;
  std::unique_ptr<GateAuthenticator> gate;
  std::unique_ptr<Engine> engine;
  std::uint64_t requests = 0;  // executed
};

EngineGroup::EngineGroup(sim::Engines engine, std::uint32_t replicas)
    : options_(options_of(engine, replicas)),
      cluster_(hash("bench", {})),
      crypto_(cluster_),
      protocol_(sim::make_protocol(options_, cluster_, {sim::first_configuration(options_), cluster_, {}}, crypto_)) {
  for (std::uint32_t id = 0; id < replicas; ++id) {
    auto member = std::make_unique<Member>();
    member->id = ReplicaId(id);
    member->signer = std::make_unique<sim::FakeSigner>(crypto_, Signatory{SignerRole::replica, id});
    member->factory = protocol_->factory(member->id, *member->signer);
    member->gate = protocol_->authenticator(member->id, crypto_);
    auto created = member->factory->create({});
    BW_ASSERT(created);
    member->engine = std::move(*created);
    members_.push_back(std::move(member));
  }
  // If a leader must be elected, only the first engine gets ticks.
  const auto leads = [&] { return is_leading(members_[0]->engine->status().role); };
  for (int ticks = 0; ticks < kMaxTicks && !leads(); ++ticks) {
    members_[0]->engine->tick(AgreedTime(now_us_));
    run();
  }
  BW_ASSERT(leads());
  spent_ = {};
}

EngineGroup::~EngineGroup() = default;

std::vector<RequestPtr> EngineGroup::make_requests(std::uint32_t count) {
  std::vector<RequestPtr> made;
  for (std::uint32_t i = 0; i < count; ++i, ++next_request_) {
    const auto desk = static_cast<std::uint32_t>(1 + next_request_ % kDesks);
    const Bytes command = booking::encode(booking::Reserve{{{"V"}, std::nullopt, "A"}, std::to_string(next_request_)});
    Request request =
        make_request(ClientId(desk), RequestNumber(1 + next_request_ / kDesks), encode_commands({command}), {});
    request.signature = crypto_.sign(request_statement(cluster_, request));
    made.push_back(std::make_shared<const Request>(std::move(request)));
  }
  return made;
}

void EngineGroup::order(const std::vector<RequestPtr>& requests) {
  const std::uint64_t wanted = members_[0]->requests + requests.size();
  now_us_ += 1000;
  for (const auto& member : members_) member->engine->tick(AgreedTime(now_us_));
  for (const RequestPtr& request : requests) {
    auto verified = members_[members_[0]->id.value]->gate->authenticate(request);
    BW_ASSERT(verified);
    const Stopwatch watch(spent_.step_ns);
    ++spent_.steps;
    members_[0]->engine->submit(std::move(*verified), false);
  }
  // Most engines tell followers about a commit with the next message, or after some ticks.
  const auto done = [&] {
    return std::ranges::all_of(members_, [&](const auto& member) { return member->requests >= wanted; });
  };
  for (int ticks = 0; ticks < kMaxTicks; ++ticks) {
    run();
    if (done()) return;
    now_us_ += 1000;
    members_[0]->engine->tick(AgreedTime(now_us_));
  }
  BW_ASSERT(done());
}

void EngineGroup::run() {
  for (const auto& member : members_) take(*member);
  while (!deliveries_.empty()) {
    const Delivery delivery = std::move(deliveries_.front());
    deliveries_.pop_front();
    Member& to = *members_[delivery.to.value];
    if (!to.engine->admit(delivery.message, delivery.from)) continue;
    Authenticated result = members_[to.id.value]->gate->authenticate(delivery.message, delivery.from);
    BW_ASSERT(result.good);
    {
      const Stopwatch watch(spent_.step_ns);
      ++spent_.steps;
      to.engine->step(std::move(*result.good));
    }
    take(to);
  }
}

void EngineGroup::take(Member& member) {
  for (;;) {
    Ready ready;
    {
      const Stopwatch watch(spent_.ready_ns);
      ready = member.engine->finish_round();
    }
    if (ready.empty()) return;
    ++spent_.readies;
    if (!ready.persist.empty()) member.engine->persisted({ready.token});
    for (const Outbound& outbound : ready.send) {
      for (const auto& other : members_) {
        const bool is_meant = outbound.to ? *outbound.to == other->id : other->id != member.id;
        if (is_meant) deliveries_.push_back({member.id, other->id, outbound.message});
      }
    }
    for (const Committed& slot : ready.execute) {
      member.requests += slot.batch == nullptr ? 0 : slot.batch->requests.size();
      Execution execution;
      if (slot.checkpoint_due) execution.state = hash("state", Writer().u64(slot.sequence.value).bytes());
      member.engine->executed(slot, execution);
    }
    BW_ASSERT(!ready.install && !ready.fetch);
  }
}

}  // namespace breakwater::bench
