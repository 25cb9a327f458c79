#include "tests/fuzz/adversary/byzantine_replicas.hpp"

#include <algorithm>

#include "pbft/validation.hpp"

namespace breakwater::fuzz {

namespace {

using namespace pbft;
using Messages = std::vector<MessagePtr>;

// Makes the messages of one move. A maker returns none if the liar knows too little.
class Lie {
 public:
  Lie(World& world, const Config& config, Knowledge& known, Dice& dice, ReplicaId sender, ReplicaId victim)
      : world_(world), config_(config), known_(known), dice_(dice), sender_(sender), victim_(victim) {}

  bool blunders = false;  // the message may be invalid

  Messages pre_prepare() {
    const ViewNumber view = turn_of(sender_, view_);
    const BatchPtr proposed = dice_.percent(20) ? known_.batch(digest()) : batch();
    if (proposed == nullptr) return {};
    return {std::make_shared<PrePrepare>(sign(StatementKind::pre_prepare, view, slot_, proposed->digest), proposed)};
  }

  Messages prepare() { return {prepare_for(proposal())}; }

  Messages commit() { return {commit_for(proposal())}; }

  // The votes that a correct replica would send for the latest proposals and the latest checkpoint.
  Messages support() {
    Messages votes;
    for (std::size_t i = known_.proposals.size(); i > 0 && votes.size() < 4; --i) {
      votes.push_back(prepare_for(known_.proposals[i - 1]));
      votes.push_back(commit_for(known_.proposals[i - 1]));
    }
    if (known_.checkpoints.empty()) return votes;
    const Statement& latest = known_.checkpoints.back();
    votes.push_back(std::make_shared<Checkpoint>(sign(StatementKind::checkpoint, {}, latest.sequence, latest.digest)));
    return votes;
  }

  Messages checkpoint() {
    const SequenceNumber n(slot_.value - slot_.value % config_.checkpoint_interval);
    const Digest root = known_.checkpoints.empty() || dice_.percent(50) ? digest() : recent_checkpoint().digest;
    return {std::make_shared<Checkpoint>(sign(StatementKind::checkpoint, {}, blunders ? slot_ : n, root))};
  }

  Messages stable_checkpoint() {
    const std::optional<Certificate> votes = stable_certificate();
    if (!votes) return {};
    return {std::make_shared<StableCheckpoint>(sender_, *votes)};
  }

  Messages view_change() { return {view_change_of(sender_, later_view())}; }

  Messages view_change_header() {
    const bool is_own = known_.view_changes.empty() || dice_.percent(50);
    const ViewChangePtr whole = is_own ? view_change_of(sender_, later_view()) : dice_.recent(known_.view_changes);
    return {std::make_shared<ViewChangeHeader>(whole->header)};
  }

  Messages new_view() {
    const ViewNumber view = turn_of(sender_, view_);
    NewView::Body body{view_changes_for(view), {}};
    if (body.view_changes.size() < config_.quorums.quorum && !blunders) return {};

    const auto is_sound = [&](const ViewChangePtr& m) { return is_valid(*m, config_); };
    const NewViewPlan plan =
        std::ranges::all_of(body.view_changes, is_sound) ? plan_new_view(body.view_changes) : NewViewPlan{};
    for (Statement repeated : pre_prepares_of(plan, view, config_)) {
      if (blunders && dice_.percent(50)) repeated.digest = digest();
      body.pre_prepares.push_back(known_.show(repeated));
    }
    Bytes encoded = encode_body(body);
    const SignedStatement header = sign(StatementKind::new_view, view, plan.min_s, new_view_body_digest(encoded));
    return {std::make_shared<NewView>(header, std::move(body), std::move(encoded))};
  }

  Messages status() {
    auto s = std::make_shared<Status>(sender_);
    s->view = view_;
    s->view_changing = dice_.percent(30);
    s->fetching = dice_.percent(10);
    s->suspects_primary = dice_.percent(30);
    s->declines_lead = dice_.percent(30);
    s->clock = time();
    s->stable_checkpoint = dice_.percent(70) ? present_.stable_checkpoint : slot();
    s->decided = dice_.percent(70) ? present_.executed : slot();
    s->slots = {{slot_, static_cast<std::uint8_t>(dice_.below(8))}};
    s->wanted_batches = {digest()};
    s->number = dice_.below(4);
    s->echo = dice_.percent(80) ? UINT64_MAX : dice_.below(100);
    s->window = dice_.percent(20) ? 4096 : 0;
    return {s};
  }

  Messages decided_slot() {
    const Statement subject = proposal();
    const Certificate commits = known_.certificate(StatementKind::commit, subject, config_.quorums.quorum);
    return {std::make_shared<DecidedSlot>(sender_, commits, known_.batch(subject.digest))};
  }

  Messages batch_body() {
    const BatchPtr body = known_.batch(digest());
    return {std::make_shared<BatchBody>(sender_, body != nullptr ? body : batch())};
  }

  Messages relayed_request() { return {std::make_shared<RelayedRequest>(sender_, request())}; }

  // Any two statements of one signer, who may be correct, or two that the liar signs now.
  Messages proof() {
    const auto kind = dice_.one_of({StatementKind::pre_prepare, StatementKind::commit, StatementKind::view_change});
    SignedStatement first = sign(kind, view_, slot_, kNullDigest), second = sign(kind, view_, slot_, batch()->digest);
    Bytes body;
    if (!known_.view_changes.empty() && dice_.percent(50)) {
      const ViewChangePtr& asked = dice_.recent(known_.view_changes);
      Statement commit = proposal();
      commit.kind = StatementKind::commit;
      commit.signer = asked->header.statement.signer;
      first = known_.show(commit);
      second = asked->header;
      body = asked->encoded_body;
    }
    return {std::make_shared<Proof>(sender_, first, second, std::move(body))};
  }

  // Anybody's message, also to its own signer.
  Messages replay() {
    if (known_.signed_messages.empty()) return {};
    return {dice_.recent(known_.signed_messages)};
  }

  Messages bad_signature() {
    SignedStatement header = sign(StatementKind::commit, view_, slot_, digest());
    header.signature.bytes[0] ^= 1;
    return {std::make_shared<Commit>(header)};
  }

 private:
  // --- views and slots, relative to those of the victim

  ViewNumber turn_of(ReplicaId id, ViewNumber from) const {
    while (config_.primary_of(from) != id) from = from.next();
    return from;
  }

  ViewNumber view() {
    if (dice_.percent(80)) return present_.view;
    if (dice_.percent(30)) return ViewNumber(present_.view.value - std::min(present_.view.value, dice_.between(1, 2)));
    return later_view();
  }

  // Up to two rotations ahead, with a preference for the turns of the victim and of the liar. Seldom, it is far away.
  ViewNumber later_view() {
    const std::uint64_t rotation = config_.quorums.n;
    if (dice_.percent(2)) return dice_.one_of({present_.view.plus(1'000'000), ViewNumber(UINT64_MAX - rotation)});
    if (dice_.percent(25)) return present_.view.plus(dice_.below(2));
    if (dice_.percent(30)) return present_.view.plus(dice_.between(1, 2 * rotation));
    const ReplicaId leader = dice_.percent(70) ? victim_ : sender_;
    return turn_of(leader, present_.view.next()).plus(dice_.below(2) * rotation);
  }

  SequenceNumber slot() {
    if (dice_.percent(60)) return present_.chosen.next();
    if (dice_.percent(50)) return present_.executed.plus(dice_.below(4));
    if (dice_.percent(5)) return SequenceNumber(UINT64_MAX - dice_.below(2 * config_.log_window));
    return present_.stable_checkpoint.plus(dice_.below(2 * config_.log_window + 2));
  }

  // --- contents

  AgreedTime time() { return world_.now().plus(dice_.percent(5) ? 3'600'000'000 : 0); }

  // A client may help the liars. It then vouches for a request with a bad signature, so that a backup checks it late.
  RequestPtr request() {
    if (!known_.requests.empty() && dice_.percent(50)) return dice_.recent(known_.requests);
    Request made = *world_.new_request(ClientId(World::kClients));
    if (blunders) made.signature.bytes[0] ^= 1;
    for (const ReplicaId id : world_.correct()) {
      if (dice_.percent(50)) world_.send_request_auth(id, made);
    }
    return std::make_shared<const Request>(std::move(made));
  }

  BatchPtr batch() {
    std::vector<RequestPtr> requests{request()};
    if (dice_.percent(20)) requests.push_back(request());
    return make_batch(time(), std::move(requests));
  }

  Digest digest() {
    return known_.proposals.empty() || dice_.percent(10) ? kNullDigest : dice_.recent(known_.proposals).digest;
  }

  // One that was made, or one that its primary may never have signed.
  Statement proposal() {
    if (!known_.proposals.empty() && dice_.percent(70)) return dice_.recent(known_.proposals);
    return known_.statement(StatementKind::pre_prepare, config_.primary_of(view_), view_, slot_, digest());
  }

  const Statement& recent_checkpoint() { return dice_.recent(known_.checkpoints); }

  std::optional<Certificate> stable_certificate() {
    if (known_.checkpoints.empty()) return std::nullopt;
    Certificate votes = known_.certificate(StatementKind::checkpoint, recent_checkpoint(), config_.quorums.quorum);
    return blunders || is_stable_certificate(votes, config_) ? std::optional(votes) : std::nullopt;
  }

  // It carries any of the certificates that the liars can put together.
  ViewChange::Body view_change_body(ViewNumber view) {
    ViewChange::Body body{stable_certificate(), {}};
    const SequenceNumber low = low_watermark_of(body);
    const std::uint32_t shown_percent = dice_.one_of({0, 50, 100});
    std::map<SequenceNumber, PreparedCertificate> by_slot;
    for (const Statement& s : known_.proposals) {
      if (s.sequence <= low || s.sequence > low.plus(config_.log_window) || !dice_.percent(shown_percent)) continue;
      const PreparedCertificate prepared{known_.show(s),
                                         known_.certificate(StatementKind::prepare, s, config_.quorums.quorum - 1)};
      if (blunders || (s.view < view && is_valid(prepared, config_))) by_slot[s.sequence] = prepared;
    }
    for (auto& [n, prepared] : by_slot) body.prepared.push_back(std::move(prepared));
    return body;
  }

  static SequenceNumber low_watermark_of(const ViewChange::Body& body) {
    return body.stable_checkpoint ? body.stable_checkpoint->statement.sequence : SequenceNumber(0);
  }

  ViewChangePtr known_view_change(ReplicaId signer, ViewNumber view) const {
    const auto found = std::ranges::find_if(
        known_.view_changes, [&](const ViewChangePtr& m) { return m->sender() == signer && m->view() == view; });
    return found == known_.view_changes.end() ? nullptr : *found;
  }

  // A second view-change for one view convicts a liar, so it mostly keeps to its first.
  ViewChangePtr view_change_of(ReplicaId sender, ViewNumber view) {
    if (ViewChangePtr earlier = known_view_change(sender, view); earlier != nullptr && dice_.percent(80))
      return earlier;
    ViewChange::Body body = view_change_body(view);
    Bytes encoded = encode_body(body);
    const Statement header = known_.statement(StatementKind::view_change, sender, view, low_watermark_of(body),
                                              view_change_body_digest(encoded));
    return std::make_shared<ViewChange>(known_.show(header), std::move(body), std::move(encoded));
  }

  // Any quorum, or all that there are.
  std::vector<ViewChangePtr> view_changes_for(ViewNumber view) {
    std::vector<ViewChangePtr> all;
    for (const ReplicaId id : config_.quorums.ids()) {
      const bool lies = world_.setup().byzantine.contains(id);
      if (ViewChangePtr m = lies ? view_change_of(id, view) : known_view_change(id, view)) all.push_back(std::move(m));
    }
    while (all.size() > config_.quorums.quorum) all.erase(all.begin() + std::ptrdiff_t(dice_.below(all.size())));
    return all;
  }

  SignedStatement sign(StatementKind kind, ViewNumber view, SequenceNumber n, const Digest& digest) const {
    return known_.show(known_.statement(kind, sender_, view, n, digest));
  }

  MessagePtr prepare_for(const Statement& s) const {
    return std::make_shared<Prepare>(sign(StatementKind::prepare, s.view, s.sequence, s.digest), s.signer,
                                     known_.show(s).signature);
  }

  MessagePtr commit_for(const Statement& s) const {
    return std::make_shared<Commit>(sign(StatementKind::commit, s.view, s.sequence, s.digest));
  }

  World& world_;
  const Config& config_;
  Knowledge& known_;
  Dice& dice_;
  const ReplicaId sender_, victim_;
  const EngineStatus& present_ = world_.status(victim_);
  // All messages of the move are about these, so a second one contradicts the first.
  const ViewNumber view_ = view();
  const SequenceNumber slot_ = slot();
};

}  // namespace

struct LieKind {
  Messages (Lie::*make)();
  std::uint32_t weight = 0;
};

namespace {

constexpr LieKind kLies[] = {
    {&Lie::status, 6},
    {&Lie::pre_prepare, 6},
    {&Lie::prepare, 2},
    {&Lie::commit, 2},
    {&Lie::support, 4},
    {&Lie::checkpoint, 1},
    {&Lie::view_change, 4},
    {&Lie::view_change_header, 1},
    {&Lie::new_view, 6},
    {&Lie::decided_slot, 1},
    {&Lie::stable_checkpoint, 1},
    {&Lie::batch_body, 1},
    {&Lie::relayed_request, 1},
    {&Lie::proof, 1},
    {&Lie::replay, 2},
    {&Lie::bad_signature, 1},
};

// One replica, or it and some others.
std::vector<ReplicaId> receivers_with(ReplicaId victim, const World& world, Dice& dice) {
  const std::uint32_t percent = dice.one_of({0, 0, 50, 100});
  std::vector<ReplicaId> ids = world.correct();
  std::erase_if(ids, [&](ReplicaId id) { return id != victim && !dice.percent(percent); });
  return ids;
}

}  // namespace

ByzantineReplicas::ByzantineReplicas(World& world, const pbft::Config& config, Dice& dice)
    : world_(world),
      config_(config),
      knowledge_(world, config),
      mix_(kLies, dice),
      blunder_percent_(dice.one_of({0, 0, 3, 20})),
      eager_percent_(dice.one_of({0, 30, 80, 80})),
      careful_until_(dice.one_of({0, 1, 1, 1, 2, 2}) * config.quorums.n) {
  change_claim(dice);
}

ReplicaId ByzantineReplicas::any_sender(Dice& dice) const {
  const std::set<ReplicaId>& byzantine = world_.setup().byzantine;
  return *std::next(byzantine.begin(), std::ptrdiff_t(dice.below(byzantine.size())));
}

void ByzantineReplicas::change_claim(Dice& dice) {
  using enum StatusClaim;
  const ReplicaId sender = any_sender(dice), victim = dice.one_of(world_.correct());
  if (dice.percent(70)) claims_.clear();  // replicas disagree most when one of them is singled out
  claims_[{sender, victim}] = dice.one_of({silent, declines_lead, complains});
}

void ByzantineReplicas::send_statuses() {
  for (const ReplicaId sender : world_.setup().byzantine) {
    for (const ReplicaId id : world_.correct()) {
      const StatusClaim claim = claims_[{sender, id}];
      if (claim == StatusClaim::silent) continue;
      const EngineStatus& its = world_.status(id);
      auto status = std::make_shared<Status>(sender);
      status->view = its.view;
      status->view_changing = its.cause == WaitCause::leader;
      status->stable_checkpoint = its.stable_checkpoint;
      status->decided = its.executed;
      status->declines_lead = claim == StatusClaim::declines_lead;
      status->suspects_primary = claim == StatusClaim::complains;
      status->echo = 0;  // so it gets no retransmissions, which would only take time
      world_.deliver(sender, id, status);
    }
  }
}

// The next primary is the preferred victim, because it has most to do when the view ends.
void ByzantineReplicas::use_turn(Dice& dice) {
  const ViewNumber view = world_.status(dice.one_of(world_.correct())).view;
  const ReplicaId primary = config_.primary_of(view), successor = config_.primary_of(view.next());
  const std::set<ReplicaId>& byzantine = world_.setup().byzantine;
  if (!byzantine.contains(primary) || !dice.percent(eager_percent_)) return;
  const ReplicaId victim =
      dice.percent(60) && !byzantine.contains(successor) ? successor : dice.one_of(world_.correct());

  if (world_.status(victim).cause == WaitCause::leader) tell({&Lie::new_view}, primary, victim, dice);
  const bool resigns = dice.percent(view < careful_until_ ? 50 : 10);
  tell({resigns ? &Lie::view_change : &Lie::pre_prepare}, primary, victim, dice);
}

void ByzantineReplicas::move(Dice dice) {
  const ReplicaId sender = any_sender(dice), victim = dice.one_of(world_.correct());
  tell(kLies[mix_.draw(dice)], sender, victim, dice);
}

void ByzantineReplicas::tell(const LieKind& kind, ReplicaId sender, ReplicaId victim, Dice& dice) {
  std::vector<ReplicaId> receivers = receivers_with(victim, world_, dice);
  const int times = dice.percent(50) ? 2 : 1;

  Lie lie(world_, config_, knowledge_, dice, sender, victim);
  for (int i = 0; i < times; ++i) {
    const bool is_careful = world_.status(victim).view < careful_until_;
    lie.blunders = !is_careful && dice.percent(blunder_percent_);
    for (const MessagePtr& made : (lie.*kind.make)()) {
      const MessagePtr message = world_.setup().through_wire(*made);
      if (message == nullptr) continue;
      if (is_careful && (message->kind() == MessageKind::proof || knowledge_.offence_in(*message))) continue;
      if (kind.make != &Lie::bad_signature) knowledge_.learn(message);
      for (const ReplicaId id : receivers) world_.deliver(sender, id, message);
    }
    if (dice.percent(50)) receivers = receivers_with(dice.one_of(world_.correct()), world_, dice);
  }
}

}  // namespace breakwater::fuzz
