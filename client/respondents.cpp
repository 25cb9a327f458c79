#include "client/respondents.hpp"

#include <algorithm>

namespace breakwater {

bool Respondents::agreed(std::optional<ReplicaId> first_choice) {
  // Another replica orders requests now, and it may be one of the chosen respondents.
  if (chosen_ && first_choice != first_choice_) {
    want_all();
    return true;
  }
  if (chosen_ || !first_choice || quorums_.weak < 2 || ++outcomes_ < trial_) return false;
  std::set<ReplicaId> chosen;
  // All clients choose the same replicas. Clients that get their answers together send again together and share a slot.
  // (When each client made its own choice, slots were a sixth smaller.)
  for (std::uint32_t i = 0; i < quorums_.n && chosen.size() + 1 < quorums_.weak; ++i) {
    const ReplicaId candidate((first_choice->value + 1 + i) % quorums_.n);
    if (candidate == *first_choice || !heard_.contains(candidate) || doubted_.contains(candidate)) continue;
    chosen.insert(candidate);
  }
  outcomes_ = 0;
  if (chosen.size() + 1 < quorums_.weak) {
    doubted_.clear();  // a doubted replica may recover before the next trial
    trial_ = std::min(2 * trial_, kLongestTrial);
    return false;
  }
  first_choice_ = first_choice;
  chosen_ = std::move(chosen);
  return true;
}

// This counts time, not late outcomes: a liar would make half of them very late, and the others almost late. It may add
// three quarters to the time of an outcome, so the client keeps more than half of its throughput. A correct replica
// sometimes stalls, and then delays a whole window of requests; the limit allows for that.
bool Respondents::completed(ReplicaId last, Duration first, Duration more) {
  if (!chosen_) return false;
  lost_ = std::max(lost_ + more - first * 3 / 4, Duration());
  if (more <= first * 3 / 4 || lost_ < 32 * first + std::chrono::milliseconds(200)) return false;
  doubt(last);
  want_all();
  return true;
}

void Respondents::want_all() {
  outcomes_ = 0;
  lost_ = {};
  heard_.clear();
  if (chosen_) trial_ = std::min(2 * trial_, kLongestTrial);
  chosen_.reset();
}

}  // namespace breakwater
