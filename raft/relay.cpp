#include "raft/relay.hpp"

#include "raft/pending_reads.hpp"

namespace breakwater::raft {

void Relay::forget_if_leader_changed() {
  if (leader_ == election_.leader()) return;
  leader_ = election_.leader();
  requests_.clear();
  reads_.clear();
}

void Relay::submit(const RequestPtr& request) {
  for (std::size_t displaced = requests_.add(request); displaced > 0; --displaced)
    outbox_.reject(RejectReason::overloaded);
  outbox_.send_now(std::make_shared<RelayedRequest>(config_.self, election_.term(), request), leader_);
}

void Relay::on_read_index(const ReadIndex& m) {
  if (log_.has_ended()) return;  // the next configuration may have changed the state
  const RequestPtr read = leader_ == m.sender() ? requests_.find(m.request) : nullptr;
  // A read does not spend its request number, so another request may have that number by now.
  if (read == nullptr || read->digest != m.digest) return outbox_.reject(RejectReason::superseded, m);

  if (reads_.size() < kMaxWaitingReads) reads_.emplace(m.index, read);
  answer_reads();
}

void Relay::on_executed(const Committed& slot, const Execution& execution) {
  requests_.executed(slot.batch, execution);
  answer_reads();
}

void Relay::answer_reads() {
  while (!reads_.empty() && reads_.begin()->first <= log_.executed()) {
    RequestPtr read = reads_.extract(reads_.begin()).mapped().lock();
    if (read != nullptr && requests_.remove(*read)) outbox_.ready().answer.push_back(std::move(read));
  }
}

// The leader may have lost or refused a relayed request. So a follower forgets it after one to two election timeouts,
// and then relays the client's next retransmission.
void Relay::tick() {
  if (clock_.now() < next_expiry_tick_) return;
  next_expiry_tick_ = clock_.now() + clock_.election_timeout();

  for (const auto& old : expiring_) {
    if (const RequestPtr request = old.lock()) requests_.remove(*request);
  }
  const std::vector<RequestPtr> waiting = requests_.undecided();
  expiring_.assign(waiting.begin(), waiting.end());
}

}  // namespace breakwater::raft
