// One checkpoint as a file: a group's state after a slot, and the proof for it. The file is portable. Verifying it
// needs only the public keys in cluster.toml, and it can become the store of a replica on any machine.
#pragma once

#include "replica/audit/audited_group.hpp"
#include "store/store.hpp"

namespace breakwater::audit {

inline constexpr std::size_t kMaxCheckpointBytes = std::size_t{1} << 32;

struct CheckpointFile {
  Digest cluster;
  std::string engine;  // of the configuration that decided slot `sequence`
  SequenceNumber sequence;
  Digest root;
  std::optional<Certificate> certificate;  // a quorum's signatures on the root; nothing where replicas sign nothing
  Bytes slot;                              // the archive's record of slot `sequence`
  std::vector<std::pair<Bytes, Bytes>> leaves;  // key and value, in key order
  // From the first configuration on, all reconfigurations up to slot `sequence`. One at that very slot certifies the
  // root.
  std::vector<Reconfiguration> reconfigurations = {};

  std::uint32_t format() const { return reconfigurations.empty() ? 1 : 2; }
  // Null unless the checkpoint is at a reconfiguration.
  const Reconfiguration* reconfiguration() const {
    return !reconfigurations.empty() && reconfigurations.back().slot == sequence ? &reconfigurations.back() : nullptr;
  }
};

// Magic "breakwater checkpoint\n" | format u32 | cluster 32 | engine text | sequence u64 | root 32 | certified u8 and
// the certificate, if so | slot blob | count u64 of leaves, a key blob and a value blob each | in format 2, the
// reconfigurations | digest 32 of all before.
Bytes encode(const CheckpointFile& file);
// The error says briefly what is wrong with the bytes.
std::expected<CheckpointFile, std::string> decode_checkpoint_file(ByteView bytes);

// Returns the reason why a reader who trusts `trusted` must not trust the file, or nothing. That chain may be older or
// newer than the file. A file is refused if it belongs to another group or history, its leaves do not hash to its root,
// its slot is not the checkpoint's, or it has too few valid signatures. Between its reconfigurations, a group that
// signs nothing has to take the file's content on trust.
std::optional<std::string> refusal_of(const CheckpointFile& file, const Chain& trusted);

// Reads the checkpoint from a sound store, whose replica may be running. Returns an error if the store has no
// checkpoint yet, or if its state is not at the checkpoint that the group certified last.
std::expected<CheckpointFile, StoreError> read_checkpoint(Store& store, Chain trusted);

// Returns the root of the state that has these leaves.
Digest root_of(const std::vector<std::pair<Bytes, Bytes>>& leaves);

// For the functions below, the file must have passed refusal_of().

// Returns `trusted` with the reconfigurations that only the file has.
Chain chain_with(const CheckpointFile& file, Chain trusted);
// Returns the clients in the checkpoint's state. `known` must have the founders.
std::expected<Clients, std::string> clients_in(const CheckpointFile& file, const Clients& known);

// Fills an empty store, in transactions of a bounded size. The identity is written last, so a store that a crash left
// incomplete is refused at the next start. With `votes`, the file must hold the chain's first state, and the store
// becomes that of a first member; otherwise that of a learner.
std::expected<void, StoreError> fill(Store& empty, const CheckpointFile& file, const Chain& trusted,
                                     bool votes = false);

}  // namespace breakwater::audit
