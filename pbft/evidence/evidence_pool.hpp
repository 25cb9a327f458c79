// Tracks the evidence that a replica holds against each signer, and limits how much it keeps.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "core/engine/engine_status.hpp"
#include "pbft/config.hpp"
#include "pbft/evidence/evidence.hpp"

namespace breakwater::pbft {

// The pieces and bytes for each signer are bounded. More would add nothing to a conviction, and a Byzantine replica
// could make every correct replica store and forward it. The evidence itself is in the store. One thread.
class EvidencePool {
 public:
  explicit EvidencePool(const Config& config);

  // Counts new evidence. Returns false if the evidence is known, or its signer's quota is full.
  bool add(const Evidence& evidence);
  // Counts evidence that the store already holds, after a restart.
  void restore(const Evidence& evidence);
  // Marks the signer as convicted by evidence of an earlier configuration. That evidence uses no capacity here.
  void inherit(const Evidence& evidence) { kept_.try_emplace(evidence.signer()); }

  // Whether evidence of this kind on `s` is kept already, or its signer's quota is full. This check is cheap.
  bool is_known(EvidenceKind kind, const SignedStatement& s) const;

  bool convicts(const Signatory& signer) const { return kept_.contains(signer); }
  std::vector<Signatory> convicted() const;
  // For each signer, one piece of evidence that consists of two statements and no body, if there is such a piece.
  const std::map<ReplicaId, Evidence>& contradictions() const { return contradictions_; }
  ResourceUsage held_count() const;
  ResourceUsage max_bytes() const;

 private:
  struct SignerEvidence {
    std::set<Bytes> keys;
    std::size_t bytes = 0;
  };
  bool has_capacity(const SignerEvidence& kept, std::size_t bytes) const;

  const std::size_t max_bytes_;  // enough for a new-view and a batch of forged requests
  std::map<Signatory, SignerEvidence> kept_;
  std::map<ReplicaId, Evidence> contradictions_;
};

}  // namespace breakwater::pbft
