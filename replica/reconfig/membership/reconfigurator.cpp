// Decides in which configuration and role a replica belongs, and moves it there. See also reconfiguration_votes.cpp.
#include "replica/reconfig/membership/reconfigurator.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "core/mutant.hpp"
#include "replica/reconfig/membership/past_memberships.hpp"
#include "replica/repair/repairer.hpp"
#include "replica/replica.hpp"

namespace breakwater {

namespace {

std::unexpected<StoreError> fatal_error(std::string line) {
  return std::unexpected(StoreError::not_of_the_store(std::move(line)));
}
std::string name_of(const ChainEntry& chain_entry) {
  return fmt::format("configuration {}", chain_entry.configuration.number);
}

// Returns the members that left at the last reconfiguration. The caller guarantees that the chain has one.
std::vector<Member> last_leavers(const Chain& chain) {
  const Reconfiguration& reconfiguration = chain.reconfigurations().back();
  std::vector<Member> leavers;
  for (const auto& [id, member] : chain.named(reconfiguration.previous)->configuration.replicas) {
    const Member* const successor = reconfiguration.next.member(id);
    if (!member.is_vacant() && (successor == nullptr || successor->is_vacant())) leavers.push_back(member);
  }
  return leavers;
}

class LearnerFactory final : public EngineFactory {
 public:
  LearnerFactory(Learner::Parts parts, Learner*& made) : parts_(std::move(parts)), made_(made) {}
  std::expected<std::unique_ptr<Engine>, std::string> create(const Recovered& recovered) override {
    auto learner = std::make_unique<Learner>(parts_, recovered);
    made_ = learner.get();
    return learner;
  }
  std::optional<Committed> read_archived(ByteView slot) const override { return parts_.archive.read_archived(slot); }
  MessagePtr slot_message(ByteView) const override { return nullptr; }
  // As in Learner::fetched(). Under Raft, the next engine needs the checkpoint's slot.
  std::optional<std::vector<Record>> skip_to(const Recovered&, const Snapshot& later) const override {
    const ChainEntry& latest = parts_.chain.latest();
    const bool lacks_slot =
        later.sequence > latest.base && later.slot.empty() && !latest.configuration.descriptor().signs;
    if (later.sequence < latest.base || lacks_slot) return std::nullopt;
    return std::vector{membership_record({latest.name, false, parts_.membership.votes_from})};
  }

 private:
  Learner::Parts parts_;
  Learner*& made_;
};

}  // namespace

std::expected<std::unique_ptr<Reconfigurator>, StoreError> Reconfigurator::recover(Parts parts, Chain known) {
  std::unique_ptr<Reconfigurator> self(new Reconfigurator(std::move(parts), std::move(known)));
  if (auto read = self->read_store(); !read) return std::unexpected(read.error());
  // The state is not loaded yet, so start in the store's configuration. run() moves a replica without a vote on.
  Store& store = self->parts_.store;
  auto transition = self->choose(self->membership_);
  if (!transition) return std::unexpected(transition.error());
  if (transition->member_role == MemberRole::votes && !self->membership_.votes)
    transition = Transition{self->membership_, MemberRole::learns, transition->keys};
  if (transition->membership != self->membership_) {
    if (store.is_empty()) transition->membership.votes_from = SequenceNumber(0);
    std::vector<Record> records{membership_record(transition->membership)};
    if (self->membership_.votes && !store.is_empty()) records.push_back(voted_in_record(self->membership_.chain_entry));
    const auto saved = store.is_empty() ? store.claim(records) : store.commit(records);
    if (!saved) return std::unexpected(saved.error());
  }
  if (auto retired = self->retire_keys(*transition); !retired) return std::unexpected(retired.error());
  const auto replica_parts = self->make_parts(*transition);
  if (!replica_parts) return std::unexpected(replica_parts.error());
  if (auto started = self->start(*replica_parts); !started) return std::unexpected(started.error());
  if (self->membership_.votes && self->participant_->executed() < self->chain_.first_state().slot) {
    return fatal_error(fmt::format(
        "{} lacks the state from which this group was restored; run 'breakwater group restore apply'", store.where()));
  }
  if (store.is_empty()) {
    if (auto claimed = store.claim(); !claimed) return std::unexpected(claimed.error());
  }
  return self;
}

std::expected<void, StoreError> Reconfigurator::start(const ReplicaParts& parts) {
  const auto losses = losses_of(parts.store);
  if (!losses) return std::unexpected(losses.error());
  if (losses->any())
    return Repairer::begin(parts).transform([&](auto repairer) { participant_ = std::move(repairer); });
  return Replica::recover(parts).transform([&](std::unique_ptr<Replica> replica) {
    replica_ = replica.get();
    participant_ = std::move(replica);
  });
}

std::expected<void, StoreError> Reconfigurator::read_store() {
  const Store& store = parts_.store;
  const auto membership = membership_of(store);
  if (!membership) return std::unexpected(membership.error());
  const auto reconfigurations = reconfigurations_of(store);
  if (!reconfigurations) return std::unexpected(reconfigurations.error());
  if (!learned_chain_.follow(*reconfigurations) || learned_chain_.named(membership->chain_entry) == nullptr) {
    return fatal_error(
        fmt::format("{} and cluster.toml have different chains of configurations; take cluster.toml from another host",
                    store.where()));
  }
  chain_ = learned_chain_;
  saved_reconfigurations_ = reconfigurations->size();
  membership_ = *membership;
  return {};
}

// Chooses the role and keys that the replica should have. `membership` gives the configuration of its state.
std::expected<Reconfigurator::Transition, StoreError> Reconfigurator::choose(MembershipRecord membership) const {
  const ChainEntry& latest = learned_chain_.latest();
  const std::string who = fmt::format("replica {}", parts_.self.value);
  const bool has_voted = membership.votes && membership.chain_entry == latest.name;
  const Member* const member = latest.configuration.member(parts_.self);
  const auto is_members = [&](const SecretKeys& keys) {
    return member != nullptr && keys.public_keys() == member->keys();
  };
  const std::optional<SecretKeys> current = parts_.reader ? std::nullopt : parts_.keys.current();
  const ChainEntry* const of_current =
      current ? learned_chain_.entry_with_key(current->public_keys().transport_key) : nullptr;
  const std::vector<SecretKeys> spares = parts_.reader ? std::vector<SecretKeys>{} : parts_.keys.spares();
  const auto spare = std::ranges::find_if(spares, is_members);
  const bool leaves = spare == spares.end() && of_current != nullptr && of_current->name != latest.name;
  const MembershipRecord without_vote{membership.chain_entry, false, membership.votes_from};

  if (!leaves && latest.configuration.protocol_version > parts_.host.latest_protocol_version()) {
    return fatal_error(fmt::format(
        "{} runs protocol version {}, and this program knows only versions up to {}; install the newer program, "
        "and start it again",
        name_of(latest), latest.configuration.protocol_version, parts_.host.latest_protocol_version()));
  }
  if (current && is_members(*current)) {
    if (has_voted) return Transition{membership, MemberRole::votes, *current};
    return fatal_error(fmt::format("{} lacks {}'s votes of {}: a replica that lost its store must not vote again; {}",
                                   parts_.store.where(), who, name_of(latest), parts_.lost_store_advice));
  }
  if (spare != spares.end()) {
    // If the store says that it has voted, the replica crashed just before it made the spare its current key.
    if (has_voted) return Transition{membership, MemberRole::votes, *spare};
    if (membership.chain_entry != latest.name) return Transition{without_vote, MemberRole::learns, *spare};
    const SequenceNumber from = membership.votes_from == SequenceNumber(0) ? latest.base.next() : membership.votes_from;
    return Transition{{membership.chain_entry, true, from}, MemberRole::votes, *spare};
  }
  if (leaves) return Transition{without_vote, MemberRole::leaves, *current};
  if (current) {
    return fatal_error(fmt::format(
        "{} is not the key that cluster.toml names for {}; take the latest cluster.toml, or restore the right key",
        parts_.keys.where(), who));
  }
  const std::optional<SecretKeys> own = parts_.reader ? parts_.reader : parts_.keys.next(learned_chain_);
  if (own && (!has_voted || parts_.store.is_empty())) return Transition{without_vote, MemberRole::learns, *own};
  if (member == nullptr) {
    return fatal_error(
        fmt::format("{} is not a member of {}; 'breakwater group change --add' adds it", who, name_of(latest)));
  }
  return fatal_error(
      fmt::format("{}: the key is missing; restore it, or {}", parts_.keys.where(), parts_.lost_store_advice));
}

bool Reconfigurator::is_at(const Reconfiguration& end) const {
  return replica_ != nullptr && replica_->executed() == end.slot && replica_->state_digest() == end.root;
}

// If the state is exactly the one at which a configuration ended, it belongs to the next configuration.
MembershipRecord Reconfigurator::current_membership() {
  const MembershipRecord membership = learner_ != nullptr ? learner_->membership() : membership_;
  const Reconfiguration* const end = learned_chain_.end_of(*learned_chain_.named(membership.chain_entry));
  if (end == nullptr || !is_at(*end)) return membership;
  return {end->name(), false, membership.votes_from};
}

bool Reconfigurator::may_need_transition() const {
  if (learned_chain_.reconfigurations().size() > saved_reconfigurations_) return true;
  if (learner_ == nullptr || is_released_) return false;
  if (learner_->membership() != membership_) return true;
  const Reconfiguration* const end = chain_.end_of(chain_entry());
  if (end != nullptr) return is_at(*end);
  return member_role_ == MemberRole::learns && is_member_;
}

std::expected<void, StoreError> Reconfigurator::run() {
  for (;;) {
    if (auto done = participant_->run(); !done) return done;
    if (participant_->is_paused() || participant_->must_restart()) return {};
    if (transition_) {
      if (auto done = finish_transition(); !done) return done;
      continue;
    }
    vote_for_end();
    if (!may_need_transition()) return release();
    if (auto done = begin_transition(); !done) return done;
  }
}

// One transaction holds the reconfigurations, the slots that the engine had not archived yet, the membership
// record and an empty journal.
std::expected<void, StoreError> Reconfigurator::begin_transition() {
  const auto transition = choose(current_membership());
  if (!transition) return std::unexpected(transition.error());
  std::vector<Record> records{membership_record(transition->membership)};
  for (; saved_reconfigurations_ < learned_chain_.reconfigurations().size(); ++saved_reconfigurations_) {
    records.push_back(reconfiguration_record(learned_chain_.reconfigurations()[saved_reconfigurations_]));
  }
  const bool stays = membership_.votes && transition->membership == membership_;
  if (membership_.votes && !stays) records.push_back(voted_in_record(membership_.chain_entry));
  if (!stays && !mutant(Mutant::journal_reused)) {
    const auto read = parts_.store.scan_keys(Table::journal, [&](ByteView key) {
      records.push_back({Table::journal, Bytes(key.begin(), key.end()), std::nullopt});
      return true;
    });
    if (!read) return read;
  }
  participant_->close(std::move(records));
  transition_ = *transition;
  return {};
}

std::expected<void, StoreError> Reconfigurator::finish_transition() {
  const Transition transition = *std::exchange(transition_, std::nullopt);
  participant_->leave();
  learner_ = nullptr;
  if (chain_.latest().name != learned_chain_.latest().name) {
    begun_.clear();
    if (auto erased = erase_unused_offers(); !erased) return erased;
  }
  chain_ = learned_chain_;
  ending_.reset();
  end_votes_.clear();
  if (auto retired = retire_keys(transition); !retired) return retired;
  const auto replica_parts = make_parts(transition);
  if (!replica_parts) return std::unexpected(replica_parts.error());
  if (auto entered = participant_->enter(*replica_parts); !entered) return entered;
  if (wall_clock_ != AgreedTime(0)) participant_->tick(wall_clock_);  // an engine needs the time before it can lead
  return {};
}

// Erases the offered keys that the new configuration does not use. No later plan can name them.
std::expected<void, StoreError> Reconfigurator::erase_unused_offers() {
  for (const auto& [challenge, keys, made] : std::exchange(offers_, {})) {
    if (learned_chain_.entry_with_key(keys.public_keys().transport_key) != nullptr) continue;
    if (const auto erased = parts_.keys.erase(keys); !erased) return fatal_error(erased.error());
  }
  return {};
}

// Erases the signing keys of ended configurations, so that nobody can sign for one even if this host is compromised
// later. A replica that leaves keeps only the key of its connections.
std::expected<void, StoreError> Reconfigurator::retire_keys(const Transition& transition) {
  if (parts_.reader) return {};
  KeyRing& key_ring = parts_.keys;
  const auto has_ended = [&](const SecretKeys& keys) {
    const ChainEntry* const chain_entry = chain_.entry_with_key(keys.public_keys().transport_key);
    return chain_entry != nullptr && chain_entry != &chain_.latest();
  };
  const std::optional<SecretKeys> current = key_ring.current();
  KeyRing::Changed changed;
  if (transition.member_role == MemberRole::votes) {
    if (current != transition.keys) changed = key_ring.make_current(transition.keys);
  } else if (mutant(Mutant::old_keys_kept)) {
    return {};
  } else if (transition.member_role == MemberRole::leaves) {
    if (!transition.keys.seed.is_zero()) changed = key_ring.make_current({{}, transition.keys.transport});
  } else if (current && has_ended(*current)) {
    changed = key_ring.erase(*current);
  }
  for (const SecretKeys& spare : key_ring.spares()) {
    if (changed && has_ended(spare)) changed = key_ring.erase(spare);
  }
  if (!changed) return fatal_error(changed.error());
  return {};
}

std::expected<ReplicaParts, StoreError> Reconfigurator::make_parts(const Transition& transition) {
  membership_ = transition.membership;
  member_role_ = transition.member_role;
  keys_ = transition.keys;
  if (member_role_ == MemberRole::leaves) keys_.seed = {};
  learner_factory_.reset();
  is_member_ = chain_.entry_with_key(transport_public_key(keys_.transport)) == &chain_.latest();
  const std::vector<Member> leavers =
      is_member_ && &chain_entry() != &chain_.latest() ? last_leavers(chain_) : std::vector<Member>{};
  const auto engine_parts = parts_.host.make_parts({chain_, chain_entry(), member_role_, keys_, leavers});
  if (!engine_parts) return fatal_error(engine_parts.error());

  const Configuration& latest = chain_.latest().configuration;
  std::vector<ReplicaId> others;
  for (const auto& [id, member] : latest.replicas) {
    if (!member.is_vacant() && !(is_member_ && id == parts_.self) && member_role_ != MemberRole::leaves)
      others.push_back(id);
  }
  for (const Member& leaver : leavers) others.push_back(leaver.id);
  if (member_role_ != MemberRole::votes) {
    Learner::Parts learner{
        parts_.self, chain_,     membership_,    engine_parts->factory,    engine_parts->slot_checker_of(chain_entry()),
        others,      is_member_, parts_.max_lag, parts_.reader.has_value()};
    if (parts_.reader)
      learner.history_digest = [this](SequenceNumber slot) { return participant_->history_digest(slot); };
    learner_factory_ = std::make_unique<LearnerFactory>(std::move(learner), learner_);
  }
  return ReplicaParts{.self = parts_.self,
                      .store = parts_.store,
                      .machine = parts_.machine,
                      .signer = member_role_ == MemberRole::votes ? engine_parts->signer : nullptr,
                      .roster = engine_parts->roster,
                      .message_sender = parts_.message_sender,
                      .factory = learner_factory_ ? *learner_factory_ : engine_parts->factory,
                      .execution = chain_entry().configuration.execution_settings(),
                      .decorate = member_role_ == MemberRole::votes ? engine_parts->decorate : nullptr,
                      .observer = parts_.observer,
                      .archive_bytes = latest.protocol.archive_mib << 20,
                      .chain_entry = &chain_entry(),
                      .chain = &chain_,
                      .donors = std::move(others),
                      .keys_are_new = ready_keys_.contains(keys_.public_keys().key),
                      .slot_checker_of = engine_parts->slot_checker_of};
}

bool Reconfigurator::take(const ChainResponse& answer, std::optional<ReplicaId> from) {
  const Configuration& latest = chain_.latest().configuration;
  if (from && latest.member(*from) != nullptr && answer.votes_in == latest.number) begun_.insert(*from);
  if (transition_) return false;
  const std::size_t before = learned_chain_.reconfigurations().size();
  if (!learned_chain_.follow(answer.reconfigurations)) participant_->count_rejected(RejectReason::bad_certificate);
  return learned_chain_.reconfigurations().size() > before;
}

ChainResponse Reconfigurator::answer(const ChainRequest& question) const {
  ChainResponse answer = answer_from(chain_, question.known);
  if (member_role_ == MemberRole::votes && replica_ != nullptr) answer.votes_in = chain_.latest().configuration.number;
  return answer;
}

void Reconfigurator::tick(AgreedTime wall_clock) {
  ++ticks_;
  wall_clock_ = wall_clock;
  participant_->tick(wall_clock);
}

// A former member may stop once n-f members have begun the new configuration: the correct ones can serve the rest.
std::expected<void, StoreError> Reconfigurator::release() {
  if (member_role_ != MemberRole::leaves || is_released_) return {};
  const Quorums quorums = chain_.latest().configuration.quorums();
  if (begun_.size() < quorums.n - quorums.f && !mutant(Mutant::leaves_at_once)) return {};
  std::vector<SecretKeys> all = parts_.keys.spares();
  all.push_back(keys_);
  for (const SecretKeys& keys : all) {
    if (const auto erased = parts_.keys.erase(keys); !erased) return fatal_error(erased.error());
  }
  is_released_ = true;
  return {};
}

}  // namespace breakwater
