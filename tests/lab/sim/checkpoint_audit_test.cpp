// Tries to refute docs/operate/audit.md: an audit that begins at a checkpoint finds a sound group safe, finds what is
// wrong in that state or after it, and says "safe" of nothing that it has not checked.
#include <fmt/ranges.h>
#include <boost/test/unit_test.hpp>

#include "lab/scenario/draw/draw.hpp"
#include "lab/scenario/mutants.hpp"
#include "lab/scenario/simulate.hpp"
#include "lab/sim/oracles/audit_oracle.hpp"
#include "replica/replica.hpp"
#include "store/content_check.hpp"
#include "store/repair.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/sample.hpp"

namespace breakwater::sim::checkpoint_audit_test {
namespace {

using namespace booking;
using audit::Uncertainty;
using audit::Verdict;
using Kind = Uncertainty::Kind;
using Disks = std::map<ReplicaId, MemoryDisk>;

const char* const kEngines[] = {"pbft", "raft"};

Disks disks_of(Cluster& world) {
  Disks disks;
  for (std::uint32_t host = 0; host < world.options().hosts(); ++host) {
    if (world.host(host).condition().is_lost) continue;
    MemoryDisk& copy = disks.emplace(ReplicaId(host), world.host(host).disk()).first->second;
    copy.fail_commit(UINT64_MAX);
  }
  return disks;
}

void write(MemoryDisk& disk, const Record& record) { BOOST_REQUIRE(Store::open_any(disk)->commit({&record, 1})); }

// Erases the records of `table`, up to the key `last` if one is given.
void erase(MemoryDisk& disk, Table table, const Bytes& last = {}) {
  std::vector<Record> records;
  BOOST_REQUIRE(disk.scan(table, {}, [&](ByteView key, ByteView) {
    if (!last.empty() && as_text(key) > as_text(last)) return false;
    records.push_back({table, Bytes(key.begin(), key.end()), std::nullopt});
    return true;
  }));
  if (!records.empty()) BOOST_REQUIRE(Store::open_any(disk)->commit(records));
}

Disks without_slot_1(Disks disks) {
  for (auto& [id, disk] : disks) erase(disk, Table::archive, sequence_key(SequenceNumber(1)));
  return disks;
}

audit::Report audit_of(const Cluster& world, Disks disks) {
  const audit::AuditedGroup group = audited_group(world);
  std::map<ReplicaId, Store> stores;
  std::map<ReplicaId, audit::AuditedStore> present;
  std::vector<audit::FormerStore> former;
  for (auto& [id, disk] : disks) {
    const auto opened = Store::open(disk, world.group().identity_of(id));
    if (!opened || opened->is_empty()) continue;
    const Store* const store = &stores.emplace(id, *opened).first->second;
    if (group.members().contains(id)) present[id] = {store};
    else former.push_back({id, store});
  }
  return audit::run_audit(group, present, [](auto, auto) {}, former);
}

// Everything that keeps a report from being "safe".
std::string objections(const audit::Report& report) {
  std::vector<std::string> all = describe_each(report.uncertainties);
  for (const audit::DoubleSale& sale : report.double_sold)
    all.push_back(fmt::format("{}/{}: {}", sale.suite.voyage, sale.suite.suite, fmt::join(sale.bookings, " ")));
  for (const audit::CallViolation& call : report.call_violations) all.push_back(call.what);
  if (all.empty() && report.violated()) all.emplace_back("violated");
  return fmt::format("{}", fmt::join(all, "; "));
}

bool has_uncertainty(const audit::Report& report, Kind kind) {
  return std::ranges::contains(report.uncertainties, kind, &Uncertainty::kind);
}

// Whether the uncertainty ends once the replicas that lag have caught up.
bool awaits_slot(const Uncertainty& doubt) {
  return doubt.kind == Kind::no_common_slot || doubt.kind == Kind::unconfirmed_state ||
         doubt.kind == Kind::behind_recomputation;
}

struct WithMutant {
  explicit WithMutant(const std::string& name) { scenario::switch_mutant(name); }
  WithMutant(const WithMutant&) = delete;
  WithMutant& operator=(const WithMutant&) = delete;
  ~WithMutant() { scenario::switch_mutant(""); }
};

// A group without faults.
struct Story {
  static ClusterOptions options_for(const std::string& engine, const OwnService& service) {
    ClusterOptions options;
    options.engine = engine;
    options.replicas = scenario::group_sizes(engine).front();
    options.checkpoint_interval = 16;
    options.service.set(kIdempotencyWindow, 60);
    options.own_service = service;
    return options;
  }
  explicit Story(const std::string& engine, const OwnService& service = {}) : world(options_for(engine, service)) {}
  explicit Story(const ClusterOptions& options) : world(options) {}

  const Submission& send(std::uint32_t client, const std::vector<Bytes>& commands) {
    const std::size_t index = world.clients().submit_commands(client, commands);
    for (int ms = 0; ms < 10'000 && !world.all_answered(); ++ms) world.run_for(1);
    BOOST_REQUIRE(world.all_answered());
    return world.clients().submission(index);
  }
  bool accepts(std::uint32_t client, const Command& command) {
    return send(client, {encode(command)}).result.value().accepted;
  }
  std::string_view call(const std::string& key, const Command& command, AgreedTime deadline = {}) {
    return name_of(send(1, {encode(CallHeader{1, deadline, key}), encode(command)}).status.value());
  }
  AgreedTime now() { return world.host(0).replica().application().now(); }
  // Fills the slots up to the next checkpoint, and returns that.
  SequenceNumber reach_checkpoint() {
    SequenceNumber last;
    while (last.value == 0 || last.value % world.options().checkpoint_interval != 0)
      last = send(1, {encode(Cancel{"none"})}).sequence;
    return last;
  }
  Disks disks() {
    world.run_for(1000);
    return disks_of(world);
  }
  audit::Report audit() { return audit_of(world, without_slot_1(disks())); }

  // Ada has A-1 on voyage W. Returns a reservation of that suite on V and W.
  Command sell_to_ada() {
    for (const char* voyage : {"V", "W"}) BOOST_REQUIRE(accepts(0, Open{voyage, "A", 1, {}}));
    BOOST_REQUIRE(accepts(1, Reserve{{{"W"}, "A-1", std::nullopt}, "ada"}));
    return Reserve{{{"V", "W"}, "A-1", std::nullopt}, "bob"};
  }

  Cluster world;
};

Target any_suite(std::vector<std::string> voyages) { return {std::move(voyages), std::nullopt, "A"}; }

BOOST_AUTO_TEST_SUITE(checkpoint_audit)

// A store that lags makes the audit begin earlier, so that more of the run lies across the checkpoint.
BOOST_AUTO_TEST_CASE(at_any_moment_it_objects_to_nothing_that_an_audit_from_slot_1_accepts) {
  for (const std::string engine : kEngines) {
    std::size_t safe = 0;
    for (const std::uint64_t seed : testing::sampled_seeds(testing::by_tier(3, 24))) {
      const scenario::Profile profile =
          std::array{scenario::Profile::retries, scenario::Profile::changes, scenario::Profile::calm}.at(seed % 3);
      const scenario::Scenario plan = scenario::draw_scenario(
          seed, {.engine = engine, .replicas = 0, .profile = profile, .has_site_commands = seed % 2 == 0});

      Random random(seed);
      Disks earlier;
      SequenceNumber audited;
      scenario::run_under_oracles(plan, [&](Cluster& world) {
        world.hooks().on_tick = [&] {
          const auto& host = world.host(0);
          if (!host.is_up() || host.is_repairing() || host.replica().executed() < audited.plus(12)) return;
          audited = host.replica().executed();
          BOOST_TEST_INFO_SCOPE("BREAKWATER_SEED=" << seed << " BREAKWATER_SEEDS=1, " << engine << ", slot "
                                                   << audited.value);
          Disks disks = disks_of(world);
          const Disks before = std::exchange(earlier, disks);
          if (const ReplicaId lags(1); before.contains(lags) && random.percent(50))
            disks.insert_or_assign(lags, before.at(lags));

          audit::Report report = audit_of(world, without_slot_1(disks));
          if (report.verdict == Verdict::safe) {
            BOOST_TEST(report.recomputed.back().is_from_checkpoint);
            ++safe;
            return;
          }
          const audit::Report whole = audit_of(world, disks);
          // Under faults, each store's only checkpoint may still wait for its certificate.
          const bool may_lack_certificate = world.options().descriptor().signs && profile != scenario::Profile::calm;
          std::erase_if(report.uncertainties, [&](const Uncertainty& doubt) {
            const bool lacks_checkpoint =
                doubt.kind == Kind::no_certified_checkpoint || doubt.kind == Kind::no_equal_checkpoint;
            if (may_lack_certificate && lacks_checkpoint) return true;
            return awaits_slot(doubt) || std::ranges::contains(whole.uncertainties, doubt);
          });
          for (auto& [id, disk] : disks) {  // only this audit reads the leaves, which a fault may have damaged
            if (check_content(disk).value().has_losses)
              std::erase(report.uncertainties, Uncertainty{Kind::store_damaged, id});
          }
          BOOST_TEST(objections(report) == "");
        };
      });
    }
    BOOST_TEST_MESSAGE(engine << ": " << safe << " audits from a checkpoint were safe");
    BOOST_TEST(safe > 0u);
  }
}

BOOST_AUTO_TEST_CASE(what_began_before_the_checkpoint_may_end_after_it) {
  for (const std::string engine : kEngines) {
    Story story(engine);
    for (const char* voyage : {"V", "W"}) BOOST_REQUIRE(story.accepts(0, Open{voyage, "A", 5, {}}));
    const Command stay = Reserve{any_suite({"V", "W"}), "stay"};
    const AgreedTime passed = story.now(), far = story.now().plus(70'000'000);
    BOOST_TEST(story.call("stay", stay) == "executed");
    BOOST_TEST(story.call("late", stay, passed) == "deadline_passed");
    BOOST_TEST(story.call("far", stay, far) == "deadline_too_far");
    BOOST_TEST(story.accepts(1, Reserve{any_suite({"V"}), "gone"}));
    BOOST_TEST(story.accepts(1, Cancel{.booking = "gone", .tombstone = true}));
    BOOST_TEST(story.accepts(1, Hold{any_suite({"V"}), "expires", 10}));
    BOOST_TEST(story.accepts(1, booking::Party{{"V"}, {"one", "two", "three"}, "A", {}, 300}));
    for (const char* id : {"first", "second"}) BOOST_TEST(story.accepts(2, Wait{"V", "A", id}));
    BOOST_TEST(story.accepts(0, Acquire{"job", "host", 60}));
    const SequenceNumber checkpoint = story.reach_checkpoint();

    story.world.run_for(15'000);
    BOOST_TEST(story.call("stay", Cancel{"stay"}) == "idempotency_key_reused");
    BOOST_TEST(story.call("stay", stay) == "repeated");
    BOOST_TEST(story.call("late", stay, story.now().plus(9'000'000)) == "deadline_passed");
    BOOST_TEST(story.call("far", stay, far) == "deadline_too_far");
    BOOST_TEST(story.accepts(1, Confirm{"one"}));
    BOOST_TEST(story.accepts(1, Cancel{"stay"}));
    for (const char* id : {"first", "second"}) BOOST_TEST(story.accepts(2, Show{std::nullopt, std::nullopt, id}));
    BOOST_TEST(!story.accepts(1, Reserve{any_suite({"W"}), "gone", {.unless_cancelled = true}}));
    BOOST_TEST(story.accepts(1, Reserve{{{"W"}, "A-1", std::nullopt}, "next"}));
    BOOST_TEST(story.accepts(0, Renew{"job", 1, std::nullopt}));

    const audit::Report report = story.audit();
    BOOST_TEST(objections(report) == "");
    BOOST_TEST(report.sales_are_known);
    BOOST_TEST(report.from == checkpoint.next());
    BOOST_REQUIRE(report.recomputed.size() == 1u);
    BOOST_TEST(report.recomputed[0].after == checkpoint);
    BOOST_TEST(report.recomputed[0].to.value == report.slots);
  }
}

// The auditing program need not have the bug.
BOOST_AUTO_TEST_CASE(a_double_sale_in_the_state_is_found) {
  for (const std::string engine : kEngines) {
    Story story(engine);
    SequenceNumber checkpoint;
    {
      const WithMutant bug("first_voyage_only");
      BOOST_REQUIRE(story.accepts(1, story.sell_to_ada()));
      checkpoint = story.reach_checkpoint();
      story.world.run_for(1000);
    }
    const audit::Report report = story.audit();
    BOOST_TEST(report.violated());
    BOOST_REQUIRE(objections(report) == "W/A-1: ada bob");
    BOOST_TEST(report.double_sold[0].sequence == checkpoint);
  }
}

BOOST_AUTO_TEST_CASE(a_second_sale_after_the_checkpoint_is_found) {
  const WithMutant bug("first_voyage_only");
  for (const std::string engine : kEngines) {
    Story story(engine);
    const Command second_sale = story.sell_to_ada();
    story.reach_checkpoint();
    BOOST_REQUIRE(story.accepts(1, second_sale));
    BOOST_TEST(objections(story.audit()) == "W/A-1: ada bob");
  }
}

BOOST_AUTO_TEST_CASE(a_call_that_executes_on_both_sides_of_the_checkpoint_is_found) {
  const WithMutant bug("call_forgotten");
  for (const std::string engine : kEngines) {
    Story story(engine);
    story.call("key", Cancel{"none"});
    story.reach_checkpoint();
    story.call("key", Cancel{"none"});
    BOOST_TEST(objections(story.audit()).contains("and again"));
  }
}

// Replica 0 stops before the first checkpoint or after it, and only the others have the later slots.
BOOST_AUTO_TEST_CASE(it_begins_as_early_as_any_store_allows_and_goes_on_in_the_others) {
  for (const std::string engine : kEngines) {
    Story story(engine);
    const SequenceNumber early = story.send(1, {encode(story.sell_to_ada())}).sequence;
    const MemoryDisk at_first = story.disks().at(ReplicaId(0));
    const SequenceNumber checkpoint = story.reach_checkpoint();
    story.accepts(1, Cancel{"ada"});
    const MemoryDisk at_checkpoint = without_slot_1(story.disks()).at(ReplicaId(0));
    story.reach_checkpoint();
    const SequenceNumber last = story.reach_checkpoint();

    Disks disks = without_slot_1(story.disks());
    const auto recomputed_with = [&](const MemoryDisk& stopped) {
      disks.insert_or_assign(ReplicaId(0), stopped);
      std::vector<std::uint64_t> bounds;
      for (const audit::RecomputedSlots& run : audit_of(story.world, disks).recomputed)
        bounds.insert(bounds.end(), {run.after.value, run.to.value});
      return bounds;
    };
    BOOST_TEST(recomputed_with(at_first) == (std::vector<std::uint64_t>{0, last.value}));
    BOOST_TEST(recomputed_with(at_checkpoint) == (std::vector{checkpoint.value, last.value}));
    BOOST_TEST(objections(audit_of(story.world, disks)) == "");

    // No archive has the slots after those of replica 0.
    for (auto& [id, disk] : disks) erase(disk, Table::archive, sequence_key(checkpoint.plus(5)));
    BOOST_TEST(recomputed_with(at_first) == (std::vector<std::uint64_t>{0, early.value, last.value, last.value}));
    BOOST_TEST(audit_of(story.world, disks).verdict == Verdict::indeterminate);
  }
}

BOOST_AUTO_TEST_CASE(a_checkpoint_that_nothing_vouches_for_is_not_used) {
  for (const std::string engine : kEngines) {
    Story story(engine);
    const SequenceNumber checkpoint = story.reach_checkpoint();
    story.accepts(1, Cancel{"none"});
    Disks disks = without_slot_1(story.disks());
    if (engine == "pbft") {
      for (auto& [id, disk] : disks) erase(disk, Table::journal);
    } else {
      write(disks.at(ReplicaId(1)), {Table::roots, sequence_key(checkpoint), std::nullopt});
    }
    const audit::Report report = audit_of(story.world, disks);
    BOOST_TEST(report.verdict == Verdict::indeterminate);
    BOOST_TEST(has_uncertainty(report, engine == "pbft" ? Kind::no_certified_checkpoint : Kind::no_equal_checkpoint));
    BOOST_TEST(!report.sales_are_known);
  }
}

// Each disk is copied at the moment at which its replica has saved the checkpoint.
BOOST_AUTO_TEST_CASE(the_votes_in_the_stores_certify_a_checkpoint_that_is_not_yet_stable) {
  Story story("pbft");
  const SequenceNumber checkpoint = story.reach_checkpoint().plus(16);
  const audit::AuditedGroup group = audited_group(story.world);
  for (int slot = 1; slot < 16; ++slot) story.accepts(1, Cancel{"none"});
  story.world.clients().submit(1, Cancel{"none"});
  Disks just_saved;
  for (int ms = 0; ms < 1000; ++ms) {
    story.world.run_for(1);
    for (auto& [id, disk] : disks_of(story.world)) {
      if (checkpoint_of(*Store::open_any(disk)) == checkpoint) just_saved.try_emplace(id, disk);
    }
    if (just_saved.size() == story.world.options().replicas) break;
  }
  for (auto& [id, disk] : just_saved)
    write(disk, {Table::journal, group.latest().replay.format.stable_checkpoint_key(), std::nullopt});

  const audit::Report report = audit_of(story.world, without_slot_1(just_saved));
  BOOST_TEST(objections(report) == "");
  BOOST_TEST(report.from == checkpoint.next());
}

BOOST_AUTO_TEST_CASE(other_leaves_than_those_of_the_root_are_damage) {
  for (const std::string engine : kEngines) {
    Story story(engine);
    story.sell_to_ada();
    story.reach_checkpoint();
    story.accepts(1, Cancel{"ada"});
    Disks disks = without_slot_1(story.disks());
    MemoryDisk& altered = disks.at(ReplicaId(0));
    write(altered, {Table::leaves, altered.last_key(Table::leaves)->value(), std::nullopt});
    const audit::Report report = audit_of(story.world, disks);
    const Uncertainty damaged{Kind::store_damaged, ReplicaId(0)};
    BOOST_TEST(report.uncertainties == std::vector{damaged});
    BOOST_TEST(report.sales_are_known);  // from the next store
  }
}

// An audit that miscounts its range says this of any group, so the oracle must look at the disks.
BOOST_AUTO_TEST_CASE(the_oracle_believes_only_the_disks_that_stores_share_no_slot) {
  ClusterOptions options = Story::options_for("raft", {});
  options.archive_retention = 1000;
  Story story(options);
  const SequenceNumber checkpoint = story.reach_checkpoint();
  story.accepts(1, Cancel{"none"});
  audit::Report report = audit_of(story.world, story.disks());
  BOOST_REQUIRE(objections(report) == "");

  report.from = report.to.next();
  report.uncertainties = {{.kind = Kind::no_common_slot, .awaited = report.from}};
  BOOST_TEST(unexplained_uncertainties(story.world, report) == report.uncertainties);
  erase(story.world.host(1).disk(), Table::archive, sequence_key(checkpoint));
  BOOST_TEST(unexplained_uncertainties(story.world, report) == report.uncertainties);
  erase(story.world.host(1).disk(), Table::archive);  // as if it had just fetched the state
  BOOST_TEST(unexplained_uncertainties(story.world, report).empty());
}

// Each instance stores `next` under each command, and then advances it by `step`.
struct Stamps final : TextStateMachine {
  static inline int next = 0, step = 0;
  std::string run(const std::string& command, const CommandContext&) override {
    return put(command, std::to_string(next += step)) ? "done" : "failed";
  }
};
constexpr OwnService kStampService{[]() -> std::unique_ptr<StateMachine> { return std::make_unique<Stamps>(); },
                                   [](std::uint64_t) { return std::string("stamp"); }};

BOOST_AUTO_TEST_CASE(an_own_service_whose_states_differ_before_any_checkpoint_is_not_safe) {
  struct Case {
    int step_in_replicas, step_in_audit;
    std::optional<Kind> uncertainty;
  };
  for (const std::string engine : kEngines) {
    for (const Case& c :
         {Case{0, 0, std::nullopt}, Case{1, 0, Kind::reported_mismatch}, Case{0, 1, Kind::not_deterministic}}) {
      Story story(engine, kStampService);
      Stamps::step = c.step_in_replicas;
      story.send(1, {to_bytes("stamp")});
      const Disks disks = story.disks();
      Stamps::step = c.step_in_audit;
      const audit::Report report = audit_of(story.world, disks);
      BOOST_TEST(report.verdict == (c.uncertainty ? Verdict::indeterminate : Verdict::safe));
      if (c.uncertainty) BOOST_TEST(has_uncertainty(report, *c.uncertainty), objections(report));
    }
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::sim::checkpoint_audit_test
