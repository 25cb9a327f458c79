#include "core/admission/ban_list.hpp"

#include <algorithm>

#include "core/mutant.hpp"

namespace breakwater {

bool BanList::is_silenced(const Principal& principal, std::uint64_t now) const {
  if (penalties_.empty() || mutant(Mutant::faults_forgiven)) return false;
  const auto penalty = penalties_.find(principal);
  return penalty != penalties_.end() && now < penalty->second.until;
}

void BanList::fault(const Principal& principal, std::uint64_t now) {
  Penalty& penalty = penalties_[principal];
  if (now < penalty.until) return;                    // this input was under way when the penalty began
  if (now - penalty.until >= kLongest) penalty = {};  // forgiven after a long time without faults
  penalty.until = now;
  if (++penalty.faults <= kBorne) return;
  penalty.length = penalty.length == 0 ? kFirst : std::min(2 * penalty.length, kLongest);
  penalty.until = now + penalty.length;
}

}  // namespace breakwater
