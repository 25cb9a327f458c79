#include "app/admin/stores/cluster_audit.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include "app/admin/backup/pre_restore_files.hpp"
#include "app/admin/ownership.hpp"
#include "app/admin/stores/offline_store.hpp"
#include "app/admin/stores/proof_file.hpp"
#include "app/admin/stores/store_files.hpp"
#include "app/node/os/process_table.hpp"
#include "app/node/startup/former_stores.hpp"
#include "crypto/digest.hpp"
#include "replica/membership/membership_record.hpp"
#include "replica/reconfig/proof_envelope.hpp"
#include "store/lmdb/store_guard.hpp"

namespace breakwater {

namespace {

// One store: a replica's present one, or one that was put aside.
struct StoreLocation {
  ReplicaId replica;
  std::filesystem::path directory;
  bool is_former = false;  // put aside; once the chain is known, also the store of a replica that is not a member
  SequenceNumber abandoned_at = {};  // app/node/startup/former_stores.hpp
  // What we found there. With neither a file nor a problem, there is no store or its replica has not begun yet.
  bool can_be_read = false;
  bool has_other_rules = false;  // its rules differ from cluster.toml
  std::vector<std::string> problems = {};
  std::string unread = {};  // why this process cannot read the store, which may hold anything
  std::unique_ptr<StoreFile> file = nullptr;
};

std::vector<StoreLocation> store_locations(const ClusterDir& cluster, audit::UnreadableData& unread) {
  std::vector<StoreLocation> locations;
  for (const ReplicaId id : cluster.data_dir_ids()) {
    locations.push_back({id, cluster.replica_dir(id) / "store"});
    const FormerStores former = former_stores(cluster.replica_dir(id));
    for (const FormerDirectory& d : former.found) locations.push_back({id, d.path, true, d.abandoned_at});
    if (!former.incomplete.empty()) unread.push_back(former.incomplete);
  }
  return locations;
}

// Checks the raw file before LMDB maps it.
void inspect_store(const ClusterDir& cluster, StoreLocation& location) {
  const std::filesystem::path& directory = location.directory;
  std::error_code why;
  const std::filesystem::file_type type = std::filesystem::status(directory / "data.mdb", why).type();
  if (type == std::filesystem::file_type::not_found) return;
  if (type == std::filesystem::file_type::none) {
    location.unread = fmt::format("{} cannot be read: {}; run this as its owner", directory.string(), why.message());
    return;
  }
  if (!location.is_former && running_replica(cluster.dir, location.replica.value)) {
    const auto read = try_reading(directory);
    location.can_be_read = read.has_value();
    if (!read) location.problems.push_back(read.error().message);
    return;
  }
  const auto checked = check_in_child(directory, [] { return false; });
  if (!checked) {
    location.unread = checked.error().message;
    return;
  }
  const FileCheck& file = checked->check;
  if (!checked->exists || (file.content.empty && file.sound())) return;
  location.can_be_read = !file.fault;
  for (const std::string& problem : file.problems())
    location.problems.push_back(fmt::format("{}: {}", directory.string(), problem));
}

void open_store(const ClusterDir& cluster, StoreLocation& location) {
  if (!location.can_be_read) return;
  try {
    location.file = StoreFile::open(cluster, location.replica, location.directory);
  } catch (const UnreadableStore& error) {
    location.unread = error.what();
  } catch (const RulesMismatch& error) {
    location.problems.emplace_back(error.what());
    location.has_other_rules = true;
  } catch (const UserError& error) {
    location.problems.emplace_back(error.what());
  }
}

// A store records the group's rules, including the clients' keys, and does not open under different rules. In that case
// either the store or cluster.toml is wrong. A wrong cluster.toml would convict innocent replicas, so f+1 members must
// vouch for it.
void resolve_rules_mismatch(const ClusterDir& cluster, std::vector<StoreLocation>& locations) {
  const bool is_disputed =
      std::ranges::any_of(locations, [](const StoreLocation& p) { return p.has_other_rules && !p.is_former; });
  std::set<ReplicaId> vouching;
  for (const StoreLocation& location : locations) {
    if (location.file != nullptr && !location.file->store().identity().rules.empty()) vouching.insert(location.replica);
  }
  const bool is_vouched_for = vouching.size() > cluster.quorums().f;
  for (StoreLocation& location : locations) {
    if (is_vouched_for && location.has_other_rules) {
      location.problems.back() =
          location.directory.string() + " names other rules than cluster.toml and the other stores";
    } else if (is_disputed && !is_vouched_for && location.file != nullptr) {
      location.file.reset();
      location.unread =
          location.directory.string() + " is not audited: too few stores show that cluster.toml has the right rules";
    }
  }
}

// A restore renames only the stores that it finds. Any other store of the history that it gave up shows that by its
// chain, which goes on differently where the group's has the restore.
void detect_pre_restore_store(const Chain& chain, StoreLocation& location) {
  if (location.file == nullptr || location.abandoned_at != SequenceNumber(0)) return;
  for (const Reconfiguration& reconfiguration :
       reconfigurations_of(location.file->store()).value_or(std::vector<Reconfiguration>{})) {
    const std::span<const Reconfiguration> real = chain.after(reconfiguration.previous);
    if (real.empty() || !real.front().is_restore || real.front().name() == reconfiguration.name()) continue;
    location.abandoned_at = real.front().slot;
    location.is_former = true;
    return;
  }
}

// Returns `chain`, with the later reconfigurations that the stores of its history prove.
Chain latest_chain(Chain chain, const std::vector<StoreLocation>& locations) {
  for (const StoreLocation& location : locations) {
    if (location.file != nullptr && location.abandoned_at == SequenceNumber(0))
      audit::follow_reconfigurations_in(location.file->store(), chain);
  }
  return chain;
}

// What the operators know of the histories that they gave up when they restored the group from `checkpoint`: their
// files of that time, and the present chain up to that restore.
std::vector<Chain> chains_given_up_at(SequenceNumber checkpoint, const ClusterDir& cluster) {
  const Chain present = cluster.config.chain();
  const ChainEntry& then = present.of_slot(checkpoint);
  const Reconfiguration* const end = present.end_of(then);
  const bool is_in_chain = end != nullptr && end->is_restore && end->slot == checkpoint;
  const Chain before = present.up_to(is_in_chain ? then : present.entries().front());
  // A restore may have been signed here, and never finished.
  const auto could_be_it = [&](const Reconfiguration& reconfiguration) {
    return reconfiguration.is_restore && reconfiguration.slot <= checkpoint;
  };
  if (std::ranges::none_of(present.reconfigurations(), could_be_it)) return {};
  std::vector<Chain> chains;
  for (const ClusterConfig& former : pre_restore_files(cluster, checkpoint)) {
    chains.push_back(former.chain());
    static_cast<void>(
        chains.back().follow(before.reconfigurations(), Chain::RestorePolicy::trusted));  // the file may be older
  }
  const auto is_it = [&](const Chain& chain) { return chain.latest().name == before.latest().name; };
  if (is_in_chain && std::ranges::none_of(chains, is_it))
    chains.push_back(before);  // another operator may have that file
  return chains;
}

// Audits the stores of a history that a restore gave up. Returns a report only if it proves a violation.
std::optional<audit::Report> violation_in(const std::vector<audit::FormerStore>& abandoned, Chain chain,
                                          const ClusterDir& cluster, const audit::OnProgress& progress,
                                          const Program& program) {
  // That history may have had other later client keys than the present one.
  audit::AuditedGroup group(std::move(chain), initial_clients_of(cluster.config.clients));
  group.replay_with(program.make_service);
  if (!group.ever_signs()) return std::nullopt;
  audit::Report report = audit::run_audit(group, {}, progress, abandoned, {});
  // Without signatures, we cannot tell apart two histories that ended at the same checkpoint.
  const auto signs = [](const audit::Period& period) { return period.signatures.has_value(); };
  const auto is_signed = [&](const audit::Conflict& conflict) { return signs(group.of_slot(conflict.sequence)); };
  const bool is_proven = std::ranges::all_of(group.periods(), signs) ||
                         std::ranges::any_of(report.conflicts, is_signed) || !report.checkpoints_in_conflict.empty() ||
                         report.signatures.requests_forged != 0;
  return report.violated() && is_proven ? std::optional(std::move(report)) : std::nullopt;
}

// The stores may add reconfigurations only to a history that was really given up. A directory's name proves no restore,
// and old keys may have leaked.
std::optional<audit::Report> violation_at(SequenceNumber checkpoint, const std::vector<audit::FormerStore>& abandoned,
                                          const ClusterDir& cluster, const audit::OnProgress& progress,
                                          const Program& program) {
  std::vector<Chain> chains = chains_given_up_at(checkpoint, cluster);
  if (chains.empty()) return violation_in(abandoned, cluster.config.chain(), cluster, progress, program);
  for (Chain& chain : chains) {
    for (const audit::FormerStore& former : abandoned) audit::follow_reconfigurations_in(*former.store, chain);
    if (auto report = violation_in(abandoned, std::move(chain), cluster, progress, program)) return report;
  }
  return std::nullopt;
}

// Audits the stores by `chain` and by the reconfigurations that they add to it. Returns nothing if they show another
// reconfiguration afterwards: the group has changed meanwhile, so its newest slots looked like damage. `chain` has
// grown then.
std::optional<audit::Report> audit_once(const ClusterDir& cluster, Chain& chain, const audit::OnProgress& progress,
                                        const Program& program) {
  audit::UnreadableData unread;
  std::vector<StoreLocation> locations = store_locations(cluster, unread);
  for (const auto step : {inspect_store, open_store}) {
    for (StoreLocation& location : locations) {
      try {
        step(cluster, location);
      } catch (const std::filesystem::filesystem_error& error) {  // a liar's directory may hold anything
        location.unread = fmt::format("{} cannot be read: {}", location.directory.string(), error.code().message());
      }
    }
  }
  for (StoreLocation& location : locations) detect_pre_restore_store(chain, location);
  chain = latest_chain(std::move(chain), locations);
  const audit::AuditedGroup group = audit_group(chain, cluster.config.clients, program);
  const std::set<ReplicaId> members = group.members();
  for (StoreLocation& location : locations) location.is_former |= !members.contains(location.replica);
  resolve_rules_mismatch(cluster, locations);
  for (StoreLocation& location : locations) {
    if (location.unread.empty()) continue;
    if (location.is_former) unread.push_back("a former store was not read: " + location.unread);
    else location.problems.push_back(location.unread);
  }

  std::map<ReplicaId, audit::AuditedStore> present;
  std::vector<audit::FormerStore> former;                               // of the present history
  std::map<SequenceNumber, std::vector<audit::FormerStore>> abandoned;  // by the checkpoint of the restore
  for (const StoreLocation& location : locations) {
    const Store* store = location.file == nullptr ? nullptr : &location.file->store();
    if (!location.is_former) {
      if (store != nullptr || !location.problems.empty()) present[location.replica] = {store, location.problems};
    } else if (store != nullptr && location.abandoned_at == SequenceNumber(0)) {
      former.push_back({location.replica, store, !location.problems.empty()});
    } else if (store != nullptr) {
      abandoned[location.abandoned_at].push_back({location.replica, store});
    }
  }
  if (present.empty() && abandoned.empty()) {
    throw UserError(fmt::format("no replica of {} has a store yet; start the group first", cluster.dir.string()));
  }
  audit::Report report = audit::run_audit(group, present, progress, former, unread);
  chain = latest_chain(std::move(chain), locations);
  if (chain.latest().name != group.latest().name()) return std::nullopt;
  for (const StoreLocation& location : locations) {
    if (location.is_former) std::ranges::copy(location.problems, std::back_inserter(report.former_damage));
  }
  for (const auto& [checkpoint, stores] : abandoned) {
    report.abandoned += stores.size();
    std::optional<audit::Report> violation =
        report.violated() ? std::nullopt : violation_at(checkpoint, stores, cluster, progress, program);
    if (!violation) continue;
    audit::Report& before = *violation;
    before.abandoned_chain = std::exchange(before.chain, report.chain);
    before.missing = report.missing;
    std::ranges::move(report.evidence, std::back_inserter(before.evidence));
    before.slots = report.slots;
    before.abandoned = report.abandoned;
    before.abandoned_at = checkpoint;
    std::ranges::move(report.damage, std::back_inserter(before.damage));
    before.former_damage = report.former_damage;
    report = std::move(before);
    report.name_accused();
  }
  return report;
}

}  // namespace

audit::Report audit_stores(const ClusterDir& cluster, const audit::OnProgress& progress, const Program& program) {
  if (const std::string warning = cluster.config.bench.warning(); !warning.empty()) {
    throw UserError(
        fmt::format("{} says {}; such a group cannot be audited", cluster.cluster_file().string(), warning));
  }
  for (Chain chain = cluster.config.chain();;) {
    if (auto report = audit_once(cluster, chain, progress, program)) return std::move(*report);
  }
}

std::vector<EvidenceFile> write_evidence(const ClusterDir& cluster, const audit::Report& report) {
  std::vector<EvidenceFile> files;
  if (report.evidence.empty()) return files;
  const std::filesystem::path directory = cluster.dir / "evidence";
  if (std::filesystem::is_symlink(directory) && ::geteuid() == 0) {
    throw UserError(directory.string() + " is a link, which root does not follow; run this as the cluster's owner");
  }
  // An audit takes long. If the cluster directory was moved meanwhile, this must not create it again.
  if (std::filesystem::create_directory(directory)) static_cast<void>(chown_like(cluster.dir, directory));
  for (const pbft::Evidence& evidence : report.evidence) {
    const Chain& chain = *report.chain_of(evidence);
    const Bytes bytes =
        with_reconfigurations(chain, *chain.named(evidence.first.statement.cluster), pbft::encode(evidence));
    const std::string name = fmt::format("replica-{}-{}-v{}-s{}-{}.bwe", evidence.accused().value,
                                         pbft::name_of(evidence.kind), evidence.view().value, evidence.sequence().value,
                                         to_hex(hash("evidence", bytes).view()).substr(0, 8));
    const std::filesystem::path file = directory / name;
    std::filesystem::remove(file);
    if (const auto written = write_new_file(file, bytes, cluster.dir); !written) throw UserError(written.error());
    files.push_back({evidence, file});
  }
  return files;
}

}  // namespace breakwater
