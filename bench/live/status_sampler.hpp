// Collects status reports from the replicas of a measured group while the load runs.
#pragma once

#include "sdk/client/cluster_client.hpp"

namespace breakwater {

// None of its functions blocks. Use it from one thread.
class StatusSampler {
 public:
  using Reports = std::map<ReplicaId, StatusReport>;

  // Connects as the first client whose key is on this machine. Throws UserError.
  explicit StatusSampler(const ClusterDir& cluster);

  // Asks all replicas again, and forgets their earlier reports.
  void ask();
  // Reads the reports that have arrived. Each counts as an answer to the latest question.
  void receive();
  const Reports& latest() const { return latest_; }

 private:
  std::vector<ReplicaId> replicas_;
  ClusterClient client_;
  Reports latest_;
};

}  // namespace breakwater
