#include "app/cli/output/bench_output.hpp"

#include <fmt/format.h>
#include <cmath>
#include <iostream>

#include "bench/report/figure.hpp"
#include "bench/steps.hpp"

namespace breakwater::cli {

namespace {

using bench::Calibration;
using bench::CaseResult;
using bench::figure;
using bench::Spread;

Json spread_json(const Spread& spread) {
  return {{"median", rounded(spread.median)}, {"low", rounded(spread.low)}, {"high", rounded(spread.high)}};
}

Json machine_json(const Calibration& c) {
  Json writers = Json::object();
  for (const auto& [count, us] : c.commit_us) writers[std::to_string(count)] = rounded(us);
  return {{"cores", c.cores},
          {"ed25519_verify_us", rounded(c.verify_us)},
          {"ed25519_sign_us", rounded(c.sign_us)},
          {"ed25519_verify_all_busy_us", rounded(c.verify_busy_us)},
          {"ed25519_sign_all_busy_us", rounded(c.sign_busy_us)},
          {"blake2b_us", rounded(c.hash_us)},
          {"blake2b_kib_us", rounded(c.hash_kib_us)},
          {"commit_us", rounded(c.commit_us.at(1))},
          {"commit_us_all_writing", rounded(c.commit_us.rbegin()->second)},
          {"commit_us_by_writers", std::move(writers)},
          {"commit_cpu_us", rounded(c.commit_cpu_us)}};
}

Json windows_json(const CaseResult& result) {
  Json windows = Json::array();
  for (const bench::CheckedWindow& w : result.windows) {
    windows.push_back({{"throughput_per_s", rounded(w.window.throughput_per_s())},
                       {"p50_us", w.window.latency_us.percentile(0.5)},
                       {"requests_per_slot", rounded(w.window.requests_per_slot())},
                       {"valid", !w.invalid},
                       {"invalid_reason", w.invalid ? Json(*w.invalid) : Json(nullptr)}});
  }
  return windows;
}

Json cpu_json(const bench::CpuParts& cpu) {
  return {{"verify", rounded(cpu.verify)}, {"sign", rounded(cpu.sign)},       {"hash", rounded(cpu.hash)},
          {"store", rounded(cpu.store)},   {"network", rounded(cpu.network)}, {"client", rounded(cpu.client)},
          {"rest", rounded(cpu.rest)}};
}

Json case_json(const CaseResult& r) {
  const bench::Kind& kind = r.bench_case.kind;
  const auto reason = r.invalid_reason();
  const auto share = r.share_of_floor();
  Json json = {{"name", r.name()},
               {"engine", bench::name_of(kind.protocol)},
               {"n", kind.replicas},
               {"f", kind.quorums().f},
               {"signed_requests", kind.signed_requests},
               {"signed_votes", kind.signed_votes},
               {"insecure", kind.is_insecure()},
               {"durable", r.bench_case.durable},
               {"bundle", r.bench_case.bundle},
               {"outstanding", r.open_loop_per_s > 0 ? Json(nullptr) : Json(r.bench_case.outstanding)},
               {"payload_bytes", r.bench_case.payload_bytes},
               {"round_trip_ms", r.bench_case.round_trip_ms},
               {"loss", static_cast<double>(r.bench_case.loss_ppm) / 1e6},
               {"open_loop_per_s", r.open_loop_per_s > 0 ? Json(r.open_loop_per_s) : Json(nullptr)},
               {"valid", !reason},
               {"invalid_reason", reason ? Json(*reason) : Json(nullptr)}};
  if (r.windows.empty()) {
    for (const char* figure : {"throughput_per_s", "latency_us", "cpu_us_per_command", "signature_floor_us_per_command",
                               "latency_floor_us"}) {
      json[figure] = nullptr;
    }
    return json;
  }
  json.update(
      {{"throughput_per_s", rounded(r.throughput_per_s.median)},
       {"throughput_spread_per_s", spread_json(r.throughput_per_s)},
       {"latency_us",
        {{"p50", rounded(r.p50_us.median)},
         {"p95", rounded(r.p95_us.median)},
         {"p99", rounded(r.p99_us.median)},
         {"max", rounded(r.max_us.high)}}},
       {"p50_spread_us", spread_json(r.p50_us)},
       {"cpu_us_per_command", rounded(r.cpu_us_per_command.median)},
       {"cpu_parts_us_per_command", cpu_json(r.cpu)},
       {"requests_per_slot", rounded(r.requests_per_slot.median)},
       {"verifications_per_request", rounded(r.verifications_per_request())},
       {"bytes_sent_per_command", rounded(r.bytes_per_command.median)},
       {"signature_floor_us_per_command", rounded(r.floor.cpu_us_per_command)},
       {"floor_throughput_per_s", r.floor.throughput_per_s ? rounded(*r.floor.throughput_per_s) : Json(nullptr)},
       {"share_of_floor", share ? rounded(*share) : Json(nullptr)},
       {"latency_floor_us", rounded(r.floor.latency_us)},
       {"machine_idle_share", rounded(r.idle_share)},
       {"machine_stolen_share", rounded(r.stolen_share)},
       {"machine_others_share", rounded(r.others_share)},
       {"valid_windows", r.valid_windows()},
       {"invalid_windows", r.windows.size() - r.valid_windows()},
       {"windows", windows_json(r)}});
  return json;
}

void print_machine(const Calibration& c) {
  std::cout << "This machine: " << c.cores << " cores. Ed25519 sign " << figure(c.sign_us) << " us alone, "
            << figure(c.sign_busy_us) << " with all cores busy; verify " << figure(c.verify_us) << ", "
            << figure(c.verify_busy_us) << ". BLAKE2b " << figure(c.hash_us) << " us and " << figure(c.hash_kib_us)
            << " a KiB.\nSynced transaction";
  for (const auto& [writers, us] : c.commit_us) {
    std::cout << (writers == 1 ? " " : ", ") << figure(us) << " us "
              << (writers == 1 ? std::string("alone") : fmt::format("with {} stores writing", writers));
  }
  std::cout << "; processor time per transaction " << figure(c.commit_cpu_us) << " us.\n\n";
}

constexpr int kNameWidth = 43;

void print_case(const CaseResult& r) {
  std::cout << fmt::format("{:<{}}", r.name(), kNameWidth);
  if (r.windows.empty()) {
    std::cout << "  not measured: " << *r.invalid_reason() << "\n";
    return;
  }
  const auto share = r.share_of_floor();
  const std::string spread =
      fmt::format("{}-{}", std::llround(r.throughput_per_s.low), std::llround(r.throughput_per_s.high));
  const std::string windows = fmt::format("{}/{}", r.valid_windows(), r.windows.size());
  std::cout << fmt::format("{:>8}{:>15}{:>8}{:>8}{:>8}{:>8}{:>8}{:>8}{:>8}{:>6}",
                           std::llround(r.throughput_per_s.median), spread, figure(r.p50_us.median / 1000),
                           figure(r.p99_us.median / 1000), figure(r.floor.latency_us / 1000),
                           figure(r.cpu_us_per_command.median), figure(r.floor.cpu_us_per_command),
                           share ? bench::percent(*share) : "-", figure(r.requests_per_slot.median), windows);
  if (r.bench_case.round_trip_ms > 0) std::cout << "  " << figure(r.p50_in_round_trips()) << " round trips";
  if (r.bench_case.kind.is_insecure()) std::cout << "  INSECURE";
  if (const auto reason = r.invalid_reason()) std::cout << "  INVALID: " << *reason;
  std::cout << "\n";
}

// Reports how much processor time other processes took. That loss affects every figure.
void print_disturbance(const std::vector<CaseResult>& results) {
  constexpr double kReportThreshold = 0.05;
  double max_share = 0;
  for (const CaseResult& result : results) max_share = std::max(max_share, result.others_share + result.stolen_share);
  if (max_share < kReportThreshold) return;
  std::cout << "\nOther processes, or other machines, took up to " << bench::percent(max_share)
            << " of this machine, so it can do better (--json shows the share per case).\n";
}

void print_steps(const std::vector<CaseResult>& results) {
  const std::vector<bench::Step> steps = bench::steps_of(results);
  if (steps.empty()) return;
  std::cout << "\nWhat each step costs                                      commands per second   throughput   CPU us  "
               "p50 ms\n";
  for (const bench::Step& step : steps) {
    const auto added = [](double value) { return (value < 0 ? "" : "+") + figure(value); };
    std::cout << fmt::format("{:<56}{:>9} -> {:>6}{:>11}{}{:>9}{:>8}  {}\n", step.what,
                             std::llround(step.from->throughput_per_s.median),
                             std::llround(step.to->throughput_per_s.median), "x ", figure(step.throughput_ratio()),
                             added(step.added_cpu_us()), added(step.added_p50_us() / 1000), step.to->name());
  }
}

}  // namespace

Json bench_json(const Calibration& calibration, const std::vector<CaseResult>& results) {
  Json cases = Json::array();
  for (const CaseResult& result : results) cases.push_back(case_json(result));
  return {{"machine", machine_json(calibration)}, {"cases", std::move(cases)}};
}

void print_bench(const Calibration& calibration, const std::vector<CaseResult>& results) {
  print_machine(calibration);
  std::cout << fmt::format("{:<{}}", "case", kNameWidth)
            << "   cmd/s       (spread)  p50 ms  p99 ms   floor  CPU us   floor   of it  batch windows\n";
  for (const CaseResult& result : results) print_case(result);
  print_steps(results);
  std::cout << R"(
b: commands in a request, o: commands outstanding. Values are medians of the valid windows.
CPU: per command, over all replicas and clients.
First floor: the round trips, synced transactions and signatures that run in sequence (ms).
Second floor: all signatures (us). of it: the share reached of the throughput that this floor allows on all cores.
batch: requests in a slot. INSECURE cases only show where the cost comes from.
)";
  print_disturbance(results);
}

}  // namespace breakwater::cli
