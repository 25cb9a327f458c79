// A Disk in memory, for the simulator, tests and benchmarks. It holds a real disk's bytes, and can fail on demand.
#pragma once

#include <array>
#include <map>

#include "store/disk.hpp"

namespace breakwater {

// To simulate a restart, keep this object and destroy the replica. One thread.
class MemoryDisk final : public Disk {
 public:
  MemoryDisk() { wipe(); }

  std::expected<void, StoreError> commit(std::span<const Record> records) override;
  bool may_have_space() override { return !full_; }
  std::expected<std::optional<Bytes>, StoreError> get(Table table, ByteView key) const override;
  std::expected<void, StoreError> scan(Table table, ByteView from, const RecordVisitor& visit) const override;
  std::expected<void, StoreError> find_replaced(
      std::span<const Record> records,
      const std::function<void(const Record& record, ByteView before)>& visit) const override;
  std::expected<std::optional<Bytes>, StoreError> last_key(Table table) const override;
  std::uint64_t bytes_in(Table table) const override;
  bool is_low_on_space() const override { return low_on_space_; }
  std::expected<std::unique_ptr<FrozenTable>, StoreError> freeze(Table table) override;
  std::string where() const override { return "memory"; }

  // Makes the k-th commit from now (0 is the next) and all later commits fail.
  void fail_commit(std::uint64_t k) { commits_left_ = k; }
  void set_full(bool full) { full_ = full; }
  bool is_full() const { return full_; }
  void set_low_on_space(bool is_low_on_space) { low_on_space_ = is_low_on_space; }
  // Flips the bits of `mask` in one byte of a stored value. False when there is no such byte.
  bool damage(Table table, ByteView key, std::size_t byte_index, std::uint8_t mask);
  void lose(Table table, ByteView key) { rows(table).erase(Bytes(key.begin(), key.end())); }
  void wipe();  // acts like a new, empty disk that has space
  // Returns the key of the k-th stored value, counted across the tables in order. Returns nothing if k is too large.
  std::optional<std::pair<Table, Bytes>> key_at(std::size_t k) const;
  std::size_t size() const;

 private:
  // Values are always shared with snapshots, so that a write after freeze() copies only the table's keys.
  using Rows = std::map<Bytes, std::shared_ptr<const Bytes>>;
  class Frozen;
  const Rows& rows(Table table) const { return *tables_[static_cast<std::size_t>(table)]; }
  Rows& rows(Table table);
  static void visit_rows(const Rows& rows, ByteView from, const RecordVisitor& visit);
  std::array<std::shared_ptr<Rows>, kTableCount> tables_;  // shared with snapshots until the next write
  std::optional<std::uint64_t> commits_left_;
  bool full_ = false, low_on_space_ = false;
};

}  // namespace breakwater
