#include "app/admin/backup/restore.hpp"

#include <fmt/format.h>

#include <utility>

#include "app/admin/backup/backup.hpp"
#include "app/admin/backup/pre_restore_files.hpp"
#include "app/admin/health/group_status.hpp"
#include "app/admin/process/hosts.hpp"
#include "app/admin/reconfig/data_dirs.hpp"
#include "app/admin/reconfig/discovery.hpp"
#include "app/admin/reconfig/operator_session.hpp"
#include "app/admin/reconfig/resume_file.hpp"
#include "app/node/os/process_table.hpp"
#include "app/node/startup/former_stores.hpp"
#include "sdk/config/key_files.hpp"
#include "store/files/durable_file.hpp"

namespace breakwater {

namespace {

constexpr const char* kStartOverHint =
    "To give that one up, with any keys that were made for it, remove restore.pending and restore.own";
constexpr std::uint64_t kRequestsPerSecond = 50'000;  // more than a client sustains; positions last until 2148

// A replica keeps its directory until a restore is signed. The keys of its successor wait here.
std::filesystem::path successor_keys_dir(const ClusterDir& cluster, ReplicaId id) {
  return cluster.replica_dir(id) / "successor";
}

bool has_successor_keys(const ClusterDir& cluster, const Member& member) {
  return KeyFiles(successor_keys_dir(cluster, member.id)).has_spare(member.keys());
}

// The caller has cleared the directory.
void move_successor_keys_in(const ClusterDir& cluster, ReplicaId id) {
  const std::filesystem::path data_dir = cluster.replica_dir(id), waiting = successor_keys_dir(cluster, id);
  for (const auto& entry : std::filesystem::directory_iterator(waiting))
    std::filesystem::rename(entry.path(), data_dir / entry.path().filename());
  std::filesystem::remove(waiting);
  static_cast<void>(sync_directory(data_dir));
}

// Unauthenticated peers may crowd out an anonymous query, so this asks with a client's key.
bool answers_client_query(const ClusterDir& cluster, std::chrono::milliseconds timeout) {
  const std::optional<std::string> name = local_client_name(cluster.dir, cluster.config.clients);
  if (!name) return false;
  const std::optional<SecretKeys> keys = KeyFiles(cluster.client_dir(*name)).current();
  if (!keys || keys->public_keys() != cluster.config.client_named(*name)->second.keys()) return false;
  return ask_group(cluster, timeout, false).voting().size() >= cluster.quorums().quorum;
}

void expect_group_stopped(const ClusterDir& cluster, bool only_here) {
  for (const ReplicaId id : cluster.data_dir_ids()) {
    if (!running_replica(cluster.dir, id.value)) continue;
    throw UserError(
        fmt::format("replica {} runs; stop all replicas first: {}", id.value, command_for(cluster.dir, "stop")));
  }
  constexpr std::chrono::seconds kTimeout{2};
  if (only_here || is_stopped(cluster) ||
      (!answers_anonymous_query(cluster, kTimeout) && !answers_client_query(cluster, kTimeout)))
    return;
  throw refused("replicas of the group still answer, and two groups would sell the same suites; stop them all first");
}

// The group forgets the requests after the checkpoint. A client must never use their numbers again.
std::uint64_t next_lowest_request(std::uint64_t before) {
  const auto now =
      std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch());
  return std::max(before + kRequestsPerSecond, static_cast<std::uint64_t>(now.count()) * (kRequestsPerSecond / 1000));
}

// A replica that began anew under keys that have voted would not remember its promises.
void expect_unused_keys(const ClusterDir& cluster, const Configuration& next) {
  const Chain chain = cluster.config.chain();
  for (const auto& [id, member] : next.replicas) {
    const ChainEntry* const chain_entry = member.is_vacant() ? nullptr : chain.entry_with_key(member.transport_key);
    if (chain_entry == nullptr) continue;
    const bool is_done = chain_entry == &chain.latest() && !chain.reconfigurations().empty() &&
                         chain.reconfigurations().back().is_restore;
    throw refused(
        fmt::format("the keys for replica {} are those of configuration {}{}; a new restore needs new requests, from "
                    "'breakwater group request --lost'",
                    id.value, chain_entry->configuration.number,
                    is_done ? ", so cluster.toml says that this restore is done already" : ""));
  }
}

// Returns the restore that these options describe. It has keys only for the members that sent a request.
Reconfiguration draft_restore(const ClusterDir& cluster, const audit::CheckpointFile& file,
                              const ChangeOptions& options) {
  Configuration next = draft_of(cluster, options).next;
  if (next.protocol.operators_needed != cluster.config.protocol.operators_needed)
    throw UserError("--set: a restore cannot choose operators_needed; change it afterwards");
  expect_unused_keys(cluster, next);
  next.protocol.lowest_request = next_lowest_request(next.protocol.lowest_request);
  next.protocol.operators_needed = restore_authority_of(file, cluster).afterwards;
  return {cluster.config.chain().of_slot(file.sequence).name, file.sequence, file.root, std::move(next), true};
}

// Keys that were in a directory during the disaster may be known to others, so all are new.
void make_missing_keys(const ClusterDir& cluster, Configuration& next) {
  for (auto& [id, member] : next.replicas) {
    if (!member.is_vacant()) continue;
    const std::filesystem::path waiting = successor_keys_dir(cluster, id);
    std::filesystem::remove_all(waiting);
    const PublicKeys keys = next_keys_in(cluster, waiting);
    member.key = keys.key;
    member.transport_key = keys.transport_key;
  }
}

// The first signer chooses only the time, and the keys of the members without a request. Names any other difference.
std::optional<std::string> difference(const Configuration& drafted, Configuration own, std::uint64_t lowest_before) {
  constexpr std::uint64_t kOneDay = 24 * 3600 * kRequestsPerSecond;
  const std::uint64_t lowest = drafted.protocol.lowest_request;
  if (lowest < lowest_before + kRequestsPerSecond || lowest > own.protocol.lowest_request + kOneDay ||
      lowest + kOneDay < own.protocol.lowest_request) {
    return "lowest_request, which must be within a day of this machine's clock";
  }
  own.protocol.lowest_request = lowest;
  for (const Setting& setting : all_settings()) {
    if (setting.get(drafted.protocol) != setting.get(own.protocol)) return std::string(setting.name);
  }
  for (auto& [id, member] : own.replicas) {
    const Member* const other = drafted.member(id);
    if (other != nullptr && member.is_vacant()) {
      member.key = other->key;
      member.transport_key = other->transport_key;
    }
    if (other == nullptr || other->is_vacant() || *other != member)
      return fmt::format("the address or the keys of replica {}", id.value);
  }
  if (drafted != own) return "the configuration's number, engine, rules or members";
  return std::nullopt;
}

void expect_matches_options(const ClusterDir& cluster, const ResumeFile& resume_file, const Reconfiguration& draft,
                            const Reconfiguration& own) {
  if (const auto what = difference(draft.next, own.next, cluster.config.protocol.lowest_request)) {
    throw refused(
        fmt::format("{} differs from what your options and your cluster.toml lead to, in {}. Nothing was signed. {}",
                    resume_file.file().string(), *what, kStartOverHint));
  }
  expect_unused_keys(cluster, draft.next);
}

struct OperatorKey {
  std::uint32_t id;
  SecretKeys keys;

  Signature on(const Reconfiguration& reconfiguration) const {
    return SigningKey::from_seed(keys.seed).sign(reconfiguration.statement(id).encode());
  }
};

// Returns the keys that the checkpoint names, because only those can direct the restored group.
OperatorKey operator_key_at(const ClusterDir& cluster, const audit::CheckpointFile& file, const std::string& as) {
  const RestoreAuthority authority = restore_authority_of(file, cluster);
  const auto refusal = [&](const std::string& why) {
    return refused(fmt::format("{}; a restore from checkpoint {} needs {}; name one with --as", why,
                               file.sequence.value, describe_restore_signers(file, cluster)));
  };
  const auto signer = client_named(authority.operators, as);
  if (signer == authority.operators.end()) throw refusal(as + " was not an operator at this checkpoint");
  if (!authority.trusted.contains(signer->first) && authority.trusted.size() >= authority.signers)
    throw refusal(as + " was revoked since, and enough others can sign");
  const std::optional<SecretKeys> keys = KeyFiles(cluster.client_dir(as)).find(signer->second.keys());
  if (!keys)
    throw refusal(fmt::format("{} lacks the keys that {} had at this checkpoint", cluster.client_dir(as).string(), as));
  return {signer->first.value, *keys};
}

// An earlier signer may have used a cluster.toml from before its own revocation.
void drop_invalid_votes(Reconfiguration& reconfiguration, const RestoreAuthority& authority, std::ostream& advice) {
  Signatures counting;
  for (const auto& [id, client] : authority.operators) {
    const auto vote = reconfiguration.votes.find(id.value);
    if (vote == reconfiguration.votes.end() ||
        !verify_ed25519(client.key, reconfiguration.statement(id.value).encode(), vote->second))
      continue;
    const bool counts = authority.trusted.contains(id) || authority.trusted.size() < authority.signers;
    if (counts) counting.insert(*vote);
    advice << "breakwater: " << client.name << " has signed this restore"
           << (counts ? "\n" : ", but was revoked; that does not count\n");
  }
  reconfiguration.votes = std::move(counting);
}

// The maker of the members' keys can run the group twice, and no signature shows who made them.
void expect_no_foreign_keys(const ClusterDir& cluster, const ResumeFile& resume_file, const Reconfiguration& draft,
                            const Reconfiguration& requested) {
  const auto is_sound = [&](const auto& entry) {
    const Member* const drafted = draft.next.member(entry.first);
    return !entry.second.is_vacant() || (drafted != nullptr && has_successor_keys(cluster, *drafted));
  };
  if (std::ranges::all_of(requested.next.replicas, is_sound)) return;
  throw refused(
      fmt::format("{} has keys that another machine made. Nothing was signed; operators on several machines need a "
                  "request for each member. {}",
                  resume_file.file().string(), kStartOverHint));
}

// A restore undoes the later changes of clients, so the files from before it count too.
Clients latest_clients(const ClusterDir& cluster, const audit::CheckpointFile& file) {
  Clients latest = cluster.config.clients;
  for (const ClusterConfig& kept : pre_restore_files(cluster, file.sequence)) merge(latest, kept.clients);
  return latest;
}

// Operators sign with the keys that they had at the checkpoint. Keys that were replaced or revoked since may be a
// thief's, even where the restore needs them.
void warn_of_outdated_signers(const Reconfiguration& reconfiguration, const RestoreAuthority& authority,
                              const Clients& latest, std::ostream& advice) {
  for (const auto& [id, then] : authority.operators) {
    const auto now = latest.find(id);
    if (!reconfiguration.votes.contains(id.value) || now == latest.end()) continue;
    if (now->second.is_revoked || now->second.version > then.version)
      advice << "breakwater: WARNING: " << then.name << " has signed with keys that were replaced or revoked since\n";
  }
}

// The files of a restore that is under way. Only `pending` and `complete` travel between operators.
struct RestoreFiles {
  RestoreFiles(const ClusterDir& cluster, const Digest& options)
      : pending(cluster.dir / "restore.pending", options),
        complete(cluster.dir / "restore.signed", options),
        own(cluster.dir / "restore.own", options),
        finishing(cluster.dir / "restore.finishing", options) {}

  ResumeFile pending, complete;
  ResumeFile own;  // the restore that was signed on this machine. Until that is finished, no other is signed here.
  ResumeFile finishing;  // the fingerprint of the cluster.toml that was made here
};

// Returns nothing only if there is no such file. To begin anew would erase the keys of a restore that others have
// signed.
std::optional<Reconfiguration> read_restore(const ResumeFile& resume_file, const audit::CheckpointFile& checkpoint) {
  if (!std::filesystem::exists(resume_file.file())) return std::nullopt;
  const Bytes bytes = resume_file.read();
  Reader in(bytes);
  Reconfiguration reconfiguration = decode_reconfiguration(in);
  if (in.finished() && reconfiguration.is_restore && reconfiguration.slot == checkpoint.sequence &&
      reconfiguration.root == checkpoint.root)
    return reconfiguration;
  throw refused(fmt::format("{} is about another restore; give the same snapshot and options, in the same order. {}",
                            resume_file.file().string(), kStartOverHint));
}

// The signer has taken the last signer's cluster.toml, which may hold anything. This returns only its restore, and goes
// back to the signer's own file. It refuses once the group or its clients have changed, because that would be lost.
Reconfiguration adopt_restore_only(ClusterDir& cluster, const audit::CheckpointFile& file,
                                   const RestoreFiles& restore_files, const Reconfiguration& signed_here) {
  const Chain chain = cluster.config.chain();
  const std::vector<ClusterConfig> kept = pre_restore_files(cluster, signed_here.slot);
  const bool is_at_restore =
      chain.latest().name == signed_here.name() && !kept.empty() && kept.back().number < signed_here.next.number;
  Clients restored = is_at_restore ? clients_in(file, {cluster.dir, kept.back()}) : Clients();
  if (!is_at_restore || merge(restored, cluster.config.clients)) {
    throw refused(
        fmt::format("cluster.toml has changes from after the restore that was signed here, so that cannot be finished "
                    "any more. If the group works, leave it so, and remove {} and restore.pending",
                    restore_files.own.file().string()));
  }
  cluster.config = kept.back();
  return chain.reconfigurations().back();
}

std::set<ReplicaId> all_past_members(const Chain& chain) {
  std::set<ReplicaId> ids;
  for (const ChainEntry& chain_entry : chain.entries()) {
    for (const auto& [id, member] : chain_entry.configuration.replicas) ids.insert(id);
  }
  return ids;
}

RestorePlan plan_of(const ClusterDir& cluster, const audit::CheckpointFile& file,
                    const Reconfiguration& reconfiguration, const Reconfiguration& own) {
  RestorePlan plan{{}, cluster.config.present(), {}, restore_authority_of(file, cluster).signers};
  plan.change.ends = reconfiguration.previous;
  plan.change.next = reconfiguration.next;
  for (const auto& [id, member] : own.next.replicas) {
    if (member.is_vacant()) plan.without_request.insert(id);
  }
  return plan;
}

// The maker of an unsigned snapshot can put any bookings and any operators into it.
void warn_if_unsigned(const ClusterDir& cluster, const audit::CheckpointFile& file, std::ostream& advice) {
  if (file.certificate || file.reconfiguration() != nullptr) return;
  advice << "breakwater: nobody has signed this snapshot, so take it only from a host that you trust\n";
  for (const auto& [id, client] : clients_in(file, cluster)) {
    if (!client.is_revoked && !cluster.config.clients.contains(id))
      advice << "breakwater: it has a client " << client.name << " that cluster.toml does not know\n";
  }
}

void report_client_changes(const Clients& latest, const Clients& restored, std::ostream& advice) {
  for (const auto& [id, client] : latest) {
    const auto then = restored.find(id);
    const bool is_later = then == restored.end() ? !client.is_revoked
                                                 : client.version > then->second.version ||
                                                       (client.is_revoked && !then->second.is_revoked);
    if (!is_later) continue;
    const char* const what = then == restored.end() ? "added" : client.is_revoked ? "revoked" : "given new keys";
    advice << "breakwater: the client " << client.name << " was " << what
           << " after this checkpoint; after a restore, do that again\n";
  }
}

// The new keys move into the directory last, so a directory that has them is complete.
void restore_data_dir(const ClusterDir& cluster, const Member& member, const audit::CheckpointFile& file,
                      std::ostream& advice) {
  const std::filesystem::path data_dir = cluster.replica_dir(member.id);
  const std::string id = std::to_string(member.id.value);
  if (!has_successor_keys(cluster, member)) {
    advice << "on " << member.host << ": take the new cluster.toml; unless replica " << id
           << " has a store from this restore, run 'breakwater store import --replica " << id << " FILE'\n";
    return;
  }
  clear_data_dir(cluster, member.id, path_for_given_up_store(data_dir, file.sequence));
  fill_store(cluster, member.id, file);
  move_successor_keys_in(cluster, member.id);
  if (!is_local(member.host))
    advice << "move " << data_dir.string() << " to " << member.host << ", and copy cluster.toml beside it\n";
}

// Saves the signatures so far. With enough of them, it saves and returns the new cluster.toml. Otherwise it throws.
ClusterConfig record(const ClusterDir& cluster, const audit::CheckpointFile& file,
                     const Reconfiguration& reconfiguration, const RestoreFiles& restore_files) {
  const Chain given_up = cluster.config.chain();
  Chain chain = given_up.up_to(given_up.of_slot(file.sequence));
  if (const auto added = chain.add(reconfiguration, Chain::RestorePolicy::trusted); !added)
    throw refused(added.error());
  if (const auto refusal = audit::refusal_of(file, chain))
    throw refused(fmt::format("the hosts could not import this snapshot: {}. Nothing was changed", *refusal));
  save_pre_restore_file(cluster, file.sequence);
  Writer signed_so_far;
  encode(signed_so_far, reconfiguration);
  for (const ResumeFile* resume_file : {&restore_files.own, &restore_files.pending})
    resume_file->write(signed_so_far.bytes());
  if (audit::refusal_of_restore(file, chain, cluster.config.clients)) {
    throw GroupCommandError(
        GroupCommandError::Reason::waits_for_operators,
        fmt::format("more operators must sign this restore; the next one runs the same command with their own --as. On "
                    "another machine, that needs a copy of {}, and a request for each member",
                    restore_files.pending.file().string()));
  }
  ClusterConfig restored = cluster.config;
  restored.clients = clients_in(file, cluster);
  restored.move_to(chain);
  if (reconfiguration.votes.size() > 1) restore_files.complete.write(signed_so_far.bytes());
  restore_files.finishing.write(to_bytes(fingerprint(restored)));
  if (const auto saved = save_cluster_config(cluster.cluster_file(), restored); !saved)
    throw UserError(saved.error().message);
  return restored;
}

}  // namespace

std::optional<Reconfiguration> restore_group(const std::filesystem::path& dir, const std::string& checkpoint_file,
                                             const ChangeOptions& options, const std::string& as, bool is_dry_run,
                                             const std::function<void(const RestorePlan&)>& on_plan,
                                             std::ostream& advice) {
  Bytes bytes = read_checkpoint_bytes(checkpoint_file);  // perhaps only root may read it
  const ClusterLock lock(dir);
  ClusterDir cluster = open_cluster(dir);
  const audit::CheckpointFile file = verified_checkpoint(checkpoint_file, std::exchange(bytes, {}), cluster);
  cluster.config.move_to(audit::chain_with(file, cluster.config.chain()));
  const RestoreFiles restore_files(cluster, options.digest());
  const bool is_recorded = restore_files.finishing.read() == to_bytes(fingerprint(cluster.config)) &&
                           cluster.config.chain().latest().base == file.sequence;
  if (is_recorded && is_dry_run) throw refused("this restore is signed already; finish it without --dry-run");
  std::set<ReplicaId> data_dir_ids = cluster.data_dir_ids();
  if (!is_recorded) {
    const std::optional<Reconfiguration> signed_here = read_restore(restore_files.own, file);
    const bool has_foreign_file = signed_here && signed_here->next.number <= cluster.config.number;
    const std::optional<Reconfiguration> given = has_foreign_file
                                                     ? adopt_restore_only(cluster, file, restore_files, *signed_here)
                                                     : read_restore(restore_files.pending, file);
    const Reconfiguration requested = draft_restore(cluster, file, options);
    const RestoreAuthority authority = restore_authority_of(file, cluster);
    const OperatorKey signer = operator_key_at(cluster, file, as);
    Reconfiguration reconfiguration = given.value_or(signed_here.value_or(requested));
    const bool is_known = signed_here && signed_here->name() == reconfiguration.name();
    // The last signer has found the group stopped, and the restored group may run already.
    const bool only_finishes = is_known && reconfiguration.votes.size() >= std::max(2u, authority.signers);
    if (!is_dry_run) expect_group_stopped(cluster, only_finishes);
    open_again(cluster);  // that took seconds, and all that follows writes to the cluster's path
    // With that file, other directories may already belong to learners or newcomers of the restored group.
    if (has_foreign_file)
      std::erase_if(data_dir_ids,
                    [old = all_past_members(cluster.config.chain())](ReplicaId id) { return !old.contains(id); });
    const bool has_signed = is_known && signed_here->votes.contains(signer.id) &&
                            signed_here->votes.at(signer.id) == signer.on(reconfiguration);
    if ((given || signed_here) && !has_signed)
      expect_matches_options(cluster, restore_files.pending, reconfiguration, requested);
    if (signed_here && !is_known)
      throw refused(fmt::format("{} is not the restore that was signed on this machine; get that one back. {}",
                                restore_files.pending.file().string(), kStartOverHint));
    if (given || signed_here) expect_no_foreign_keys(cluster, restore_files.pending, reconfiguration, requested);
    if (!given && !signed_here && !is_dry_run) make_missing_keys(cluster, reconfiguration.next);
    drop_invalid_votes(reconfiguration, authority, advice);
    const Clients latest = latest_clients(cluster, file);
    warn_of_outdated_signers(reconfiguration, authority, latest, advice);
    warn_if_unsigned(cluster, file, advice);
    report_client_changes(latest, clients_in(file, cluster), advice);
    on_plan(plan_of(cluster, file, reconfiguration, requested));
    if (is_dry_run) return std::nullopt;
    reconfiguration.votes[signer.id] = signer.on(reconfiguration);
    cluster.config = record(cluster, file, reconfiguration, restore_files);
    if (reconfiguration.votes.size() > 1 && !only_finishes) {
      advice << "breakwater: each signer on another machine copies " << restore_files.complete.file().string()
             << " over their restore.pending, and runs the command again\n";
    }
  }
  Reconfiguration reconfiguration = cluster.config.chain().reconfigurations().back();
  for (const auto& [id, member] : reconfiguration.next.replicas) data_dir_ids.insert(id);
  for (const ReplicaId id : data_dir_ids) {
    if (const Member* const member = reconfiguration.next.member(id)) restore_data_dir(cluster, *member, file, advice);
    else clear_data_dir(cluster, id, path_for_given_up_store(cluster.replica_dir(id), file.sequence));
    give_up_former_stores(cluster.replica_dir(id), file.sequence);
    std::filesystem::remove_all(successor_keys_dir(cluster, id));  // of a restore that was given up
  }
  for (const ResumeFile* resume_file : {&restore_files.pending, &restore_files.own, &restore_files.finishing})
    resume_file->remove();
  advice << "breakwater: the new cluster.toml has the fingerprint " << fingerprint(cluster.config) << "\n";
  return reconfiguration;
}

}  // namespace breakwater
