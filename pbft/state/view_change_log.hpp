// The view-changes that a replica holds: one bounded record for each signer, itself included.
#pragma once

#include <map>
#include <vector>

#include "pbft/config.hpp"
#include "pbft/messages.hpp"

namespace breakwater::pbft {

class ViewChangeLog {
 public:
  struct Record {
    SignedStatement highest;  // the header with the highest view that the signer has asked for
    ViewChangePtr checked;    // the last view-change whose body was found valid, or null; never above `highest`
  };
  using Records = std::map<ReplicaId, Record>;

  explicit ViewChangeLog(const Config& config) : config_(config) {}

  void add_header(const SignedStatement& header);
  // Stores a whole view-change. The caller guarantees that its body is valid.
  void add(ViewChangePtr view_change);

  const Records& records() const { return records_; }
  // These three return null if there is none.
  const SignedStatement* highest_of(ReplicaId signer) const;
  const SignedStatement* header_for(ReplicaId signer, ViewNumber view) const;
  ViewChangePtr checked_for(ReplicaId signer, ViewNumber view) const;
  // The checked view-changes for `view`, in the order of their signers.
  std::vector<ViewChangePtr> all_checked_for(ViewNumber view) const;
  bool has_left(ReplicaId signer, ViewNumber view) const;

  // Returns the highest view above `current` that f+1 others ask for or exceed (OSDI '99, section 4.5.2). So one
  // replica can neither push the group to a far view, nor hold it in a low one.
  std::optional<ViewNumber> view_to_join(ViewNumber current) const;

 private:
  const Config& config_;
  Records records_;  // of members only
};

}  // namespace breakwater::pbft
