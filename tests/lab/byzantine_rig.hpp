// A lying replica around an engine that sends what the test says.
#pragma once

#include <utility>

#include "crypto/authenticator.hpp"
#include "crypto/batch.hpp"
#include "lab/adversary/replica_faults.hpp"
#include "lab/sim/cluster/rosters.hpp"
#include "lab/sim/crypto/fake_crypto.hpp"
#include "pbft/evidence/evidence.hpp"
#include "pbft/factory.hpp"
#include "tests/support/idle_engine.hpp"

namespace breakwater::byzantine_rig {

// Sends what the test puts into `ready`, and remembers what came in.
class FakeEngine final : public testing::IdleEngine {
 public:
  struct State {
    Ready ready;
    std::vector<MessagePtr> stepped;
    SequenceNumber chosen;
    ReplicaRole role = EngineStatus().role;
  };
  explicit FakeEngine(State& state) : state_(state) {}
  bool step(Verified<MessagePtr> message) override {
    state_.stepped.push_back(*message);
    return true;
  }
  Ready finish_round() override { return std::exchange(state_.ready, {}); }
  EngineStatus status(Detail) const override {
    EngineStatus status;
    status.chosen = state_.chosen;
    status.role = state_.role;
    return status;
  }

 private:
  State& state_;
};

struct RecordingSender final : MessageSender {
  void send(std::optional<ReplicaId>, const MessagePtr& message) override {
    ++sent;
    messages.push_back(message);
  }
  void reply(const Reply& reply) override { replies.push_back(reply); }
  int sent = 0;
  std::vector<MessagePtr> messages;
  std::vector<Reply> replies;
};

inline constexpr PersistToken kToken{7};

// A replica of four that can lie. Without a strategy or rules it is correct.
struct ByzantineRig {
  explicit ByzantineRig(const std::string& strategy = "", std::uint32_t self = 0)
      : crypto(hash("adversary test", {})), faults(ReplicaId(self)) {
    config.self = ReplicaId(self);
    config.cluster = hash("adversary test", {});
    signer = std::make_unique<sim::FakeSigner>(crypto, config.signatory(config.self));
    if (!strategy.empty()) faults.set_strategy(adversary::parse_strategy(strategy, "pbft").value());
    run_engine("pbft", config.quorums.n, std::make_unique<pbft::PbftFactory>(config, *signer));
    sender = faults.decorate(outbox);
  }

  void run_engine(const std::string& name, std::uint32_t replicas, std::unique_ptr<EngineFactory> made_by) {
    sim::ClusterOptions options;
    options.engine = name;
    options.replicas = replicas;
    engine = faults.decorate(std::make_unique<FakeEngine>(correct), sim::first_configuration(options), *made_by);
    factory = std::move(made_by);
  }

  SignedStatement sign(StatementKind kind, std::uint32_t signer_id, std::uint64_t n, const Digest& digest) const {
    const Statement s{kind,          config.cluster,    config.signatory(ReplicaId(signer_id)),
                      ViewNumber(0), SequenceNumber(n), digest};
    return {s, crypto.sign(s)};
  }
  RequestPtr request(std::uint64_t number) const {
    Request r = make_request(ClientId(1), RequestNumber(number), encode_commands({to_bytes("command")}), {});
    r.signature = crypto.sign(request_statement(config.cluster, r));
    return std::make_shared<const Request>(std::move(r));
  }
  std::shared_ptr<const pbft::PrePrepare> proposal(std::uint64_t n, std::uint64_t requests,
                                                   std::uint32_t by = 0) const {
    std::vector<RequestPtr> list;
    for (std::uint64_t i = 1; i <= requests; ++i) list.push_back(request(i));
    const BatchPtr batch = make_batch(AgreedTime(1000), list);
    return std::make_shared<pbft::PrePrepare>(sign(StatementKind::pre_prepare, by, n, batch->digest), batch);
  }
  std::shared_ptr<const pbft::Commit> commit(std::uint64_t n, std::uint32_t by = 0) const {
    return std::make_shared<pbft::Commit>(sign(StatementKind::commit, by, n, hash("batch", {})));
  }
  std::shared_ptr<const pbft::Prepare> prepare(std::uint64_t n) const {
    const Digest digest = hash("batch", {});
    const SignedStatement answered = sign(StatementKind::pre_prepare, 1, n, digest);
    return std::make_shared<pbft::Prepare>(sign(StatementKind::prepare, 0, n, digest), answered.statement.signer,
                                           answered.signature);
  }

  // What the liar sends when the correct engine sends `message`.
  std::vector<Outbound> send(MessagePtr message, std::optional<ReplicaId> to = std::nullopt) {
    correct.ready.send.push_back({to, std::move(message), kToken});
    return engine->finish_round().send;
  }
  void receive(MessagePtr message) {
    const SignatureAuthenticator authenticator(crypto, config.cluster);
    const ReplicaId from = message->sender();
    engine->step(std::move(*authenticator.authenticate(std::move(message), from).good));
  }
  Authenticated authenticate(const MessagePtr& message) const {
    return SignatureAuthenticator(crypto, config.cluster).authenticate(message, message->sender());
  }

  sim::FakeCrypto crypto;
  pbft::Config config;
  std::unique_ptr<sim::FakeSigner> signer;
  std::unique_ptr<EngineFactory> factory;
  FakeEngine::State correct;
  RecordingSender outbox;
  adversary::ReplicaFaults faults;
  std::unique_ptr<Engine> engine;
  std::unique_ptr<MessageSender> sender;
};

template <class M>
std::vector<std::pair<ReplicaId, std::shared_ptr<const M>>> addressed(const std::vector<Outbound>& sent) {
  std::vector<std::pair<ReplicaId, std::shared_ptr<const M>>> out;
  for (const Outbound& o : sent) {
    if (auto m = std::dynamic_pointer_cast<const M>(o.message)) out.emplace_back(o.to.value(), m);
  }
  return out;
}

inline bool is_just(const std::vector<Outbound>& sent, const MessagePtr& message) {
  return sent.size() == 1 && sent[0].message == message && !sent[0].to && sent[0].after == kToken;
}

inline Reply reply_of(std::uint64_t sequence) {
  Reply reply{};
  reply.sequence = SequenceNumber(sequence);
  reply.view = ViewNumber(2);
  reply.results = {to_bytes("a result")};
  return reply;
}

}  // namespace breakwater::byzantine_rig
