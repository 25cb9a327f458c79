#include "audit/trusted_root.hpp"

#include "audit/store_report.hpp"
#include "replica/superseded_history.hpp"
#include "store/repair.hpp"

namespace breakwater::audit {

namespace {

// Returns the vote of member `id` on checkpoint `n`, if its store has one that it has validly signed.
std::optional<SignedStatement> own_vote(const Period& period, ReplicaId id, const Store& store, SequenceNumber n) {
  const auto record = store.get(Table::journal, period.replay.format.checkpoint_vote_key(n));
  if (!record || !*record) return std::nullopt;
  Reader in(**record);
  const SignedStatement vote = decode_signed_statement(in);
  const Statement expected{StatementKind::checkpoint, period.name(), {SignerRole::replica, id.value}, {}, n,
                           vote.statement.digest};
  if (!in.finished() || vote.statement != expected || !period.signatures->keys().verifies(vote)) return std::nullopt;
  return vote;
}

// A replica saves its vote with its checkpoint, and the certificate later. So in a group that stopped in between, only
// the stores together have a quorum of votes.
std::optional<Digest> certified_root(const Period& period, const MemberStores& stores, SequenceNumber n) {
  std::map<Digest, Certificate> votes;
  for (const auto& [id, store] : stores) {
    const std::optional<Certificate> stable = verified_stable_certificate(*store, period);
    if (stable && stable->statement.sequence == n) return stable->statement.digest;

    const std::optional<SignedStatement> vote = own_vote(period, id, *store, n);
    if (!vote) continue;
    Certificate& certificate = votes[vote->statement.digest];
    certificate.statement = without_signer(vote->statement);
    certificate.entries.push_back({id, vote->signature});
    if (period.signatures->certifies_checkpoint(certificate)) return vote->statement.digest;
  }
  return std::nullopt;
}

// True if the replica has not reached checkpoint `n`, or has fetched a later state, which erases its roots.
bool may_lack_root(const Store& store, SequenceNumber n) {
  const InstalledStates installed = installed_states(store).value_or(InstalledStates{});
  return checkpoint_of(store).value_or(n) < n || (!installed.empty() && installed.rbegin()->first > n);
}

std::optional<Digest> unanimous_root(const Period& period, const MemberStores& stores, SequenceNumber n) {
  std::set<Digest> roots;
  bool is_of_member = false;
  for (const auto& [id, store] : stores) {
    if (may_lack_root(*store, n)) continue;
    const auto record = store->get(Table::roots, sequence_key(n));
    const std::optional<Digest> root = record && *record ? Digest::from(**record) : std::nullopt;
    if (!root) return std::nullopt;
    roots.insert(*root);
    is_of_member |= !period.is_unproven_for(id);
  }
  return is_of_member && roots.size() == 1 ? std::optional(*roots.begin()) : std::nullopt;
}

}  // namespace

std::optional<Digest> trusted_root(const AuditedGroup& group, const MemberStores& stores, SequenceNumber n) {
  const FirstState first = group.first_state();
  if (n <= first.slot) return n == first.slot && n.value > 0 ? std::optional(first.root) : std::nullopt;

  const Period& period = group.of_slot(n);
  if (period.end != nullptr && period.end->slot == n) return period.end->root;
  return period.signatures ? certified_root(period, stores, n) : unanimous_root(period, stores, n);
}

}  // namespace breakwater::audit
