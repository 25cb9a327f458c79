// Evidence of Byzantine behaviour: signed statements that no correct replica would sign. Anyone with the roster can
// check evidence, and it convicts only the member that signed it. The list of kinds is closed by design.
#pragma once

#include "pbft/config.hpp"
#include "pbft/messages.hpp"
#include "replica/proof_format.hpp"

namespace breakwater::pbft {

enum class EvidenceKind : std::uint8_t {
  conflicting_pre_prepares = 1,  // one (view, sequence), two digests
  conflicting_prepares = 2,
  conflicting_commits = 3,
  conflicting_prepare_commit = 4,  // a prepare and a commit of one (view, sequence) whose digests differ
  conflicting_checkpoints = 5,     // one sequence, two roots
  // 6 is unused. Replies are not evidence, because a reply is not a promise. A replica that crashes before it writes
  // the slot's record forgets its reply, and if more than f replicas lie, that slot may get another batch.
  conflicting_view_changes = 7,  // one view, two bodies
  conflicting_new_views = 8,
  hidden_prepared = 9,                  // a commit (v, n), and a later view-change that omits n's prepared certificate
  forged_request = 10,                  // a primary's own proposal, with a request that the client never signed
  bad_view_change = 11,                 // a view-change with invalid certificates
  bad_new_view = 12,                    // a new-view that does not follow from its view-changes
  conflicting_pre_prepare_commit = 13,  // a primary's proposal and its commit of one (view, sequence) that differ
};
std::string_view name_of(EvidenceKind kind);

// `second` is absent for the kinds that `body` alone proves (10 to 12). `body` is the batch, view-change body or
// new-view body whose digest `first` signs (`second`, in hidden_prepared); for other kinds it is empty. `new_view` is
// set for a forged_request after view 0, and holds the signer's encoded new-view. It is needed because a new primary
// repeats prepared batches by digest without seeing them, and a Byzantine quorum may claim to have prepared anything.
struct Evidence {
  EvidenceKind kind;
  SignedStatement first;
  std::optional<SignedStatement> second;
  Bytes body;
  Bytes new_view = {};

  const Signatory& signer() const { return first.statement.signer; }
  ReplicaId accused() const { return ReplicaId(signer().id); }
  ViewNumber view() const { return first.statement.view; }
  SequenceNumber sequence() const { return first.statement.sequence; }
};

// Whether the view-change has the prepared certificate that its signer promised to carry when it signed `commit`.
bool keeps_promise(const ViewChange::Body& body, const Statement& commit);

// Returns the contradiction between two authentic statements, if it is of a listed kind. Their order does not matter:
// the result is normalised, so that one contradiction has one encoding. If one statement is a view-change,
// `view_change_body` is its body.
std::optional<Evidence> contradiction(const SignedStatement& a, const SignedStatement& b, ByteView view_change_body);

// Canonical file layout: "breakwater-evidence/1\n", kind u8, first, u8 has-second, second, body blob.
Bytes encode(const Evidence& evidence);
std::optional<Evidence> decode_evidence(ByteView bytes);
// Returns the key in the store: accused, the first four bytes of the configuration's digest, kind, view, sequence. One
// piece of each kind per slot is enough.
Bytes evidence_key(const Evidence& evidence);
EvidenceSummary summary_of(const Evidence& evidence);

// Verifies evidence from its signatures and contents alone. The error says why it convicts nobody. Only a member's
// statement convicts a member: clients are numbered like replicas, but sign with their own keys. `config` supplies the
// group's digest, members, checkpoint interval and log window.
std::expected<Conviction, std::string> verify(const Evidence& evidence, const SignatureChecker& checker,
                                              const Config& config);

}  // namespace breakwater::pbft
