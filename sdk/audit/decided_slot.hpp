// A slot of a replica's archive, whichever engine decided it.
#pragma once

#include "crypto/batch.hpp"
#include "crypto/certificate.hpp"

namespace breakwater::audit {

struct DecidedSlot {
  SequenceNumber sequence;
  ViewNumber view;  // or term
  Digest digest;    // the decided digest
  BatchPtr batch;   // null: it executes nothing
  // The unverified signatures of the replicas that decided the slot. Absent if the group signs nothing.
  std::optional<Certificate> commits;

  Digest batch_digest() const { return batch == nullptr ? kNullDigest : batch->digest; }
};

// Returns nothing if the record does not decode.
using SlotDecoder = std::optional<DecidedSlot> (*)(ByteView record);
std::optional<DecidedSlot> decode_pbft_slot(ByteView record);
std::optional<DecidedSlot> decode_raft_slot(ByteView record);

}  // namespace breakwater::audit
