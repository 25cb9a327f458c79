// Limits how many views a backup helps to end for slowness, because lying clients can make any primary look slow
// (docs/design/timing.md).
//
// A view is cut if complaints of slowness end it. A replica marks a view that it has entered in three cases:
//
// 1. The primary's debt reached its limit.
// 2. The view ended, for any reason, before three quarters of its tenure. One misled backup and f liars can cut a view,
//    so the other backups must count that too. A rolling restart therefore leaves marks, and may switch the rule off
//    for one rotation. A slow replica then has a whole tenure.
// 3. Some client had a request waiting for at least half of the view. Its latency was at least twice, and its rate at
//    most half, of what it had in one of the last f+1 tenures that were neither short nor in debt. Lying clients can
//    keep a liar out of debt, with work of their own or by raising the usual latency. This case catches that liar all
//    the same.
//
// A backup complains of slowness only if one more mark would leave at most f marks in the last n views, or 2f in the
// last 2n, or 3f in the last 3n. If more views look bad, they cannot all have faulty primaries, and the tenure alone
// limits a liar.
//
// In the long run, at most f of n views are cut. Take the last cut view. It ends a span of kn views with at most kf
// marks, for some k. Repeat that with the last cut before this span. All cuts then lie in such spans. Only the earliest
// span may reach back before view 0. So a new backup allows up to 3f extra cuts once, and again after a restart, which
// forgets the marks.
//
// Lying clients cost little. At most f views in n are cut, and the others last three quarters of a tenure or more. So
// views change at most twice as often as without the clients. With the default tenure, that costs a tenth of the rate
// only if one view change takes over 1.8 s.
//
// With f liars, they do no more harm than without the rule. Without it, liars can take f/n of a correct client's rate.
// Outside the spans above, no view is cut, so nothing has changed. Inside a span, each marked view of a liar means that
// one correct view fewer can be cut. If a liar's view is not marked, the client has kept half its rate. With x such
// views, a rotation has at most x cuts, and the client loses f − x/2 of n − x tenures. That share is at most f/n.
//
// This argument has three limits. It holds in the long run: with the 3f extra cuts, liars can take more for a rotation
// or two. It takes all tenures to be equally long, but a view that is cut in its last quarter counts only at the
// backups that found it slow; under load, a correct primary resigns soon after that anyway. And a liar can cause marks
// itself: if it stays within the tolerance and doubles one client's rate, its successors seem to halve it. Its
// successors' views are then marked, so the backups do not complain in the liar's next tenure. But that slow tenure
// cannot serve as a baseline, so the trick works in every second rotation at most.
#pragma once

#include <algorithm>
#include <deque>
#include <utility>

#include "core/quorum.hpp"

namespace breakwater::pbft {

// At most f of n consecutive primaries are faulty. If more views look bad, then other primaries will not help. So a
// backup *marks* each view that was slow or short. It complains of slowness only while that leaves at most f marks for
// each n views, over the last one, two or three rotations. One thread. Bounded by three rotations.
class ComplaintBudget {
 public:
  static constexpr std::uint64_t kRotations = 3;

  explicit ComplaintBudget(const Quorums& quorums) : n_(quorums.n), f_(quorums.f) {}

  // Views come in ascending order, each at most once.
  void mark(ViewNumber view) {
    marked_.push_back(view);
    while (marked_.front().plus(kRotations * n_) <= view) marked_.pop_front();
  }

  // `view` is above all marked views.
  bool allows_complaint(ViewNumber view) const {
    for (std::uint64_t rotations = 1; rotations <= kRotations; ++rotations) {
      const auto is_recent = [&](ViewNumber marked) { return marked.plus(rotations * n_) > view; };
      if (std::cmp_less(std::ranges::count_if(marked_, is_recent), rotations * f_)) return true;
    }
    return false;
  }

 private:
  std::uint64_t n_, f_;
  std::deque<ViewNumber> marked_;
};

}  // namespace breakwater::pbft
