#include "booking/inventory/voyage.hpp"

#include <algorithm>
#include <numeric>

#include "booking/names.hpp"
#include "core/assert.hpp"

namespace breakwater::booking {

std::optional<std::uint32_t> Voyage::find_class(std::string_view name) const {
  constexpr std::size_t kFewClasses = 8;  // up to this many, a linear search is faster
  for (std::uint32_t position = 0; position < std::min(classes_.size(), kFewClasses); ++position) {
    if (classes_[position].name == name) return position;
  }
  const auto found = class_at_.find(name);
  return found == class_at_.end() ? std::nullopt : std::optional(found->second);
}

std::string_view Voyage::suite_name(SuiteIndex index) const {
  const std::uint32_t begin = index == 0 ? 0 : suites_[index - 1].name_end;
  return std::string_view(names_).substr(begin, suites_[index].name_end - begin);
}

std::optional<SuiteIndex> Voyage::find_suite(std::string_view name) const {
  const std::uint32_t rank = rank_in(by_name_, name);
  if (rank == by_name_.size() || suite_name(by_name_[rank]) != name) return std::nullopt;
  return by_name_[rank];
}

std::uint32_t Voyage::rank_in(std::span<const std::uint16_t> list, std::string_view name) const {
  const auto name_at = [this](SuiteIndex index) { return suite_name(index); };
  return static_cast<std::uint32_t>(std::ranges::lower_bound(list, name, NaturalLess{}, name_at) - list.begin());
}

// An exponential search (Bentley and Yao, "An Almost Optimal Algorithm for Unbounded Searching", 1976).
std::uint32_t Voyage::rank_near(std::uint32_t position, std::string_view name, std::uint32_t guess) const {
  const std::span suites = classes_[position].suites;
  std::uint32_t low = 0, high = static_cast<std::uint32_t>(suites.size());  // the result is in [low, high]
  for (std::uint32_t at = std::min(guess, high - 1), stride = 1; low <= at && at < high; stride *= 2) {
    if (NaturalLess()(suite_name(suites[at]), name)) {
      low = at + 1;
      at += stride;
    } else {
      high = at;
      at -= std::min(at, stride);
    }
  }
  return low + rank_in(suites.subspan(low, high - low), name);
}

bool Voyage::add_suites(const std::string& class_name, const std::vector<std::string>& names) {
  const auto is_out_of_order = [](const std::string& a, const std::string& b) { return !NaturalLess()(a, b); };
  const auto is_known = [this](const std::string& name) { return find_suite(name).has_value(); };
  if (names.empty() || size() + names.size() > kMaxSuitesPerVoyage ||
      std::ranges::adjacent_find(names, is_out_of_order) != names.end() || std::ranges::any_of(names, is_known))
    return false;
  const auto [entry, is_new] = class_at_.emplace(class_name, static_cast<std::uint32_t>(classes_.size()));
  if (is_new) classes_.emplace_back().name = class_name;
  const SuiteIndex first_new = size();
  suites_.reserve(size() + names.size());
  for (const std::string& name : names) {
    names_ += name;
    suites_.push_back({.name_end = static_cast<std::uint32_t>(names_.size()),
                       .suite_class = static_cast<std::uint16_t>(entry->second)});
  }
  names_.shrink_to_fit();
  merge_into(by_name_, first_new);
  SuiteList& members = classes_[entry->second].suites;
  for (std::uint32_t rank = merge_into(members, first_new); rank < members.size(); ++rank) {
    suites_[members[rank]].rank = rank % (1u << 15);
    update_free_set(suites_[members[rank]]);
  }
  return true;
}

// Merges the suites from `first_new` on into the sorted `list`. Returns the first position that changes.
std::uint32_t Voyage::merge_into(SuiteList& list, SuiteIndex first_new) const {
  const std::uint32_t rank = rank_in(list, suite_name(first_new));
  const SuiteList later(list.begin() + rank, list.end());
  SuiteList added(size() - first_new);
  std::iota(added.begin(), added.end(), static_cast<std::uint16_t>(first_new));
  list.resize(list.size() + added.size());
  std::ranges::merge(later, added, list.begin() + rank,
                     [this](SuiteIndex a, SuiteIndex b) { return NaturalLess()(suite_name(a), suite_name(b)); });
  return rank;
}

void Voyage::occupy(SuiteIndex index, BookingRow booking) {
  Suite& suite = suites_[index];
  BW_ASSERT(!suite.is_taken());
  suite.booking = booking;
  update_free_set(suite);
}

void Voyage::vacate(SuiteIndex index) {
  suites_[index].booking = StateTable::kNoRow;
  update_free_set(suites_[index]);
}

void Voyage::set_closed(SuiteIndex index, bool is_closed) {
  suites_[index].is_closed = is_closed;
  update_free_set(suites_[index]);
}

void Voyage::update_free_set(const Suite& suite) {
  FreeSuites& free = classes_[suite.suite_class].free;
  if (suite.is_taken() || suite.is_closed) free.erase(suite.rank);
  else free.insert(suite.rank);
}

std::size_t Voyage::waiting_of(ClientId owner) const {
  const auto found = waiting_of_.find(owner);
  return found == waiting_of_.end() ? 0 : found->second;
}

bool Voyage::join_waitlist(std::uint32_t position, const Waiter& waiter) {
  if (!classes_[position].waitlist.insert(waiter)) return false;
  ++waiting_;
  ++waiting_of_[waiter.owner];
  return true;
}

Waiter Voyage::leave_waitlist(std::uint32_t position, std::uint64_t ticket) {
  const Waiter waiter = classes_[position].waitlist.extract(ticket);
  --waiting_;
  if (--waiting_of_[waiter.owner] == 0) waiting_of_.erase(waiter.owner);
  return waiter;
}

}  // namespace breakwater::booking
