// The manifest of a restore: a file that describes the new group, with the signatures of the old group's operators.
#pragma once

#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// A text file without secrets:
//
//   breakwater-restore 1
//   replaces <the old group's id>
//   snapshot <its slot> <its root>
//   until                                               (if `has_until`)
//   fence                                               (if `fences_all`)
//   risk                                                (if `risks_lost_slots`)
//   clock <microseconds since 1970>                     (if there is a `clock`)
//   signature <an operator's client id> <signature>     (any number of them)
//   <an empty line, and the new cluster.toml with an id of zeros>
struct Manifest {
  Digest replaces;
  FirstState last_state;  // of the old group; the file calls it "snapshot"
  Signatures signatures;
  std::string toml;
  bool has_until = false;   // the plan drops all slots after `last_state`
  bool fences_all = false;  // slots may be lost, so the new group ends all leases and epochs of the old one
  std::optional<AgreedTime> clock = {};  // the planner's clock, if the plan sets agreed time back
  bool risks_lost_slots = false;  // the planner has accepted that the exports may lack what the old group decided

  // The new group's id is a digest of everything but the signatures.
  Digest id() const;
  Statement statement(ClientId signer) const;
  // Returns the names of the operators of `old` whose signatures are valid.
  std::vector<std::string> signers(const ClusterConfig& old) const;
  // Parses the new group's cluster.toml, and fills in its id. Throws UserError, with `file` in the message.
  ClusterConfig group(const std::string& file) const;
  std::string text() const;
};

// Throws UserError.
Manifest read_manifest(const std::string& file);

}  // namespace breakwater
