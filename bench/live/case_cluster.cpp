#include "bench/live/case_cluster.hpp"

#include "app/admin/process/link_faults.hpp"
#include "app/admin/process/live_group.hpp"
#include "bench/workload.hpp"

namespace breakwater {

ClusterDir make_bench_cluster(const bench::BenchCase& bench_case, const BenchClusterNeeds& needs,
                              const std::filesystem::path& dir) {
  InitArguments init;
  init.engine = name_of(bench_case.kind.protocol);
  init.replicas = bench_case.kind.replicas;
  init.desks = needs.desks;
  init.fault_injection = needs.fault_injection || bench_case.has_slow_links() || bench_case.slow_primary_ms > 0;
  ClusterDir cluster = make_cluster(dir, init);
  const bool is_pbft = bench_case.kind.protocol == bench::Protocol::pbft;
  cluster.config.protocol.service.set(booking::kMaxSuites, 1'000'000'000);
  BenchSettings& settings = cluster.config.bench;
  settings.insecure_unsigned_votes = is_pbft && !bench_case.kind.signed_votes;
  settings.insecure_unsigned_requests = is_pbft && !bench_case.kind.signed_requests;
  settings.signed_requests = !is_pbft && bench_case.kind.signed_requests;
  settings.in_memory = !bench_case.durable;
  if (is_pbft && bench_case.term_ms)
    cluster.config.protocol.primary_term_ms = *bench_case.term_ms == 0 ? 24 * 3600 * 1000 : *bench_case.term_ms;
  // Only an operator may send the large commands (bench/workload.hpp).
  for (auto& [id, client] : cluster.config.clients) {
    if (!bench::Workload{bench_case.payload_bytes}.makes_bookings()) client.role = ClientRole::operator_role;
  }
  const auto saved = save_cluster_config(cluster.cluster_file(), cluster.config);
  if (!saved) throw UserError(saved.error().message);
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
