#include "node/links.hpp"

namespace breakwater {

// A link that changes holds nothing back any longer.
bool Links::set(const LinkOrder& order) {
  const std::map<ReplicaId, LinkFault> before = faults_;
  for (const auto& [peer, fault] : order.links) {
    if (fault == LinkFault{}) faults_.erase(peer);
    else faults_[peer] = fault;
  }
  if (before == faults_) return false;
  for (auto& [peer, held] : held_) {
    if (!order.links.contains(peer)) continue;
    for (auto& [due, frame] : held.frames) due = {};
  }
  return true;
}

std::set<ReplicaId> Links::peers(bool cut) const {
  std::set<ReplicaId> ids;
  for (const auto& [peer, fault] : faults_) {
    if (fault.is_cut() == cut) ids.insert(peer);
  }
  return ids;
}

void Links::hold(ReplicaId to, ByteView frame, Clock::time_point now) {
  const LinkFault fault = faults_.contains(to) ? faults_.at(to) : LinkFault{};
  if (random_.below(LinkFault::kAllLost) < fault.loss_ppm) return;
  Held& held = held_[to];
  if (!held.frames.empty() && held.bytes + frame.size() > kMostHeldBytes) return;
  const std::uint64_t us =
      1000 * std::uint64_t{fault.delay_ms} + random_.below(1000 * std::uint64_t{fault.jitter_ms} + 1);
  held.frames.emplace_back(now + std::chrono::microseconds(us), Bytes(frame.begin(), frame.end()));
  held.bytes += frame.size();
}

void Links::release(Clock::time_point now, const Send& send) {
  for (auto& [peer, held] : held_) {
    for (; !held.frames.empty() && held.frames.front().first <= now; held.frames.pop_front()) {
      held.bytes -= held.frames.front().second.size();
      if (!is_cut(peer)) send(peer, held.frames.front().second);
    }
  }
  std::erase_if(held_, [](const auto& entry) { return entry.second.frames.empty(); });
}

Links::Clock::time_point Links::due() const {
  Clock::time_point first = Clock::time_point::max();
  for (const auto& [peer, held] : held_) first = std::min(first, held.frames.front().first);
  return first;
}

}  // namespace breakwater
