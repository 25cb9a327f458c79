#include "pbft/state/mode.hpp"

#include "core/assert.hpp"

namespace breakwater::pbft {

bool Mode::is_transition(State from, State to) {
  switch (to) {
    case State::rollback_check: return from == State::quarantined;
    case State::voting: return from == State::rollback_check;
    case State::quarantined: return from != State::old_copy;
    case State::old_copy: return from == State::rollback_check || from == State::voting;
  }
  return false;
}

void Mode::quarantine(std::string reason, std::optional<SequenceNumber> wrong_at) {
  if (state_ != State::old_copy) become(State::quarantined, std::move(reason), wrong_at);
}

void Mode::stop_as_old_copy(std::string reason) { become(State::old_copy, std::move(reason)); }

void Mode::become(State next, std::string reason, std::optional<SequenceNumber> wrong_at) {
  BW_ASSERT(is_transition(state_, next));
  state_ = next;
  reason_ = std::move(reason);
  wrong_at_ = wrong_at;
  if (needs_repair()) outbox_.reject(RejectReason::quarantined);  // so that metrics and traces show it
}

}  // namespace breakwater::pbft
