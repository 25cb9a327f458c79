// Remembers each promise that one store has synced, and what damage has hit. It shares no code with the store's
// checks: it has its own reader of pages, and of an opened store it only lists the records.
#pragma once

#include <map>
#include <set>

#include "lab/sim/disk/store_directory.hpp"
#include "store/disk.hpp"

namespace breakwater::sim {

class PromiseOracle {
 public:
  // --- what happens to the store

  // The store has opened with the content of `disk`, and no damage is left in it.
  void started(const Disk& disk);
  // `is_logged`: the transaction went to the log, and left data.mdb as it was.
  void synced(std::span<const Record> records, bool is_logged);
  std::size_t transactions() const { return history_.size(); }
  void log_may_be_gone() { log_since_ = history_.size(); }

  // `map` is that of data.mdb before the damage. Returns whether LMDB can run on this damage without a crash.
  bool hit_data(const PageMap& map, ByteRange range);
  void hit_log(ByteRange range, bool is_one_bit);
  void lost_block_of_log() { ++damage_.lost_blocks; }
  // The file is again what it was after so many transactions.
  void took_back(StoreFile file, std::size_t transactions);
  void forget_damage();  // the files are again what they were before it

  // --- what a start may do

  bool has_damage() const { return damage_.is_any; }
  // `has_memory`: the process has found the damage while it ran.
  bool may_refuse(bool has_memory) const;
  enum class Promises : std::uint8_t {
    kept,
    hidden_loss,  // the files went back to an earlier state, and nothing in them shows that
    broken,
  };
  Promises judge(const Disk& disk) const;

 private:
  using Key = std::pair<Table, std::string>;
  using Rows = std::map<Key, Bytes>;
  struct Transaction {
    std::size_t digest;  // of all promises after it
    bool is_logged = false, is_taken_back = false;
  };
  struct Damage {
    bool is_any = false;
    bool hits_promise = false, hits_log = false, hits_meta_page = false, goes_back = false;
    std::set<Key> values;                // promises whose values in data.mdb are hit, until they are replaced
    std::set<std::size_t> log_sectors;   // that have one wrong bit
    std::size_t lost_blocks = 0;         // of the log
    std::size_t flush_ahead_of_log = 0;  // the last transaction of data.mdb, if the log lacks the one before it
  };

  static Rows promises_in(const Disk& disk);
  static std::size_t digest_of(const Key& key, ByteView value);
  static std::size_t digest_of(const Rows& rows);
  bool is_only_in_log(std::size_t transaction) const {
    return transaction >= log_since_ && history_[transaction].is_logged;
  }

  Rows promises_;
  std::vector<Transaction> history_{{0}};  // the first stands for the empty store
  std::size_t log_since_ = 0;              // the first transaction that the present log can hold
  Damage damage_;
};

}  // namespace breakwater::sim
