// Marks the store of a founding member that has not yet made any promise. app/node/startup/bootstrap.hpp starts such a
// replica.
#pragma once

#include "store/store.hpp"

namespace breakwater {

enum class StartPhase : std::uint8_t {
  asks,    // the store is empty
  joined,  // the other replicas allowed it to join
  begun,   // it has started, and never asks again
};
std::expected<StartPhase, StoreError> start_phase_of(const Store& store);
// Claims an empty store.
std::expected<void, StoreError> mark_joined(Store& store);
std::expected<void, StoreError> mark_begun(Store& store);

}  // namespace breakwater
