#include "cli/output/load_output.hpp"

#include <fmt/format.h>

#include <iostream>

#include "cli/output/output.hpp"
#include "core/text/plural.hpp"

namespace breakwater::cli {

namespace {

void print_by_reason(std::string_view what, const std::map<std::string, std::uint64_t>& counts) {
  std::uint64_t all = 0;
  for (const auto& [reason, count] : counts) all += count;
  std::cout << fmt::format("  {:<8} {}\n", what, all);
  for (const auto& [reason, count] : counts) std::cout << "    " << reason << " " << count << "\n";
}

}  // namespace

void print_load_summary(const LoadTotals& totals, double seconds, bool json, const std::string& cleanup) {
  const bench::Histogram& latency = totals.latency_us;
  const double rate = seconds > 0 ? static_cast<double>(totals.commands) / seconds : 0;
  if (json) {
    Json summary = {{"commands", totals.commands},
                    {"accepted", totals.accepted},
                    {"refused", totals.refused},
                    {"unknown", totals.unknown},
                    {"not_sent", totals.not_sent},
                    {"seconds", seconds},
                    {"throughput_per_s", rate},
                    {"latency_us",
                     {{"p50", latency.percentile(0.5)},
                      {"p95", latency.percentile(0.95)},
                      {"p99", latency.percentile(0.99)},
                      {"max", latency.max()}}}};
    if (!cleanup.empty()) summary["cleanup"] = cleanup;
    return print_json(summary);
  }
  std::cout << fmt::format("{} in {:.1f} s: {:.1f} per second\n  accepted {}\n", plural(totals.commands, "command"),
                           seconds, rate, totals.accepted);
  print_by_reason("refused", totals.refused);
  std::cout << "  unknown  " << totals.unknown << "\n";
  if (!totals.not_sent.empty()) print_by_reason("not sent", totals.not_sent);
  const auto ms = [&](double p) { return static_cast<double>(latency.percentile(p)) / 1000; };
  if (latency.count() > 0)
    std::cout << fmt::format("  latency  p50 {:.1f} ms, p95 {:.1f} ms, p99 {:.1f} ms\n", ms(0.5), ms(0.95), ms(0.99));
  if (!cleanup.empty()) std::cout << cleanup << "\n";
}

}  // namespace breakwater::cli
