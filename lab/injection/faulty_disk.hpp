// A disk that fails as its host's faults say, in a process and in the simulator.
#pragma once

#include "lab/injection/host_state.hpp"
#include "store/disk.hpp"

namespace breakwater {

// Both arguments must outlive it.
class FaultyDisk : public Disk {
 public:
  FaultyDisk(Disk& inner, HostState& host) : inner_(inner), host_(host) {}

  std::expected<void, StoreError> commit(std::span<const Record> records) override {
    if (host_.count_commit()) {
      const CommitFailure failure = host_.commit_failure;
      if (failure == CommitFailure::sync_error && !host_.is_disk_full) std::ignore = write(records);
      on_failure(failure);
      if (failure != CommitFailure::disk_full) return std::unexpected(StoreError{where() + ": an injected I/O error"});
      host_.is_disk_full = true;
    }
    if (host_.is_disk_full) return std::unexpected(StoreError{where() + ": an injected full disk", /*no_space=*/true});
    return write(records);
  }
  bool may_have_space() override { return !host_.is_disk_full && inner_.may_have_space(); }

  std::expected<void, StoreError> check_in_place() const override { return inner_.check_in_place(); }
  std::expected<std::optional<Bytes>, StoreError> get(Table table, ByteView key) const override {
    return inner_.get(table, key);
  }
  std::expected<void, StoreError> scan(Table table, ByteView from, const RecordVisitor& visit) const override {
    return inner_.scan(table, from, visit);
  }
  std::expected<void, StoreError> find_replaced(
      std::span<const Record> records, const std::function<void(const Record&, ByteView)>& visit) const override {
    return inner_.find_replaced(records, visit);
  }
  std::expected<std::optional<Bytes>, StoreError> last_key(Table table) const override {
    return inner_.last_key(table);
  }
  std::uint64_t bytes_in(Table table) const override { return inner_.bytes_in(table); }
  bool is_low_on_space() const override { return inner_.is_low_on_space(); }
  std::expected<std::unique_ptr<FrozenTable>, StoreError> freeze(Table table) override { return inner_.freeze(table); }
  std::string where() const override { return inner_.where(); }

 protected:
  virtual void on_failure(CommitFailure failure) = 0;  // a fault has struck
  virtual std::expected<void, StoreError> write(std::span<const Record> records) { return inner_.commit(records); }

 private:
  Disk& inner_;
  HostState& host_;
};

}  // namespace breakwater
