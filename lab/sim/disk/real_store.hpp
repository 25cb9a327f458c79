// The store that we ship, on a simulated host: its files, their faults, and the oracle that judges each start
// (docs/contribute/simulator.md, "Real stores").
#pragma once

#include <deque>

#include "lab/sim/cluster/context.hpp"
#include "lab/sim/disk/file_damage.hpp"
#include "lab/sim/disk/promise_oracle.hpp"
#include "replica/repair/store_guard.hpp"
#include "store/damage/scrubber.hpp"
#include "store/memory_disk.hpp"

namespace breakwater::sim {

class RealStore {
 public:
  // It begins as a blank store. `mirror` gets all that the store holds, for the other oracles.
  RealStore(Context& context, ReplicaId id, MemoryDisk& mirror);
  ~RealStore() { close(false); }

  // --- what the process does

  enum class Start : std::uint8_t {
    opened,
    postponed,  // the power has failed, or a repair waits for room
    lost,       // the store is refused, or has gone back in time unnoticed; it must not run again
  };
  Start open(const StoreIdentity& identity);
  WalDisk& disk() const { return *disk_; }  // while it is open
  std::expected<void, StoreError> commit(std::span<const Record> records);
  std::optional<StoreDamage> scrub();
  void keep_for_repair(std::optional<FoundDamage> found) { found_ = std::move(found); }
  // Does nothing if the store is closed. Unless `is_clean`, the process was killed, and flushes nothing.
  void close(bool is_clean);

  // --- faults

  void wipe();
  // Returns false if the process must not touch the files again, because LMDB could crash on them. To replace a whole
  // file, the caller guarantees that the store is closed. Damage that `passes` is undone if the start fails on it,
  // unless the replica has written since. So a run can try much more.
  bool damage(FileDamage how, bool passes, Random& random);
  // The power fails in a later durable step: of a commit, a start, a repair or a stop. With 0, it is the next one.
  void cut_power(std::uint64_t skip);
  bool is_without_power() const { return after_cut_.has_value(); }  // until close()
  void fill_volume() { has_room_ = false; }  // the files can still grow, but nothing fits beside them
  void end_faults();

  // The mirror as it was before the store's present losses.
  const MemoryDisk& last_whole() const { return last_whole_; }
  const StoreDirectory& directory() const { return directory_; }
  const Volume& volume() const { return volume_; }

 private:
  struct Backup {
    StoreImage files;
    std::size_t transactions;  // the oracle's count
  };

  Start try_open(const StoreIdentity& identity);
  void put_back(const StoreImage& files);
  void on_sync();
  Start judge_start(const Disk& disk);
  void note(std::string_view line) const;
  void violate(std::string property, std::string_view what) const;
  bool spoil(StoreFile file, std::size_t offset, ByteView bytes, bool is_one_bit = false);
  bool lose_write(bool is_misdirected, Random& random);
  std::pair<StoreFile, std::size_t> aim(Random& random) const;
  const Backup& any_backup(Random& random) const;

  Context& context_;
  const ReplicaId id_;
  MemoryDisk& mirror_;
  MemoryDisk last_whole_;
  Random random_;
  StoreDirectory directory_;
  Volume volume_;
  PromiseOracle oracle_;
  std::unique_ptr<WalDisk> disk_;
  std::optional<FoundDamage> found_;
  std::deque<Backup> backups_;           // the first is from the last stop
  std::optional<StoreImage> undamaged_;  // the files before damage that passes
  bool has_room_ = true;

  std::optional<std::uint64_t> steps_to_cut_;
  StoreImage before_cut_;                // the files as the next step finds them, if the power fails in that one
  std::optional<StoreImage> after_cut_;  // what the files hold once the process has died
  std::uint64_t durable_steps_ = 0;
};

}  // namespace breakwater::sim
