// The commands that change the group or its clients. They get slots like any other, but GroupState executes them.
#pragma once

#include <set>
#include <variant>

#include "replica/reconfig/chain.hpp"

namespace breakwater {

inline constexpr std::size_t kMaxClientNameBytes = 64;
// A client's name also names a directory, so it may have only letters, digits, '-' and '_'.
bool is_client_name(std::string_view name);

// --- What operators approve.

// The configuration that is to follow. Once it is approved, its newcomers may follow the group as learners.
struct PlannedChange {
  Digest ends;  // the digest that identifies the present configuration
  Configuration next;
  std::set<ReplicaId> absent;  // members of `next` that need not be ready; they count as faults of `next`

  Digest digest() const;
  bool operator==(const PlannedChange&) const = default;
};
struct DropPlan {
  Digest plan;
  bool operator==(const DropPlan&) const = default;
};
struct AddClient {
  std::string name;
  ClientRole role;
  PublicKeys keys;
  bool operator==(const AddClient&) const = default;
};
struct RotateClient {
  std::string name;
  KeyVersion replaces;
  PublicKeys keys;
  bool operator==(const RotateClient&) const = default;
};
struct RevokeClient {
  std::string name;
  bool operator==(const RevokeClient&) const = default;
};
using Proposal = std::variant<PlannedChange, DropPlan, AddClient, RotateClient, RevokeClient>;

void encode(Writer& out, const PlannedChange& plan);
PlannedChange decode_plan(Reader& in);
void encode(Writer& out, const Proposal& proposal);
Proposal decode_proposal(Reader& in);
Digest digest_of(const Proposal& proposal);
// A few words for people, such as "add desk night-desk".
std::string describe(const Proposal& proposal);

// --- The commands. Only an operator may give them.

// Approves a proposal, which takes effect at `operators_needed` approvals. It replaces the operator's last approval.
struct Approve {
  Proposal proposal;
};
// Makes each replica and learner note its state root after this slot, so that an operator can compare their states.
struct ReadinessCheck {};
// Ends the configuration at this slot. It must be the first command of its request (see may_end_configuration()).
struct Reconfigure {
  Digest plan;
  SequenceNumber readiness_check;
  Digest root;       // the state's root after the slot of the readiness check
  Signatures ready;  // each member's signature on ready_statement(), under its key in the next configuration
};
using GroupCommand = std::variant<Approve, ReadinessCheck, Reconfigure>;

// A member signs this to state that it has its next keys, can run the plan, and holds this state.
Statement ready_statement(const PlannedChange& plan, ReplicaId member, SequenceNumber readiness_check,
                          const Digest& root);

enum class GroupReason : std::uint8_t {
  none,
  malformed,
  not_permitted,
  approvals_missing,    // not a refusal: the approval counts, but others must follow
  configuration_ended,  // the command was meant for an earlier configuration
  cannot_start,         // the next configuration is not valid, or too many of its members are absent or move
  key_taken,
  name_taken,
  unknown_client,
  too_many_clients,
  too_few_operators,
  superseded,  // another proposal took effect first
  stale,       // the readiness check is not the latest, or is too old
  not_ready,
};
std::string_view name_of(GroupReason reason);

struct GroupResult {
  GroupReason reason = GroupReason::none;
  std::uint32_t approvals = 0;       // with approvals_missing: how many operators have approved so far
  std::set<ReplicaId> missing = {};  // with not_ready: the members that are not ready
  bool operator==(const GroupResult&) const = default;
};

// Both return canonical bytes, which begin with a byte that no command or result of a service begins with.
Bytes encode(const GroupCommand& command);
Bytes encode(const GroupResult& result);
// Checks only the first byte, so the command may still be malformed.
bool is_group_command(ByteView command);
std::optional<GroupCommand> decode_group_command(ByteView bytes);
std::optional<GroupResult> decode_group_result(ByteView bytes);

}  // namespace breakwater
