// The messages about configurations, for every engine. Members, learners, clients and anonymous peers send them.
#pragma once

#include <variant>

#include "core/engine/ready.hpp"
#include "replica/reconfig/group_state.hpp"
#include "replica/reconfig/history_digest.hpp"

namespace breakwater {

inline constexpr std::size_t kMaxReconfigurationsPerAnswer = 32;
inline constexpr std::size_t kMaxSlotsPerAnswer = 256;

// A member's vote to end its configuration: it has executed the last slot, and `next` identifies what follows.
struct EndVote {
  SequenceNumber slot;
  Digest next;
  Signature signature;  // on end_statement()
};

// Asks for the reconfigurations that follow the configuration `known`. Anybody may ask; each carries its signatures.
struct ChainRequest {
  Digest known;
};
struct ChainResponse {
  std::vector<Reconfiguration> reconfigurations;
  std::uint32_t votes_in = 0;  // the number of the configuration in which the sender votes, or 0; it is not signed
};

// A learner asks a member for the decided slots after `after`.
struct CatchUpRequest {
  SequenceNumber after;
  std::uint32_t window = 0;  // the most bytes of slots wanted; 0 makes the request a poll, which asks for none
  bool with_checkpoint = false;
  std::uint64_t number = 0;
  bool subscribes = false;  // asks the member to push its proposals and last votes (core/engine/slot_assembler.hpp)
};
struct CatchUpResponse {
  SequenceNumber executed;
  bool leads = false;
  std::optional<Snapshot> checkpoint = {};       // the sender's last; it has its slot only if the engine signs nothing
  SequenceNumber after = {};                     // repeated from the request
  std::optional<std::vector<Bytes>> slots = {};  // archived slots above `after`; absent in the answer to a poll
  std::uint64_t number = 0;                      // repeated from the request
  std::optional<HistoryDigest> history_digest = {};  // of the slot `after` or `executed`, whichever is earlier
};

// A client asks a replica about the group's configuration and pending changes.
struct GroupQuery {
  bool with_clients = false;
  bool with_next_keys = false;           // for operators: asks for the replica's keys for the next configuration
  std::optional<Digest> challenge = {};  // asks for a proof that the replica holds those keys (proof_of_possession.hpp)
};
struct Possession {
  Signature by_key, by_transport_key;
};
struct Readiness {
  Digest plan;
  SequenceNumber readiness_check;
  Digest root;
  Signature signature;  // on ready_statement()
};
struct GroupReport {
  Digest latest;                              // the digest of the latest configuration that the sender knows
  bool votes = false;                         // whether the sender votes in that configuration
  std::uint32_t latest_protocol_version = 0;  // the highest version that its program can run
  SequenceNumber executed;
  PendingChanges pending_changes;
  Clients clients;
  std::optional<PublicKeys> next_keys;
  std::optional<Readiness> ready;
  std::string why_not_ready;                  // if the sender cannot run the plan
  std::optional<Possession> possession = {};  // proves that the sender holds the secrets of `next_keys`
  // How often each member of a plan has asked for state or for old slots, since the sender's process began.
  std::map<ReplicaId, std::uint64_t> catch_up_requests = {};
};

class ChainMessage final : public Message {
 public:
  using Body =
      std::variant<EndVote, ChainRequest, ChainResponse, CatchUpRequest, CatchUpResponse, GroupQuery, GroupReport>;

  // `from` is not encoded: the receiver learns the sender from the channel.
  ChainMessage(ReplicaId from, Body content) : body(std::move(content)), from_(from) {}
  MessageKind kind() const override {
    return static_cast<MessageKind>(static_cast<std::size_t>(MessageKind::end_vote) + body.index());
  }
  ReplicaId sender() const override { return from_; }

  Body body;

 private:
  ReplicaId from_;
};

// Returns the body of a chain message of this kind. Returns null for any other message.
template <class Body>
const Body* chain_body(const Message& message) {
  const auto* const m = dynamic_cast<const ChainMessage*>(&message);
  return m == nullptr ? nullptr : std::get_if<Body>(&m->body);
}

// The canonical layout: the index of the kind, then the fields in order. A challenge, its proof and a history digest
// come last, and take no byte if they are missing.
Bytes encode(const ChainMessage::Body& body);
std::optional<ChainMessage::Body> decode_chain_body(ByteView bytes);

// Returns the reconfigurations that follow the configuration `known`, as many as fit in one answer.
ChainResponse answer_from(const Chain& chain, const Digest& known);

}  // namespace breakwater
