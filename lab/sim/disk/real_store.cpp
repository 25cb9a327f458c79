// Opens, writes and closes a real store. file_faults.cpp damages it.
#include "lab/sim/disk/real_store.hpp"

#include <fmt/format.h>

#include "core/assert.hpp"
#include "store/lmdb/blank_store.hpp"

namespace breakwater::sim {

namespace {

MemoryDisk copy_in_memory(const Disk& disk) {
  std::vector<Record> records;
  for (std::size_t t = 0; t < kTableCount; ++t) {
    BW_ASSERT(disk.scan(static_cast<Table>(t), {}, [&](ByteView key, ByteView value) {
      records.push_back(copy_record(static_cast<Table>(t), key, value));
      return true;
    }));
  }
  MemoryDisk copy;
  BW_ASSERT(copy.commit(records));
  return copy;
}

std::optional<Bytes> meta_record(const Disk& disk, std::string_view key) {
  return disk.get(Table::meta, as_bytes(key)).value();
}

// One seed gives one text, whatever the directory is called.
std::string without_path(std::string text, const std::filesystem::path& path) {
  for (std::size_t at = 0; (at = text.find(path.native())) != std::string::npos;)
    text.replace(at, path.native().size(), "store");
  return text;
}

}  // namespace

RealStore::RealStore(Context& context, ReplicaId id, MemoryDisk& mirror)
    : context_(context), id_(id), mirror_(mirror), random_(~(context.options.seed * Quorums::kIdLimit + id.value)) {
  volume_.log_blocks = context.options.log_blocks;
  volume_.new_log_key = [this] {
    Writer key;
    key.u64(random_.next());
    return *ShortHashKey::from(key.u64(random_.next()).bytes());
  };
  volume_.free_bytes = [this](const std::filesystem::path&) { return has_room_ ? UINTMAX_MAX : 0; };
  volume_.on_sync = [this] { on_sync(); };
  volume_.checks_in_child = false;
  wipe();
}

void RealStore::wipe() {
  BW_ASSERT(disk_ == nullptr && create_blank_store(directory_.path(), id_));
  oracle_ = {};
  mirror_ = copy_in_memory(*LmdbDisk::open(directory_.path(), OpenMode::read_only).value());
  oracle_.started(mirror_);
  found_.reset();
  undamaged_.reset();
  steps_to_cut_.reset();
  backups_ = {{directory_.read(), oracle_.transactions()}};
}

void RealStore::violate(std::string property, std::string_view what) const {
  context_.report(
      {std::move(property), without_path(fmt::format("replica {} {}", id_.value, what), directory_.path())});
}

void RealStore::note(std::string_view line) const {
  context_.note(without_path(fmt::format("replica {}: {}", id_.value, line), directory_.path()));
}

RealStore::Start RealStore::open(const StoreIdentity& identity) {
  const WorkMeter::Exemption exemption;
  Start start = try_open(identity);
  if (start != Start::opened && !is_without_power() && undamaged_) {
    note("the damage passes");
    close(false);
    put_back(*undamaged_);
    oracle_.forget_damage();
    if (steps_to_cut_) cut_power(*steps_to_cut_);
    start = try_open(identity);
  }
  if (start != Start::postponed) undamaged_.reset();
  return start;
}

void RealStore::put_back(const StoreImage& files) {
  for (const StoreFile file : {StoreFile::data, StoreFile::log}) directory_.replace(file, files.of(file));
  found_.reset();
}

RealStore::Start RealStore::try_open(const StoreIdentity& identity) {
  const StoreImage before = oracle_.has_damage() ? directory_.read() : StoreImage();
  const AgreedTime now(kEpochUs + 1000 * context_.now_ms());
  const std::uint64_t steps = durable_steps_;
  auto opened = open_trusted(directory_.path(), identity, now, found_, volume_);
  if (durable_steps_ > steps) oracle_.log_may_be_gone();
  if (opened) disk_ = std::move(opened->disk);
  if (is_without_power()) {
    context_.count("power-cut-in-start");
    return Start::postponed;
  }
  if (opened && opened->store.is_lost()) {
    if (!oracle_.may_refuse(false)) violate("whole-store-starts", "finds its store empty");
    context_.count("store-refused");
    return Start::lost;
  }
  if (opened) {
    for (const std::string& line : opened->fixed) note(line);
    const Start start = judge_start(*disk_);
    found_.reset();
    return start;
  }

  const StoreError& error = opened.error();
  note(error.message);
  const bool waits_for_room = error.is_transient && !has_room_;
  if (!oracle_.may_refuse(found_ && !waits_for_room))
    violate("whole-store-starts", "does not start, although its promises are whole: " + error.message);
  else if (!waits_for_room && directory_.read() != before) violate("stores", "has changed a store that it refuses");
  context_.count(waits_for_room ? "repair-waits-for-room" : "store-refused");
  return waits_for_room ? Start::postponed : Start::lost;
}

RealStore::Start RealStore::judge_start(const Disk& disk) {
  MemoryDisk content = copy_in_memory(disk);
  const PromiseOracle::Promises promises = oracle_.judge(content);
  if (promises == PromiseOracle::Promises::broken) violate("promises-kept", "starts with less than it has promised");
  if (promises == PromiseOracle::Promises::hidden_loss) context_.count("loss-hidden");
  if (promises != PromiseOracle::Promises::kept) return Start::lost;

  if (!oracle_.has_damage() && meta_record(content, "head") != meta_record(mirror_, "head"))
    violate("promises-kept", "starts at another transaction than its last, although nothing is damaged");
  if (meta_record(content, "repairs") != meta_record(mirror_, "repairs"))
    context_.count(!has_room_ ? "rebuilt-in-place" : found_ ? "rebuilt-from-memory" : "rebuilt");
  if (!meta_record(mirror_, "losses")) last_whole_ = mirror_;
  mirror_ = std::move(content);
  oracle_.started(mirror_);
  return Start::opened;
}

// The first durable step of a commit makes it count. A later one only deletes or creates a log.
std::expected<void, StoreError> RealStore::commit(std::span<const Record> records) {
  constexpr std::uint64_t kCommitsPerBackup = 16, kBackups = 4;
  if (random_.below(kCommitsPerBackup) == 0 && !oracle_.has_damage()) {
    if (backups_.size() == kBackups) backups_.erase(backups_.begin() + 1);
    backups_.push_back({directory_.read(), oracle_.transactions()});
  }

  const Bytes meta_pages = directory_.meta_pages();
  const std::uint64_t steps = durable_steps_;
  if (auto done = disk_->commit(records); !done || records.empty()) return done;
  if (durable_steps_ == steps) return std::unexpected(StoreError{"the power has failed"});
  undamaged_.reset();
  oracle_.synced(records, directory_.meta_pages() == meta_pages);
  return mirror_.commit(records);
}

std::optional<StoreDamage> RealStore::scrub() {
  const WorkMeter::Exemption exemption;
  const auto found = scrub_store(directory_.path(), [](double) { return true; }, volume_);
  if (!found) violate("stores", "cannot scrub its store: " + found.error().message);
  else if (*found && !oracle_.has_damage()) violate("stores", "finds damage in a sound store: " + (*found)->what);
  return found.value_or(std::nullopt);
}

void RealStore::close(bool is_clean) {
  const WorkMeter::Exemption exemption;
  const bool was_open = disk_ != nullptr;
  const std::uint64_t steps = durable_steps_;
  if (was_open && !is_clean) disk_->abandon();
  disk_.reset();
  if (durable_steps_ > steps) oracle_.log_may_be_gone();
  if (const std::optional<StoreImage> left = std::exchange(after_cut_, std::nullopt)) put_back(*left);
  if (was_open && !oracle_.has_damage()) backups_.front() = {directory_.read(), oracle_.transactions()};
}

void RealStore::cut_power(std::uint64_t skip) {
  steps_to_cut_ = skip;
  if (skip == 0) before_cut_ = directory_.read();
}

void RealStore::on_sync() {
  if (is_without_power()) return;
  if (steps_to_cut_ != 0u) {
    ++durable_steps_;
    if (steps_to_cut_) cut_power(*steps_to_cut_ - 1);
    return;
  }
  steps_to_cut_.reset();
  context_.count("power-cut");
  const bool completes = random_.percent(30);
  durable_steps_ += completes ? 1 : 0;
  after_cut_ = completes ? directory_.read() : tear(before_cut_, directory_.read(), random_);
}

void RealStore::end_faults() {
  steps_to_cut_.reset();
  has_room_ = true;
}

}  // namespace breakwater::sim
