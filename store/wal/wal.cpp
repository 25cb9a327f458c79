// The write-ahead log, and its two layouts. A manifest: the checksum key 16 | the previous generation u64, and its
// blocks u32 | the keys of the retained journal records, each as a blob. A transaction, for each record: table u8 | key
// blob | has a value u8 | the value's beginning, as a blob | the length u32 of the suffix that it shares with an
// earlier value of the journal | if that is not 0, the last kTailBytes of that suffix.
#include "store/wal/wal.hpp"

#include <algorithm>

#include "core/assert.hpp"
#include "store/layout.hpp"

namespace breakwater {

namespace {

// A batch is recognized by its last bytes, which include the signature of its last request.
constexpr std::size_t kTailBytes = 128;
constexpr std::size_t kRecordOverheadBytes = 14;

std::string_view tail_of(const Bytes& value) {
  return value.size() < kTailBytes ? std::string_view() : as_text(ByteView(value).last(kTailBytes));
}

}  // namespace

std::expected<Wal, StoreError> Wal::create(const std::filesystem::path& directory, std::uint64_t generation,
                                           const Volume& volume) {
  const ShortHashKey key = volume.new_log_key();
  auto file = WalFile::create(directory, key, volume);
  if (!file) return std::unexpected(file.error());
  Wal log(std::move(*file), key);
  log.end_.generation = generation;
  return log;
}

std::expected<Wal, StoreError> Wal::replay(const std::filesystem::path& directory, ByteView manifest, OpenMode mode,
                                           const Volume& volume) {
  Reader in(unseal_value(Table::meta, as_bytes(kWalManifestKey), manifest).value_or(ByteView()));
  const auto key = in.fixed<ShortHashKey>();
  const WalPosition flushed{in.u64(), in.u32()};
  if (in.failed())
    return std::unexpected(StoreError{"the manifest of the write-ahead log in " + directory.string() + " is damaged"});
  auto file = WalFile::open(directory, key, mode, volume);
  if (!file) return std::unexpected(file.error());
  Wal log(std::move(*file), key);
  log.end_ = {flushed.generation, 0};
  auto done = in.finished() ? std::expected<void, StoreError>() : log.catch_up();
  Memtable retained;
  while (done && !in.finished()) {
    const auto vote = log.memtable_.find(ByTableAndKey::Key(Table::journal, as_text(in.blob(kMaxValueBytes))));
    if (in.failed() || log.end_ != flushed || vote == log.memtable_.end())
      return std::unexpected(log.file_.damage(log.end_, "is missing"));
    retained.insert(*vote);
  }
  log.begin_generation(std::move(retained));
  log.may_append_ = false;
  if (done) done = log.catch_up();
  if (const WalPosition last{flushed.generation, flushed.block - 1};
      done && !log.last_ && flushed.block > 0 && log.file_.was_never_written(last))
    return std::unexpected(log.file_.damage(last, "is missing, so that file is an old copy"));
  if (done && mode == OpenMode::read_write) done = log.check_end();
  if (done && mode == OpenMode::read_write && log.last_) {  // its sync may have failed, or never begun
    const auto last = log.file_.read(*log.last_);
    if (!last || !*last) return std::unexpected(log.file_.damage(*log.last_, "cannot be read again"));
    done = log.file_.write(*log.last_, **last);
  }
  if (!done) return std::unexpected(done.error());
  return log;
}

std::expected<void, StoreError> Wal::catch_up() {
  for (;;) {
    const auto transaction = file_.read(end_);
    if (!transaction) return std::unexpected(transaction.error());
    if (!*transaction) return {};
    if (!apply(**transaction)) return std::unexpected(file_.damage(end_, "does not decode"));
  }
}

Wal::Remains Wal::read_remains(const std::filesystem::path& directory, ByteView manifest) {
  Reader in(unseal_value(Table::meta, as_bytes(kWalManifestKey), manifest).value_or(ByteView()));
  const auto key = in.fixed<ShortHashKey>();
  const WalPosition flushed{in.u64(), in.u32()};
  Memtable retained;
  while (!in.failed() && !in.finished())
    retained.insert(std::make_shared<Record>(Record{Table::journal, to_bytes(in.text(kMaxValueBytes)), std::nullopt}));
  auto file = WalFile::open(directory, key, OpenMode::read_only);
  if (in.failed() || !file) return {retained, retained};

  // A damaged transaction may have replaced any vote before it.
  Wal log(std::move(*file), key);
  log.end_ = {flushed.generation, 0};
  if (log.catch_up() && log.end_ == flushed) {
    for (const RecordPtr& vote : log.memtable_) {
      if (retained.erase(vote) > 0) retained.insert(vote);
    }
  }
  log.begin_generation(std::move(retained));
  Remains remains = log.remains_of_generation();

  // If LMDB has lost its last transaction, the log is one generation ahead of the manifest.
  log.begin_generation({});
  Memtable later = log.remains_of_generation().all;
  std::erase_if(later, [](const RecordPtr& record) { return !record->value; });
  later.merge(remains.all);
  return {std::move(remains.prefix), std::move(later)};
}

Wal::Remains Wal::remains_of_generation() {
  static_cast<void>(catch_up());
  Memtable prefix = memtable_;
  while (end_.block < Volume::kLogBlocks) {
    const std::optional<Bytes> transaction = file_.read(end_).value_or(std::nullopt);
    if (!transaction || !apply(*transaction, LostBatch::skip_record)) ++end_.block;
  }
  return {std::move(prefix), memtable_};
}

bool Wal::has_room_for(std::span<const Record> records) const {
  std::size_t bytes = 0;
  for (const Record& r : records) bytes += kRecordOverheadBytes + r.key.size() + (r.value ? r.value->size() : 0);
  return may_append_ && file_.after(end_, bytes);
}

// The memtable gets the records by decoding what was written, so that it is the same as after a replay.
std::expected<void, StoreError> Wal::append(std::span<const Record> records) {
  const Bytes transaction = encode(records);
  if (auto written = file_.write(end_, transaction); !written) return written;
  const bool decodes = apply(transaction);
  BW_ASSERT(decodes);
  return {};
}

Bytes Wal::encode(std::span<const Record> records) const {
  Writer out;
  std::set<std::string_view> used;
  for (const Record& record : records) {
    out.u8(static_cast<std::uint8_t>(record.table)).blob(record.key).u8(record.value.has_value());
    if (!record.value) continue;
    const Bytes& value = *record.value;
    const auto batch = record.table == Table::archive ? batches_.find(tail_of(value)) : batches_.end();
    if (batch == batches_.end() || !used.insert(batch->first).second) {
      out.blob(value).u32(0);
      continue;
    }
    const Bytes& earlier = *batch->second->value;
    const auto shared = std::mismatch(value.rbegin(), value.rend(), earlier.rbegin(), earlier.rend()).first.base();
    out.blob({value.begin(), shared}).u32(static_cast<std::uint32_t>(value.end() - shared)).raw(as_bytes(batch->first));
  }
  return out.take();
}

bool Wal::apply(ByteView transaction, LostBatch lost_batch) {
  for (Reader in(transaction); !in.finished();) {
    const std::uint8_t table = in.u8();
    const ByteView key = in.blob(transaction.size());
    auto record = std::make_shared<Record>(Record{static_cast<Table>(table), Bytes(key.begin(), key.end()), {}});
    if (in.flag()) {
      const ByteView beginning = in.blob(transaction.size());
      Bytes& value = record->value.emplace(beginning.begin(), beginning.end());
      if (const std::uint32_t shared = in.u32(); shared > 0) {
        const auto batch = batches_.extract(as_text(in.raw(kTailBytes)));
        if (!batch && !in.failed() && lost_batch == LostBatch::skip_record) continue;
        if (!batch || shared > batch.mapped()->value->size()) return false;
        value.insert(value.end(), batch.mapped()->value->end() - shared, batch.mapped()->value->end());
      } else if (record->table == Table::journal && value.size() >= kTailBytes) {
        batches_.emplace(tail_of(value), record);
      }
    }
    if (in.failed() || table >= kTableCount) return false;
    retained_.erase(record);
    memtable_.erase(record);
    memtable_.insert(std::move(record));
  }
  last_ = std::exchange(end_, file_.after(end_, transaction.size()).value());
  return true;
}

// A vote can stay in the log for only one flush, because the generation after the next overwrites its half of the file.
Memtable Wal::votes_to_retain(std::span<const Record> records) const {
  Memtable votes;
  for (const RecordPtr& record : memtable_) {
    if (record->table == Table::journal && record->value && !retained_.contains(record)) votes.insert(record);
  }
  for (const Record& record : records) {
    if (const auto replaced = votes.find(record); replaced != votes.end()) votes.erase(replaced);
  }
  return votes;
}

Record Wal::next_manifest(const Memtable& retained) const {
  Writer out;
  out.fixed(key_).u64(end_.generation).u32(end_.block);
  for (const RecordPtr& vote : retained) out.blob(vote->key);
  return sealed({Table::meta, to_bytes(kWalManifestKey), out.take()});
}

void Wal::begin_generation(Memtable retained) {
  memtable_ = retained_ = std::move(retained);
  end_ = {end_.generation + 1, 0};
  last_.reset();
  may_append_ = true;
  batches_.clear();
}

bool Wal::read_back() const {
  if (!may_append_) return true;
  const auto found = file_.read(last_.value_or(end_));
  return found && found->has_value() == last_.has_value();
}

}  // namespace breakwater
