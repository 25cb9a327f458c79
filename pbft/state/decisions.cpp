#include "pbft/state/decisions.hpp"

#include "core/mutant.hpp"

namespace breakwater::pbft {

namespace {
bool follows_in_order(SequenceNumber n, SequenceNumber last) {
  return n == last.next() || mutant(Mutant::out_of_order);
}
}  // namespace

void Decisions::add(Decision decision) {
  const SequenceNumber n = decision.commits.statement.sequence;
  if (n > delivered_) waiting_.emplace(n, std::move(decision));
}

std::optional<Decision> Decisions::deliver_next() {
  if (waiting_.empty()) return std::nullopt;
  const SequenceNumber n = waiting_.begin()->first;
  if (!follows_in_order(n, delivered_) || n > executed_.plus(config_.log_window)) return std::nullopt;
  if (executed_ < may_end_ || n > last_) return std::nullopt;

  Decision decision = std::move(waiting_.extract(waiting_.begin()).mapped());
  delivered_ = n;
  if (may_end_configuration(decision.batch)) may_end_ = n;
  return decision;
}

void Decisions::note_executed(SequenceNumber n) {
  BW_ASSERT(follows_in_order(n, executed_) && n <= delivered_);
  executed_ = n;
}

void Decisions::skip_to(SequenceNumber n) {
  delivered_ = executed_ = may_end_ = n;
  waiting_.erase(waiting_.begin(), waiting_.upper_bound(n));
}

}  // namespace breakwater::pbft
