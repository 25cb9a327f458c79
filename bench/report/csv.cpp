// Writes a benchmark's result as CSV, with one row for each case.
#include "bench/report/report.hpp"

namespace breakwater::bench {

namespace {

// A column of the CSV file. `path` locates its value in the JSON of the result or case, and defaults to `name`.
struct CsvColumn {
  const char* name;
  const char* path = nullptr;
};
constexpr CsvColumn kRunColumns[] = {{"version"},
                                     {"commit"},
                                     {"date"},
                                     {"machine", "machine/host"},
                                     {"processor", "machine/processor"},
                                     {"cores", "machine/cores"},
                                     {"system", "machine/system"},
                                     {"dir"},
                                     {"headline_ratio", "headline/ratio"},
                                     {"headline_ratio_low", "headline/ratio_low"},
                                     {"headline_ratio_high", "headline/ratio_high"},
                                     {"headline_too_noisy", "headline/too_noisy"}};
constexpr CsvColumn kRowColumns[] = {{"name"},
                                     {"engine"},
                                     {"n"},
                                     {"f"},
                                     {"signed_requests"},
                                     {"signed_votes"},
                                     {"durable"},
                                     {"bundle"},
                                     {"bundling"},
                                     {"outstanding"},
                                     {"open_loop_per_s"},
                                     {"payload_bytes"},
                                     {"round_trip_ms"},
                                     {"loss"},
                                     {"leader_region"},
                                     {"client_region"},
                                     {"throughput_per_s"},
                                     {"throughput_low_per_s", "throughput_interval_per_s/low"},
                                     {"throughput_high_per_s", "throughput_interval_per_s/high"},
                                     {"kept_up"},
                                     {"p50_us", "latency_us/p50"},
                                     {"p95_us", "latency_us/p95"},
                                     {"p99_us", "latency_us/p99"},
                                     {"max_us", "latency_us/max"},
                                     {"lower_bound_us"},
                                     {"latency_floor_us"},
                                     {"cpu_us_per_command"},
                                     {"busiest_replica_cpu_us"},
                                     {"signatures", "per_booking/signatures"},
                                     {"verifications", "per_booking/verifications"},
                                     {"messages", "per_booking/messages"},
                                     {"bytes", "per_booking/bytes"},
                                     {"syncs", "per_booking/syncs"},
                                     {"fault"},
                                     {"outage_ms"},
                                     {"sold_twice"},
                                     {"convicted"},
                                     {"machine_others_share"},
                                     {"valid_windows"},
                                     {"valid"},
                                     {"invalid_reason"}};

std::string csv_cell(const Json& json, const CsvColumn& column) {
  std::string text = text_at(json, column.path != nullptr ? column.path : column.name);
  if (text.find_first_of(",\"") == std::string::npos) return text;
  std::string quoted = "\"";
  for (const char c : text) quoted.append(c == '"' ? 2 : 1, c);
  return quoted + '"';
}

}  // namespace

std::string result_csv(const Json& result) {
  std::string csv, run;
  for (const CsvColumn& column : kRunColumns) {
    csv += column.name + std::string(",");
    run += csv_cell(result, column) + ",";
  }
  for (const CsvColumn& column : kRowColumns) csv += column.name + std::string(",");
  csv.back() = '\n';
  for (const Json& row : field_at(result, "cases")) {
    csv += run;
    for (const CsvColumn& column : kRowColumns) csv += csv_cell(row, column) + ",";
    csv.back() = '\n';
  }
  return csv;
}

}  // namespace breakwater::bench
