#include "app/node/engines/engine_adapter.hpp"

#include <algorithm>

#include "net/codec/codec.hpp"
#include "app/node/engines/engine_adapters.hpp"
#include "core/admission/shares.hpp"

namespace breakwater {

namespace {

// The engines of this program; replica/reconfig/engine_kind.hpp has a row for each.
struct Row {
  std::string_view engine;
  std::unique_ptr<EngineKit> (*make)(const ClusterConfig& cluster, const Era& era, ReplicaId self, const Seed& seed,
                                     const Roster& roster);
  adversary::Group group;
};

constexpr Row kRows[] = {
    {"pbft", make_pbft_kit, adversary::Group::pbft},
    {"raft", make_raft_kit, adversary::Group::raft},
};
static_assert(std::size(kRows) == std::size(kEngineKinds));

const Row& row_of(const Configuration& configuration) {
  return *std::ranges::find(kRows, std::string_view(configuration.engine), &Row::engine);
}

}  // namespace

Bytes EngineKit::encode(const Message& message) const {
  if (const auto* about_chain = dynamic_cast<const ChainMessage*>(&message))
    return encode_chain_frame(about_chain->body);
  const auto* transfer = dynamic_cast<const TransferMessage*>(&message);
  return transfer != nullptr ? encode_frame(*transfer) : encode_own(message);
}

std::expected<MessagePtr, RejectReason> EngineKit::decode(ByteView frame, ReplicaId from) const {
  if (is_chain_frame(frame)) {
    auto body = decode_chain_frame(frame);
    if (!body) return std::unexpected(body.error());
    return std::make_shared<const ChainMessage>(from, std::move(*body));
  }
  std::expected<MessagePtr, RejectReason> message =
      is_transfer_frame(frame) ? decode_transfer_frame(frame) : decode_own(frame);
  // A frame may hold bytes that no field refers to. Refuse it, or a liar could pad useful messages for free.
  const bool is_padded = message && frame.size() > kLeastReadBytes && frame.size() > 2 * encode(**message).size();
  if (is_padded) return std::unexpected(RejectReason::oversized);
  return message;
}

std::unique_ptr<EngineKit> make_engine_kit(const ClusterConfig& cluster, const Era& era, ReplicaId self,
                                           const Seed& seed, const Roster& roster) {
  return row_of(era.configuration).make(cluster, era, self, seed, roster);
}

std::expected<adversary::Strategy, std::string> parse_strategy(const Configuration& configuration,
                                                               const std::string& text) {
  return adversary::parse_strategy(text, row_of(configuration).group);
}

}  // namespace breakwater
