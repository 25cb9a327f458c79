#include "app/admin/backup/restore.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "app/admin/backup/backup.hpp"
#include "app/admin/health/group_status.hpp"
#include "app/admin/init.hpp"
#include "app/admin/ownership.hpp"
#include "app/admin/reconfig/data_dirs.hpp"
#include "app/admin/reconfig/discovery.hpp"
#include "app/admin/reconfig/key_request.hpp"
#include "app/admin/stores/proof_file.hpp"
#include "app/admin/stores/store_files.hpp"
#include "app/admin/stores/supported_lmdb.hpp"
#include "app/node/os/clocks.hpp"
#include "core/text/named_replicas.hpp"
#include "core/text/plural.hpp"
#include "sdk/audit/export/longest_history.hpp"
#include "sdk/audit/store_report.hpp"
#include "sdk/config/key_files.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/durable_tree.hpp"
#include "store/wal/store_guard.hpp"

namespace breakwater {

namespace {

// What the exports of the old group lead to.
struct Survivors {
  ClusterConfig known;  // they may know later configurations and clients than cluster.toml
  audit::LongestHistory history;
  std::set<ReplicaId> members;  // the present members whose exports reach the latest configuration
};

Survivors read_survivors(const ClusterDir& old, const RestoreInput& input) {
  const auto [chain, exports] = read_exports(input.exports, old, audit::Uncertified::accept);
  auto history = audit::longest_history(exports, audit_group(chain, old.config.clients, input.program));
  if (!history) throw refused(history.error() + "; audit the stores, and give only the exports of the history to keep");
  if (!history->unproven.empty() && !input.trusts_state) {
    throw refused(
        fmt::format("nothing proves the state in {}, which claims the latest slots; add the exports of other "
                    "survivors, or leave that file out, or give --trust-state if its replica does not lie",
                    history->unproven));
  }
  Survivors survivors{old.config, std::move(*history), {}};
  survivors.known.move_to(chain);
  merge(survivors.known.clients, survivors.history.clients);
  for (const auto& [path, file] : exports) {
    const bool is_current = file.format >= 3 && file.last_decided() >= chain.latest().base;
    if (is_current && survivors.known.member(file.replica) != nullptr) survivors.members.insert(file.replica);
  }
  return survivors;
}

// False also if the store is not here, or cannot be read.
bool has_slots_after(SequenceNumber last, const ClusterDir& old, ReplicaId id) try {
  if (!old.has_store(id) || !try_reading(old.replica_dir(id) / "store")) return false;
  const auto file = StoreFile::open(old, id);
  return file && audit::end_of(file->store(), {old.config.chain(), {}}).value_or(audit::StoreEnd{}).decided > last;
} catch (const std::runtime_error&) {
  return false;
}

// A store with later slots is no reason to refuse: after a fork, the operators choose one history.
std::string describe_loss(const Survivors& survivors, const ClusterDir& old) {
  const auto& [known, history, members] = survivors;
  std::set<ReplicaId> ahead;
  for (const ReplicaId id : old.data_dir_ids()) {
    if (has_slots_after(history.last, old, id)) ahead.insert(id);
  }
  if (!ahead.empty()) {
    return fmt::format(
        "WARNING: this restore loses later slots that are still in {}. To keep them, run 'store export' for {}, and "
        "make a new plan with those files.",
        old.dir.string(), named_replicas(ahead));
  }
  if (const SequenceNumber changed = known.chain().latest().base; changed > history.last) {
    return fmt::format("The old group reached at least slot {}. All bookings after slot {} are lost.", changed.value,
                       history.last.value);
  }
  if (const std::uint32_t needed = known.quorums().n - known.quorums().quorum + 1; members.size() < needed) {
    return fmt::format(
        "The restore cannot know whether other replicas decided later slots; those would be lost. It has exports of "
        "{}, and needs {} to be sure.",
        plural(members.size(), "member"), needed);
  }
  return "The restore cannot know whether the group went on after the exports, or whether these replicas hide slots. "
         "If neither is so, no answered call is lost.";
}

RestorePlan plan_of(Manifest manifest, const Survivors& survivors, const ClusterDir& old) {
  const audit::LongestHistory& history = survivors.history;
  std::vector<std::string> sentences{describe_loss(survivors, old)};
  if (!history.unproven.empty()) sentences.push_back(fmt::format("Nothing proves the state in {}.", history.unproven));
  const Chain chain = survivors.known.chain();
  if (const EngineDescriptor& engine = chain.of_slot(history.last).configuration.descriptor(); !engine.signs)
    sentences.push_back(fmt::format("{} signs nothing, so take exports only from hosts that you trust.", engine.title));
  return {std::move(manifest), history.decided, history.time, std::move(sentences)};
}

// A bare slot number names no group. So the new group's slots begin at the time of the plan, in microseconds since
// 1970. No group decides a slot each microsecond, so neither the old group nor an earlier restore has come that far.
SequenceNumber slot_of_now() { return SequenceNumber(kSystemClocks.wall_time().value); }

constexpr std::uint64_t kMaxSlotJump = 1'000'000'000'000;

// If this clock or that of an earlier plan is wrong, a random jump makes it unlikely that two restores share slots.
SequenceNumber first_slot_after(SequenceNumber last, std::uint64_t checkpoint_interval) {
  // Members serve the first state until their next checkpoint, and all gateways fetch it at once.
  const SequenceNumber now(slot_of_now().value / checkpoint_interval * checkpoint_interval);
  return now > last ? now : last.plus(kMaxSlotJump - random_u64() % (kMaxSlotJump / 2));
}

// The new group's first state is the last one of the old group, with these clients and without pending changes.
std::vector<std::pair<Bytes, Bytes>> first_leaves(const audit::LongestHistory& history, const Clients& clients) {
  auto leaves = history.leaves;
  std::erase_if(leaves, [](const auto& leaf) { return GroupState::owns(leaf.first); });
  std::ranges::move(GroupState::leaves_with(clients), std::back_inserter(leaves));
  return leaves;
}

// A plan chooses only the members, the settings and the first slot. The rest follows from the old group and the
// exports.
ClusterConfig successor_of(const Survivors& survivors, const Configuration& chosen, SequenceNumber slot) {
  ClusterConfig known = survivors.known;
  ProtocolSettings protocol = chosen.protocol;
  protocol.operators_needed = known.protocol.operators_needed;
  static_cast<Configuration&>(known) = {1,        known.engine,    known.protocol_version,
                                        protocol, chosen.replicas, ReplicaId(0)};
  known.cluster = {};
  known.first_state = {slot, audit::root_of(first_leaves(survivors.history, known.clients))};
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

void expect_manifest_for(const Manifest& manifest, const ClusterDir& old, const RestoreInput& input) {
  if (manifest.id() == old.config.cluster)
    throw UserError(fmt::format("{} has the restored group already; --dir names the old one", old.dir.string()));
  if (manifest.replaces != old.config.cluster) {
    throw UserError(fmt::format("{} restores another group than the one in {}; name that group's directory with --dir",
                                input.manifest, old.dir.string()));
  }
}

Survivors survivors_for(const Manifest& manifest, const ClusterDir& old, const RestoreInput& input) {
  expect_manifest_for(manifest, old, input);
  Survivors survivors = read_survivors(old, input);
  if (FirstState{survivors.history.last, survivors.history.root} == manifest.last_state) return survivors;
  throw UserError(
      fmt::format("these exports end at slot {}, and {} begins from another state, of slot {}; give the same "
                  "exports as to 'plan', or make a new plan",
                  survivors.history.last.value, input.manifest, manifest.last_state.slot.value));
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

RestorePlan plan_restore(const ClusterDir& old, const RestoreInput& input, const ChangeOptions& options) {
  expect_supported_lmdb();
  if (options.requests.empty() == input.into.empty())
    throw UserError("give --request for each host, or --into NEW_DIR to make all keys on this machine");
  if (std::filesystem::exists(input.manifest))
    throw UserError(input.manifest + " exists already; after the exports, name a new file for the manifest");
  or_throw(can_write_new_file(input.manifest));
  if (std::filesystem::exists(input.into) && !std::filesystem::is_empty(input.into))
    throw UserError(fmt::format("--into {} is not empty; name a new directory", input.into.string()));
  const Survivors survivors = read_survivors(old, input);
  const ClusterConfig& known = survivors.known;
  ChangeOptions without_requests = options;
  without_requests.requests.clear();
  Configuration chosen = draft_of({old.dir, known}, without_requests).next;
  if (chosen.protocol.operators_needed != known.protocol.operators_needed)
    throw UserError("--set: a restore keeps operators_needed; change it afterwards");

  std::vector<SecretKeys> made;
  const auto drafted = std::exchange(chosen.replicas, requested_members(options.requests, known.chain()));
  for (const auto& [old_id, member] : options.requests.empty() ? drafted : decltype(drafted)()) {
    const ReplicaId id(static_cast<std::uint32_t>(made.size()));  // a new group has no gaps in its ids
    chosen.replicas[id] = {id, member.host, member.replica_port, member.client_port, {}, {}};
    chosen.replicas[id].set_keys(made.emplace_back(SecretKeys::random()).public_keys());
  }
  fit_log_window(chosen, known.limits);
  Manifest manifest{old.config.cluster, {survivors.history.last, survivors.history.root}, {}, {}};
  const ClusterConfig next =
      successor_of(survivors, chosen, first_slot_after(survivors.history.last, chosen.protocol.checkpoint_interval));
  if (const auto error = validation_error(next)) throw UserError("--request: " + *error);
  manifest.toml = to_toml(next);
  manifest.group("the new cluster.toml");

  if (!made.empty() && create_directories_durably(input.into))
    std::filesystem::permissions(input.into, std::filesystem::perms::owner_all);
  for (ReplicaId id; id.value < made.size(); id = id.next()) make_founder_dir({input.into, {}}, id, made[id.value]);
  or_throw(write_new_file(input.manifest, as_bytes(manifest.text())));
  return plan_of(std::move(manifest), survivors, old);
}

RestorePlan sign_restore(const ClusterDir& old, const RestoreInput& input, const std::string& as) {
  Manifest manifest = read_manifest(input.manifest);
  const Survivors survivors = survivors_for(manifest, old, input);
  const ClusterConfig next = manifest.group(input.manifest);
  const SequenceNumber first = next.first_state.slot, last = survivors.history.last;
  if (first <= last || first > std::max(last, slot_of_now()).plus(kMaxSlotJump))
    throw refused(input.manifest +
                  " has a first slot that does not fit the time; check the clocks, and make a new plan");
  if (to_toml(successor_of(survivors, next, first)) != manifest.toml) {
    throw refused(
        fmt::format("{} has other clients or settings than {} leads to, so nothing was signed; plan and sign with "
                    "the latest cluster.toml",
                    input.manifest, old.cluster_file().string()));
  }
  if (as.empty()) return plan_of(std::move(manifest), survivors, old);
  const SecretKeys keys = keys_of_client(old, as);
  const auto& [id, signer] = *old.config.client_named(as);
  if (!signer.is_live_operator()) throw UserError(fmt::format("--as {}: only an operator can sign a restore", as));
  expect_old_group_stopped(old);
  manifest.signatures[id.value] = SigningKey::from_seed(keys.seed).sign(manifest.statement(id).encode());
  if (!write_durably(input.manifest, as_bytes(manifest.text()), {.replaces = true, .mode = 0644}))
    throw UserError(input.manifest + " cannot be written; copy it to a directory of yours");
  return plan_of(std::move(manifest), survivors, old);
}

// Only cluster.toml says who may sign: if slots are unsigned, anybody can make an export with other operators.
ClusterDir apply_restore(const ClusterDir& old, const RestoreInput& input) {
  expect_supported_lmdb();
  const Manifest manifest = read_manifest(input.manifest);
  const Survivors survivors = survivors_for(manifest, old, input);
  const std::uint32_t needed =
      std::max(old.config.protocol.operators_needed, survivors.known.protocol.operators_needed);
  if (const std::size_t count = manifest.signers(old.config).size(); count < needed) {
    throw refused(fmt::format(
        "{} of the operators in {} signed {}, and {} must; run 'breakwater group restore sign', or take the old "
        "group's latest cluster.toml",
        count, old.cluster_file().string(), input.manifest, needed));
  }
  ClusterDir cluster{input.into, manifest.group(input.manifest)};
  cluster.config.log = old.config.log;
  const audit::ExportFile first{.sequence = cluster.config.first_state.slot,
                                .root = cluster.config.first_state.root,
                                .leaves = first_leaves(survivors.history, cluster.config.clients)};
  if (audit::root_of(first.leaves) != first.root)
    throw refused(input.manifest + " names another first state than its exports lead to; make a new plan");

  if (create_directories_durably(cluster.dir))
    std::filesystem::permissions(cluster.dir, std::filesystem::perms::owner_all);
  act_as_owner_of(cluster.dir);
  for (const ReplicaId id : members_to_fill(cluster)) fill_store(cluster, id, first, true);
  if (std::filesystem::exists(cluster.cluster_file())) return cluster;
  for (const char* name : {"clients", "gateway-token"}) {
    if (::access((old.dir / name).c_str(), R_OK) != 0) continue;
    copy_durably(old.dir / name, cluster.dir / name);
  }
  or_throw(save_cluster_config(cluster.cluster_file(), cluster.config));
  return cluster;
}

}  // namespace breakwater
