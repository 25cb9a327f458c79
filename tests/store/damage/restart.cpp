#include "tests/store/damage/restart.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "booking/booking_machine.hpp"
#include "crypto/hash/digest.hpp"
#include "node/host/shared_settings.hpp"
#include "node/os/system_environment.hpp"
#include "replica/repair/rebuild.hpp"
#include "replica/repair/store_guard.hpp"
#include "replica/replica.hpp"
#include "store/lmdb/lmdb_disk.hpp"
#include "store/memory_disk.hpp"

namespace breakwater::damage {

namespace {

constexpr std::uint64_t kNowUs = 1'900'000'000'000'000;  // later than any cluster's run
constexpr int kTicks = 3;
constexpr std::size_t kMapBytes = std::size_t{64} << 20;
constexpr std::size_t kRetried = 4;

// Everything that leaves the replica, in order.
class Recorder final : public MessageSender {
 public:
  explicit Recorder(const HostedEngine& engine) : engine_(engine) {}
  void send(std::optional<ReplicaId> to, const MessagePtr& message) override {
    said_.u32(to ? to->value : ~0u).blob(engine_.encode(*message));
  }
  void reply(const Reply& reply) override {
    said_.u32(reply.client.value).u64(reply.number.value).u8(static_cast<std::uint8_t>(reply.status));
    said_.u64(reply.sequence.value);
    said_.raw(reply.results.encoded());
  }
  Digest digest() const { return hash("said", said_.bytes()); }

 private:
  const HostedEngine& engine_;
  Writer said_;
};

Digest content_of(const Store& store, std::initializer_list<Table> tables) {
  Writer all;
  for (const Table table : tables) {
    const auto read = store.scan(table, {}, [&](ByteView key, ByteView value) {
      if (!is_head(table, key)) all.blob(key).blob(value);
      return true;
    });
    if (!read) all.text(read.error().message);
  }
  return hash("content", all.bytes());
}

std::map<std::pair<Table, Bytes>, Bytes> records_of(const Store& store) {
  std::map<std::pair<Table, Bytes>, Bytes> records;
  for (std::size_t t = 0; t < kTableCount; ++t) {
    const auto table = static_cast<Table>(t);
    std::ignore = store.scan(table, {}, [&](ByteView key, ByteView value) {
      if (!is_head(table, key)) records[{table, Bytes(key.begin(), key.end())}].assign(value.begin(), value.end());
      return true;
    });
  }
  return records;
}

// Changes many records in several transactions, so that free pages are used and used pages are freed.
std::optional<std::string> turn_over(Store& store) {
  std::vector<Record> leaves, slots;
  static_cast<void>(store.scan(Table::leaves, {}, [&](ByteView key, ByteView value) {
    leaves.push_back({Table::leaves, Bytes(key.begin(), key.end()), Bytes(value.begin(), value.end())});
    return leaves.size() < 200;
  }));
  static_cast<void>(store.scan_keys(Table::archive, [&](ByteView key) {
    slots.push_back({Table::archive, Bytes(key.begin(), key.end()), std::nullopt});
    return slots.size() < 60;
  }));
  for (std::uint8_t round = 0; round < 3; ++round) {
    std::vector<Record> records;
    for (Record& leaf : leaves) {
      leaf.value->push_back(round);
      records.push_back(leaf);
    }
    for (std::size_t i = round; i < slots.size(); i += 3) records.push_back(slots[i]);
    for (std::uint64_t n = 0; n < 20; ++n) {
      const Bytes key = sequence_key(SequenceNumber(1'000'000 + 20u * round + n));
      records.push_back({Table::archive, key, Bytes(700 * (1 + n), round)});
    }
    if (auto done = store.commit(records); !done) return done.error().message;
  }
  return std::nullopt;
}

// Puts `content` into the file. Writing is the main cost of a start, so this writes only what differs from the file
// that the last start left. Preallocated space follows the content; nobody reads it.
std::optional<std::string> put_in_place(const std::filesystem::path& path, ByteView content, Bytes& held) {
  const int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0) return "cannot open the scratch file";
  constexpr std::size_t kWrittenBytes = 4096;
  held.resize(content.size());
  const ssize_t read = ::pread(fd, held.data(), held.size(), 0);
  bool good = true;
  for (std::size_t at = 0; good && at < content.size(); at += kWrittenBytes) {
    const bool is_same =
        static_cast<ssize_t>(at + kWrittenBytes) <= read && std::memcmp(&held[at], &content[at], kWrittenBytes) == 0;
    good = is_same || ::pwrite(fd, &content[at], kWrittenBytes, static_cast<off_t>(at)) == ssize_t{kWrittenBytes};
  }
  ::close(fd);
  if (!good) return "cannot write the scratch file";
  return std::nullopt;
}

}  // namespace

Restart::Restart(const std::filesystem::path& cluster, ReplicaId id, std::filesystem::path scratch)
    : cluster_(load_cluster_config(cluster / "cluster.toml").value()),
      id_(id),
      chain_entry_(cluster_.chain().latest()),
      roster_(chain_entry_.roster(cluster_.roster())),
      scratch_(std::move(scratch)) {
  const SecretKeys keys = load_secret_keys(cluster / ("replica-" + std::to_string(id.value)) / "key").value();
  engine_ = std::make_unique<HostedEngine>(system_environment(), cluster_, chain_entry_, id, keys.seed, roster_);
}

std::expected<std::optional<Restart::RecoveredState>, std::string> Restart::run(ByteView file, const FileCheck& check) {
  if (auto failed = put_in_place(scratch_ / "data.mdb", file, held_)) return std::unexpected(*failed);
  if (!check.sound()) return rebuild();
  auto outcome = start();
  if (!outcome) return std::unexpected(outcome.error());
  return std::optional<RecoveredState>(*outcome);
}

std::expected<std::optional<Restart::RecoveredState>, std::string> Restart::rebuild() {
  MemoryDisk fresh;
  const RawStore files = RawStore::read(scratch_ / kDataFile, scratch_, {}, {}).value();
  const auto keep = [&](const Record& record) { std::ignore = fresh.commit({&record, 1}); };
  if (files.refusal() || std::holds_alternative<Refused>(rebuild_store(files.remains(), keep, AgreedTime(kNowUs))))
    return std::optional<RecoveredState>{};
  if (!check_content(fresh).value().is_intact()) return std::unexpected("the rebuilt store is damaged");

  const Store store = Store::open_any(fresh).value();
  const Losses losses = losses_of(store).value();
  const auto kept = records_of(store);
  for (const auto& [name, value] : kept) {
    const bool is_about_repair = name.first == Table::meta && !sound_.contains(name);
    if (!is_about_repair && (!sound_.contains(name) || sound_.at(name) != value))
      return std::unexpected("the rebuilt store has a record that the sound one has not");
  }
  std::uint64_t missing_slots = 0;
  for (const auto& [name, value] : sound_) {
    const auto& [table, key] = name;
    if (kept.contains(name)) continue;
    missing_slots += table == Table::archive ? 1 : 0;
    if (table == Table::meta || table == Table::journal) return std::unexpected("a promise is lost");
    if (table == Table::leaves && !losses.lacks_leaves) return std::unexpected("a leaf is lost unnoticed");
    // Only damage near the root of the archive's tree hides where the archive has ended.
    const bool is_end_known = kept.contains({Table::archive, sequence_key(SequenceNumber(1))});
    if (table == Table::archive && is_end_known && !losses.slots.contains(sequence_of_key(key).value()))
      return std::unexpected("a slot is lost unnoticed");
  }
  if (losses.slots.size() > missing_slots) return std::unexpected("it wants a slot that it has never had");
  RecoveredState outcome;
  outcome.repaired = true;
  return outcome;
}

std::expected<Restart::RecoveredState, std::string> Restart::start() {
  auto disk = LmdbDisk::open(scratch_, OpenMode::read_write, StoreSize{kMapBytes});
  if (!disk) return std::unexpected(disk.error().message);
  auto store = Store::open(**disk, store_identity(cluster_, id_));
  if (!store) return std::unexpected(store.error().message);
  if (sound_.empty()) sound_ = records_of(*store);
  RecoveredState outcome;
  booking::BookingMachine machine;
  Recorder recorder(*engine_);
  auto replica = Replica::recover({id_, *store, machine, engine_->reply_signer(), roster_, recorder, engine_->factory(),
                                   cluster_.execution_settings()});
  if (!replica) return std::unexpected(replica.error().message);
  outcome.promises = content_of(*store, {Table::meta, Table::journal, Table::evidence, Table::transcripts});

  Writer state;
  state.fixed((*replica)->state_digest()).u64((*replica)->executed().value);
  state.fixed(content_of(*store, {Table::roots, Table::leaves}));
  outcome.state = hash("state", state.bytes());

  std::vector<RequestPtr> requests;
  const auto read = store->scan(Table::archive, {}, [&](ByteView key, ByteView record) {
    const MessagePtr message = engine_->factory().slot_message(record);
    const auto slot = engine_->factory().read_archived(record);
    outcome.served.push_back(hash("served", key, message == nullptr ? Bytes{} : engine_->encode(*message)));
    if (slot && slot->batch != nullptr) requests.push_back(slot->batch->requests.front());
    return true;
  });
  if (!read) return std::unexpected(read.error().message);
  std::ranges::reverse(outcome.served);
  for (std::size_t i = 0; i < std::min(kRetried, requests.size()); ++i) {
    (*replica)->request(std::move(*engine_->authenticator().authenticate(requests[requests.size() - 1 - i])));
  }
  for (int i = 0; i < kTicks; ++i) {
    (*replica)->tick(AgreedTime(kNowUs + static_cast<std::uint64_t>(i) * 10'000));
    if (auto done = (*replica)->run(); !done) return std::unexpected(done.error().message);
  }
  outcome.sent = recorder.digest();
  if (auto failed = turn_over(*store)) return std::unexpected(*failed);
  replica->reset();
  disk->reset();
  const auto after = inspect_store(scratch_, {.checks_in_child = false});
  if (!after) return std::unexpected(after.error().message);
  if (!after->check.sound()) return std::unexpected("after more work: " + after->check.problems().front());
  return outcome;
}

}  // namespace breakwater::damage
