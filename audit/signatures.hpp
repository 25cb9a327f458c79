// The signature checks of an audit. They show which slots were decided, and who is convicted.
#pragma once

#include "audit/audited_group.hpp"

namespace breakwater::audit {

enum class SlotValidity : std::uint8_t {
  decided,   // a quorum signed it, and each request in it has a valid signature
  forged,    // a quorum signed it, but a request in it has no valid signature
  unproven,  // no quorum signed it: anybody may have written it
};

// Uses only public keys. Checks each batch and each piece of evidence once, however many stores hold it. One thread.
class Signatures {
 public:
  // Checks the slot's certificate against the keys of `period`, and each request's signature against the key that the
  // request names. Whether that key belongs to the client is checked at execution.
  SlotValidity verify(const Period& period, const StoredSlot& slot);
  // A replica, and the name of the configuration in which it lied.
  using Conviction = std::pair<ReplicaId, Digest>;
  // Reads a store's evidence, but no more than a correct replica would keep. Returns what that evidence proves.
  std::set<Conviction> read_evidence(const AuditedGroup& group, const Store& store, Findings& findings);
  // Keeps the evidence if it convicts a replica, and returns whether it does.
  bool add_evidence(const ProofChecker& checker, const EvidenceSummary& evidence);

  struct Counts {
    std::uint64_t certificates_checked = 0, certificates_invalid = 0;
    std::uint64_t requests_checked = 0, requests_forged = 0;
    std::uint64_t evidence_rejected = 0;  // stored evidence that convicts nobody
  };
  const Counts& counts() const { return counts_; }
  // Returns the evidence that convicts, with each contradiction once, in order.
  std::vector<EvidenceSummary> evidence() const;

 private:
  bool requests_hold(const Period& period, const Batch& batch);

  Counts counts_;
  std::map<Digest, bool> batches_;                                 // by batch digest: whether all requests verify
  std::map<Digest, std::optional<Conviction>> verified_evidence_;  // by the digest of the stored evidence
  std::map<Bytes, EvidenceSummary> evidence_;                      // by canonical bytes
};

}  // namespace breakwater::audit
