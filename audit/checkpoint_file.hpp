// One checkpoint as a file: a group's state after a slot, and the proof for it. The file is portable. Verifying it
// needs only the public keys in cluster.toml, and it can become the store of a replica on any machine.
#pragma once

#include "audit/group.hpp"
#include "store/start_mark.hpp"

namespace breakwater::audit {

inline constexpr std::uint32_t kCheckpointFormat = 1;
inline constexpr std::size_t kMaxCheckpointBytes = std::size_t{1} << 32;

struct CheckpointFile {
  Digest cluster;
  std::string engine;
  SequenceNumber sequence;
  Digest root;
  std::optional<Certificate> certificate;  // a quorum's signatures on the root; nothing where replicas sign nothing
  Bytes slot;                              // the archive's record of slot `sequence`
  std::vector<std::pair<Bytes, Bytes>> leaves;  // key and value, in key order
};

// Magic "breakwater checkpoint\n" | format u32 | cluster 32 | engine text | sequence u64 | root 32 | certified u8 and
// the certificate, if so | slot blob | count u64 of leaves, a key blob and a value blob each | digest 32 of all before.
Bytes encode(const CheckpointFile& file);
// The error says briefly what is wrong with the bytes.
std::expected<CheckpointFile, std::string> decode_checkpoint_file(ByteView bytes);

// Returns the reason why this group must not trust the file, or nothing. A file is refused if it belongs to another
// group, its leaves do not hash to its root, its slot is not the checkpoint's, or it has too few valid signatures. A
// group that signs nothing has to take the file's content on trust.
std::optional<std::string> refusal_of(const CheckpointFile& file, const Digest& cluster, std::string_view engine,
                                      const Group& group);

// Reads the checkpoint from a sound store. Returns an error if the store has no checkpoint yet, or if its state is not
// at the checkpoint that the group certified last.
std::expected<CheckpointFile, StoreError> read_checkpoint(const Store& store, const Digest& cluster,
                                                          const std::string& engine, const Group& group);

// Returns the records that fill an empty store (store/start_mark.hpp). The file must have passed refusal_of().
std::vector<Record> records_of(const CheckpointFile& file);
GivenHistory history_in(const CheckpointFile& file);

}  // namespace breakwater::audit
