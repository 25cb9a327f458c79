#include "app/node/link_faults.hpp"

namespace breakwater {

// A link that changes holds nothing back any longer.
bool Links::Line::set(LinkFault next) {
  if (std::exchange(fault, next) == next) return false;
  for (Held& one : held) one.due = {};
  return true;
}

void Links::Line::release(Clock::time_point now, const ClientSend& send) {
  while (!held.empty() && held.front().due <= now) {
    const Held one = std::move(held.front());
    held.pop_front();
    bytes -= one.frame.size();
    if (!fault.is_cut()) send(one.client, one.frame);
  }
}

bool Links::set(const LinkOrder& order) {
  bool has_changed = false;
  for (const auto& [peer, fault] : order.links) has_changed |= peers_[peer].set(fault);
  for (Line& line : clients_) has_changed |= order.clients && line.set(*order.clients);
  return has_changed;
}

std::set<ReplicaId> Links::peers(bool cut) const {
  std::set<ReplicaId> ids;
  for (const auto& [peer, line] : peers_) {
    if (line.fault != LinkFault{} && line.fault.is_cut() == cut) ids.insert(peer);
  }
  return ids;
}

void Links::hold(Line& line, const FromClient& client, ByteView frame, Clock::time_point now) {
  if (random_.below(LinkFault::kAllLost) < line.fault.loss_ppm) return;
  if (!line.held.empty() && line.bytes + frame.size() > kMaxHeldBytes) return;
  const std::uint64_t us =
      1000 * std::uint64_t{line.fault.delay_ms} + random_.below(1000 * std::uint64_t{line.fault.jitter_ms} + 1);
  line.held.push_back({now + std::chrono::microseconds(us), client, Bytes(frame.begin(), frame.end())});
  line.bytes += frame.size();
}

void Links::release(Clock::time_point now, const Send& send) {
  for (auto& [peer, line] : peers_) {
    line.release(now, [&, to = peer](const FromClient&, ByteView frame) { send(to, frame); });
  }
}

Links::Clock::time_point Links::due() const {
  Clock::time_point first = std::min(clients_[0].due(), clients_[1].due());
  for (const auto& [peer, line] : peers_) first = std::min(first, line.due());
  return first;
}

}  // namespace breakwater
