#include "bench/replay/capacities.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>
#include <vector>

#include "booking/limits.hpp"
#include "breakwater/booking.hpp"
#include "core/text/whole_number.hpp"
#include "lab/csv/cells.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater {

namespace {

constexpr const char* kOtherClasses = "default";

// Splits at each comma but "\,", which is part of a name.
std::vector<std::string> capacity_items(std::string_view text) {
  std::vector<std::string> items(1);
  for (const char c : text) {
    if (c != ',') items.back() += c;
    else if (items.back().ends_with('\\')) items.back().back() = c;
    else items.emplace_back();
  }
  return items;
}

}  // namespace

Capacities::Capacities(std::string_view text) {
  for (const std::string& part : capacity_items(text)) {
    const std::string_view item = trimmed(part);
    if (item.empty()) continue;
    const std::size_t equals = item.rfind('=');
    const std::string_view digits = equals == std::string_view::npos ? "" : trimmed(item.substr(equals + 1));
    const std::uint64_t suites = whole_number(digits).value_or(0);
    if (equals == 0 || suites == 0 || suites > booking::kMaxSuitesPerClass) {
      throw UserError(
          fmt::format("--capacity: '{}' is not CLASS=N with N from 1 to {}{}", item, booking::kMaxSuitesPerClass,
                      equals == std::string_view::npos ? "; if a comma is part of a name, write it as '\\,'" : ""));
    }
    const std::string_view name = trimmed(item.substr(0, equals));
    if (!suites_.emplace(name, static_cast<std::uint32_t>(suites)).second)
      throw UserError(fmt::format("--capacity names '{}' twice; give it one number", name));
  }
}

void Capacities::expect_only(const std::deque<std::string>& classes) const {
  constexpr std::size_t kMaxShown = 20;
  for (const std::string& name : suites_ | std::views::keys) {
    if (name == kOtherClasses || std::ranges::contains(classes, name)) continue;
    const auto twin = std::ranges::find(classes, folded(name), folded);
    const std::string fix = twin != classes.end() ? fmt::format("write it as the file does: '{}'", *twin)
                            : classes.empty()     ? "leave it out"
                                                  : fmt::format("leave it out, or choose from {}, {}{}", kOtherClasses,
                                                                fmt::join(classes | std::views::take(kMaxShown), ", "),
                                                            classes.size() > kMaxShown ? ", ..." : "");
    throw UserError(fmt::format("--capacity: the file has no class '{}'; {}", name, fix));
  }
  for (const std::string& name : classes) {
    const std::string last_suite = fmt::format("{}-{}", name, of(name));
    if (last_suite.size() <= booking::kMaxNameBytes) continue;
    throw UserError(
        fmt::format("the class '{}' is too long: its suite {} has {} bytes, but the limit is {}; shorten it", name,
                    last_suite, last_suite.size(), booking::kMaxNameBytes));
  }
}

std::optional<std::uint32_t> Capacities::given(const std::string& suite_class) const {
  const auto found = suites_.find(suites_.contains(suite_class) ? suite_class : kOtherClasses);
  return found == suites_.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace breakwater
