// The Reconfigurator's signed votes: that a replica is ready for the next configuration, and that the present one ends.
#include <fmt/format.h>
#include <algorithm>
#include <utility>

#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "replica/reconfig/membership/reconfigurator.hpp"
#include "replica/reconfig/proof_of_possession.hpp"
#include "replica/replica.hpp"

namespace breakwater {

// Signs and sends the vote to end the configuration. The caller guarantees that all executed slots are durable. The
// vote follows from the state alone, so a replica that restarts signs the same vote again.
void Reconfigurator::vote_for_end() {
  if (replica_ == nullptr) return;
  const GroupState& group = replica_->group();
  if (member_role_ != MemberRole::votes || !group.end() || ticks_ < next_vote_tick_ || replica_->status().quarantined)
    return;
  next_vote_tick_ = ticks_ + kVoteTicks;
  const Reconfiguration reconfiguration{membership_.chain_entry, *group.end(), replica_->state_digest(),
                                        group.plan()->next};
  if (!ending_ || ending_->name() != reconfiguration.name()) {
    const Signature signature =
        SigningKey::from_seed(keys_.seed).sign(reconfiguration.statement(parts_.self.value).encode());
    end_votes_[parts_.self] = {reconfiguration.slot, reconfiguration.name(), signature};
    ending_ = reconfiguration;
  }
  parts_.message_sender.send(std::nullopt, std::make_shared<ChainMessage>(parts_.self, end_votes_.at(parts_.self)));
  count_end_votes();
}

// A vote may arrive before this replica has executed the last slot, so it keeps one vote of each member.
bool Reconfigurator::take(ReplicaId from, const EndVote& vote) {
  const Member* const member = chain_entry().configuration.member(from);
  std::optional<RejectReason> refusal;
  if (member_role_ != MemberRole::votes || transition_ || member == nullptr || from == parts_.self) {
    refusal = RejectReason::unexpected_message;
  } else if (const auto held = end_votes_.find(from); held != end_votes_.end() && held->second.next == vote.next) {
    refusal = RejectReason::duplicate;
  } else if (!verify_ed25519(member->key, end_statement(membership_.chain_entry, from, vote.slot, vote.next).encode(),
                             vote.signature)) {
    refusal = RejectReason::bad_signature;
  }
  if (refusal) {
    participant_->count_rejected(*refusal);
    return false;
  }
  const bool is_first = end_votes_.insert_or_assign(from, vote).second;
  count_end_votes();
  return is_first;
}

void Reconfigurator::count_end_votes() {
  if (!ending_ || learned_chain_.latest().name != membership_.chain_entry) return;
  const Digest name = ending_->name();
  const std::size_t needed = mutant(Mutant::begins_uncertified) ? 1 : chain_entry().configuration.quorums().quorum;
  Reconfiguration reconfiguration = *ending_;
  for (const auto& [id, vote] : end_votes_) {
    if (vote.slot == reconfiguration.slot && vote.next == name && reconfiguration.votes.size() < needed)
      reconfiguration.votes[id.value] = vote.signature;
  }
  if (reconfiguration.votes.size() == needed) BW_ASSERT(learned_chain_.add(reconfiguration));
}

std::optional<GroupReport> Reconfigurator::answer(const GroupQuery& question) {
  if (replica_ == nullptr) return std::nullopt;
  const GroupState& group = replica_->group();
  GroupReport report;
  report.latest = chain_.latest().name;
  report.votes = member_role_ == MemberRole::votes;
  report.latest_protocol_version = parts_.host.latest_protocol_version();
  report.executed = replica_->executed();
  report.pending_changes = group.pending_changes();
  if (question.with_clients) report.clients = group.clients();
  if (!question.with_next_keys || parts_.reader || member_role_ == MemberRole::leaves || transition_) return report;
  const auto keys = keys_to_offer(question);
  if (!keys) {
    report.why_not_ready = keys.error();
    return report;
  }
  report.next_keys = keys->public_keys();
  if (question.challenge) report.possession = prove_possession(parts_.self, *keys, *question.challenge);
  report_readiness(report);
  return report;
}

// Chooses the keys that this member offers for the next configuration. A new plan gets new keys, as an old spare may
// have been stolen. But if several operators must approve, all must get the same keys, to arrive at the same plan.
std::expected<SecretKeys, std::string> Reconfigurator::keys_to_offer(const GroupQuery& question) {
  const std::vector<PublicKeys> planned = replica_->group().pending_changes().planned_keys_of(parts_.self);
  if (!question.challenge || chain_.latest().configuration.protocol.operators_needed > 1) {
    const std::vector<SecretKeys> spares = planned.empty() ? std::vector<SecretKeys>{} : parts_.keys.spares();
    for (const PublicKeys& keys : planned) {
      const auto spare = std::ranges::find(spares, keys, &SecretKeys::public_keys);
      if (spare != spares.end() && chain_.entry_with_key(keys.transport_key) == nullptr) return *spare;
    }
  }
  // A newcomer connects as a learner under its spare key, so it must find the same key after a restart.
  if (!question.challenge || !is_member_) return parts_.keys.next_or_new(chain_);
  const auto known = std::ranges::find(offers_, *question.challenge, &Offer::challenge);
  if (known != offers_.end()) return known->keys;
  // A plan may be approved again, with the old signature of readiness. So keep each key that has signed one.
  const auto is_unused = [&](const Offer& offer) {
    const PublicKeys keys = offer.keys.public_keys();
    return std::ranges::count(planned, keys) == 0 && !ready_keys_.contains(keys.key);
  };
  if (std::cmp_greater_equal(std::ranges::count_if(offers_, is_unused), kMaxOffers)) {
    // A plan with the oldest offer may still arrive, so keep it. An operator that asks too often gets the newest again.
    const auto oldest = std::ranges::find_if(offers_, is_unused);
    if (wall_clock_ < oldest->made.plus(kOfferLifetimeUs)) return offers_.back().keys;
    if (const auto erased = parts_.keys.erase(oldest->keys); !erased) return std::unexpected(erased.error());
    offers_.erase(oldest);
  }
  auto keys = parts_.keys.make_spare();
  if (keys) offers_.push_back({*question.challenge, *keys, wall_clock_});
  return keys;
}

void Reconfigurator::report_readiness(GroupReport& report) {
  const PlannedChange* const plan = replica_->group().plan();
  const Member* const self = plan == nullptr ? nullptr : plan->next.member(parts_.self);
  if (self == nullptr) return;
  const std::vector<SecretKeys> spares = parts_.keys.spares();
  const auto keys = std::ranges::find(spares, self->keys(), &SecretKeys::public_keys);
  if (keys == spares.end()) {
    report.why_not_ready = "it does not have the keys that the plan names";
  } else if (plan->next.protocol_version > report.latest_protocol_version && !mutant(Mutant::ready_for_any_rules)) {
    report.why_not_ready =
        fmt::format("its program knows only protocol versions up to {}", report.latest_protocol_version);
  } else if (replica_->status().quarantined) {
    report.why_not_ready = "its state is wrong";
  } else {
    report.why_not_ready = parts_.host.refusal_to_host(*self, plan->next);
  }
  const std::optional<Fetch>& checked_state = replica_->state_at_readiness_check();
  if (!report.why_not_ready.empty() || !checked_state) return;
  if (!ready_ || ready_->plan != plan->digest() || ready_->readiness_check != checked_state->sequence) {
    const Statement statement = ready_statement(*plan, parts_.self, checked_state->sequence, checked_state->root);
    ready_ = {plan->digest(), checked_state->sequence, checked_state->root,
              SigningKey::from_seed(keys->seed).sign(statement.encode())};
    ready_keys_.insert(self->key);
  }
  report.ready = ready_;
}

}  // namespace breakwater
