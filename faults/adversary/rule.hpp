// A rule of a scenario: which messages it matches, and what happens to them (docs/scenarios.md).
#pragma once

#include <limits>
#include <set>
#include <span>

#include "faults/adversary/strategies.hpp"

namespace breakwater::adversary {

// Views or slots. Both ends are included.
struct Range {
  std::uint64_t first = 0, last = std::numeric_limits<std::uint64_t>::max();
  bool operator==(const Range&) const = default;
};

// The network may drop, delay or duplicate any message. Only a Byzantine sender may equivocate or mutate.
enum class Action : std::uint8_t { drop, delay, duplicate, equivocate, mutate };

// An empty set or an absent range matches everything. A range never matches a message that has no view or no slot.
struct Rule {
  std::set<ReplicaId> from = {}, to = {};
  std::set<std::string, std::less<>> messages = {};  // as Message::name() gives them
  std::optional<Range> view = {}, slot = {};         // under Raft: the term and the index
  Action action = Action::drop;
  std::uint64_t ms = 0;                     // for delay
  std::string field = {};                   // for mutate: one of the mutable fields
  std::int64_t by = 0;                      // for mutate: added to the field, unless `value` is set
  std::optional<std::uint64_t> value = {};  // for mutate: replaces the field

  bool is_lie() const { return action == Action::equivocate || action == Action::mutate; }
  bool operator==(const Rule&) const = default;
};

// What a rule can say about one kind of message. The texts live as long as the program.
struct MessageType {
  std::string_view name;
  bool has_view, has_slot, can_equivocate;
  std::vector<std::string_view> mutable_fields;
};
// Every kind of message between the replicas of such a group.
std::span<const MessageType> message_types(ProtocolKind protocol);

// The view and the slots that a message is about. An append-entries is about the entries that it carries.
struct Subject {
  std::optional<std::uint64_t> view;
  std::optional<Range> slots;
};
Subject subject_of(const Message& message);

}  // namespace breakwater::adversary
