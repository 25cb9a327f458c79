// The table of all cases.
#include <fmt/format.h>

#include "bench/report/figure.hpp"
#include "bench/report/sections.hpp"

namespace breakwater::bench {

namespace {

std::string case_remark(const Json& c) {
  if (const std::string reason = text_at(c, "invalid_reason"); !reason.empty())
    return (field_at(c, "throughput_per_s").is_null() ? "not measured: " : "invalid: ") + reason;
  return field_at(c, "insecure") == true ? "insecure" : "";
}

}  // namespace

ReportSection case_section(const Json& result) {
  std::vector<Cells> rows;
  for (const Json& c : field_at(result, "cases")) {
    const auto cell = [&](const char* path, std::string (*print)(double)) {
      return field_at(c, path).is_number() ? print(number_at(c, path)) : "–";
    };
    rows.push_back(
        {text_at(c, "name") + "\n" + case_remark(c),
         fmt::format("{}\n{} to {}", cell("throughput_per_s", whole), cell("throughput_spread_per_s/low", whole),
                     cell("throughput_spread_per_s/high", whole)),
         cell("latency_us/p50", ms), cell("latency_us/p99", ms), cell("latency_floor_us", ms),
         cell("cpu_us_per_command", figure), cell("signature_floor_us_per_command", figure),
         cell("requests_per_slot", figure), cell("machine_others_share", percent),
         fmt::format("{}/{}", number_at(c, "valid_windows"), field_at(c, "windows").size())});
  }
  return {
      "All cases",
      fmt::format("In a name, “b” is the number of commands in a call, and “o” the number in flight. Clients sign "
                  "waiting calls together, unless the case is unbundled. Throughput and latency are {} of the valid "
                  "windows. A floor is the lowest cost that the protocol allows on this machine. An insecure case "
                  "omits signatures to show their cost, and survives no liar.",
                  field_at(result, "curve").empty() ? "medians" : "geometric means"),
      {},
      table({"case", "commands a second", "p50 ms", "p99 ms", "latency floor ms", "CPU µs", "CPU floor µs",
             "requests in a slot", "other programs", "valid windows"},
            rows)};
}

}  // namespace breakwater::bench
