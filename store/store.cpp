#include "store/store.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <array>
#include <utility>

#include "core/text/printable.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kMaxSettingBytes = 256;
const Bytes kIdentityKey = to_bytes("identity");  // format u32, cluster 32, replica u32, service, settings by name
const Bytes kBlankKey = to_bytes("blank");        // replica u32; a store has this key until it has an identity

StoreError damaged(const std::string& where, Table table, ByteView key) {
  return StoreError::damage(fmt::format(
      "{}: the value of {}/{} is damaged; run 'breakwater store check', and never put back an older copy of the store",
      where, name_of(table), to_hex(key)));
}

// A visitor that verifies and strips each value's checksum, and passes the value on. Stops at the first damaged value.
struct Unsealing {
  const std::string where;
  Table table;
  const RecordVisitor& visit;
  std::optional<StoreError> damage;

  bool operator()(ByteView key, ByteView sealed) {
    const auto value = unseal_value(table, key, sealed);
    if (value) return visit(key, *value);
    damage = damaged(where, table, key);
    return false;
  }
};

// Sorts the records into the disk's order. If several records have the same key, only the last one is kept.
void put_in_order(std::vector<Record>& records) {
  std::array<std::vector<Record*>, kTableCount> tables;
  for (Record& record : records) tables[static_cast<std::size_t>(record.table)].push_back(&record);
  std::vector<Record> ordered;
  ordered.reserve(records.size() + 1);  // one more for the head
  const auto sort_key = [](const Record* record) { return std::pair(as_text(record->key), record); };
  for (auto& table : tables) {
    // Most records are the leaves of a checkpoint, and those are already sorted.
    if (!std::ranges::is_sorted(table, {}, sort_key)) std::ranges::sort(table, {}, sort_key);
    for (std::size_t i = 0; i < table.size(); ++i) {
      if (i + 1 == table.size() || table[i]->key != table[i + 1]->key) ordered.push_back(std::move(*table[i]));
    }
  }
  records = std::move(ordered);
}

std::string describe(const StoreIdentity& identity) {
  return fmt::format("replica {} of cluster {}", identity.replica.value, to_hex(identity.cluster.view()).substr(0, 16));
}

// Lists the first few settings in which `kept` and `given` differ.
std::string difference(const SharedSettings& kept, const SharedSettings& given) {
  constexpr std::size_t kShown = 5;
  std::vector<std::string> parts;
  for (const auto& [name, text] : kept) {
    const auto other = given.find(name);
    if (other == given.end() || other->second != text) parts.push_back(printable(fmt::format("{} = {}", name, text)));
  }
  for (const auto& [name, text] : given) {
    if (!kept.contains(name)) parts.push_back(fmt::format("no {}", name));
  }
  if (parts.size() <= kShown) return fmt::format("{}", fmt::join(parts, ", "));
  return fmt::format("{} and {} more", fmt::join(std::span(parts).first(kShown), ", "), parts.size() - kShown);
}

}  // namespace

std::expected<Store, StoreError> Store::open_any(Disk& disk) {
  Store store(disk);
  const auto value = store.get(Table::meta, kIdentityKey);
  if (!value) return std::unexpected(value.error());
  if (!*value) {
    return std::unexpected(StoreError{fmt::format("{} holds no store yet; start its replica first", disk.where())});
  }
  Reader in(**value);
  const std::uint32_t format = in.u32();
  if (format != kStoreFormat) {
    return std::unexpected(
        StoreError{fmt::format("{} has store format {}, this program knows format {}; use the program that wrote it",
                               disk.where(), format, kStoreFormat)});
  }
  store.identity_.cluster = in.fixed<Digest>();
  store.identity_.replica = ReplicaId(in.u32());
  store.identity_.service = in.text(kMaxSettingBytes);
  while (!in.failed() && in.remaining() > 0) {
    const std::string name = in.text(kMaxSettingBytes);
    store.identity_.settings[name] = in.text(kMaxSettingBytes);
  }
  if (!in.finished()) return std::unexpected(damaged(disk.where(), Table::meta, kIdentityKey));
  if (auto read = store.read_head(); !read) return std::unexpected(read.error());
  return store;
}

std::expected<void, StoreError> Store::read_head() {
  const auto head = get(Table::meta, head_key());
  if (!head) return std::unexpected(head.error());
  const std::optional<StoreHead> known = *head ? decode_head(**head) : std::nullopt;
  if (!known) return std::unexpected(damaged(where(), Table::meta, head_key()));
  head_ = *known;
  return {};
}

std::expected<void, StoreError> Store::make_blank(Disk& disk, ReplicaId replica, std::vector<Record> records) {
  records.push_back({Table::meta, kBlankKey, Writer().u32(replica.value).take()});
  return Store(disk).commit(records);
}

std::expected<Store, StoreError> Store::open(Disk& disk, const StoreIdentity& identity) {
  const auto present = disk.get(Table::meta, kIdentityKey);
  if (!present) return std::unexpected(present.error());
  if (!*present) {
    Store store(disk);
    store.identity_ = identity;
    store.is_empty_ = true;
    const auto blank = store.get(Table::meta, kBlankKey);
    if (!blank) return std::unexpected(blank.error());
    if (*blank) {
      if (const std::uint32_t owner = Reader(**blank).u32(); owner != identity.replica.value) {
        return std::unexpected(StoreError{
            fmt::format("{} was made for replica {}; give each replica its own directory", disk.where(), owner)});
      }
      store.was_blank_ = true;
      if (auto read = store.read_head(); !read) return std::unexpected(read.error());
      return store;
    }
    for (std::size_t t = 0; t < kTableCount; ++t) {
      const auto last = disk.last_key(static_cast<Table>(t));
      if (!last) return std::unexpected(last.error());
      if (*last) {
        return std::unexpected(
            StoreError{fmt::format("{} holds data but no identity: an import into it was cut short, or it is foreign; "
                                   "move it away, and repeat the command that was filling it",
                                   disk.where())});
      }
    }
    return store;
  }
  std::expected<Store, StoreError> store = open_any(disk);
  if (!store) return store;
  const StoreIdentity& kept = store->identity_;
  if (kept.cluster != identity.cluster || kept.replica != identity.replica) {
    return std::unexpected(StoreError{fmt::format("{} belongs to {}, not to {}; give each replica its own store",
                                                  disk.where(), describe(kept), describe(identity))});
  }
  if (!kept.service.empty() && kept.service != identity.service) {
    return std::unexpected(
        StoreError{fmt::format("{} belongs to the service '{}', not to '{}'; set service back in cluster.toml, and use "
                               "the program that made it",
                               disk.where(), printable(kept.service), identity.service)});
  }
  if (!kept.settings.empty() && kept.settings != identity.settings) {
    const std::string differing = difference(kept.settings, identity.settings);
    const bool is_other_program = kept.settings.contains("engines") != identity.settings.contains("engines");
    return std::unexpected(StoreError{fmt::format(
        "{} was made under other settings, and needs them to replay its slots; set back {}: {}", disk.where(),
        is_other_program ? "by using the program that made it" : "in cluster.toml", differing)});
  }
  return store;
}

std::expected<void, StoreError> Store::claim(std::vector<Record> extra_records) {
  const auto present = disk_->get(Table::meta, kIdentityKey);
  if (!present) return std::unexpected(present.error());
  if (*present)
    return std::unexpected(
        StoreError{fmt::format("{} was claimed by another process meanwhile; stop that process", where())});
  identity_.settings.clear();
  if (was_blank_) extra_records.push_back({Table::meta, kBlankKey, std::nullopt});
  auto written = write_identity(std::move(extra_records));
  if (written) is_empty_ = false;
  return written;
}

std::expected<void, StoreError> Store::save_settings(const SharedSettings& settings) {
  if (!identity_.settings.empty()) return {};
  identity_.settings = settings;
  auto written = write_identity();
  if (!written) identity_.settings.clear();  // so that the next try writes them
  return written;
}

std::expected<void, StoreError> Store::write_identity(std::vector<Record> extra_records) {
  Writer value;
  value.u32(kStoreFormat).fixed(identity_.cluster).u32(identity_.replica.value).text(identity_.service);
  for (const auto& [name, text] : identity_.settings) value.text(name).text(text);
  extra_records.push_back({Table::meta, kIdentityKey, value.take()});
  return commit(extra_records);
}

std::expected<void, StoreError> Store::commit(std::span<const Record> records) {
  std::vector<Record> all;
  all.reserve(records.size());
  for (const Record& record : records) all.push_back(sealed(record));
  return commit_sealed(all);
}

std::expected<void, StoreError> Store::commit_sealed(std::vector<Record>& records) {
  if (records.empty()) return disk_->commit(records);
  put_in_order(records);
  StoreHead head = head_;
  ++head.transactions;
  if (auto counted = count(records, head); !counted) return counted;
  records.push_back(sealed({Table::meta, head_key(), encode(head)}));
  auto done = disk_->commit(records);
  records.pop_back();
  if (done) head_ = head;
  return done;
}

// Updates `head` for a transaction. A replaced value is subtracted by its stored checksum, which is not verified here.
// A replica's disk has the checksums of promises in memory. If another one was damaged while the store was open, the
// digest of its table becomes wrong, and a repair sets it right.
std::expected<void, StoreError> Store::count(std::span<const Record> records, StoreHead& head) const {
  for (const Record& record : records) {
    if (record.value) head.of(record.table).add(*record.value);
  }
  return disk_->find_replaced(records,
                              [&](const Record& record, ByteView before) { head.of(record.table).remove(before); });
}

std::expected<std::optional<Bytes>, StoreError> Store::get(Table table, ByteView key) const {
  auto sealed = disk_->get(table, key);
  if (!sealed) return std::unexpected(sealed.error());
  if (!*sealed) return std::optional<Bytes>{};
  const auto value = unseal_value(table, key, **sealed);
  if (!value) return std::unexpected(damaged(disk_->where(), table, key));
  return std::optional<Bytes>(Bytes(value->begin(), value->end()));
}

std::expected<void, StoreError> Store::scan(Table table, ByteView from, const RecordVisitor& visit) const {
  Unsealing unsealing{where(), table, visit, {}};
  auto done = disk_->scan(table, from, std::ref(unsealing));
  if (!done) return done;
  if (unsealing.damage) return std::unexpected(*unsealing.damage);
  return {};
}

std::expected<bool, StoreError> FrozenRecords::scan(ByteView from, const RecordVisitor& visit) const {
  Unsealing unsealing{where_, table_, visit, {}};
  auto done = frozen_->scan(from, std::ref(unsealing));
  if (done && unsealing.damage) return std::unexpected(*unsealing.damage);
  return done;
}

std::expected<FrozenRecords, StoreError> Store::freeze(Table table) {
  auto frozen = disk_->freeze(table);
  if (!frozen) return std::unexpected(frozen.error());
  return FrozenRecords(std::move(*frozen), table, where());
}

}  // namespace breakwater
