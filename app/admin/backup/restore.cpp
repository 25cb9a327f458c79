#include "app/admin/backup/restore.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "app/admin/backup/backup.hpp"
#include "app/admin/health/group_status.hpp"
#include "app/admin/init.hpp"
#include "app/admin/reconfig/data_dirs.hpp"
#include "app/admin/reconfig/discovery.hpp"
#include "app/admin/reconfig/key_request.hpp"
#include "app/admin/stores/proof_file.hpp"
#include "app/admin/stores/store_files.hpp"
#include "app/admin/stores/supported_lmdb.hpp"
#include "replica/reconfig/group_state.hpp"
#include "sdk/config/key_files.hpp"
#include "store/files/durable_file.hpp"

namespace breakwater {

namespace {

// The old group may have decided slots after the snapshot. The new group skips their numbers, so that a reader who has
// saved one of them is told that its history is gone.
constexpr std::uint64_t kSkippedSlots = 1'000'000'000;

// The snapshot may know later configurations and clients than cluster.toml.
ClusterConfig latest_known(const ClusterDir& old, const audit::CheckpointFile& snapshot) {
  ClusterConfig known = old.config;
  known.move_to(audit::chain_with(snapshot, known.chain()));
  const auto clients = audit::clients_in(snapshot, known.clients);
  if (!clients) throw UserError(fmt::format("the snapshot is not valid: {}; export another one", clients.error()));
  merge(known.clients, *clients);
  return known;
}

// The new group's first state is the snapshot's, with these clients and without pending changes.
audit::CheckpointFile first_state_of(audit::CheckpointFile snapshot, const Clients& clients) {
  audit::CheckpointFile first{};
  first.sequence = snapshot.sequence.plus(kSkippedSlots);
  first.leaves = std::move(snapshot.leaves);
  std::erase_if(first.leaves, [](const auto& leaf) { return GroupState::owns(leaf.first); });
  std::ranges::move(GroupState::leaves_with(clients), std::back_inserter(first.leaves));
  first.root = audit::root_of(first.leaves);
  return first;
}

// A plan chooses only the members and the settings. The rest follows from the old group and the snapshot.
ClusterConfig successor_of(ClusterConfig known, audit::CheckpointFile snapshot, const Configuration& chosen) {
  const audit::CheckpointFile first = first_state_of(std::move(snapshot), known.clients);
  ProtocolSettings protocol = chosen.protocol;
  protocol.operators_needed = known.protocol.operators_needed;
  static_cast<Configuration&>(known) = {1, known.engine, known.rules, protocol, chosen.replicas, ReplicaId(0)};
  known.cluster = {};
  known.first_state = {first.sequence, first.root};
  known.history.reset();
  known.log = {};
  return known;
}

std::map<ReplicaId, Member> requested_members(const std::vector<std::string>& requests, const Chain& old) {
  const std::map<ReplicaId, Member> members = read_founding_requests(requests);
  for (const auto& [id, member] : members) {
    if (old.entry_with_key(member.transport_key) == nullptr) continue;
    throw UserError(
        fmt::format("--request: replica {} had these keys in the old group; make a request in an empty directory, "
                    "with 'breakwater group request --new'",
                    id.value));
  }
  return members;
}

// Unauthenticated peers may crowd out an anonymous query, so this also asks with the operator's key.
void expect_old_group_stopped(const ClusterDir& old) {
  constexpr std::chrono::seconds kTimeout{2};
  if (is_stopped(old)) return;
  if (!answers_anonymous_query(old, kTimeout) && ask_group(old, kTimeout, false).reports.empty()) return;
  throw refused(
      "replicas of the old group still answer, and two groups would sell the same suites; stop them all first");
}

void expect_manifest_for(const Manifest& manifest, const ClusterDir& old, const RestoreFiles& files) {
  if (manifest.id() == old.config.cluster)
    throw UserError(fmt::format("{} has the restored group already; --dir names the old one", old.dir.string()));
  if (manifest.replaces != old.config.cluster) {
    throw UserError(fmt::format("{} restores another group than the one in {}; name that group's directory with --dir",
                                files.manifest, old.dir.string()));
  }
}

audit::CheckpointFile snapshot_for(const Manifest& manifest, const ClusterDir& old, const RestoreFiles& files) {
  expect_manifest_for(manifest, old, files);
  audit::CheckpointFile snapshot = read_verified_checkpoint(files.snapshot, old);
  if (FirstState{snapshot.sequence, snapshot.root} == manifest.snapshot) return snapshot;
  throw UserError(fmt::format("{} is not the snapshot of {}; give the one of checkpoint {}", files.snapshot,
                              files.manifest, manifest.snapshot.slot.value));
}

// Returns the members in `cluster` whose stores are still blank.
std::vector<ReplicaId> members_to_fill(const ClusterDir& cluster) {
  const bool has_file = std::filesystem::exists(cluster.cluster_file());
  if (has_file && open_cluster(cluster.dir).id() != cluster.id()) {
    throw UserError(
        fmt::format("--into {} holds another group; move that away, or name a new directory", cluster.dir.string()));
  }
  std::vector<ReplicaId> ids;
  for (const ReplicaId id : cluster.data_dir_ids()) {
    if (!std::filesystem::exists(cluster.replica_dir(id))) continue;
    const std::optional<SecretKeys> keys = KeyFiles(cluster.replica_dir(id)).current();
    const Member* const member = cluster.config.member(id);
    if (!keys || member == nullptr || keys->public_keys() != member->keys()) {
      throw UserError(
          fmt::format("{} does not have keys that the manifest names; move it away, or plan with its request",
                      cluster.replica_dir(id).string()));
    }
    if (StoreFile::open(cluster, id) != nullptr) continue;
    expect_blank_store(cluster, id);
    ids.push_back(id);
  }
  return ids;
}

}  // namespace

Manifest plan_restore(const ClusterDir& old, const RestoreFiles& files, const ChangeOptions& options) {
  expect_supported_lmdb();
  if (options.requests.empty() == files.into.empty())
    throw UserError("give --request for each host, or --into NEW_DIR to make all keys on this machine");
  if (const auto possible = can_write_new_file(files.manifest); !possible) throw UserError(possible.error());
  if (std::filesystem::exists(files.into) && !std::filesystem::is_empty(files.into))
    throw UserError(fmt::format("--into {} is not empty; name a new directory", files.into.string()));
  audit::CheckpointFile snapshot = read_verified_checkpoint(files.snapshot, old);
  const ClusterConfig known = latest_known(old, snapshot);
  ChangeOptions without_requests = options;
  without_requests.requests.clear();
  Configuration chosen = draft_of({old.dir, known}, without_requests).next;
  if (chosen.protocol.operators_needed != known.protocol.operators_needed)
    throw UserError("--set: a restore keeps operators_needed; change it afterwards");

  std::vector<SecretKeys> made;
  const auto drafted = std::exchange(chosen.replicas, requested_members(options.requests, known.chain()));
  for (const auto& [old_id, member] : options.requests.empty() ? drafted : decltype(drafted)()) {
    const NewKeys keys = new_keys();
    const ReplicaId id(static_cast<std::uint32_t>(made.size()));  // a new group has no gaps in its ids
    chosen.replicas[id] = {id, member.host, member.replica_port, member.client_port, keys.key, keys.transport_key};
    made.push_back(keys.secret);
  }
  fit_log_window(chosen, known.limits);
  Manifest manifest{old.config.cluster, {snapshot.sequence, snapshot.root}, {}, {}};
  const ClusterConfig next = successor_of(known, std::move(snapshot), chosen);
  if (const auto error = validation_error(next)) throw UserError("--request: " + *error);
  manifest.toml = to_toml(next);
  manifest.group("the new cluster.toml");

  if (!made.empty() && std::filesystem::create_directories(files.into))
    std::filesystem::permissions(files.into, std::filesystem::perms::owner_all);
  for (ReplicaId id; id.value < made.size(); id = id.next()) make_founder_dir({files.into, {}}, id, made[id.value]);
  if (const auto written = write_new_file(files.manifest, as_bytes(manifest.text())); !written)
    throw UserError(written.error());
  return manifest;
}

Manifest sign_restore(const ClusterDir& old, const RestoreFiles& files, const std::string& as) {
  Manifest manifest = read_manifest(files.manifest);
  audit::CheckpointFile snapshot = snapshot_for(manifest, old, files);
  ClusterConfig known = latest_known(old, snapshot);
  if (to_toml(successor_of(std::move(known), std::move(snapshot), manifest.group(files.manifest))) != manifest.toml) {
    throw refused(
        fmt::format("{} has other clients, rules or limits than {} leads to, so nothing was signed; plan and sign with "
                    "the latest cluster.toml",
                    files.manifest, old.cluster_file().string()));
  }
  if (as.empty()) return manifest;
  const SecretKeys keys = keys_of_client(old, as);
  const auto& [id, signer] = *old.config.client_named(as);
  if (!signer.is_live_operator()) throw UserError(fmt::format("--as {}: only an operator can sign a restore", as));
  expect_old_group_stopped(old);
  manifest.signatures[id.value] = SigningKey::from_seed(keys.seed).sign(manifest.statement(id).encode());
  if (!write_durably(files.manifest, as_bytes(manifest.text()), {.replaces = true, .mode = 0644}))
    throw UserError(files.manifest + " cannot be written; copy it to a directory of yours");
  return manifest;
}

// Only cluster.toml says who may sign: under Raft, anybody can make a snapshot with other operators.
ClusterDir apply_restore(const ClusterDir& old, const RestoreFiles& files) {
  expect_supported_lmdb();
  const Manifest manifest = read_manifest(files.manifest);
  audit::CheckpointFile snapshot = snapshot_for(manifest, old, files);
  const std::uint32_t needed =
      std::max(old.config.protocol.operators_needed, latest_known(old, snapshot).protocol.operators_needed);
  if (const std::size_t count = manifest.signers(old.config).size(); count < needed) {
    throw refused(fmt::format(
        "{} of the operators in {} signed {}, and {} must; run 'breakwater group restore sign', or take the old "
        "group's latest cluster.toml",
        count, old.cluster_file().string(), files.manifest, needed));
  }
  ClusterDir cluster{files.into, manifest.group(files.manifest)};
  cluster.config.log = old.config.log;
  const audit::CheckpointFile first = first_state_of(std::move(snapshot), cluster.config.clients);
  if (FirstState{first.sequence, first.root} != cluster.config.first_state)
    throw refused(files.manifest + " names another first state than its snapshot leads to; make a new plan");

  if (std::filesystem::create_directories(cluster.dir))
    std::filesystem::permissions(cluster.dir, std::filesystem::perms::owner_all);
  act_as_owner_of(cluster.dir);
  for (const ReplicaId id : members_to_fill(cluster)) fill_store(cluster, id, first, true);
  if (std::filesystem::exists(cluster.cluster_file())) return cluster;
  if (std::error_code none; std::filesystem::exists(old.dir / "clients", none)) {
    std::filesystem::copy(old.dir / "clients", cluster.dir / "clients",
                          std::filesystem::copy_options::recursive | std::filesystem::copy_options::skip_existing);
  }
  if (const auto saved = save_cluster_config(cluster.cluster_file(), cluster.config); !saved)
    throw UserError(saved.error().message);
  return cluster;
}

}  // namespace breakwater
