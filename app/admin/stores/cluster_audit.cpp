#include "app/admin/stores/cluster_audit.hpp"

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
struct Place {
  ReplicaId replica;
  std::filesystem::path directory;
  bool is_former = false;  // put aside; once the chain is known, also the store of a replica that is not a member
  SequenceNumber given_up_at = {};  // app/node/startup/former_stores.hpp
  // What we found there. With neither a file nor a problem, there is no store or its replica has not begun yet.
  bool can_be_read = false;
  bool has_other_rules = false;  // its rules differ from cluster.toml
  std::vector<std::string> problems = {};
  std::string unread = {};  // why this process cannot read the store, which may hold anything
  std::unique_ptr<StoreFile> file = nullptr;
};

std::vector<Place> places_of(const ClusterDir& cluster, audit::SendBudget& unread) {
  std::vector<Place> places;
  for (const ReplicaId id : cluster.homes()) {
    places.push_back({id, cluster.replica_dir(id) / "store"});
    const FormerStores former = former_stores(cluster.replica_dir(id));
    for (const FormerDirectory& d : former.found) places.push_back({id, d.path, true, d.given_up_at});
    if (!former.incomplete.empty()) unread.push_back(former.incomplete);
  }
  return places;
}

// Checks the raw file before LMDB maps it.
void look_at(const ClusterDir& cluster, Place& place) {
  const std::filesystem::path& directory = place.directory;
  std::error_code why;
  const std::filesystem::file_type type = std::filesystem::status(directory / "data.mdb", why).type();
  if (type == std::filesystem::file_type::not_found) return;
  if (type == std::filesystem::file_type::none) {
    place.unread = directory.string() + " cannot be read: " + why.message() + "; run this as its owner";
    return;
  }
  if (!place.is_former && running_replica(cluster.dir, place.replica.value)) {
    const auto read = try_reading(directory);
    place.can_be_read = read.has_value();
    if (!read) place.problems.push_back(read.error().message);
    return;
  }
  const auto checked = check_apart(directory, [] { return false; });
  if (!checked) {
    place.unread = checked.error().message;
    return;
  }
  const FileCheck& file = checked->check;
  if (!checked->exists || (file.content.empty && file.sound())) return;
  place.can_be_read = !file.fault;
  for (const std::string& problem : file.problems()) place.problems.push_back(directory.string() + ": " + problem);
}

void open_store(const ClusterDir& cluster, Place& place) {
  if (!place.can_be_read) return;
  try {
    place.file = StoreFile::open(cluster, place.replica, place.directory);
  } catch (const UnreadableStore& error) {
    place.unread = error.what();
  } catch (const OtherRules& error) {
    place.problems.emplace_back(error.what());
    place.has_other_rules = true;
  } catch (const UserError& error) {
    place.problems.emplace_back(error.what());
  }
}

// A store records the group's rules, including the clients' keys, and does not open under different rules. In that case
// either the store or cluster.toml is wrong. A wrong cluster.toml would convict innocent replicas, so f+1 members must
// vouch for it.
void settle_whose_rules_hold(const ClusterDir& cluster, std::vector<Place>& places) {
  const bool is_disputed =
      std::ranges::any_of(places, [](const Place& p) { return p.has_other_rules && !p.is_former; });
  std::set<ReplicaId> vouching;
  for (const Place& place : places) {
    if (place.file != nullptr && !place.file->store().identity().rules.empty()) vouching.insert(place.replica);
  }
  const bool is_vouched_for = vouching.size() > cluster.quorums().f;
  for (Place& place : places) {
    if (is_vouched_for && place.has_other_rules) {
      place.problems.back() = place.directory.string() + " names other rules than cluster.toml and the other stores";
    } else if (is_disputed && !is_vouched_for && place.file != nullptr) {
      place.file.reset();
      place.unread =
          place.directory.string() + " is not judged: too few stores show that cluster.toml has the right rules";
    }
  }
}

// A restore renames only the stores that it finds. Any other store of the history that it gave up shows that by its
// chain, which goes on differently where the group's has the break.
void recognize_given_up(const Chain& chain, Place& place) {
  if (place.file == nullptr || place.given_up_at != SequenceNumber(0)) return;
  for (const Reconfiguration& reconfiguration :
       reconfigurations_of(place.file->store()).value_or(std::vector<Reconfiguration>{})) {
    const std::span<const Reconfiguration> real = chain.after(reconfiguration.previous);
    if (real.empty() || !real.front().is_break || real.front().name() == reconfiguration.name()) continue;
    place.given_up_at = real.front().slot;
    place.is_former = true;
    return;
  }
}

// Returns `chain`, with the later reconfigurations that the stores of its history prove.
Chain latest_chain(Chain chain, const std::vector<Place>& places) {
  for (const Place& place : places) {
    if (place.file != nullptr && place.given_up_at == SequenceNumber(0))
      audit::follow_reconfigurations_in(place.file->store(), chain);
  }
  return chain;
}

// What the operators know of the histories that they gave up when they restored the group from `checkpoint`: their
// files of that time, and the present chain up to that restore.
std::vector<Chain> chains_given_up_at(SequenceNumber checkpoint, const ClusterDir& cluster) {
  const Chain present = cluster.config.chain();
  const ChainEntry& then = present.of_slot(checkpoint);
  const Reconfiguration* const end = present.end_of(then);
  const bool is_in_chain = end != nullptr && end->is_break && end->slot == checkpoint;
  const Chain before = present.up_to(is_in_chain ? then : present.entries().front());
  // A restore may have been signed here, and never finished.
  const auto could_be_it = [&](const Reconfiguration& reconfiguration) {
    return reconfiguration.is_break && reconfiguration.slot <= checkpoint;
  };
  if (std::ranges::none_of(present.reconfigurations(), could_be_it)) return {};
  std::vector<Chain> chains;
  for (const ClusterConfig& former : given_up_files(cluster, checkpoint)) {
    chains.push_back(former.chain());
    static_cast<void>(
        chains.back().follow(before.reconfigurations(), Chain::Breaks::trusted));  // the file may be older
  }
  const auto is_it = [&](const Chain& chain) { return chain.latest().name == before.latest().name; };
  if (is_in_chain && std::ranges::none_of(chains, is_it))
    chains.push_back(before);  // another operator may have that file
  return chains;
}

// Judges the stores of a history that a restore gave up. Returns a report only if it proves a violation.
std::optional<audit::Report> violation_in(const std::vector<audit::FormerStore>& given_up, Chain chain,
                                          const ClusterDir& cluster, const audit::OnProgress& progress,
                                          const Program& program) {
  // That history may have had other later client keys than the present one.
  audit::Group group(std::move(chain), founders_among(cluster.config.clients));
  group.replay_with(program.make_service);
  if (!group.ever_signs()) return std::nullopt;
  audit::Report report = audit::examine(group, {}, progress, given_up, {});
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
std::optional<audit::Report> violation_at(SequenceNumber checkpoint, const std::vector<audit::FormerStore>& given_up,
                                          const ClusterDir& cluster, const audit::OnProgress& progress,
                                          const Program& program) {
  std::vector<Chain> chains = chains_given_up_at(checkpoint, cluster);
  if (chains.empty()) return violation_in(given_up, cluster.config.chain(), cluster, progress, program);
  for (Chain& chain : chains) {
    for (const audit::FormerStore& former : given_up) audit::follow_reconfigurations_in(*former.store, chain);
    if (auto report = violation_in(given_up, std::move(chain), cluster, progress, program)) return report;
  }
  return std::nullopt;
}

// Judges the stores by `chain` and by the reconfigurations that they add to it. Returns nothing if they show another
// reconfiguration afterwards: the group has changed meanwhile, so its newest slots looked like damage. `chain` has
// grown then.
std::optional<audit::Report> audit_once(const ClusterDir& cluster, Chain& chain, const audit::OnProgress& progress,
                                        const Program& program) {
  audit::SendBudget unread;
  std::vector<Place> places = places_of(cluster, unread);
  for (const auto step : {look_at, open_store}) {
    for (Place& place : places) {
      try {
        step(cluster, place);
      } catch (const std::filesystem::filesystem_error& error) {  // a liar's directory may hold anything
        place.unread = place.directory.string() + " cannot be read: " + error.code().message();
      }
    }
  }
  for (Place& place : places) recognize_given_up(chain, place);
  chain = latest_chain(std::move(chain), places);
  const audit::Group group = audit_group(chain, cluster.config.clients, program);
  const std::set<ReplicaId> members = group.members();
  for (Place& place : places) place.is_former |= !members.contains(place.replica);
  settle_whose_rules_hold(cluster, places);
  for (Place& place : places) {
    if (place.unread.empty()) continue;
    if (place.is_former) unread.push_back("a former store was not read: " + place.unread);
    else place.problems.push_back(place.unread);
  }

  std::map<ReplicaId, audit::Exhibit> present;
  std::vector<audit::FormerStore> former;                              // of the present history
  std::map<SequenceNumber, std::vector<audit::FormerStore>> given_up;  // by the checkpoint of the restore
  for (const Place& place : places) {
    const Store* store = place.file == nullptr ? nullptr : &place.file->store();
    if (!place.is_former) {
      if (store != nullptr || !place.problems.empty()) present[place.replica] = {store, place.problems};
    } else if (store != nullptr && place.given_up_at == SequenceNumber(0)) {
      former.push_back({place.replica, store, !place.problems.empty()});
    } else if (store != nullptr) {
      given_up[place.given_up_at].push_back({place.replica, store});
    }
  }
  if (present.empty() && given_up.empty()) {
    throw UserError("no replica of " + cluster.dir.string() + " has a store yet; start the group first");
  }
  audit::Report report = audit::examine(group, present, progress, former, unread);
  chain = latest_chain(std::move(chain), places);
  if (chain.latest().name != group.latest().name()) return std::nullopt;
  for (const Place& place : places) {
    if (place.is_former) std::ranges::copy(place.problems, std::back_inserter(report.former_damage));
  }
  for (const auto& [checkpoint, stores] : given_up) {
    report.given_up += stores.size();
    std::optional<audit::Report> violation =
        report.violated() ? std::nullopt : violation_at(checkpoint, stores, cluster, progress, program);
    if (!violation) continue;
    audit::Report& before = *violation;
    before.given_up_chain = std::exchange(before.chain, report.chain);
    before.missing = report.missing;
    std::ranges::move(report.evidence, std::back_inserter(before.evidence));
    before.slots = report.slots;
    before.given_up = report.given_up;
    before.given_up_at = checkpoint;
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
    throw UserError(cluster.cluster_file().string() + " says " + warning + "; such a group cannot be audited");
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
  // An audit takes long. If the cluster was moved meanwhile, this must not make its directory again.
  if (std::filesystem::create_directory(directory)) static_cast<void>(give_to_owner_of(cluster.dir, directory));
  for (const pbft::Evidence& evidence : report.evidence) {
    const Chain& chain = *report.chain_of(evidence);
    const Bytes bytes =
        with_reconfigurations(chain, *chain.named(evidence.first.statement.cluster), pbft::encode(evidence));
    const std::string name = "replica-" + std::to_string(evidence.accused().value) + "-" +
                             std::string(pbft::name_of(evidence.kind)) + "-v" + std::to_string(evidence.view().value) +
                             "-s" + std::to_string(evidence.sequence().value) + "-" +
                             to_hex(hash("evidence", bytes).view()).substr(0, 8) + ".bwe";
    const std::filesystem::path file = directory / name;
    std::filesystem::remove(file);
    if (const auto written = write_new_file(file, bytes, cluster.dir); !written) throw UserError(written.error());
    files.push_back({evidence, file});
  }
  return files;
}

}  // namespace breakwater
