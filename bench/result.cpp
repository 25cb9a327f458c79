#include "bench/result.hpp"

#include <algorithm>

#include "crypto/statement.hpp"

namespace breakwater::bench {

namespace {

// Counts the digests for one command, and the bytes hashed. They cover the request's body (at the client and each
// replica), the batch (at each replica), its two sealed records (in each store), the results and their tree, and
// `remembered` entries in the cache of verified or signed statements.
double hash_us_per_command(const BenchCase& bench_case, double bundle, double requests_per_slot, double remembered,
                           const Calibration& c) {
  constexpr double kResultBytes = 100, kNodeBytes = 64;
  const double header = 4 + 8 + (bench_case.kind.signed_requests ? Signature::kSize : 0) + 4;
  const double n = bench_case.kind.replicas;
  const double body = 4 + bundle * (4.0 + bench_case.payload_bytes);
  const double in_batch = header + body;
  const double per_request_digests = (n + 1) + n * 2 /* result and node */ + n * 3 / requests_per_slot;
  const double per_request_bytes = (n + 1) * body + n * 3 * in_batch + n * (bundle * kResultBytes + kNodeBytes);
  const double digests = per_request_digests / bundle + remembered;
  const double bytes = per_request_bytes / bundle + remembered * kSignedStatementBytes;
  return digests * c.hash_us + bytes / 1024 * c.hash_kib_us;
}

CpuParts parts_of(const BenchCase& bench_case, double bundle, const std::vector<const Window*>& windows,
                  const Calibration& c) {
  Window sum;
  for (const Window* w : windows) {
    sum.commands += w->commands;
    sum.replica_cpu_us += w->replica_cpu_us;
    sum.client_cpu_us += w->client_cpu_us;
    sum.replica_io_cpu_us += w->replica_io_cpu_us;
    sum.client_io_cpu_us += w->client_io_cpu_us;
    sum.signatures += w->signatures;
    sum.verifications += w->verifications;
    sum.transactions += w->transactions;
    sum.slots += w->slots;
    sum.requests += w->requests;
  }
  if (sum.commands == 0 || sum.requests == 0) return {};
  const double executed = static_cast<double>(sum.requests) * bundle;  // the reports lag behind what the clients count
  const double commands = static_cast<double>(sum.commands);
  const double verifications = static_cast<double>(sum.verifications) / executed;
  const double signatures = static_cast<double>(sum.signatures) / executed;
  const double client_sign = bench_case.kind.signed_requests ? c.sign_busy_us / bundle : 0;
  CpuParts parts;
  parts.verify = verifications * c.verify_busy_us;
  parts.sign = signatures * c.sign_busy_us + client_sign;
  parts.hash = hash_us_per_command(bench_case, bundle, sum.requests_per_slot(), verifications + signatures, c);
  parts.store = bench_case.durable ? static_cast<double>(sum.transactions) / executed * c.commit_cpu_us : 0;
  parts.network = (sum.replica_io_cpu_us + sum.client_io_cpu_us) / commands;
  parts.client = (sum.client_cpu_us - sum.client_io_cpu_us) / commands - client_sign;
  parts.rest = (sum.replica_cpu_us + sum.client_cpu_us) / commands - parts.sum();
  return parts;
}

}  // namespace

std::size_t Measurement::valid_windows() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(windows, [](const CheckedWindow& w) { return !w.invalid.has_value(); }));
}

std::uint64_t Measurement::hand_overs() const {
  std::uint64_t sum = 0;
  for (const CheckedWindow& w : windows) sum += w.window.hand_overs;
  return sum;
}

std::vector<const Window*> Measurement::counted_windows() const {
  const bool has_valid = valid_windows() > 0;
  std::vector<const Window*> counted;
  for (const CheckedWindow& w : windows) {
    if (!w.invalid || !has_valid) counted.push_back(&w.window);
  }
  return counted;
}

std::optional<std::string> Measurement::invalid_reason() const {
  if (failure) return failure;
  if (windows.empty()) return "no window was measured";
  if (2 * valid_windows() > windows.size()) return std::nullopt;
  std::map<std::string, int> reasons;
  for (const CheckedWindow& w : windows) {
    if (w.invalid) ++reasons[*w.invalid];
  }
  return std::ranges::max_element(reasons, {}, [](const auto& reason) { return reason.second; })->first;
}

std::optional<double> CaseResult::share_of_floor() const {
  if (!floor.throughput_per_s || *floor.throughput_per_s <= 0) return std::nullopt;
  return throughput_per_s.median / *floor.throughput_per_s;
}

double CaseResult::verifications_per_request() const {
  std::uint64_t verifications = 0, requests = 0;
  for (const CheckedWindow& w : windows) {
    verifications += w.window.verifications;
    requests += w.window.requests;
  }
  return requests == 0 ? 0 : static_cast<double>(verifications) / static_cast<double>(requests);
}

CaseResult summarize(Measurement measurement, const Calibration& calibration) {
  CaseResult result;
  static_cast<Measurement&>(result) = std::move(measurement);
  const BenchCase& bench_case = result.bench_case;
  const std::vector<const Window*> counted = result.counted_windows();
  if (counted.empty()) return result;
  const auto over = [&](auto figure) {
    std::vector<double> figures;
    figures.reserve(counted.size());
    for (const Window* w : counted) figures.push_back(static_cast<double>(figure(*w)));
    return spread_of(std::move(figures));
  };
  const auto percentile = [&](double p) { return over([p](const Window& w) { return w.latency_us.percentile(p); }); };
  result.throughput_per_s = over([](const Window& w) { return w.throughput_per_s(); });
  result.p50_us = percentile(0.5);
  result.p95_us = percentile(0.95);
  result.p99_us = percentile(0.99);
  result.max_us = over([](const Window& w) { return w.latency_us.max(); });
  result.cpu_us_per_command = over([](const Window& w) {
    return w.commands == 0 ? 0 : (w.replica_cpu_us + w.client_cpu_us) / static_cast<double>(w.commands);
  });
  result.requests_per_slot = over([](const Window& w) { return w.requests_per_slot(); });
  const auto quotient = [](std::uint64_t a, std::uint64_t b) {
    return b == 0 ? 0 : static_cast<double>(a) / static_cast<double>(b);
  };
  result.bytes_per_command = over([&](const Window& w) { return quotient(w.bytes_sent, w.commands); });
  const double bundle = std::max<double>(
      bench_case.bundle, over([&](const Window& w) { return quotient(w.commands, w.requests); }).median);
  result.commands_per_request = bundle;
  result.idle_share = over([](const Window& w) { return w.idle_share; }).median;
  result.stolen_share = over([](const Window& w) { return w.stolen_share; }).median;
  result.others_share = over([](const Window& w) { return w.others_share; }).median;
  if (result.requests_per_slot.median <= 0 || !result.has_own_group) return result;
  result.cpu = parts_of(bench_case, bundle, counted, calibration);
  result.floor = floor_of(bench_case, result.requests_per_slot.median, result.checkpoint_interval,
                          calibration.unit_costs(bench_case.kind.replicas), calibration.cores);
  const double calls_per_request = bundle / bench_case.bundle;  // floor_of() assumes one
  result.floor.cpu_us_per_command /= calls_per_request;
  if (result.floor.throughput_per_s) *result.floor.throughput_per_s *= calls_per_request;
  return result;
}

}  // namespace breakwater::bench
