#include "tests/system/hazards/fixture.hpp"
#include "replica/replica.hpp"
#include "tests/support/pbft_config.hpp"

#include <algorithm>

namespace breakwater::hazards {

using namespace pbft;

namespace {

template <class... Kinds>
MessagePtr copy_as_one_of(const Message& message) {
  MessagePtr copy;
  (void)((dynamic_cast<const Kinds*>(&message) != nullptr &&
          (copy = std::make_shared<Kinds>(dynamic_cast<const Kinds&>(message)), true)) ||
         ...);
  return copy;
}

}  // namespace

sim::ClusterOptions group_of(std::uint32_t replicas, std::map<std::uint32_t, std::string> byzantine,
                             std::optional<std::uint32_t> weakened_quorum) {
  sim::ClusterOptions options;
  options.replicas = replicas;
  options.byzantine = std::move(byzantine);
  options.weakened_quorum = weakened_quorum;
  return options;
}

Fixture::Fixture(sim::ClusterOptions options) : Cluster(options), replicas_(options.replicas) {
  network().filter([this](ReplicaId from, ReplicaId to, const Message& message) {
    record(message);
    return !rule_ || rule_(from, to, message);
  });
}

void Fixture::record(const Message& message) {
  const auto* m = dynamic_cast<const StatementMessage*>(&message);
  if (m == nullptr || !recorded_.insert(m->header).second) return;
  wire_.push_back(copy_of(message));
}

MessagePtr Fixture::copy_of(const Message& message) {
  return copy_as_one_of<PrePrepare, Prepare, Commit, Checkpoint, ViewChange, NewView>(message);
}

void Fixture::split(std::vector<std::vector<std::uint32_t>> sides) {
  rule([sides = std::move(sides)](ReplicaId from, ReplicaId to, const Message&) {
    return std::ranges::any_of(sides, [&](const auto& side) {
      return std::ranges::count(side, from.value) > 0 && std::ranges::count(side, to.value) > 0;
    });
  });
}

void Fixture::cut_off(std::uint32_t replica) {
  rule(
      [replica](ReplicaId from, ReplicaId to, const Message&) { return from.value != replica && to.value != replica; });
}

void Fixture::send_as(std::uint32_t byzantine_id, std::uint32_t to, const MessagePtr& message) {
  record(*message);
  if (byzantine_id != to) network().inject(ReplicaId(byzantine_id), ReplicaId(to), message);
}

void Fixture::broadcast_as(std::uint32_t byzantine_id, const MessagePtr& message) {
  for (std::uint32_t id = 0; id < replicas_; ++id) send_as(byzantine_id, id, message);
}

void Fixture::open(std::uint32_t suites) {
  clients().submit(0, booking::Open{"V", "A", suites, {}});
  answered();
}

std::size_t Fixture::reserve(std::uint32_t client, std::uint64_t booking) {
  return clients().submit(client, booking::Reserve{{{"V"}, std::nullopt, "A"}, std::to_string(booking)});
}

RequestPtr Fixture::reserve_request(std::uint32_t client, std::uint64_t number, std::uint64_t booking) {
  return clients().make_signed_request(client, number,
                                       booking::Reserve{{{"V"}, std::nullopt, "A"}, std::to_string(booking)});
}

bool Fixture::answered(std::uint64_t limit_ms) {
  return run_until([this] { return all_answered(); }, limit_ms);
}

bool Fixture::converges(std::uint64_t limit_ms) {
  return run_until(
      [this] {
        std::set<std::pair<std::uint64_t, Digest>> states;
        for (const std::uint32_t id : correct()) {
          if (!host(id).is_up()) continue;
          const EngineStatus s = host(id).status();
          if (s.executed != s.chosen) return false;
          states.emplace(s.executed.value, host(id).replica().state_digest());
        }
        return states.size() == 1;
      },
      limit_ms);
}

bool Fixture::heals_and_converges() {
  clear_rule();
  network().links().set_loss(0, 0);
  for (const std::uint32_t id : correct()) {
    if (!host(id).is_up()) host(id).restart();
  }
  reserve(16, next_booking_++);
  return answered() && converges() && violation().empty();
}

SignedStatement Fixture::sign(StatementKind kind, std::uint32_t signer_id, std::uint64_t view, std::uint64_t sequence,
                              const Digest& digest) {
  const Config of = testing::simulated_config(*this, signer_id);
  const Statement s{kind,  of.cluster, of.signatory(ReplicaId(signer_id)), ViewNumber(view), SequenceNumber(sequence),
                    digest};
  return {s, host(signer_id).signer().sign(s)};
}

MessagePtr Fixture::pre_prepare(std::uint32_t primary, std::uint64_t view, std::uint64_t sequence,
                                const BatchPtr& batch) {
  return std::make_shared<PrePrepare>(sign(StatementKind::pre_prepare, primary, view, sequence, batch->digest), batch);
}

MessagePtr Fixture::prepare(std::uint32_t signer_id, std::uint64_t view, std::uint64_t sequence, const Digest& digest) {
  const std::uint32_t primary = testing::simulated_config(*this, signer_id).primary_of(ViewNumber(view)).value;
  const SignedStatement answered = sign(StatementKind::pre_prepare, primary, view, sequence, digest);
  return std::make_shared<Prepare>(sign(StatementKind::prepare, signer_id, view, sequence, digest),
                                   answered.statement.signer, answered.signature);
}

MessagePtr Fixture::commit(std::uint32_t signer_id, std::uint64_t view, std::uint64_t sequence, const Digest& digest) {
  return std::make_shared<Commit>(sign(StatementKind::commit, signer_id, view, sequence, digest));
}

BatchPtr Fixture::batch(std::vector<RequestPtr> requests) {
  return make_batch(AgreedTime(sim::kEpochUs + now_ms() * 1000), std::move(requests));
}

}  // namespace breakwater::hazards
