#include "bench/floor.hpp"

namespace breakwater::bench {

namespace {

// - Pre-prepare: the primary signs, and the backups verify.
// - Prepares: each backup signs. A replica needs the prepares of quorum-1 backups; a backup counts its own.
// - Commits and checkpoints: each replica signs, and verifies until it has a quorum, counting its own vote.
// - Replies: each replica signs once, over all results of the slot.
SignatureCounts votes_per_slot(const Quorums& q, double checkpoint_interval) {
  const double n = q.n, others = q.quorum - 1.0;
  const SignatureCounts pre_prepare{1, n - 1};
  const SignatureCounts prepares{n - 1, others + (n - 1) * (others - 1)};
  const SignatureCounts commits{n, n * others};
  const SignatureCounts replies{n, 0};
  const SignatureCounts checkpoints{n / checkpoint_interval, n * others / checkpoint_interval};
  SignatureCounts sum;
  for (const SignatureCounts& part : {pre_prepare, prepares, commits, replies, checkpoints}) {
    sum.signs += part.signs;
    sum.verifies += part.verifies;
  }
  return sum;
}

}  // namespace

SignatureCounts signatures_per_slot(const Kind& kind, double requests, double checkpoint_interval) {
  SignatureCounts sum;
  if (kind.signed_votes) sum = votes_per_slot(kind.quorums(), checkpoint_interval);
  if (kind.signed_requests) {
    // Only the primary or leader verifies a request. Followers trust it, and backups have the request authenticator.
    sum.signs += requests;
    sum.verifies += requests;
  }
  return sum;
}

// PBFT: the client signs. The primary verifies, and signs the pre-prepare. Then a backup:
// 1. verifies the pre-prepare, signs a prepare and makes it durable;
// 2. verifies the prepares that it lacks, signs a commit and makes it durable;
// 3. verifies the commits that it lacks, and signs the reply.
// Raft: the leader and the follower make the entry durable at the same time.
CriticalPath critical_path_of(const Kind& kind) {
  const double others = kind.quorums().quorum - 1.0;
  CriticalPath path;
  if (kind.protocol == Protocol::raft) {
    if (kind.signed_requests) path.signatures = {1, 1};
    path.commits = 1;
    path.round_trips = 2;
    return path;
  }
  if (kind.signed_votes) path.signatures = {4, 1 + (others - 1) + others};
  if (kind.signed_requests) {
    path.signatures.signs += 1;
    path.signatures.verifies += 1;
  }
  path.commits = 2;
  path.round_trips = 2.5;
  return path;
}

Floor floor_of(const BenchCase& bench_case, double requests_per_slot, double checkpoint_interval, const UnitCosts& unit,
               std::uint32_t cores) {
  const SignatureCounts slot = signatures_per_slot(bench_case.kind, requests_per_slot, checkpoint_interval);
  const CriticalPath path = critical_path_of(bench_case.kind);
  Floor floor;
  floor.cpu_us_per_command = slot.cost_us(unit) / (requests_per_slot * bench_case.bundle);
  if (floor.cpu_us_per_command > 0) floor.throughput_per_s = cores * 1e6 / floor.cpu_us_per_command;
  floor.latency_us = path.signatures.cost_us(unit) + (bench_case.durable ? path.commits * unit.commit_us : 0) +
                     path.round_trips * 1000 * bench_case.round_trip_ms;
  return floor;
}

}  // namespace breakwater::bench
