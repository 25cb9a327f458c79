// Marks a store whose replica has not yet made any promise from it. node/beginning.hpp starts such a replica.
#pragma once

#include "store/store.hpp"

namespace breakwater {

// How much history was imported into the store. All fields are zero if there was no import.
struct GivenHistory {
  SequenceNumber sequence;
  ViewNumber term;  // the term of the last slot, if the engine has terms
  auto operator<=>(const GivenHistory&) const = default;
};

struct NotBegun {
  GivenHistory given;
  bool has_joined = false;  // the other replicas allowed it to join
  auto operator<=>(const NotBegun&) const = default;
};

// Returns nothing once the replica has started work; the question does not come up again after that. An empty store
// also counts as not begun.
std::expected<std::optional<NotBegun>, StoreError> not_begun(const Store& store);
// Claims an empty store.
std::expected<void, StoreError> note_joined(Store& store);
std::expected<void, StoreError> note_begun(Store& store);

// Fills an empty store with a checkpoint, in transactions of a bounded size. A replica that starts from this store
// remembers none of its earlier promises. The identity is written last, so a store that a crash left incomplete is
// refused at the next opening.
std::expected<void, StoreError> fill_imported(Store& empty, const GivenHistory& given, std::vector<Record> records);

}  // namespace breakwater
