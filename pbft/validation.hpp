// The paper's validity predicates as pure functions: what makes a certificate, a view-change and a new-view valid,
// and what follows from a set of view-changes. OSDI '99, sections 4.2 to 4.4.
#pragma once

#include "core/reject_reason.hpp"
#include "pbft/config.hpp"
#include "pbft/messages.hpp"

namespace breakwater::pbft {

// Returns what is wrong with a proposed batch, whoever sent it, or nothing. The authenticator checks its signatures.
std::optional<RejectReason> fault_of_batch(const Batch& batch, const Config& config);

// A pre-prepare of the view's primary and quorum-1 matching prepares of distinct backups. Deviation: the paper's 2f
// prepares, generalised to n != 3f+1. The authenticator checks the signatures.
bool is_valid(const PreparedCertificate& certificate, const Config& config);

// A quorum of distinct commits for one (view, sequence, digest).
bool is_commit_certificate(const Certificate& certificate, const Config& config);

// A quorum of distinct checkpoint statements for one sequence that is a multiple of K.
bool is_stable_certificate(const Certificate& certificate, const Config& config);

// The view-change's low watermark is proved, and each prepared certificate is valid, of an earlier view, within the
// log window above it, at most one per sequence, ascending.
bool is_valid(const ViewChange& view_change, const Config& config);

// What the view-changes V determine (section 4.4): min-s, its certificate, and a digest per slot in (min-s, max-s].
struct NewViewPlan {
  SequenceNumber min_s;
  std::optional<Certificate> stable_checkpoint;  // absent when min_s is the base of the configuration
  std::vector<Digest> digests;                   // for min_s + 1 + index; kNullDigest for gaps

  SequenceNumber max_s() const { return min_s.plus(digests.size()); }
};
// The caller guarantees that each view-change is valid.
NewViewPlan plan_new_view(const std::vector<ViewChangePtr>& view_changes);

// The pre-prepare statements of the O set, in order, unsigned.
std::vector<Statement> pre_prepares_of(const NewViewPlan& plan, ViewNumber view, const Config& config);

// Valid if it is from the view's primary, V is a quorum of valid view-changes for that view, and O and min-s follow.
bool is_valid(const NewView& new_view, const Config& config);

// max-s: the last slot of the O set, or min-s if that is empty.
SequenceNumber max_s_of(const NewView& new_view);

// Whether the primary chose `proposal` itself in the view of `new_view`, rather than repeating it from the O set.
bool is_free_to_propose(const NewView& new_view, const Statement& proposal);

// Whether a correct replica could have signed the message's body. It ignores signatures, so an authenticator can call
// it before checking them. True for messages without a body to check.
bool is_sound(const Message& message, const Config& config);

}  // namespace breakwater::pbft
