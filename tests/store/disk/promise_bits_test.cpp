// Flips each bit that leads to a promise, in small stores of each stage of life. No flip may end with a replica that
// starts with less than it has promised. CI takes a sample. To flip all:
//   BREAKWATER_EVERY_K=1 build/release/tests/test_disk --run_test=promise_bits
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <fstream>
#include <iostream>

#include "lab/sim/cluster/cluster.hpp"
#include "lab/sim/disk/real_store.hpp"
#include "replica/repair/rebuild.hpp"
#include "store/lmdb/blank_store.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/sample.hpp"

namespace breakwater::sim::promise_bits_test {
namespace {

constexpr std::uint32_t kVictim = 1;

struct Stage {
  std::string name;
  StoreImage files;
  MemoryDisk truth;  // all that the replica has synced
  StoreIdentity identity;
  std::uint32_t log_blocks;
  bool is_refused = false;  // even without a flip
};

struct Life {
  Life(const std::string& engine, std::uint32_t log_blocks, bool may_change = false)
      : world(options_of(engine, log_blocks, may_change)) {}

  static ClusterOptions options_of(const std::string& engine, std::uint32_t log_blocks, bool may_change) {
    ClusterOptions options;
    options.engine = engine;
    options.replicas = find_engine(engine)->min_replicas;
    options.checkpoint_interval = may_change ? 8 : 2;
    options.log_window = 2 * options.checkpoint_interval;
    options.real_stores = true;
    options.log_blocks = log_blocks;
    options.may_change = may_change;
    return options;
  }

  Host& host() { return world.host(kVictim); }
  Stage stage(const std::string& name) {
    return {name, host().real_store()->directory().read(), host().disk(), world.group().identity_of(host().id()),
            world.options().log_blocks};
  }
  // Works until the victim has made a transaction that `matches`, and returns its store as of that moment.
  Stage stage_after(const std::string& name,
                    const std::function<bool(std::span<const Record>, bool is_flush)>& matches) {
    std::optional<Stage> found;
    Bytes meta_pages = host().real_store()->directory().meta_pages();
    world.hooks().on_commit = [&](std::uint32_t index, std::span<const Record> records) {
      if (index != kVictim || found) return;
      const Bytes now = host().real_store()->directory().meta_pages();
      if (matches(records, std::exchange(meta_pages, now) != now)) found = stage(name);
    };
    for (int slot = 0; slot < 20 && !found; ++slot) {
      world.clients().submit(1, booking::Cancel{"none"});
      world.run_until([&] { return found || world.all_answered(); }, 60'000);
    }
    world.hooks().on_commit = nullptr;
    return found.value();
  }

  Cluster world;
};

bool has(std::span<const Record> records, Table table) { return std::ranges::contains(records, table, &Record::table); }
bool is_logged_vote(std::span<const Record> records, bool is_flush) {
  return !is_flush && has(records, Table::journal);
}
bool is_checkpoint(std::span<const Record> records, bool) { return has(records, Table::roots); }

Stage new_store(const StoreIdentity& identity) {
  const StoreDirectory directory;
  BOOST_REQUIRE(create_blank_store(directory.path(), identity.replica));
  MemoryDisk truth;
  BOOST_REQUIRE(Store::make_blank(truth, identity.replica, {}));
  return {"new", directory.read(), truth, identity, 16};
}

std::vector<Stage> stages_of(const std::string& engine) {
  Life life(engine, 16);
  std::vector<Stage> stages{new_store(life.world.group().identity_of(ReplicaId(kVictim)))};
  const Stage early = stages.emplace_back(life.stage_after("killed before its first checkpoint", is_logged_vote));
  stages.push_back(life.stage_after("killed just after a checkpoint", is_checkpoint));
  const Stage killed = stages.emplace_back(life.stage_after("killed after a checkpoint and a vote", is_logged_vote));
  stages.push_back(killed);
  stages.back().name = "with an older log";
  stages.back().files.log = early.files.log;
  stages.back().is_refused = true;

  life.host().end_process(true);
  const Stage stopped = stages.emplace_back(life.stage("stopped cleanly"));
  stages.push_back(stopped);
  stages.back().name = "stopped cleanly, with an older log";
  stages.back().files.log = killed.files.log;

  life.host().revive();
  stages.push_back(life.stage_after("with an older data.mdb", is_logged_vote));
  stages.back().files.data = stopped.files.data;
  stages.back().is_refused = true;
  life.host().crash();
  life.host().revive();
  stages.push_back(life.stage("killed after a restart"));

  life.world.faults().kill_all();
  const StoreDirectory& directory = life.host().real_store()->directory();
  const PageMap map = map_pages(directory.read(StoreFile::data).bytes);
  const ByteRange leaf = std::ranges::find(map.trees, "leaves", &PageMap::Tree::name)->nodes.front().value;
  directory.overwrite(StoreFile::data, leaf.begin, Bytes(8));
  life.host().revive();
  BOOST_REQUIRE(life.host().is_repairing());
  life.world.run_for(100);
  stages.push_back(life.stage("killed during a repair"));

  Life cramped(engine, 1);
  cramped.stage_after("", is_logged_vote);
  stages.push_back(cramped.stage_after("killed just after a full log's flush", [](auto records, bool is_flush) {
    return is_flush && has(records, Table::journal) && !has(records, Table::roots);
  }));

  Life changing(engine, 16, true);
  changing.world.group_changes().start({});
  stages.push_back(changing.stage_after("just after a change of the group", [](auto records, bool) {
    return std::ranges::any_of(records, [](const Record& r) { return as_text(r.key).starts_with("reconfiguration"); });
  }));
  return stages;
}

struct Target {
  StoreFile file;
  std::size_t offset;
  bool is_read;  // it lies in a header or a record, and not in the space between them
};

std::vector<Target> targets_in(const StoreImage& files) {
  constexpr std::size_t kSectorBytes = 512, kSectorHeaderBytes = 24, kPageHeaderBytes = 16;
  std::vector<Target> targets;
  std::set<std::size_t> seen;
  for (const PageMap::Tree& tree : map_pages(files.data.bytes).trees) {
    for (const ByteRange& page : tree.pages) {
      if (!tree.leads_to_promise || !seen.insert(page.begin).second) continue;
      for (std::size_t at = page.begin; at < page.end; ++at) {
        const auto holds = [&](const PageMap::Node& node) {
          return std::ranges::any_of(std::array{node.header, node.key, node.value},
                                     [&](const ByteRange& part) { return part.contains({at, at + 1}); });
        };
        targets.push_back(
            {StoreFile::data, at, at < page.begin + kPageHeaderBytes || std::ranges::any_of(tree.nodes, holds)});
      }
    }
  }
  for (std::size_t at = 0; at < files.log.bytes.size(); ++at) {
    if (at % kSectorBytes < kSectorHeaderBytes) targets.push_back({StoreFile::log, at, false});
  }
  return targets;
}

class Flipper {
 public:
  explicit Flipper(const Stage& stage) : stage_(stage) {
    oracle_.started(stage.truth);
    put(directory_);
    data_.open(directory_.path() / kDataFile);
    log_.open(directory_.path() / kWalFile);
  }

  // Returns the verdict's index, or nothing if the replica would start with less than it has promised.
  std::optional<std::size_t> flip(const Target& target, std::uint8_t mask, bool always_starts) {
    const std::uint8_t sound = stage_.files.of(target.file).bytes[target.offset], flipped = sound ^ mask;
    write_byte(target, flipped);
    const std::filesystem::path data = directory_.path() / kDataFile;
    const Inspection found = inspect_locked(data, directory_.path(), volume_).value();
    const bool is_sound = std::holds_alternative<Sound>(found.verdict),
               is_refused = std::holds_alternative<Refused>(found.verdict);
    bool is_safe =
        is_refused || (found.is_damaged() ? keeps_promises(rebuilt(data)) : found.check.content.head == head_);

    // LMDB might read a byte in another way than the inspection does.
    if (always_starts || (!found.is_damaged() && target.is_read)) {
      put(started_);
      started_.overwrite(target.file, target.offset, {&flipped, 1});
      const auto opened = open_trusted(started_.path(), stage_.identity, {}, {}, volume_);
      is_safe &= opened.has_value() != is_refused && (!opened || keeps_promises(*opened->disk));
      is_safe &= !is_sound || (opened && opened->fixed.empty());
    }
    write_byte(target, sound);
    return is_safe ? std::optional(found.verdict.index()) : std::nullopt;
  }

 private:
  void put(const StoreDirectory& directory) const {
    for (const StoreFile file : {StoreFile::data, StoreFile::log}) directory.replace(file, stage_.files.of(file));
  }
  void write_byte(const Target& target, std::uint8_t byte) {
    std::fstream& file = target.file == StoreFile::data ? data_ : log_;
    BOOST_REQUIRE(file.seekp(static_cast<std::streamoff>(target.offset)).put(static_cast<char>(byte)).flush().good());
  }
  bool keeps_promises(const Disk& disk) const { return oracle_.judge(disk) == PromiseOracle::Promises::kept; }
  MemoryDisk rebuilt(const std::filesystem::path& data) const {
    std::vector<Record> records;
    rebuild_store(RawStore::read(data, directory_.path(), volume_, {}).value().remains(),
                  [&](Record record) { records.push_back(std::move(record)); });
    MemoryDisk disk;
    BOOST_REQUIRE(disk.commit(records));
    return disk;
  }

  const Stage& stage_;
  const std::optional<StoreHead> head_ = check_content(stage_.truth).value().head;
  const Volume volume_{.log_blocks = stage_.log_blocks, .checks_in_child = false};
  PromiseOracle oracle_;
  StoreDirectory directory_, started_;
  std::fstream data_, log_;  // of `directory_`
};

void flip_each_bit(const std::string& engine) {
  constexpr std::size_t kRefused = Verdict(Refused::unknown_end).index();
  for (const Stage& stage : stages_of(engine)) {
    Flipper flipper(stage);
    const std::vector<Target> targets = targets_in(stage.files);
    const std::optional<std::size_t> unflipped = flipper.flip(targets[0], 0, true);
    BOOST_REQUIRE(unflipped.has_value(), stage.name);
    const bool is_refused = unflipped == kRefused;
    BOOST_REQUIRE(is_refused == stage.is_refused, stage.name);

    std::array<std::size_t, std::variant_size_v<Verdict>> counts{};
    std::size_t flips = 0, unsafe = 0;
    for (const std::uint64_t bit : testing::sampled_below(8 * targets.size(), 499)) {
      const Target& target = targets[bit / 8];
      const auto verdict = flipper.flip(target, static_cast<std::uint8_t>(1u << bit % 8), ++flips % 251 == 0);
      if (verdict) ++counts[*verdict];
      else if (++unsafe <= 10)
        BOOST_ERROR(stage.name << ": bit " << bit % 8 << " of byte " << target.offset << " of "
                               << (target.file == StoreFile::log ? kWalFile : kDataFile));
    }
    BOOST_TEST(counts[kRefused] > 0u, stage.name);
    std::cout << fmt::format("{:<5} {:<38} {:>7} flips: {:>7} sound, {:>7} repairable, {:>7} refused, {} unsafe\n",
                             engine, stage.name, flips, counts[0], counts[1], counts[kRefused], unsafe)
              << std::flush;
  }
}

BOOST_AUTO_TEST_SUITE(promise_bits)

BOOST_AUTO_TEST_CASE(pbft) { flip_each_bit("pbft"); }
BOOST_AUTO_TEST_CASE(raft) { flip_each_bit("raft"); }

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::sim::promise_bits_test
