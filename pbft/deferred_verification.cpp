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
std::size_t place_in_ring(RequestNumber number) { return (number.value + session_of(number).value) % kSessionWindow; }
}  // namespace

bool RequestAuthTable::add(ClientId client, KeyVersion key, const RequestAuth& request_auth) {
  ClientState& own = clients_[client];
  own.ring[place_in_ring(request_auth.number)] = {request_auth.fingerprint, request_auth.number, key};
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
  const Received& received = own->second.ring[place_in_ring(request.number)];
  return received.number == request.number &&
         (received.key == key_version_of(request.body) || mutant(Mutant::notice_of_any_key)) &&
         (received.fingerprint == request_auth_of(request).fingerprint || mutant(Mutant::notice_of_any_body));
}

void DeferredVerificationQueue::add(const PrePrepare& proposal, std::shared_ptr<const NewView> new_view) {
  if (proposal.deferred_signatures.empty() || mutant(Mutant::never_checked_later)) return;
  if (!entries_.try_emplace(place_of(proposal.header), proposal, std::move(new_view)).second) return;
  bytes_ += bytes_held(proposal);
  while (bytes_ > kMaxBytes) erase(entries_.begin());
}

const DeferredVerificationQueue::Entry* DeferredVerificationQueue::at(const SignedStatement& proposal) const {
  const auto entry = entries_.find(place_of(proposal));
  const bool is_it = entry != entries_.end() && entry->second.proposal.header.statement == proposal.statement;
  return is_it ? &entry->second : nullptr;
}

void DeferredVerificationQueue::erase(std::map<Place, Entry>::iterator entry) {
  bytes_ -= bytes_held(entry->second.proposal);
  entries_.erase(entry);
}

void DeferredVerificationQueue::forget(const SignedStatement& proposal) {
  if (contains(proposal)) erase(entries_.find(place_of(proposal)));
}

std::shared_ptr<const PrePrepare> DeferredVerificationQueue::take(std::size_t limit) {
  if (entries_.empty()) return nullptr;
  const auto newest = std::prev(entries_.end());
  taken_ = newest->second;
  std::vector<bool>& open = newest->second.proposal.deferred_signatures;
  auto part = std::make_shared<PrePrepare>(newest->second.proposal);
  part->deferred_signatures.assign(open.size(), true);
  // The digest chooses where to begin, so that no place in a batch is safe from a check.
  const std::size_t first = Reader(part->digest().view()).u32();
  for (std::size_t step = 0; step < open.size() && limit > 0; ++step) {
    const std::size_t i = (first + step) % open.size();
    if (!open[i]) continue;
    open[i] = part->deferred_signatures[i] = false;
    --limit;
  }
  if (std::ranges::find(open, true) == open.end()) erase(newest);
  return part;
}

std::optional<std::shared_ptr<const NewView>> DeferredVerificationQueue::new_view_of(
    const SignedStatement& proposal) const {
  if (taken_ && taken_->proposal.header.statement == proposal.statement) return taken_->new_view;
  const Entry* const entry = at(proposal);
  return entry == nullptr ? std::nullopt : std::optional(entry->new_view);
}

}  // namespace breakwater::pbft
