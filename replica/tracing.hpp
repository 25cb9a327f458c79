// What a message means, in terms that fit every engine. Each engine explains its own messages, in its EngineDescriptor.
// The dashboard's events (node/events/) and the rules of a scenario use these explanations.
#pragma once

#include <vector>

#include "core/engine/message.hpp"
#include "crypto/statement.hpp"

namespace breakwater {

// Enough to tell two digests apart, and the same as `log` shows.
inline std::string short_hex(const Digest& digest) { return to_hex(digest.view().first(6)); }

// Both ends are included.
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

// What the events (docs/dashboard.md) say about a message, besides its view and its slots. It is valid while the
// message lives. Each string_view refers to a string literal, and is empty if it does not apply.
struct MessageTrace {
  static constexpr std::size_t kMaxCarriedSlots = 16;

  // Returns the batch that this message proposes, votes for, or reports as decided in `slot`, one of its slots.
  TracedBatch (*batch_at)(const Message&, std::uint64_t slot) = nullptr;
  std::string_view vote = {};    // the phase in which it votes for its slots
  std::string_view quorum = {};  // the kind of quorum that its author has, or it would not send this
  std::string_view detail = {};  // a few words about the rest of the message
  bool is_about_view_change = false;
  bool is_from_elected_leader = false;
  const Statement* lie = nullptr;           // the statement that it proves to be a lie
  std::vector<std::uint32_t> signers = {};  // of the certificate that it carries
  // The last slots that it takes into a new view, in their order.
  std::vector<std::pair<SequenceNumber, Digest>> carried = {};
};

// Both ask the engine that the message belongs to. The message's signatures need not have been checked.
MessageScope scope_of(const Message& message);
MessageTrace trace_of(const Message& message);

}  // namespace breakwater
