// Saves and reads the state with which a restored group began. Its first members keep it, so that an audit can replay.
#pragma once

#include "replica/reconfig/chain.hpp"
#include "store/store.hpp"

namespace breakwater::audit {

using Leaves = std::vector<std::pair<Bytes, Bytes>>;  // key and value

// Returns the root of the state that has these leaves, in any order.
Digest root_of(const Leaves& leaves);

// Returns records for Table::meta. Each has the key "first state " and a number, and holds some leaves as blobs.
std::vector<Record> first_state_records(const Leaves& leaves);

// Returns the leaves of `first`, in no order, or nothing unless the store has all of them. A group that was not
// restored began with no leaves.
std::optional<Leaves> first_leaves_in(const Store& store, const FirstState& first);

}  // namespace breakwater::audit
