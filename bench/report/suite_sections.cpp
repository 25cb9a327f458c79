// The sections about the cases of the suite.
#include <fmt/format.h>

#include <algorithm>

#include "bench/bench_case.hpp"
#include "bench/report/charts.hpp"
#include "bench/report/figure.hpp"
#include "bench/report/sections.hpp"

namespace breakwater::bench {

namespace {

// "durable b1 o256 16B"
std::string load_in(const std::string& name) { return name.substr(name.find(' ') + 1); }

// Returns the measured cases that have the product's load. If there are none, the first case takes the product's place.
std::vector<const Json*> suite_cases(const Json& result) {
  std::vector<const Json*> cases;
  for (const Json& c : field_at(result, "cases")) {
    if (number_at(c, "cpu_us_per_command") > 0 && !c.contains("leader_region")) cases.push_back(&c);
  }
  const auto load_of = [](const Json* c) { return load_in(text_at(*c, "name")); };
  std::string load = load_in(product().name());
  if (!cases.empty() && std::ranges::count(cases, load, load_of) == 0) load = load_of(cases.front());
  std::erase_if(cases, [&](const Json* c) { return load_of(c) != load; });
  return cases;
}

std::string case_remark(const Json& c) {
  if (const std::string reason = text_at(c, "invalid_reason"); !reason.empty())
    return (field_at(c, "throughput_per_s").is_null() ? "not measured: " : "invalid: ") + reason;
  return field_at(c, "insecure") == true ? "insecure" : "";
}

}  // namespace

ReportSection suite_section(const Json& result) {
  const std::vector<const Json*> cases = suite_cases(result);
  if (cases.size() < 2 || field_at(result, "headline").is_object()) return {};
  std::vector<Bar> bars;
  for (const Json* c : cases) {
    const double per_s = number_at(*c, "throughput_per_s"), limit = number_at(*c, "floor_throughput_per_s");
    const std::string css =
        fmt::format("c{:d}{}", text_at(*c, "engine") == "raft", case_remark(*c).empty() ? "" : " pale");
    bars.push_back({fmt::format("{}: {}/s", text_at(*c, "title"), whole(per_s)),
                    {{per_s, css, case_remark(*c)}},
                    limit > 0 ? std::optional(limit) : std::nullopt});
  }
  return {
      "The benchmark suite",
      fmt::format("Commands a second ({}). PBFT with four replicas and everything signed is the product. A pale bar "
                  "is insecure or invalid. The line across a bar is the limit that signatures set on all cores; it "
                  "is missing if nothing is signed, or if it is far off the chart.",
                  load_in(text_at(*cases.front(), "name"))),
      {bar_chart("Commands a second of each case", bars)}};
}

ReportSection processor_section(const Json& result) {
  std::vector<Series> parts;
  for (const char* part : {"verify", "sign", "hash", "store", "network", "client", "rest"})
    parts.push_back({part, fmt::format("c{}", parts.size())});
  std::vector<Bar> bars;
  for (const Json* c : suite_cases(result)) {
    const double total = number_at(*c, "cpu_us_per_command");
    const auto part_us = [&](const std::string& name) {
      return std::max(0.0, number_at(*c, "cpu_parts_us_per_command/" + name));
    };
    double sum = 0;  // the parts come from all windows together, and the total is their median
    for (const Series& part : parts) sum += part_us(part.name);
    bars.push_back({fmt::format("{}: {} µs", text_at(*c, "title"), figure(total)), {}});
    for (const auto& [name, css] : parts) {
      const double us = sum > 0 ? part_us(name) * total / sum : 0;
      bars.back().parts.push_back({us, css, fmt::format("{}: {} µs", name, figure(us))});
    }
  }
  if (bars.empty()) return {};
  const std::string heading = "Where a command’s processor time goes";
  return {heading,
          "Microseconds for all replicas and clients together. Signatures, digests and transactions are counted, and "
          "priced by the calibration. The network’s and the clients’ threads are timed. The rest is the codec, the "
          "engine, the booking service and the kernel. The parts are scaled to the total.",
          {bar_chart(heading, bars, parts)}};
}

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
