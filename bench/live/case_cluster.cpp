#include "bench/live/case_cluster.hpp"

#include <linux/magic.h>
#include <sys/vfs.h>

#include <cmath>

#include "admin/process/live_group.hpp"
#include "bench/workload.hpp"

namespace breakwater {

ClusterDir make_bench_cluster(const bench::BenchCase& bench_case, const BenchClusterNeeds& needs,
                              const std::filesystem::path& dir) {
  const bench::GroupKind& kind = bench_case.kind;
  InitArguments init;
  init.engine = kind.engine->name;
  init.replicas = kind.replicas;
  init.desks = needs.desks;
  init.fault_injection =
      needs.fault_injection || bench_case.has_slow_links() || bench_case.placement || bench_case.fault;
  ClusterDir cluster = make_cluster(dir, init);
  cluster.config.protocol.service.set(booking::kMaxSuites, 1'000'000'000);
  // Allow a large clock skew: after a suspension, a queued message looks as if its sender's clock were behind.
  if (needs.groups_in_turn > 1) cluster.config.protocol.max_clock_skew_ms = 3600 * 1000;
  BenchSettings& settings = cluster.config.bench;
  settings.insecure_unsigned_votes = kind.engine->signs && !kind.signed_votes;
  settings.insecure_unsigned_requests = kind.engine->signs && !kind.signed_requests;
  settings.signed_requests = !kind.engine->signs && kind.signed_requests;
  settings.in_memory = !bench_case.durable;
  cluster.config.record_switches_in_id();  // the stores are still blank, so they know no id yet
  // A primary's tenure also runs while its group is suspended, so multiply it by the number of groups that take turns.
  std::uint32_t& term_ms = cluster.config.protocol.primary_term_ms;
  if (kind.has_primary_terms() && (bench_case.term_ms == 0u || bench_case.placement)) term_ms = 24 * 3600 * 1000;
  else if (kind.has_primary_terms())
    term_ms =
        bench_case.term_ms.value_or(term_ms) * static_cast<std::uint32_t>(bench_case.fault ? 1 : needs.groups_in_turn);
  // Only an operator may send the large commands (bench/workload.hpp).
  for (auto& [id, client] : cluster.config.clients) {
    if (!bench::Workload{bench_case.payload_bytes}.makes_bookings()) client.role = ClientRole::operator_role;
  }
  or_throw(save_cluster_config(cluster.cluster_file(), cluster.config));
  return cluster;
}

bench::BenchCase case_of_group(const ClusterConfig& config) {
  const EngineDescriptor& engine = config.descriptor();
  const BenchSettings& settings = config.bench;
  return {.kind = {.engine = &engine,
                   .replicas = config.quorums().n,
                   .signed_votes = engine.signs && !settings.insecure_unsigned_votes,
                   .signed_requests = engine.signs ? !settings.insecure_unsigned_requests : settings.signed_requests},
          .durable = !settings.in_memory};
}

bool is_on_a_disk(const std::filesystem::path& dir) {
  struct statfs where{};
  return ::statfs(dir.c_str(), &where) == 0 && where.f_type != TMPFS_MAGIC && where.f_type != RAMFS_MAGIC;
}

std::vector<ReplicaId> leader_first(const ClusterDir& cluster) {
  std::optional<StatusReport> leader;
  const auto has_leader = [&] {
    for (const auto& [id, report] : ask_group(cluster, std::chrono::seconds(2), false).reports) {
      if (is_leading(report.role) && (!leader || report.view > leader->view)) leader = report;
    }
    return leader.has_value();
  };
  wait_for(has_leader, 3 * kInjectionTimeout, "a leader");

  std::vector<ReplicaId> ids = cluster.quorums().ids();
  std::ranges::rotate(ids, std::ranges::find(ids, leader->replica));
  return ids;
}

std::map<ReplicaId, SetLinkFaults> region_links(const std::vector<ReplicaId>& ids, const bench::Delays& delays,
                                                LinkFault common) {
  const auto delayed = [&](double ms) {
    return LinkFault{static_cast<std::uint32_t>(std::ceil(ms)), common.jitter_ms, common.loss_ppm, common.kbit_per_s};
  };
  std::map<ReplicaId, SetLinkFaults> requests;
  for (std::size_t from = 0; from < ids.size(); ++from) {
    requests[ids[from]].clients = delayed(delays.client[from]);
    for (std::size_t to = 0; to < ids.size(); ++to) {
      if (to != from) requests[ids[from]].links[ids[to]] = delayed(delays.between[from][to]);
    }
  }
  return requests;
}

// Links delay by whole milliseconds in each direction, so an odd round trip is rounded down.
void slow_down_links(const ClusterDir& cluster, const bench::BenchCase& bench_case) {
  std::set<ReplicaId> unconfirmed;
  if (bench_case.placement) {
    unconfirmed = send_link_faults(cluster, region_links(leader_first(cluster), bench_case.delays), kInjectionTimeout);
  } else if (bench_case.has_slow_links()) {
    const LinkFault fault{.delay_ms = bench_case.round_trip_ms / 2, .loss_ppm = bench_case.loss_ppm};
    unconfirmed = set_links(cluster, fault, kInjectionTimeout);
  }
  if (!unconfirmed.empty()) throw ExperimentFailed("a replica did not confirm the delays of its links in time");
}

}  // namespace breakwater
