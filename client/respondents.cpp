#include "client/respondents.hpp"

#include <algorithm>
#include <utility>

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

// This counts the time on the clock, not late outcomes: one very late answer may hold up a whole window of requests. An
// answer may add half to the time of the first answer. Waiting for later ones may add a quarter to the client's other
// time. So the client keeps more than half of its throughput. The limit allows for a correct replica that stalls once.
bool Respondents::completed(ReplicaId last, const Times& times) {
  const Clock::duration passed = times.outcome - std::max(times.sent, std::exchange(last_outcome_, times.outcome));
  if (!chosen_) return false;
  const Clock::duration first = times.first_answer - times.sent;
  const Clock::duration late =
      std::min(passed, std::max(times.outcome - times.first_answer - first / 2, Clock::duration()));
  lost_ = std::max(lost_ + late - (passed - late) / 4, Clock::duration());
  if (late == Clock::duration() || lost_ < 4 * first + std::chrono::milliseconds(200)) return false;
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
