// Turns the options of `group change` into a draft of the next configuration, without changing anything.
#pragma once

#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

struct ChangeOptions {
  std::vector<std::string> add, move, set, requests;
  std::vector<std::uint32_t> remove, replace, rotate, pardon, absent;
  std::string engine, protocol_version;
  std::optional<std::uint32_t> lead;

  bool operator==(const ChangeOptions&) const = default;
  // Identifies the command, so that it can be resumed. Leaves out `absent`, which an operator may add when resuming.
  Digest digest() const;
};

struct ConfigDraft {
  Digest ends;                // the digest that names the present configuration, which the change ends
  Configuration next;         // has keys only for the members that sent a key request file
  std::set<ReplicaId> fresh;  // members that begin in a new directory, with keys that this machine makes
};

// Throws UserError for a wrong option, and GroupCommandError for a configuration that cannot run.
ConfigDraft draft_of(const ClusterDir& cluster, const ChangeOptions& options);

// Parses HOST[:PORT]. The port for clients is PORT + 1. Without PORT, it takes free ports if the host is this machine,
// and otherwise those of a present member. `option` is for the error message.
Member address_of(const ClusterDir& cluster, ReplicaId id, const std::string& text, const std::string& option);

bool was_ever_member(const Chain& chain, ReplicaId id);
// Whether this machine holds the directory that the member runs from.
bool has_local_data_dir(const ClusterDir& cluster, const Member& member);

// Whether the member's directory on this machine lacks the keys or the store that it needs to vote.
bool has_lost_keys_or_store(const ClusterDir& cluster, const Member& member);

// Reads HOST[:PORT] without a cluster. The ports are 0 if the text has none. Throws UserError, which names `option`.
Member parse_address(ReplicaId id, const std::string& text, const std::string& option);

}  // namespace breakwater
