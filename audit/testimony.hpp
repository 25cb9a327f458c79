// What replicas signed about slots that were decided twice, and the contradictions in it.
#pragma once

#include <memory>
#include <set>

#include "audit/records.hpp"
#include "audit/signatures.hpp"
#include "pbft/messages.hpp"

namespace breakwater::audit {

// Collects from stores the statements that can convict somebody of a conflict: the commits of the disputed slots'
// certificates; each store's stable certificate;
// and from each kept new-view itself, its view-changes with the prepared certificates for those slots and
// their stable checkpoints, and its own proposals for them. Anybody may have written a store: so each statement is
// verified once, when it is read, and only those that hold are kept and compared; of one signer, on one matter, no more
// than it takes to convict. The work grows with the size of the stores, and with nothing else. One thread; the group
// must outlive it.
class Testimony {
 public:
  Testimony(const SignedGroup& group, std::set<SequenceNumber> disputed)
      : group_(group), disputed_(std::move(disputed)) {}

  void read(const Store& store, Findings& findings);

  // New-views read, each once.
  std::uint64_t transcripts() const { return new_views_.size(); }
  // Each contradiction between two statements of one signer, and each new-view or view-change that convicts itself.
  // At most one of a kind, view and slot per signer, in order. Unjudged.
  std::vector<pbft::Evidence> contradictions() const;

 private:
  // Only statements of one place can contradict each other: (view, slot) for votes, the view for a view-change or
  // new-view, the slot for a checkpoint.
  struct Place {
    Signatory signer;
    int group;
    ViewNumber view;
    SequenceNumber sequence;
    auto operator<=>(const Place&) const = default;
  };
  bool holds(const SignedStatement& statement);
  void add(const SignedStatement& statement);
  bool add_header(const pbft::StatementMessage& message, StatementKind kind);
  void add(const Certificate& certificate);
  void add(const pbft::ViewChangePtr& view_change);
  void add(const std::shared_ptr<const pbft::NewView>& new_view);
  std::vector<SignedStatement> commits_hidden_by(const pbft::ViewChange& view_change) const;
  bool begins_a_conflict(SequenceNumber n) const;

  const SignedGroup& group_;
  const std::set<SequenceNumber> disputed_;
  std::set<Digest> false_;  // statements whose signature does not hold
  std::map<Place, std::vector<SignedStatement>> said_;
  std::map<Statement, Signature> first_commits_;  // of the certificates with which a conflict begins
  std::map<Statement, pbft::ViewChangePtr> view_changes_;
  std::map<Statement, std::shared_ptr<const pbft::NewView>> new_views_;
};

}  // namespace breakwater::audit
