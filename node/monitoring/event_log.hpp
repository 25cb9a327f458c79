// Decides which events a replica writes to its log.
#pragma once

#include <spdlog/logger.h>

#include <chrono>
#include <optional>

#include "replica/participant.hpp"

namespace breakwater {

// Logs changes of role and view, new evidence, and rejections summed up by reason. One thread; `log` must outlive it.
class EventLog {
 public:
  using Clock = std::chrono::steady_clock;
  // Rejections are logged as one line of counts per interval, because a hostile sender controls their rate.
  static constexpr std::chrono::seconds kSummaryInterval{10};

  explicit EventLog(spdlog::logger& log) : log_(log) {}

  // Call this regularly, for example once a tick.
  void observe(const EngineStatus& status, const ReplicaCounters& counters, Clock::time_point now);
  void evidence(const EvidenceFound& found);
  // Logs each peer that has fallen silent, or is heard again.
  void observe_silence(const std::set<ReplicaId>& silent_peers);
  // Logs each member that TwinDetector::twinned() has begun or ceased to name.
  void observe_twins(const std::set<ReplicaId>& twinned);
  // Logs changes in what the replica waits for on its host; "" means nothing.
  void observe_host(const std::string& waiting_for);
  // Logs each request at level `debug`. Its client and number identify the request on all replicas.
  void executed(SequenceNumber slot, const std::vector<Application::Answer>& answers, const Clients& clients);

 private:
  void report_catching_up(const EngineStatus& status, Clock::time_point now);
  void summarise(const ReplicaCounters& counters);

  spdlog::logger& log_;
  std::optional<EngineStatus> last_;
  std::set<ReplicaId> silent_peers_, twinned_;
  std::string host_problem_;  // as logged since the last summary
  std::optional<Clock::time_point> next_summary_, next_progress_;
  decltype(ReplicaCounters::rejected) logged_{};
};

}  // namespace breakwater
