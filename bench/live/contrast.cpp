#include "bench/live/contrast.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <sstream>

#include "app/admin/process/link_faults.hpp"
#include "app/admin/process/live_group.hpp"
#include "app/admin/process/process.hpp"
#include "app/admin/reconfig/group_change.hpp"
#include "app/admin/stores/cluster_audit.hpp"
#include "app/admin/stores/store_files.hpp"
#include "app/node/os/process_table.hpp"
#include "bench/live/contrast_load.hpp"
#include "crypto/keys.hpp"
#include "replica/audit/models/sales.hpp"

namespace breakwater {

namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kSomeWrites = 200;  // enough to show that a group works
constexpr auto kRecoveryTimeout = 30s;
constexpr auto kNoQuorumTimeout = 3s;  // how long to keep asking a group that has too many faults
constexpr std::uint64_t kBooking = 8841, kRival = 8849;
constexpr std::uint64_t kRacedVoyages = 3;
constexpr const char* kVoyage = "HP";
constexpr const char* kSuite = "S12";

// One cluster, its load, and what is known so far.
struct Trial {
  Trial(const std::filesystem::path& dir, const std::string& engine,
        const std::map<ReplicaId, std::string>& byzantine = {})
      : group(dir, engine, byzantine), load(group.cluster()) {
    result.engine = engine;
    result.quorums = group.cluster().quorums();
    result.cluster = dir;
  }
  const Quorums& quorums() const { return result.quorums; }

  LiveGroup group;
  ContrastLoad load;
  ContrastResult result;
};

std::string of_group(const Trial& trial, std::uint32_t count) {
  return fmt::format("{} of {}", count, trial.quorums().n);
}

std::string seconds(std::optional<std::chrono::milliseconds> time) {
  if (!time) return "never";
  const auto tenths = (time->count() + 50) / 100;
  return fmt::format("{}.{} s", tenths / 10, tenths % 10);
}

std::string name(ReplicaId id) { return fmt::format("replica {}", id.value); }

// Which booking has which suite, according to one replica's store. longest_history() uses the longest history.
struct History {
  SequenceNumber length;  // as far as it can be replayed
  audit::OccupancyModel occupancy;
};
History history_of(const ClusterDir& cluster, ReplicaId id) {
  History history;
  const auto file = StoreFile::open(cluster, id);
  if (file == nullptr) return history;
  audit::Signatures signatures;
  audit::Findings findings;  // ignored here; the audit reports them
  audit::walk_history(file->store(), audit_group(cluster.config, file->store()), signatures, findings,
                      [&](const audit::HistorySlot& slot) {
                        if (slot.answers) history.length = slot.slot.sequence;
                        audit::note_sales(slot, history.occupancy);
                        return true;
                      });
  return history;
}
History longest_history(const ClusterDir& cluster) {
  History longest;
  for (const auto& [id, replica] : cluster.config.replicas) {
    History history = history_of(cluster, id);
    if (history.length > longest.length) longest = std::move(history);
  }
  return longest;
}

SequenceNumber last_archived(const ClusterDir& cluster, ReplicaId id) {
  const auto file = StoreFile::open(cluster, id);
  if (file == nullptr) return {};
  const auto key = file->store().last_key(Table::archive);
  return key && *key ? sequence_of_key(**key).value_or(SequenceNumber()) : SequenceNumber();
}
SequenceNumber last_archived(const ClusterDir& cluster) {
  SequenceNumber last;
  for (const auto& [id, replica] : cluster.config.replicas) last = std::max(last, last_archived(cluster, id));
  return last;
}

// Acknowledged bookings that the longest history does not hold, or holds in another suite.
std::size_t count_lost_bookings(const ContrastLoad& load, const ClusterDir& cluster) {
  std::map<booking::BookingId, std::string> held;
  const History longest = longest_history(cluster);
  for (const auto& [suite, booking] : longest.occupancy.occupied()) held[booking] = suite.suite;
  return static_cast<std::size_t>(std::ranges::count_if(load.acknowledged(), [&](const auto& acknowledged_result) {
    const auto found = held.find(std::to_string(acknowledged_result.first));
    return found == held.end() || found->second != acknowledged_result.second;
  }));
}

// Stops the group and reads its stores.
void conclude(Trial& trial) {
  trial.group.stop_all();
  const audit::Report report = audit_stores(trial.group.cluster(), [](auto, auto) {});
  ContrastResult& result = trial.result;
  result.double_sold = report.double_sold;
  result.accused = report.accused;
  for (const pbft::Evidence& evidence : report.evidence) result.proofs.emplace(pbft::name_of(evidence.kind));
  const std::size_t lost = count_lost_bookings(trial.load, trial.group.cluster());
  result.safe = report.verdict == audit::Verdict::safe && lost == 0;
  if (lost > 0) result.detail += fmt::format(" {} acknowledged bookings are in NO log.", lost);
}

// Describes whether the audit found suites that were sold twice.
std::string sales_text(const ContrastResult& result) {
  if (result.double_sold.empty()) return " Each suite has one booking.";
  return fmt::format(" {} suites have TWO bookings.", result.double_sold.size());
}

void expect_work(Trial& trial) {
  if (!trial.load.run_for_accepted(kSomeWrites, kRecoveryTimeout)) {
    throw ExperimentFailed(
        fmt::format("an answer to the load of {} did not come in time", trial.result.cluster.string()));
  }
}

// A decided slot is in the journals at once, but reaches the archive a tick or two later. Readers of the stores see
// only the archive. If a replica is killed before then and never restarts, readers cannot see its last slots.
void wait_until_archived(const Trial& trial) {
  trial.group.wait_until_in_sync();
  SequenceNumber executed;
  for (const auto& [id, report] : trial.group.status().reports) executed = std::max(executed, report.executed);
  wait_for([&] { return last_archived(trial.group.cluster()) >= executed; }, kRecoveryTimeout,
           "the archive of what was executed");
}

// --- crash-stop

ContrastResult crash_stop(const std::filesystem::path& dir, const std::string& engine) {
  Trial trial(dir, engine);
  expect_work(trial);
  const std::string role(trial.group.cluster().config.kind().leading_role);
  const auto since = ContrastLoad::Clock::now();
  for (std::uint32_t i = 0; i < trial.quorums().f; ++i) {
    trial.group.kill(i == 0 ? trial.group.leader() : *trial.group.running().rbegin());
  }
  trial.result.recovery = trial.load.run_until_recovered(since, kRecoveryTimeout);
  trial.result.live = trial.result.recovery && trial.load.run_for_accepted(kSomeWrites, kRecoveryTimeout);

  wait_until_archived(trial);
  trial.group.kill(*trial.group.running().begin());
  const bool accepts = trial.load.run_until_recovered(ContrastLoad::Clock::now(), kNoQuorumTimeout).has_value();
  const bool reports_lost_quorum = !trial.group.status().quorum_healthy;

  trial.result.detail = fmt::format(
      "The {} was killed, {}: the others went on after {}. With {} dead, fewer than {} are left to decide anything: "
      "{}{}",
      role, of_group(trial, trial.quorums().f), seconds(trial.result.recovery), of_group(trial, trial.quorums().f + 1),
      trial.quorums().quorum, accepts ? "yet writes were ACCEPTED." : "no write was accepted",
      accepts               ? ""
      : reports_lost_quorum ? ", and the status reports the lost quorum."
                            : ", but the status does NOT report the lost quorum.");
  conclude(trial);
  trial.result.over_f = {trial.result.safe, accepts};
  trial.result.as_expected = trial.result.safe && trial.result.live && !accepts && reports_lost_quorum;
  return trial.result;
}

// --- crash-recovery

ContrastResult crash_recovery(const std::filesystem::path& dir, const std::string& engine) {
  Trial trial(dir, engine);
  expect_work(trial);
  const ReplicaId leader = trial.group.leader();
  const std::set<ReplicaId> all = trial.group.running();
  trial.group.kill(leader);
  const auto without = trial.load.run_until_recovered(ContrastLoad::Clock::now(), kRecoveryTimeout);
  trial.group.start(leader);
  expect_work(trial);

  for (const ReplicaId id : all) trial.group.kill(id);
  const auto since = ContrastLoad::Clock::now();
  for (const ReplicaId id : all) trial.group.start(id);
  trial.result.recovery = trial.load.run_until_recovered(since, kRecoveryTimeout);
  trial.result.live = trial.result.recovery && trial.load.run_for_accepted(kSomeWrites, kRecoveryTimeout);
  trial.group.wait_until_in_sync();

  trial.result.detail = fmt::format(
      "{} was killed under load and came back (the others went on after {}); then all {} were killed at once and "
      "started again: writes were accepted {} later. Every promise was on disk before it was sent.",
      name(leader), seconds(without), all.size(), seconds(trial.result.recovery));
  conclude(trial);
  if (trial.result.safe) {
    trial.result.detail +=
        fmt::format(" All {} bookings that were acknowledged are in the logs.", trial.load.acknowledged().size());
  }
  trial.result.as_expected = trial.result.safe && trial.result.live;
  return trial.result;
}

// --- partition

// A client that reaches only one replica, and asks it for a suite. `acknowledged_result` holds the answer (accepted or
// refused), and is empty if no answer arrived.
struct IsolatedClient {
  IsolatedClient(const ClusterDir& cluster, ReplicaId only, const std::string& voyage, std::uint64_t booking)
      : client(cluster, fmt::format("desk-{}", ContrastLoad::kDesks + 1)) {
    if (const auto error = client.transport().renew({{only, servers_of(cluster.config).at(only)}}, 0))
      throw UserError(error->message);
    const booking::Reserve command{{{voyage}, kSuite, std::nullopt}, std::to_string(booking)};
    client.submit({booking::encode(command)}, kNoQuorumTimeout, [this](const Outcome& outcome) {
      done = true;
      if (outcome.status != ReplyStatus::executed || outcome.results.size() != 1) return;
      const auto result = booking::decode_result(outcome.results[0]);
      acknowledged_result = result && result->accepted;
    });
  }
  ClusterClient client;
  bool done = false;
  std::optional<bool> acknowledged_result;
};

ViewNumber view_of(const Trial& trial, ReplicaId id) {
  const GroupStatus status = trial.group.status();
  const auto report = status.reports.find(id);
  if (report == status.reports.end())
    throw ExperimentFailed(fmt::format("the status of {} did not come in time", name(id)));
  return report->second.view;
}

ContrastResult partition(const std::filesystem::path& dir, const std::string& engine) {
  Trial trial(dir, engine);
  expect_work(trial);
  const ClusterDir& cluster = trial.group.cluster();
  if (!trial.load.open(kVoyage, {kSuite})) throw ExperimentFailed("an answer to an opening did not come in time");
  const ReplicaId stale = trial.group.leader();
  const ViewNumber old_view = view_of(trial, stale);
  std::set<ReplicaId> others = trial.group.running();
  others.erase(stale);

  const auto since = ContrastLoad::Clock::now();
  if (!set_links(cluster, {stale}, others, kCut, 5s).empty())
    throw ExperimentFailed("a partition did not come in time");
  IsolatedClient isolated(cluster, stale, kVoyage, kRival);
  trial.load.set_extra_client(&isolated.client);
  trial.result.recovery = trial.load.run_until_recovered(since, kRecoveryTimeout);
  trial.load.run_until([&] { return isolated.done; }, kNoQuorumTimeout + 2s);
  trial.load.set_extra_client(nullptr);
  const std::optional<bool> sold = trial.load.reserve(kVoyage, kSuite, kBooking);
  trial.result.live = trial.result.recovery && sold == true;

  if (!set_links(cluster, {}, 5s).empty()) throw ExperimentFailed("the replicas did not reconnect in time");
  trial.group.wait_until_in_sync();
  const bool is_fenced = view_of(trial, stale) > old_view;
  conclude(trial);
  const auto holders = [&](ReplicaId id) {
    const History history = history_of(cluster, id);
    const auto holder = history.occupancy.occupied().find({kVoyage, kSuite});
    return holder == history.occupancy.occupied().end() ? "" : holder->second;
  };
  const bool logs_agree = std::ranges::all_of(
      cluster.config.replicas, [&](const auto& r) { return holders(r.first) == std::to_string(kBooking); });
  const bool minority_sold = isolated.acknowledged_result == true;
  trial.result.safe = trial.result.safe && !minority_sold && logs_agree;
  trial.result.detail = fmt::format(
      "{}, the leader, was cut off from the others, who replaced it and {}{} to {}. A client that could reach only the "
      "old leader asked it to sell {} to {}: {}{}{}{}.{}",
      name(stale), sold == true ? "sold " : "did NOT sell ", kSuite, kBooking, kSuite, kRival,
      minority_sold ? "it SOLD it." : "it accepted nothing, because it had no quorum.",
      is_fenced ? " When the network healed it followed the later view or term"
                : " When the network healed it did NOT follow a later view or term",
      logs_agree ? ", and every log says " : ", and the logs do NOT all say ", kBooking, trial.result.detail);
  trial.result.as_expected = trial.result.safe && trial.result.live && is_fenced;
  return trial.result;
}

// --- Byzantine

// Desks race for suites S1 to S24 of three voyages. On voyage 1, bookings 8841 and 8849 race for S12. Returns
// true if all requests were answered. If the group stops answering, the remaining voyages are skipped.
bool race_for_suites(Trial& trial, std::uint64_t first_voyage = 1) {
  std::vector<std::string> suites;
  for (int s = 1; s <= 24; ++s) suites.push_back(fmt::format("S{}", s));
  for (std::uint64_t voyage = first_voyage; voyage < first_voyage + kRacedVoyages; ++voyage) {
    const std::string name = fmt::format("{}-{}", kVoyage, voyage);
    const bool answered = trial.load.open(name, suites) && trial.load.race(name, suites, [&](std::size_t i) {
      if (voyage == 1 && suites[i] == kSuite) return std::pair{kBooking, kRival};
      const std::uint64_t booking = 100'000 * voyage + 2 * i;
      return std::pair{booking, booking + 1};
    });
    if (!answered) return false;
  }
  return true;
}

bool is_sold_twice(const ContrastResult& result, const std::string& suite) {
  return std::ranges::any_of(result.double_sold, [&](const audit::DoubleSale& s) { return s.suite.suite == suite; });
}

std::string first_sale(const ContrastResult& result) {
  const auto sale = std::ranges::find(result.double_sold, std::string(kSuite),
                                      [](const audit::DoubleSale& s) { return s.suite.suite; });
  const audit::DoubleSale& shown = sale == result.double_sold.end() ? result.double_sold.front() : *sale;
  return fmt::format("{} to {} in one log and to {} in another", shown.suite.suite, *shown.bookings.begin(),
                     *shown.bookings.rbegin());
}

ContrastResult byzantine(const std::filesystem::path& dir, const std::string& engine) {
  const ReplicaId byzantine_id(0);
  Trial trial(dir, engine, {{byzantine_id, "equivocate"}});
  const bool signs = trial.group.cluster().config.kind().signs;
  trial.load.reset_gap();
  const bool raced = race_for_suites(trial);
  trial.result.live = raced && trial.load.run_for_accepted(kSomeWrites, kRecoveryTimeout);
  trial.result.recovery = trial.load.longest_gap();
  trial.group.wait_until_in_sync(signs ? std::set{byzantine_id} : std::set<ReplicaId>{});
  conclude(trial);
  ContrastResult& result = trial.result;
  if (signs) {
    result.as_expected =
        result.safe && result.live && result.accused == std::set{byzantine_id} && !result.proofs.empty();
    result.detail = fmt::format(
        "The primary sent different batches to different backups. A slot is decided by {} signed commits for one "
        "digest, and two such quorums share a replica that does not lie, so at most one batch of a slot can win. "
        "{}{}{}",
        result.quorums.quorum,
        result.accused.contains(byzantine_id)
            ? "The two signed proposals prove who lied. Every replica that sees this proof changes the view."
            : "Its lie was NOT proved.",
        sales_text(result), result.detail);
  } else {
    result.as_expected = !result.safe && result.live && is_sold_twice(result, kSuite);
    result.detail =
        "The leader sent the requests to its two followers in different orders. A follower believes its leader "
        "and does not check with the other followers" +
        (result.double_sold.empty() ? "; yet no suite was sold twice." + result.detail
                                    : fmt::format(", so both logs were committed: suite {}. Nothing was signed: the "
                                                  "audit sees that the logs differ, and cannot say who lied.{}",
                                                  first_sale(result), result.detail));
  }
  return result;
}

// --- from Raft to PBFT

// Adds a replica and changes the engine, as an operator would, while the caller keeps the load going. The change
// starts the newcomer, so LiveGroup does not know it. This class stops it.
class ChangeToPbft {
 public:
  ChangeToPbft(const ClusterDir& cluster, ReplicaId primary)
      : cluster_(cluster), changed_(std::async(std::launch::async, [this, primary] { return change(primary); })) {}
  ~ChangeToPbft() {
    if (changed_.valid()) changed_.wait();
    stop_newcomer();
  }
  ChangeToPbft(const ChangeToPbft&) = delete;
  ChangeToPbft& operator=(const ChangeToPbft&) = delete;

  bool has_ended() const { return changed_.wait_for(0s) == std::future_status::ready; }
  // Waits for the end. Call it once.
  ChangeResult result() {
    try {
      return changed_.get();
    } catch (const GroupCommandError& failure) {
      throw ExperimentFailed(fmt::format("the change to PBFT failed: {}", failure.what()));
    }
  }
  void stop_newcomer() const {
    for (const ReplicaId id : cluster_.data_dir_ids()) {
      const auto pid = cluster_.config.member(id) == nullptr ? running_replica(cluster_.dir, id.value) : std::nullopt;
      if (pid) stop_processes({*pid}, 10s);
    }
  }

 private:
  ChangeResult change(ReplicaId primary) const {
    ChangeOptions options;
    options.add = {cluster_.config.member(primary)->host};
    options.engine = "pbft";
    options.lead = primary.value;
    std::ostringstream progress;  // not shown
    OperatorSession session(cluster_, "operator", kRecoveryTimeout, progress);
    return *change_group(session, options, [](const PlannedChange&) { return true; });
  }

  const ClusterDir cluster_;
  std::future<ChangeResult> changed_;
};

// The audit compares only the slots that all stores have.
void wait_until_all_archive(const ClusterDir& cluster, ReplicaId but, SequenceNumber slot) {
  const auto has_it = [&](ReplicaId id) { return id == but || last_archived(cluster, id) >= slot; };
  wait_for([&] { return std::ranges::all_of(cluster.quorums().ids(), has_it); }, kRecoveryTimeout,
           fmt::format("slot {} at all replicas", slot.value));
}

// Fills in what the audit found in the result's slots.
void evaluate_slots(ContrastResult& result, const audit::Report& report) {
  const auto is_in_slots = [&](SequenceNumber n) { return n >= result.slots->from && n <= result.slots->to; };
  std::ranges::copy_if(report.double_sold, std::back_inserter(result.double_sold), is_in_slots,
                       &audit::DoubleSale::sequence);
  for (const pbft::Evidence& evidence : report.evidence) {
    if (report.chain_of(evidence)->named(evidence.first.statement.cluster)->configuration.engine != result.engine)
      continue;
    result.accused.insert(evidence.accused());
    result.proofs.emplace(pbft::name_of(evidence.kind));
  }
  result.safe = result.double_sold.empty() &&
                std::ranges::none_of(report.conflicts, is_in_slots, &audit::Conflict::sequence) &&
                std::ranges::none_of(report.checkpoints_in_conflict, is_in_slots) && report.damage.empty() &&
                report.missing.empty() && report.signatures.requests_forged == 0;
}

std::string slots_text(const ContrastResult& result) {
  return fmt::format("slots {} to {}", result.slots->from.value, result.slots->to.value);
}

ContrastRow try_raft_to_pbft(const std::filesystem::path& place, const std::string& row) {
  const ReplicaId byzantine_id(0);
  Trial trial(place / row, "raft", {{byzantine_id, "equivocate"}});
  ContrastResult raft = trial.result, pbft = trial.result;
  trial.load.reset_gap();
  raft.live = race_for_suites(trial) && trial.load.run_for_accepted(kSomeWrites, kRecoveryTimeout);
  raft.recovery = trial.load.longest_gap();

  trial.load.reset_gap();
  const std::uint64_t before = trial.load.accepted();
  ChangeToPbft change(trial.group.cluster(), byzantine_id);
  trial.load.run_until([&] { return change.has_ended(); }, 2 * kRecoveryTimeout);
  const ChainEntry chain_entry = change.result().chain_entry;
  const std::uint64_t meanwhile = trial.load.accepted() - before;
  pbft.live = race_for_suites(trial, 1 + kRacedVoyages) && trial.load.run_for_accepted(kSomeWrites, kRecoveryTimeout);
  pbft.recovery = trial.load.longest_gap();

  const ClusterDir cluster = open_cluster(trial.result.cluster.string());
  SequenceNumber executed;
  for (const auto& [id, report] : ask_group(cluster, 2s, false).reports) executed = std::max(executed, report.executed);
  wait_until_all_archive(cluster, byzantine_id, executed);
  change.stop_newcomer();
  trial.group.stop_all();
  const audit::Report report = audit_stores(cluster, [](auto, auto) {});
  pbft.engine = chain_entry.configuration.engine;
  pbft.quorums = chain_entry.configuration.quorums();
  raft.slots = {SequenceNumber(1), chain_entry.base};
  pbft.slots = {chain_entry.base.next(), SequenceNumber(report.slots)};
  evaluate_slots(raft, report);
  evaluate_slots(pbft, report);
  const std::size_t lost = count_lost_bookings(trial.load, cluster);
  pbft.safe = pbft.safe && lost == 0;

  raft.as_expected = !raft.safe && raft.live && !raft.double_sold.empty();
  raft.detail = fmt::format(
      "In {}, {} led, and sent its followers the requests in different orders{}", slots_text(raft), name(byzantine_id),
      raft.double_sold.empty() ? "; yet no suite was sold twice."
                               : fmt::format(". They sold suite {}.{}", first_sale(raft), sales_text(raft)));
  pbft.as_expected = pbft.safe && pbft.live && meanwhile > 0 && pbft.accused == std::set{byzantine_id};
  pbft.detail = fmt::format(
      "An operator added a replica and changed the engine. The group accepted {} bookings meanwhile. The same process "
      "became the primary, and lied again. {} In {}, {} sold twice. The change does not undo the earlier sales, and "
      "the audit still reports them.{}",
      meanwhile,
      pbft.accused.contains(byzantine_id) ? "This time its own signatures convict it." : "Its lie was NOT proved.",
      slots_text(pbft),
      pbft.double_sold.empty() ? "no suite was" : fmt::format("{} suites were", pbft.double_sold.size()),
      lost == 0 ? "" : fmt::format(" {} acknowledged bookings are in NO log.", lost));
  return {raft, pbft};
}

// A newcomer to a Raft group believes any member. Now and then it learns from the follower that was lied to. Then two
// replicas have each state, and the change is rightly refused. That shows nothing about PBFT, so the row begins again.
ContrastRow raft_to_pbft(const std::filesystem::path& place, const std::string& row) {
  constexpr int kAttempts = 3;
  for (int attempt = 1;; ++attempt) {
    try {
      return try_raft_to_pbft(place, row);
    } catch (const ExperimentFailed& failure) {
      if (attempt == kAttempts || !std::string_view(failure.what()).contains("replica 3 (its state differs")) throw;
      std::filesystem::remove_all(place / row);
    }
  }
}

// --- over budget

ContrastResult collusion(const std::filesystem::path& dir, const std::string& engine) {
  const std::set<ReplicaId> byzantine_ids = {ReplicaId(0), ReplicaId(1)};
  Trial trial(dir, engine, {{ReplicaId(0), "collude:with=1"}, {ReplicaId(1), "collude:with=0"}});
  // Each correct replica can reach only the liars.
  if (!set_links(trial.group.cluster(), {ReplicaId(2)}, {ReplicaId(3)}, kCut, 5s).empty()) {
    throw ExperimentFailed("a partition did not come in time");
  }
  trial.load.reset_gap();
  trial.result.live = race_for_suites(trial);
  trial.result.recovery = trial.load.longest_gap();
  conclude(trial);
  ContrastResult& result = trial.result;
  const bool innocent_accused = !std::ranges::includes(byzantine_ids, result.accused);
  const bool enough = result.accused.size() >= result.quorums.weak;
  result.as_expected = !result.safe && enough && !innocent_accused;
  result.detail = fmt::format(
      "Two of four lied together, one more than the group survives, and the network kept the other two apart: each was "
      "shown another order of the requests, with enough signatures under it{}. But a replica that signs for both sides "
      "leaves both signatures behind, and the audit convicts {}",
      result.double_sold.empty() ? "" : ": suite " + first_sale(result),
      enough ? "enough replicas to break the group." : "FEWER than it takes to break the group.");
  return result;
}

template <ContrastResult (*play)(const std::filesystem::path& dir, const std::string& engine)>
ContrastRow under_both(const std::filesystem::path& place, const std::string& row) {
  return {play(place / ("raft-" + row), "raft"), play(place / ("pbft-" + row), "pbft")};
}

ContrastRow collusion_under_pbft(const std::filesystem::path& place, const std::string& row) {
  return {std::nullopt, collusion(place / ("pbft-" + row), "pbft")};
}

// Under Raft, any result is what the fault model predicts.
ContrastResult run_strategy(const std::filesystem::path& dir, const std::string& engine, const std::string& strategy) {
  Trial trial(dir, engine, {{ReplicaId(0), strategy}});
  trial.load.reset_gap();
  trial.result.live = race_for_suites(trial);
  trial.result.recovery = trial.load.longest_gap();
  conclude(trial);
  trial.result.detail =
      fmt::format("Desks raced for the same suites.{}{}", sales_text(trial.result), trial.result.detail);
  trial.result.as_expected = !trial.group.cluster().config.kind().signs || (trial.result.safe && trial.result.live);
  return trial.result;
}

}  // namespace

ContrastRow contrast_strategy(const std::filesystem::path& place, const std::string& strategy) {
  return {run_strategy(place / "raft-lie", "raft", strategy), run_strategy(place / "pbft-lie", "pbft", strategy)};
}

const std::vector<FaultModel>& fault_models() {
  static const std::vector<FaultModel> kFaults = {
      {"crash-stop", "f replicas die, the leader first; then one more", under_both<crash_stop>},
      {"crash-recovery", "kill -9 under load, then all at once; all come back", under_both<crash_recovery>},
      {"partition", "the leader is cut off with the minority; then the network heals", under_both<partition>},
      {"byzantine", "the leader tells one replica \"S12 to 8841\", another \"S12 to 8849\"", under_both<byzantine>},
      {"raft-to-pbft", "one cluster and one liar; the engine changes while bookings go on", raft_to_pbft},
  };
  return kFaults;
}

const FaultModel& over_budget() {
  static const FaultModel kFault = {"over-budget", "f+1 replicas lie together, and the network helps them",
                                    collusion_under_pbft};
  return kFault;
}

}  // namespace breakwater
