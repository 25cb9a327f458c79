// A replica's mode: whether it may trust its own store and state, and so whether it may sign.
#pragma once

#include <optional>
#include <string>

#include "core/engine/outbox.hpp"

namespace breakwater::pbft {

// The transitions (docs/design/pbft.md, "The states of a replica"):
//
//   from                    to              when
//   (start)                 rollback_check  always; the check ends at once if the keys cannot have voted
//   rollback_check          voting          no peer has shown a statement that the store lacks
//   rollback_check, voting  old_copy        a peer has shown one; this state is final
//   all but old_copy        quarantined     the state or a decision differs from a certified one
//   quarantined             rollback_check  a certified state is installed; a check that was over ends at once
//
// In every mode, the replica executes decided slots, and serves them to its peers.
class Mode {
 public:
  enum class State : std::uint8_t { rollback_check, voting, quarantined, old_copy };
  static bool is_transition(State from, State to);

  explicit Mode(Outbox& outbox) : outbox_(outbox) {}

  void begin_voting() { become(State::voting); }
  // Stops signing until the certified state of checkpoint `wrong_at`, or a later one, is installed. Without `wrong_at`,
  // the replica fetches a state only if it falls behind. A replica in `old_copy` stays in that state.
  void quarantine(std::string reason, std::optional<SequenceNumber> wrong_at = std::nullopt);
  void end_quarantine() { become(State::rollback_check); }
  void stop_as_old_copy(std::string reason);

  State state() const { return state_; }
  bool may_sign() const { return state_ == State::voting; }
  bool needs_repair() const { return state_ == State::quarantined || state_ == State::old_copy; }
  const std::string& reason() const { return reason_; }
  std::optional<SequenceNumber> wrong_at() const { return wrong_at_; }

 private:
  void become(State next, std::string reason = {}, std::optional<SequenceNumber> wrong_at = std::nullopt);

  Outbox& outbox_;
  State state_ = State::rollback_check;     // only become() writes it
  std::string reason_;                      // why the replica may not sign, for operators; empty unless needs_repair()
  std::optional<SequenceNumber> wrong_at_;  // the checkpoint at which the state was found wrong; only if quarantined
};

}  // namespace breakwater::pbft
