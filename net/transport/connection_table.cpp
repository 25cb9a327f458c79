#include "net/transport/connection_table.hpp"

#include <algorithm>

#include "core/mutant.hpp"

namespace breakwater {

// In a tie, the oldest connection goes. So idle connections from many addresses cannot keep a new peer out.
std::optional<ConnectionTable::Id> ConnectionTable::add(Id id, const std::string& holder) {
  remove(id);
  holders_.emplace(id, holder);
  auto victim = queues_.try_emplace(holder, HolderQueue{{}, ++turns_}).first;
  victim->second.ids.insert(id);
  if (victim->second.ids.size() <= per_holder_ || mutant(Mutant::connections_unbounded)) {
    if (holders_.size() <= capacity_) return std::nullopt;
    victim = std::ranges::max_element(
        queues_, {}, [](const auto& entry) { return std::pair(entry.second.ids.size(), ~*entry.second.ids.begin()); });
  }
  const Id oldest = *victim->second.ids.begin();
  remove(oldest);
  return oldest;
}

void ConnectionTable::remove(Id id) {
  const auto known = holders_.extract(id);
  if (!known) return;
  const auto held = queues_.find(known.mapped());
  held->second.ids.erase(id);
  if (held->second.ids.empty()) queues_.erase(held);
}

ConnectionTable::Id ConnectionTable::take_turn() {
  auto& next = std::ranges::min_element(queues_, {}, [](const auto& entry) { return entry.second.turn; })->second;
  next.turn = ++turns_;
  const Id newest = *next.ids.rbegin();
  remove(newest);
  return newest;
}

void HandshakeQuota::remove(Id id) {
  waiting_.remove(id);
  ready_.remove(id);
}

std::optional<HandshakeQuota::Id> HandshakeQuota::take(Clock::time_point now) {
  constexpr std::chrono::seconds kBurst{2};  // an idle port saves up its quota of handshakes for this long
  if (now < due()) return std::nullopt;
  due_ = std::max(due_, now - kBurst) + interval_;
  const Id id = ready_.take_turn();
  waiting_.remove(id);
  return id;
}

}  // namespace breakwater
