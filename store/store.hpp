// A replica's durable store: a Disk with checksums, the owner's identity, a format version and a head (store/head.hpp).
#pragma once

#include <expected>
#include <map>
#include <string>

#include "store/disk.hpp"
#include "store/head.hpp"
#include "store/layout.hpp"

namespace breakwater {

// The settings from cluster.toml that decide how slots are checked and executed, such as "max_hold_seconds" = "600". A
// restart executes the last slots again, and they must give the same results.
using SharedSettings = std::map<std::string, std::string>;

// Identifies the owner of a store. It is written once, and checked at every opening.
struct StoreIdentity {
  Digest cluster;
  ReplicaId replica;
  SharedSettings settings = {};  // empty: not known
  std::string service = {};      // the name of the service that executes the slots; empty: not known
  auto operator<=>(const StoreIdentity&) const = default;
};

// A snapshot of one table of a store. It must not outlive the disk.
class FrozenRecords {
 public:
  FrozenRecords(std::unique_ptr<FrozenTable> frozen, Table table, std::string where)
      : frozen_(std::move(frozen)), table_(table), where_(std::move(where)) {}
  // Like Store::scan. FrozenTable explains when it returns false.
  std::expected<bool, StoreError> scan(ByteView from, const RecordVisitor& visit) const;

 private:
  std::unique_ptr<FrozenTable> frozen_;
  Table table_;
  std::string where_;
};

// One thread. `disk` must outlive it; nobody else may write to it meanwhile.
class Store {
 public:
  // Opens a store for `identity`. An empty store is not written until claim(). A used store must belong to `identity`
  // and have a known format. The error says whose store it is and what to do.
  static std::expected<Store, StoreError> open(Disk& disk, const StoreIdentity& identity);
  // Opens a store of any owner, for offline readers.
  static std::expected<Store, StoreError> open_any(Disk& disk);

  // Writes a blank store, which has `records` but no identity yet, to an empty disk. It is made with a replica's first
  // key, perhaps before the group has an id. open() treats it as empty, except that was_blank() is true.
  static std::expected<void, StoreError> make_blank(Disk& disk, ReplicaId replica, std::vector<Record> records);

  const StoreIdentity& identity() const { return identity_; }
  const StoreHead& head() const { return head_; }
  bool is_empty() const { return is_empty_; }  // until claim() succeeds
  bool was_blank() const { return was_blank_; }
  // A member's store is made blank, so one that is empty has lost whatever the member promised.
  bool is_lost() const { return is_empty_ && !was_blank_; }
  // Writes the identity into an empty store, without the settings.
  // `extra_records` are written in the same transaction. The errors are those of commit().
  std::expected<void, StoreError> claim(std::vector<Record> extra_records = {});
  // Saves the settings, once the group is known to use the same ones. Does nothing if the store already has some.
  std::expected<void, StoreError> save_settings(const SharedSettings& settings);
  std::string where() const { return disk_->where(); }
  // From now on, the store reaches its disk through `decorator`, which must outlive its last use.
  void use_decorated_disk(Disk& decorator) { disk_ = &decorator; }

  // Adds checksums to the records, commits them with the updated head, and syncs. If several records have the same key,
  // the last one wins. Every error means fail-stop, except StoreError::no_space.
  std::expected<void, StoreError> commit(std::span<const Record> records);
  // Like commit(), for records that already have their checksums (store/layout.hpp). It sorts `records` in place.
  std::expected<void, StoreError> commit_sealed(std::vector<Record>& records);
  bool may_have_space() { return disk_->may_have_space(); }  // see Disk
  std::expected<void, StoreError> check_in_place() const { return disk_->check_in_place(); }
  std::uint64_t bytes_in(Table table) const { return disk_->bytes_in(table); }
  bool is_low_on_space() const { return disk_->is_low_on_space(); }
  // A damaged value is an error that names table and key.
  std::expected<std::optional<Bytes>, StoreError> get(Table table, ByteView key) const;
  std::expected<void, StoreError> scan(Table table, ByteView from, const RecordVisitor& visit) const;
  // Visits only the keys, including those of damaged values.
  std::expected<void, StoreError> scan_keys(Table table, const std::function<bool(ByteView key)>& visit) const {
    return disk_->scan(table, {}, [&](ByteView key, ByteView) { return visit(key); });
  }
  std::expected<std::optional<Bytes>, StoreError> last_key(Table table) const { return disk_->last_key(table); }
  // Returns a snapshot of the table as of the last commit.
  std::expected<FrozenRecords, StoreError> freeze(Table table);

 private:
  explicit Store(Disk& disk) : disk_(&disk) {}
  std::expected<void, StoreError> write_identity(std::vector<Record> extra_records = {});
  std::expected<void, StoreError> read_head();
  std::expected<void, StoreError> count(std::span<const Record> records, StoreHead& head) const;
  Disk* disk_;
  StoreIdentity identity_{};
  StoreHead head_;  // as of the last transaction
  bool is_empty_ = false, was_blank_ = false;
};

}  // namespace breakwater
