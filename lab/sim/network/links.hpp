// The links of the simulated network, which can lose, delay, repeat and reorder frames, or be cut or throttled.
#pragma once

#include <array>

#include "lab/injection/link_state.hpp"
#include "lab/sim/cluster/context.hpp"

namespace breakwater::sim {

// Decides when a frame between two hosts arrives, without looking inside it.
class Links {
 public:
  explicit Links(Context& context);

  LinkState state;

  struct Arrivals {
    std::size_t copies = 0;  // 0 if the frame is lost
    std::array<std::uint64_t, 2> ms = {};
  };
  // Returns when the copies of a frame arrive that leaves at `now_ms`. A cut link loses it; a clogged link delays it.
  // The links to a throttled host share one queue, and keep their order.
  Arrivals arrivals(LinkState::Link link, std::size_t bytes, std::uint64_t now_ms);
  std::uint64_t draw_usual_delay_ms();

  void set_loss(std::uint32_t drop_percent, std::uint32_t duplicate_percent) {
    drop_percent_ = drop_percent;
    duplicate_percent_ = duplicate_percent;
  }
  void end_long_delays() { tail_percent_ = 0; }
  void empty_queues() { free_at_us_.clear(); }

 private:
  std::uint64_t draw_delay_ms();

  Context& context_;
  std::uint32_t drop_percent_ = context_.options.drop_percent;
  std::uint32_t duplicate_percent_ = context_.options.duplicate_percent;
  std::uint32_t tail_percent_ = context_.options.tail_percent;
  std::map<ProcessId, std::uint64_t> free_at_us_;  // when the queue of each throttled host is empty
};

}  // namespace breakwater::sim
