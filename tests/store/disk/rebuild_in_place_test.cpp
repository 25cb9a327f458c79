// A volume has no room for a copy of its damaged store. The repair must keep all that a repair by copy keeps.
#include <boost/test/unit_test.hpp>

#include "lab/sim/disk/store_directory.hpp"
#include "replica/repair/store_guard.hpp"
#include "store/repair.hpp"
#include "tests/store/disk/history.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/sample.hpp"

namespace breakwater::sim::rebuild_in_place_test {
namespace {

const StoreIdentity kOwner{Digest{{1}}, ReplicaId(2)};

Volume volume_with(std::uintmax_t free_bytes) {
  return {.log_blocks = 8, .free_bytes = [=](auto&) { return free_bytes; }, .checks_in_child = false};
}

// A killed store. Its leaves have long keys, so that their tree is deep. Some of its slots take overflow pages.
StoreImage killed_store() {
  const StoreDirectory directory;
  TrustedStore open = open_trusted(directory.path(), kOwner, {}, {}, volume_with(UINTMAX_MAX)).value();
  BOOST_REQUIRE(open.store.claim());
  std::vector<Record> records{checkpoint_record(SequenceNumber(400)),
                              {Table::roots, sequence_key(SequenceNumber(400)), Bytes(Digest::kSize, 1)}};
  for (std::uint64_t n = 1; n <= 400; ++n) {
    const Bytes key = sequence_key(SequenceNumber(n));
    records.push_back({Table::archive, key, Bytes(n % 20 == 0 ? 9000 : 500, 7)});
    records.push_back({Table::leaves, Writer().raw(key).raw(Bytes(400, 1)).take(), Bytes(100, 2)});
    if (n % 10 == 0) records.push_back({Table::evidence, key, Bytes(300, 3)});
  }
  BOOST_REQUIRE(open.store.commit(records));
  BOOST_REQUIRE(open.store.commit(std::array{Record{Table::journal, Bytes{1}, to_bytes("a vote in the log")}}));
  return directory.read();
}

BOOST_AUTO_TEST_SUITE(rebuild_in_place)

BOOST_AUTO_TEST_CASE(it_gives_what_a_copy_gives) {
  const StoreImage sound = killed_store();
  std::vector<PageMap::Tree> trees = map_pages(sound.data.bytes).trees;
  std::erase_if(trees, [](const PageMap::Tree& tree) { return tree.leads_to_promise; });
  std::size_t repairs = 0;
  for (const std::uint64_t seed : testing::sampled_seeds(40)) {
    Random random(seed);
    StoreImage damaged = sound;
    for (std::uint64_t hits = random.between(1, 3); hits > 0; --hits) {
      const std::vector<ByteRange>& pages = trees[random.below(trees.size())].pages;
      const ByteRange page = pages[random.percent(30) ? 0 : random.below(pages.size())];
      if (random.percent(30)) std::fill_n(&damaged.data.bytes[page.begin], page.size(), 0);
      else damaged.data.bytes[page.begin + random.below(random.percent(50) ? 24 : page.size())] ^= 1 << seed % 8;
    }

    std::set<Digest> contents;
    for (const std::uintmax_t free_bytes : {std::uintmax_t{0}, UINTMAX_MAX}) {
      const StoreDirectory directory;
      for (const StoreFile file : {StoreFile::data, StoreFile::log}) directory.replace(file, damaged.of(file));
      const std::uint64_t inode = directory.read(StoreFile::data).inode;
      auto open = open_trusted(directory.path(), kOwner, {}, {}, volume_with(free_bytes));
      BOOST_REQUIRE(open, "seed " << seed << ": " << (open ? "" : open.error().message));
      contents.insert(disk_tests::content_of(*open->disk));
      repairs += repair_history_of(open->store).repairs;
      if (free_bytes == 0) BOOST_TEST(directory.read(StoreFile::data).inode == inode);
      for (std::uint8_t n = 0; n < 3; ++n)  // these reuse the pages that the repair has freed
        BOOST_REQUIRE(open->store.commit(std::array{Record{Table::staging, Bytes{n}, Bytes(20'000, n)}}));
      open->disk = nullptr;
      BOOST_TEST(!inspect_store(directory.path(), volume_with(0)).value().is_damaged(), "seed " << seed);
    }
    BOOST_TEST(contents.size() == 1u, "seed " << seed);
  }
  BOOST_TEST(repairs > 0u);
}

// Each flip makes LMDB free a page that is not the archive's, or abort, when the oldest slots expire.
BOOST_AUTO_TEST_CASE(damage_on_the_way_to_old_slots_is_repaired_before_lmdb_spreads_it) {
  const StoreImage sound = killed_store();
  std::vector<Record> expiry{{Table::staging, Bytes{1}, Bytes{1}}};
  for (std::uint64_t n = 1; n <= 30; ++n)
    expiry.push_back({Table::archive, sequence_key(SequenceNumber(n)), std::nullopt});
  for (const std::string_view field : {"child", "own number", "count of overflow pages"}) {
    const StoreDirectory directory;
    for (const StoreFile file : {StoreFile::data, StoreFile::log}) directory.replace(file, sound.of(file));
    TrustedStore open = open_trusted(directory.path(), kOwner, {}, {}, volume_with(UINTMAX_MAX)).value();
    BOOST_REQUIRE(open.store.commit(std::array{Record{Table::journal, Bytes{2}, to_bytes("a later vote")}}));
    const Bytes data = directory.read(StoreFile::data).bytes;
    const PageMap map = map_pages(data);
    const PageMap::Tree& archive = *std::ranges::find(map.trees, "archive", &PageMap::Tree::name);
    const std::size_t root = archive.pages[0].begin;
    const std::size_t at = field == "child"        ? root + data[root + 18] + 256uz * data[root + 19]
                           : field == "own number" ? archive.pages[1].begin
                                                   : archive.nodes[19].value.begin - 4;
    directory.overwrite(StoreFile::data, at, Bytes{static_cast<std::uint8_t>(data[at] ^ 8)});

    const auto expired = open.store.commit(expiry);
    BOOST_REQUIRE(!expired, field);
    BOOST_TEST(expired.error().is_damage, field);
    const FoundDamage found{expired.error().message, open.disk->abandon()};
    open.disk = nullptr;
    open = open_trusted(directory.path(), kOwner, {}, found, volume_with(0)).value();
    BOOST_TEST(open.store.get(Table::journal, Bytes{2}).value().has_value());
    BOOST_TEST(open.store.commit(expiry).has_value());
    open.disk = nullptr;
    BOOST_TEST(!inspect_store(directory.path(), volume_with(0)).value().is_damaged(), field);
  }
}

BOOST_AUTO_TEST_CASE(a_free_list_of_transaction_zero_is_damage) {
  Bytes data = killed_store().data.bytes;
  const PageMap map = map_pages(data);
  const ByteRange key = std::ranges::find(map.trees, "free list", &PageMap::Tree::name)->nodes[0].key;
  std::fill_n(&data[key.begin], key.size(), 0);
  BOOST_TEST(check_file(data).fault.value_or("").contains("transaction 0"));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::sim::rebuild_in_place_test
