// Fails the k-th disk call, for every k in a replica's life. CI tries a sample. To try every k:
//   BREAKWATER_EVERY_K=1 build/release/tests/test_disk --run_test=failing_calls
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <cerrno>
#include <fstream>

#include "core/random.hpp"
#include "tests/store/disk/calls.hpp"
#include "tests/store/disk/history.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/sample.hpp"

namespace breakwater::disk_tests {
namespace {

using Kind = DiskCall::Kind;

// The outcome of one run with one failed call.
struct RunOutcome {
  std::size_t calls = 0;
  std::optional<Kind> failed;  // which call
  bool is_in_log = false, at_opening = false, paused = false, stopped = false;
};

std::unique_ptr<WalDisk> open_sound(const Scratch& scratch) {
  auto disk = start_on(scratch.store());
  BOOST_REQUIRE(disk.has_value(), (disk ? "" : disk.error()));
  return std::move(*disk);
}

RunOutcome live(Scratch& scratch, std::size_t k, int error) {
  const History& all = history();
  scratch.clear();
  RunOutcome life;
  on_disk_call = [&](const DiskCall& call) {
    if (life.calls++ != k) return 0;
    life.failed = call.kind;
    life.is_in_log = call.is_in_log;
    return error;
  };
  // A start may be refused only because of the failed call, and the next one must work.
  const auto start = [&] {
    const bool had_failed = life.failed.has_value();
    auto opened = start_on(scratch.store());
    if (opened) return std::move(*opened);
    BOOST_TEST(life.failed, opened.error());
    BOOST_TEST(!had_failed, opened.error());
    life.at_opening = true;
    return open_sound(scratch);
  };
  auto disk = start();
  for (std::size_t i = 0; i < all.transactions.size();) {
    const auto done = disk->commit(all.transactions[i]);
    if (done) {
      ++i;
      continue;
    }
    if (done.error().no_space) {
      life.paused = true;
      BOOST_TEST(content_of(*disk) == all.contents[i]);  // nothing has changed, so retry
      continue;
    }
    life.stopped = true;
    BOOST_TEST(!disk->commit({}).has_value());  // nothing may be written after it
    disk = nullptr;
    BOOST_TEST(std::filesystem::exists(write_failure_marker(scratch.store())) == !life.is_in_log);
    disk = open_sound(scratch);
    BOOST_TEST(disk->lmdb().salvaged().has_value() == !life.is_in_log);
    BOOST_TEST(!std::filesystem::exists(write_failure_marker(scratch.store())));
    const Digest left = content_of(*disk);
    if (left != all.contents[i]) BOOST_TEST(left == all.contents[i + 1]);
    i += left == all.contents[i + 1];
  }
  BOOST_TEST(content_of(*disk) == all.contents.back());
  const bool had_failed = life.failed.has_value();
  disk = nullptr;
  life.stopped |= life.failed && !had_failed;  // in the last flush
  disk = start();
  BOOST_TEST(content_of(*disk) == all.contents.back());
  life.stopped |=
      disk->lmdb().salvaged().has_value();  // the sync at opening failed: a write of the previous process was lost
  on_disk_call = nullptr;
  return life;
}

BOOST_AUTO_TEST_SUITE(failing_calls)

BOOST_DATA_TEST_CASE(hazard_23_io_error_at_every_call, boost::unit_test::data::make({EIO, EROFS}), error) {
  Scratch scratch;
  const std::size_t calls = live(scratch, SIZE_MAX, 0).calls;
  BOOST_REQUIRE(calls > 2 * history().transactions.size());
  std::size_t stopped = 0;
  for (const std::size_t k : testing::sampled_below(calls, error == EIO ? 29 : 131)) {
    const RunOutcome life = live(scratch, k, error);
    BOOST_TEST(life.failed.has_value());
    BOOST_TEST(!life.paused);
    if (!life.at_opening) BOOST_TEST(life.stopped);
    stopped += life.stopped;
  }
  BOOST_TEST_MESSAGE(calls << " calls, " << stopped << " lives stopped and salvaged");
  BOOST_TEST(stopped > 0u);
}

// Fails each write that commits a transaction, one at a time.
BOOST_AUTO_TEST_CASE(hazard_23_io_error_at_a_meta_page) {
  Scratch scratch;
  std::vector<std::size_t> places;
  std::size_t calls = 0;
  on_disk_call = [&](const DiskCall& call) {
    if (call.is_synced) places.push_back(calls);
    ++calls;
    return 0;
  };
  {
    const auto disk = open_sound(scratch);
    for (const auto& transaction : history().transactions) BOOST_REQUIRE(disk->commit(transaction).has_value());
  }
  BOOST_REQUIRE(places.size() > 5u);
  for (const std::size_t i : testing::sampled_below(places.size(), 3)) {
    const RunOutcome life = live(scratch, places[i], EIO);
    if (!life.at_opening) BOOST_TEST(life.stopped);
  }
}

// During preallocation, a full disk is reported as no_space, or has no effect. In one of LMDB's own writes or syncs, a
// full disk is a failure like any other.
BOOST_DATA_TEST_CASE(hazard_25_no_space_at_every_call, boost::unit_test::data::make({ENOSPC, EDQUOT}), error) {
  Scratch scratch;
  const std::size_t calls = live(scratch, SIZE_MAX, 0).calls;
  std::size_t paused = 0, stopped = 0;
  for (const std::size_t k : testing::sampled_below(calls, error == ENOSPC ? 29 : 131)) {
    const RunOutcome life = live(scratch, k, error);
    BOOST_REQUIRE(life.failed.has_value());
    paused += life.paused;
    stopped += life.stopped;
    if (*life.failed == Kind::allocate) BOOST_TEST(!life.stopped);
    if (life.paused) BOOST_TEST(!life.stopped);
  }
  BOOST_TEST_MESSAGE(calls << " calls, " << paused << " lives paused, " << stopped << " stopped");
}

// The process remembers a mark that it cannot make, and does not open the store without it.
BOOST_AUTO_TEST_CASE(a_failed_sync_is_not_forgotten_if_its_mark_cannot_be_made) {
  Scratch scratch;
  const std::filesystem::path mark = write_failure_marker(scratch.store());
  auto disk = LmdbDisk::open(scratch.store(), OpenMode::read_write).value();
  std::filesystem::create_symlink("nowhere", mark);
  on_disk_call = [](const DiskCall& call) { return call.kind == Kind::sync ? ENOSPC : 0; };
  const auto done = disk->commit(history().transactions[0]);
  on_disk_call = nullptr;
  BOOST_REQUIRE(!done);
  BOOST_TEST(done.error().is_transient);

  disk.reset();
  BOOST_TEST(!LmdbDisk::open(scratch.store(), OpenMode::read_write));
  std::filesystem::remove(mark);
  BOOST_TEST(LmdbDisk::open(scratch.store(), OpenMode::read_write).value()->salvaged().has_value());
}

// A long file costs nothing, but allocating space for its whole length would fill the disk.
BOOST_AUTO_TEST_CASE(a_file_takes_the_space_that_it_needs_not_its_length) {
  Scratch scratch;
  const std::filesystem::path file = scratch.store() / "data.mdb";
  const Record record{Table::meta, Bytes{1}, Bytes{2}};
  const auto open = [&] { return std::move(LmdbDisk::open(scratch.store(), OpenMode::read_write).value()); };
  BOOST_TEST(open()->commit(std::array{record}).has_value());
  for (const bool ends_in_data : {false, true}) {
    std::filesystem::resize_file(file, std::uintmax_t{1} << 40);
    if (ends_in_data) std::ofstream(file, std::ios::app) << "the end";
    const std::unique_ptr<LmdbDisk> disk = open();
    BOOST_TEST(std::filesystem::file_size(file) < std::uintmax_t{64} << 20);
    BOOST_TEST(disk->get(Table::meta, record.key).value() == record.value);
    BOOST_TEST(disk->commit(std::array{record}).has_value());
  }
}

// XFS refuses to set aside more than is free, even if the file has all of that space already.
BOOST_AUTO_TEST_CASE(a_store_that_is_larger_than_the_free_space_grows_after_a_restart) {
  Scratch scratch;
  on_disk_call = [](const DiskCall& call) {
    return call.kind == Kind::allocate && call.length > (8 << 20) ? ENOSPC : 0;
  };
  for (std::uint8_t life = 0; life < 4; ++life) {
    const auto disk = LmdbDisk::open(scratch.store(), OpenMode::read_write).value();
    BOOST_TEST(disk->commit(std::array{Record{Table::meta, Bytes{life}, Bytes(6 << 20)}}).has_value());
  }
  on_disk_call = nullptr;
}

// No write by LMDB extends the file, however large the transaction is.
BOOST_AUTO_TEST_CASE(space_is_taken_before_it_is_needed) {
  Scratch scratch;
  const auto disk = open_sound(scratch);
  std::uint64_t end = std::filesystem::file_size(scratch.store() / "data.mdb"), beyond = 0, writes = 0;
  on_disk_call = [&](const DiskCall& call) {
    if (call.kind == Kind::allocate) end = call.offset + call.length;
    if (call.kind == Kind::write && !call.is_in_log) beyond += call.offset + call.data.size() > end, ++writes;
    return 0;
  };
  Random random(1);
  for (const std::size_t max_bytes : {std::size_t{30}, std::size_t{300}, std::size_t{2'500}, std::size_t{60'000}}) {
    for (const std::size_t count : {std::size_t{1}, std::size_t{50}, std::size_t{2'000}}) {
      for (int times = 0; times < 3; ++times) {
        std::vector<Record> records;
        for (std::size_t i = 0; i < count; ++i) {
          const auto table = random.percent(50) ? Table::leaves : Table::archive;
          const Bytes key = Writer().u32(static_cast<std::uint32_t>(random.below(20'000))).take();
          if (random.percent(25)) records.push_back({table, key, std::nullopt});
          else records.push_back({table, key, Bytes(random.below(max_bytes), 1)});
        }
        BOOST_REQUIRE(disk->commit(records).has_value());
      }
    }
  }
  on_disk_call = nullptr;
  BOOST_TEST(writes > 100u);
  BOOST_TEST(beyond == 0u);
}

// From some moment on, every allocation fails. The replica uses up its preallocated space and then pauses. No LMDB call
// goes beyond the end of the file. The replica continues when there is space again.
BOOST_AUTO_TEST_CASE(hazard_25_a_disk_that_stays_full_never_fails_a_write) {
  Scratch scratch;
  const auto disk = open_sound(scratch);
  std::uint64_t end = std::filesystem::file_size(scratch.store() / "data.mdb");
  bool full = true;
  on_disk_call = [&](const DiskCall& call) {
    if (call.kind == Kind::allocate) {
      if (full) return ENOSPC;
      end = call.offset + call.length;
    }
    if (call.kind == Kind::write && !call.is_in_log) BOOST_TEST(call.offset + call.data.size() <= end);
    return 0;
  };
  std::uint32_t next = 0;
  const auto some = [&] {
    std::vector<Record> records;
    for (int i = 0; i < 40; ++i, ++next) {
      const std::uint32_t scattered = next * 2654435761u;
      records.push_back({Table::archive, Writer().u32(scattered).take(), Bytes(scattered % 9000, 1)});
      if (next % 3 == 0) records.push_back({Table::archive, Writer().u32(scattered / 2).take(), std::nullopt});
    }
    return records;
  };
  for (int times = 0; times < 3; ++times) {
    full = true;
    std::vector<Record> pending = some();
    std::expected<void, StoreError> done;
    int went_on = 0;
    for (; (done = disk->commit(pending)); ++went_on) pending = some();
    BOOST_REQUIRE(done.error().no_space, done.error().message);
    BOOST_TEST(done.error().message.find("full") != std::string::npos, done.error().message);
    BOOST_TEST(went_on > 0);
    const Digest before = content_of(*disk);
    for (int i = 0; i < 5; ++i) BOOST_TEST(!disk->commit(pending).has_value());
    BOOST_TEST(content_of(*disk) == before);
    full = false;
    BOOST_TEST(disk->commit(pending).has_value());
  }
  on_disk_call = nullptr;
}

// A full map at its maximum size behaves like a full disk.
BOOST_AUTO_TEST_CASE(hazard_25_a_store_at_its_greatest_size_finds_no_space) {
  Scratch scratch;
  {
    auto disk = LmdbDisk::open(scratch.store(), OpenMode::read_write,
                               {.initial_map_bytes = std::size_t{1} << 20, .max_map_bytes = std::size_t{4} << 20});
    BOOST_REQUIRE(disk.has_value());
    std::uint32_t next = 0;
    std::expected<void, StoreError> done;
    std::vector<Record> pending;
    do {
      pending = {{Table::archive, Writer().u32(next++).take(), Bytes(20'000, 1)}};
      done = (*disk)->commit(pending);
    } while (done);
    BOOST_TEST(done.error().no_space);
    BOOST_TEST(done.error().message.find("4 MiB") != std::string::npos, done.error().message);
    BOOST_TEST(next > 150u);  // the store grew to nearly its maximum
    BOOST_TEST(!(*disk)->commit(pending).has_value());
  }
  // With a larger maximum, the store opens unchanged.
  const auto disk = LmdbDisk::open(scratch.store(), OpenMode::read_write);
  BOOST_TEST((*disk)->commit(history().transactions[0]).has_value());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::disk_tests
