#include "bench/report/result_json.hpp"

#include <fmt/format.h>

#include <cmath>

#include "core/text/plural.hpp"
#include "core/text/printable.hpp"

namespace breakwater::bench {

const Json& field_at(const Json& json, std::string_view path) {
  static const Json none;
  const Json* at = &json;
  for (std::size_t slash = 0; !path.empty(); path.remove_prefix(std::min(slash + 1, path.size()))) {
    slash = std::min(path.find('/'), path.size());
    const auto found = at->find(std::string(path.substr(0, slash)));
    if (found == at->end()) return none;
    at = &*found;
  }
  return *at;
}

double number_at(const Json& json, std::string_view path) {
  const Json& value = field_at(json, path);
  return value.is_number() ? value.get<double>() : 0;
}

std::string text_at(const Json& json, std::string_view path) {
  const Json& value = field_at(json, path);
  if (value.is_string()) return printable(value.get<std::string>());
  if (!value.is_array()) return value.is_number() || value.is_boolean() ? value.dump() : "";
  std::string list;
  for (const Json& item : value) list += (list.empty() ? "" : ", ") + text_at(item, "");
  return list;
}

std::string origin_of(const Json& result) {
  return fmt::format("breakwater {} (commit {}), {}", text_at(result, "version"), text_at(result, "commit"),
                     text_at(result, "date"));
}

std::string machine_of(const Json& result) {
  return fmt::format("{}, {}, {}", text_at(result, "machine/processor"),
                     plural(std::llround(number_at(result, "machine/cores")), "core"),
                     text_at(result, "machine/system"));
}

}  // namespace breakwater::bench
