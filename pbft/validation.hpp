// The paper's validity predicates as pure functions: what makes a certificate, a view-change and a new-view valid,
// and what follows from a set of view-changes. OSDI '99, sections 4.2 to 4.4.
#pragma once

#include "core/reject_reason.hpp"
#include "pbft/config.hpp"
#include "pbft/messages.hpp"

namespace breakwater::pbft {

// Returns what is wrong with a proposed batch, whoever sent it, or nothing. The authenticator checks its signatures.
std::optional<RejectReason> fault_of_batch(const Batch& batch, const Config& config);

// Whether it has a pre-prepare of the view's primary and quorum-1 matching prepares of distinct backups. Deviation: the
// paper's 2f prepares, generalised to n != 3f+1. The authenticator checks the signatures.
bool is_valid(const PreparedCertificate& certificate, const Config& config);

// Whether the certificate has a quorum of distinct commits for one (view, sequence, digest).
bool is_commit_certificate(const Certificate& certificate, const Config& config);

// Whether it has a quorum of distinct checkpoint votes for one slot that is a multiple of the checkpoint interval.
bool is_stable_certificate(const Certificate& certificate, const Config& config);

// Whether the view-change proves its low watermark, and each prepared certificate is valid, of an earlier view, and
// within the log window above that watermark. The certificates must ascend by slot, at most one for each.
bool is_valid(const ViewChange& view_change, const Config& config);

// What the view-changes V determine (section 4.4): min-s, its certificate, and a digest per slot in (min-s, max-s].
struct NewViewPlan {
  SequenceNumber min_s;
  std::optional<Certificate> stable_checkpoint;  // absent when min_s is the base of the configuration
  std::vector<Digest> digests;                   // digests[i] is for slot min_s + 1 + i; kNullDigest for gaps

  SequenceNumber max_s() const { return min_s.plus(digests.size()); }
};
// Computes the plan of a new view. The caller guarantees that each view-change is valid.
NewViewPlan plan_new_view(const std::vector<ViewChangePtr>& view_changes);

// Returns the O set: the pre-prepares that the new-view repeats from earlier views, in order, unsigned.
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
