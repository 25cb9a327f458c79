#include "replica/reconfig/group_state.hpp"

#include <algorithm>

#include "core/mutant.hpp"
#include "core/protocol_rules.hpp"
#include "crypto/keys.hpp"

namespace breakwater {

namespace {

Bytes pending_changes_leaf() { return to_bytes("ga"); }
Bytes client_leaf(ClientId id) { return Writer().u8('g').u8('c').u32(id.value).take(); }

bool share_a_key(const PublicKeys& a, const PublicKeys& b) {
  return a.key == b.key || a.transport_key == b.transport_key;
}

bool has_key(const Configuration& configuration, const PublicKeys& keys) {
  return std::ranges::any_of(configuration.replicas, [&](const auto& m) { return share_a_key(m.second.keys(), keys); });
}

bool are_acceptable(const PublicKeys& keys, const ChainEntry& chain_entry) {
  return !ProtocolRules{chain_entry.configuration.protocol_version}.checks_new_client_keys || are_valid(keys);
}

}  // namespace

std::vector<PublicKeys> PendingChanges::planned_keys_of(ReplicaId member) const {
  std::vector<PublicKeys> keys;
  const auto add = [&](const PlannedChange* change) {
    const Member* const planned = change == nullptr ? nullptr : change->next.member(member);
    if (planned != nullptr && !planned->is_vacant()) keys.push_back(planned->keys());
  };
  for (const auto& [by, proposal] : approvals) add(std::get_if<PlannedChange>(&proposal));
  if (plan) add(&*plan);
  return keys;
}

void encode(Writer& out, const PendingChanges& pending_changes) {
  out.u32(static_cast<std::uint32_t>(pending_changes.approvals.size()));
  for (const auto& [by, proposal] : pending_changes.approvals) encode(out.u32(by.value), proposal);
  out.u8(pending_changes.plan ? 1 : 0);
  if (pending_changes.plan) encode(out, *pending_changes.plan);
}

PendingChanges decode_pending_changes(Reader& in) {
  PendingChanges pending_changes;
  for (std::uint32_t left = in.count(kMaxClients, 5); left > 0 && !in.failed(); --left) {
    const ClientId by(in.u32());
    pending_changes.approvals.emplace(by, decode_proposal(in));
  }
  if (in.flag()) pending_changes.plan = decode_plan(in);
  return pending_changes;
}

GroupState::GroupState(Roster roster) : roster_(std::move(roster)), clients_(initial_clients_of(roster_.clients())) {}

const ClientEntry* GroupState::client(ClientId id) const {
  const auto found = clients_.find(id);
  return found == clients_.end() ? nullptr : &found->second;
}

// An unknown client's request reaches a slot only if the fault model is broken. It then runs with a writer's rights.
bool GroupState::accepts(ClientId id, const ClientKey& key) const {
  const ClientEntry* const entry = client(id);
  if (entry == nullptr) return key.version == KeyVersion(0);
  const bool is_its_key = key.version == KeyVersion(0) || key.key == entry->key || mutant(Mutant::any_named_key);
  return (!entry->is_revoked && entry->version == key.version && is_its_key) || mutant(Mutant::old_client_key_counts);
}

bool GroupState::is_outdated(ClientId id, KeyVersion version) const {
  const ClientEntry* const entry = client(id);
  return entry != nullptr && (entry->is_revoked || version < entry->version) && !mutant(Mutant::old_client_key_counts);
}

PendingChanges GroupState::pending_changes() const {
  PendingChanges present = pending_changes_;
  if (plan() == nullptr) present.plan.reset();
  std::erase_if(present.approvals, [&](const auto& approval) {
    if (const auto* const drop = std::get_if<DropPlan>(&approval.second))
      return !present.plan || present.plan->digest() != drop->plan;
    const auto* const change = std::get_if<PlannedChange>(&approval.second);
    return change != nullptr && change->ends != chain_entry_.name;
  });
  return present;
}

const PlannedChange* GroupState::plan() const {
  return pending_changes_.plan && pending_changes_.plan->ends == chain_entry_.name ? &*pending_changes_.plan : nullptr;
}

std::optional<SequenceNumber> GroupState::end() const {
  return end_ != SequenceNumber(0) && plan() != nullptr ? std::optional(end_) : std::nullopt;
}

GroupResult GroupState::apply(ByteView bytes, const CommandContext& context, SequenceNumber slot, bool is_first) {
  if (context.role != ClientRole::operator_role) return {GroupReason::not_permitted};
  const std::optional<GroupCommand> command = decode_group_command(bytes);
  if (!command) return {GroupReason::malformed};
  if (end() && !mutant(Mutant::plans_after_the_end)) return {GroupReason::configuration_ended};
  changed_.insert(pending_changes_leaf());
  ++changes_;
  if (const auto* approval = std::get_if<Approve>(&*command)) return approve(approval->proposal, context.client);
  if (const auto* end_command = std::get_if<Reconfigure>(&*command)) {
    return is_first ? reconfigure(*end_command, context.now, slot) : GroupResult{GroupReason::malformed};
  }
  readiness_check_ = slot;
  readiness_check_time_ = context.now;
  return {};
}

GroupResult GroupState::approve(const Proposal& proposal, ClientId by) {
  if (std::visit([&](const auto& p) { return is_in_effect(p); }, proposal)) return {};
  const GroupReason reason = std::visit([&](const auto& p) { return refusal(p); }, proposal);
  if (reason != GroupReason::none) return {reason};
  pending_changes_.approvals.insert_or_assign(by, proposal);
  const auto is_for_it = [&](const auto& approval) { return approval.second == proposal; };
  const auto count = static_cast<std::uint32_t>(std::ranges::count_if(pending_changes_.approvals, is_for_it));
  if (count < chain_entry_.configuration.protocol.operators_needed && !mutant(Mutant::one_operator_enough)) {
    return {GroupReason::approvals_missing, count};
  }
  std::erase_if(pending_changes_.approvals, is_for_it);
  std::visit([&](const auto& p) { apply_proposal(p); }, proposal);
  return {};
}

GroupResult GroupState::reconfigure(const Reconfigure& command, AgreedTime now, SequenceNumber slot) {
  const PlannedChange* const change = plan();
  if (change == nullptr || change->digest() != command.plan) return {GroupReason::superseded};
  if (change->next.protocol.operators_needed > operators()) return {GroupReason::too_few_operators};
  const bool is_fresh =
      command.readiness_check == readiness_check_ && now <= readiness_check_time_.plus(kReadinessLifetimeUs);
  if (!is_fresh && !mutant(Mutant::readiness_lasts)) return {GroupReason::stale};
  std::set<ReplicaId> missing;
  for (const auto& [id, member] : change->next.replicas) {
    if (change->absent.contains(id)) continue;
    const auto ready = command.ready.find(id.value);
    const Statement statement = ready_statement(*change, id, command.readiness_check, command.root);
    if (ready == command.ready.end() || !verify_ed25519(member.key, statement.encode(), ready->second))
      missing.insert(id);
  }
  const std::size_t tolerated = mutant(Mutant::unready_counted) ? change->next.quorums().f : 0;
  if (missing.size() > tolerated) return {GroupReason::not_ready, 0, std::move(missing)};
  end_ = slot;
  return {};
}

// --- a change of the configuration

bool GroupState::is_in_effect(const PlannedChange& change) const { return plan() != nullptr && *plan() == change; }

GroupReason GroupState::refusal(const PlannedChange& change) const {
  const Configuration& present = chain_entry_.configuration;
  const Configuration& next = change.next;
  if (change.ends != chain_entry_.name || next.number != present.number + 1) return GroupReason::configuration_ended;
  const bool goes_back = next.protocol_version < present.protocol_version;
  if (goes_back || validation_error(next)) return GroupReason::cannot_start;
  if (change.absent.size() > next.quorums().f) return GroupReason::cannot_start;
  if (moved_members(present, next).size() > present.quorums().f) return GroupReason::cannot_start;
  for (const ReplicaId id : change.absent) {
    if (id == next.first || !next.replicas.contains(id)) return GroupReason::cannot_start;
  }
  for (const auto& [id, member] : next.replicas) {
    if (member.is_vacant() && !change.absent.contains(id)) return GroupReason::cannot_start;
    if (!member.is_vacant() && is_taken(member.keys())) return GroupReason::key_taken;
  }
  return next.protocol.operators_needed > operators() ? GroupReason::too_few_operators : GroupReason::none;
}

void GroupState::apply_proposal(const PlannedChange& change) {
  pending_changes_.plan = change;
  end_ = SequenceNumber(0);
}

bool GroupState::is_in_effect(const DropPlan&) const { return plan() == nullptr; }

GroupReason GroupState::refusal(const DropPlan& drop) const {
  return plan()->digest() == drop.plan ? GroupReason::none : GroupReason::superseded;
}

void GroupState::apply_proposal(const DropPlan&) { pending_changes_.plan.reset(); }

// --- clients

bool GroupState::is_in_effect(const AddClient& add) const {
  const auto known = client_named(clients_, add.name);
  if (known == clients_.end()) return false;
  return !known->second.is_revoked && known->second.keys() == add.keys && known->second.role == add.role;
}

GroupReason GroupState::refusal(const AddClient& add) const {
  if (!is_client_name(add.name) || !are_acceptable(add.keys, chain_entry_)) return GroupReason::malformed;
  if (client_named(clients_, add.name) != clients_.end()) return GroupReason::name_taken;
  if (clients_.size() >= kMaxClients || clients_.rbegin()->first >= kLastClient) return GroupReason::too_many_clients;
  const bool is_planned = plan() != nullptr && has_key(plan()->next, add.keys);
  return is_planned || is_taken(add.keys) ? GroupReason::key_taken : GroupReason::none;
}

void GroupState::apply_proposal(const AddClient& add) {
  put(clients_.rbegin()->first.next(), {add.keys.key, add.role, add.name, add.keys.transport_key, KeyVersion(1)});
}

bool GroupState::is_in_effect(const RotateClient& rotate) const {
  const auto known = client_named(clients_, rotate.name);
  return known != clients_.end() && !known->second.is_revoked && known->second.keys() == rotate.keys;
}

GroupReason GroupState::refusal(const RotateClient& rotate) const {
  if (!are_acceptable(rotate.keys, chain_entry_)) return GroupReason::malformed;
  const auto known = client_named(clients_, rotate.name);
  if (known == clients_.end() || known->second.is_revoked) return GroupReason::unknown_client;
  if (known->second.version != rotate.replaces) return GroupReason::superseded;
  if (known->second.earlier.size() >= kMaxEarlierKeys) return GroupReason::too_many_clients;
  const bool is_planned = plan() != nullptr && has_key(plan()->next, rotate.keys);
  return is_planned || is_taken(rotate.keys) ? GroupReason::key_taken : GroupReason::none;
}

void GroupState::apply_proposal(const RotateClient& rotate) {
  auto [id, entry] = *client_named(clients_, rotate.name);
  entry.earlier.push_back(entry.keys());
  entry.key = rotate.keys.key;
  entry.transport_key = rotate.keys.transport_key;
  entry.version = entry.version.next();
  invalidate_client(id);
  put(id, entry);
}

bool GroupState::is_in_effect(const RevokeClient& revoke) const {
  const auto known = client_named(clients_, revoke.name);
  return known != clients_.end() && known->second.is_revoked;
}

GroupReason GroupState::refusal(const RevokeClient& revoke) const {
  const auto known = client_named(clients_, revoke.name);
  if (known == clients_.end()) return GroupReason::unknown_client;
  const bool is_needed = known->second.role == ClientRole::operator_role &&
                         operators() <= chain_entry_.configuration.protocol.operators_needed;
  return is_needed ? GroupReason::too_few_operators : GroupReason::none;
}

void GroupState::apply_proposal(const RevokeClient& revoke) {
  auto [id, entry] = *client_named(clients_, revoke.name);
  entry.is_revoked = true;
  invalidate_client(id);
  put(id, entry);
}

// An operator's key may have been stolen. So its open approval and the approved plan are dropped with its key.
void GroupState::invalidate_client(ClientId id) {
  invalidated_clients_.push_back(id);
  if (clients_.at(id).role != ClientRole::operator_role) return;
  pending_changes_.approvals.erase(id);
  pending_changes_.plan.reset();
}

// True if a member of this configuration has one of these keys, or any client ever had one.
bool GroupState::is_taken(const PublicKeys& keys) const {
  if (keys.key.is_zero() || keys.transport_key.is_zero() || has_key(chain_entry_.configuration, keys)) return true;
  const auto is_it = [&](const PublicKeys& other) { return share_a_key(other, keys); };
  return std::ranges::any_of(clients_, [&](const auto& client) {
    return is_it(client.second.keys()) || std::ranges::any_of(client.second.earlier, is_it);
  });
}

std::size_t GroupState::operators() const {
  return std::ranges::count_if(clients_, [](const auto& client) { return client.second.is_live_operator(); });
}

void GroupState::put(ClientId id, const ClientEntry& entry) {
  clients_[id] = entry;
  roster_.learn_keys(id, entry);
  changed_.insert(client_leaf(id));
}

// --- leaves

std::vector<Bytes> GroupState::take_changed() {
  std::vector<Bytes> keys(changed_.begin(), changed_.end());
  changed_.clear();
  return keys;
}

std::optional<Bytes> GroupState::leaf(ByteView key) const {
  Writer out;
  if (std::ranges::equal(key, pending_changes_leaf())) {
    encode(out.u64(readiness_check_.value).u64(readiness_check_time_.value).u64(end_.value), pending_changes_);
  } else {
    encode(out, clients_.at(ClientId(Reader(key.subspan(2)).u32())));
  }
  return out.take();
}

std::vector<std::pair<Bytes, Bytes>> GroupState::leaves_with(const Clients& clients) {
  const Clients initial = initial_clients_of(clients);
  std::vector<std::pair<Bytes, Bytes>> leaves;
  for (const auto& [id, client] : clients) {
    if (initial.contains(id) && initial.at(id) == client) continue;
    Writer out;
    encode(out, client);
    leaves.emplace_back(client_leaf(id), out.take());
  }
  return leaves;
}

bool GroupState::load_leaf(ByteView key, ByteView value) {
  ++changes_;
  Reader in(value);
  if (std::ranges::equal(key, pending_changes_leaf())) {
    readiness_check_ = SequenceNumber(in.u64());
    readiness_check_time_ = AgreedTime(in.u64());
    end_ = SequenceNumber(in.u64());
    pending_changes_ = decode_pending_changes(in);
    return in.finished();
  }
  Reader name(key);
  const bool is_of_client = name.u8() == 'g' && name.u8() == 'c';
  const ClientId id(name.u32());
  const ClientEntry entry = decode_client(in);
  if (!is_of_client || !name.finished() || !in.finished()) return false;
  clients_[id] = entry;
  roster_.learn_keys(id, entry);
  return true;
}

void GroupState::clear() {
  clients_ = initial_clients_of(roster_.clients());
  pending_changes_ = {};
  readiness_check_ = end_ = SequenceNumber(0);
  readiness_check_time_ = AgreedTime(0);
  changed_.clear();
  ++changes_;
}

}  // namespace breakwater
