#include "node/events/migration.hpp"

#include <set>

#include "core/text/whole_number.hpp"

namespace breakwater::events {

namespace {

// Splits at the first `separator`. Without one, the second part is empty.
std::pair<std::string, std::string> split_at(const std::string& text, std::string_view separator) {
  const std::size_t at = text.find(separator);
  return {text.substr(0, at), at == std::string::npos ? "" : text.substr(at + separator.size())};
}

}  // namespace

bool is_later_field(std::string_view type, std::string_view name) {
  static const std::set<std::string_view> kOfAnyType = {"liars", "lies",   "closed",  "subjects", "lie_rule",
                                                        "rule",  "effect", "outcome", "reason"};
  return kOfAnyType.contains(name) ||
         (type == "audited" && (name == "voyages" || name == "suites" || name == "buyers"));
}

void migrate(Event& event) {
  auto& fields = event.fields;
  if (!fields.contains("rule")) return;

  const auto [effect, rule] = split_at(event.text(event.type == "lost" ? "why" : "fault"), " by rule ");
  fields["rule"] = whole_number(rule).value_or(0);
  if (fields.contains("effect")) fields["effect"] = effect;
  if (fields.contains("lie_rule"))
    fields["lie_rule"] = whole_number(split_at(event.text("lie"), "rule ").second).value_or(0);
  if (fields.contains("answer")) std::tie(fields["outcome"], fields["reason"]) = split_at(event.text("answer"), ": ");
}

}  // namespace breakwater::events
