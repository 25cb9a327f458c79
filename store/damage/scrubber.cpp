#include "store/damage/scrubber.hpp"

#include <fmt/format.h>
#include <pthread.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstring>
#include <deque>
#include <set>

#include "store/files/bad_sectors.hpp"
#include "store/lmdb/lmdb_check.hpp"
#include "store/lmdb/tree_walker.hpp"
#include "store/wal/wal.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kScrubPieceBytes = std::size_t{1} << 20;
// A write that is under way can look like damage, but not so often in a row.
constexpr int kSightingsOfDamage = 4;
constexpr std::chrono::milliseconds kPauseBetweenSightings(20);

// The data file as the disk has it now. It reads pages when they are needed, and keeps them.
class UncachedFile {
 public:
  explicit UncachedFile(int file) : file_(file) {
    constexpr std::size_t kMetaPagesBytes = std::size_t{64} << 10;
    struct stat status{};
    ::fstat(file, &status);
    size_ = static_cast<std::size_t>(status.st_size);
    alignment_ = std::clamp<std::size_t>(std::bit_floor<std::size_t>(status.st_blksize), 4096, kMetaPagesBytes);
    const ByteView meta_pages = read(0, std::min(size_, kMetaPagesBytes));
    pages = lmdb::PageFile::open(meta_pages, size_, std::bind_front(&UncachedFile::read, this));
    if (pages && pages->damage()) pages = std::unexpected(*pages->damage());
  }
  UncachedFile(const UncachedFile&) = delete;

  std::uint64_t transaction() const { return pages ? pages->newest().transaction : 0; }

  std::expected<lmdb::PageFile, lmdb::Damage> pages = std::unexpected("");
  std::size_t bytes_read = 0;
  int error = 0;  // of a read that failed for another cause than a bad sector

 private:
  ByteView read(std::size_t offset, std::size_t bytes) {
    if (bytes_read + bytes > 2 * kMaxValueBytes) return {};  // only damage makes a piece so long
    const std::size_t skipped = offset % alignment_,
                      length = (skipped + bytes + alignment_ - 1) / alignment_ * alignment_;
    Bytes& buffer = buffers_.emplace_back(length + alignment_);
    void* begin = buffer.data();
    std::size_t room = buffer.size();
    const std::span aligned(static_cast<std::uint8_t*>(std::align(alignment_, length, begin, room)), length);
    if (const auto done = read_sectors(file_, aligned, offset - skipped); !done) error = done.error();
    bytes_read += length;
    return aligned.subspan(skipped, bytes);
  }

  const int file_;
  std::size_t size_ = 0, alignment_ = 0;
  std::deque<Bytes> buffers_;
};

class ScrubPass {
 public:
  ScrubPass(const std::filesystem::path& directory, const ScrubPause& pause, const Volume& volume)
      : directory_(directory), pause_(pause), volume_(volume), file_(open_past_cache(directory / kDataFile)) {
    if (!file_.is_open()) error_ = errno;
  }

  std::expected<std::optional<StoreDamage>, StoreError> run() {
    for (std::size_t t = 0; t < kTableCount; ++t) {
      const auto table = static_cast<Table>(t);
      for (int sightings = 1; !scrub_table(table) && error_ == 0 && !damage_; ++sightings) {
        if (sightings == kSightingsOfDamage) damage_ = {fmt::format("table {} differs from its head", name_of(table))};
      }
    }
    for (int sightings = 1; error_ == 0 && !damage_ && !is_log_sound(sightings == kSightingsOfDamage); ++sightings) {
      if (!pause_(0)) error_ = ECANCELED;
    }
    if (error_ == 0) return damage_;
    return std::unexpected(StoreError{fmt::format("{}: {}", directory_.string(), std::strerror(error_))});
  }

 private:
  // Returns false if the table has not changed meanwhile, and yet its intact records do not add up to the head's sum.
  bool scrub_table(Table table) {
    RecordSieve sieve(table);
    std::set<std::optional<TableDigest>> sums;  // two at most
    int sightings = 0;
    for (bool has_more = true; has_more && error_ == 0;) {
      const UncachedFile file(file_.get());
      RecordSieve extended = sieve;
      const bool is_cut = read_piece(file, table, extended);
      if (sums.size() < 2) sums.insert(expected_sum(file, table));
      error_ = file.error;

      if (extended.holes().size() > sieve.holes().size() && !damage_) {
        // LMDB reuses no page of a transaction during the next two.
        const bool was_overtaken = UncachedFile(file_.get()).transaction() > file.transaction() + 1;
        if (was_overtaken) piece_bytes_ /= 2;
        if (was_overtaken || ++sightings < kSightingsOfDamage) {
          if (!pause_(0)) error_ = ECANCELED;
          continue;
        }
        damage_ = {file.pages ? fmt::format("table {} has a record or a page that does not verify", name_of(table))
                              : file.pages.error()};
      }

      sieve = std::move(extended);
      has_more = is_cut;
      sightings = 0;
      piece_bytes_ = std::min(kScrubPieceBytes, 2 * piece_bytes_ + 1);
      if (!damage_ && !pause_(share_of(file))) error_ = ECANCELED;
    }
    if (damage_ && table == Table::leaves) damage_->leaf_holes = sieve.holes();
    return sums.size() != 1 || !*sums.begin() || *sums.begin() == sieve.intact();
  }

  // The head does not count the manifest of the write-ahead log, but it counts the votes that stay in that log.
  static std::optional<TableDigest> expected_sum(const UncachedFile& file, Table table) {
    const auto head = file.pages ? head_of(*file.pages, file.pages->newest()).value_or(std::nullopt) : std::nullopt;
    if (!head || table == Table::journal) return std::nullopt;
    TableDigest sum = head->of(table);
    if (const auto manifest = table == Table::meta ? manifest_in(file) : std::nullopt) sum.add(*manifest);
    return sum;
  }

  static std::optional<ByteView> manifest_in(const UncachedFile& file) {
    return meta_value(*file.pages, file.pages->newest(), as_bytes(kWalManifestKey)).value_or(std::nullopt);
  }

  // Returns whether the table goes on after this piece. A piece ends at an intact record.
  bool read_piece(const UncachedFile& file, Table table, RecordSieve& sieve) const {
    if (!file.pages) return sieve.add({}, {});
    const Bytes resumed_at = sieve.last_key();
    bool is_cut = false;
    lmdb::walk_table(*file.pages, file.pages->newest(), table, resumed_at, [&](ByteView key, ByteView sealed) {
      if (!key.empty() && sieve.last_key() == resumed_at && std::ranges::equal(key, resumed_at)) return true;
      is_cut = sieve.add(key, sealed) && file.bytes_read >= piece_bytes_;
      return !is_cut;
    });
    return is_cut;
  }

  static double share_of(const UncachedFile& file) {
    const lmdb::Meta& meta = file.pages->newest();
    return static_cast<double>(file.bytes_read) / static_cast<double>((meta.last_page + 1) * meta.page_bytes);
  }

  // If `is_last_sighting`, it records the damage that it sees.
  bool is_log_sound(bool is_last_sighting) {
    const UncachedFile file(file_.get());
    if (!file.pages) return true;  // the next pass looks at the meta pages again
    const auto manifest = manifest_in(file);
    if (!manifest) return true;
    const auto log = Wal::replay(directory_, *manifest, OpenMode::read_only, volume_);
    if ((log && !log->has_flipped_bit()) || UncachedFile(file_.get()).transaction() != file.transaction())
      return true;  // a flush ends the generation
    if (!log && log.error().store_is_sound) error_ = EAGAIN;
    else if (is_last_sighting) damage_ = {"its write-ahead log does not verify"};
    return false;
  }

  const std::filesystem::path& directory_;
  const ScrubPause& pause_;
  const Volume& volume_;
  const FileDescriptor file_;
  std::size_t piece_bytes_ = kScrubPieceBytes;
  int error_ = 0;
  std::optional<StoreDamage> damage_;
};

}  // namespace

std::expected<std::optional<StoreDamage>, StoreError> scrub_store(const std::filesystem::path& directory,
                                                                  const ScrubPause& pause, const Volume& volume) try {
  return ScrubPass(directory, pause, volume).run();
} catch (const std::bad_alloc&) {
  return std::unexpected(StoreError::transient("out of memory"));
}

Scrubber::Scrubber(std::filesystem::path directory, Warn warn)
    : directory_(std::move(directory)),
      warn_(std::move(warn)),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

Scrubber::Clock::duration Scrubber::since_complete_check() const {
  const std::lock_guard lock(mutex_);
  return Clock::now() - checked_at_;
}

std::optional<StoreDamage> Scrubber::damage() const {
  const std::lock_guard lock(mutex_);
  return damage_;
}

void Scrubber::run(const std::stop_token& stop) {
  ::pthread_setname_np(::pthread_self(), "bw-scrubber");
  bool has_warned = false;
  for (Clock::duration pass{};
       rest(stop, std::clamp<Clock::duration>(kRestsPerPass * pass, kShortestRest, kLongestPass));) {
    const Clock::time_point begun = Clock::now();
    Clock::time_point rested_at = begun;
    auto found = scrub_store(directory_, [&](double share) {
      if (share == 0) return rest(stop, kPauseBetweenSightings);
      const auto longest = std::chrono::duration_cast<Clock::duration>(share * kLongestPass);
      const bool goes_on = rest(stop, std::min(kRestsPerRead * (Clock::now() - rested_at), longest));
      rested_at = Clock::now();
      return goes_on;
    });
    if (!found && !stop.stop_requested() && !has_warned)
      warn_("the check of its store did not finish, and begins again: " + found.error().message);
    has_warned = !found;
    pass = found ? Clock::now() - begun : Clock::duration{};
    if (!found) continue;

    const std::lock_guard lock(mutex_);
    checked_at_ = Clock::now();
    damage_ = std::move(*found);
    if (damage_) return;
  }
}

// Returns false if the thread must end.
bool Scrubber::rest(const std::stop_token& stop, Clock::duration time) {
  std::unique_lock lock(mutex_);
  never_notified_.wait_for(lock, stop, time, [] { return false; });
  return !stop.stop_requested();
}

}  // namespace breakwater
