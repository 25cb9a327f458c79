// The bookings that continue during a fault, and their answers.
#pragma once

#include <functional>

#include "breakwater/booking.hpp"
#include "sdk/client/cluster_client.hpp"

namespace breakwater {

// Each desk reserves a suite, waits for the answer, and reserves the next. The desks send at a fixed rate, so that both
// engines carry the same load. One thread.
class ContrastLoad {
 public:
  using Clock = ClientProxy::Clock;
  static constexpr std::uint32_t kDesks = 8;

  // Opens the voyage that the desks book. Throws ExperimentFailed when that is not answered.
  explicit ContrastLoad(const ClusterDir& cluster);

  // Runs until `condition` holds. Returns false on timeout. Throws ExperimentFailed when interrupted.
  bool run_until(const std::function<bool()>& condition, std::chrono::milliseconds timeout);
  // Runs until `count` more writes are accepted. Returns false on timeout.
  bool run_for_accepted(std::uint64_t count, std::chrono::milliseconds timeout);
  // Runs until a newly sent write is accepted. Returns the time from `since` until then, or nothing on timeout.
  std::optional<std::chrono::milliseconds> run_until_recovered(Clock::time_point since,
                                                               std::chrono::milliseconds timeout);

  // Opens a voyage with these suites. Returns false on timeout.
  [[nodiscard]] bool open(const std::string& voyage, const std::vector<std::string>& suites);
  // Reserves one suite in addition to the load. Returns whether the group accepted, or nothing on timeout.
  std::optional<bool> reserve(const std::string& voyage, const std::string& suite, std::uint64_t booking);
  // For each suite, two desks try to reserve it at the same time. Returns true when both have their answers, or false
  // on timeout. `bookings_of` gives the two bookings for a suite's index.
  bool race(const std::string& voyage, const std::vector<std::string>& suites,
            const std::function<std::pair<std::uint64_t, std::uint64_t>(std::size_t)>& bookings_of);
  // Also serves `other` while the load runs; null means no client. `other` must stay alive until it is replaced.
  void set_extra_client(ClusterClient* other) { extra_client_ = other; }

  std::uint64_t accepted() const { return accepted_; }
  // The longest time between two accepted writes since the last reset.
  std::chrono::milliseconds longest_gap() const;
  void reset_gap();
  // Every booking that was acknowledged, with its suite's name.
  const std::map<std::uint64_t, std::string>& acknowledged() const { return acknowledged_; }

 private:
  [[nodiscard]] bool open(const booking::Open& command);
  void serve();
  void submit(std::size_t desk, const booking::Reserve& command, Clock::duration timeout, ClientProxy::Done done);
  void send_next(std::size_t desk);
  bool note(const Outcome& outcome, std::uint64_t booking);

  std::shared_ptr<ClientIo> io_;
  ClusterClient operator_;
  std::vector<std::unique_ptr<ClusterClient>> desks_;
  std::vector<ClusterClient*> clients_;
  ClusterClient* extra_client_ = nullptr;
  std::vector<Clock::time_point> next_send_;
  std::uint64_t next_booking_ = 1'000'000;
  std::uint64_t accepted_ = 0;
  Clock::time_point last_accepted_;
  Clock::duration longest_gap_{};
  Clock::time_point newest_accepted_send_;  // when the latest of the accepted writes was sent
  std::map<std::uint64_t, std::string> acknowledged_;
};

}  // namespace breakwater
