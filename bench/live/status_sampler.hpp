// Collects status reports from the replicas of a measured group while the load runs.
#pragma once

#include "sdk/client/cluster_client.hpp"

namespace breakwater {

// Never waits. One thread.
class StatusSampler {
 public:
  using Reports = std::map<ReplicaId, StatusReport>;

  // Asks as the first client whose key is here. Throws UserError.
  explicit StatusSampler(const ClusterDir& cluster);

  // Asks all replicas again. Returns the number of the question, starting at 0.
  std::size_t ask();
  // Reads the reports that have arrived. Each counts as an answer to the latest question.
  void receive();
  bool has_all(std::size_t question) const { return answers_.at(question).size() == replicas_.size(); }
  const Reports& reports(std::size_t question) const { return answers_.at(question); }
  const Reports& latest() const { return answers_.back(); }

 private:
  std::vector<ReplicaId> replicas_;
  ClusterClient client_;
  std::vector<Reports> answers_;
};

}  // namespace breakwater
