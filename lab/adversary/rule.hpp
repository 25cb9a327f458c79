// A rule of a scenario: which messages it matches, and what happens to them (docs/use/scenario-keys.md).
#pragma once

#include <limits>
#include <set>

#include "lab/adversary/strategies.hpp"

namespace breakwater::adversary {

// A range of views, slots or milliseconds. Both ends are included.
struct Range {
  std::uint64_t first = 0, last = std::numeric_limits<std::uint64_t>::max();
  bool contains(std::uint64_t n) const { return first <= n && n <= last; }
  bool operator==(const Range&) const = default;
};

// The network may drop, delay or duplicate any message. Only a Byzantine sender may equivocate or mutate.
enum class Action : std::uint8_t { drop, delay, duplicate, equivocate, mutate };

// What a rule may ask about a message. The view and the slots are those of its MessageScope.
struct Subject {
  std::optional<std::uint64_t> view;
  std::optional<Range> slots;
  std::optional<ReplicaId> primary = {};  // of that view; subject_of() leaves it to the caller
  std::string_view name = {};             // of the message
  std::uint64_t time_ms = 0;              // since the scenario began; subject_of() leaves it to the caller
};
Subject subject_of(const Message& message);
// Whether the message serves a slot from the archive, and that slot is `first` or a later one.
bool serves_slot_from(SequenceNumber first, const Message& message);

// The senders or receivers that a rule's `from` or `to` names by role, and not by id.
struct Roles {
  bool primary = false, clients = false;
  std::set<ClientId> only_clients = {};  // with `clients`; if it is empty, all clients are meant

  bool has(ClientId client) const { return clients && (only_clients.empty() || only_clients.contains(client)); }
  bool operator==(const Roles&) const = default;
};
enum class ClientMessage : std::uint8_t { request, reply };
// The fields that a rule may mutate in a request, and in a reply.
inline constexpr std::string_view kSignatureField = "signature", kAuthenticatorField = "authenticator";
inline constexpr std::string_view kAcceptedField = "accepted";

// An empty set or an absent range matches everything, but a range never matches a message that has no view or no slot.
// Without `to`, `equivocate` sends the conflicting message only to the half of the correct replicas with the higher
// ids. Requests and replies match only if the rule lists them as messages, or has clients in `from` or `to`.
struct Rule {
  std::set<ReplicaId> from = {}, to = {};
  std::set<MessageKind> messages = {};
  std::optional<Range> view = {}, slot = {};  // under Raft: the term and the index
  Action action = Action::drop;
  std::uint64_t ms = 0;                     // for delay
  std::string field = {};                   // for mutate: one of the mutable fields
  std::int64_t by = 0;                      // for mutate: added to the field, unless `value` is set
  std::optional<std::uint64_t> value = {};  // for mutate: replaces the field
  Roles from_roles = {}, to_roles = {};
  std::set<ClientMessage> client_messages = {};
  std::uint32_t percent = 100;                              // the chance that it fires on a message that matches
  std::optional<std::uint64_t> count = {};                  // the most times that it fires, in the whole group
  std::set<std::string, std::less<>> custom_messages = {};  // messages whose kinds name_of() does not know
  std::optional<Range> time_ms = {};                        // when the message is sent, or the request arrives

  bool is_of_network() const { return action != Action::equivocate && action != Action::mutate; }
  bool mutates(ClientMessage message) const { return action == Action::mutate && client_messages.contains(message); }
  bool is_lie() const { return !is_of_network() && !mutates(ClientMessage::request); }  // of a Byzantine replica
  bool has_from() const { return !from.empty() || from_roles != Roles{}; }
  bool has_to() const { return !to.empty() || to_roles != Roles{}; }
  bool has_message() const { return !messages.empty() || !client_messages.empty() || !custom_messages.empty(); }
  bool is_from(ReplicaId sender, const Subject& subject) const;
  bool is_to(ReplicaId receiver, const Subject& subject) const;
  // Checks all conditions but `to`.
  bool matches(ReplicaId sender, MessageKind message, const Subject& subject) const;
  // Checks all conditions, for a request of `client` to `replica`, or for the reply.
  bool matches(ReplicaId replica, ClientId client, ClientMessage message, const Subject& subject) const;
  bool operator==(const Rule&) const = default;
};

// What a rule can say about one kind of message. The texts live as long as the program.
struct MessageType {
  MessageKind kind;
  std::string_view name = name_of(kind);
  bool has_view = true, has_slot = true, can_equivocate = false;
  bool is_signed = false;       // if so, any replica may forward it
  bool needs_election = false;  // only an elected leader sends it
  // For `mutate`. A list counts as its length, a flag as 0 or 1, and `time` in µs. Digest 0 is the null request.
  std::vector<std::string_view> fields = {};

  bool has_field(std::string_view field) const;
};

}  // namespace breakwater::adversary
