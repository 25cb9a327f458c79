// The base class of the messages between replicas, as code outside their engine sees them. A message is immutable once
// it is shared, so any thread may read it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "core/engine/message_kind.hpp"
#include "core/request.hpp"

namespace breakwater {

// What a message means for a slot, in words that fit every engine. Only metrics use it.
struct SlotPhase {
  // proposal: a pre-prepare, or an append with entries. last_vote: a commit, or the acceptance of an append.
  enum class Kind : std::uint8_t { proposal, last_vote } kind;
  SequenceNumber slot;  // the highest, if the message is about several
};

// A message between replicas. Each engine has its own kinds; code outside the engine passes them on unread.
class Message {
 public:
  virtual ~Message() = default;
  // Within one engine, the kind also identifies the message's class.
  virtual MessageKind kind() const = 0;
  // A message of a custom_kind() overrides this. The text must live as long as the program.
  virtual std::string_view name() const { return name_of(kind()); }
  // The replica that the message names as its author. This is only a claim until the message is Verified.
  virtual ReplicaId sender() const = 0;
  // If this message only relays a client's request, returns that request, so that one already executed can be dropped.
  virtual RequestPtr relayed_client_request() const { return nullptr; }
  // If this is a proposal whose receivers may postpone checking its client signatures, returns its batch; else null.
  virtual BatchPtr proposed_batch() const { return nullptr; }
  // Returns the slot and phase of a proposal or a last vote (see SlotPhase), and nothing for any other message.
  virtual std::optional<SlotPhase> phase() const { return std::nullopt; }
};
using MessagePtr = std::shared_ptr<const Message>;

// A message that no correct replica sends.
struct Fault {
  MessagePtr message;  // never null
  // True: the outer signature is valid but the content is not, so anybody can convict the signer. False: the message
  // came over its sender's authenticated channel with a wrong signature or digest, which only the receiver knows.
  bool is_provable;
};

}  // namespace breakwater
