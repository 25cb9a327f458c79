// What a message means, in terms that fit every engine. Each engine explains its own messages, in its EngineDescriptor.
// The dashboard's events (node/events/) and the rules of a scenario use these explanations.
#pragma once

#include <vector>

#include "core/engine/message.hpp"
#include "crypto/statement.hpp"

namespace breakwater {

// The first 12 hex digits of a digest: enough to tell two apart, and what the command `log` shows.
inline std::string short_hex(const Digest& digest) { return to_hex(digest.view().first(6)); }

// The slots from `first` to `last`, both included.
struct SlotRange {
  std::uint64_t first, last;
};
inline SlotRange only_slot(SequenceNumber n) { return {n.value, n.value}; }

// The view and the slots that a message is about. An append-entries is about the entries that it carries.
struct MessageScope {
  std::optional<std::uint64_t> view;
  std::optional<SlotRange> slots;
};

struct TracedBatch {
  Digest digest;
  BatchPtr content = nullptr;  // only in a proposal
};

// What the events (docs/integrate/events.md) say about a message, besides its view and its slots. It is valid while the
// message lives. Each string_view refers to a string literal, and is empty if it does not apply.
struct MessageTrace {
  static constexpr std::size_t kMaxCarriedSlots = 16;

  // Returns the batch that this message proposes, votes for, or reports as decided in `slot`, one of its slots.
  TracedBatch (*batch_at)(const Message&, std::uint64_t slot) = nullptr;
  std::string_view vote = {};    // the phase in which the message is a vote, such as "prepare"
  std::string_view quorum = {};  // the quorum that the sender must have seen to send this, such as "prepared"
  std::string_view detail = {};  // a few words about the rest of the message
  bool is_about_view_change = false;
  bool is_from_elected_leader = false;
  const Statement* lie = nullptr;           // the statement that the message proves to be a lie
  std::vector<std::uint32_t> signers = {};  // the signers of the certificate that the message carries
  // The last kMaxCarriedSlots slots that the message carries into a new view, in order.
  std::vector<std::pair<SequenceNumber, Digest>> carried = {};
};

// Both ask the engine that the message belongs to. The message's signatures need not have been checked.
MessageScope scope_of(const Message& message);
MessageTrace trace_of(const Message& message);

}  // namespace breakwater
