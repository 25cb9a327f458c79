// Reads a result in JSON, such as that of `bench --json`. It may come from a file that somebody has edited, so any
// field may be missing or have another type. None of these functions throws.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

namespace breakwater::charts {

using Json = nlohmann::ordered_json;

// `path` names nested fields, as in "latency_us/p50". Returns null if there is no such field.
const Json& field_at(const Json& json, std::string_view path);
// Zero if the field is not a number.
double number_at(const Json& json, std::string_view path);
// Returns a field as text: a number or Boolean as in JSON, a string without control characters, a list with commas.
std::string text_at(const Json& json, std::string_view path);

}  // namespace breakwater::charts
