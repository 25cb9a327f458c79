#include "app/node/engines/engine_adapter.hpp"

#include "app/node/engines/engine_adapters.hpp"
#include "net/codec/transfer.hpp"
#include "replica/reconfig/codec/codec.hpp"

namespace breakwater {

namespace {

// The engines of this program; replica/reconfig/engine_kind.hpp has a row for each.
struct Row {
  std::string_view engine;
  std::unique_ptr<EngineAdapter> (*make)(const ClusterConfig& cluster, const ChainEntry& chain_entry, ReplicaId self,
                                         const Seed& seed, const Roster& roster);
  adversary::ProtocolKind group;
};

constexpr Row kRows[] = {
    {"pbft", make_pbft_adapter, adversary::ProtocolKind::pbft},
    {"raft", make_raft_adapter, adversary::ProtocolKind::raft},
};

}  // namespace

Bytes EngineAdapter::encode(const Message& message) const {
  if (const auto* about_chain = dynamic_cast<const ChainMessage*>(&message))
    return encode_chain_frame(about_chain->body);
  const auto* transfer = dynamic_cast<const TransferMessage*>(&message);
  return transfer != nullptr ? encode_frame(*transfer) : encode_own(message);
}

std::expected<MessagePtr, RejectReason> EngineAdapter::decode(ByteView frame, ReplicaId from) const {
  if (is_chain_frame(frame)) {
    auto body = decode_chain_frame(frame);
    if (!body) return std::unexpected(body.error());
    return std::make_shared<const ChainMessage>(from, std::move(*body));
  }
  std::expected<MessagePtr, RejectReason> message =
      is_transfer_frame(frame) ? decode_transfer_frame(frame) : decode_own(frame);
  // A frame may hold bytes that no field refers to. Refuse it, or a liar could pad useful messages for free.
  constexpr std::size_t kMinPaddedBytes = 2048;
  const bool is_padded = message && frame.size() > kMinPaddedBytes && frame.size() > 2 * encode(**message).size();
  if (is_padded) return std::unexpected(RejectReason::oversized);
  return message;
}

std::unique_ptr<EngineAdapter> make_engine_adapter(const ClusterConfig& cluster, const ChainEntry& chain_entry,
                                                   ReplicaId self, const Seed& seed, const Roster& roster) {
  return row_of_engine(kRows, chain_entry.configuration.engine).make(cluster, chain_entry, self, seed, roster);
}

std::expected<adversary::Strategy, std::string> parse_strategy(const Configuration& configuration,
                                                               const std::string& text) {
  auto strategy = adversary::parse_strategy(text, row_of_engine(kRows, configuration.engine).group);
  if (strategy) strategy->tick_ms = configuration.protocol.tick_ms;
  return strategy;
}

}  // namespace breakwater
