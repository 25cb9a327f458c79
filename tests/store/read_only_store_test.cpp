// Reading a store without writing to it: a read-only copy, or one that its writer has open.
#include <unistd.h>

#include <boost/test/unit_test.hpp>
#include <fstream>

#include "replica/repair/store_guard.hpp"
#include "store/lmdb/lmdb_disk.hpp"
#include "store/lmdb/lmdb_files.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::read_only_store_test {
namespace {

namespace fs = std::filesystem;

// Permissions do not stop root.
class Nobody {
 public:
  Nobody() : was_root_(::geteuid() == 0) {
    if (was_root_) BOOST_REQUIRE(::seteuid(65534) == 0);
  }
  ~Nobody() {
    if (was_root_) BOOST_TEST(::seteuid(0) == 0);
  }

 private:
  const bool was_root_;
};

void permit(const fs::path& path, bool to_enter) {
  fs::permissions(path, static_cast<fs::perms>(to_enter ? 0555 : 0444));
}

}  // namespace

BOOST_AUTO_TEST_CASE(a_store_that_may_not_be_written_can_be_read) {
  const testing::Scratch scratch;
  const Record record{Table::meta, to_bytes("a"), to_bytes("1")};
  BOOST_REQUIRE(LmdbDisk::open(scratch.path(), OpenMode::read_write).value()->commit({&record, 1}).has_value());
  permit(scratch.path() / "data.mdb", false);
  permit(scratch.path(), true);
  {
    const Nobody nobody;
    const auto disk = LmdbDisk::open(scratch.path(), OpenMode::read_only);
    BOOST_REQUIRE(disk.has_value(), (disk ? "" : disk.error().message));
    BOOST_TEST((*disk)->get(Table::meta, to_bytes("a")).value() == record.value);
  }
  fs::permissions(scratch.path(), fs::perms::owner_all);
}

BOOST_AUTO_TEST_CASE(a_reader_keeps_its_snapshot_until_the_writer_restarts) {
  const testing::Scratch scratch;
  auto writer = LmdbDisk::open(scratch.path(), OpenMode::read_write).value();
  const auto overwrite = [&](char letter) {
    const Record record{Table::leaves, Bytes{1}, to_bytes(std::string(9000, letter))};
    for (int i = 0; i < 5; ++i) BOOST_REQUIRE(writer->commit({&record, 1}));
  };
  const auto letter_in = [](const FrozenTable& frozen) {
    char letter = '?';
    const auto note = [&](ByteView, ByteView value) { return (letter = as_text(value).back()) != 0; };
    return frozen.scan({}, note).value() ? letter : '-';
  };
  overwrite('a');
  const auto reader = LmdbDisk::open(scratch.path(), OpenMode::read_only).value();
  auto first = reader->freeze(Table::leaves).value();
  BOOST_TEST(reader->get(Table::leaves, Bytes{1}).value().value().back() == 'a');  // this read shares the lock
  overwrite('b');
  const auto second = reader->freeze(Table::leaves).value();
  overwrite('c');
  BOOST_TEST(letter_in(*first) == 'a');
  first.reset();
  overwrite('d');
  BOOST_TEST(letter_in(*second) == 'b');

  writer.reset();
  writer = LmdbDisk::open(scratch.path(), OpenMode::read_write).value();
  overwrite('e');
  BOOST_TEST(letter_in(*second) == '-');
  BOOST_TEST(reader->get(Table::leaves, Bytes{1}).value().value().back() == 'e');
}

// A salvage replaces the data file, and a reader may be at work meanwhile.
BOOST_AUTO_TEST_CASE(a_reader_of_a_replaced_file_costs_no_transaction) {
  for (const int transactions : {1, 2}) {
    const testing::Scratch directory, elsewhere;
    auto writer = LmdbDisk::open(directory.path(), OpenMode::read_write).value();
    const auto reader = LmdbDisk::open(directory.path(), OpenMode::read_only).value();
    writer.reset();
    fs::copy_file(directory.path() / "data.mdb", elsewhere.path() / "data.mdb");
    Record record{Table::meta, to_bytes("a"), {}};
    for (int i = 0; i < transactions; ++i) {
      record.value = to_bytes(std::to_string(i));
      BOOST_REQUIRE(LmdbDisk::open(elsewhere.path(), OpenMode::read_write).value()->commit({&record, 1}).has_value());
    }
    fs::rename(elsewhere.path() / "data.mdb", directory.path() / "data.mdb");
    const auto disk = LmdbDisk::open(directory.path(), OpenMode::read_write);
    BOOST_TEST(disk.value()->get(Table::meta, record.key).value() == record.value);
  }
}

BOOST_AUTO_TEST_CASE(no_commit_succeeds_in_a_file_that_a_restart_would_not_find) {
  for (const std::string_view how : {"deleted", "renamed over", "overwritten"}) {
    const testing::Scratch scratch;
    const fs::path file = scratch.path() / "data.mdb", old = scratch.path() / "old";
    const Record record{Table::meta, to_bytes("a"), to_bytes("1")};
    const auto disk = LmdbDisk::open(scratch.path(), OpenMode::read_write).value();
    fs::copy_file(file, old);
    BOOST_REQUIRE(disk->commit({&record, 1}));
    BOOST_REQUIRE(disk->check_in_place());
    if (how == "deleted") fs::remove(file);
    else if (how == "renamed over") fs::rename(old, file);
    else fs::copy_file(old, file, fs::copy_options::overwrite_existing);
    BOOST_TEST(!disk->check_in_place(), how);
    BOOST_TEST(!disk->commit({&record, 1}), how);
  }
}

BOOST_AUTO_TEST_CASE(a_store_does_not_choose_the_size_of_its_readers_map) {
  constexpr std::size_t kWritersMap = std::size_t{2} << 30;
  const testing::Scratch scratch;
  const Record record{Table::meta, to_bytes("a"), to_bytes("1")};
  BOOST_REQUIRE(LmdbDisk::open(scratch.path(), OpenMode::read_write, {kWritersMap}).value()->commit({&record, 1}));
  const auto reader = LmdbDisk::open(scratch.path(), OpenMode::read_only);
  BOOST_REQUIRE(reader.has_value());
  const std::string file = fs::canonical(scratch.path() / "data.mdb");
  std::size_t mapped = 0;
  std::ifstream maps("/proc/self/maps");  // see proc(5)
  for (std::string line; std::getline(maps, line);) {
    if (!line.ends_with(file)) continue;
    mapped += std::stoull(line.substr(line.find('-') + 1), nullptr, 16) - std::stoull(line, nullptr, 16);
  }
  BOOST_TEST(mapped > 0, mapped);
  BOOST_TEST(mapped < kWritersMap, mapped);
}

BOOST_AUTO_TEST_CASE(a_scan_requires_rising_keys) {
  const testing::Scratch scratch;
  const std::array records{Record{Table::meta, to_bytes("key 1"), Bytes{1}},
                           Record{Table::meta, to_bytes("key 2"), Bytes{2}}};
  BOOST_REQUIRE(LmdbDisk::open(scratch.path(), OpenMode::read_write).value()->commit(records).has_value());
  Bytes file = testing::content_of_file(scratch.path() / "data.mdb");
  const auto second = std::ranges::search(file, records[1].key);
  BOOST_REQUIRE(!second.empty());
  second.back() = '1';
  testing::write_to_file(scratch.path() / "data.mdb", file);
  const auto disk = LmdbDisk::open(scratch.path(), OpenMode::read_only).value();
  const auto scanned = disk->scan(Table::meta, {}, [](ByteView, ByteView) { return true; });
  BOOST_REQUIRE(!scanned);
  BOOST_TEST(scanned.error().message.contains("are out of order"));
}

BOOST_AUTO_TEST_CASE(nothing_is_written_through_a_link_in_a_store) {
  const testing::Scratch scratch, elsewhere;
  const Record record{Table::meta, to_bytes("a"), to_bytes("1")};
  BOOST_REQUIRE(LmdbDisk::open(scratch.path(), OpenMode::read_write).value()->commit({&record, 1}).has_value());
  const fs::path target = elsewhere.path() / "file", lock = scratch.path() / "lock.mdb";
  std::ofstream(target) << "of another";
  const auto is_read_and_target_whole = [&] {
    const auto disk = LmdbDisk::open(scratch.path(), OpenMode::read_only);
    BOOST_REQUIRE(disk.has_value(), (disk ? "" : disk.error().message));
    BOOST_TEST((*disk)->get(Table::meta, to_bytes("a")).value() == record.value);
    std::string content;
    std::getline(std::ifstream(target), content);
    return content == "of another";
  };
  fs::remove(lock);
  fs::create_symlink(target, lock);
  BOOST_TEST(is_read_and_target_whole());
  fs::remove(lock);
  fs::create_hard_link(target, lock);
  BOOST_TEST(is_read_and_target_whole());
  fs::remove(lock);
  fs::create_symlink(elsewhere.path() / "none", lock);
  BOOST_TEST(is_read_and_target_whole());
  BOOST_TEST(!fs::exists(elsewhere.path() / "none"));
}

BOOST_AUTO_TEST_CASE(a_file_of_holes_is_refused) {
  const testing::Scratch scratch;
  const Record record{Table::meta, to_bytes("a"), to_bytes("1")};
  BOOST_REQUIRE(LmdbDisk::open(scratch.path(), OpenMode::read_write).value()->commit({&record, 1}).has_value());
  const fs::path file = scratch.path() / "data.mdb";
  BOOST_TEST(!sparse_file_error(file));
  fs::resize_file(file, std::uintmax_t{4} << 30);
  BOOST_TEST(sparse_file_error(file).has_value());
  BOOST_TEST(!LmdbDisk::open(scratch.path(), OpenMode::read_only));
  const auto checked = inspect_store(scratch.path());
  BOOST_REQUIRE(checked);
  BOOST_TEST(checked->exists);
  BOOST_TEST(checked->check.fault);
}

}  // namespace breakwater::read_only_store_test
