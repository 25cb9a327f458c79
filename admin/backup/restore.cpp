// The steps of `group restore` (plan, sign, apply), which build a new group from the exports of a lost one.
#include "admin/backup/restore.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "admin/backup/backup.hpp"
#include "admin/backup/freshness.hpp"
#include "admin/files.hpp"
#include "admin/health/health_check.hpp"
#include "admin/init.hpp"
#include "admin/reconfig/data_dirs.hpp"
#include "admin/reconfig/key_request.hpp"
#include "admin/reconfig/operator_session.hpp"
#include "admin/stores/local_stores.hpp"
#include "admin/stores/proof_file.hpp"
#include "admin/stores/store_files.hpp"
#include "booking/control_plane.hpp"
#include "node/os/clocks.hpp"
#include "node/restore_marks.hpp"
#include "replica/call_table.hpp"
#include "sdk/config/key_files.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/durable_tree.hpp"

namespace breakwater {

namespace {

std::string missing_slots_text(SequenceNumber last_missing, const Chain& chain) {
  if (last_missing <= chain.first_state().slot) return "the slots from before this group's last restore";
  return fmt::format("slot {}", last_missing.value);
}

// With a `clock`, it sets agreed time back if that is ahead.
MergedExports merge_exports(const ClusterDir& old, const RestoreInput& input, std::optional<SequenceNumber> until,
                            AgreedTime planned_at, std::optional<AgreedTime> clock) {
  auto [chain, exports] = read_exports(input.exports, old, audit::Uncertified::accept);
  for (auto& [path, file] : exports) {
    if (!file.has_origin() || file.origin.was_live) continue;
    file.origin.was_live = has_written_since(old, file.replica, file.origin.transactions);
  }

  const audit::AuditedGroup group = audit_group(chain, old.config.clients, input.program);
  auto history = audit::longest_history(exports, group, until);
  if (!history) throw refused(history.error());
  if (!history->unproven.empty() && !input.trusts_state) {
    throw refused(
        fmt::format("nothing proves the state in {}, which claims the latest slots; add the exports of other "
                    "stores, or leave that file out, or give --trust-state if you trust its replica",
                    history->unproven));
  }
  audit::Survivors survivors =
      audit::survivors_among(exports, group, *history, planned_at, marked_byzantine(old, chain.latest().configuration));
  MergedExports merged{old.config, std::move(*history), std::move(survivors)};
  const auto if_missing =
      input.risks_double_execution ? audit::MissingSlots::risk_double_execution : audit::MissingSlots::keep_time;
  const audit::FirstTime first = clock ? audit::set_time_back(merged.history, exports, group, *clock, if_missing)
                                       : audit::FirstTime{merged.history.time};
  merged.first_time = first.time;
  if (first.lacks_slots) merged.missing_slots = missing_slots_text(merged.history.last_missing, chain);
  merged.known.move_to(chain);
  merge(merged.known.clients, merged.history.clients);
  return merged;
}

RestorePlan plan_of(Manifest manifest, const MergedExports& merged, LossReport loss) {
  return {std::move(manifest), merged.history.decided, merged.history.time,
          merged.first_time,   std::move(loss),        merged.missing_slots};
}

double call_table_usage(const MergedExports& merged, const ServiceSettings& settings) {
  CallTable calls;
  for (const auto& [key, value] : merged.history.leaves) {
    if (calls.owns(key)) calls.load_leaf(key, value);  // cannot fail: they were loaded before
  }
  return calls.usage(settings, merged.first_time);
}

// Returns the time in microseconds since 1970, as a slot number. A restored group's slots begin there, so that they
// never repeat those of the old group or of an earlier restore: no group decides a slot every microsecond.
SequenceNumber slot_of_now() { return SequenceNumber(kSystemClocks.wall_time().value); }

constexpr std::uint64_t kMaxSlotJump = 1'000'000'000'000;

// Picks the new group's first slot. If the clock is behind `last`, a random jump keeps two restores from sharing slots.
SequenceNumber first_slot_after(SequenceNumber last, SequenceNumber planned_at, std::uint64_t checkpoint_interval) {
  // Round down to a checkpoint, so that the first state is served for a whole interval while the gateways fetch it.
  const SequenceNumber now(planned_at.value / checkpoint_interval * checkpoint_interval);
  return now > last ? now : last.plus(kMaxSlotJump - random_u64() % (kMaxSlotJump / 2));
}

// Raises fencing tokens and epochs to `slot`, a time in microseconds. They grow more slowly, so none was ever as high.
void raise_tokens_and_epochs(audit::Leaves& leaves, SequenceNumber slot, bool fences_all) {
  booking::ControlPlane control;
  for (const auto& [key, value] : leaves) {
    if (booking::ControlPlane::owns(key)) control.load_leaf(key, value);  // cannot fail: they were loaded before
  }
  control.raise_floor(slot.value);
  if (fences_all) control.fence_all();

  const std::set<Bytes> changed = control.take_changed();
  std::erase_if(leaves, [&](const auto& leaf) { return changed.contains(leaf.first); });
  for (const Bytes& key : changed) leaves.emplace_back(key, control.leaf(key).value());
}

// Turns the old group's last state into the first state of `next`, with the clients of `next` and no pending changes.
audit::Leaves first_leaves(audit::Leaves leaves, const ClusterConfig& next, const Manifest& manifest) {
  std::erase_if(leaves, [](const auto& leaf) { return GroupState::owns(leaf.first); });
  std::ranges::move(GroupState::leaves_with(next.clients), std::back_inserter(leaves));
  if (next.service == kBookingService) raise_tokens_and_epochs(leaves, next.first_state.slot, manifest.fences_all);
  return leaves;
}

// Builds the new group's configuration. The plan chooses members, settings, the first slot, the last old slot and
// whether leases end; the rest comes from the exports. Moves the leaves out of `merged`, as they may fill gigabytes.
ClusterConfig successor_of(MergedExports& merged, const Manifest& manifest, const Configuration& chosen,
                           SequenceNumber slot) {
  ClusterConfig known = merged.known;
  ProtocolSettings protocol = chosen.protocol;
  protocol.operators_needed = known.protocol.operators_needed;
  static_cast<Configuration&>(known) = {1,        known.engine,    known.protocol_version,
                                        protocol, chosen.replicas, ReplicaId(0)};
  known.cluster = {};
  known.first_state.slot = slot;
  known.first_state.root = audit::root_of(first_leaves(std::move(merged.history.leaves), known, manifest));
  known.history.reset();
  known.log = {};
  known.bench = {};  // the new group's id does not record benchmark switches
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

// The convictions are about the latest configuration. In an older one, the same id may be another member's.
std::optional<std::string> ask_old_group(const MergedExports& merged, const ClusterDir& old) {
  const bool is_latest = old.config.number == merged.known.number;
  return who_still_answers(old, is_latest ? merged.survivors.convicted : std::set<ReplicaId>());
}

void expect_old_group_stopped(const MergedExports& merged, const ClusterDir& old) {
  const std::optional<std::string> answers = ask_old_group(merged, old);
  if (!answers) return;
  throw refused(*answers +
                ", and two groups would sell the same suites; stop them all first. If you cannot stop one, see "
                "docs/operate/backup.md, 'Restore after a disaster'");
}

// Like report_loss(). If that finds no loss, it also asks whether the old group still runs, which takes seconds.
LossReport report_loss_after_asking(MergedExports& merged, const ClusterDir& old, const AcceptedLosses& accepted,
                                    const Digest& own_id = {}) {
  const LossReport loss = report_loss(merged, old, accepted, own_id);
  merged.group_answers = loss.is_nothing_lost && ask_old_group(merged, old).has_value();
  return merged.group_answers ? report_loss(merged, old, accepted, own_id) : loss;
}

AcceptedLosses accepted_in(const Manifest& manifest, const RestoreInput& input) {
  return {.later_slots = manifest.has_until, .risk = manifest.risks_lost_slots, .successor = input.abandons_successor};
}

// Returns the slot above which a new group must begin.
SequenceNumber last_used_slot(const MergedExports& merged, const ClusterDir& old) {
  SequenceNumber last = merged.history.last;
  for (const RestoreMark& mark : restore_marks(old)) last = std::max(last, mark.applied_at);
  return last;
}

void expect_no_restore_since_plan(const Manifest& manifest, const ClusterDir& old, const RestoreInput& input) {
  const SequenceNumber first = manifest.group(input.manifest).first_state.slot;
  for (const RestoreMark& mark : restore_marks(old, manifest.id())) {
    if (first > mark.applied_at) continue;
    throw refused(
        fmt::format("{} was planned before this group was restored as the group {}, so fencing tokens could repeat; "
                    "keep that group, or make a new plan with this --dir",
                    input.manifest, mark.successor));
  }
}

void expect_plan_still_holds(const Manifest& manifest, const LossReport& loss, const ClusterDir& old,
                             const RestoreInput& input) {
  expect_no_restore_since_plan(manifest, old, input);
  if (!manifest.fences_all && !loss.is_nothing_lost) {
    throw refused(
        fmt::format("{} lets leases and epochs go on, but slots may be lost; give the same exports as to 'plan', or "
                    "make a new plan with this --dir. {}",
                    input.manifest, loss.sentences.front()));
  }
  std::vector<Gap> gaps = loss.gaps;
  for (Gap& gap : gaps) {
    if (gap.accepted_by != kAbandonSuccessor) gap.accepted_by += " in a new plan";
  }
  expect_accepted(gaps);
}

void expect_manifest_for(const Manifest& manifest, const ClusterDir& old, const RestoreInput& input) {
  if (manifest.id() == old.config.cluster)
    throw UserError(fmt::format("{} has the restored group already; --dir names the old one", old.dir.string()));
  if (manifest.replaces != old.config.cluster) {
    throw UserError(fmt::format("{} restores another group than the one in {}; name that group's directory with --dir",
                                input.manifest, old.dir.string()));
  }
}

MergedExports merge_exports_for(const Manifest& manifest, const ClusterDir& old, const RestoreInput& input) {
  expect_manifest_for(manifest, old, input);
  const auto until = manifest.has_until ? std::optional(manifest.last_state.slot) : std::nullopt;
  // Judge the age of the exports at the time of the plan. Otherwise a slow restore could never be finished.
  const SequenceNumber planned_at = std::min(manifest.group(input.manifest).first_state.slot, slot_of_now());
  MergedExports merged = merge_exports(old, input, until, AgreedTime(planned_at.value), manifest.clock);
  if (!merged.missing_slots.empty() && !input.risks_double_execution) {
    throw refused(
        fmt::format("{} sets agreed time back, but the exports lack {}, so a repeated call could execute twice; give "
                    "the same exports as to 'plan', or accept that with --risk-double-execution",
                    input.manifest, merged.missing_slots));
  }
  if (FirstState{merged.history.last, merged.history.root} == manifest.last_state) return merged;
  throw UserError(
      fmt::format("these exports end at slot {}, and {} begins from another state, of slot {}; give the same "
                  "exports as to 'plan', or make a new plan",
                  merged.history.last.value, input.manifest, manifest.last_state.slot.value));
}

// Returns the members in `cluster` whose stores are blank: made with their keys, and never used.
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

RestorePlan plan_restore(const ClusterDir& old, const RestoreInput& input, const ChangeOptions& options,
                         std::optional<SequenceNumber> until, bool risks_lost_slots) {
  expect_supported_lmdb();
  if (options.requests.empty() == input.into.empty())
    throw UserError("give --request for each host, or --into NEW_DIR to make all keys on this machine");
  if (std::filesystem::exists(input.manifest))
    throw UserError(input.manifest + " exists already; after the exports, name a new file for the manifest");
  or_throw(can_write_new_file(input.manifest));
  if (std::filesystem::exists(input.into) && !std::filesystem::is_empty(input.into))
    throw UserError(fmt::format("--into {} is not empty; name a new directory", input.into.string()));
  const SequenceNumber now = slot_of_now();
  MergedExports merged = merge_exports(old, input, until, AgreedTime(now.value), AgreedTime(now.value));
  const ClusterConfig& known = merged.known;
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
  Manifest manifest{old.config.cluster, {merged.history.last, merged.history.root}, {}, {}};
  manifest.has_until = until == merged.history.last;
  manifest.risks_lost_slots = risks_lost_slots;
  const LossReport loss = report_loss_after_asking(merged, old, accepted_in(manifest, input));
  manifest.fences_all = !loss.is_nothing_lost;
  if (merged.first_time < merged.history.time) manifest.clock = AgreedTime(now.value);
  const double usage = manifest.clock ? call_table_usage(merged, chosen.protocol.service) : 0;
  const ClusterConfig next =
      successor_of(merged, manifest, chosen,
                   first_slot_after(last_used_slot(merged, old), now, chosen.protocol.checkpoint_interval));
  if (const auto error = validation_error(next)) throw UserError("--request: " + *error);
  manifest.toml = to_toml(next);
  manifest.group("the new cluster.toml");
  expect_accepted(loss.gaps);

  if (!made.empty() && create_directories_durably(input.into))
    std::filesystem::permissions(input.into, std::filesystem::perms::owner_all);
  for (ReplicaId id; id.value < made.size(); id = id.next()) make_founder_dir({input.into, {}}, id, made[id.value]);
  or_throw(write_new_file(input.manifest, as_bytes(manifest.text())));
  RestorePlan plan = plan_of(std::move(manifest), merged, loss);
  plan.call_table_usage = usage;
  return plan;
}

RestorePlan sign_restore(const ClusterDir& old, const RestoreInput& input, const std::string& as) {
  Manifest manifest = read_manifest(input.manifest);
  MergedExports merged = merge_exports_for(manifest, old, input);
  const ClusterConfig next = manifest.group(input.manifest);
  const SequenceNumber first = next.first_state.slot, last = merged.history.last;
  if (first <= last || first > std::max(last_used_slot(merged, old), slot_of_now()).plus(kMaxSlotJump))
    throw refused(input.manifest +
                  " has a first slot that does not match the current time; check the clocks, and make a new plan");
  if (manifest.clock && merged.history.time <= kSystemClocks.wall_time()) {
    throw refused(input.manifest +
                  " sets agreed time back, but that time is not ahead of this machine's clock; check the clocks, and "
                  "make a new plan");
  }
  if (to_toml(successor_of(merged, manifest, next, first)) != manifest.toml) {
    throw refused(
        fmt::format("{} has other clients or settings than follow from {}, so nothing was signed; plan and sign with "
                    "the latest cluster.toml and the same exports",
                    input.manifest, old.cluster_file().string()));
  }
  const AcceptedLosses accepted = accepted_in(manifest, input);
  const LossReport loss = as.empty() ? report_loss_after_asking(merged, old, accepted, manifest.id())
                                     : report_loss(merged, old, accepted, manifest.id());
  expect_plan_still_holds(manifest, loss, old, input);
  if (as.empty()) return plan_of(std::move(manifest), merged, loss);
  const SecretKeys keys = keys_of_client(old, as);
  const auto& [id, signer] = *old.config.client_named(as);
  if (!signer.is_live_operator()) throw UserError(fmt::format("--as {}: only an operator can sign a restore", as));
  expect_old_group_stopped(merged, old);
  manifest.signatures[id.value] = SigningKey::from_seed(keys.seed).sign(manifest.statement(id).encode());
  if (!write_durably(input.manifest, as_bytes(manifest.text()), {.replaces = true, .mode = 0644}))
    throw UserError(input.manifest + " cannot be written; copy it to a directory of yours");
  return plan_of(std::move(manifest), merged, loss);
}

// Takes the operators who may sign from cluster.toml only: where slots are unsigned, an export can name any operator.
AppliedRestore apply_restore(const ClusterDir& old, const RestoreInput& input) {
  expect_supported_lmdb();
  const Manifest manifest = read_manifest(input.manifest);
  MergedExports merged = merge_exports_for(manifest, old, input);
  const std::uint32_t needed = std::max(old.config.protocol.operators_needed, merged.known.protocol.operators_needed);
  if (const std::size_t count = manifest.signers(old.config).size(); count < needed) {
    throw refused(fmt::format(
        "{} of the operators in {} signed {}, and {} must sign; run 'breakwater group restore sign', or take the old "
        "group's latest cluster.toml",
        count, old.cluster_file().string(), input.manifest, needed));
  }
  const LossReport loss = report_loss(merged, old, accepted_in(manifest, input), manifest.id());
  expect_plan_still_holds(manifest, loss, old, input);
  ClusterDir cluster{input.into, manifest.group(input.manifest)};
  cluster.config.log = old.config.log;
  const audit::ExportFile first{.sequence = cluster.config.first_state.slot,
                                .root = cluster.config.first_state.root,
                                .leaves = first_leaves(std::move(merged.history.leaves), cluster.config, manifest)};
  if (audit::root_of(first.leaves) != first.root)
    throw refused(input.manifest + " names another first state than its exports lead to; make a new plan");

  if (create_directories_durably(cluster.dir))
    std::filesystem::permissions(cluster.dir, std::filesystem::perms::owner_all);
  act_as_owner_of(cluster.dir);
  for (const ReplicaId id : members_to_fill(cluster)) fill_store(cluster, id, first, true);
  mark_as_restored(old, manifest.id(), std::max(first.sequence, slot_of_now()));
  expect_no_restore_since_plan(manifest, old, input);  // of two that run at once, at least one sees the other's mark
  if (std::filesystem::exists(cluster.cluster_file())) return {cluster, loss.gaps};
  for (const char* name : {"clients", "gateway-token"}) {
    if (::access((old.dir / name).c_str(), R_OK) != 0) continue;
    copy_durably(old.dir / name, cluster.dir / name);
  }
  or_throw(save_cluster_config(cluster.cluster_file(), cluster.config));
  return {cluster, loss.gaps};
}

}  // namespace breakwater
