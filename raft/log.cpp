#include "raft/log.hpp"

#include "core/assert.hpp"

namespace breakwater::raft {

std::optional<ViewNumber> Log::term_at(SequenceNumber n) const {
  if (n == base_) return base_term_;
  if (!holds(n)) return std::nullopt;
  return at(n).term;
}

void Log::truncate(SequenceNumber n) {
  BW_ASSERT(n > base_);
  for (; last() >= n; entries_.pop_back()) bytes_ -= bytes_of(entries_.back());
}

void Log::compact(SequenceNumber n) {
  BW_ASSERT(n >= base_ && n <= last());
  if (n == base_) return;
  base_term_ = at(n).term;
  for (; base_ < n; base_ = base_.next()) {
    bytes_ -= bytes_of(entries_.front());
    entries_.pop_front();
  }
}

}  // namespace breakwater::raft
