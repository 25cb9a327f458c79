#include "replica/reconfig/discovery/discovery.hpp"

#include "crypto/hash/digest.hpp"
#include "replica/reconfig/codec/codec.hpp"

namespace breakwater {

TransportKeyPair anonymous_keys(const Digest& group) {
  const TransportSecretKey secret{hash("anonymous", group.view()).bytes};  // this label is part of the wire protocol
  return {transport_public_key(secret), secret};
}

std::map<ReplicaId, ClientTransportConfig::Server> servers_of(const Configuration& configuration) {
  std::map<ReplicaId, ClientTransportConfig::Server> servers;
  for (const auto& [id, member] : configuration.replicas) {
    if (!member.is_vacant()) servers[id] = {tcp_endpoint(member.host, member.client_port), member.transport_key};
  }
  return servers;
}

Discovery::Discovery(const Chain& chain, Asks whom, const TransportLimits& limits, const OpenClientTransport& open)
    : question_(encode_chain_frame(ChainRequest{chain.latest().name})) {
  constexpr int kQuestionsQueued = 16;
  const Configuration& latest = chain.latest().configuration;
  ClientTransportConfig config{nullptr, anonymous_keys(chain.group()), servers_of(latest), limits};
  config.limits.high_water_mark = kQuestionsQueued;
  for (auto& [id, server] : config.servers) {
    server.accepts_any_key = whom == Asks::anybody;
    asked_.push_back(id);
  }
  transport_ = open(std::move(config)).value_or(nullptr);
}

void Discovery::poll(Clock::time_point now, std::chrono::milliseconds timeout,
                     const std::function<void(ReplicaId, const ChainResponse&)>& on_answer) {
  constexpr std::chrono::milliseconds kQuestionInterval{250};
  if (transport_ == nullptr) return;
  if (now >= next_question_) {
    for (const ReplicaId id : asked_) transport_->send(id, question_);
    next_question_ = now + kQuestionInterval;
  }
  std::set<ReplicaId> heard;  // take one answer per peer, so that none can keep the caller checking signatures
  transport_->poll(timeout, [&](ReplicaId from, ByteView frame) {
    if (!heard.insert(from).second) return;
    const auto body = decode_chain_frame(frame);
    if (const auto* answer = body ? std::get_if<ChainResponse>(&*body) : nullptr) on_answer(from, *answer);
  });
}

}  // namespace breakwater
