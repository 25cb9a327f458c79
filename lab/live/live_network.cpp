#include "lab/live/live_network.hpp"

namespace breakwater::scenario {

void LiveNetwork::apply(Heal) {
  partition_.reset();
  lasting_.clear();
  clogged_until_.clear();
}

void LiveNetwork::apply(const sim::FaultEvent& fault) {
  if (fault.kind == sim::FaultKind::clog) return clog(fault.host, fault.other, fault.value);
  if (fault.kind != sim::FaultKind::swizzle) return lasting_.push_back(fault);
  for (std::uint32_t peer = 0; peer < replicas_; ++peer) {
    clog(fault.host, peer, random_.below(fault.value + 1));
    clog(peer, fault.host, random_.below(fault.value + 1));
  }
}

void LiveNetwork::clog(std::uint32_t from, std::uint32_t to, std::uint64_t ms) {
  clogged_until_[{from, to}] = std::chrono::steady_clock::now() + std::chrono::milliseconds(ms);
}

bool LiveNetwork::expire() {
  const auto now = std::chrono::steady_clock::now();
  return std::erase_if(clogged_until_, [&](const auto& link) { return link.second <= now; }) > 0;
}

LinkFault LiveNetwork::fault_of(ProcessId from, ProcessId to) const {
  if (partition_ && partition_->side_of(from.replica, from.is_twin) != partition_->side_of(to.replica, to.is_twin))
    return kCut;
  // As in the simulator, only a partition can name a twin (a replica's second process), so twins get unused numbers.
  const auto host_of = [this](ProcessId process) { return process.replica.value + (process.is_twin ? replicas_ : 0); };
  const std::uint32_t a = host_of(from), b = host_of(to);
  LinkFault link;
  if (clogged_until_.contains({a, b})) link.delay_ms = LinkFault::kMaxDelayMs;  // the next change releases the frames
  for (const sim::FaultEvent& fault : lasting_) {
    if (fault.kind == sim::FaultKind::isolate && (fault.host == a || fault.host == b)) return kCut;
    if (fault.kind == sim::FaultKind::split && (fault.value >> a & 1) != (fault.value >> b & 1)) return kCut;
    // Lose all but one frame in a million, because kAllLost would cut the other direction too.
    if (fault.kind == sim::FaultKind::one_way && fault.host == a && fault.other == b)
      link.loss_ppm = LinkFault::kAllLost - 1;
    if (fault.kind == sim::FaultKind::thin_link && fault.host == b) {
      const std::uint64_t kbit = std::min<std::uint64_t>(fault.value, UINT32_MAX), senders = replicas_ - 1;
      link.kbit_per_s = static_cast<std::uint32_t>((kbit + senders - 1) / senders);
    }
  }
  return link;
}

}  // namespace breakwater::scenario
