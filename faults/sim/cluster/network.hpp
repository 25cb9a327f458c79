// A network that loses, delays, repeats, reorders, cuts, clogs and throttles.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "faults/sim/plan/faults.hpp"
#include "faults/sim/random.hpp"

namespace breakwater::sim {

struct NetworkOptions {
  std::uint64_t min_delay_ms = 1, max_delay_ms = 4;
  std::uint32_t tail_percent = 0;  // this share of the messages takes up to tail_ms longer
  std::uint64_t tail_ms = 0;
  std::uint32_t drop_percent = 0, duplicate_percent = 0;
};

// Decides what happens to each message between two places. Every delay is drawn from `random`. `random` and `counts`
// must outlive the network. One thread.
class Network {
 public:
  using Link = std::pair<std::uint32_t, std::uint32_t>;  // from, to

  Network(NetworkOptions options, Random& random, FaultCounts& counts)
      : options_(options), random_(random), counts_(counts) {}

  // Returns the arrival time of each copy of a message that is sent now. The list is empty if the message is lost. A
  // cut link loses the message; a clogged link delays it.
  std::vector<std::uint64_t> arrivals(Link link, std::uint64_t now_ms, std::size_t bytes = 0);

  bool is_cut(Link link) const {
    return cut_.contains(link) || (!sides_.empty() && sides_[link.first] != sides_[link.second]);
  }
  void cut(Link link) { cut_.insert(link); }
  // Cuts all links between places on different sides. It replaces the sides from before; other cuts stay.
  void set_sides(std::vector<std::uint32_t> sides) { sides_ = std::move(sides); }
  // The new place is on the side of `like`.
  void add_place(std::uint32_t like) {
    if (!sides_.empty()) sides_.push_back(sides_[like]);
  }
  void clog(Link link, std::uint64_t until_ms) { clogged_[link] = until_ms; }
  // The links to this place share one queue, and keep the order of messages. 0 removes the limit.
  void throttle(std::uint32_t to, std::uint64_t kbit_per_s) { thin_[to].kbit_per_s = kbit_per_s; }
  bool is_thin(std::uint32_t to) const { return thin_.contains(to) && thin_.at(to).kbit_per_s > 0; }
  void heal() {
    thin_.clear();
    cut_.clear();
    sides_.clear();
    clogged_.clear();
  }
  NetworkOptions& options() { return options_; }

 private:
  std::uint64_t delay();

  NetworkOptions options_;
  Random& random_;
  FaultCounts& counts_;
  std::set<Link> cut_;
  std::vector<std::uint32_t> sides_;  // by place; empty without a partition
  std::map<Link, std::uint64_t> clogged_;
  struct Bottleneck {
    std::uint64_t kbit_per_s = 0, free_at_us = 0;
  };
  std::map<std::uint32_t, Bottleneck> thin_;  // by receiver
};

}  // namespace breakwater::sim
