#include "booking/inventory.hpp"

#include <algorithm>

#include "booking/names.hpp"
#include "core/assert.hpp"

namespace breakwater::booking {

std::optional<std::uint32_t> Voyage::find_class(std::string_view name) const {
  const auto found = class_at_.find(name);
  return found == class_at_.end() ? std::nullopt : std::optional(found->second);
}

std::optional<SuiteIndex> Voyage::find_suite(std::string_view name) const {
  const SuiteIndex* const found = suite_at_.find(name);
  if (found == nullptr || suites_[*found].suite_class == Suite::kNoClass) return std::nullopt;
  return *found;
}

std::uint32_t Voyage::place_of(std::uint32_t position, std::string_view name) const {
  const std::optional<SuiteIndex> same = find_suite(name);
  if (same && suites_[*same].suite_class == position) return suites_[*same].place;
  const std::vector<SuiteIndex>& all = classes_[position].suites;
  const auto name_of = [this](SuiteIndex index) -> std::string_view { return suites_[index].name; };
  return static_cast<std::uint32_t>(std::ranges::lower_bound(all, name, NaturalLess{}, name_of) - all.begin());
}

bool Voyage::add_class(const std::string& name, const std::vector<std::string>& suites) {
  const std::uint32_t position = find_or_add_class(name);
  return classes_[position].suites.empty() && add_suites(position, suites);
}

bool Voyage::add_suites(std::uint32_t position, const std::vector<std::string>& suites) {
  std::vector<SuiteIndex> added, all;
  for (const std::string& name : suites) {
    added.push_back(find_or_add_suite(name));
    if (std::exchange(suites_[added.back()].suite_class, position) != Suite::kNoClass) return false;
  }
  SuiteClass& suite_class = classes_[position];
  const auto name_of = [this](SuiteIndex index) -> const std::string& { return suites_[index].name; };
  std::ranges::merge(suite_class.suites, added, std::back_inserter(all), NaturalLess{}, name_of, name_of);
  suite_class.suites = std::move(all);
  std::uint32_t place = 0;
  for (const SuiteIndex index : suite_class.suites) {
    suites_[index].place = place++;
    update_free_set(suites_[index]);
  }
  size_ += suites.size();
  return true;
}

std::uint32_t Voyage::find_or_add_class(const std::string& name) {
  const auto [place, is_new] = class_at_.emplace(name, static_cast<std::uint32_t>(classes_.size()));
  if (is_new) classes_.emplace_back().name = name;
  return place->second;
}

SuiteIndex Voyage::find_or_add_suite(const std::string& name) {
  const auto [index, is_new] = suite_at_.insert(name, static_cast<SuiteIndex>(suites_.size()));
  if (is_new) suites_.emplace_back().name = name;
  return *index;
}

void Voyage::occupy(SuiteIndex index, const BookingId& booking) {
  Suite& suite = suites_[index];
  BW_ASSERT(!suite.booking);
  suite.booking = booking;
  update_free_set(suite);
}

void Voyage::vacate(SuiteIndex index) {
  suites_[index].booking.reset();
  update_free_set(suites_[index]);
}

void Voyage::set_closed(SuiteIndex index, bool is_closed) {
  suites_[index].is_closed = is_closed;
  update_free_set(suites_[index]);
}

void Voyage::update_free_set(const Suite& suite) {
  if (suite.suite_class == Suite::kNoClass) return;
  FreeSuites& free = classes_[suite.suite_class].free;
  if (suite.booking || suite.is_closed) free.erase(suite.place);
  else free.insert(suite.place);
}

void Voyage::join_waitlist(std::uint32_t position, const Waiter& waiter) {
  std::vector<Waiter>& waitlist = classes_[position].waitlist;
  waitlist.insert(std::ranges::lower_bound(waitlist, waiter), waiter);
  ++waiting_;
}

void Voyage::leave_waitlist(std::uint32_t position, const Waiter& waiter) {
  std::vector<Waiter>& waitlist = classes_[position].waitlist;
  const auto place = std::ranges::lower_bound(waitlist, waiter);
  BW_ASSERT(place != waitlist.end() && *place == waiter);
  waitlist.erase(place);
  --waiting_;
}

void Voyage::drop_first_waiters(std::uint32_t position, std::size_t count) {
  std::vector<Waiter>& waitlist = classes_[position].waitlist;
  waitlist.erase(waitlist.begin(), waitlist.begin() + static_cast<std::ptrdiff_t>(count));
  waiting_ -= count;
}

std::optional<VoyageIndex> Inventory::find(std::string_view name) const {
  const auto found = voyage_at_.find(name);
  if (found == voyage_at_.end()) return std::nullopt;
  return found->second;
}

const Voyage* Inventory::find_voyage(std::string_view name) const {
  const std::optional<VoyageIndex> index = find(name);
  return index ? &voyages_[*index] : nullptr;
}

VoyageIndex Inventory::find_or_add(const std::string& name) {
  if (const std::optional<VoyageIndex> known = find(name)) return *known;
  if (unused_.empty()) {
    unused_.push_back(static_cast<VoyageIndex>(voyages_.size()));
    voyages_.emplace_back("", hash_key_);
  }
  const VoyageIndex index = unused_.back();
  unused_.pop_back();
  voyages_[index] = Voyage(name, hash_key_);
  latest_ = name;
  return voyage_at_[name] = index;
}

const Voyage* Inventory::latest() const {
  return voyage_at_.empty() ? nullptr : &voyages_[find(latest_).value_or(voyage_at_.rbegin()->second)];
}

void Inventory::close(const std::string& name) {
  closed_.insert(name);
  const std::optional<VoyageIndex> index = find(name);
  if (!index) return;
  voyage_at_.erase(name);
  voyages_[*index] = Voyage("", hash_key_);
  unused_.push_back(*index);
}

}  // namespace breakwater::booking
