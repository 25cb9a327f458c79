#include "admin/stores/cluster_audit.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <thread>

#include "admin/files.hpp"
#include "admin/health/disputes.hpp"
#include "admin/health/health_check.hpp"
#include "admin/process/process.hpp"
#include "admin/stores/local_stores.hpp"
#include "admin/stores/proof_file.hpp"
#include "admin/stores/store_files.hpp"
#include "crypto/hash/digest.hpp"
#include "replica/reconfig/proof_envelope.hpp"
#include "replica/repair/store_guard.hpp"
#include "store/files/durable_tree.hpp"
#include "store/files/new_files.hpp"

namespace breakwater {

namespace {

UserError without_stores(const ClusterDir& cluster) {
  const auto is_here = [&](ReplicaId id) { return std::filesystem::exists(cluster.replica_dir(id)); };
  if (std::ranges::any_of(cluster.quorums().ids(), is_here))
    return UserError(fmt::format("no replica of {} has a store yet; start the group first", cluster.dir.string()));
  return UserError(fmt::format(
      "the stores are on the replicas' hosts, and not in {}; on each host, run 'breakwater store copy --id ID COPY', "
      "bring each COPY/replica-ID into one directory with cluster.toml, and audit that",
      cluster.dir.string()));
}

// One store: a replica's present one, or one that was put aside.
struct StoreLocation {
  ReplicaId replica;
  std::filesystem::path directory;
  bool is_put_aside = false;
  bool is_of_member = true;  // of the latest configuration; set once the chain is known
  // inspect_location() and open_store() fill the rest. Without `file` or a problem, the store is missing or unused.
  bool can_be_read = false;
  bool has_other_settings = false;  // its settings differ from cluster.toml
  std::vector<std::string> problems = {};
  std::string unread = {};  // why this process cannot read the store, which may hold anything
  std::unique_ptr<StoreFile> file = nullptr;

  bool is_former() const { return is_put_aside || !is_of_member; }
};

std::vector<StoreLocation> store_locations(const ClusterDir& cluster, audit::UnreadableData& unread) {
  std::vector<StoreLocation> locations;
  for (const ReplicaId id : cluster.data_dir_ids()) {
    locations.push_back({id, cluster.replica_dir(id) / "store"});
    const FormerStores former = former_stores(cluster.replica_dir(id));
    for (const std::filesystem::path& store : former.found) locations.push_back({id, store, true});
    if (!former.incomplete.empty()) unread.push_back(former.incomplete);
  }
  return locations;
}

// Checks the raw file before LMDB maps it.
void inspect_location(const ClusterDir& cluster, StoreLocation& location) {
  const std::filesystem::path& directory = location.directory;
  std::error_code why;
  const std::filesystem::file_type type = std::filesystem::status(directory / kDataFile, why).type();
  if (type == std::filesystem::file_type::not_found) return;
  if (type == std::filesystem::file_type::none) {
    location.unread = fmt::format("{} cannot be read: {}; run this as its owner", directory.string(), why.message());
    return;
  }
  if (!location.is_put_aside && is_running(cluster, location.replica)) {
    const auto read = try_reading(directory);
    location.can_be_read = read.has_value();
    if (!read) location.problems.push_back(read.error().message);
    return;
  }
  const auto checked = inspect_store(directory);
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
  } catch (const SettingsMismatch& error) {
    location.problems.emplace_back(error.what());
    location.has_other_settings = true;
  } catch (const UserError& error) {
    location.problems.emplace_back(error.what());
  }
}

// Decides whether the stores or cluster.toml are wrong, if their shared settings (which include the clients' keys)
// differ. A wrong cluster.toml would convict innocent replicas, so the stores of f+1 members must confirm it.
void resolve_settings_mismatch(const ClusterDir& cluster, std::vector<StoreLocation>& locations) {
  const bool is_disputed =
      std::ranges::any_of(locations, [](const StoreLocation& p) { return p.has_other_settings && !p.is_former(); });
  std::set<ReplicaId> confirming;
  for (const StoreLocation& location : locations) {
    if (location.file != nullptr && !location.file->store().identity().settings.empty())
      confirming.insert(location.replica);
  }
  const bool is_confirmed = confirming.size() > cluster.quorums().f;
  for (StoreLocation& location : locations) {
    if (is_confirmed && location.has_other_settings) {
      location.problems.back() =
          location.directory.string() + " names other settings than cluster.toml and the other stores";
    } else if (is_disputed && !is_confirmed && location.file != nullptr) {
      location.file.reset();
      location.unread =
          location.directory.string() + " is not audited: too few stores show that cluster.toml has the right settings";
    }
  }
}

// Returns `chain`, with the later reconfigurations that the stores prove.
Chain latest_chain(Chain chain, const std::vector<StoreLocation>& locations) {
  for (const StoreLocation& location : locations) {
    if (location.file != nullptr) audit::follow_reconfigurations_in(location.file->store(), chain);
  }
  return chain;
}

// Asks the running replicas for their states. They compare those themselves, but save a mismatch only a moment later.
void add_present_mismatches(const ClusterDir& cluster, const Configuration& latest,
                            std::map<ReplicaId, audit::AuditedStore>& stores, audit::UnreadableData& unread) try {
  if (std::ranges::none_of(stores, [&](const auto& store) { return is_running(cluster, store.first); })) return;
  const Disputes disputes(ask_group(cluster, std::chrono::seconds(2), true), latest);
  for (const auto& [pair, slot] : disputes.states) {
    if (stores.contains(pair.first)) stores.at(pair.first).mismatches.emplace(pair.second, slot);
  }
} catch (const UserError& error) {
  unread.push_back(fmt::format("the states of the running replicas are not compared: {}", error.what()));
}

// Audits the stores, and extends `chain` by the reconfigurations that they prove. Returns nothing if the group was
// reconfigured during the audit, because its newest slots then looked like damage; the caller tries again.
std::optional<audit::Report> audit_once(const ClusterDir& cluster, Chain& chain, const audit::OnProgress& progress,
                                        const Program& program) {
  audit::UnreadableData unread;
  std::vector<StoreLocation> locations = store_locations(cluster, unread);
  for (const auto step : {inspect_location, open_store}) {
    for (StoreLocation& location : locations) {
      try {
        step(cluster, location);
      } catch (const std::filesystem::filesystem_error& error) {  // a Byzantine host may store anything
        location.unread = fmt::format("{} cannot be read: {}", location.directory.string(), error.code().message());
      }
    }
  }
  chain = latest_chain(std::move(chain), locations);
  const audit::AuditedGroup group = audit_group(chain, cluster.config.clients, program);
  const std::set<ReplicaId> members = group.members();
  for (StoreLocation& location : locations) location.is_of_member = members.contains(location.replica);
  resolve_settings_mismatch(cluster, locations);

  std::map<ReplicaId, audit::AuditedStore> present;
  std::vector<audit::FormerStore> former;
  for (StoreLocation& location : locations) {
    const Store* store = location.file == nullptr ? nullptr : &location.file->store();
    if (!location.is_former()) {
      if (!location.unread.empty()) location.problems.push_back(location.unread);
      if (store != nullptr || !location.problems.empty()) present[location.replica] = {store, location.problems};
    } else {
      if (!location.unread.empty()) unread.push_back("a former store was not read: " + location.unread);
      if (store != nullptr) former.push_back({location.replica, store, !location.problems.empty()});
    }
  }
  if (present.empty()) throw without_stores(cluster);
  if (!program.books()) add_present_mismatches(cluster, chain.latest().configuration, present, unread);
  audit::Report report = audit::run_audit(group, present, progress, former, unread);
  chain = latest_chain(std::move(chain), locations);
  if (chain.latest().name != group.latest().name()) return std::nullopt;
  for (const StoreLocation& location : locations) {
    if (location.is_former()) std::ranges::copy(location.problems, std::back_inserter(report.former_damage));
  }
  return report;
}

// For how long the audit is repeated because it came too early for a running replica. Just after a group's first
// command, the slowest store may have no slot to compare. Just after a fork, one branch may still lack its slots.
std::chrono::milliseconds patience_after(const audit::Report& report, const ClusterDir& cluster) {
  const auto may_catch_up = [&](const audit::LaggingStore& store) { return is_running(cluster, store.replica); };
  if (std::ranges::none_of(report.lagging_stores, may_catch_up)) return {};
  if (report.verdict == audit::Verdict::indeterminate && report.to < report.from) return std::chrono::seconds(3);

  const Configuration& latest = report.chain->latest().configuration;
  const bool may_have_forked = report.verdict != audit::Verdict::safe ||
                               (!latest.descriptor().signs && !marked_byzantine(cluster, latest).empty());
  return std::chrono::seconds(may_have_forked && report.double_sold.empty() ? 1 : 0);
}

}  // namespace

audit::Report audit_stores(const ClusterDir& cluster, const audit::OnProgress& progress, const Program& program) {
  if (const std::string warning = cluster.config.bench.warning(); !warning.empty()) {
    throw UserError(
        fmt::format("{} says {}; such a group cannot be audited", cluster.cluster_file().string(), warning));
  }
  const auto begun = std::chrono::steady_clock::now();
  for (Chain chain = cluster.config.chain();; std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
    auto report = audit_once(cluster, chain, progress, program);
    if (report && std::chrono::steady_clock::now() >= begun + patience_after(*report, cluster))
      return std::move(*report);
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
  if (make_directory(directory)) sync_tree(directory);
  for (const EvidenceSummary& evidence : report.evidence) {
    const Chain& chain = *report.chain;
    const Bytes bytes = with_reconfigurations(chain, *chain.named(evidence.first.statement.cluster), evidence.encoded);
    const std::string name =
        fmt::format("replica-{}-{}-v{}-s{}-{}.bwe", evidence.accused().value, evidence.kind, evidence.view().value,
                    evidence.sequence().value, to_hex(hash("evidence", bytes).view()).substr(0, 8));
    const std::filesystem::path file = directory / name;
    std::filesystem::remove(file);
    or_throw(write_new_file(file, bytes, cluster.dir));
    files.push_back({evidence, file});
  }
  return files;
}

}  // namespace breakwater
