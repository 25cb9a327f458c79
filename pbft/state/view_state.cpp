#include "pbft/state/view_state.hpp"

#include <algorithm>

#include "core/mutant.hpp"
#include "pbft/validation.hpp"

namespace breakwater::pbft {

void ViewState::leave_for(ViewNumber view) {
  BW_ASSERT(view > number_);
  number_ = view;
  phase_ = Phase::view_change;
  primary_ = config_.primary_of(number_);
  new_view_ = nullptr;
}

void ViewState::enter(NewViewPtr new_view) {
  BW_ASSERT(has_yet_to_enter(new_view->view()));
  number_ = new_view->view();
  phase_ = Phase::normal;
  primary_ = config_.primary_of(number_);
  new_view_ = std::move(new_view);
}

std::optional<RejectReason> ViewState::refusal(ViewNumber view) const {
  if (view < number_) return RejectReason::stale_view;
  if (view > number_) return RejectReason::future_view;
  if (is_changing()) return RejectReason::view_changing;
  return std::nullopt;
}

const SignedStatement* ViewState::repeated_at(SequenceNumber n) const {
  if (new_view_ == nullptr) return nullptr;
  const std::vector<SignedStatement>& set = new_view_->body.pre_prepares;
  if (set.empty() || n > set.back().statement.sequence) return nullptr;
  const auto found = std::ranges::find(set, n, [](const SignedStatement& s) { return s.statement.sequence; });
  return found == set.end() ? nullptr : &*found;
}

bool ViewState::is_in_o_set(const Statement& proposal) const {
  const SignedStatement* const repeated = repeated_at(proposal.sequence);
  return repeated != nullptr && repeated->statement == proposal;
}

bool ViewState::is_above_max_s(const Statement& proposal) const {
  return new_view_ == nullptr || is_free_to_propose(*new_view_, proposal) || mutant(Mutant::fresh_in_new_view);
}

}  // namespace breakwater::pbft
