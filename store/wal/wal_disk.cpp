// A replica's disk: votes go to a write-ahead log, whose records are flushed to LMDB with each checkpoint.
#include "store/wal/wal_disk.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <thread>

#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "store/head.hpp"
#include "store/layout.hpp"
#include "store/lmdb/lmdb_check.hpp"
#include "store/lmdb/mapped_file.hpp"

namespace breakwater {

namespace {

constexpr std::uintmax_t kMinFreeBytes = 4 * WalFile::kFileBytes;  // a log must not take the space that its flush needs
// A reader retries, because it may meet a sector that is being written, or a generation that has just ended.
constexpr int kReplayAttempts = 8;
constexpr std::chrono::milliseconds kReplayPause(5);

// Larger records are mostly batches, which a repair finds in the archive.
constexpr std::size_t kMaxRememberedBytes = std::size_t{16} << 10;

bool is_checkpoint_table(Table table) {
  return table == Table::leaves || table == Table::roots || table == Table::staging;
}

bool is_checkpoint(std::span<const Record> records) {
  return std::ranges::any_of(records, is_checkpoint_table, &Record::table);
}

}  // namespace

std::expected<std::unique_ptr<WalDisk>, StoreError> WalDisk::open(const std::filesystem::path& directory,
                                                                  OpenMode mode) {
  auto lmdb = LmdbDisk::open(directory, mode);
  if (!lmdb) return std::unexpected(lmdb.error());
  return open(std::move(*lmdb), mode, {});
}

std::expected<std::unique_ptr<WalDisk>, StoreError> WalDisk::open(std::unique_ptr<LmdbDisk> lmdb, OpenMode mode,
                                                                  const Volume& volume) {
  std::unique_ptr<WalDisk> disk(new WalDisk(std::move(lmdb), mode, volume));
  if (mode == OpenMode::read_only) return disk;
  if (const auto done = disk->replay_log(); !done) return std::unexpected(done.error());
  return disk;
}

// Returns the number of transactions that the store's head in LMDB counts, or 0 if that head is missing or damaged.
std::uint64_t WalDisk::flushed_transactions() const {
  const Bytes sealed = lmdb_->get(Table::meta, head_key()).value_or(std::nullopt).value_or(Bytes());
  return unseal_head(sealed).value_or(StoreHead()).transactions;
}

// The final flush also saves the votes of a log whose file was deleted or replaced meanwhile.
WalDisk::~WalDisk() {
  if (std::exchange(own_log_, std::nullopt) && lmdb_->check_in_place()) static_cast<void>(flush({}));
}

// --- writing

std::expected<void, StoreError> WalDisk::start_log() {
  const auto flushed = log_ ? flush({}) : std::expected<void, StoreError>();
  is_running_ = true;
  if (!flushed && !flushed.error().no_space) return flushed;
  if (log_) return {};
  if (volume_.free_bytes(lmdb_->path()) < kMinFreeBytes) return {};
  auto log = Wal::create(lmdb_->path(), flushed_transactions(), volume_);
  if (!log && log.error().no_space) return {};
  if (!log) return std::unexpected(log.error());
  own_log_ = identity_of(log_.emplace(std::move(*log)).descriptor(), "");
  volume_.on_sync();
  return {};
}

std::expected<void, StoreError> WalDisk::commit(std::span<const Record> records) {
  if (has_failed_)
    return std::unexpected(StoreError{where() + ": an earlier transaction failed; this replica must stop"});
  const auto begun = std::chrono::steady_clock::now();
  auto done = write(records);
  if (done) done = check_in_place();  // after the sync, to cover the whole commit
  has_failed_ = !done && !done.error().no_space;
  if (done && promises_) {
    for (const Record& record : records) remember(record.table, record.key, record.value);
  }
  if (done && on_commit) on_commit(std::chrono::steady_clock::now() - begun);
  return done;
}

std::expected<void, StoreError> WalDisk::write(std::span<const Record> records) {
  if (records.empty()) return {};
  if (own_log_ && is_log_overwritten()) return check_in_place();
  if (own_log_ && !is_checkpoint(records) && log_->has_room_for(records)) {
    auto appended = log_->append(records);
    note_log_modified();
    if (appended) volume_.on_sync();
    if (appended || !appended.error().no_space) return appended;
    own_log_.reset();  // reserved space can still run out, with copy-on-write or a lowered limit
  }
  auto flushed = flush(records);
  if (flushed && is_checkpoint(records) && is_running_ && !log_) static_cast<void>(start_log());  // a log is optional
  return flushed;
}

// Commits the log's records and `records` to LMDB. A log that we created starts afresh; a replayed one is deleted.
std::expected<void, StoreError> WalDisk::flush(std::span<const Record> records) {
  std::vector<const Record*> all;
  const auto commit_all = [&]() -> std::expected<void, StoreError> {
    for (const Record& record : records) all.push_back(&record);
    const auto file = is_running_ ? MappedFile::open(lmdb_->path() / kDataFile) : std::nullopt;
    const auto damage = file ? check_paths(file->bytes(), all) : std::nullopt;
    if (!damage) return lmdb_->commit_all(all).transform(volume_.on_sync);
    if (auto in_place = lmdb_->check_in_place(); !in_place) return in_place;
    return std::unexpected(StoreError::damage(fmt::format("{} is damaged: {}", where(), *damage)));
  };
  if (!log_) return commit_all();
  // Votes stay in the log only at a checkpoint, because they are erased soon after one, and then need not reach LMDB.
  Memtable retained = own_log_ && is_checkpoint(records) ? log_->votes_to_retain(records) : Memtable();
  const Record manifest = own_log_ ? log_->next_manifest(retained) : *erased_manifest();
  all.push_back(&manifest);
  // A head that both meta pages share would make later damage look like a lost transaction.
  const Record head{Table::meta, head_key(),
                    records.empty() ? lmdb_->get(Table::meta, head_key()).value_or(std::nullopt) : std::nullopt};
  if (head.value) all.push_back(&head);
  for (const RecordPtr& record : log_->memtable()) {
    if (!retained.contains(record)) all.push_back(record.get());
  }
  if (auto done = commit_all(); !done) {
    if (!done.error().no_space) own_log_.reset();  // LMDB may be ahead of the memtable now, so never flush again
    return done;
  }
  if (own_log_) {
    log_->begin_generation(std::move(retained));
  } else {
    log_.reset();
    ::unlink((lmdb_->path() / kWalFile).c_str());
    volume_.on_sync();
  }
  return {};
}

std::expected<void, StoreError> WalDisk::remember_promises() {
  promises_.emplace();
  for (const Table table : {Table::meta, Table::journal}) {
    const auto read = scan(table, {}, [&](ByteView key, ByteView value) {
      remember(table, key, value);
      return true;
    });
    if (!read) return read;
  }
  return {};
}

void WalDisk::remember(Table table, ByteView key, std::optional<ByteView> value) {
  if (!holds_promises(table)) return;
  const auto before = promises_->find(ByTableAndKey::Key(table, as_text(key)));
  if (before != promises_->end()) promises_->erase(before);
  if (!value) return;
  const ByteView kept = value->size() <= kMaxRememberedBytes ? *value : value->first(kChecksumBytes);
  promises_->insert(std::make_shared<Record>(copy_record(table, key, kept)));
}

Memtable WalDisk::abandon() {
  has_failed_ = true;
  own_log_.reset();
  Memtable records = log_ ? log_->memtable() : Memtable();
  if (promises_) records.merge(Memtable(*promises_));
  return records;
}

// Returns whether the log's time of modification has changed since the last call.
bool WalDisk::note_log_modified() const {
  struct stat file{};
  ::fstat(log_->descriptor(), &file);
  const auto time = std::chrono::seconds(file.st_mtim.tv_sec % (std::int64_t{1} << 32)) +
                    std::chrono::nanoseconds(file.st_mtim.tv_nsec);
  return std::exchange(log_modified_, time) != time;
}

// A file that was overwritten keeps its inode, so read its content back if its modification time has changed.
bool WalDisk::is_log_overwritten() const { return is_log_overwritten_ |= note_log_modified() && !log_->read_back(); }

std::expected<void, StoreError> WalDisk::check_in_place() const {
  if (auto in_place = lmdb_->check_in_place(); !in_place || !own_log_) return in_place;
  const std::optional<FileIdentity> found = identity_of(AT_FDCWD, lmdb_->path() / kWalFile);
  if (found && found->is_same_file(*own_log_) && found->bytes == own_log_->bytes && !is_log_overwritten()) return {};
  return std::unexpected(StoreError{
      fmt::format("{}/{} was {} while it was in use", where(), kWalFile, found ? "replaced or damaged" : "deleted")});
}

// --- reading

std::expected<void, StoreError> WalDisk::replay_log() const {
  auto manifest = lmdb_->get(Table::meta, as_bytes(kWalManifestKey));
  if (!manifest) return std::unexpected(manifest.error());
  if (log_ && *manifest == manifest_) return log_->catch_up();
  log_.reset();
  manifest_ = std::move(*manifest);
  if (!manifest_) return {};
  auto log = Wal::replay(lmdb_->path(), *manifest_, mode_, volume_);
  if (!log) return std::unexpected(log.error());
  log_.emplace(std::move(*log));
  return {};
}

std::expected<void, StoreError> WalDisk::follow_writer(Table table) const {
  if (mode_ == OpenMode::read_write || is_checkpoint_table(table)) return {};
  for (int attempt = 1;; ++attempt) {
    auto replayed = replay_log();
    if (replayed) return {};
    log_.reset();
    if (attempt == kReplayAttempts) return replayed;
    std::this_thread::sleep_for(kReplayPause);
  }
}

bool WalDisk::has_writer_flushed() const {
  return mode_ == OpenMode::read_only &&
         lmdb_->get(Table::meta, as_bytes(kWalManifestKey)).value_or(manifest_) != manifest_;
}

const Record* WalDisk::logged(Table table, ByteView key) const {
  if (!log_ || is_checkpoint_table(table)) return nullptr;
  const auto found = log_->memtable().find(ByTableAndKey::Key(table, as_text(key)));
  return found == log_->memtable().end() ? nullptr : found->get();
}

// Returns a copy of the table's records in the memtable, which may change at each read. It leaves out the manifest.
std::vector<RecordPtr> WalDisk::logged_from(Table table, ByteView from) const {
  std::vector<RecordPtr> records;
  if (!log_) return records;
  const Memtable& all = log_->memtable();
  for (auto at = all.lower_bound(ByTableAndKey::Key(table, as_text(from))); at != all.end() && (*at)->table == table;)
    records.push_back(*at++);
  if (table == Table::meta)
    records.insert(std::ranges::lower_bound(records, erased_manifest(), ByTableAndKey()), erased_manifest());
  return records;
}

std::expected<std::optional<Bytes>, StoreError> WalDisk::get(Table table, ByteView key) const {
  for (int attempt = 1;; ++attempt) {
    if (auto current = follow_writer(table); !current) return std::unexpected(current.error());
    if (const Record* const record = logged(table, key)) return record->value;
    auto value = lmdb_->get(table, key);
    if (is_checkpoint_table(table) || attempt == kReplayAttempts || !has_writer_flushed()) return value;
  }
}

// Merges the memtable with LMDB. A reader starts again if the writer flushed before the first read of LMDB.
std::expected<void, StoreError> WalDisk::scan(Table table, ByteView from, const RecordVisitor& visit) const {
  if (is_checkpoint_table(table)) return lmdb_->scan(table, from, visit);
  for (int attempt = 1;; ++attempt) {
    if (auto current = follow_writer(table); !current) return current;
    const std::vector<RecordPtr> newer = logged_from(table, from);
    auto next = newer.begin();
    bool goes_on = true;
    const auto visit_next = [&] {
      const Record& record = **next++;
      if (record.value) goes_on = visit(record.key, *record.value);
    };
    std::optional<bool> is_stale;
    const auto must_repeat = [&] {
      if (!is_stale) is_stale = attempt < kReplayAttempts && has_writer_flushed();
      return *is_stale;
    };
    auto done = lmdb_->scan(table, from, [&](ByteView key, ByteView value) {
      if (must_repeat()) return false;
      while (goes_on && next != newer.end() && as_text((*next)->key) < as_text(key)) visit_next();
      if (goes_on && (next == newer.end() || as_text((*next)->key) != as_text(key))) goes_on = visit(key, value);
      return goes_on;
    });
    if (done && must_repeat()) continue;
    while (done && goes_on && next != newer.end()) visit_next();
    return done;
  }
}

std::expected<void, StoreError> WalDisk::find_replaced(
    std::span<const Record> records, const std::function<void(const Record& record, ByteView before)>& visit) const {
  for (; promises_ && !mutant(Mutant::damaged_sum_subtracted) && !records.empty() && holds_promises(records[0].table);
       records = records.subspan(1)) {
    if (const auto before = promises_->find(records[0]); before != promises_->end())
      visit(records[0], *(*before)->value);
  }
  for (const Record& record : records) {
    if (const Record* const before = logged(record.table, record.key); before != nullptr && before->value)
      visit(record, *before->value);
  }
  return lmdb_->find_replaced(records, [&](const Record& record, ByteView before) {
    if (logged(record.table, record.key) == nullptr) visit(record, before);
  });
}

// The scan begins at LMDB's last key, and covers the whole table if the log has erased that key.
std::expected<std::optional<Bytes>, StoreError> WalDisk::last_key(Table table) const {
  auto flushed = lmdb_->last_key(table);
  if (!flushed || is_checkpoint_table(table)) return flushed;
  std::optional<Bytes> last;
  const auto note = [&](ByteView key, ByteView) {
    last.emplace(key.begin(), key.end());
    return true;
  };
  auto done = scan(table, flushed->value_or(Bytes()), note);
  if (done && !last) done = scan(table, {}, note);
  if (!done) return std::unexpected(done.error());
  return last;
}

std::expected<std::unique_ptr<FrozenTable>, StoreError> WalDisk::freeze(Table table) {
  BW_ASSERT(is_checkpoint_table(table));
  return lmdb_->freeze(table);
}

}  // namespace breakwater
