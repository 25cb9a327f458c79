#include "bench/floor.hpp"

#include <algorithm>

namespace breakwater::bench {

namespace {

// Counts the replicas' signatures for one slot. A counter is a replica that counts votes: all, or only the leader.
// - The leader signs the proposal, which stands for its vote in the first phase, and the others verify it.
// - In each phase, each member signs, and each counter verifies until it has a quorum, with its own vote.
// - Each counter signs one reply, over all results of the slot.
// - A checkpoint costs as much as a phase.
SignatureCounts votes_per_slot(const GroupKind& kind, double checkpoint_interval) {
  const double n = kind.replicas, counters = kind.engine->broadcasts_votes ? n : 1;
  const double phases = kind.engine->vote_phases + 1 / checkpoint_interval;
  const double replaced = kind.engine->vote_phases > 0 ? 1 : 0;  // the leader's vote that the proposal replaces
  return {.signs = 1 + (phases * n - replaced) + counters,
          .verifies = (n - 1) + phases * counters * (kind.quorums().quorum - 1) - replaced * (counters - 1)};
}

}  // namespace

SignatureCounts signatures_per_slot(const GroupKind& kind, double requests, double checkpoint_interval) {
  SignatureCounts sum;
  if (kind.signed_votes) sum = votes_per_slot(kind, checkpoint_interval);
  if (kind.signed_requests) {
    // Only the primary or leader verifies a request. Followers trust it, and backups have the request authenticator.
    sum.signs += requests;
    sum.verifies += requests;
  }
  return sum;
}

// The client signs, and the leader verifies and signs its proposal. In each phase, a member signs its vote, makes it
// durable, and verifies the votes that it lacks. Then it signs the reply. The leader writes while the others do.
CriticalPath critical_path_of(const GroupKind& kind) {
  const double phases = kind.engine->vote_phases;
  const double hops = phases > 0 ? 3 + phases : 2;  // the request, the proposal and the votes if any, and the reply
  CriticalPath path{.signatures = {}, .commits = std::max(phases, 1.0), .round_trips = hops / 2};
  if (kind.signed_votes) path.signatures = {.signs = 2 + phases, .verifies = phases * (kind.quorums().quorum - 1)};
  if (kind.signed_requests) {
    path.signatures.signs += 1;
    path.signatures.verifies += 1;
  }
  return path;
}

Floor floor_of(const BenchCase& bench_case, Batching batching, double checkpoint_interval, const UnitCosts& unit,
               std::uint32_t cores) {
  const SignatureCounts slot = signatures_per_slot(bench_case.kind, batching.requests_per_slot, checkpoint_interval);
  const CriticalPath path = critical_path_of(bench_case.kind);
  Floor floor;
  floor.cpu_us_per_command = slot.cost_us(unit) / (batching.requests_per_slot * batching.commands_per_request);
  if (floor.cpu_us_per_command > 0) floor.throughput_per_s = cores * 1e6 / floor.cpu_us_per_command;
  floor.latency_us = path.signatures.cost_us(unit) + (bench_case.durable ? path.commits * unit.commit_us : 0) +
                     1000 * (path.round_trips * bench_case.round_trip_ms + bench_case.region_bound_ms());
  return floor;
}

}  // namespace breakwater::bench
