#include "pbft/evidence/deferred_verification.hpp"

#include <algorithm>

#include "core/mutant.hpp"
#include "pbft/limits.hpp"

namespace breakwater::pbft {

namespace {
std::size_t bytes_held(const PrePrepare& proposal) {
  constexpr std::size_t kPerRequest = 256;
  return 2 * proposal.batch->encoded.size() + kPerRequest * proposal.batch->requests.size();
}

// Sessions start at similar numbers, so offset each by its id. A collision in the ring only costs one signature check.
std::size_t ring_index(RequestNumber number) { return (number.value + session_of(number).value) % kSessionWindow; }
}  // namespace

void RequestAuthTable::add(ClientId client, KeyVersion key, const RequestAuth& request_auth) {
  std::vector<Received>& ring = rings_.try_emplace(client, kSessionWindow).first->second;
  ring[ring_index(request_auth.number)] = {request_auth.fingerprint, request_auth.number, key};
}

bool RequestAuthTable::covers(const Request& request) const {
  const auto ring = rings_.find(request.client);
  if (ring == rings_.end()) return false;
  const Received& received = ring->second[ring_index(request.number)];
  return received.number == request.number &&
         (received.key == key_version_of(request.body) || mutant(Mutant::auth_for_any_key)) &&
         (received.fingerprint == request_auth_of(request).fingerprint || mutant(Mutant::auth_for_any_body));
}

void DeferredVerificationQueue::add(const PrePrepare& proposal, NewViewPtr new_view) {
  if (proposal.deferred_signatures.empty() || mutant(Mutant::never_checked_later)) return;
  if (contains(proposal.header)) return;
  entries_.insert(position_of(proposal.header), std::make_unique<Entry>(Entry{proposal, std::move(new_view)}));
  bytes_ += bytes_held(proposal);
  while (bytes_ > kMaxBytes) erase(entries_.begin());
}

auto DeferredVerificationQueue::position_of(const SignedStatement& proposal) const -> Entries::const_iterator {
  return std::ranges::lower_bound(
      entries_, std::pair(proposal.statement.view, proposal.statement.sequence), {},
      [](const auto& entry) { return std::pair(entry->proposal.view(), entry->proposal.sequence()); });
}

auto DeferredVerificationQueue::find(const SignedStatement& proposal) const -> Entries::const_iterator {
  const auto entry = position_of(proposal);
  return entry != entries_.end() && (*entry)->proposal.header.statement == proposal.statement ? entry : entries_.end();
}

void DeferredVerificationQueue::erase(const Entries::const_iterator& entry) {
  bytes_ -= bytes_held((*entry)->proposal);
  entries_.erase(entry);
}

void DeferredVerificationQueue::forget(const SignedStatement& proposal) {
  if (const auto entry = find(proposal); entry != entries_.end()) erase(entry);
}

std::shared_ptr<const PrePrepare> DeferredVerificationQueue::take(std::size_t limit) {
  if (entries_.empty()) return nullptr;
  if (mutant(Mutant::check_predictable)) random_ = Random(0);
  const auto chosen = entries_.cbegin() + static_cast<std::ptrdiff_t>(random_.below(entries_.size()));
  taken_ = **chosen;
  std::vector<bool>& deferred = (*chosen)->proposal.deferred_signatures;
  auto part = std::make_shared<PrePrepare>((*chosen)->proposal);
  part->deferred_signatures.assign(deferred.size(), true);
  std::vector<std::size_t> open;
  for (std::size_t i = 0; i < deferred.size(); ++i) {
    if (deferred[i]) open.push_back(i);
  }
  for (; limit > 0 && !open.empty(); --limit, open.pop_back()) {
    std::swap(open[random_.below(open.size())], open.back());
    deferred[open.back()] = part->deferred_signatures[open.back()] = false;
  }
  if (open.empty()) erase(chosen);
  return part;
}

std::optional<NewViewPtr> DeferredVerificationQueue::new_view_of(const SignedStatement& proposal) const {
  if (taken_ && taken_->proposal.header.statement == proposal.statement) return taken_->new_view;
  const auto entry = find(proposal);
  return entry == entries_.end() ? std::nullopt : std::optional((*entry)->new_view);
}

MessagePtr DeferredVerification::defer(const PrePrepare& m) const {
  if (m.batch == nullptr) return nullptr;
  std::vector<bool> can_wait;
  for (const RequestPtr& request : m.batch->requests) can_wait.push_back(request_auths_.covers(*request));
  if (std::ranges::count(can_wait, true) == 0) return nullptr;

  auto lighter = std::make_shared<PrePrepare>(m.header, m.batch);
  lighter->deferred_signatures = std::move(can_wait);
  return lighter;
}

void DeferredVerification::note_received(const PrePrepare& m) {
  last_proposal_at_ = clock_.ticks();
  unchecked_.erase(unchecked_.begin(), unchecked_.upper_bound(log_.low_watermark()));
  if (!m.deferred_signatures.empty()) unchecked_[m.sequence()] = m.header.statement;
}

void DeferredVerification::note_accepted(const PrePrepare& m) {
  note_received(m);
  queue_.add(m, view_.new_view());
}

void DeferredVerification::restore() {
  for (const auto& [n, slot] : log_.slots()) {
    if (slot.own_prepare != nullptr && !view_.is_in_o_set(slot.pre_prepare->statement))
      unchecked_[n] = slot.pre_prepare->statement;
  }
}

// A busy replica checks one request every f ticks, so the correct backups together check at least two in each tick. An
// idle replica checks up to a whole batch in each tick.
void DeferredVerification::tick() {
  const bool is_idle = clock_.ticks() - last_proposal_at_ >= kIdleTicks + 3 * clock_.round_trip_ticks();
  if (!is_idle && clock_.ticks() % std::max<std::uint64_t>(1, config_.quorums.f) != 0) return;
  outbox_.ready().verify = queue_.take(is_idle ? config_.max_batch_requests : 1);
}

bool DeferredVerification::is_recheck(const PrePrepare& m) const {
  return m.batch != nullptr && m.deferred_signatures.empty() &&
         (queue_.contains(m.header) || is_unchecked(m.header.statement));
}

void DeferredVerification::note_checked(const PrePrepare& m) {
  last_recheck_ = m.header.statement;
  forget(m.header);
}

void DeferredVerification::forget(const SignedStatement& proposal) {
  queue_.forget(proposal);
  if (is_unchecked(proposal.statement)) unchecked_.erase(proposal.statement.sequence);
}

bool DeferredVerification::is_unchecked(const Statement& proposal) const {
  const auto found = unchecked_.find(proposal.sequence);
  return found != unchecked_.end() && found->second == proposal;
}

NewViewPtr DeferredVerification::new_view_of(const SignedStatement& proposal) const {
  return queue_.new_view_of(proposal).value_or(view_.new_view());
}

std::vector<ResourceUsage> DeferredVerification::resource_usage() const {
  return {{"unchecked proposals", unchecked_.size(), config_.log_window + config_.checkpoint_interval},
          {"bytes of unchecked proposals", queue_.bytes(), DeferredVerificationQueue::kMaxBytes}};
}

}  // namespace breakwater::pbft
