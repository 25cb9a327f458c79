#include "store/lmdb/snapshot_locks.hpp"

#include <fcntl.h>

#include "core/mutant.hpp"
#include "store/files/file_descriptor.hpp"
#include "store/lmdb/lmdb_files.hpp"

namespace breakwater {

namespace {

// For transaction t, a reader locks the byte kWanted + t, and the writer answers with a lock on kPinned + t.
constexpr std::uint64_t kLockableIds = std::uint64_t{1} << 61, kWanted = 0, kPinned = kLockableIds;
constexpr std::size_t kMaxPins = 64;  // LMDB has room for 126 read transactions

// A failure is ignored: the snapshot is then not pinned, and ReadSnapshot::is_intact() tells the reader so.
void set_lock(MDB_env* env, short kind, std::uint64_t base, std::uint64_t id) {
  const struct flock byte{kind, SEEK_SET, static_cast<off_t>(base + id % kLockableIds), 1, 0};
  ::fcntl(descriptor_of(env), F_OFD_SETLK, &byte);
}

bool is_any_locked(int file, std::uint64_t first, std::uint64_t bytes) {
  struct flock range{F_WRLCK, SEEK_SET, static_cast<off_t>(first), static_cast<off_t>(bytes), 0};
  return ::fcntl(file, F_OFD_GETLK, &range) == 0 && range.l_type != F_UNLCK;
}

}  // namespace

// The reader's lock must exist before the writer's next commit, because the writer looks for it just after that commit.
ReadSnapshot::ReadSnapshot(MDB_env* env, std::multiset<std::uint64_t>* locked) : env_(env), locked_(locked) {
  for (;; end()) {
    if (locked_ != nullptr) {
      id_ = *locked_->insert(last_transaction(env));
      set_lock(env, F_RDLCK, kWanted, id_);
    }
    txn_ = begin_reading(env);
    if (locked_ == nullptr || txn_->status() != 0 || last_transaction(env) == id_) return;
  }
}

void ReadSnapshot::end() {
  txn_.reset();
  if (locked_ == nullptr) return;
  locked_->erase(locked_->find(id_));
  if (!locked_->contains(id_)) set_lock(env_, F_UNLCK, kWanted, id_);
}

// Even without a pin, the next two commits do not reuse a snapshot's pages.
bool ReadSnapshot::is_intact() const {
  if (map_status(env_) != 0) return false;
  return locked_ == nullptr || last_transaction(env_) - id_ <= 1 ||
         is_any_locked(descriptor_of(env_), kPinned, id_ % kLockableIds + 1);
}

void SnapshotPins::keep_if_locked(std::unique_ptr<Transaction> before) {
  if (before->status() == 0 && pins_.size() < kMaxPins) {
    const std::uint64_t id = mdb_txn_id(before->get());
    if (is_any_locked(descriptor_of(env_), kWanted + id, 1) || (pins_.empty() && has_lmdb_tool())) {
      pins_.emplace(id, std::move(before));
      set_lock(env_, F_RDLCK, kPinned, id);
    }
  }
  release_unlocked();
}

bool SnapshotPins::release_unlocked() {
  if (pins_.empty() || mutant(Mutant::dead_readers_stay) || has_lmdb_tool()) return false;
  const std::size_t had = pins_.size();
  for (auto pin = pins_.begin(); pin != pins_.end();) {
    const std::uint64_t id = pin->first, below = ++pin == pins_.end() ? last_transaction(env_) : pin->first;
    if (below > id && is_any_locked(descriptor_of(env_), kWanted + id, below - id)) continue;
    set_lock(env_, F_UNLCK, kPinned, id);
    pins_.erase(id);
  }
  return pins_.size() < had;
}

// LMDB's own tools lock the first byte of lock.mdb while they have the store open.
bool SnapshotPins::has_lmdb_tool() const {
  const FileDescriptor file(::openat(directory_, kLockFile, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC));
  return file.is_open() && is_any_locked(file.get(), 0, 1);
}

}  // namespace breakwater
