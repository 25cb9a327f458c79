#include "lab/csv/name_table.hpp"

#include <fmt/format.h>

#include "lab/csv/cells.hpp"

namespace breakwater {

std::uint32_t NameTable::add(std::string_view name, std::size_t line) {
  if (const auto known = by_name_.find(name); known != by_name_.end()) return known->second;

  const auto index = static_cast<std::uint32_t>(names_.size());
  const auto [first, is_new] = by_folded_name_.emplace(folded(name), FirstUse{index, static_cast<std::uint32_t>(line)});
  if (!is_new) {
    throw file_.error_at(line, fmt::format("the {} '{}' differs from '{}' in line {} only by case, spaces or the form "
                                           "of an accent; write both alike, or give them different names",
                                           noun_, name, names_[first->second.index], first->second.line));
  }
  by_name_.emplace(names_.emplace_back(name), index);
  return index;
}

}  // namespace breakwater
