// Reports what one store holds, and whether its parts fit together. The store's file and values must be sound
// (store/lmdb/lmdb_check.hpp); this code does not check the checksums again.
#pragma once

#include "audit/history.hpp"

namespace breakwater::audit {

struct StoreReport {
  std::optional<SequenceNumber> checkpoint;         // the checkpoint whose leaves the store holds
  std::optional<Digest> root;                       // the root that these leaves hash to
  std::optional<SequenceNumber> stable_checkpoint;  // the latest one with a stored certificate, if replicas sign
  bool checkpoint_is_certified = false;             // that certificate, or a reconfiguration, covers these leaves

  std::optional<SequenceNumber> first_slot, last_slot;  // in the archive, up to the first missing or unproven slot
  Signatures::Counts signatures;                        // all zero where replicas sign nothing
  std::uint64_t evidence = 0;                           // how many stored pieces of evidence convict a replica

  std::vector<std::string> problems;  // a line each
};

StoreReport read_store(const AuditedGroup& group, const Store& store);

// The certificate of the latest stable checkpoint that a replica's journal holds; unverified.
std::expected<std::optional<Certificate>, StoreError> stable_certificate(const Store& store, const ProofFormat& format);
std::expected<std::optional<Certificate>, StoreError> stable_certificate(const Store& store, const AuditedGroup& group);
// Like stable_certificate(), but returns nothing unless a quorum of `period` signed it. `period` must use signatures.
std::optional<Certificate> verified_stable_certificate(const Store& store, const Period& period);

struct StoreEnd {
  SequenceNumber decided;  // the last slot whose outcome the store holds
  SequenceNumber known;    // the last slot for which it holds any record, such as a vote
};
std::expected<StoreEnd, StoreError> end_of(const Store& store, const AuditedGroup& group);
// The first and the last slot of the archive; 0 if it is empty or cannot be read.
SequenceNumber first_archived(const Store& store);
SequenceNumber last_archived(const Store& store);
// Whether the archive begins with the group's first slot, the one after `base`. False if the archive cannot be read.
bool begins_with_the_first_slot(const Store& store, SequenceNumber base);

// True if the checkpoint has valid signatures from a quorum of the configuration that decided its slot.
bool certifies_checkpoint(const AuditedGroup& group, const Certificate& certificate);

}  // namespace breakwater::audit
