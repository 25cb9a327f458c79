// An export: a store's checkpoint and all its later slots, with their proofs, as a portable file. Verifying it needs
// only the public keys in cluster.toml, and it can become the store of a replica on any machine.
#pragma once

#include "audit/export/origin.hpp"
#include "audit/first_state.hpp"
#include "crypto/keys.hpp"
#include "store/store.hpp"

namespace breakwater::audit {

inline constexpr std::uint32_t kExportFormat = 4;  // of a new export; all earlier formats can be read
inline constexpr std::string_view kExportMagic = "breakwater checkpoint\n";
inline constexpr std::size_t kMaxExportBytes = std::size_t{1} << 32;

struct ExportFile {
  Digest cluster = {};
  std::string engine = {};  // of the configuration that decided slot `sequence`
  SequenceNumber sequence;
  Digest root;
  std::optional<Certificate> certificate = {};  // a quorum's signatures on the root, if replicas sign
  Bytes slot = {};                              // the archive's record of slot `sequence`
  Leaves leaves;                                // in key order
  // All reconfigurations since the group began, up to last_held(). One at slot `sequence` certifies the root.
  std::vector<Reconfiguration> reconfigurations = {};

  ReplicaId replica = {};              // the owner of the exported store
  std::optional<Signature> vote = {};  // that replica's signature on the checkpoint, if it has no certificate yet
  std::vector<Bytes> decided = {};     // the archive's records of the slots after `sequence`, without gaps
  // The slots after `decided` for which the replica has voted (ProofFormat::undecided_slots). A client may have their
  // results already: the archive lags a little, and other replicas may have learned of the decision first.
  std::vector<Bytes> undecided = {};

  Origin origin = {};
  std::map<SequenceNumber, Bytes> after_gap = {};  // the archive's intact records after a damaged one
  std::map<SequenceNumber, Bytes> earlier = {};    // the archive's records up to `sequence`; see add_earlier_slots()
  std::optional<Signature> signature = {};         // of `replica`, on all of the above

  std::uint32_t format = kExportFormat;  // the fields that an older format lacks are empty; see encode()
  bool is_authentic = false;             // not stored in the file; a reader sets it if is_signed_by_member() holds

  bool has_origin() const { return format >= 4; }
  SequenceNumber last_decided() const { return sequence.plus(decided.size()); }
  SequenceNumber last_held() const { return after_gap.empty() ? last_decided() : after_gap.rbegin()->first; }
  // The reconfiguration at slot `sequence`, or null if there is none.
  const Reconfiguration* reconfiguration() const;
};

// Whether to accept a checkpoint that no quorum has signed yet. A replica saves its state before it has the signatures.
enum class Uncertified { refuse, accept };

// Magic "breakwater checkpoint\n" | format u32 | cluster 32 | engine text | sequence u64 | root 32 | certified u8 and
// the certificate, if so | slot blob | count u64 of leaves, a key blob and a value blob each | the reconfigurations |
// replica u32 | voted u8 and the signature, if so | for the decided and the undecided slots a count u64 and a blob
// each | the origin | count u64 of the earlier slots and those after a gap, a number u64 and a blob each | signed u8
// and the signature, if so | digest 32 of all before.
// Format 1 ends after the leaves, format 2 (release 1.0.0) after the reconfigurations, and format 3 (release 2.0.0)
// before the origin. Each has the final digest.
Bytes encode(const ExportFile& file);
// The error says briefly what is wrong with the bytes.
std::expected<ExportFile, std::string> decode_export(ByteView bytes);

// Sets the signature of a finished file. The signed bytes differ from any vote in length and in hash domain.
void sign_export(ExportFile& file, const SecretKeys& keys);
// Whether `file.replica` has signed the file, with the key that `configuration` lists for it.
bool is_signed_by_member(const ExportFile& file, const Configuration& configuration);

// Returns the reason why a reader who trusts `trusted` must not trust the file, or nothing. That chain may be older or
// newer than the file. A file is refused if it belongs to another group or history, its leaves do not hash to its root,
// a slot is out of place, or it has too few valid signatures. Between its reconfigurations, a group that signs nothing
// has to take the file's content on trust.
std::optional<std::string> refusal_of(const ExportFile& file, const Chain& trusted,
                                      Uncertified uncertified = Uncertified::refuse);

// Whether the file's configuration signs its checkpoints, and neither the file nor `chain` certifies this one.
// `chain` must have the file's reconfigurations: see chain_with().
bool lacks_certificate(const ExportFile& file, const Chain& chain);

// Makes an export from a sound store, whose replica may be running. The export begins with the group's first state if
// the store has no checkpoint, or only an uncertified one and an archive that is whole and small. Returns an error if
// the replica has made another checkpoint meanwhile.
std::expected<ExportFile, StoreError> make_export(Store& store, Chain trusted,
                                                  Uncertified uncertified = Uncertified::refuse);

// Reads what still verifies from a store that may lack any record, and marks it as incomplete. The result passes
// refusal_of() with Uncertified::accept. Returns nothing if the store has no whole state to begin with.
std::optional<ExportFile> make_incomplete_export(Store& store, Chain trusted);

// If agreed time is ahead of the clock `now`, adds the older slots that a restore needs, as far as the
// archive has them and 1 GiB holds them. Their calls let a restore set the time back. `file` comes from make_export().
void add_earlier_slots(const Store& store, const Chain& trusted, AgreedTime now, ExportFile& file);

// Reads a record of ExportFile::undecided. Returns nothing unless it decodes, and its proof holds in `period`.
std::optional<StoredSlot> verified_undecided(ByteView record, const Period& period);

// For the functions below, the file must have passed refusal_of().

// Returns `trusted` with the reconfigurations that only the file has.
Chain chain_with(const ExportFile& file, Chain trusted);

// Returns the agreed time of the last decided slot, or 0 if there is none. `chain` must come from chain_with().
AgreedTime time_of_last_slot(const ExportFile& file, const Chain& chain);

// Whether the agreed time of the last decided slot is further ahead of `clock` than correct clocks can explain.
bool is_time_ahead(const ExportFile& file, const Chain& chain, AgreedTime clock);

// How far the deadline of a call may be ahead of its batch's time, in any configuration of the chain.
std::uint64_t longest_deadline_us(const Chain& chain);

// Fills an empty store with the checkpoint, in transactions of a bounded size. The identity is written last, so a store
// that a crash left incomplete is refused at the next start. With `votes`, the file must hold the chain's first state,
// and the store becomes that of a first member; otherwise that of a learner.
std::expected<void, StoreError> fill(Store& empty, const ExportFile& file, const Chain& trusted, bool votes = false);

}  // namespace breakwater::audit
