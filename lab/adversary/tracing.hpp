// How an engine explains its messages and records to node/events/. This is a part of its LabDescriptor.
#pragma once

#include "core/engine/ready.hpp"
#include "crypto/statement.hpp"

namespace breakwater {

// Enough to tell two digests apart, and the same as `log` shows.
inline std::string short_hex(const Digest& digest) { return to_hex(digest.view().first(6)); }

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

// Every member is optional.
struct Tracing {
  // Gets every message that a replica sends or receives, before its signatures are checked. Returns nothing for a
  // message of another engine.
  std::optional<MessageTrace> (*message)(const Message&) = nullptr;

  // An engine that has a model (docs/spec/README.md) sets both of these. They return the fields of a JSON object, or an
  // empty string if the record or the message promises nothing.
  std::string (*write_step)(const Record&) = nullptr;
  std::string (*send_step)(const Message&) = nullptr;
};

}  // namespace breakwater
