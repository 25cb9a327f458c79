// The write-ahead log of a replica that was killed: damage never passes for a torn end (docs/design/disk.md).
#include <boost/test/unit_test.hpp>

#include "core/random.hpp"
#include "store/memory_disk.hpp"
#include "tests/store/disk/calls.hpp"
#include "tests/store/disk/history.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/sample.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::disk_tests::wal_test {
namespace {

using testing::content_of_file;
using testing::write_to_file;

Bytes random_value(Random& random, std::size_t size) {
  Bytes value(size);
  for (std::uint8_t& byte : value) byte = static_cast<std::uint8_t>(random.below(256));
  return value;
}

// A running store with votes in two generations of its log.
struct Voter {
  Voter() {
    BOOST_REQUIRE(running.store.claim().has_value());
    on_disk_call = [this](DiskCall call) {
      if (call.kind == DiskCall::Kind::write) (call.is_in_log ? log_writes : lmdb_writes).push_back(std::move(call));
      return 0;
    };
    for (std::uint8_t n = 0; n < 6; ++n) {
      if (n == 3) data_before_checkpoint = file("data.mdb");
      if (n == 3) commit({Table::leaves, Bytes{1}, Bytes{2}});
      commit({Table::journal, Bytes{n}, random_value(random, n % 2 == 0 ? 100 : 9000)});
    }
  }
  ~Voter() { on_disk_call = nullptr; }
  void commit(const Record& record) { BOOST_REQUIRE(running.store.commit({&record, 1}).has_value()); }
  Bytes file(const char* name) const { return content_of_file(scratch.store() / name); }
  // Starts on a copy of the store that has these files, and returns its content, or nothing after a refusal.
  std::optional<Digest> restart(const std::optional<Bytes>& log, const Bytes& data = {}) {
    on_disk_call = nullptr;
    copy.clear();
    std::filesystem::create_directory(copy.store());
    write_to_file(copy.store() / "data.mdb", data.empty() ? file("data.mdb") : data);
    if (log) write_to_file(copy.store() / "wal", *log);
    const Verdict verdict = inspect_store(copy.store(), {.checks_in_child = false}).value().verdict;
    const auto disk = WalDisk::open(copy.store(), OpenMode::read_write);
    BOOST_TEST(disk.has_value() != std::holds_alternative<Refused>(verdict));
    return disk ? std::optional(content_of(**disk)) : std::nullopt;
  }

  // Whether a replica starts on these files, after a flip in the last byte of each copy of `text` in data.mdb.
  bool starts_after_flip(const Bytes& log, Bytes data, std::string_view text) {
    on_disk_call = nullptr;
    BOOST_REQUIRE(as_text(data).contains(text));
    for (std::size_t at = 0; (at = as_text(data).find(text, at)) != std::string_view::npos; ++at)
      data[at + text.size() - 1] ^= 1;
    copy.clear();
    std::filesystem::create_directory(copy.store());
    write_to_file(copy.store() / "data.mdb", data);
    write_to_file(copy.store() / "wal", log);
    if (open_trusted(copy.store(), running.store.identity())) return true;
    BOOST_TEST(content_of_file(copy.store() / "wal") == log);
    BOOST_TEST(content_of_file(copy.store() / "data.mdb") == data);
    return false;
  }

  Scratch scratch, copy;
  TrustedStore running = open_trusted(scratch.store(), {Digest{{1}}, ReplicaId(0)}).value();
  Bytes empty_log = file("wal"), data_before_checkpoint;
  std::vector<DiskCall> log_writes, lmdb_writes;
  Random random{1};
};

BOOST_FIXTURE_TEST_SUITE(wal, Voter)

BOOST_AUTO_TEST_CASE(damage_in_a_synced_record_stops_the_start_and_other_damage_has_no_effect) {
  const Bytes sound = file("wal");
  for (const std::uint64_t seed : testing::sampled_seeds(30)) {
    Random choice(seed);
    const DiskCall& write = seed % 2 == 0 ? log_writes.back() : log_writes[choice.below(log_writes.size())];
    const bool is_behind_end = seed % 10 == 0;
    const std::size_t at = write.offset + choice.below(write.length) + (is_behind_end ? write.length : 0);
    Bytes log = sound;
    std::uint8_t* const sector = &log[at / 512 * 512];
    switch (choice.below(is_behind_end ? 3 : 4)) {
      case 0: log[at] ^= static_cast<std::uint8_t>(3 << choice.below(7)); break;
      case 1: std::fill_n(sector, 512, 0); break;
      case 2: std::copy_n(sound.end() - 512, 512, sector); break;  // an unused sector, in the wrong place
      default: std::fill_n(&log[write.offset], write.length, 0);
    }
    BOOST_TEST(restart(log) == (is_behind_end ? std::optional(content_of(*running.disk)) : std::nullopt), seed);
  }
}

// The audit reads the logs of liars, who can give any bytes a valid checksum.
BOOST_AUTO_TEST_CASE(a_forged_transaction_is_replayed_or_called_damage) {
  on_disk_call = nullptr;
  std::filesystem::create_directories(copy.store());
  Wal log = Wal::create(copy.store(), 1).value();
  const Bytes manifest = *log.next_manifest({}).value, batch = random_value(random, 130);
  log.begin_generation({});
  const Record records[] = {{Table::journal, {1}, batch}, {Table::archive, {1}, batch}, {Table::journal, {2}, {}}};
  BOOST_REQUIRE(log.append({records, 1}));  // the second refers to the first
  BOOST_REQUIRE(log.append({records + 1, 2}));
  const auto key = Reader(unseal_value(Table::meta, as_bytes(kWalManifestKey), manifest).value()).fixed<ShortHashKey>();
  WalFile forger = WalFile::open(copy.store(), key, OpenMode::read_write).value();
  const WalPosition second{2, 1};
  const Bytes sound = forger.read(second).value().value();
  const auto is_replayed = [&](ByteView forged) {
    BOOST_REQUIRE(forger.write(second, forged).has_value());
    const auto replayed = Wal::replay(copy.store(), manifest, OpenMode::read_only);
    if (!replayed) BOOST_TEST(replayed.error().message.contains("does not decode"), replayed.error().message);
    return replayed.has_value();
  };
  std::size_t whole_prefixes = 0, harmless_flips = 0;
  for (std::size_t at = 0; at < sound.size(); ++at) {
    whole_prefixes += is_replayed(ByteView(sound).first(at + 1));
    Bytes forged = sound;
    forged[at] ^= 0x40;
    harmless_flips += is_replayed(forged);
  }
  BOOST_TEST(whole_prefixes == 2u);
  BOOST_TEST(harmless_flips == 2u);  // in the two keys
}

BOOST_AUTO_TEST_CASE(only_the_last_record_may_be_torn) {
  const Digest before = content_of(*running.disk);
  commit({Table::journal, Bytes{9}, random_value(random, 9000)});
  for (const DiskCall& write : log_writes) {
    for (const std::size_t at : {write.offset, write.offset + write.length - 512}) {
      Bytes log = file("wal");
      std::copy_n(&empty_log[at], 512, &log[at]);
      BOOST_TEST(restart(log) == (&write == &log_writes.back() ? std::optional(before) : std::nullopt));
    }
  }
}

BOOST_AUTO_TEST_CASE(the_two_files_must_belong_together) {
  const Bytes log = file("wal");
  BOOST_TEST(restart(log) == content_of(*running.disk));
  BOOST_TEST(!restart(std::nullopt));
  BOOST_TEST(!restart(Bytes(log.begin(), log.end() - 4096)));
  BOOST_TEST(!restart(Voter().file("wal")));
  BOOST_TEST(!restart(log, data_before_checkpoint));
}

BOOST_AUTO_TEST_CASE(a_log_that_lacks_what_was_flushed_from_it_is_an_old_copy) {
  const Bytes old_log = file("wal");
  commit({Table::journal, Bytes{0}, Bytes{1}});
  commit({Table::journal, Bytes{1}, Bytes(WalFile::kFileBytes / 2)});  // too large for the log, so all is flushed
  BOOST_TEST(restart(file("wal")) == content_of(*running.disk));
  commit({Table::journal, Bytes{0}, Bytes{2}});
  BOOST_TEST(!restart(old_log));
  BOOST_TEST(!restart(empty_log));
}

BOOST_AUTO_TEST_CASE(a_start_writes_the_last_record_again_because_its_sync_may_have_failed) {
  std::filesystem::copy(scratch.store(), copy.store());
  const DiskCall last = std::exchange(log_writes, {}).back();
  BOOST_REQUIRE(WalDisk::open(copy.store(), OpenMode::read_write).has_value());
  BOOST_REQUIRE(log_writes.size() == 1u);
  BOOST_TEST(log_writes[0].offset == last.offset);
  BOOST_TEST(log_writes[0].data == last.data);
}

BOOST_AUTO_TEST_CASE(a_deleted_log_stops_the_next_vote_and_loses_no_earlier_one) {
  std::filesystem::remove(scratch.store() / "wal");
  const auto voted = running.store.commit(std::array{Record{Table::journal, Bytes{9}, Bytes{9}}});
  BOOST_REQUIRE(!voted);
  BOOST_TEST(voted.error().message.ends_with("wal was deleted while it was in use"));
  const Digest content = content_of(*running.disk);
  running.disk = nullptr;
  BOOST_TEST(restart(std::nullopt) == content);
}

BOOST_AUTO_TEST_CASE(an_overwritten_log_stops_the_next_vote) {
  const std::filesystem::path log = scratch.store() / "wal";
  for (const bool is_same : {true, false}) {
    write_to_file(log, is_same ? file("wal") : empty_log);
    std::filesystem::last_write_time(log, std::filesystem::last_write_time(log) + std::chrono::seconds(1));
    BOOST_TEST(running.store.commit(std::array{Record{Table::journal, Bytes{9}, Bytes{9}}}).has_value() == is_same);
  }
}

BOOST_AUTO_TEST_CASE(a_log_without_a_manifest_is_deleted_only_if_it_was_flushed) {
  const Bytes flushed_log = file("wal");
  const Digest content = content_of(*running.disk);
  running.disk = nullptr;
  const Bytes stopped = file("data.mdb");
  BOOST_TEST(restart(flushed_log) == content);
  running = open_trusted(scratch.store(), running.store.identity()).value();
  for (std::uint8_t n = 0; n < 2; ++n) commit({Table::journal, Bytes{n}, Bytes{n}});
  write_to_file(copy.store() / "data.mdb", stopped);
  write_to_file(copy.store() / "wal", file("wal"));
  BOOST_TEST(!open_trusted(copy.store(), running.store.identity()).has_value());

  // The later blocks show that too.
  commit({Table::journal, Bytes{2}, Bytes{2}});
  Bytes log = file("wal");
  for (const std::size_t half : {std::size_t{0}, log.size() / 2}) std::fill_n(&log[half], 4096, 0);
  write_to_file(copy.store() / "wal", log);
  BOOST_TEST(std::get<Refused>(inspect_store(copy.store()).value().verdict) == Refused::old_copy);
}

BOOST_AUTO_TEST_CASE(a_block_of_ones_is_no_newer_log) {
  Bytes log = file("wal");
  std::fill_n(log.begin(), 4096, 0xff);
  const Digest content = content_of(*running.disk);
  running.disk = nullptr;
  write_to_file(scratch.store() / "wal", log);
  BOOST_TEST(content_of(*open_trusted(scratch.store(), running.store.identity()).value().disk) == content);
}

BOOST_AUTO_TEST_CASE(one_wrong_bit_in_a_sector_is_corrected) {
  for (const std::uint64_t seed : testing::sampled_seeds(4)) {
    Random choice(seed);
    Bytes log = file("wal");
    log[log_writes.back().offset + choice.below(log_writes.back().length)] ^= 1 << seed % 8;
    BOOST_TEST(restart(log) == content_of(*running.disk), seed);
  }
}

// The two meta pages then have equal heads, as they do after a transaction that changes no record.
BOOST_AUTO_TEST_CASE(a_root_that_leads_to_the_older_tree_is_refused) {
  constexpr std::size_t kPage = 4096, kMainRoot = 128, kNumber = 144;
  commit({Table::journal, Bytes{0}, Bytes(WalFile::kFileBytes / 2)});  // too large for the log
  Bytes data = file("data.mdb");
  const auto number = [&](std::size_t page) { return Reader(ByteView(data).subspan(page + kNumber)).u64(); };
  const std::size_t newest = number(0) > number(kPage) ? 0 : kPage;
  std::copy_n(&data[kPage - newest + kMainRoot], 8, &data[newest + kMainRoot]);
  std::filesystem::copy(scratch.store(), copy.store());
  write_to_file(copy.store() / "data.mdb", data);
  BOOST_TEST(!open_trusted(copy.store(), running.store.identity()).has_value());
}

// The stop erases only the manifest, which is on another page than the head.
BOOST_AUTO_TEST_CASE(a_stop_after_a_flush_leaves_a_store_that_can_be_repaired) {
  for (std::uint8_t n = 0; n < 20; ++n) commit({Table::meta, Bytes{'m', n}, Bytes(1000)});
  commit({Table::evidence, to_bytes("a proof"), Bytes(WalFile::kFileBytes / 2)});  // too large for the log
  running.disk = nullptr;
  Bytes data = file("data.mdb");
  data.at(as_text(data).find("a proof") / 4096 * 4096) ^= 1;  // its page's own number
  write_to_file(scratch.store() / "data.mdb", data);
  BOOST_TEST(std::holds_alternative<Repairable>(inspect_store(scratch.store()).value().verdict));
}

BOOST_AUTO_TEST_CASE(a_damaged_key_of_the_manifest_does_not_mean_that_there_is_no_log) {
  commit({Table::evidence, to_bytes("a proof"), Bytes{1}});
  commit(
      {Table::journal, Bytes{0}, Bytes(WalFile::kFileBytes / 2)});  // too large for the log, so all votes are flushed
  commit({Table::journal, Bytes{0}, Bytes{1}});
  BOOST_TEST(starts_after_flip(file("wal"), file("data.mdb"), "a proof"));
  BOOST_TEST(!starts_after_flip(file("wal"), file("data.mdb"), std::string_view("\3\0wal", 5)));
}

BOOST_AUTO_TEST_CASE(a_repair_does_not_make_an_old_copy_look_new) {
  commit({Table::evidence, to_bytes("a proof"), Bytes{1}});
  running.disk = nullptr;
  const Bytes stopped = file("data.mdb");
  running = open_trusted(scratch.store(), running.store.identity()).value();
  for (std::uint8_t n = 0; n < 2; ++n) commit({Table::journal, Bytes{n}, Bytes{n}});
  BOOST_TEST(!starts_after_flip(file("wal"), stopped, "a proof"));
}

BOOST_AUTO_TEST_CASE(a_batch_enters_the_log_once_and_lmdb_once) {
  constexpr std::size_t kBatchBytes = 1 << 20;
  const Bytes batch = random_value(random, kBatchBytes);
  commit({Table::journal, Bytes{9}, batch});
  commit({Table::archive, Bytes{9}, Writer().text("a certificate").blob(batch).take()});
  commit({Table::leaves, Bytes{1}, Bytes{3}});
  commit({Table::journal, Bytes{9}, std::nullopt});
  commit({Table::leaves, Bytes{1}, Bytes{4}});
  for (const auto* writes : {&log_writes, &lmdb_writes}) {
    std::size_t bytes = 0;
    for (const DiskCall& write : *writes) bytes += write.length;
    BOOST_TEST(bytes / kBatchBytes == 1u);
  }
}

// Few keys and few values, so that records replace each other and share their ends. Some fill the log.
BOOST_AUTO_TEST_CASE(reads_and_restarts_agree_with_a_disk_in_memory) {
  on_disk_call = nullptr;
  MemoryDisk model;
  const std::array tables{Table::journal, Table::journal, Table::archive, Table::archive, Table::meta};
  const std::array values{Bytes(), random_value(random, 200), random_value(random, 5000), Bytes(400'000, 7)};
  const Scratch other;
  const auto disk = WalDisk::open(other.store(), OpenMode::read_write).value();
  BOOST_REQUIRE(disk->start_log().has_value());
  for (int step = 0; step < 300; ++step) {
    std::vector<Record> records;
    for (std::uint64_t count = 1 + random.below(4); count > 0; --count) {
      Record& record =
          records.emplace_back(Record{random.percent(2) ? Table::leaves : tables[random.below(tables.size())], {}, {}});
      record.key = {static_cast<std::uint8_t>(random.below(4) * 60)};
      if (random.percent(60))
        record.value = Writer().raw(random_value(random, random.below(3))).raw(values[random.below(4)]).take();
    }
    BOOST_REQUIRE(disk->commit(records));
    BOOST_REQUIRE(model.commit(records));
    BOOST_TEST(disk->last_key(records[0].table).value() == model.last_key(records[0].table).value());
    BOOST_TEST(disk->get(Table::archive, Bytes{0}).value() == model.get(Table::archive, Bytes{0}).value());
    if (step % 15 != 0) continue;
    copy.clear();
    std::filesystem::copy(other.store(), copy.store());
    BOOST_TEST(content_of(*disk) == content_of(model));
    BOOST_TEST(content_of(*WalDisk::open(copy.store(), OpenMode::read_only).value()) == content_of(model));
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::disk_tests::wal_test
