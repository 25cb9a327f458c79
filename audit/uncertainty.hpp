// Why an audit can say neither "safe" nor "violated". Code reads the kind and its facts; only people read the words.
#pragma once

#include <string>
#include <vector>

#include "core/ids.hpp"

namespace breakwater::audit {

struct Uncertainty {
  // Each kind's comment names the facts that it has. The other fields keep their defaults.
  enum class Kind : std::uint8_t {
    // The stores:
    unreadable_data,       // `detail` is a line of UnreadableData
    stores_elsewhere,      // no store was read, because they are on other hosts
    store_missing,         // of `replica`
    store_unreadable,      // of `replica`
    store_damaged,         // of `replica`
    vote_without_slot,     // `replica` voted on a slot that no store holds
    fetched_during_audit,  // `replica` installed a state while the audit read its store
    // The slots that can be checked:
    no_common_slot,        // until every replica has executed `awaited`
    unconfirmed_state,     // `replica` replaced one; it matters until every replica has executed more than `awaited`
    behind_recomputation,  // `slot` is not recomputed, but later ones are; until every replica has executed `awaited`
    no_certified_checkpoint,  // `slot` is not recomputed, in a group that signs
    no_equal_checkpoint,      // `slot` is not recomputed, in a group that does not sign
    // What they hold:
    non_member_differs,   // the store at `detail` differs in the unsigned `slot`
    reported_mismatch,    // `replica` found that its state after `slot` differed from a peer's
    states_differ,        // after the checkpoint `slot`; `detail` names two sources
    contradictory_state,  // of the checkpoint `slot`
    not_deterministic,    // two executions up to `slot` differ
    forged_request,       // a decided request has no valid signature
    too_many_convicted,
    too_many_known_liars,  // counting those that the caller knows of
  };

  Kind kind;
  ReplicaId replica = {};
  SequenceNumber slot = {}, awaited = {};
  std::string detail = {};

  bool operator==(const Uncertainty&) const = default;
};

// Returns one line for people, with the fix if there is one.
std::string describe(const Uncertainty& uncertainty);
std::vector<std::string> describe_each(const std::vector<Uncertainty>& uncertainties);

}  // namespace breakwater::audit
