// Counts how often a replica installs a transferred state.
#pragma once

#include "replica/replica_observer.hpp"

namespace breakwater::testing {

struct InstallCounter final : ReplicaObserver {
  void on_install(SequenceNumber) override { ++count; }
  int count = 0;
};

}  // namespace breakwater::testing
