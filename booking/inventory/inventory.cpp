// Implements Inventory, whose table has the records below. In a key, a voyage and a suite are their numbers, together
// as a big-endian u64. A name is encoded as in booking/fields.hpp.
//
//   "a" voyage suite   suites that were added together, from this one on: the names of the voyage, the class, and them
//   "v" name           empty: this voyage is closed
//   "x" voyage suite   empty: this suite is closed
#include "booking/inventory/inventory.hpp"

#include <algorithm>
#include <utility>

#include "booking/fields.hpp"
#include "booking/names.hpp"
#include "core/assert.hpp"
#include "core/bytes.hpp"

namespace breakwater::booking {

namespace {

std::string key_of(char kind, const Leg& leg) {
  return kind + std::string(as_text(Writer().ordered_u64(std::uint64_t{leg.voyage} << 32 | leg.suite).bytes()));
}

}  // namespace

std::vector<std::string> Inventory::voyage_names(const Legs& legs) const {
  std::vector<std::string> names;
  names.reserve(legs.size());
  for (const Leg& leg : legs) names.push_back(voyage(leg.voyage).name());
  return names;
}

std::optional<VoyageIndex> Inventory::find(std::string_view name) const {
  for (std::size_t at = first_bucket(name); by_hash_[at] != kNoVoyage; at = next_bucket(at)) {
    if (has(by_hash_[at]) && voyage(by_hash_[at]).name() == name) return by_hash_[at];
  }
  return std::nullopt;
}

// Adds a voyage, and rebuilds the hash table if over a quarter is filled. Only a rebuild drops closed voyages' entries.
void Inventory::add_to_hash_table(const std::string& name, VoyageIndex index) {
  const auto insert = [this](const std::string& key, VoyageIndex value) {
    std::size_t at = first_bucket(key);
    while (by_hash_[at] != kNoVoyage) at = next_bucket(at);
    by_hash_[at] = value;
  };
  if (4 * ++hashed_ <= by_hash_.size()) return insert(name, index);
  hashed_ = voyage_at_.size();
  by_hash_.assign(std::bit_ceil(16 * hashed_), kNoVoyage);
  for (const auto& [other, at] : voyage_at_) insert(other, at);
}

const Voyage* Inventory::find_voyage(std::string_view name) const {
  const std::optional<VoyageIndex> index = find(name);
  return index ? &voyage(*index) : nullptr;
}

const Voyage* Inventory::latest() const {
  return voyage_at_.empty() ? nullptr : &voyage(find(latest_).value_or(voyage_at_.rbegin()->second));
}

void Inventory::add_suites(const std::string& name, const std::string& suite_class,
                           const std::vector<std::string>& names) {
  const VoyageIndex index =
      find(name).value_or(unused_.empty() ? static_cast<VoyageIndex>(voyages_.size()) : *unused_.begin());
  const SuiteIndex first = has(index) ? voyage(index).size() : 0;
  const bool is_added = insert_suites(index, name, suite_class, names);
  BW_ASSERT(is_added);
  Writer out;
  put_name(out, name);
  put_name(out, suite_class);
  for (const std::string& suite : names) put_name(out, suite);
  table_.put(key_of('a', {index, first}), out.bytes());
}

bool Inventory::insert_suites(VoyageIndex index, const std::string& name, const std::string& suite_class,
                              const std::vector<std::string>& names) {
  if (index >= kMaxOpenVoyages) return false;
  const auto [entry, is_new] = voyage_at_.try_emplace(name, index);
  if (entry->second != index) return false;
  if (is_new) add_to_hash_table(name, index);
  for (; voyages_.size() <= index; voyages_.emplace_back()) unused_.insert(static_cast<VoyageIndex>(voyages_.size()));
  if (unused_.erase(index) > 0) voyages_[index].emplace(latest_ = name);
  suites_ += names.size();
  return voyage(index).name() == name && voyage(index).add_suites(suite_class, names);
}

void Inventory::set_closed(const Leg& leg, bool is_closed) {
  voyage(leg.voyage).set_closed(leg.suite, is_closed);
  if (is_closed) table_.put(key_of('x', leg), {});
  else table_.erase(key_of('x', leg));
}

void Inventory::close(VoyageIndex index) {
  const std::optional<Voyage> closing = std::exchange(voyages_[index], std::nullopt);
  for (SuiteIndex suite = 0; suite < closing->size(); ++suite) {
    table_.erase(key_of('a', {index, suite}));
    if (closing->suite(suite).is_closed) table_.erase(key_of('x', {index, suite}));
  }
  table_.put('v' + closing->name(), {});
  closed_.insert(closing->name());
  unused_.insert(index);
  voyage_at_.erase(closing->name());
  suites_ -= closing->size();
}

// Read in key order, the suites come in the order in which they were added, and before any record that closes one.
bool Inventory::finish_loading() {
  if (!table_.finish_loading()) return false;
  std::map<std::string_view, ByteView> records;
  table_.for_each([&](StateTable::Row row) { records.emplace(table_.key(row), table_.value(row)); });
  return std::ranges::all_of(records, [this](const auto& record) { return load_record(record.first, record.second); });
}

bool Inventory::load_record(std::string_view key, ByteView value) {
  Reader at(as_bytes(key));
  const std::uint8_t kind = at.u8();
  if (kind == 'v') {
    const std::string_view name = key.substr(1);
    return value.empty() && is_name(name) && !find(name) && closed_.emplace(name).second;
  }
  const std::uint64_t numbers = at.ordered_u64();
  const Leg leg{static_cast<VoyageIndex>(numbers >> 32), static_cast<SuiteIndex>(numbers)};
  const SuiteIndex size = has(leg.voyage) ? voyage(leg.voyage).size() : 0;
  if (!at.finished()) return false;
  if (kind == 'x' && leg.suite < size && value.empty()) {
    voyage(leg.voyage).set_closed(leg.suite, true);
    return true;
  }
  Reader in(value);
  const std::string name = get_name(in), suite_class = get_name(in);
  std::vector<std::string> names;
  while (!in.failed() && in.remaining() > 0) names.push_back(get_name(in));
  return kind == 'a' && leg.suite == size && in.finished() && insert_suites(leg.voyage, name, suite_class, names);
}

}  // namespace breakwater::booking
