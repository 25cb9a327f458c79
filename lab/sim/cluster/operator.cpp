#include "lab/sim/cluster/operator.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace breakwater::sim {

namespace {

constexpr std::uint64_t kPollTicks = 5;
constexpr std::uint64_t kAnswerMs = 1500;      // how long the operator waits for keys or readiness
constexpr std::uint32_t kReadinessChecks = 3;  // failed checks before unready members become absent
constexpr std::uint64_t kBusyTicks = 12;       // how long a client with a changing key sends at each tick
constexpr std::uint32_t kLastRotated = 12;     // clients with higher ids are revoked, and not rotated

// The caller guarantees a name from client_name().
std::uint32_t client_id_of(const std::string& name) {
  return static_cast<std::uint32_t>(std::stoul(name.substr(name.find('-') + 1)));
}

void submit_booking(Clients& clients, std::uint32_t client) {
  clients.submit(client, booking::Reserve{{{"V"}, std::nullopt, "A"}, std::to_string(800'000 + clients.submissions())});
}

}  // namespace

Operator::Operator(Context& context, Hosts& hosts, Clients& clients, ReserveBudget reserve_budget, Change change,
                   std::optional<Proposal> proposal)
    : context_(context),
      hosts_(hosts),
      clients_(clients),
      reserve_budget_(std::move(reserve_budget)),
      change_(std::move(change)),
      proposal_(std::move(proposal)) {
  if (proposal_) phase_ = ChangePhase::approval;
}

void Operator::go_to(ChangePhase phase) {
  phase_ = phase == change_.stops_before ? ChangePhase::over : phase;
  since_ms_ = context_.now_ms();
  call_.reset();
}

void Operator::fail(std::string why) {
  last_error_ = std::move(why);
  keys_.clear();
  needs_other_operator_ = false;
  readiness_checks_ = 0;
  go_to(--change_.attempts > 0 ? ChangePhase::keys : ChangePhase::over);
}

void Operator::act() {
  if (is_done()) return;
  const bool polls = ticks_++ % kPollTicks == 0;
  const Chain& chain = clients_.chain_of(change_.by);
  if (changes_group() && !keys_.empty() && chain.latest().name != ends_) {
    has_succeeded_ = phase_ != ChangePhase::keys && chain.after(ends_).front().next == plan().next;
    return has_succeeded_ ? go_to(ChangePhase::over) : fail("the configuration has ended");
  }
  switch (phase_) {
    case ChangePhase::keys: return polls ? collect_keys() : void();
    case ChangePhase::approval: return approve();
    case ChangePhase::readiness_check:
      if (!result_of(ReadinessCheck{}, change_.by)) return;
      readiness_check_ = clients_.submission(*call_).sequence;
      ready_.clear();
      return go_to(ChangePhase::readiness);
    case ChangePhase::readiness: return polls ? collect_readiness() : void();
    case ChangePhase::reconfigure:
      if (const auto result = result_of(reconfigure(), change_.by)) {
        if (result->reason == GroupReason::none) return go_to(ChangePhase::reconfiguration);
        fail(fmt::format("the reconfigure command is refused: {}", name_of(result->reason)));
      }
      return;
    case ChangePhase::reconfiguration:
    case ChangePhase::over: return;
  }
}

std::optional<GroupResult> Operator::result_of(const GroupCommand& command, std::uint32_t client) {
  if (!call_) call_ = clients_.submit_to_group(client, command);
  return clients_.submission(*call_).group_result;
}

// The query for a member's next keys. A newcomer keeps those that it joined with; a member makes new ones per attempt.
GroupQuery Operator::question_for_keys(const ChainEntry& chain_entry, ReplicaId id) const {
  const Member* const member = chain_entry.configuration.member(id);
  const std::optional<SecretKeys> keys = hosts_[id.value].key_ring().current();
  if (member == nullptr || !keys || keys->public_keys() != member->keys()) return {.with_next_keys = true};
  const Digest attempt = hash("simulated challenge", Writer().u32(change_.by).u64(since_ms_).bytes());
  return {.with_next_keys = true, .challenge = attempt};
}

void Operator::collect_keys() {
  const ChainEntry& chain_entry = clients_.chain_of(change_.by).latest();
  if (keys_.empty()) {
    since_ms_ = context_.now_ms();
    if (std::exchange(ends_, chain_entry.name) != chain_entry.name) unready_.clear();
    for (const auto& [id, member] : chain_entry.configuration.replicas) keys_[id];
    for (const std::uint32_t id : change_.add) keys_[ReplicaId(id)];
    for (const std::uint32_t id : change_.remove) keys_.erase(ReplicaId(id));
    if (keys_.empty()) return fail("no member is left");
  }
  bool has_all = true;
  for (auto& [id, keys] : keys_) {
    if (keys) continue;
    if (hosts_[id.value].is_free()) {
      if (!change_.replaces_lost && !change_.add.contains(id.value)) continue;
      hosts_[id.value].join(clients_.chain_of(change_.by));
    }
    if (const auto report = clients_.ask(change_.by, id.value, question_for_keys(chain_entry, id)))
      keys = report->next_keys;
    has_all = has_all && keys;
  }
  if (!has_all && context_.now_ms() - since_ms_ < kAnswerMs) return;
  const PlannedChange planned = make_plan(chain_entry);
  if (const auto fault = validation_error(planned.next)) return fail(*fault);
  if (!reserve_budget_(planned)) {
    unready_.clear();
    return fail("too many members would be faulty or absent");
  }
  proposal_ = planned;
  go_to(ChangePhase::approval);
}

PlannedChange Operator::make_plan(const ChainEntry& chain_entry) const {
  PlannedChange planned{chain_entry.name, chain_entry.configuration, {}};
  Configuration& next = planned.next;
  ++next.number;
  next.engine = change_.engine.value_or(next.engine);
  next.protocol_version = change_.protocol_version.value_or(next.protocol_version);
  ProtocolSettings& p = next.protocol;
  p.operators_needed = change_.operators_needed.value_or(p.operators_needed);
  p.checkpoint_interval = change_.checkpoint_interval.value_or(p.checkpoint_interval);
  p.log_window = std::max(change_.log_window.value_or(p.log_window), 2 * p.checkpoint_interval);
  next.replicas.clear();
  std::set<ReplicaId> present;
  for (const auto& [id, keys] : keys_) {
    next.replicas[id] = member_at(id, keys.value_or(PublicKeys{}));
    const bool is_absent = !keys || change_.absent.contains(id.value) || unready_.contains(id);
    (is_absent ? planned.absent : present).insert(id);
  }
  const auto first = present.lower_bound(ReplicaId(change_.first.value_or(next.first.value)));
  if (!present.empty()) next.first = first == present.end() ? *present.begin() : *first;
  return planned;
}

void Operator::approve() {
  if (!changes_group()) keep_client_busy();
  const std::uint32_t other = change_.by == 0 ? kSecondOperator : 0;
  const auto result = result_of(Approve{*proposal_}, needs_other_operator_ ? other : change_.by);
  if (!result) return;
  if (result->reason == GroupReason::approvals_missing && !std::exchange(needs_other_operator_, true))
    return go_to(ChangePhase::approval);
  if (result->reason != GroupReason::none)
    return fail(fmt::format("the approval is refused: {}", name_of(result->reason)));
  if (changes_group()) return go_to(ChangePhase::readiness_check);
  use_changed_client();
  has_succeeded_ = true;
  go_to(ChangePhase::over);
}

void Operator::keep_client_busy() {
  if (ticks_ > kBusyTicks) return;
  if (const auto* rotate = std::get_if<RotateClient>(&*proposal_)) submit_booking(clients_, client_id_of(rotate->name));
  if (const auto* revoke = std::get_if<RevokeClient>(&*proposal_)) submit_booking(clients_, client_id_of(revoke->name));
}

// The client uses its new key at once, though some replicas may not know it yet.
void Operator::use_changed_client() {
  const auto* const rotate = std::get_if<RotateClient>(&*proposal_);
  const auto* const add = std::get_if<AddClient>(&*proposal_);
  if (rotate == nullptr && add == nullptr) return;

  for (std::uint32_t host = 0; host < context_.options.hosts(); ++host) {
    const auto report = clients_.ask(change_.by, host, {.with_clients = true});
    if (!report) continue;
    const auto changed = client_named(report->clients, add != nullptr ? add->name : rotate->name);
    if (changed == report->clients.end() || changed->second.keys() != (add != nullptr ? add->keys : rotate->keys))
      continue;
    clients_.use_entry(changed->first, changed->second);
    return submit_booking(clients_, changed->first.value);
  }
}

void Operator::collect_readiness() {
  const Digest digest = plan().digest();
  for (const auto& [id, member] : plan().next.replicas) {
    if (plan().absent.contains(id) || ready_.contains(id)) continue;
    const auto report = clients_.ask(change_.by, id.value, {.with_next_keys = true});
    if (report && report->ready && report->ready->plan == digest && report->ready->readiness_check == readiness_check_)
      ready_[id] = *report->ready;
  }
  const Signatures agreeing = reconfigure().ready;
  if (agreeing.size() + plan().absent.size() == plan().next.replicas.size()) return go_to(ChangePhase::reconfigure);
  if (context_.now_ms() - since_ms_ < kAnswerMs) return;
  if (++readiness_checks_ < kReadinessChecks) return go_to(ChangePhase::readiness_check);
  for (const auto& [id, member] : plan().next.replicas) {
    if (!agreeing.contains(id.value)) unready_.insert(id);
  }
  fail("not all members are ready");
}

// Uses the readiness signatures for the state root that most members report.
Reconfigure Operator::reconfigure() const {
  std::map<Digest, Signatures> by_root;
  for (const auto& [id, ready] : ready_) by_root[ready.root][id.value] = ready.signature;
  Reconfigure command{plan().digest(), readiness_check_, {}, {}};
  for (const auto& [root, signatures] : by_root) {
    if (signatures.size() <= command.ready.size()) continue;
    command.root = root;
    command.ready = signatures;
  }
  return command;
}

// --- drawing changes at random

Change draw_change(const ClusterOptions& options, const Chain& history, std::uint32_t client, std::uint64_t seed) {
  Random random(seed);
  const Configuration& now = history.latest().configuration;
  std::vector<std::uint32_t> inside, outside;
  for (std::uint32_t id = 0; id < options.hosts(); ++id) {
    (now.replicas.contains(ReplicaId(id)) ? inside : outside).push_back(id);
  }
  const auto take = [&](std::vector<std::uint32_t>& from, std::size_t count, std::set<std::uint32_t>& into) {
    for (; count > 0 && !from.empty(); --count) {
      into.insert(from.begin()[random.below(from.size())]);
      std::erase_if(from, [&](std::uint32_t id) { return into.contains(id); });
    }
  };
  Change change{.by = client};
  // Change the engine only without Byzantine members, because the other engine may not tolerate them.
  const auto is_other = [&](const LabDescriptor* lab) { return lab->changes_members && lab->engine != now.engine; };
  if (options.byzantine.empty() && random.percent(35))
    change.engine = (*std::ranges::find_if(labs(), is_other))->engine;
  const std::size_t minimum = find_engine(change.engine.value_or(now.engine))->min_replicas;
  constexpr std::pair<std::size_t, std::size_t> kAddedAndRemoved[] = {{0, 0}, {1, 0}, {0, 1}, {1, 1},
                                                                      {3, 0}, {0, 3}, {2, 2}, {4, 4}};
  const auto [to_add, to_remove] = kAddedAndRemoved[random.below(std::size(kAddedAndRemoved))];
  take(outside, std::max(to_add, minimum - std::min(minimum, inside.size())), change.add);
  take(inside, std::min(to_remove, inside.size() + change.add.size() - minimum), change.remove);
  if (random.percent(15)) take(random.percent(50) ? inside : outside, 1, change.absent);
  change.replaces_lost = random.percent(80);
  if (random.percent(50)) change.first = static_cast<std::uint32_t>(random.below(options.hosts()));
  if (random.percent(40)) {
    change.checkpoint_interval = random.between(3, 12);
    change.log_window = *change.checkpoint_interval * random.between(2, 4);
  }
  if (random.percent(20)) change.operators_needed = static_cast<std::uint32_t>(random.between(1, 2));
  if (random.percent(15)) change.stops_before = static_cast<ChangePhase>(random.between(1, 5));
  return change;
}

Proposal draw_proposal(Clients& clients, std::uint64_t seed) {
  Random random(seed);
  const PublicKeys keys = clients.make_keys(seed);
  const auto writer = static_cast<std::uint32_t>(random.between(1, kDesks));
  if (random.percent(25)) return AddClient{fmt::format("added-{}", seed), ClientRole::writer, keys};
  if (writer > kLastRotated) return RevokeClient{client_name(ClientId(writer))};
  return RotateClient{client_name(ClientId(writer)), clients.key_of(writer), keys};
}

}  // namespace breakwater::sim
