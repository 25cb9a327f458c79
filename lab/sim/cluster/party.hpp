// A process in simulated time. Its work takes modelled time, so what one sender makes it do delays the others.
#pragma once

#include <chrono>

#include "core/admission/token_buckets.hpp"
#include "lab/sim/cluster/context.hpp"

namespace breakwater::sim {

struct HostEndpoint;

// A party runs in rounds, one at a time. A round happens at once for the scheduler, but the party's own clock advances
// by the price of its work (InputWork::price()), and the next round waits until the scheduler has caught up.
class Party {
 public:
  using Clock = std::chrono::steady_clock;

  explicit Party(Context& context) : context_(context) {}
  Party(const Party&) = delete;
  virtual ~Party() = default;

  // The party's steady clock. Do not read it while a WorkMeter::Exemption lives.
  Clock::time_point now();
  std::uint64_t now_ms() { return static_cast<std::uint64_t>(elapsed() / std::chrono::milliseconds(1)); }
  std::chrono::nanoseconds elapsed() { return now() - kBoot; }  // since the start of the simulation
  void spend(std::chrono::nanoseconds time) { clock_ = now() + time; }

  // Asks for a round as soon as the party is free. With on_input() that round may run before the call returns.
  void wake() { schedule(context_.now_ms()); }
  void on_input();

  // No round runs for that long, or until resume().
  void pause(std::uint64_t ms) { paused_until_ms_ = context_.now_ms() + ms; }
  void resume();
  bool is_paused() const { return context_.now_ms() < paused_until_ms_; }

  // --- what the network knows of a party

  virtual std::string name() const = 0;
  virtual bool is_byzantine() const = 0;
  virtual HostEndpoint* host() { return nullptr; }  // null for a client
  // Returns what leaves the party in place of a frame that its code sends, or null for nothing.
  virtual std::shared_ptr<const Bytes> outgoing(std::shared_ptr<const Bytes> frame) { return frame; }

 protected:
  // Returns when the next round is due without new input.
  virtual Clock::time_point run_round() = 0;

  // Runs code of the party outside a round, such as its start, and counts its work.
  void as_party(const std::function<void()>& work);
  // A new process does not wait for the work of the one that has died.
  void reset_clock() { clock_ = {}, paused_until_ms_ = 0; }

  Context& context_;

 private:
  // Timers take a time point of zero for "long ago".
  static constexpr Clock::time_point kBoot{std::chrono::hours(1)};
  static constexpr std::uint64_t kNever = UINT64_MAX;

  static std::uint64_t ms_of(Clock::time_point time);
  void schedule(std::uint64_t ms);
  void run();

  Clock::time_point clock_, timer_ = Clock::time_point::max();
  WorkMeter meter_;
  bool is_working_ = false;
  std::uint64_t scheduled_ms_ = kNever, paused_until_ms_ = 0;
};

}  // namespace breakwater::sim
