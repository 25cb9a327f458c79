// The messages of state transfer, for every engine. A replica that needs a checkpoint's state asks for parts of its
// Merkle tree, and any peer that still holds the checkpoint answers. The messages promise nothing, and only the channel
// identifies their sender. The asker checks each part against a root that it trusts.
#pragma once

#include "core/bytes.hpp"
#include "core/engine/message.hpp"
#include "core/engine/pull.hpp"

namespace breakwater {

inline constexpr std::size_t kMaxStateWants = 1024;      // in one request
inline constexpr std::size_t kMaxStateLeaves = 16384;    // leaves asked for in one request
inline constexpr std::uint32_t kStateNodesPerWant = 64;  // a tree node is answered with its descendants six levels down

class TransferMessage : public Message {
 public:
  TransferMessage(ReplicaId from, std::uint64_t request_id, SequenceNumber at)
      : sender_(from), id(request_id), checkpoint(at) {}
  ReplicaId sender() const override { return sender_; }

 private:
  ReplicaId sender_;

 public:
  std::uint64_t id;  // chosen by the asker; the answer repeats it
  SequenceNumber checkpoint;
};

// Which level of the tree a request is about.
enum class StatePart : std::uint8_t {
  nodes = 1,   // for a node (by heap index): the digests of its descendants six levels down
  bucket = 2,  // for a bucket of leaves: their digests in key order, or the leaves themselves if the asker has none
  leaves = 3,  // for a bucket: the leaves at the given positions in key order
};

class StateRequest final : public TransferMessage {
 public:
  struct Want {
    std::uint32_t index;                   // of the node or bucket
    std::vector<std::uint32_t> positions;  // the wanted leaves, ascending; in a `bucket` request, {0} asks for them all
    auto operator<=>(const Want&) const = default;
  };
  StateRequest(ReplicaId from, std::uint64_t request_id, SequenceNumber at, StatePart p, std::vector<Want> w)
      : TransferMessage(from, request_id, at), part(p), wants(std::move(w)) {}
  MessageKind kind() const override { return MessageKind::state_request; }
  StatePart part;
  std::vector<Want> wants;  // if empty, the request only asks whether the donor holds the checkpoint
  std::uint32_t window = kMaxWindowBytes;
};

// Holds the requested parts in the requested order, until they reach StateRequest::window bytes. `held` is false if the
// sender does not have that checkpoint, or no longer has it.
class StateAnswer final : public TransferMessage {
 public:
  struct Leaf {
    std::uint32_t position;
    Bytes key, value;
    auto operator<=>(const Leaf&) const = default;
  };
  struct Given {
    std::uint32_t index;
    std::vector<Digest> digests;  // in answers about nodes and buckets
    std::vector<Leaf> leaves;
    auto operator<=>(const Given&) const = default;
  };
  StateAnswer(ReplicaId from, std::uint64_t request_id, SequenceNumber at, StatePart p, bool has)
      : TransferMessage(from, request_id, at), part(p), held(has) {}
  MessageKind kind() const override { return MessageKind::state_answer; }
  StatePart part;
  bool held;
  std::vector<Given> given;
};

}  // namespace breakwater
