// How a reader in another process keeps the writer from reusing its pages (docs/design/disk.md, "Readers"). Both sides
// lock single bytes of data.mdb. Such a lock needs no disk space, ends with its process, and nobody waits for it.
//
// LMDB's shared `lock.mdb` would raise SIGBUS on a full volume, and let a suspended process stop all others. So the
// replica keeps that file in its own memory, for which it briefly needs a directory in `/dev/shm`, `/tmp` or the store.
// It learns of readers through locks on single bytes of `data.mdb`:
//
// 1. A reader locks the byte for the last transaction, t, and begins to read. If t is no longer the last by then, it
//    starts again.
// 2. The replica holds a read transaction on t while it commits t+1. Afterwards it looks for that lock, and cannot miss
//    it. It keeps the read transaction until the lock is gone, so LMDB reuses no page of t. It confirms that with a
//    lock of its own.
// 3. The reader uses what it has read only if it then finds a confirmation for t or earlier, or if t+2 is not yet
//    committed. LMDB reuses no page of t before t+3. Otherwise the replica has restarted, and the reader tries again.
#pragma once

#include <map>
#include <set>

#include "store/lmdb/lmdb_handles.hpp"

namespace breakwater {

// A read transaction. One thread. It must not outlive `env` or `locked`.
class ReadSnapshot {
 public:
  // A reader passes the ids of its open snapshots as `locked`. The writer passes nullptr, as LMDB tracks its snapshots.
  ReadSnapshot(MDB_env* env, std::multiset<std::uint64_t>* locked);
  ~ReadSnapshot() { end(); }
  Transaction& operator*() const { return *txn_; }
  Transaction* operator->() const { return txn_.get(); }
  // Returns false if the writer may have reused this snapshot's pages, so that what was read must not be used. That
  // happens if the writer has not pinned the snapshot, as when it has restarted or ended meanwhile.
  bool is_intact() const;

 private:
  void end();

  MDB_env* env_;
  std::multiset<std::uint64_t>* locked_;
  std::uint64_t id_ = 0;
  std::unique_ptr<Transaction> txn_;
};

// Pins: read transactions that the writer keeps open on behalf of readers in other processes. They never read a page,
// so the map may move. One thread. It must not outlive `env`, or the descriptor of the store's directory.
class SnapshotPins {
 public:
  SnapshotPins(MDB_env* env, int directory) : env_(env), directory_(directory) {}
  // Keeps `before`, begun just before the last commit, as a pin if a reader has locked it. Call it after each commit.
  void keep_if_locked(std::unique_ptr<Transaction> before);
  // Ends the pins whose readers have finished or died. Returns whether there were any.
  bool release_unlocked();

 private:
  bool has_lmdb_tool() const;

  MDB_env* env_;
  int directory_;
  std::map<std::uint64_t, std::unique_ptr<Transaction>> pins_;  // by transaction id; each also protects later ids
};

}  // namespace breakwater
