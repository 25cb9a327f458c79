#include "lab/sim/oracles/audit_oracle.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <deque>

#include "crypto/batch.hpp"
#include "replica/superseded_history.hpp"
#include "store/content_check.hpp"

namespace breakwater::sim {

audit::AuditedGroup audited_group(const Cluster& world) {
  const GroupEngine& engine = world.group().engine();
  audit::AuditedGroup group =
      world.options().may_change
          ? audit::AuditedGroup(world.group().history(), world.group().roster().clients(), &world.group().crypto())
          : audit::AuditedGroup({world.group().roster(), engine.descriptor.proofs, world.group().execution_settings()},
                                engine.checker);
  group.replay_with(world.options().own_service.make);
  return group;
}

AuditOracle::Disks AuditOracle::copy_disks() const {
  Disks disks;
  for (std::uint32_t id = 0; id < world_.options().replicas; ++id) disks.emplace(id, world_.host(id).disk());
  return disks;
}

audit::Report AuditOracle::report() const {
  if (world_.options().may_change) return audit_across_reconfigurations();
  Disks disks = copy_disks();
  return run_audit(disks);
}

std::optional<Violation> AuditOracle::run() {
  if (world_.options().may_change) return run_across_reconfigurations();
  Disks disks = copy_disks();
  // Byzantine replicas that broke agreement would destroy their stores, so the others' stores must prove the violation.
  if (may_be_unsafe_) std::erase_if(disks, [&](const auto& d) { return world_.options().is_byzantine(d.first); });
  if (disks.size() < 2) return std::nullopt;
  std::string problem = find_error(run_audit(disks), std::nullopt);
  if (!problem.empty()) return Violation{"proofs", problem};
  const std::uint32_t id = std::next(disks.begin(), static_cast<std::ptrdiff_t>(random_.below(disks.size())))->first;
  const std::string what = alter(disks.at(id), id, disks);
  problem = find_error(run_audit(disks), id);
  if (!problem.empty()) return Violation{"proofs", fmt::format("the store of replica {} {}: {}", id, what, problem)};
  return std::nullopt;
}

// Audits a group that was reconfigured. The stores of hosts that are no longer members are given as FormerStores.
audit::Report AuditOracle::audit_across_reconfigurations() const {
  const Chain& chain = world_.group().history();
  std::deque<Store> stores;
  std::map<ReplicaId, audit::AuditedStore> audited;
  std::vector<audit::FormerStore> former;
  for (std::uint32_t host = 0; host < world_.options().hosts(); ++host) {
    const ReplicaId id(host);
    const auto store = Store::open(world_.host(host).disk(), world_.group().identity_of(id));
    if (world_.host(host).condition().is_lost || !store || store->is_empty()) continue;
    const Member* const member = chain.latest().configuration.member(id);
    stores.push_back(*store);
    if (member != nullptr && !member->is_vacant()) audited[id] = {&stores.back()};
    else if (!world_.host(host).has_losses()) former.push_back({id, &stores.back()});
  }
  audit::Report report = audit::run_audit(audited_group(world_), audited, [](auto, auto) {}, former);
  report.accused.merge(report.accused_before);
  return report;
}

// For a group that has changed, checks only the audit of the unaltered stores.
std::optional<Violation> AuditOracle::run_across_reconfigurations() const {
  using Kind = audit::Uncertainty::Kind;
  audit::Report report = audit_across_reconfigurations();
  std::string problem = find_error(report, std::nullopt);
  // A Byzantine primary and a lying client together can get a bad signature decided.
  const bool may_have_colluded =
      world_.faults().counts().contains("lying-client") && !world_.options().byzantine.empty();
  if (may_have_colluded) std::erase(report.uncertainties, audit::Uncertainty{Kind::forged_request});
  else if (problem.empty() && report.signatures.requests_forged != 0 && !may_be_unsafe_)
    problem = "the audit finds a decided request without a valid signature";
  if (problem.empty() && !report.former_damage.empty())
    problem = "the audit reports damage: " + report.former_damage.front();
  // A Byzantine replica may lag forever, so that its store shares no slot with stores that began from a checkpoint.
  const bool byzantine_is_behind = std::ranges::any_of(report.lagging_stores, [&](const audit::LaggingStore& store) {
    return world_.options().is_byzantine(store.replica.value) && store.end < report.from;
  });
  // With short archives, a newcomer may have begun from the last checkpoint, and have stored no decision since.
  const bool has_begun_at_end = world_.options().archive_retention && report.from > report.to;
  if (byzantine_is_behind || has_begun_at_end) {
    std::erase_if(report.uncertainties, [](const audit::Uncertainty& doubt) {
      return doubt.kind == Kind::no_common_slot || doubt.kind == Kind::behind_recomputation;
    });
  }
  // It may also tell its peers of a false state. With a service of one's own, the audit cannot tell that it lies.
  if (!report.knows_service && !world_.options().byzantine.empty())
    std::erase_if(report.uncertainties,
                  [](const audit::Uncertainty& doubt) { return doubt.kind == Kind::reported_mismatch; });
  for (const audit::Damage& damage : report.damage) {  // a silent liar's store waits for its repair for ever
    if (world_.host(damage.replica.value).has_losses())
      std::erase(report.uncertainties, audit::Uncertainty{Kind::store_damaged, damage.replica});
  }
  if (problem.empty() && report.missing.empty() && !report.uncertainties.empty())
    problem = "the audit is uncertain about a sound group: " + describe(report.uncertainties.front());
  return problem.empty() ? std::nullopt : std::optional(Violation{"proofs", problem});
}

audit::Report AuditOracle::run_audit(Disks& disks) const {
  std::map<std::uint32_t, Store> stores;
  std::map<ReplicaId, audit::AuditedStore> audited;
  for (auto& [id, disk] : disks) {
    const auto check = check_content(disk);
    if (!check || check->empty) continue;
    std::vector<std::string> problems = check->problems();
    const auto store = Store::open(disk, world_.group().identity_of(ReplicaId(id)));
    if (store) stores.emplace(id, *store);
    else problems.push_back(store.error().message);
    audited[ReplicaId(id)] = {store ? &stores.at(id) : nullptr, std::move(problems)};
  }
  return audit::run_audit(audited_group(world_), audited, [](auto, auto) {});
}

std::string AuditOracle::find_error(const audit::Report& report, std::optional<std::uint32_t> altered) const {
  for (const ReplicaId id : report.accused) {
    if (!world_.options().is_byzantine(id.value)) return fmt::format("the audit convicts replica {}", id.value);
  }
  for (const audit::Damage& damage : report.damage) {
    const std::uint32_t id = damage.replica.value;
    const bool may_be_damaged =
        world_.options().is_byzantine(id) || world_.host(id).condition().is_lost || world_.host(id).has_losses();
    if (id != altered && !may_be_damaged) return "the audit reports damage in a sound store: " + damage.what;
  }
  if (!decided_twice_.empty()) {
    if (!altered && !report.violated()) {
      return fmt::format("slot {} was decided twice, but the audit does not report it", decided_twice_.begin()->value);
    }
    return report.verdict == audit::Verdict::safe ? "the audit says safe, though a slot was decided twice" : "";
  }
  if (report.verdict == audit::Verdict::safe && !report.sales_are_known)
    return "the audit says safe, though it has not recomputed the slots";
  if (report.violated() && !may_be_unsafe_) return "the audit says violated, though there was no violation";
  const bool is_missed = altered && !report.accused.contains(ReplicaId(*altered));
  if (is_missed && report.verdict == audit::Verdict::safe) return "the audit says safe without enough evidence";
  return "";
}

// Damages, wipes or replaces the store. Returns a description of the change.
std::string AuditOracle::alter(MemoryDisk& disk, std::uint32_t id, const Disks& disks) {
  std::vector<Bytes> slots;
  (void)disk.scan(Table::archive, {}, [&](ByteView key, ByteView) {
    slots.emplace_back(key.begin(), key.end());
    return true;
  });
  const std::uint64_t how = random_.below(slots.empty() ? 3 : 6);
  if (how == 0) {
    disk.wipe();
    return "is gone";
  }
  if (how == 1 && world_.group().engine().lab.forge_evidence != nullptr) {
    disk = forged_store(disk, id);
    return "is a liar's invention";
  }
  if (how <= 2) {
    const auto next = disks.upper_bound(id);
    disk = next == disks.end() ? disks.begin()->second : next->second;
    return "is another replica's";
  }
  const std::size_t which = random_.below(slots.size());
  const Bytes& slot = slots[which];
  const std::string name = to_hex(slot);
  if (how == 3 && which > 0 && which + 1 < slots.size()) {
    // Erase the slot and update the store's head (its checksums), so that only the neighbouring slots reveal the gap.
    // This does not work after a state transfer (the neighbours are missing), or if a fault has destroyed the head.
    auto store = Store::open_any(disk);
    const Record erased{Table::archive, slot, std::nullopt};
    if (store && installed_checkpoints(*store)->empty()) BW_ASSERT(store->commit({&erased, 1}));
    else disk.lose(Table::archive, slot);
    return "lacks slot " + name;
  }
  if (how == 4) {
    disk.damage(Table::archive, slot, random_.below(16), 1);
    return "has a flipped bit in slot " + name;
  }
  for (const Bytes& key : slots) {
    if (key >= slot) disk.lose(Table::archive, key);
  }
  return "ends before slot " + name;
}

// Builds a store that is intact but false. It begins with an invented sale, under invalid signatures. The genuine slots
// follow, so a replay that accepts the invention sells differently and misses every certified state. It also holds
// false evidence against every replica.
MemoryDisk AuditOracle::forged_store(MemoryDisk& genuine, std::uint32_t id) const {
  const Roster& roster = world_.group().roster();
  const GroupEngine& engine = world_.group().engine();
  const std::vector<Bytes> sale = {booking::encode(booking::Open{"invented", "royal", 1, {}}),
                                   booking::encode(booking::Reserve{{{"invented"}, std::nullopt, "royal"}, "1"})};
  const Request request = make_request(ClientId(0), RequestNumber(1), encode_commands(sale), {});
  const BatchPtr batch = make_batch(AgreedTime(1), {std::make_shared<const Request>(request)});
  const SequenceNumber first(1);
  Certificate commits{without_signer({StatementKind::commit, roster.cluster(), {}, {}, first, batch->digest}), {}};
  for (std::uint32_t other = 0; other < engine.quorums.quorum; ++other)
    commits.entries.push_back({ReplicaId(other), {}});
  std::vector<Record> records = {{Table::archive, sequence_key(first), engine.lab.encode_slot(commits, batch)}};
  if (const auto store = Store::open_any(genuine)) {
    (void)store->scan(Table::archive, sequence_key(first.next()), [&](ByteView key, ByteView slot) {
      records.push_back({Table::archive, Bytes(key.begin(), key.end()), Bytes(slot.begin(), slot.end())});
      return true;
    });
  }
  for (std::uint32_t other = 0; other < world_.options().replicas; ++other)
    records.push_back(engine.lab.forge_evidence(world_, ReplicaId(other)));
  MemoryDisk disk;
  auto store = Store::open(disk, world_.group().identity_of(ReplicaId(id)));
  BW_ASSERT(store && store->claim() && store->commit(records));
  return disk;
}

}  // namespace breakwater::sim
