// Puts decided slots in order, for execution. OSDI '99, section 4.2: a replica executes a request when it is
// committed-local, and all lower sequence numbers have executed.
#pragma once

#include <map>

#include "pbft/config.hpp"
#include "pbft/messages.hpp"

namespace breakwater::pbft {

// A slot is first decided, then delivered to the caller, and then reported as executed.
class Decisions {
 public:
  // All slots up to `executed` are in the state.
  Decisions(const Config& config, SequenceNumber executed)
      : config_(config), delivered_(executed), executed_(executed) {}

  // Adds a decided slot, unless it is known. The caller guarantees a valid commit certificate for the batch's digest.
  void add(Decision decision);
  // Returns the next slot, if it is decided and may execute now.
  std::optional<Decision> deliver_next();
  void note_executed(SequenceNumber n);
  // Call when the state of checkpoint `n` is installed. Delivery continues with slot n+1, even if that is a step back.
  void skip_to(SequenceNumber n);
  void end_at(SequenceNumber last) { last_ = last; }

  SequenceNumber delivered() const { return delivered_; }
  SequenceNumber executed() const { return executed_; }
  SequenceNumber last() const { return last_; }
  SequenceNumber highest() const { return waiting_.empty() ? delivered_ : waiting_.rbegin()->first; }
  bool has(SequenceNumber n) const { return n <= delivered_ || waiting_.contains(n); }
  std::size_t waiting() const { return waiting_.size(); }

 private:
  const Config& config_;
  std::map<SequenceNumber, Decision> waiting_;  // all above delivered_
  SequenceNumber delivered_;                    // at most a log window above executed_; only skip_to() lowers it
  SequenceNumber executed_;                     // at most delivered_
  SequenceNumber may_end_;           // a slot that may end the configuration; delivery waits until it has executed
  SequenceNumber last_{UINT64_MAX};  // the configuration's last slot; no later slot is delivered
};

}  // namespace breakwater::pbft
