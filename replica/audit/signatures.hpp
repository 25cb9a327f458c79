// The signature checks of an audit. They show which slots were decided, and who is convicted.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "pbft/evidence/evidence.hpp"
#include "replica/audit/audited_group.hpp"
#include "replica/audit/record_reader.hpp"

namespace breakwater::audit {

enum class SlotValidity : std::uint8_t {
  decided,   // a quorum signed it, and each request in it was signed by its client
  forged,    // a quorum signed it, but a request in it has no valid signature
  unproven,  // no quorum signed it: anybody may have written it
};

// Uses only public keys. Checks each batch and each piece of evidence once, however many stores hold it. One thread.
class Signatures {
 public:
  // Checks the slot against the keys of `group`. `replayed` may know client keys that `group` lacks: those that the
  // earlier slots of this history introduced.
  SlotValidity verify(const SignedGroup& group, const DecidedSlot& slot, const Roster* replayed = nullptr);
  // Reads a store's evidence, but no more than a correct replica would keep.
  void read_evidence(const AuditedGroup& group, const Store& store, Findings& findings);
  // Returns true if the evidence convicts a replica.
  bool add_evidence(const SignedGroup& group, const pbft::Evidence& evidence);

  struct Counts {
    std::uint64_t certificates_checked = 0, certificates_invalid = 0;
    std::uint64_t requests_checked = 0, requests_forged = 0;
    std::uint64_t evidence_rejected = 0;   // stored evidence that convicts nobody
    std::uint64_t requests_unchecked = 0;  // under a later key that the reader does not know
  };
  const Counts& counts() const { return counts_; }
  // Returns the evidence that convicts, with each contradiction once, in order.
  std::vector<pbft::Evidence> evidence() const;

 private:
  bool requests_hold(const SignedGroup& group, const Batch& batch, const Roster* replayed);

  struct Checked {
    bool verifies = true;          // no request was found to be forged
    std::vector<RequestPtr> open;  // their keys were not known; another store's replay may know them
  };

  Counts counts_;
  std::map<Digest, Checked> batches_;
  std::set<Digest> verified_evidence_;        // digests of the stored evidence that was checked
  std::map<Bytes, pbft::Evidence> evidence_;  // by canonical bytes
};

// True if the slot's batch has valid signatures from a quorum of the group.
bool certifies(const SignedGroup& group, const DecidedSlot& slot);

}  // namespace breakwater::audit
