// The table of a result, which the terminal and the page both show. `result` is the document of `bench --json`.
#pragma once

#include <vector>

#include "bench/report/result_json.hpp"

namespace breakwater::bench {

using Cells = std::vector<std::string>;  // plain text; the first is a name, and the others are figures

inline const Cells kTableHead = {"group",  "bookings/s", "95 % interval", "p50 ms", "p99 ms", "floor ms",
                                 "signed", "verified",   "messages",      "bytes",  "syncs",  "CPU µs"};
// Returns the text that explains the columns and rows which this result has.
std::string table_legend(const Json& result);

// The part of the table for one point (one load). It holds pointers into the result.
struct TablePoint {
  std::string title;    // "For a few busy clients"
  std::string heading;  // the title, and what the names of its cases have in common
  std::vector<const Json*> cases = {}, costs = {};
  std::vector<Cells> rows = {};           // one for each case
  std::vector<std::string> remarks = {};  // remarks on single cases, and then one for each cost
};
std::vector<TablePoint> table_of(const Json& result);

// These format an entry of "costs": its factor ("÷ 2.06"), its figure ("throughput") and its interval ("1.90 to 2.23").
std::string factor_of(const Json& cost);
std::string figure_name_of(const Json& cost);
std::string interval_of(const Json& cost);

// Of a case with a fault: "longest pause: 85 ms after the fault, 70 ms before it". Empty for any other case.
std::string outage_of(const Json& c);

}  // namespace breakwater::bench
