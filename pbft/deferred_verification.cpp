#include "pbft/deferred_verification.hpp"

#include <algorithm>

#include "core/mutant.hpp"

namespace breakwater::pbft {

namespace {
std::size_t bytes_held(const PrePrepare& proposal) {
  constexpr std::size_t kPerRequest = 256;
  return 2 * proposal.batch->encoded.size() + kPerRequest * proposal.batch->requests.size();
}

// Sessions begin at similar positions. If two requests still meet in one place, the cost is one signature check.
std::size_t ring_index(RequestNumber number) { return (number.value + session_of(number).value) % kSessionWindow; }
}  // namespace

bool RequestAuthTable::add(ClientId client, KeyVersion key, const RequestAuth& request_auth) {
  ClientState& own = clients_[client];
  own.ring[ring_index(request_auth.number)] = {request_auth.fingerprint, request_auth.number, key};
  if (own.unanswered >= 2 * kSessionWindow) return false;
  ++own.unanswered;
  return true;
}

void RequestAuthTable::executed(ClientId client) {
  const auto own = clients_.find(client);
  if (own != clients_.end() && own->second.unanswered > 0) --own->second.unanswered;
}

bool RequestAuthTable::covers(const Request& request) const {
  const auto own = clients_.find(request.client);
  if (own == clients_.end()) return false;
  const Received& received = own->second.ring[ring_index(request.number)];
  return received.number == request.number &&
         (received.key == key_version_of(request.body) || mutant(Mutant::auth_for_any_key)) &&
         (received.fingerprint == request_auth_of(request).fingerprint || mutant(Mutant::auth_for_any_body));
}

void DeferredVerificationQueue::add(const PrePrepare& proposal, std::shared_ptr<const NewView> new_view) {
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

std::optional<std::shared_ptr<const NewView>> DeferredVerificationQueue::new_view_of(
    const SignedStatement& proposal) const {
  if (taken_ && taken_->proposal.header.statement == proposal.statement) return taken_->new_view;
  const auto entry = find(proposal);
  return entry == entries_.end() ? std::nullopt : std::optional((*entry)->new_view);
}

}  // namespace breakwater::pbft
