// Finds contradictions in what replicas signed about slots that were decided twice.
#pragma once

#include <memory>
#include <set>

#include "pbft/messages.hpp"
#include "sdk/audit/record_reader.hpp"
#include "sdk/audit/signatures.hpp"

namespace breakwater::audit {

// Collects the statements from stores that can prove who caused a conflict:
// - the commits in the certificates of the disputed slots;
// - each store's stable certificate;
// - each stored new-view, with its proposals for the disputed slots;
// - the view-changes in those new-views, with their stable checkpoints and their prepared certificates for those slots.
// Anybody may have written a store. So each statement is verified once, when it is read, and only valid statements are
// kept and compared. For each signer and subject, we keep only as many as a conviction needs. The work depends only on
// the size of the stores. One thread; the group must outlive it.
class ContradictionFinder {
 public:
  ContradictionFinder(const SignedGroup& group, std::set<SequenceNumber> disputed)
      : group_(group), disputed_(std::move(disputed)) {}

  void read(const Store& store, Findings& findings);

  // The number of distinct new-views that were read.
  std::uint64_t transcripts() const { return new_views_.size(); }
  // Returns each contradiction between two statements of one signer, and each new-view or view-change that convicts its
  // signer on its own. There is at most one per signer, kind, view and slot, in order. The caller must verify them.
  std::vector<pbft::Evidence> contradictions() const;

 private:
  // Only statements with the same Subject can contradict each other: (view, slot) for votes, the view for a view-change
  // or new-view, the slot for a checkpoint.
  struct Subject {
    Signatory signer;
    int group;
    ViewNumber view;
    SequenceNumber sequence;
    auto operator<=>(const Subject&) const = default;
  };
  bool verifies(const SignedStatement& statement);
  void add(const SignedStatement& statement);
  bool add_header(const pbft::StatementMessage& message, StatementKind kind);
  void add(const Certificate& certificate);
  void add(const pbft::ViewChangePtr& view_change);
  void add(const std::shared_ptr<const pbft::NewView>& new_view);
  std::vector<SignedStatement> commits_hidden_by(const pbft::ViewChange& view_change) const;
  bool begins_a_conflict(SequenceNumber n) const;

  const SignedGroup& group_;
  const std::set<SequenceNumber> disputed_;
  std::set<Digest> invalid_;  // statements with an invalid signature
  std::map<Subject, std::vector<SignedStatement>> statements_;
  std::map<Statement, Signature> first_commits_;  // from the certificates that begin a conflict
  std::map<Statement, pbft::ViewChangePtr> view_changes_;
  std::map<Statement, std::shared_ptr<const pbft::NewView>> new_views_;
};

}  // namespace breakwater::audit
