// The part of the log that an engine holds in memory: the entries after a base.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "raft/entry.hpp"

namespace breakwater::raft {

// Holds the entries base+1 ... last, without gaps. Of the entry at the base, it keeps only the term. One thread.
class Log {
 public:
  Log() = default;
  Log(SequenceNumber base, ViewNumber base_term) : base_(base), base_term_(base_term) {}

  SequenceNumber base() const { return base_; }
  ViewNumber base_term() const { return base_term_; }
  SequenceNumber last() const { return base_.plus(entries_.size()); }
  ViewNumber last_term() const { return entries_.empty() ? base_term_ : entries_.back().term; }
  std::size_t size() const { return entries_.size(); }
  std::size_t bytes() const { return bytes_; }  // the size of the entries' batches

  bool holds(SequenceNumber n) const { return n > base_ && n <= last(); }
  // Returns entry `n`. The caller guarantees holds(n).
  const Entry& at(SequenceNumber n) const { return entries_[n.value - base_.value - 1]; }
  // Returns the term of the base or of a held entry. Returns nothing if the entry was compacted or has not arrived.
  std::optional<ViewNumber> term_at(SequenceNumber n) const;

  void append(Entry entry) {
    bytes_ += bytes_of(entry);
    entries_.push_back(std::move(entry));
  }
  // Forgets every entry from `n` on. The caller guarantees n > base().
  void truncate(SequenceNumber n);
  // Forgets every entry up to `n`, which becomes the base. The caller guarantees base() <= n <= last().
  void compact(SequenceNumber n);

  static std::size_t bytes_of(const Entry& entry) { return entry.batch == nullptr ? 0 : entry.batch->encoded.size(); }

 private:
  SequenceNumber base_;
  ViewNumber base_term_;
  std::deque<Entry> entries_;
  std::size_t bytes_ = 0;
};

}  // namespace breakwater::raft
