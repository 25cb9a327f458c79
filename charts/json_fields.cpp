#include "charts/json_fields.hpp"

#include "core/text/printable.hpp"

namespace breakwater::charts {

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

}  // namespace breakwater::charts
