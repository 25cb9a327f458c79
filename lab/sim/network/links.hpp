// The links of the simulated network, which can lose, delay, repeat and reorder frames, or be cut or throttled.
#pragma once

#include <array>
#include "lab/sim/cluster/context.hpp"

namespace breakwater::sim {

// Decides when a frame between two hosts arrives, without looking inside it.
class Links {
 public:
  using Link = std::pair<std::uint32_t, std::uint32_t>;  // from, to

  // `on_change` is called when a link is cut or healed.
  Links(Context& context, std::function<void()> on_change) : context_(context), on_change_(std::move(on_change)) {}

  struct Arrivals {
    std::size_t copies = 0;  // 0 if the frame is lost
    std::array<std::uint64_t, 2> ms = {};
  };
  // Returns when the copies of a frame arrive that leaves at `now_ms`. A cut link loses it; a clogged link delays it.
  Arrivals arrivals(Link link, std::size_t bytes, std::uint64_t now_ms);
  std::uint64_t draw_usual_delay_ms();

  void set_loss(std::uint32_t drop_percent, std::uint32_t duplicate_percent) {
    drop_percent_ = drop_percent;
    duplicate_percent_ = duplicate_percent;
  }
  void end_long_delays() { tail_percent_ = 0; }
  bool is_cut(Link link) const {
    return cut_.contains(link) || (!sides_.empty() && sides_[link.first] != sides_[link.second]);
  }
  void cut(Link link) {
    cut_.insert(link);
    on_change_();
  }
  // Cuts all links between hosts on different sides. It replaces the sides from before; other cuts stay.
  void set_sides(std::vector<std::uint32_t> sides) {
    sides_ = std::move(sides);
    on_change_();
  }
  // Adds a host, on the same side of a partition as the host `like`.
  void add_host(std::uint32_t like) {
    if (!sides_.empty()) sides_.push_back(sides_[like]);
  }
  void clog(Link link, std::uint64_t for_ms) { clogged_until_ms_[link] = context_.now_ms() + for_ms; }
  // Adds a delay to each frame to or from this host, between replicas.
  void slow_down(std::uint32_t host, std::uint64_t by_ms) { extra_delay_ms_[host] = by_ms; }
  // Limits the bandwidth to this host: its links then share one queue, and keep their order. 0 removes the limit.
  void throttle(std::uint32_t to, std::uint64_t kbit_per_s) { thin_[to].kbit_per_s = kbit_per_s; }
  bool is_thin(std::uint32_t to) const { return thin_.contains(to) && thin_.at(to).kbit_per_s > 0; }
  void heal() {
    extra_delay_ms_.clear();
    thin_.clear();
    cut_.clear();
    sides_.clear();
    clogged_until_ms_.clear();
    on_change_();
  }

 private:
  struct Bottleneck {
    std::uint64_t kbit_per_s = 0, free_at_us = 0;
  };
  std::uint64_t draw_delay_ms();

  Context& context_;
  const std::function<void()> on_change_;
  std::uint32_t drop_percent_ = context_.options.drop_percent;
  std::uint32_t duplicate_percent_ = context_.options.duplicate_percent;
  std::uint32_t tail_percent_ = context_.options.tail_percent;
  std::set<Link> cut_;
  std::vector<std::uint32_t> sides_;  // by host index; empty without a partition
  std::map<Link, std::uint64_t> clogged_until_ms_;
  std::map<std::uint32_t, Bottleneck> thin_;               // by receiver
  std::map<std::uint32_t, std::uint64_t> extra_delay_ms_;  // by host
};

}  // namespace breakwater::sim
