#include "raft/invariants.hpp"

namespace breakwater::raft {

namespace {

const char* broken_by_entries(const Log& log, ViewNumber current_term) {
  for (SequenceNumber n = log.base().next(); n <= log.last(); n = n.next()) {
    if (log.at(n).term > current_term) return "no entry is from a future term";
    if (n < log.last() && log.at(n).term > log.at(n.next()).term) return "terms never decrease along the log";
  }
  return nullptr;
}

}  // namespace

const char* Invariants::check(const Config& config, const State& now, const Log& log) {
  if (now.last_applied > now.commit_index) return "only committed entries are applied";
  if (now.commit_index > log.last()) return "the commit index lies within the log";
  if (now.is_leader && now.voted_for != config.self) return "a leader has voted for itself";
  if (const char* broken = check_change(now, log)) return broken;
  const bool has_new_entries = log.last() != last_ || log.last_term() != last_term_;
  before_ = now;
  last_ = log.last();
  last_term_ = log.last_term();
  committed_term_ = log.term_at(now.commit_index);
  return config.checks_all_invariants && has_new_entries ? broken_by_entries(log, now.term) : nullptr;
}

const char* Invariants::check_change(const State& now, const Log& log) const {
  if (now.term < before_.term) return "the term never decreases";
  if (now.commit_index < before_.commit_index) return "the commit index never decreases";
  if (now.last_applied < before_.last_applied) return "the last applied index never decreases";
  if (committed_term_ && log.holds(before_.commit_index) && log.term_at(before_.commit_index) != committed_term_) {
    return "a committed entry never changes";
  }
  if (now.term > before_.term) return nullptr;
  if (before_.voted_for && now.voted_for != before_.voted_for) return "a server votes once in a term";
  if (before_.is_leader && now.is_leader && log.last() < last_) return "a leader only appends";
  return nullptr;
}

}  // namespace breakwater::raft
