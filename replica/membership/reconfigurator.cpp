// Decides where a replica belongs, and moves it there. replica/membership/reconfiguration_votes.cpp has the end votes
// and the readiness.
#include "replica/membership/reconfigurator.hpp"

#include <algorithm>

#include "core/mutant.hpp"
#include "replica/membership/past_memberships.hpp"
#include "store/repair.hpp"

namespace breakwater {

namespace {

std::unexpected<StoreError> cannot_go_on(std::string line) {
  return std::unexpected(StoreError::not_of_the_store(std::move(line)));
}
std::string name_of(const ChainEntry& chain_entry) {
  return "configuration " + std::to_string(chain_entry.configuration.number);
}

// The caller guarantees a reconfiguration. After a break, the earlier members are gone.
std::vector<Member> last_leavers(const Chain& chain) {
  const Reconfiguration& reconfiguration = chain.reconfigurations().back();
  std::vector<Member> leavers;
  for (const auto& [id, member] : chain.named(reconfiguration.previous)->configuration.replicas) {
    const Member* const successor = reconfiguration.next.member(id);
    if (!reconfiguration.is_break && !member.is_vacant() && (successor == nullptr || successor->is_vacant()))
      leavers.push_back(member);
  }
  return leavers;
}

}  // namespace

std::expected<std::unique_ptr<Engine>, std::string> Reconfigurator::LearnerFactory::create(const Recovered& recovered) {
  auto learner = std::make_unique<Learner>(parts_, recovered);
  made_ = learner.get();
  return learner;
}

std::expected<std::unique_ptr<Reconfigurator>, StoreError> Reconfigurator::recover(Parts parts, Chain known) {
  std::unique_ptr<Reconfigurator> self(new Reconfigurator(std::move(parts), std::move(known)));
  if (auto read = self->read_store(); !read) return std::unexpected(read.error());
  // The state is not loaded yet, so it starts in the store's configuration. Without a vote there, run() then moves it
  // on.
  Store& store = self->parts_.store;
  auto move = self->choose(self->seat_);
  if (!move) return std::unexpected(move.error());
  if (move->duty == Duty::votes && !self->seat_.votes) move = Move{self->seat_, Duty::learns, move->keys};
  if (move->seat != self->seat_) {
    if (store.was_empty()) move->seat.votes_from = SequenceNumber(0);
    std::vector<Record> records{seat_record(move->seat)};
    if (self->seat_.votes && !store.was_empty()) records.push_back(voted_in_record(self->seat_.chain_entry));
    const auto saved = store.was_empty() ? store.claim(records) : store.commit(records);
    if (!saved) return std::unexpected(saved.error());
  }
  if (auto retired = self->retire_keys(*move); !retired) return std::unexpected(retired.error());
  const auto equipped = self->equip(*move);
  if (!equipped) return std::unexpected(equipped.error());
  auto replica = Replica::recover(*equipped);
  if (!replica) return std::unexpected(replica.error());
  self->replica_ = std::move(*replica);
  const Reconfiguration* const end = self->chain_.end_of(self->chain_entry());
  if (end != nullptr && end->is_break && self->replica_->executed() > end->slot) {
    return cannot_go_on(store.where() + " holds slots after checkpoint " + std::to_string(end->slot.value) +
                        ", from which the group was restored; put it aside, and import that checkpoint");
  }
  return self;
}

std::expected<void, StoreError> Reconfigurator::read_store() {
  const Store& store = parts_.store;
  const auto seat = seat_of(store);
  if (!seat) return std::unexpected(seat.error());
  const auto reconfigurations = reconfigurations_of(store);
  if (!reconfigurations) return std::unexpected(reconfigurations.error());
  if (!heard_.follow(*reconfigurations, Chain::Breaks::trusted) || heard_.named(seat->chain_entry) == nullptr) {
    return cannot_go_on(store.where() + " and cluster.toml have different chains of configurations: a restore has " +
                        "given one of them up; take the latest cluster.toml, or put this store aside");
  }
  chain_ = heard_;
  saved_reconfigurations_ = reconfigurations->size();
  seat_ = *seat;
  return {};
}

// `seat` says in which configuration the state lies.
std::expected<Reconfigurator::Move, StoreError> Reconfigurator::choose(MembershipRecord seat) const {
  const ChainEntry& latest = heard_.latest();
  const std::string who = "replica " + std::to_string(parts_.self.value);
  const bool has_voted = seat.votes && seat.chain_entry == latest.name;
  const Member* const member = latest.configuration.member(parts_.self);
  const auto is_members = [&](const SecretKeys& keys) {
    return member != nullptr && keys.public_keys() == member->keys();
  };
  const std::optional<SecretKeys> current = parts_.reader ? std::nullopt : parts_.keys.current();
  const ChainEntry* const of_current = current ? heard_.chain_entry_with(current->public_keys().curve_key) : nullptr;
  const std::vector<SecretKeys> spares = parts_.reader ? std::vector<SecretKeys>{} : parts_.keys.spares();
  const auto spare = std::ranges::find_if(spares, is_members);
  const bool leaves = spare == spares.end() && of_current != nullptr && of_current->name != latest.name;
  const MembershipRecord without_vote{seat.chain_entry, false, seat.votes_from};

  if (!leaves && latest.configuration.rules > parts_.host.latest_rules()) {
    return cannot_go_on(name_of(latest) + " runs rules " + std::to_string(latest.configuration.rules) +
                        ", and this program knows only rules up to " + std::to_string(parts_.host.latest_rules()) +
                        "; install the newer program, and start " + who + " again");
  }
  if (current && is_members(*current)) {
    if (has_voted) return Move{seat, Duty::votes, *current};
    return cannot_go_on(parts_.store.where() + " lacks what " + who + " did in " + name_of(latest) +
                        ": a replica that lost its store must not vote again; " + parts_.fix_of_a_lost_store);
  }
  if (spare != spares.end()) {
    if (has_voted) return Move{seat, Duty::votes, *spare};  // it died just before it made the spare its current key
    if (seat.chain_entry != latest.name) return Move{without_vote, Duty::learns, *spare};
    const SequenceNumber from = seat.votes_from == SequenceNumber(0) ? latest.base.next() : seat.votes_from;
    return Move{{seat.chain_entry, true, from}, Duty::votes, *spare};
  }
  if (leaves) return Move{without_vote, Duty::leaves, *current};
  if (current) {
    return cannot_go_on(parts_.keys.where() + " is not the key that cluster.toml names for " + who +
                        "; take the latest cluster.toml, or restore the right key");
  }
  const std::optional<SecretKeys> own = parts_.reader ? parts_.reader : parts_.keys.next(heard_);
  if (own && (!has_voted || parts_.store.was_empty())) return Move{without_vote, Duty::learns, *own};
  if (member == nullptr) {
    return cannot_go_on(who + " is not a member of " + name_of(latest) + "; 'breakwater group change --add' makes one");
  }
  return cannot_go_on(parts_.keys.where() + ": the key is missing; restore it, or " + parts_.fix_of_a_lost_store);
}

// A state that is exactly the one at a reconfiguration lies in the configuration after that reconfiguration.
MembershipRecord Reconfigurator::seat_now() {
  const MembershipRecord seat = learner_ != nullptr ? learner_->seat() : seat_;
  const Reconfiguration* const end = heard_.end_of(*heard_.named(seat.chain_entry));
  if (end == nullptr || replica_->executed() != end->slot || replica_->state_digest() != end->root) return seat;
  return {end->name(), false, seat.votes_from};
}

bool Reconfigurator::may_have_to_move() const {
  if (heard_.reconfigurations().size() > saved_reconfigurations_) return true;
  if (learner_ == nullptr || is_released_) return false;
  if (learner_->seat() != seat_) return true;
  const Reconfiguration* const end = chain_.end_of(chain_entry());
  if (end != nullptr) return replica_->executed() == end->slot && replica_->state_digest() == end->root;
  return duty_ == Duty::learns && is_member_;
}

std::expected<void, StoreError> Reconfigurator::run() {
  for (;;) {
    if (auto done = replica_->run(); !done) return done;
    if (replica_->is_paused()) return {};
    if (move_) {
      if (auto done = finish_move(); !done) return done;
      continue;
    }
    vote_for_end();
    if (!may_have_to_move()) return release();
    if (auto done = begin_move(); !done) return done;
  }
}

// One transaction holds the reconfigurations, the slots that the engine had not archived yet, the seat and an empty
// journal.
std::expected<void, StoreError> Reconfigurator::begin_move() {
  const auto move = choose(seat_now());
  if (!move) return std::unexpected(move.error());
  std::vector<Record> records{seat_record(move->seat)};
  for (; saved_reconfigurations_ < heard_.reconfigurations().size(); ++saved_reconfigurations_) {
    records.push_back(reconfiguration_record(heard_.reconfigurations()[saved_reconfigurations_]));
  }
  const bool stays = seat_.votes && move->seat == seat_;
  if (seat_.votes && !stays) records.push_back(voted_in_record(seat_.chain_entry));
  if (!stays && !mutant(Mutant::journal_crosses)) {
    const auto read = parts_.store.scan_keys(Table::journal, [&](ByteView key) {
      records.push_back({Table::journal, Bytes(key.begin(), key.end()), std::nullopt});
      return true;
    });
    if (!read) return read;
  }
  replica_->close(std::move(records));
  move_ = *move;
  return {};
}

std::expected<void, StoreError> Reconfigurator::finish_move() {
  const Move move = *std::exchange(move_, std::nullopt);
  replica_->leave();
  learner_ = nullptr;
  if (chain_.latest().name != heard_.latest().name) {
    begun_.clear();
    if (auto erased = erase_unused_offers(); !erased) return erased;
  }
  chain_ = heard_;
  ending_.reset();
  end_votes_.clear();
  if (auto retired = retire_keys(move); !retired) return retired;
  const auto equipped = equip(move);
  if (!equipped) return std::unexpected(equipped.error());
  if (auto entered = replica_->enter(*equipped); !entered) return entered;
  if (wall_clock_ != AgreedTime(0)) replica_->tick(wall_clock_);  // an engine needs the time before it can lead
  return {};
}

// Their plans can no longer be made. An operator reaches a member only under the keys of the plan's configuration.
std::expected<void, StoreError> Reconfigurator::erase_unused_offers() {
  for (const auto& [challenge, keys, made] : std::exchange(offers_, {})) {
    if (heard_.chain_entry_with(keys.public_keys().curve_key) != nullptr) continue;
    if (const auto erased = parts_.keys.erase(keys); !erased) return cannot_go_on(erased.error());
  }
  return {};
}

// Nobody may sign for a configuration that has ended, whoever gets hold of this host later. A replica that leaves needs
// only the key of its connections.
std::expected<void, StoreError> Reconfigurator::retire_keys(const Move& move) {
  if (parts_.reader) return {};
  KeyRing& ring = parts_.keys;
  const auto has_ended = [&](const SecretKeys& keys) {
    const ChainEntry* const chain_entry = chain_.chain_entry_with(keys.public_keys().curve_key);
    return chain_entry != nullptr && chain_entry != &chain_.latest();
  };
  const std::optional<SecretKeys> current = ring.current();
  KeyRing::Changed changed;
  if (move.duty == Duty::votes) {
    if (current != move.keys) changed = ring.make_current(move.keys);
  } else if (mutant(Mutant::old_keys_kept)) {
    return {};
  } else if (move.duty == Duty::leaves) {
    if (!move.keys.seed.is_zero()) changed = ring.make_current({{}, move.keys.curve});
  } else if (current && has_ended(*current)) {
    changed = ring.erase(*current);
  }
  for (const SecretKeys& spare : ring.spares()) {
    if (changed && has_ended(spare)) changed = ring.erase(spare);
  }
  if (!changed) return cannot_go_on(changed.error());
  return {};
}

std::expected<ReplicaParts, StoreError> Reconfigurator::equip(const Move& move) {
  seat_ = move.seat;
  duty_ = move.duty;
  keys_ = move.keys;
  if (duty_ == Duty::leaves) keys_.seed = {};
  learner_factory_.reset();
  is_member_ = chain_.chain_entry_with(curve_public_key(keys_.curve)) == &chain_.latest();
  const std::vector<Member> leavers =
      is_member_ && &chain_entry() != &chain_.latest() ? last_leavers(chain_) : std::vector<Member>{};
  const auto equipment = parts_.host.equip({chain_, chain_entry(), duty_, keys_, leavers});
  if (!equipment) return cannot_go_on(equipment.error());

  const Configuration& latest = chain_.latest().configuration;
  std::vector<ReplicaId> others;
  for (const auto& [id, member] : latest.replicas) {
    if (!member.is_vacant() && !(is_member_ && id == parts_.self) && duty_ != Duty::leaves) others.push_back(id);
  }
  for (const Member& leaver : leavers) others.push_back(leaver.id);
  if (duty_ != Duty::votes) {
    learner_factory_ = std::make_unique<LearnerFactory>(
        Learner::Parts{parts_.self, chain_, seat_, equipment->factory, equipment->proves, others, is_member_,
                       parts_.far_behind, parts_.reader.has_value()},
        learner_);
  }
  const ProtocolSettings& protocol = chain_entry().configuration.protocol;
  return ReplicaParts{.self = parts_.self,
                      .store = parts_.store,
                      .machine = parts_.machine,
                      .signer = duty_ == Duty::votes ? equipment->signer : nullptr,
                      .roster = equipment->roster,
                      .message_sender = parts_.message_sender,
                      .factory = learner_factory_ ? *learner_factory_ : equipment->factory,
                      .rules = {protocol.checkpoint_interval, protocol.service},
                      .decorate = duty_ == Duty::votes ? equipment->decorate : nullptr,
                      .on_replay = parts_.on_replay,
                      .archive_bytes = latest.protocol.archive_mib << 20,
                      .service_per_tick = latest.kind().needs_a_leader ? kServicePerTickOfLeader : kServicePerTick,
                      .chain_entry = &chain_entry(),
                      .donors = std::move(others),
                      .keys_are_new = ready_keys_.contains(keys_.public_keys().key)};
}

bool Reconfigurator::take(const ChainAnswer& answer, std::optional<ReplicaId> from) {
  const Configuration& latest = chain_.latest().configuration;
  if (from && latest.member(*from) != nullptr && answer.votes_in == latest.number) begun_.insert(*from);
  if (move_) return false;
  const std::size_t before = heard_.reconfigurations().size();
  if (!heard_.follow(answer.reconfigurations)) replica_->count_rejected(RejectReason::bad_certificate);
  return heard_.reconfigurations().size() > before;
}

ChainAnswer Reconfigurator::answer(const ChainQuestion& question) const {
  ChainAnswer answer = answer_from(chain_, question.known);
  if (duty_ == Duty::votes) answer.votes_in = chain_.latest().configuration.number;
  return answer;
}

void Reconfigurator::tick(AgreedTime wall_clock) {
  ++ticks_;
  wall_clock_ = wall_clock;
  replica_->tick(wall_clock);
}

// Of n-f members that say that they have begun, enough are correct to serve all others.
std::expected<void, StoreError> Reconfigurator::release() {
  if (duty_ != Duty::leaves || is_released_) return {};
  const Quorums quorums = chain_.latest().configuration.quorums();
  if (begun_.size() < quorums.n - quorums.f && !mutant(Mutant::leaves_at_once)) return {};
  std::vector<SecretKeys> all = parts_.keys.spares();
  all.push_back(keys_);
  for (const SecretKeys& keys : all) {
    if (const auto erased = parts_.keys.erase(keys); !erased) return cannot_go_on(erased.error());
  }
  is_released_ = true;
  return {};
}

}  // namespace breakwater
