#include "cli/lab/output/load_output.hpp"

#include "core/text/plural.hpp"

namespace breakwater::cli {

static void add_by_reason(Lines& text, std::string_view what, const std::map<std::string, std::uint64_t>& counts) {
  std::uint64_t all = 0;
  for (const auto& [reason, count] : counts) all += count;
  text.add("  {:<8} {}", what, all);
  for (const auto& [reason, count] : counts) text.add("    {} {}", reason, count);
}

CommandResult load_result(const LoadTotals& totals, double seconds, const std::string& cleanup) {
  const bench::Histogram& latency = totals.latency_us;
  const auto p50 = latency.percentile(0.5), p95 = latency.percentile(0.95), p99 = latency.percentile(0.99);
  const double rate = seconds > 0 ? static_cast<double>(totals.commands) / seconds : 0;
  Json json = {{"commands", totals.commands},
               {"accepted", totals.accepted},
               {"refused", totals.refused},
               {"unknown", totals.unknown},
               {"not_sent", totals.not_sent},
               {"seconds", seconds},
               {"throughput_per_s", rate},
               {"latency_us", {{"p50", p50}, {"p95", p95}, {"p99", p99}, {"max", latency.max()}}}};

  Lines text("{} in {:.1f} s: {:.1f} per second", plural(totals.commands, "command"), seconds, rate);
  text.add("  accepted {}", totals.accepted);
  add_by_reason(text, "refused", totals.refused);
  text.add("  unknown  {}", totals.unknown);
  if (!totals.not_sent.empty()) add_by_reason(text, "not sent", totals.not_sent);
  const auto ms = [](auto us) { return static_cast<double>(us) / 1000; };
  if (latency.count() > 0)
    text.add("  latency  p50 {:.1f} ms, p95 {:.1f} ms, p99 {:.1f} ms", ms(p50), ms(p95), ms(p99));

  if (!cleanup.empty()) {
    json["cleanup"] = cleanup;
    text.add("{}", cleanup);
  }

  std::vector<Gap> gaps;
  if (totals.unknown > 0)
    gaps.push_back({"unknown", plural(totals.unknown, "command") + " got no answer, and may have executed"});
  return {.json = json, .text = text, .gaps = gaps};
}

}  // namespace breakwater::cli
