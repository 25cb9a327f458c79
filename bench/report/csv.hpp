// A benchmark's result as a table for other programs.
#pragma once

#include "bench/report/result_json.hpp"

namespace breakwater::bench {

// Takes the document of `bench --json`. Returns CSV with a header, quoted as in RFC 4180, and a row for each case.
// Every kind of run has the same columns. A cell is empty if its figure was not measured.
std::string result_csv(const Json& result);

}  // namespace breakwater::bench
