// Reads the document that `bench --json` prints. It may come from a file that somebody has edited, so any field may be
// missing or have another type. None of these functions throws.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

namespace breakwater::bench {

using Json = nlohmann::ordered_json;

// `path` names nested fields, as in "latency_us/p50". Returns null if there is no such field.
const Json& field_at(const Json& json, std::string_view path);
// Zero if the field is not a number.
double number_at(const Json& json, std::string_view path);
// Returns a field as text: a number or Boolean as in JSON, a string without control characters, a list with commas.
std::string text_at(const Json& json, std::string_view path);

// "breakwater 3.0.0 (commit 1a2b3c4d), 2030-01-31T12:00:00Z", and "AMD EPYC 7B13, 2 cores, Linux 6.1".
std::string origin_of(const Json& result);
std::string machine_of(const Json& result);

}  // namespace breakwater::bench
