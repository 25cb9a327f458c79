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
// is replaced, because a contradiction may show later. `matching` counts only the votes of one view and digest.
struct Slot {
  using Votes = std::map<ReplicaId, SignedStatement>;

  std::optional<SignedStatement> pre_prepare;  // accepted in the current view
  std::optional<SignedStatement> claimed;      // first proposal seen signed by the current view's primary
  // The number of the first status that followed this replica's proposal or prepare, and its commit.
  std::uint64_t status_after_prepare = UINT64_MAX, status_after_commit = UINT64_MAX;
  bool is_unchecked = false;  // some of its client signatures may be deferred
  bool is_untimely = false;   // its time was refused here: this replica does not vote for it
  BatchPtr batch;             // body of `pre_prepare`; null for a null request or while it is fetched
  Votes prepares;
  Votes commits;
  std::shared_ptr<const Prepare> own_prepare;   // sent in the current view
  std::shared_ptr<const Commit> own_commit;     // sent in the current view
  std::optional<PreparedCertificate> prepared;  // of the highest view; survives view changes
  BatchPtr prepared_batch;
  std::optional<Digest> decided;
  ViewNumber decided_in;  // the view of the commits
  BatchPtr decided_batch;
  // Every body in the journal, oldest first. Another replica may build a certificate from this replica's vote, and name
  // a body long after its view ended. At most kMaxBodiesPerSlot bodies stay that nothing in this slot refers to.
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
  // A held body with that digest, or null.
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
  void leave_view() {
    pre_prepare.reset();
    claimed.reset();
    is_untimely = is_unchecked = false;
    batch = nullptr;
    own_prepare = nullptr;
    own_commit = nullptr;
    status_after_prepare = status_after_commit = UINT64_MAX;
  }
};

// Replaces the signer's earlier vote.
void keep_vote(Slot::Votes& votes, const SignedStatement& vote);

// The votes of `votes` for (view, digest), as certificate entries.
std::vector<Certificate::Entry> matching(const Slot::Votes& votes, ViewNumber view, const Digest& digest);

// The primary's pre-prepare stands for its prepare.
std::size_t prepares_needed(const Config& config);
bool may_prepare(ReplicaId replica, ViewNumber view, const Config& config);

std::size_t commits_needed(const Config& config);
// Returns the certificate of the commits that match the view and digest of `subject`, if they are enough.
std::optional<Certificate> commit_certificate(const Slot::Votes& commits, Statement subject, const Config& config);
std::size_t checkpoints_needed(const Config& config);
// Each replica has one vote in a view.
bool has_voted(const Slot::Votes& votes, const StatementMessage& vote);
// Slots execute without gaps.
bool follows_in_order(SequenceNumber n, SequenceNumber last);

}  // namespace breakwater::pbft
