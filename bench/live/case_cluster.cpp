#include "bench/live/case_cluster.hpp"

#include "app/admin/process/link_faults.hpp"
#include "app/admin/process/live_group.hpp"
#include "bench/workload.hpp"

namespace breakwater {

ClusterDir make_bench_cluster(const bench::BenchCase& bench_case, const BenchClusterNeeds& needs,
                              const std::filesystem::path& dir) {
  const bench::Kind& kind = bench_case.kind;
  InitArguments init;
  init.engine = kind.engine->name;
  init.replicas = kind.replicas;
  init.desks = needs.desks;
  init.fault_injection = needs.fault_injection || bench_case.has_slow_links() || bench_case.slow_primary_ms > 0;
  ClusterDir cluster = make_cluster(dir, init);
  cluster.config.protocol.service.set(booking::kMaxSuites, 1'000'000'000);
  BenchSettings& settings = cluster.config.bench;
  settings.insecure_unsigned_votes = kind.engine->signs && !kind.signed_votes;
  settings.insecure_unsigned_requests = kind.engine->signs && !kind.signed_requests;
  settings.signed_requests = !kind.engine->signs && kind.signed_requests;
  settings.in_memory = !bench_case.durable;
  if (kind.has_primary_terms() && bench_case.term_ms)
    cluster.config.protocol.primary_term_ms = *bench_case.term_ms == 0 ? 24 * 3600 * 1000 : *bench_case.term_ms;
  // Only an operator may send the large commands (bench/workload.hpp).
  for (auto& [id, client] : cluster.config.clients) {
    if (!bench::Workload{bench_case.payload_bytes}.makes_bookings()) client.role = ClientRole::operator_role;
  }
  or_throw(save_cluster_config(cluster.cluster_file(), cluster.config));
  return cluster;
}

// Each way takes whole milliseconds.
void slow_down_links(const ClusterDir& cluster, const bench::BenchCase& bench_case) {
  if (!bench_case.has_slow_links()) return;
  const LinkFault fault{.delay_ms = bench_case.round_trip_ms / 2, .loss_ppm = bench_case.loss_ppm};
  if (!set_links(cluster, fault, std::chrono::seconds(10)).empty())
    throw ExperimentFailed("the replicas did not slow down their links in time");
}

}  // namespace breakwater
