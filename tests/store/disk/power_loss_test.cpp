// The power fails at some moment, and any subset of the unsynced 512-byte sectors survives. The store must open without
// help. It must hold, in full, every transaction whose commit had returned, and at most the one in progress besides. CI
// runs 100 seeds. To run more:
//   BREAKWATER_SEEDS=10000 build/release/tests/test_disk --run_test=power_loss
#include <algorithm>
#include <boost/test/unit_test.hpp>

#include "core/random.hpp"
#include "tests/store/disk/calls.hpp"
#include "tests/store/disk/history.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/sample.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::disk_tests {
namespace {

using Kind = DiskCall::Kind;
constexpr std::size_t kSector = 512;

using Image = Bytes;

// The life of a store: its calls, and how many commits had returned before each.
struct Recording {
  Image created;  // data.mdb before the first call; it is made under another name, and synced
  std::vector<DiskCall> calls;
  std::vector<std::size_t> returned;
};

Recording record() {
  Recording made;
  Scratch scratch;
  std::size_t returned = 0;
  on_disk_call = [&](DiskCall call) {
    if (made.calls.empty()) made.created = testing::content_of_file(scratch.store() / "data.mdb");
    made.calls.push_back(std::move(call));
    made.returned.push_back(returned);
    return 0;
  };
  auto disk = WalDisk::open(scratch.store(), OpenMode::read_write).value();
  BOOST_REQUIRE(disk->start_log().has_value());
  for (const std::vector<Record>& transaction : history().transactions) {
    BOOST_REQUIRE(disk->commit(transaction).has_value());
    ++returned;
  }
  disk = nullptr;
  on_disk_call = nullptr;
  return made;
}

void put(Image& image, std::uint64_t offset, const std::uint8_t* data, std::size_t size) {
  if (image.size() < offset + size) image.resize(offset + size);
  std::copy_n(data, size, image.begin() + static_cast<std::ptrdiff_t>(offset));
}

void keep_all(Image& image, const DiskCall& call) {
  if (call.kind == Kind::write) put(image, call.offset, call.data.data(), call.data.size());
  if (call.kind == Kind::allocate) image.resize(std::max(image.size(), call.offset + call.length));
}

// Keeps each call with one probability, and its single sectors with another.
void keep_some(Image& image, const DiskCall& call, Random& random, std::uint32_t calls, std::uint32_t sectors) {
  if (!random.percent(calls)) return;
  if (call.kind != Kind::write) return keep_all(image, call);
  for (std::size_t at = 0; at < call.data.size(); at += kSector) {
    if (random.percent(sectors)) {
      put(image, call.offset + at, call.data.data() + at, std::min(kSector, call.data.size() - at));
    }
  }
}

// What the log or data.mdb holds when the power fails before call `moment` has returned.
Image after_power_loss(const Recording& life, bool is_log, std::size_t moment, Random& random) {
  constexpr std::uint32_t kChances[] = {0, 10, 50, 90, 100};
  const std::uint32_t calls = kChances[random.below(5)], sectors = kChances[1 + random.below(4)];
  Image image = is_log ? Image() : life.created;
  std::vector<const DiskCall*> unsynced;
  for (std::size_t i = 0; i < moment; ++i) {
    const DiskCall& call = life.calls[i];
    if (call.is_in_log != is_log) continue;
    if (call.kind == Kind::sync) {
      for (const DiskCall* done : unsynced) keep_all(image, *done);
      unsynced.clear();
    } else if (call.is_synced) {
      keep_all(image, call);
    } else {
      unsynced.push_back(&call);
    }
  }
  if (moment < life.calls.size() && life.calls[moment].is_in_log == is_log) unsynced.push_back(&life.calls[moment]);
  for (const DiskCall* call : unsynced) keep_some(image, *call, random, calls, sectors);
  image.resize((image.size() + 4095) / 4096 * 4096);  // file systems allocate blocks
  return image;
}

void lose_power(Scratch& scratch, const Recording& life, std::size_t moment, Random& random) {
  scratch.clear();
  std::filesystem::create_directory(scratch.store());
  testing::write_to_file(scratch.store() / "data.mdb", after_power_loss(life, false, moment, random));
  testing::write_to_file(scratch.store() / "wal", after_power_loss(life, true, moment, random));
}

BOOST_AUTO_TEST_SUITE(power_loss)

BOOST_AUTO_TEST_CASE(hazard_22_any_subset_of_unsynced_writes_vanishes) {
  const Recording life = record();
  BOOST_REQUIRE(std::ranges::count(life.calls, Kind::sync, &DiskCall::kind) > 100);
  const History& all = history();
  Scratch scratch;
  std::uint64_t lost = 0, kept = 0;
  for (const std::uint64_t seed : testing::sampled_seeds(100)) {
    Random random(seed);
    const std::size_t moment = random.below(life.calls.size() + 1);
    lose_power(scratch, life, moment, random);
    const std::size_t returned = moment < life.calls.size() ? life.returned[moment] : all.transactions.size();
    auto disk = start_on(scratch.store());
    BOOST_REQUIRE(disk.has_value(), "seed " << seed << ": " << (disk ? "" : disk.error()));
    const Digest content = content_of(**disk);
    const bool under_way_is_there = returned < all.transactions.size() && content == all.contents[returned + 1];
    if (!under_way_is_there)
      BOOST_TEST(content == all.contents[returned],
                 "seed " << seed << ": at call " << moment << ", after " << returned << " commits");
    ++(under_way_is_there ? kept : lost);
    // The store must also be usable.
    const std::size_t next = returned + under_way_is_there;
    if (next == all.transactions.size()) continue;
    BOOST_TEST((*disk)->commit(all.transactions[next]).has_value());
    BOOST_TEST(content_of(**disk) == all.contents[next + 1]);
  }
  BOOST_TEST_MESSAGE(life.calls.size() << " calls, " << all.transactions.size() << " commits; of " << kept + lost
                                       << " seeds the commit under way was kept by " << kept);
  BOOST_TEST(lost > 0u);
  BOOST_TEST(kept > 0u);
}

// Without the syncs of either file, promises or the whole store are lost. The test must detect that.
BOOST_AUTO_TEST_CASE(hazard_22_bites_when_nothing_is_synced) {
  for (const bool is_log : {false, true}) {
    Recording life = record();
    for (DiskCall& call : std::span(life.calls).subspan(life.calls.size() / 2)) {
      if (call.is_in_log != is_log) continue;
      call.is_synced = false;
      if (call.kind == Kind::sync) call = {Kind::allocate, 0, 0, {}};
    }
    Scratch scratch;
    bool bites = false;
    for (std::uint64_t seed = 1; seed <= 50 && !bites; ++seed) {
      Random random(seed);
      const std::size_t moment = life.calls.size() / 2 + random.below(life.calls.size() / 2);
      lose_power(scratch, life, moment, random);
      const auto disk = start_on(scratch.store());
      const auto allowed = std::span(history().contents).subspan(life.returned[moment]);
      bites = !disk || std::ranges::count(allowed, content_of(**disk)) == 0;
    }
    BOOST_TEST(bites);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::disk_tests
