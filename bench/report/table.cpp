#include "bench/report/table.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "bench/report/figure.hpp"

namespace breakwater::bench {

namespace {

bool is_about_latency(const Json& cost) { return field_at(cost, "figure") == "p50_us"; }

Cells row_of(const Json& c, const std::string& group) {
  const auto cell = [&](const char* path, std::string (*print)(double)) {
    return field_at(c, path).is_number() ? print(number_at(c, path)) : "-";
  };
  const double low = number_at(c, "throughput_interval_per_s/low");
  return {group,
          cell("throughput_per_s", whole),
          low > 0 ? interval_text(low, number_at(c, "throughput_interval_per_s/high"), whole) : "-",
          cell("latency_us/p50", ms),
          cell("latency_us/p99", ms),
          cell("latency_floor_us", ms),
          cell("per_booking/signatures", figure),
          cell("per_booking/verifications", figure),
          cell("per_booking/messages", figure),
          cell("per_booking/bytes", whole),
          cell("per_booking/syncs", figure),
          cell("busiest_replica_cpu_us", figure)};
}

std::vector<std::string> remarks_on(const Json& c) {
  std::vector<std::string> remarks;
  for (const std::string& text : {text_at(c, "outcome"), outage_of(c)}) {
    if (!text.empty()) remarks.push_back(text);
  }
  if (c.contains("place"))
    remarks.push_back(fmt::format("replicas in {}; clients in {}", text_at(c, "place"), text_at(c, "client_region")));
  if (field_at(c, "kept_up") == false) remarks.emplace_back("did not keep up");

  if (const std::string reason = text_at(c, "invalid_reason"); !reason.empty())
    remarks.push_back((field_at(c, "throughput_per_s").is_null() ? "not measured: " : "INVALID: ") + reason);
  else if (const double invalid = number_at(c, "invalid_windows"); invalid > 0)
    remarks.push_back(fmt::format("leaves out {} of {} windows as invalid", invalid, field_at(c, "windows").size()));
  return remarks;
}

}  // namespace

std::string table_legend(const Json& result) {
  const Json& cases = field_at(result, "cases");
  std::string text =
      "The last six columns are for one booking: what all replicas counted, and the processor time of the busiest "
      "one. ";
  text += text_at(result, "dir").empty() ? "The floor is the lowest latency that the protocol allows here."
                                         : "That time and the floor are known only for groups that bench starts.";
  if (!field_at(result, "costs").empty())
    text += " If the interval of a factor includes 1, this run could not tell that cost from noise.";
  if (std::any_of(cases.begin(), cases.end(), [](const Json& c) { return field_at(c, "insecure") == true; }))
    text += " A group that leaves out signatures which its engine needs is INSECURE, and only shows their cost.";
  return text;
}

std::vector<TablePoint> table_of(const Json& result) {
  std::vector<TablePoint> points;
  for (const Json& c : field_at(result, "cases")) {
    const std::string name = text_at(c, "name"), title = capitalized(text_at(c, "point"));
    const std::string group = name.substr(0, name.find(' '));
    const std::string conditions = name.substr(std::min(name.size(), group.size() + 1));
    const std::string heading = fmt::format("{} ({})", title, conditions);
    auto found = std::ranges::find(points, heading, &TablePoint::heading);
    if (found == points.end()) found = points.insert(found, {title, heading});

    TablePoint& point = *found;
    point.cases.push_back(&c);
    point.rows.push_back(row_of(c, group));
    for (const std::string& remark : remarks_on(c)) point.remarks.push_back(fmt::format("{}: {}", group, remark));
    for (const Json& cost : field_at(result, "costs")) {
      if (text_at(cost, "to") == name) point.costs.push_back(&cost);
    }
  }

  for (TablePoint& point : points) {
    for (const Json* cost : point.costs) {
      point.remarks.push_back(fmt::format("{} {} for {} ({})", figure_name_of(*cost), factor_of(*cost),
                                          text_at(*cost, "what"), interval_of(*cost)));
    }
  }
  return points;
}

std::string factor_of(const Json& cost) {
  return (is_about_latency(cost) ? "× " : "÷ ") + factor(number_at(cost, "ratio"));
}

std::string figure_name_of(const Json& cost) { return is_about_latency(cost) ? "latency" : "throughput"; }

std::string outage_of(const Json& c) {
  if (text_at(c, "fault").empty()) return "";
  return fmt::format("longest pause: {}{} ms after the fault, {} ms before it",
                     field_at(c, "outage_ended") == false ? "more than " : "", whole(number_at(c, "outage_ms")),
                     whole(number_at(c, "pause_before_ms")));
}

std::string interval_of(const Json& cost) {
  if (number_at(cost, "ratio_high") <= 0) return "no interval";
  return interval_text(number_at(cost, "ratio_low"), number_at(cost, "ratio_high"), factor);
}

}  // namespace breakwater::bench
