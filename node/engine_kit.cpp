#include "node/engine_kit.hpp"

#include <algorithm>

#include "net/codec.hpp"
#include "node/engine_kits.hpp"
#include "replication/shares.hpp"

namespace breakwater {

namespace {

// The engines of this program; chain/engine_kind.hpp has a row for each.
struct Row {
  std::string_view engine;
  std::unique_ptr<EngineKit> (*make)(const ClusterConfig& cluster, ReplicaId self, const Seed& seed,
                                     const Roster& roster);
  adversary::Group group;
};

constexpr Row kRows[] = {
    {"pbft", make_pbft_kit, adversary::Group::pbft},
    {"raft", make_raft_kit, adversary::Group::raft},
};
static_assert(std::size(kRows) == std::size(kEngineKinds));

const Row& row_of(const ClusterConfig& cluster) {
  return *std::ranges::find(kRows, std::string_view(cluster.engine), &Row::engine);
}

}  // namespace

Bytes EngineKit::encode(const Message& message) const {
  const auto* transfer = dynamic_cast<const TransferMessage*>(&message);
  return transfer != nullptr ? encode_frame(*transfer) : encode_own(message);
}

std::expected<MessagePtr, RejectReason> EngineKit::decode(ByteView frame) const {
  std::expected<MessagePtr, RejectReason> message =
      is_transfer_frame(frame) ? decode_transfer_frame(frame) : decode_own(frame);
  // A frame may hold bytes that no field refers to. Refuse it, or a liar could pad useful messages for free.
  const bool is_padded = message && frame.size() > kLeastReadBytes && frame.size() > 2 * encode(**message).size();
  if (is_padded) return std::unexpected(RejectReason::oversized);
  return message;
}

std::unique_ptr<EngineKit> make_engine_kit(const ClusterConfig& cluster, ReplicaId self, const Seed& seed,
                                           const Roster& roster) {
  return row_of(cluster).make(cluster, self, seed, roster);
}

std::expected<adversary::Strategy, std::string> parse_strategy(const ClusterConfig& cluster, const std::string& text) {
  return adversary::parse_strategy(text, row_of(cluster).group);
}

}  // namespace breakwater
