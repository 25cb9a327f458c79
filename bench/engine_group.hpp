// Bare engines that pass messages directly to each other, without a loop, store, network or state.
#pragma once

#include <deque>

#include "faults/sim/cluster/protocol.hpp"

namespace breakwater::bench {

// Signatures are fake; every transaction is durable at once. One thread.
class EngineGroup {
 public:
  // Creates `replicas` instances of one engine. The first is or will become the leader.
  EngineGroup(sim::Engines engine, std::uint32_t replicas);
  ~EngineGroup();

  // Builds the next `count` requests, each from a different desk. This step is separate because it is not engine work.
  std::vector<RequestPtr> make_requests(std::uint32_t count);
  // Orders the requests in one or more slots. Returns when every replica has executed them.
  void order(const std::vector<RequestPtr>& requests);

  struct Spent {
    std::uint64_t steps = 0, readies = 0;  // calls of step() and submit(); calls of finish_round() with output
    std::uint64_t step_ns = 0, ready_ns = 0;
  };
  const Spent& spent() const { return spent_; }

 private:
  struct Member;
  void run();
  void take(Member& member);

  sim::ClusterOptions options_;
  Digest cluster_;
  sim::FakeCrypto crypto_;
  std::unique_ptr<sim::Protocol> protocol_;
  std::vector<std::unique_ptr<Member>> members_;
  struct Delivery {
    ReplicaId from, to;
    MessagePtr message;
  };
  std::deque<Delivery> deliveries_;
  std::uint64_t next_request_ = 1;
  std::uint64_t now_us_ = 1'700'000'000'000'000;
  Spent spent_;
};

}  // namespace breakwater::bench
