// The links of the simulated network, which can lose, delay, repeat and reorder messages, or be cut or throttled.
#pragma once

#include "lab/sim/cluster/context.hpp"

namespace breakwater::sim {

// Decides when a message between two hosts arrives, without looking at the message.
class Links {
 public:
  using Link = std::pair<std::uint32_t, std::uint32_t>;  // from, to

  explicit Links(Context& context) : context_(context) {}

  // Returns the arrival time of each copy of a message that is sent now. The list is empty if the message is lost. A
  // cut link loses the message; a clogged link delays it.
  std::vector<std::uint64_t> arrivals(Link link, std::size_t bytes);
  bool draw_loss() { return context_.random.percent(drop_percent_); }
  std::uint64_t draw_usual_delay_ms();

  void set_loss(std::uint32_t drop_percent, std::uint32_t duplicate_percent) {
    drop_percent_ = drop_percent;
    duplicate_percent_ = duplicate_percent;
  }
  void end_long_delays() { tail_percent_ = 0; }
  bool is_cut(Link link) const {
    return cut_.contains(link) || (!sides_.empty() && sides_[link.first] != sides_[link.second]);
  }
  void cut(Link link) { cut_.insert(link); }
  // Cuts all links between hosts on different sides. It replaces the sides from before; other cuts stay.
  void set_sides(std::vector<std::uint32_t> sides) { sides_ = std::move(sides); }
  // Adds a host, on the same side of a partition as the host `like`.
  void add_host(std::uint32_t like) {
    if (!sides_.empty()) sides_.push_back(sides_[like]);
  }
  void clog(Link link, std::uint64_t for_ms) { clogged_until_ms_[link] = context_.now_ms() + for_ms; }
  // Limits the bandwidth to this host: its links then share one queue, and keep their order. 0 removes the limit.
  void throttle(std::uint32_t to, std::uint64_t kbit_per_s) { thin_[to].kbit_per_s = kbit_per_s; }
  bool is_thin(std::uint32_t to) const { return thin_.contains(to) && thin_.at(to).kbit_per_s > 0; }
  void heal() {
    thin_.clear();
    cut_.clear();
    sides_.clear();
    clogged_until_ms_.clear();
  }

 private:
  struct Bottleneck {
    std::uint64_t kbit_per_s = 0, free_at_us = 0;
  };
  std::uint64_t draw_delay_ms();

  Context& context_;
  std::uint32_t drop_percent_ = context_.options.drop_percent;
  std::uint32_t duplicate_percent_ = context_.options.duplicate_percent;
  std::uint32_t tail_percent_ = context_.options.tail_percent;
  std::set<Link> cut_;
  std::vector<std::uint32_t> sides_;  // by host index; empty without a partition
  std::map<Link, std::uint64_t> clogged_until_ms_;
  std::map<std::uint32_t, Bottleneck> thin_;  // by receiver
};

}  // namespace breakwater::sim
