// The view that a replica is in, or is changing to.
#pragma once

#include "core/reject_reason.hpp"
#include "pbft/config.hpp"
#include "pbft/messages.hpp"

namespace breakwater::pbft {

// The transitions, with w > v:
//
//   from                       to              when
//   (start)                    normal(0)       or whatever the journal says
//   normal(v), view_change(v)  view_change(w)  leave_for(w): it asks for view w
//   normal(v), view_change(v)  normal(w)       enter(): it has a valid new-view for w
//   view_change(v)             normal(v)       enter(): the same for the view that it asked for
//
// Only the Voter changes it, and writes each change to the journal.
class ViewState {
 public:
  enum class Phase : std::uint8_t { normal, view_change };

  explicit ViewState(const Config& config) : config_(config), primary_(config.primary_of(number_)) {}

  void leave_for(ViewNumber view);
  void enter(NewViewPtr new_view);

  ViewNumber number() const { return number_; }
  bool is_changing() const { return phase_ == Phase::view_change; }
  // Whether `view` is a later one, or the one that the replica is changing to.
  bool has_yet_to_enter(ViewNumber view) const { return view > number_ || (view == number_ && is_changing()); }
  ReplicaId primary() const { return primary_; }
  bool is_primary() const { return primary_ == config_.self; }
  const NewViewPtr& new_view() const { return new_view_; }

  // Returns why messages of `view` are refused now, or nothing if the replica is in that view and has entered it.
  std::optional<RejectReason> refusal(ViewNumber view) const;
  // Returns the pre-prepare for slot `n` in the O set (the proposals that this view's new-view repeats), or null.
  const SignedStatement* repeated_at(SequenceNumber n) const;
  bool is_in_o_set(const Statement& proposal) const;
  // Whether the proposal's slot lies above the new-view's O set, so that the primary may choose its batch.
  bool is_above_max_s(const Statement& proposal) const;

 private:
  const Config& config_;
  ViewNumber number_;  // it only grows
  Phase phase_ = Phase::normal;
  ReplicaId primary_;    // the primary of view number_
  NewViewPtr new_view_;  // valid, and for number_; null exactly in view 0 and during a view change
};

}  // namespace breakwater::pbft
