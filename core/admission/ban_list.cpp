#include "core/admission/ban_list.hpp"

#include <algorithm>

#include "core/mutant.hpp"

namespace breakwater {

bool BanList::is_banned(const Principal& principal, std::uint64_t now) const {
  if (bans_.empty() || mutant(Mutant::faults_forgiven)) return false;
  const auto ban = bans_.find(principal);
  return ban != bans_.end() && now < ban->second.until;
}

void BanList::fault(const Principal& principal, std::uint64_t now) {
  Ban& ban = bans_[principal];
  if (now < ban.until) return;                // this input was under way when the penalty began
  if (now - ban.until >= kLongest) ban = {};  // forgiven after a long time without faults
  ban.until = now;
  if (++ban.faults <= kToleratedFaults) return;
  ban.length = ban.length == 0 ? kFirst : std::min(2 * ban.length, kLongest);
  ban.until = now + ban.length;
}

}  // namespace breakwater
