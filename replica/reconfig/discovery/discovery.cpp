#include "replica/reconfig/discovery/discovery.hpp"

#include <tuple>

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

Bytes chain_question(const ChainEntry& known) { return encode_chain_frame(ChainRequest{known.name}); }

ReplicaLinks::Outcome follow_answer(Chain& chain, const ChainResponse& answer) {
  const std::size_t before = chain.entries().size();
  std::ignore = chain.follow(answer.reconfigurations);
  return chain.entries().size() > before ? ReplicaLinks::Outcome::progress : ReplicaLinks::Outcome::no_progress;
}

void Discovery::start(const Chain& chain, const Configuration& asked, Clock::time_point now) {
  constexpr int kQuestionsQueued = 16;
  ClientTransportConfig config{nullptr, anonymous_keys(chain.group()), servers_of(asked), limits_};
  config.limits.high_water_mark = kQuestionsQueued;
  asked_.clear();
  for (auto& [id, server] : config.servers) {
    server.accepts_any_key = whom_ == Asks::anybody;
    asked_.push_back(id);
  }

  question_ = chain_question(chain.latest());
  next_question_ = now;
  std::ignore = links_.open(std::move(config), question_, now);  // the owner tries again later
}

void Discovery::poll(Clock::time_point now, std::chrono::milliseconds timeout, const OnAnswer& on_answer) {
  constexpr std::chrono::milliseconds kQuestionInterval{250};
  if (!is_running()) return;
  if (now >= next_question_) {
    for (const ReplicaId id : asked_) links_.send(id, question_);
    next_question_ = now + kQuestionInterval;
  }
  links_.poll(now, timeout, [&](ReplicaId from, ByteView frame) {
    const auto body = decode_chain_frame(frame);
    const auto* answer = body ? std::get_if<ChainResponse>(&*body) : nullptr;
    return answer != nullptr ? on_answer(from, *answer) : ReplicaLinks::Outcome::no_progress;
  });
}

}  // namespace breakwater
