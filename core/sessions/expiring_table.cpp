// ExpiringTable: replicated records that expire, packed into pages, with a share of the capacity for each client.
#include "core/sessions/expiring_table.hpp"

#include <algorithm>
#include <utility>

#include "core/protocol_rules.hpp"

namespace breakwater {

ExpiringTable::Record ExpiringTable::read_record(Reader& in) {
  return {in.fixed<Key>(), ClientId(in.u32()), AgreedTime(in.u64()), in.blob(in.remaining())};
}

ExpiringTable::Record ExpiringTable::record_at(const Location& location) const {
  Reader in(ByteView(pages_.at(location.page()).records).subspan(location.offset));
  return read_record(in);
}

ExpiringTable::Lookup ExpiringTable::look_up(const Key& key) const {
  const std::uint64_t hash = hash_of_(as_text(key.view()));
  return {hash, index_.find(hash, [&](const Location& location) { return record_at(location).key == key; })};
}

std::optional<ExpiringTable::Entry> ExpiringTable::find(const Digest& key, AgreedTime now) const {
  const std::optional<Location> location = pages_.empty() ? std::nullopt : look_up(key_of(key)).newest;
  if (!location) return std::nullopt;
  const Record record = record_at(*location);
  return now <= record.expiry ? std::optional(Entry{record.value, record.expiry}) : std::nullopt;
}

bool ExpiringTable::make_room(std::uint64_t capacity, const CommandContext& context) {
  while (!has_room(capacity, context)) {
    if (!drop_expired_page(context.now)) return false;
  }
  return true;
}

bool ExpiringTable::has_room(std::uint64_t capacity, const CommandContext& context) const {
  const auto found = memory_of_.find(context.client);
  const std::uint64_t own = found == memory_of_.end() ? 0 : found->second;
  if (own + memory_ < capacity) return true;
  if (!rules_of(context).shares_among_clients || 2 * own >= capacity) return false;

  const std::uint64_t counted = sharing_ == Sharing::half ? capacity / 2 : own;  // the most that counts per owner
  return own + counted * memory_of_.size() < capacity || own + memory_ - memory_above(counted) < capacity;
}

// The sum of what each owner holds beyond `level`.
std::uint64_t ExpiringTable::memory_above(std::uint64_t level) const {
  for (const ClientId owner : std::exchange(unranked_, {})) by_memory_.emplace(memory_of_.at(owner), owner);
  std::uint64_t sum = 0;
  for (auto next = by_memory_.begin(); next != by_memory_.end() && next->first > level; ++next)
    sum += next->first - level;
  return sum;
}

std::uint64_t& ExpiringTable::memory_to_change(ClientId owner) {
  const auto [entry, is_new] = memory_of_.try_emplace(owner, 0);
  if (is_new || by_memory_.erase({entry->second, owner}) > 0) unranked_.push_back(owner);
  return entry->second;
}

std::uint64_t ExpiringTable::demand() const {
  std::uint64_t most = 0;
  for (const auto& [owner, memory] : memory_of_) most = std::max(most, memory);
  return most + memory_;
}

// Expired pages may still be here: an idle group drops none, because its agreed time stands still.
double ExpiringTable::usage(std::uint64_t capacity, AgreedTime now) const {
  if (pages_.empty() || std::max(pages_.begin()->second.expiry, pages_.rbegin()->second.expiry) < now) return 0;
  const double most = pages_.begin()->second.expiry < now ? 0.99 : 1;
  return std::min(most, static_cast<double>(demand()) / static_cast<double>(capacity));
}

std::uint64_t ExpiringTable::page_for(AgreedTime expiry, const Lookup& older, const CommandContext& context) {
  // The record goes into one of the `span` pages whose numbers begin at `first`.
  std::uint64_t first = 0, span = UINT64_MAX;
  if (rules_of(context).pages_by_expiry) {
    constexpr std::uint64_t kSpansPerWindow = 16;
    span = idempotency_window_us(context.settings) / kSpansPerWindow + 1;
    first = (expiry.value / span + 1) * span;
    // The index treats a key's last record as its newest, so do not write to a page before that of the old record.
    if (older.newest) first = std::max(first, older.newest->page());
  }

  auto page = pages_.lower_bound(first + span);
  if (page == pages_.begin() || std::prev(page)->first < first) return first;
  std::uint64_t number = (--page)->first;
  for (; page != pages_.end() && page->first == number && page->second.records.size() >= kPageBytes; ++page, ++number)
    page->second.records.shrink_to_fit();
  return number;
}

void ExpiringTable::add(const Digest& key, ByteView value, AgreedTime expiry, const CommandContext& context) {
  append({key_of(key), context.client, expiry, value}, context);
}

void ExpiringTable::append(const Record& record, const CommandContext& context) {
  const auto& [key, owner, expiry, value] = record;
  const Lookup older = look_up(key);
  const std::uint64_t number = page_for(expiry, older, context);
  Page& page = pages_[number];
  page.expiry = std::max(page.expiry, expiry);
  index(record, older, number, page.records.size());
  Writer head;
  head.fixed(key).u32(owner.value).u64(expiry.value).u32(static_cast<std::uint32_t>(value.size()));
  for (const ByteView part : {head.bytes(), value}) page.records.insert(page.records.end(), part.begin(), part.end());
  changed_.insert(number);
}

void ExpiringTable::postpone(const Digest& key, AgreedTime expiry, const CommandContext& context) {
  const Location old = look_up(key_of(key)).newest.value();
  const ByteView value = record_at(old).value;
  add(key, Bytes(value.begin(), value.end()), expiry, context);
  erase_superseded(old);
}

// Removes a record that the index no longer points to. Afterwards the page is exactly as load_leaf() would make it.
void ExpiringTable::erase_superseded(const Location& location) {
  Page& page = pages_.at(location.page());
  const Record erased = record_at(location);
  const auto size = static_cast<std::uint32_t>(erased.memory() - kIndexBytes);
  memory_to_change(erased.owner) -= erased.memory();
  memory_ -= erased.memory();

  std::vector<std::pair<std::uint64_t, Location>> shifted;  // records that move; re-indexed after the scan
  page.expiry = AgreedTime();
  for (Reader in(page.records); in.remaining() > 0;) {
    const Location at{location.high, location.low, static_cast<std::uint32_t>(page.records.size() - in.remaining())};
    const Record record = read_record(in);
    if (at != location) page.expiry = std::max(page.expiry, record.expiry);
    if (at <= location) continue;
    if (const auto [hash, newest] = look_up(record.key); newest == at) shifted.emplace_back(hash, at);
  }
  for (const auto& [hash, at] : shifted) {
    index_.erase(hash, at);
    index_.insert(hash, Location{at.high, at.low, at.offset - size});
  }

  const auto begin = page.records.begin() + location.offset;
  page.records.erase(begin, begin + size);
  page.records.shrink_to_fit();
  changed_.insert(location.page());
  if (page.records.empty()) pages_.erase(location.page());
}

// Pages load in any order, so a newer record of the key may be known already.
void ExpiringTable::index(const Record& record, const Lookup& known, std::uint64_t page, std::size_t offset) {
  const Location location{static_cast<std::uint32_t>(page >> 32), static_cast<std::uint32_t>(page),
                          static_cast<std::uint32_t>(offset)};
  if (known.newest) index_.erase(known.hash, *known.newest);
  index_.insert(known.hash, std::max(known.newest.value_or(location), location));
  memory_to_change(record.owner) += record.memory();
  memory_ += record.memory();
}

bool ExpiringTable::drop_expired_page(AgreedTime now) {
  if (pages_.empty() || now <= pages_.begin()->second.expiry) return false;
  const auto& [number, page] = *pages_.begin();
  for (Reader in(page.records); in.remaining() > 0;) {
    const Record record = read_record(in);
    if (const auto [hash, newest] = look_up(record.key); newest && newest->page() == number)
      index_.erase(hash, *newest);
    memory_to_change(record.owner) -= record.memory();
    memory_ -= record.memory();
  }
  changed_.insert(number);
  pages_.erase(pages_.begin());
  return true;
}

void ExpiringTable::keep_unexpired(AgreedTime time, AgreedTime latest, const CommandContext& context) {
  const ExpiringTable old = std::exchange(*this, ExpiringTable(prefix_, sharing_));
  changed_ = old.changed_;
  for (const auto& [number, page] : old.pages_) {
    changed_.insert(number);
    for (Reader in(page.records); in.remaining() > 0;) {
      const std::size_t offset = page.records.size() - in.remaining();
      Record record = read_record(in);
      const std::optional<Location> newest = old.look_up(record.key).newest;
      if (record.expiry < time || !newest || newest->page() != number || newest->offset != offset) continue;
      record.expiry = std::min(record.expiry, latest);
      append(record, context);
    }
  }
}

std::vector<Bytes> ExpiringTable::take_changed() {
  std::vector<Bytes> keys;
  for (const std::uint64_t number : std::exchange(changed_, {}))
    keys.push_back(Writer().raw(as_bytes(prefix_)).ordered_u64(number).take());
  return keys;
}

std::optional<std::uint64_t> ExpiringTable::page_number(ByteView key) const {
  if (!owns(key)) return std::nullopt;
  Reader in(key.subspan(prefix_.size()));
  const std::uint64_t number = in.ordered_u64();
  return in.finished() ? std::optional(number) : std::nullopt;
}

std::optional<Bytes> ExpiringTable::leaf(ByteView key) const {
  const std::optional<std::uint64_t> number = page_number(key);
  const auto page = number ? pages_.find(*number) : pages_.end();
  return page == pages_.end() ? std::nullopt : std::optional(page->second.records);
}

bool ExpiringTable::load_leaf(ByteView key, ByteView value) {
  const std::optional<std::uint64_t> number = page_number(key);
  Reader check(value);
  do read_record(check);
  while (!check.failed() && check.remaining() > 0);
  if (!number || check.failed() || pages_.contains(*number)) return false;
  Page& page = pages_[*number];
  page.records.assign(value.begin(), value.end());
  for (Reader in(value); in.remaining() > 0;) {
    const std::size_t offset = value.size() - in.remaining();
    const Record record = read_record(in);
    page.expiry = std::max(page.expiry, record.expiry);
    index(record, look_up(record.key), *number, offset);
  }
  return true;
}

}  // namespace breakwater
