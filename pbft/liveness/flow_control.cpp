#include "pbft/liveness/flow_control.hpp"

#include "core/mutant.hpp"
#include "pbft/limits.hpp"
#include "pbft/validation.hpp"

namespace breakwater::pbft {

// --- the primary

void Proposer::propose_batches() {
  if (!voter_.may_propose() || !clock_.has_time()) return;
  while (const std::optional<SequenceNumber> n = next_slot()) {
    const std::uint64_t open = n->value - decisions_.delivered().next().value;
    std::vector<RequestPtr> requests = requests_.take_batch(batcher_, open, clock_.timing());
    if (requests.empty()) return;
    // Propose the clock's reading even if it is below an earlier proposal. Agreed time takes the larger value when the
    // slot is applied, and a clock that was once ahead must not spoil every later proposal.
    normal_case_.propose(*n, make_batch(clock_.now(), std::move(requests)));
  }
}

// Leaves the last checkpoint interval of the log window unused, because the backups' watermarks may move later.
std::optional<SequenceNumber> Proposer::next_slot() const {
  SequenceNumber n = std::max({voter_.first_unused(), log_.low_watermark().next(), decisions_.delivered().next()});
  while (log_.find(n) != nullptr && log_.find(n)->pre_prepare) n = n.next();  // only if it did not resign at restart

  const SequenceNumber last = log_.low_watermark().plus(config_.log_window - config_.checkpoint_interval);
  return n <= std::min(last, decisions_.last()) && log_.in_window(n) ? std::optional(n) : std::nullopt;
}

// --- a backup

bool EarlyProposals::may_vote_on(SequenceNumber n) const {
  const bool is_near = n <= decisions_.delivered().plus(clock_.max_open_slots());
  return log_.in_window(n) && (is_near || mutant(Mutant::votes_far_ahead));
}

// Bounds the memory that a Byzantine primary can fill. A backup asks again for a proposal that it had no room for.
std::optional<RejectReason> EarlyProposals::refusal(const PrePrepare& m) const {
  if (m.sequence() > log_.high_watermark().plus(config_.checkpoint_interval)) return RejectReason::outside_watermarks;
  if (const auto held = held_.find(m.sequence()); held != held_.end()) {
    if (held->second->digest() == m.digest()) return RejectReason::duplicate;
    const SignedStatement& first = std::min(held->second->header, m.header);
    if (fault_detector_.is_known(EvidenceKind::conflicting_pre_prepares, first)) return RejectReason::known_evidence;
    return std::nullopt;
  }
  if (may_vote_on(m.sequence())) return std::nullopt;
  if (bytes_ahead() + m.batch->encoded.size() > kMaxBytesAhead) return RejectReason::throttled;
  return fault_of_batch(*m.batch, config_);
}

bool EarlyProposals::hold(const PrePrepare& m) {
  const auto [held, is_first] = held_.emplace(m.sequence(), std::make_shared<PrePrepare>(m));
  if (is_first) return true;
  fault_detector_.report(held->second->header, m.header);
  outbox_.reject(RejectReason::equivocation, m);
  return false;
}

std::size_t EarlyProposals::bytes_ahead() const {
  std::size_t bytes = 0;
  for (auto it = log_.slots().upper_bound(decisions_.delivered()); it != log_.slots().end(); ++it) {
    if (it->second.batch != nullptr) bytes += it->second.batch->encoded.size();
  }
  for (const auto& [n, proposal] : held_) bytes += proposal->batch->encoded.size();
  return bytes;
}

std::shared_ptr<const PrePrepare> EarlyProposals::take_due() {
  held_.erase(held_.begin(), held_.upper_bound(log_.low_watermark()));
  if (held_.empty() || !may_vote_on(held_.begin()->first)) return nullptr;
  return held_.extract(held_.begin()).mapped();
}

ResourceUsage EarlyProposals::resource_usage() const {
  const auto count = std::distance(held_.upper_bound(log_.low_watermark()), held_.end());
  return {"early proposals", static_cast<std::size_t>(count), config_.log_window + config_.checkpoint_interval};
}

}  // namespace breakwater::pbft
