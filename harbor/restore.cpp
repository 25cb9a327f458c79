#include "harbor/restore.hpp"

#include <utility>

#include "harbor/backup.hpp"
#include "harbor/console.hpp"
#include "harbor/group_status.hpp"
#include "harbor/homes.hpp"
#include "harbor/hosts.hpp"
#include "harbor/note.hpp"
#include "net/inquiry.hpp"
#include "node/former_stores.hpp"
#include "node/key_files.hpp"
#include "node/process_table.hpp"

namespace breakwater {

namespace {

// Asks as a guest, because a running group may no longer take the keys that are on this machine.
bool answers_a_guest(const Harbor& harbor, std::chrono::milliseconds patience) {
  Chain chain = harbor.config.chain();
  Inquiry inquiry(chain, Inquiry::Asks::anybody, harbor.config.limits);
  std::set<ReplicaId> voting;
  for (const auto deadline = Inquiry::Clock::now() + patience; Inquiry::Clock::now() < deadline;) {
    inquiry.poll(Inquiry::Clock::now(), std::chrono::milliseconds(20), [&](ReplicaId from, const ChainAnswer& answer) {
      std::ignore = chain.follow(answer.borders);  // a false border changes nothing
      if (answer.votes_in != 0) voting.insert(from);
    });
    if (chain.latest().configuration.number != harbor.config.number) {
      std::ignore = update_cluster_config(harbor.cluster_file(), chain);  // the next attempt asks the later members
      return true;
    }
    if (voting.size() >= harbor.quorums().quorum) return true;
  }
  return false;
}

// An older program knows no guests. It can be a member of the first configuration only.
bool answers_a_client(const Harbor& harbor, std::chrono::milliseconds patience) {
  const std::optional<std::string> name = client_here(harbor.dir, harbor.config.clients);
  if (harbor.config.number > 1 || !name) return false;
  const std::optional<SecretKeys> keys = KeyFiles(harbor.client_dir(*name)).current();
  if (!keys || keys->public_keys() != harbor.config.client_named(*name)->second.keys()) return false;
  return ask_group(harbor, patience, false).voting().size() >= harbor.quorums().quorum;
}

void expect_standstill(const Harbor& harbor) {
  for (const ReplicaId id : harbor.homes()) {
    if (!running_replica(harbor.dir, id.value)) continue;
    throw UserError("replica " + std::to_string(id.value) +
                    " runs; stop all replicas first: " + command_for(harbor.dir, "stop"));
  }
  constexpr std::chrono::seconds kPatience{2};
  if (is_stopped(harbor) || (!answers_a_guest(harbor, kPatience) && !answers_a_client(harbor, kPatience))) return;
  throw refused("replicas of the group still answer, and two groups would sell the same suites; stop them all first");
}

// The group forgets the requests after the checkpoint. A client must never use their numbers again.
std::uint64_t next_lowest_request(std::uint64_t before) {
  constexpr std::uint64_t kAtLeast = 1'000'000;  // more requests than a client can make in a second
  const auto now =
      std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::system_clock::now().time_since_epoch());
  return std::max(before + kAtLeast, static_cast<std::uint64_t>(now.count()));
}

// The break as far as it is signed. The next operator takes this file along.
std::optional<Border> draft_in(const Note& note, const audit::CheckpointFile& checkpoint) {
  const Bytes bytes = note.read();
  Reader in(bytes);
  const Border border = decode_border(in);
  const bool fits =
      in.finished() && border.is_break && border.slot == checkpoint.sequence && border.root == checkpoint.root;
  return fits ? std::optional(border) : std::nullopt;
}

// Keys that were in a directory during the disaster may be known to others, so all are new.
Border draw_break(const Harbor& harbor, const audit::CheckpointFile& file, const Wishes& wishes) {
  Configuration next = sketch_of(harbor, wishes).next;
  next.protocol.lowest_request = next_lowest_request(next.protocol.lowest_request);
  for (auto& [id, member] : next.replicas) {
    if (!member.is_vacant()) continue;
    const std::filesystem::path waiting = successor_keys_dir(harbor, id);
    std::filesystem::remove_all(waiting);
    const PublicKeys keys = next_keys_in(harbor, waiting);
    member.key = keys.key;
    member.curve_key = keys.curve_key;
  }
  return {harbor.config.chain().of_slot(file.sequence).name, file.sequence, file.root, std::move(next), true};
}

// Signs with the keys that the checkpoint names, because only those can direct the restored group.
void sign(Border& border, const Harbor& harbor, const audit::CheckpointFile& file, const std::string& as) {
  const Clients then = clients_in(file, harbor);
  const auto could_sign = [](const Clients::value_type& client) {
    return client.second.role == ClientRole::operator_role && !client.second.is_revoked;
  };
  const auto is_still_trusted = [&](const Clients::value_type& client) {
    const auto now = harbor.config.clients.find(client.first);
    return could_sign(client) && (now == harbor.config.clients.end() || !now->second.is_revoked);
  };
  const auto refusal = [&](const std::string& why) {
    return refused(why + "; a restore from checkpoint " + std::to_string(file.sequence.value) + " needs " +
                   who_restores(file, harbor) + "; name one with --as");
  };
  const auto signer = client_named(then, as);
  if (signer == then.end() || !could_sign(*signer)) throw refusal(as + " was no operator at this checkpoint");
  const std::uint32_t needed = harbor.config.chain().of_slot(file.sequence).configuration.protocol.operators_needed;
  if (!is_still_trusted(*signer) && std::ranges::count_if(then, is_still_trusted) >= needed)
    throw refusal(as + " was revoked since, and enough others can sign");
  const std::optional<SecretKeys> keys = KeyFiles(harbor.client_dir(as)).find(signer->second.keys());
  if (!keys) throw refusal(harbor.client_dir(as).string() + " lacks the keys that " + as + " had at this checkpoint");
  const std::uint32_t id = signer->first.value;
  border.votes[id] = SigningKey::from_seed(keys->seed).sign(border.statement(id).encode());
}

void tell_of_clients(const Clients& latest, const Clients& restored, std::ostream& advice) {
  for (const auto& [id, client] : latest) {
    const auto then = restored.find(id);
    const bool is_later = then == restored.end() || client.version > then->second.version ||
                          (client.is_revoked && !then->second.is_revoked);
    if (!is_later) continue;
    const char* const what = then == restored.end() ? "added" : client.is_revoked ? "revoked" : "given new keys";
    advice << "breakwater: the client " << client.name << " was " << what << " after this checkpoint; do that again\n";
  }
}

// The new keys move into the directory last, so a directory that has them is complete.
void restore_home(const Harbor& harbor, const Member& member, const audit::CheckpointFile& file, std::ostream& advice) {
  const std::filesystem::path home = harbor.replica_dir(member.id);
  const std::string id = std::to_string(member.id.value);
  if (!has_successor_keys(harbor, member)) {
    advice << "on " << member.host << ": take the new cluster.toml; unless replica " << id
           << " has a store from this restore, run 'breakwater store import --replica " << id << " FILE'\n";
    return;
  }
  clear_home(harbor, member.id, place_for_given_up_store(home, file.sequence));
  fill_store(harbor, member.id, file);
  move_successor_keys_in(harbor, member.id);
  if (!is_local(member.host))
    advice << "move " << home.string() << " to " << member.host << ", and copy cluster.toml beside it\n";
}

}  // namespace

Border restore_group(const std::filesystem::path& dir, const std::string& checkpoint_file, const Wishes& wishes,
                     const std::string& as, std::ostream& advice) {
  Bytes bytes = read_checkpoint_bytes(checkpoint_file);  // perhaps only root may read it
  const HarborLock lock(dir);
  Harbor harbor = open_harbor(dir);
  const audit::CheckpointFile file = verified_checkpoint(checkpoint_file, std::exchange(bytes, {}), harbor);
  harbor.config.move_to(audit::chain_with(file, harbor.config.chain()));
  const Note draft(harbor.dir / "restore.pending", wishes);
  std::optional<Border> border = draft_in(draft, file);
  const bool is_recorded = border && border->name() == harbor.config.chain().latest().name;
  if (!is_recorded) {
    expect_standstill(harbor);
    if (!border || border->next.number <= harbor.config.number) border = draw_break(harbor, file, wishes);
    const Chain given_up = harbor.config.chain();
    Chain chain = given_up.up_to(given_up.of_slot(file.sequence));
    Harbor restored = harbor;
    restored.config.clients = clients_in(file, harbor);
    sign(*border, harbor, file, as);
    if (const auto added = chain.add(*border, Chain::Breaks::trusted); !added) throw refused(added.error());
    Writer signed_so_far;
    encode(signed_so_far, *border);
    draft.write(signed_so_far.bytes());
    if (const auto lack = audit::refusal_of_break(file, chain, harbor.config.clients)) {
      throw NotDone(NotDone::Because::waits_for_operators,
                    "more operators must sign this restore; the next one takes " + draft.file().string() +
                        " along, and runs the same command with their own --as");
    }
    tell_of_clients(harbor.config.clients, restored.config.clients, advice);
    std::filesystem::copy_file(harbor.cluster_file(), unused(harbor.cluster_file().string() + ".given-up-at-" +
                                                             std::to_string(file.sequence.value)));
    restored.config.move_to(chain);
    if (const auto saved = save_cluster_config(harbor.cluster_file(), restored.config); !saved)
      throw UserError(saved.error().message);
    harbor = std::move(restored);
  }
  for (const ReplicaId id : harbor.homes()) {
    if (const Member* const member = border->next.member(id)) restore_home(harbor, *member, file, advice);
    else clear_home(harbor, id, place_for_given_up_store(harbor.replica_dir(id), file.sequence));
    give_up_former_stores(harbor.replica_dir(id), file.sequence);
  }
  draft.remove();
  return *border;
}

}  // namespace breakwater
