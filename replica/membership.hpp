// The readmissions: the part of the replicated state that says which incarnation signs for which slots.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "crypto/roster.hpp"
#include "replica/group_commands.hpp"
#include "replication/state_machine.hpp"

namespace breakwater {

// The group settings that the replicated state depends on. The first two decide when a readmission takes effect. A
// `log_window` of 0 means that the engine does not support readmission.
struct GroupRules {
  std::uint64_t checkpoint_interval = 1;  // K, slots
  std::uint64_t log_window = 0;           // L, slots
  ServiceRules service = {};
};

struct Readmission {
  ReplicaId replica;
  Era era;
  PublicKey key;
  ChannelKey channel_key;
  bool operator==(const Readmission&) const = default;
};

// Deterministic: it uses only executed commands and the roster's first incarnations, which all replicas share. The rest
// of the roster may come from a newer configuration that only some replicas have. Each readmission is added to the
// roster when it executes and when it is loaded. One thread.
class Membership {
 public:
  Membership(Roster roster, GroupRules rules) : roster_(std::move(roster)), rules_(rules) {}

  // The caller guarantees is_group_command(command). Hostile bytes give a "malformed" result.
  GroupResult apply(ByteView command, ClientRole role, SequenceNumber slot);

  // Leaf "r" and the replica's id (u32): its readmissions, ascending by incarnation.
  static bool owns(ByteView key) { return !key.empty() && key[0] == 'r'; }
  std::vector<Bytes> take_changed();
  std::optional<Bytes> leaf(ByteView key) const;
  bool load_leaf(ByteView key, ByteView value);
  void clear();

  // All readmissions, sorted by replica and incarnation.
  std::vector<Readmission> readmissions() const;
  // Called for each readmission that executes or is loaded.
  std::function<void(const Readmission&)> on_readmission;

 private:
  GroupResult readmit(const Readmit& command, SequenceNumber slot);
  bool must_wait(ReplicaId id, SequenceNumber slot) const;
  bool is_taken(const Readmit& command) const;
  void announce(const Readmission& readmission) const;

  Roster roster_;
  GroupRules rules_;
  std::map<ReplicaId, std::vector<Readmission>> readmitted_;
  std::set<Bytes> changed_;
};

}  // namespace breakwater
