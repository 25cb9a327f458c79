// What a replica knows about one sequence number.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "pbft/config.hpp"
#include "pbft/messages.hpp"

namespace breakwater::pbft {

// One slot of the log window. It keeps one vote per signer, from that signer's latest view. An old vote stays until it
// is replaced, because a contradiction may show later. collect() counts only the votes of one view and digest.
struct Slot {
  using Votes = std::map<ReplicaId, SignedStatement>;

  // NormalCase writes the proposal, the votes of peers and the decision. The Voter writes the own votes and the
  // prepared certificate, and the SlotLog writes `bodies`.

  // Of the current view.
  std::optional<SignedStatement> claimed;      // the primary's first proposal seen here, perhaps only in a prepare
  std::optional<SignedStatement> pre_prepare;  // the accepted proposal; equal to `claimed` if present
  BatchPtr batch;                              // the body of `pre_prepare`; null for a null request, or while missing
  std::shared_ptr<const Prepare> own_prepare;  // for `pre_prepare`, or null
  std::shared_ptr<const Commit> own_commit;    // for `prepared`, or null

  // Of any view.
  Votes prepares, commits;                      // including this replica's own
  std::optional<PreparedCertificate> prepared;  // from the highest view in which this replica has sent a commit
  BatchPtr prepared_batch;                      // its body; null only for a null request
  std::optional<Digest> decided;                // the decided digest; it never changes once it is set
  ViewNumber decided_in;                        // the view of the commits that decided the slot
  BatchPtr decided_batch;                       // the decided batch; null only for a null request
  // Every batch (body) in the journal, oldest first. Another replica may build a certificate from this replica's vote,
  // and need the batch long after its view ended. Of those that no field above refers to, kMaxBodiesPerSlot stay.
  std::vector<BatchPtr> bodies;

  bool proposes_null() const { return pre_prepare && pre_prepare->statement.digest == kNullDigest; }
  bool has_body() const { return pre_prepare && (batch != nullptr || proposes_null()); }
  // Returns the current view's proposal if its body is missing. The proposal may be known only from others' votes.
  const SignedStatement* without_body() const {
    const std::optional<SignedStatement>& known = pre_prepare ? pre_prepare : claimed;
    return known && !has_body() && known->statement.digest != kNullDigest ? &*known : nullptr;
  }
  bool prepared_in(ViewNumber view) const { return prepared && prepared->view() == view; }

  // Returns every body that the slot holds. Entries may be null or repeated.
  std::vector<BatchPtr> all_bodies() const {
    std::vector<BatchPtr> all = {batch, prepared_batch, decided_batch};
    all.insert(all.end(), bodies.begin(), bodies.end());
    return all;
  }
  BatchPtr find_body(const Digest& digest) const {
    for (const BatchPtr& body : {batch, prepared_batch, decided_batch}) {
      if (body != nullptr && body->digest == digest) return body;
    }
    const auto journalled = std::ranges::find(bodies, digest, [](const BatchPtr& body) { return body->digest; });
    return journalled == bodies.end() ? nullptr : *journalled;
  }
  bool refers_to(const Digest& digest) const {
    return (pre_prepare && pre_prepare->statement.digest == digest) || (prepared && prepared->digest() == digest) ||
           (decided && *decided == digest);
  }
  // Forgets what belongs to the view that is left; certificates, decisions and evidence stay.
  void forget_proposals() {
    pre_prepare.reset();
    claimed.reset();
    batch = nullptr;
    own_prepare = nullptr;
    own_commit = nullptr;
  }
};

// Stores `vote` in place of its signer's earlier vote.
void keep_vote(Slot::Votes& votes, const SignedStatement& vote);

// Returns a certificate of `signers` votes for the view and digest of `subject`, if there are that many.
std::optional<Certificate> collect(const Slot::Votes& votes, const Statement& subject, std::size_t signers);

// How many prepares make a slot prepared. The primary sends none, because its pre-prepare counts as its vote.
std::size_t prepares_needed(const Config& config);
bool may_prepare(ReplicaId replica, ViewNumber view, const Config& config);

// The predicate prepared(m, v, n) of OSDI '99, section 4.2: returns its proof if enough backups match the pre-prepare.
std::optional<PreparedCertificate> prepared_certificate(const Slot::Votes& prepares, const SignedStatement& pre_prepare,
                                                        const Config& config);

std::size_t commits_needed(const Config& config);
// Returns the certificate of the commits that match the view and digest of `subject`, if they are enough.
std::optional<Certificate> commit_certificate(const Slot::Votes& commits, Statement subject, const Config& config);
std::size_t checkpoints_needed(const Config& config);
// Whether `votes` already has a vote of this signer in this view.
bool has_voted(const Slot::Votes& votes, const StatementMessage& vote);

}  // namespace breakwater::pbft
