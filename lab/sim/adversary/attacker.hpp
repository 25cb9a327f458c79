// The attacks that are no replica's strategy: Byzantine clients, forgeries, replays, floods and stolen keys.
#pragma once

#include "lab/sim/adversary/stream.hpp"

namespace breakwater::sim {

// A function with a result returns how often it has acted.
class Attacker {
 public:
  Attacker(Context& context, const Group& group, Network& network, Hosts& hosts, Clients& clients)
      : context_(context), group_(group), network_(network), hosts_(hosts), clients_(clients) {}

  std::uint64_t replay_old(std::uint64_t how_many);
  void act_as_byzantine_client(std::uint64_t how);
  std::uint64_t impersonate(std::uint64_t how);
  std::uint64_t leak_keys();
  void start_stream(const Stream::Source& source);
  bool has_streams() const { return !streams_.empty() && !have_streams_ended_; }
  void end_streams();

  void tick() {
    if (!have_streams_ended_) std::ranges::for_each(streams_, &Stream::tick);
  }

 private:
  Context& context_;
  const Group& group_;
  Network& network_;
  Hosts& hosts_;
  Clients& clients_;
  std::uint64_t byzantine_requests_ = 0;
  bool have_streams_ended_ = false;
  std::deque<Stream> streams_;  // they outlast the other faults
};

}  // namespace breakwater::sim
