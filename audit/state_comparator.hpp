// Compares all state roots that an audit finds for the same slot, whether replayed, certified, stored or fetched.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "core/ids.hpp"
#include "crypto/hash/digest.hpp"

namespace breakwater::audit {

class StateComparator {
 public:
  // Notes one state root. `is_proof`: a difference proves a violation, because nothing is signed in that slot's
  // configuration, and the root comes from a member or from the reconfiguration that ends it.
  void note(SequenceNumber slot, const Digest& root, const std::string& where, bool is_proof) {
    if (is_proof) proofs_differ_ |= proofs_.try_emplace(slot, root).first->second != root;
    const auto& [first_root, first_store] = first_.try_emplace(slot, root, where).first->second;
    if (first_root == root || (differ_at_ && *differ_at_ <= slot)) return;
    differ_at_ = slot;
    differing_stores_ = first_store + " and " + where;
  }

  bool knows(SequenceNumber slot) const { return first_.contains(slot); }
  std::optional<SequenceNumber> differ_at() const { return differ_at_; }  // the first slot with two different roots
  const std::string& differing_stores() const { return differing_stores_; }
  bool proofs_differ() const { return proofs_differ_; }

 private:
  std::map<SequenceNumber, std::pair<Digest, std::string>> first_;  // by slot: the first root seen, and its source
  std::map<SequenceNumber, Digest> proofs_;
  std::optional<SequenceNumber> differ_at_;
  std::string differing_stores_;
  bool proofs_differ_ = false;
};

}  // namespace breakwater::audit
