#include "bench/live/status_sampler.hpp"

#include "admin/health/group_status.hpp"

namespace breakwater {

StatusSampler::StatusSampler(const ClusterDir& cluster)
    : replicas_(cluster.quorums().ids()), client_(cluster, asking_client(cluster)) {}

void StatusSampler::ask() {
  latest_.clear();
  const Bytes question = encode_frame(StatusQuery{false});
  for (const ReplicaId id : replicas_) client_.transport().send(id, question);
}

void StatusSampler::receive() {
  if (latest_.size() == replicas_.size()) return;
  constexpr auto kNoWait = std::chrono::milliseconds(0);
  if (ClientTransport::wait_any({&client_.transport()}, kNoWait).empty()) return;
  for (auto& [id, report] : poll_reports(client_, kNoWait)) latest_[id] = std::move(report);
}

}  // namespace breakwater
