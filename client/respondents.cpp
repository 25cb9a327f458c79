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

bool Respondents::completed(ReplicaId last, bool was_late) {
  if (!chosen_) return false;
  late_ = was_late ? late_ + 1 : late_ - std::min(late_, 1u);
  if (late_ < kOftenLate) return false;
  doubt(last);
  want_all();
  return true;
}

void Respondents::want_all() {
  outcomes_ = late_ = 0;
  heard_.clear();
  if (chosen_) trial_ = std::min(2 * trial_, kLongestTrial);
  chosen_.reset();
}

}  // namespace breakwater
