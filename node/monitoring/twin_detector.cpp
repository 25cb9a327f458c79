#include "node/monitoring/twin_detector.hpp"

#include <algorithm>
#include <utility>

namespace breakwater {

namespace {
constexpr std::size_t kProcessesPerPeer = 8;
}  // namespace

TwinDetector::TwinDetector(ReplicaId self, const Quorums& quorums, Clock::duration echo_period)
    : self_(self), quorums_(quorums), lasts_(std::chrono::seconds(3) + 2 * echo_period) {}

// A twin at another address gets no frames, so it answers nothing, and only its own clock can date its pings. A ping
// was sent as long after the previous one as that clock says, and before it arrived. So the estimate is late by at most
// the delay of the process's fastest ping, plus the allowance for a clock that runs slower than ours.
void TwinDetector::Process::note_ping(std::uint64_t sent_us, Clock::time_point now) {
  constexpr std::uint64_t kLongestStepUs = std::uint64_t{1} << 40;  // so that a liar's clock causes no overflow
  constexpr int kDriftDivisor = 100;
  if (sent_us <= last_ping_us) return;

  const std::chrono::microseconds step(std::min(sent_us - last_ping_us, kLongestStepUs));
  pinged_at = last_ping_us == 0 ? now : std::min(now, pinged_at + step + step / kDriftDivisor);
  last_ping_us = sent_us;
  ran_at = std::max(ran_at, pinged_at);
}

// An answer repeats the time at which this replica asked, and the process ran after that.
void TwinDetector::Process::note_answer(std::uint64_t asked_us, Clock::time_point now) {
  if (std::cmp_greater(asked_us, now.time_since_epoch() / std::chrono::microseconds(1))) return;
  ran_at = std::max(ran_at, Clock::time_point(std::chrono::microseconds(asked_us)));
}

void TwinDetector::heard(ReplicaId peer, const Echo& echo, Clock::time_point now) {
  if (!quorums_.has(peer) || peer == self_) return;
  auto& [processes, accuses_until] = peers_[peer];
  if (echo.sees_twins) accuses_until = now + lasts_;

  auto process = std::ranges::find(processes, echo.process, &Process::identity);
  if (process == processes.end()) {
    if (processes.size() == kProcessesPerPeer)
      processes.erase(std::ranges::min_element(processes, {}, &Process::ran_at));
    process = processes.insert(processes.end(), {.identity = echo.process, .first_heard = now});
  }
  if (echo.is_answer) process->note_answer(echo.sent, now);
  else process->note_ping(echo.sent, now);
}

bool TwinDetector::sees_twins(ReplicaId peer, Clock::time_point now) const {
  if (!peers_.contains(peer)) return false;
  const std::vector<Process>& processes = peers_.at(peer).processes;
  for (auto later = processes.begin(); later != processes.end(); ++later) {
    for (auto earlier = processes.begin(); earlier != later; ++earlier) {
      const Clock::time_point both_ran_at = std::min(earlier->ran_at, later->ran_at);
      if (both_ran_at >= later->first_heard + kMinOverlap && now < both_ran_at + lasts_) return true;
    }
  }
  return false;
}

std::set<ReplicaId> TwinDetector::twinned(Clock::time_point now) const {
  std::set<ReplicaId> ids;
  std::uint32_t accusers = 0;
  for (const auto& [id, peer] : peers_) {
    if (sees_twins(id, now)) ids.insert(id);
    if (now < peer.accuses_until && ++accusers > quorums_.f) ids.insert(self_);
  }
  return ids;
}

}  // namespace breakwater
