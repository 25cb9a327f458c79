// LMDB behind the Disk interface. One process writes; others may open the same store read-only meanwhile.
#include "store/lmdb/lmdb_disk.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "store/files/bad_sectors.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/durable_tree.hpp"
#include "store/files/file_descriptor.hpp"
#include "store/files/new_files.hpp"
#include "store/files/system_errors.hpp"
#include "store/head.hpp"
#include "store/layout.hpp"
#include "store/lmdb/lmdb_files.hpp"
#include "store/lmdb/lmdb_handles.hpp"
#include "store/lmdb/preallocator.hpp"
#include "store/lmdb/snapshot_locks.hpp"
#include "store/mapping_faults.hpp"

namespace breakwater {

namespace {

// The file keeps at least this much space after LMDB's last page.
constexpr std::size_t kPreallocatedBytes = std::size_t{4} << 20;

// How many bytes of mapped files may stay resident in this process (see limit_mapped_pages()).
constexpr std::size_t kMaxMappedBytes = std::size_t{32} << 20;
// That limit is checked after this much reading, as peers may read an idle replica. Each scan counts kMinRead extra.
constexpr std::size_t kReadBetweenCleanups = std::size_t{8} << 20, kMinRead = std::size_t{64} << 10;

// A read-only disk reads this much per transaction, so that it pins the writer's pages only briefly.
constexpr std::size_t kPieceBytes = std::size_t{1} << 20;

}  // namespace

struct LmdbDisk::Environment {
  std::filesystem::path directory;  // as it was opened; for messages
  std::filesystem::path path;       // where check_in_place() expects the store
  MDB_env* env = nullptr;
  LostMap lost_map;
  int data_fd = -1;  // LMDB's descriptor of data.mdb; set only for a writer, as are the next two fields
  std::optional<FileIdentity> identity;
  std::uint64_t transaction = 0;     // the last LMDB transaction that this process has seen
  int lock_fd = -1;                  // held by a writer
  std::optional<SnapshotPins> pins;  // set for a writer, as is the next field
  std::optional<ExitOnUnreadablePage> exit_on_unreadable_page;
  mutable std::multiset<std::uint64_t> locked_snapshots;  // the transaction ids that a read-only disk is reading
  std::array<MDB_dbi, kTableCount> tables{};
  std::array<bool, kTableCount> present{};  // a reader may find that a table does not exist yet
  std::size_t map_bytes = 0;
  mutable std::size_t read_since_cleanup = 0;
  std::array<std::uint64_t, kTableCount> changes{};  // committed changes, per table
  StoreSize size;
  Preallocator preallocator;      // for data.mdb: LMDB's pages and the space reserved after them
  bool is_disk_full = false;      // the map then ends where the file does
  std::size_t wanted = 0;         // the most bytes that the last commit could need
  bool is_out_of_space = false;   // the last commit found no space, and none was freed since
  bool cannot_overwrite = false;  // the last commit found no space for copy-on-write
  bool failed = false;            // a commit failed: nothing more may be written
  std::optional<Salvaged> salvaged;
  bool is_marked = false;    // the marker file of a failed write still exists, as nothing could be written since
  std::set<Frozen*> frozen;  // the live snapshots

  ~Environment() {
    pins.reset();
    if (env != nullptr) mdb_env_close(env);
    if (lock_fd >= 0) ::close(lock_fd);
  }
  std::multiset<std::uint64_t>* locks() const { return lock_fd >= 0 ? nullptr : &locked_snapshots; }
  ReadSnapshot snapshot() const { return {env, locks()}; }
  std::expected<void, StoreError> scan(MDB_txn* txn, Table table, ByteView from, const RecordVisitor& visit) const;
  // These two return false if a writer may have reused the pages, so that the visited records must be discarded.
  std::expected<bool, StoreError> scan_in(const ReadSnapshot& txn, Table table, ByteView from,
                                          const RecordVisitor& visit) const;
  std::expected<bool, StoreError> scan_at_once(Table table, ByteView from, const RecordVisitor& visit) const;
  bool lock_directory();
  std::expected<void, StoreError> open_files(bool writes);
  std::expected<void, StoreError> open_tables(Transaction& txn, bool writes);

  // --- call these only between transactions; they return LMDB status codes
  std::size_t allocated_bytes() const { return preallocator.bytes() / page_bytes(env) * page_bytes(env); }
  int set_map(std::size_t bytes);
  int reserve_space(std::size_t bytes);
  int grow();
  int write(std::span<const Record* const> records);
  int write_nothing();
  void note_read(std::size_t bytes) const;

  StoreError error(const std::string& action, int status) const {
    const bool is_invalid = status == MDB_INVALID || status == MDB_VERSION_MISMATCH || status == MDB_CORRUPTED;
    const int cause = status == MDB_MAP_FULL ? ENOSPC : status;
    return {.message =
                fmt::format("{}: {}: {}; {}", (directory / kDataFile).string(), action, mdb_strerror(status),
                            is_invalid ? "it is not a store of this program, or it is damaged" : fix_for_errno(cause)),
            .is_transient = is_transient_errno(cause),
            .is_damage = !failed && (status == MDB_CORRUPTED || status == MDB_PAGE_NOTFOUND)};
  }
  StoreError no_space() const {
    const auto reached = [](WaitCause limit, std::string line) {
      return StoreError{.message = std::move(line), .no_space = true, .limit = limit};
    };
    rlimit files{};
    if (::getrlimit(RLIMIT_FSIZE, &files) == 0 && preallocator.bytes() + Preallocator::kStep > files.rlim_cur)
      return reached(WaitCause::file_size_limit, fmt::format("{}: {}", fix_for_errno(EFBIG), directory.string()));
    if (is_disk_full || cannot_overwrite)
      return {fmt::format("{}: the disk is full; free space on it", directory.string()), true};
    return reached(WaitCause::full_store, fmt::format("{}: the store has reached its greatest size of {} MiB",
                                                      directory.string(), size.max_map_bytes >> 20));
  }
};

// A read transaction that stays open. Meanwhile LMDB reuses no page, so every commit writes more and the file grows.
// The writer therefore opens it only just before the table changes. Resizing the map ends it, because the map may move.
class LmdbDisk::Frozen final : public FrozenTable {
 public:
  Frozen(Environment& environment, Table table) : environment_(environment), table_(table), changes_(changes()) {
    environment_.frozen.insert(this);
  }
  ~Frozen() override {
    environment_.frozen.erase(this);
    environment_.is_out_of_space = false;  // the pages that it pinned can be reused
  }
  Table table() const { return table_; }
  // Opens the read transaction, and returns LMDB's status. After a failure, the snapshot is lost at the next change.
  int pin() {
    if (txn_ != nullptr || changes_ != changes()) return 0;
    txn_ = std::make_unique<ReadSnapshot>(environment_.env, environment_.locks());
    const int status = (*txn_)->status();
    if (status != 0) release();
    return status;
  }
  void release() { txn_.reset(); }
  std::expected<bool, StoreError> scan(ByteView from, const RecordVisitor& visit) const override {
    if (txn_ == nullptr && changes_ != changes()) return false;
    return txn_ != nullptr ? environment_.scan_in(*txn_, table_, from, visit)
                           : environment_.scan_at_once(table_, from, visit);
  }

 private:
  std::uint64_t changes() const { return environment_.changes[static_cast<std::size_t>(table_)]; }

  Environment& environment_;
  const Table table_;
  const std::uint64_t changes_;  // the table's change count when it was frozen
  std::unique_ptr<ReadSnapshot> txn_;
};

int LmdbDisk::Environment::set_map(std::size_t bytes) {
  for (Frozen* reader : frozen) reader->release();
  const int status = resize_map(env, bytes);
  if (status == 0) map_bytes = bytes;
  return status;
}

// Reserves `bytes` after the used space, or as much as is available. Returns an LMDB or system error code.
int LmdbDisk::Environment::reserve_space(std::size_t bytes) {
  const auto there = preallocator.grow_to(std::min(used_bytes(env) + bytes, size.max_map_bytes));
  if (!there) return there.error();
  is_disk_full = !*there;
  return is_disk_full && map_bytes > allocated_bytes() ? set_map(allocated_bytes()) : 0;
}

// Doubles the map, up to its limit; MDB_MAP_FULL at the limit. Growing is costly for readers, so only a full map grows.
int LmdbDisk::Environment::grow() {
  const std::size_t limit = is_disk_full ? allocated_bytes() : size.max_map_bytes;
  return map_bytes >= limit ? MDB_MAP_FULL : set_map(std::min(2 * map_bytes, limit));
}

int LmdbDisk::Environment::write(std::span<const Record* const> records) {
  for (Frozen* reader : frozen) {
    if (std::ranges::contains(records, reader->table(), &Record::table)) reader->pin();
  }
  auto before = begin_reading(env);
  Transaction txn(env, 0);
  int status = txn.status();
  TableCursor cursor(txn.get(), tables);
  for (std::size_t i = 0; i < records.size() && status == 0; ++i) {
    const Record& record = *records[i];
    MDB_val key = view_of(record.key);
    if (record.value) {
      MDB_val value = view_of(*record.value);
      status = cursor.open_in(record.table);
      if (status == 0) status = cursor->put(key, value);
    } else {
      cursor.close();  // the deletion may remove the record that the cursor is on
      status = mdb_del(txn.get(), tables[static_cast<std::size_t>(record.table)], &key, nullptr);
      if (status == MDB_NOTFOUND) status = 0;
    }
  }
  cursor.close();  // before its transaction ends
  if (status == 0) status = txn.commit();
  if (status != 0) return status;
  if (pins) pins->keep_if_locked(std::move(before));
  for (const Record* record : records) ++changes[static_cast<std::size_t>(record->table)];
  return 0;
}

// Commits a transaction that changes no record. This makes LMDB overwrite its older meta page.
int LmdbDisk::Environment::write_nothing() {
  Transaction txn(env, 0);
  const MDB_dbi table = tables[static_cast<std::size_t>(Table::meta)];
  const Bytes beside_head = Writer().raw(head_key()).u8(0).take();  // so that the head gets a new page
  MDB_val key = view_of(beside_head), value = key;
  int status = txn.status();
  if (status == 0) status = mdb_put(txn.get(), table, &key, &value, 0);
  if (status == 0) status = mdb_del(txn.get(), table, &key, nullptr);
  return status == 0 ? txn.commit() : status;
}

void LmdbDisk::Environment::note_read(std::size_t bytes) const {
  read_since_cleanup += bytes;
  if (read_since_cleanup < kReadBetweenCleanups) return;
  read_since_cleanup = 0;
  limit_mapped_pages(descriptor_of(env), kMaxMappedBytes);
}

LmdbDisk::LmdbDisk(std::unique_ptr<Environment> environment) : environment_(std::move(environment)) {}
LmdbDisk::~LmdbDisk() = default;

std::uint64_t LmdbDisk::bytes_in(Table table) const {
  const Environment& e = *environment_;
  const ReadSnapshot txn = e.snapshot();
  MDB_stat stat{};
  const MDB_dbi dbi = e.tables[static_cast<std::size_t>(table)];
  if (txn->status() != 0 || mdb_stat(txn->get(), dbi, &stat) != 0) return 0;
  return (stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages) * std::uint64_t{stat.ms_psize};
}

// True when less than 1/32 of the file system is free.
bool LmdbDisk::is_low_on_space() const {
  struct statvfs disk{};
  return ::fstatvfs(environment_->data_fd, &disk) == 0 && disk.f_bavail < disk.f_blocks / 32;
}

std::string LmdbDisk::where() const { return environment_->directory.string(); }

void LmdbDisk::use_path(const std::filesystem::path& directory) { environment_->path = directory; }
const std::filesystem::path& LmdbDisk::path() const { return environment_->path; }

// An overwritten file keeps its inode. So this also checks the file's size and its last transaction.
std::expected<void, StoreError> LmdbDisk::check_in_place() const {
  const Environment& e = *environment_;
  if (!e.identity) return {};
  const std::optional<FileIdentity> found = identity_of(AT_FDCWD, e.path / kDataFile);
  if (!found && errno != ENOENT && errno != ENOTDIR) return std::unexpected(e.error("cannot be found", errno));
  if (found && found->is_same_file(*e.identity) && found->bytes >= e.preallocator.bytes() &&
      last_transaction(e.env) == e.transaction)
    return {};
  return std::unexpected(StoreError{fmt::format("{} was {} while it was in use", (e.directory / kDataFile).string(),
                                                found ? "replaced or damaged" : "deleted")});
}

std::expected<void, StoreError> LmdbDisk::copy_compacted_to(const std::filesystem::path& file) const {
  const FileDescriptor out = create_file(file, O_WRONLY | O_EXCL);
  int status = out.is_open() ? map_status(environment_->env) : errno;
  if (status == 0) status = mdb_env_copyfd2(environment_->env, out.get(), MDB_CP_COMPACT);
  if (status == 0 && ::fsync(out.get()) != 0) status = errno;
  if (status == 0) return {};
  return std::unexpected(environment_->error("cannot write a compacted copy", status));
}

// It copies page by page, so that an audit of the copy also sees any damage.
std::expected<bool, StoreError> LmdbDisk::copy_to(const std::filesystem::path& directory) const {
  const Environment& e = *environment_;
  const auto failure = [&](int status) {
    return std::unexpected(e.error(fmt::format("cannot copy it to {}", directory.string()), status));
  };
  const FileDescriptor out = create_file(directory / kDataFile, O_WRONLY | O_EXCL);
  if (!out.is_open()) return failure(errno);
  const ReadSnapshot txn = e.snapshot();
  if (txn->status() != 0) return failure(txn->status());

  // The meta pages are copied first. If they are of a later commit, the snapshot protects that commit's pages too.
  const int in = descriptor_of(e.env);
  auto copied = copy_sectors(in, out.get(), 0, 2 * page_bytes(e.env));
  if (copied) copied = copy_sectors(in, out.get(), copied->bytes, used_bytes(e.env));
  if (!copied) return failure(copied.error());
  const bool is_intact = txn.is_intact();

  // The copy must hold no commit that a power loss could still take back.
  if ((::fdatasync(in) != 0 && errno == EIO) || ::fsync(out.get()) != 0) return failure(errno);
  if (const auto named = sync_directory(directory); !named) return failure(named.error());
  return is_intact;
}

const std::optional<Salvaged>& LmdbDisk::salvaged() const { return environment_->salvaged; }

std::expected<std::unique_ptr<LmdbDisk>, StoreError> LmdbDisk::open(const std::filesystem::path& directory,
                                                                    OpenMode mode, StoreSize size,
                                                                    const FileVerifier& verify) {
  if (auto error = lmdb_version_error()) return std::unexpected(std::move(*error));
  auto e = std::make_unique<Environment>();
  e->path = e->directory = directory;
  e->size = size;
  const bool writes = mode == OpenMode::read_write;
  std::error_code failure;
  const bool has_file = std::filesystem::exists(directory / kDataFile, failure);
  // A new store must not inherit the marker of a failed write: check_file() would then accept a lost transaction.
  if (writes && !has_file && !failure && std::filesystem::exists(write_failure_marker(directory), failure)) {
    return std::unexpected(StoreError{fmt::format(
        "{} marks a store that is not there; mount its disk, or remove this mark if that store is gone for good",
        write_failure_marker(directory).string())});
  }
  if (writes && !std::filesystem::exists(directory, failure)) {
    create_directories_durably(directory, failure);
    if (!failure) std::filesystem::permissions(directory, std::filesystem::perms::owner_all, failure);
    if (failure)
      return std::unexpected(
          StoreError{.message = fmt::format("{}: cannot create: {}", directory.string(), failure.message()),
                     .is_transient = is_transient_errno(failure.value())});
  }
  if (!writes && !has_file) {
    return std::unexpected(
        StoreError{fmt::format("{} holds no store yet; start its replica first", directory.string())});
  }
  if (!writes) {
    if (auto error = sparse_file_error(directory / kDataFile)) return std::unexpected(std::move(*error));
  }
  if (writes) {
    if (!e->lock_directory())
      return std::unexpected(errno == EWOULDBLOCK ? store_in_use(directory) : e->error("cannot open", errno));
    auto salvaged = salvage_if_marked(directory);
    if (!salvaged) return std::unexpected(std::move(salvaged.error()));
    e->salvaged = *salvaged;
  }
  if (verify) {
    if (auto sound = verify(); !sound) return std::unexpected(std::move(sound.error()));
  }
  if (auto opened = e->open_files(writes); !opened) return std::unexpected(std::move(opened.error()));
  if (e->salvaged) {
    const std::uint64_t last_good = last_transaction(e->env);
    const int status = e->write_nothing();
    e->is_marked = status != 0;
    if (e->is_marked) (void)mark_write_failure(directory, last_good);
    else clear_write_failure(directory);
    if (status != 0 && status != MDB_MAP_FULL) return std::unexpected(e->error("cannot write", status));
  }
  e->transaction = last_transaction(e->env);
  return std::unique_ptr<LmdbDisk>(new LmdbDisk(std::move(e)));
}

// We lock the directory itself, so that the lock needs no file.
bool LmdbDisk::Environment::lock_directory() {
  lock_fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  return lock_fd >= 0 && ::flock(lock_fd, LOCK_EX | LOCK_NB) == 0;
}

std::expected<void, StoreError> LmdbDisk::Environment::open_files(bool writes) {
  handle_mapping_faults();
  if (writes) exit_on_unreadable_page.emplace();
  int status = writes && !std::filesystem::exists(directory / kDataFile) ? create_data_file(directory) : 0;
  if (status == 0) status = mdb_env_create(&env);
  if (status == 0) status = mdb_env_set_userctx(env, &lost_map);
  if (status == 0) status = mdb_env_set_maxdbs(env, 16);
  const std::size_t bytes = writes ? std::min(size.initial_map_bytes, size.max_map_bytes) : reader_map_bytes(directory);
  if (status == 0) status = mdb_env_set_mapsize(env, bytes);
  if (status == 0) {
    status = writes ? open_with_private_lock_file(env, directory)
                    : mdb_env_open(env, directory.c_str(), MDB_RDONLY | MDB_NOLOCK | MDB_NOTLS, 0600);
  }
  if (status != 0) return std::unexpected(error("cannot open", status));

  map_bytes = map_info(env).me_mapsize;
  if (!writes && map_bytes > reader_map_bytes(directory)) return std::unexpected(error("cannot open", MDB_INVALID));
  if (!writes) return open_tables(*snapshot(), writes);

  pins.emplace(env, lock_fd);
  data_fd = descriptor_of(env);
  identity = identity_of(data_fd, "");
  preallocator = Preallocator(data_fd);
  status = preallocator.cut_at_hole(used_bytes(env));
  if (status == 0) status = reserve_space(kPreallocatedBytes);
  if (status != 0) return std::unexpected(error("cannot reserve disk space", status));
  Transaction txn(env, 0);
  return open_tables(txn, writes);
}

std::expected<void, StoreError> LmdbDisk::Environment::open_tables(Transaction& txn, bool writes) {
  if (txn.status() != 0) return std::unexpected(error("cannot read", txn.status()));
  for (std::size_t t = 0; t < kTableCount; ++t) {
    const std::string name(name_of(static_cast<Table>(t)));
    const int status = mdb_dbi_open(txn.get(), name.c_str(), writes ? MDB_CREATE : 0u, &tables[t]);
    present[t] = status == 0;
    if (status != 0 && !(status == MDB_NOTFOUND && !writes)) {
      return std::unexpected(error(fmt::format("cannot open table {}", name), status));
    }
  }
  const std::uint64_t last_good = last_transaction(env);
  const int status = txn.commit();
  if (status == 0) return {};
  if (writes && status != MDB_MAP_FULL) (void)mark_write_failure(directory, last_good);
  return std::unexpected(error("cannot open its tables", status));
}

std::expected<void, StoreError> LmdbDisk::commit(std::span<const Record> records) {
  std::vector<const Record*> all;
  for (const Record& record : records) all.push_back(&record);
  return commit_all(all);
}

std::expected<void, StoreError> LmdbDisk::commit_all(std::span<const Record* const> records) {
  Environment& e = *environment_;
  if (e.failed)
    return std::unexpected(
        StoreError{fmt::format("{}: an earlier transaction failed; this replica must stop", where())});
  if (!may_have_space()) return std::unexpected(e.no_space());
  const std::uint64_t last_good = last_transaction(e.env);
  if (e.identity && last_good != e.transaction) return check_in_place();
  e.wanted = std::max(kPreallocatedBytes, max_bytes_of(e.env, e.tables, records));
  e.cannot_overwrite = lacks_space_to_overwrite(e.data_fd, e.wanted);
  if (e.cannot_overwrite) return std::unexpected(e.no_space());
  int status = e.reserve_space(e.wanted);
  if (status == 0) status = e.write(records);
  while (status == MDB_MAP_FULL) {
    // Nothing has been written yet, and no transaction is open.
    status = e.grow();
    if (status != 0) break;
    status = e.write(records);
  }
  if (status == MDB_MAP_FULL && !e.frozen.empty()) {
    status = e.set_map(e.map_bytes);  // this releases the old pages that the snapshots pin
    if (status == 0) status = e.write(records);
  }
  e.is_out_of_space = status == MDB_MAP_FULL;
  if (status == 0) {
    e.transaction = last_transaction(e.env);
    if (auto in_place = check_in_place(); !in_place) return in_place;  // after the sync, to cover the whole commit
    // While the marker of a failed write exists, check_file() would accept the loss of this transaction.
    if (std::exchange(e.is_marked, false)) clear_write_failure(e.path);
    limit_mapped_pages(e.data_fd, 0);  // release all mapped pages: the next checkpoint needs others
    return {};
  }
  if (e.is_out_of_space) return std::unexpected(e.no_space());
  e.failed = true;
  StoreError failure = e.error("a transaction failed", status);
  if (e.lock_fd >= 0 && !mark_write_failure(e.path, last_good)) {  // a reader's commit was refused, and wrote nothing
    failure.message += fmt::format(
        "; {} cannot be written: if this process ends before it is, restart this machine before this replica, or it "
        "may trust data that never reached the disk",
        write_failure_marker(e.directory).string());
  }
  return std::unexpected(std::move(failure));
}

// A transaction that did not fit is retried only after the file has grown or a reader has left. Errors are not reported
// here, because the commit will hit them again.
bool LmdbDisk::may_have_space() {
  Environment& e = *environment_;
  if (e.cannot_overwrite) return !lacks_space_to_overwrite(e.data_fd, e.wanted);
  if (!e.is_out_of_space) return true;
  const std::size_t had = e.preallocator.bytes();
  const int status = e.reserve_space(e.wanted);
  e.is_out_of_space =
      status == 0 && e.is_disk_full && e.preallocator.bytes() == had && !(e.pins && e.pins->release_unlocked());
  return !e.is_out_of_space;
}

std::expected<std::optional<Bytes>, StoreError> LmdbDisk::get(Table table, ByteView key) const {
  std::optional<Bytes> found;
  const auto scanned = environment_->scan_at_once(table, key, [&](ByteView at, ByteView value) {
    if (std::ranges::equal(at, key)) found.emplace(value.begin(), value.end());
    return false;
  });
  if (!scanned) return std::unexpected(scanned.error());
  if (!*scanned) return get(table, key);
  return found;
}

std::expected<void, StoreError> LmdbDisk::scan(Table table, ByteView from, const RecordVisitor& visit) const {
  if (environment_->lock_fd >= 0) {
    if (const auto read = environment_->scan_at_once(table, from, visit); !read) return std::unexpected(read.error());
    return {};
  }
  std::vector<std::pair<Bytes, Bytes>> piece;
  std::optional<Bytes> last;  // the last key of the previous piece
  for (std::size_t max_bytes = kPieceBytes;;) {
    bool goes_on = !last;
    std::size_t bytes = 0;
    piece.clear();
    auto read = environment_->scan_at_once(table, last ? ByteView(*last) : from, [&](ByteView key, ByteView value) {
      if (!goes_on) return goes_on = std::ranges::equal(key, *last);
      piece.emplace_back(Bytes(key.begin(), key.end()), Bytes(value.begin(), value.end()));
      return (bytes += key.size() + value.size()) < max_bytes;
    });
    if (!read) return std::unexpected(read.error());
    if (!*read) {
      max_bytes /= 2;
      continue;
    }
    max_bytes = std::min(2 * max_bytes + 1, kPieceBytes);
    if (!goes_on) {
      return std::unexpected(StoreError::not_of_the_store(
          fmt::format("{}: its replica has dropped {}/{} before the next records could be read; try again", where(),
                      name_of(table), to_hex(*last))));
    }
    for (const auto& [key, value] : piece) {
      if (!visit(key, value)) return {};
    }
    if (piece.empty()) return {};
    last = std::move(piece.back().first);
  }
}

std::expected<bool, StoreError> LmdbDisk::Environment::scan_at_once(Table table, ByteView from,
                                                                    const RecordVisitor& visit) const {
  return present[static_cast<std::size_t>(table)] ? scan_in(snapshot(), table, from, visit) : true;
}

std::expected<bool, StoreError> LmdbDisk::Environment::scan_in(const ReadSnapshot& txn, Table table, ByteView from,
                                                               const RecordVisitor& visit) const {
  if (txn->status() != 0) return std::unexpected(error("cannot read", txn->status()));
  if (!txn.is_intact()) return false;
  const auto done = scan(txn->get(), table, from, visit);
  if (!txn.is_intact()) return false;
  if (!done) return std::unexpected(done.error());
  return true;
}

std::expected<void, StoreError> LmdbDisk::Environment::scan(MDB_txn* txn, Table table, ByteView from,
                                                            const RecordVisitor& visit) const {
  Cursor cursor(txn, tables[static_cast<std::size_t>(table)]);
  if (cursor.status() != 0) return std::unexpected(error("cannot read", cursor.status()));
  MDB_val key = view_of(from);
  MDB_val value{};
  int status = cursor.move(key, value, from.empty() ? MDB_FIRST : MDB_SET_RANGE);
  note_read(kMinRead);
  while (status == 0) {
    note_read(value.mv_size);
    if (!visit(bytes_of(key), bytes_of(value))) break;
    const ByteView previous = bytes_of(key);
    status = cursor.move(key, value, MDB_NEXT);
    if (status == 0 && !std::ranges::lexicographical_compare(previous, bytes_of(key))) {  // keys must rise
      return std::unexpected(StoreError::damage(
          fmt::format("{} is damaged: the keys of {} are out of order", directory.string(), name_of(table))));
    }
  }
  if (status != 0 && status != MDB_NOTFOUND) return std::unexpected(error("cannot read", status));
  return {};
}

std::expected<void, StoreError> LmdbDisk::find_replaced(
    std::span<const Record> records, const std::function<void(const Record& record, ByteView before)>& visit) const {
  const Environment& e = *environment_;
  const ReadSnapshot txn = e.snapshot();
  int status = txn->status();
  TableCursor cursor(txn->get(), e.tables);
  for (const Record& record : records) {
    MDB_val key = view_of(record.key), before{};
    if (status == 0) status = cursor.open_in(record.table);
    if (status == 0) status = cursor->move(key, before, MDB_SET);
    if (status == 0) visit(record, bytes_of(before));
    if (status == MDB_NOTFOUND) status = 0;
  }
  if (status != 0) return std::unexpected(e.error("cannot read", status));
  return {};
}

std::expected<std::unique_ptr<FrozenTable>, StoreError> LmdbDisk::freeze(Table table) {
  auto frozen = std::make_unique<Frozen>(*environment_, table);
  const int status = environment_->lock_fd >= 0 ? 0 : frozen->pin();  // a reader cannot know when the table changes
  if (status != 0) return std::unexpected(environment_->error("cannot read", status));
  return frozen;
}

std::expected<std::optional<Bytes>, StoreError> LmdbDisk::last_key(Table table) const {
  const Environment& e = *environment_;
  const std::size_t t = static_cast<std::size_t>(table);
  if (!e.present[t]) return std::optional<Bytes>{};
  const ReadSnapshot txn = e.snapshot();
  if (txn->status() != 0) return std::unexpected(e.error("cannot read", txn->status()));
  Cursor cursor(txn->get(), e.tables[t]);
  MDB_val key{}, value{};
  const int status = cursor.status() == 0 ? cursor.move(key, value, MDB_LAST) : cursor.status();
  Bytes found(bytes_of(key).begin(), bytes_of(key).end());
  if (!txn.is_intact()) return last_key(table);
  if (status == MDB_NOTFOUND) return std::optional<Bytes>{};
  if (status != 0) return std::unexpected(e.error("cannot read", status));
  return found;
}

}  // namespace breakwater
