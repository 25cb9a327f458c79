#include "bench/live/case_cluster.hpp"

#include "app/admin/process/link_faults.hpp"
#include "app/admin/process/live_group.hpp"

namespace breakwater {

Harbor make_bench_harbor(const bench::Rung& rung, const BenchHarborNeeds& needs, const std::filesystem::path& dir) {
  InitArguments init;
  init.engine = name_of(rung.kind.protocol);
  init.replicas = rung.kind.replicas;
  init.desks = needs.desks;
  init.fault_injection = needs.fault_injection || rung.has_slow_links();
  Harbor harbor = make_harbor(dir, init);
  const bool is_pbft = rung.kind.protocol == bench::Protocol::pbft;
  BenchSettings& settings = harbor.config.bench;
  settings.insecure_unsigned_votes = is_pbft && !rung.kind.signed_votes;
  settings.insecure_unsigned_requests = is_pbft && !rung.kind.signed_requests;
  settings.signed_requests = !is_pbft && rung.kind.signed_requests;
  settings.in_memory = !rung.durable;
  // Only an operator may send the large commands (bench/workload.hpp).
  const std::size_t others = harbor.config.clients.size() - needs.attackers;
  for (auto& [id, client] : harbor.config.clients) {
    if (id.value < others) client.role = ClientRole::operator_role;
  }
  const auto saved = save_cluster_config(harbor.cluster_file(), harbor.config);
  if (!saved) throw UserError(saved.error().message);
  return harbor;
}

// Each way takes whole milliseconds.
void slow_down_links(const Harbor& harbor, const bench::Rung& rung) {
  if (!rung.has_slow_links()) return;
  const LinkFault fault{.delay_ms = rung.round_trip_ms / 2, .loss_ppm = rung.loss_ppm};
  if (!set_links(harbor, fault, std::chrono::seconds(10)).empty())
    throw ExperimentFailed("the replicas did not slow down their links in time");
}

}  // namespace breakwater
