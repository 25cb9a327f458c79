#include "tests/store/disk/history.hpp"

#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <stdexcept>

#include "crypto/hash/digest.hpp"
#include "lab/scenario/draw/draw.hpp"
#include "lab/scenario/simulate.hpp"
#include "store/memory_disk.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::disk_tests {

namespace {

constexpr std::uint64_t kScriptMs = 8'000;

scenario::Scenario script() {
  using scenario::at_ms, scenario::Book;
  sim::ClusterOptions options;
  options.view_change_timeout_ticks = 50;
  // The first primary is away until there is a view change, and until it must fetch the state.
  std::vector steps = {at_ms(2'000, fault::Isolate{ReplicaId(0)}), at_ms(6'500, fault::Heal{})};
  steps.push_back(at_ms(0, Book{ClientId(0), booking::Open{"V", "A", 200, {}}}));
  for (std::uint32_t i = 1; i < 200; ++i) {
    const booking::Reserve reserve{{{"V"}, std::nullopt, "A"}, std::to_string(i)};
    steps.push_back(at_ms(i * 35ULL, Book{ClientId(1 + i % sim::kDesks), reserve}));
  }
  return scenario::timed_scenario(options, steps, kScriptMs);
}

std::expected<std::vector<Record>, StoreError> records_of(const Disk& disk) {
  std::vector<Record> all;
  for (std::size_t t = 0; t < kTableCount; ++t) {
    const auto table = static_cast<Table>(t);
    const auto read = disk.scan(table, {}, [&](ByteView key, ByteView value) {
      all.push_back({table, Bytes(key.begin(), key.end()), Bytes(value.begin(), value.end())});
      return true;
    });
    if (!read) return std::unexpected(read.error());
  }
  return all;
}

History make_history() {
  History made;
  const sim::RunResult outcome = scenario::run_under_oracles(script(), [&](sim::Cluster& world) {
    made.transactions.push_back(records_of(world.host(0).disk()).value());  // it has claimed its store already
    world.hooks().on_commit = [&](std::uint32_t replica, std::span<const Record> records) {
      if (replica == 0) made.transactions.emplace_back(records.begin(), records.end());
    };
  });
  BOOST_REQUIRE(!outcome.violation);
  BOOST_REQUIRE(outcome.other_view_changes > 0);
  const auto installs = [](const std::vector<Record>& records) {
    return std::ranges::find(records, Table::staging, &Record::table) != records.end();
  };
  BOOST_REQUIRE(std::ranges::any_of(made.transactions, installs));
  MemoryDisk model;
  made.contents.push_back(content_of(model));
  for (const std::vector<Record>& transaction : made.transactions) {
    BOOST_REQUIRE(model.commit(transaction).has_value());
    made.contents.push_back(content_of(model));
  }
  return made;
}

}  // namespace

const History& history() {
  static const History made = make_history();
  return made;
}

std::expected<std::unique_ptr<WalDisk>, std::string> start_on(const std::filesystem::path& store) {
  sim::Cluster world(script().options);
  auto trusted = open_trusted(store, world.group().identity_of(ReplicaId(0)));
  if (!trusted) return std::unexpected(trusted.error().message);
  if (repair_history_of(trusted->store).repairs > 0)
    return std::unexpected("it was damaged: " + trusted->fixed.front());
  world.host(0).crash();
  world.host(0).disk().wipe();
  const auto all = records_of(*trusted->disk);
  if (!all) return std::unexpected(all.error().message);
  if (!world.host(0).disk().commit(*all)) return std::unexpected("the copy does not fit into memory");
  if (!world.host(0).try_restart()) return std::unexpected("the replica does not recover from it");
  return std::move(trusted->disk);
}

Digest content_of(const Disk& disk) {
  Writer all;
  for (std::size_t t = 0; t < kTableCount; ++t) {
    const auto done = disk.scan(static_cast<Table>(t), {}, [&](ByteView key, ByteView value) {
      all.u8(static_cast<std::uint8_t>(t)).u32(static_cast<std::uint32_t>(key.size())).raw(key);
      all.u32(static_cast<std::uint32_t>(value.size())).raw(value);
      return true;
    });
    if (!done) throw std::runtime_error(done.error().message);
  }
  return hash("the content of a disk", all.bytes());
}

void Scratch::clear() {
  std::filesystem::remove_all(dir_.path());
  std::filesystem::create_directory(dir_.path());
}

}  // namespace breakwater::disk_tests
