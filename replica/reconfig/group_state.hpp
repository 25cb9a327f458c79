// The part of the replicated state that is about the group: its clients, the open approvals, and the planned change.
#pragma once

#include <utility>

#include "replica/reconfig/commands.hpp"

namespace breakwater {

inline constexpr std::size_t kMaxClients = 10'000;  // including revoked clients
// How long a readiness check stays valid. It must expire, because a member that was ready long ago may be down now.
inline constexpr std::uint64_t kReadinessLifetimeUs = 30'000'000;

// The changes that were proposed or approved, but have not happened yet.
struct PendingChanges {
  std::map<ClientId, Proposal> approvals;  // each operator's open approval
  std::optional<PlannedChange> plan;       // the change that enough operators have approved

  // The keys that the open proposals and the plan name for this member.
  std::vector<PublicKeys> planned_keys_of(ReplicaId member) const;
  bool operator==(const PendingChanges&) const = default;
};
void encode(Writer& out, const PendingChanges& pending_changes);
PendingChanges decode_pending_changes(Reader& in);

// Deterministic: the state depends only on the executed commands, the founding clients and the configuration. enter()
// changes no leaf, so a configuration begins with exactly the root that the previous one ended with. One thread.
class GroupState {
 public:
  // Takes the founding clients from `roster`, and adds each later client key to that roster.
  explicit GroupState(Roster roster);

  // Makes the slots that execute from now on belong to this configuration.
  void enter(const ChainEntry& chain_entry) { chain_entry_ = chain_entry; }
  // Executes a command for which is_group_command() holds. `is_first` says that no command precedes it in its request.
  GroupResult apply(ByteView command, const CommandContext& context, SequenceNumber slot, bool is_first);

  const Clients& clients() const { return clients_; }
  const ClientEntry* client(ClientId id) const;
  // Whether a request under this key may execute now.
  bool accepts(ClientId id, const ClientKey& key) const;
  // Whether a request under this key can never execute again.
  bool is_outdated(ClientId id, KeyVersion version) const;
  // Returns the pending changes, without those that were meant for an earlier configuration.
  PendingChanges pending_changes() const;
  // Returns the approved change of this configuration, or null if there is none.
  const PlannedChange* plan() const;
  SequenceNumber readiness_check() const { return readiness_check_; }
  // Returns this configuration's last slot, once that has executed. plan() then gives the next configuration.
  std::optional<SequenceNumber> end() const;
  // Returns the clients whose keys were revoked or replaced since the last call.
  std::vector<ClientId> take_invalidated_clients() { return std::exchange(invalidated_clients_, {}); }
  // Grows whenever the clients or the pending changes may have changed.
  std::uint64_t changes() const { return changes_; }

  // As in StateMachine. Leaf "gc" and a client's id: a client that was added or changed. Leaf "ga": everything else.
  static bool owns(ByteView key) { return !key.empty() && key[0] == 'g'; }
  std::vector<Bytes> take_changed();
  std::optional<Bytes> leaf(ByteView key) const;
  bool load_leaf(ByteView key, ByteView value);
  void clear();
  // Returns the keys and values of the leaves of a state with these clients, in which no change is pending.
  static std::vector<std::pair<Bytes, Bytes>> leaves_with(const Clients& clients);

 private:
  GroupResult approve(const Proposal& proposal, ClientId by);
  GroupResult reconfigure(const Reconfigure& command, AgreedTime now, SequenceNumber slot);

  // Each kind of proposal has these three methods. A proposal that is in effect already succeeds, so a retry is safe.
  bool is_in_effect(const PlannedChange& plan) const;
  bool is_in_effect(const DropPlan& drop) const;
  bool is_in_effect(const AddClient& add) const;
  bool is_in_effect(const RotateClient& rotate) const;
  bool is_in_effect(const RevokeClient& revoke) const;
  GroupReason refusal(const PlannedChange& plan) const;
  GroupReason refusal(const DropPlan& drop) const;
  GroupReason refusal(const AddClient& add) const;
  GroupReason refusal(const RotateClient& rotate) const;
  GroupReason refusal(const RevokeClient& revoke) const;
  void apply_proposal(const PlannedChange& plan);
  void apply_proposal(const DropPlan& drop);
  void apply_proposal(const AddClient& add);
  void apply_proposal(const RotateClient& rotate);
  void apply_proposal(const RevokeClient& revoke);

  bool is_taken(const PublicKeys& keys) const;
  std::size_t operators() const;
  void put(ClientId id, const ClientEntry& entry);
  void invalidate_client(ClientId id);

  Roster roster_;
  ChainEntry chain_entry_;
  Clients clients_;
  PendingChanges pending_changes_;
  SequenceNumber readiness_check_;
  AgreedTime readiness_check_time_;
  SequenceNumber end_;  // the last slot of the configuration that the plan ends; 0 until then
  std::vector<ClientId> invalidated_clients_;
  std::set<Bytes> changed_;
  std::uint64_t changes_ = 0;
};

}  // namespace breakwater
