// Simulates a caller who gives up on an attempt and calls again, while the first attempt is still on its way.
#pragma once

#include "lab/sim/cluster/clients.hpp"

namespace breakwater::sim {

// One such call. Its times count from the start of the call.
struct LateCall {
  // Where the first attempt waits.
  enum class Holder : std::uint8_t {
    proxy,              // before the gateway, so it gets its request number only on release
    network,            // signed, on its way to all replicas
    paused_replica,     // in the socket of `replica`, which stands still meanwhile
    byzantine_replica,  // at the Byzantine replicas, which send it on later; if none, in the network
  };
  std::uint32_t client = 1;
  booking::Command command;
  std::string key = {};  // the idempotency key; empty if there is none
  Holder holder = Holder::network;
  std::uint32_t replica = 0;
  std::uint64_t held_ms = 0;
  std::uint64_t retry_ms = 0;
  std::uint64_t timeout_ms = 0;               // from an attempt's start to its deadline; 0: no deadline
  std::optional<booking::Command> next = {};  // what the caller does once the second attempt is answered
  bool fills_table = false;                   // the client first fills the idempotency table
};
// Derives a call that begins now from a seed.
LateCall draw_late_call(ReplicaId replica, std::uint64_t seed, std::uint64_t now_ms);

// Carries out one LateCall. The fault counts only if the group orders the first attempt after the second.
class Caller {
 public:
  Caller(Context& context, Clients& clients, LateCall call);
  void act();  // at each tick
  bool is_done() const { return is_done_; }
  // The attempts' indexes for Clients::submission(). Valid once is_done(); first() at once, unless a proxy holds it.
  std::size_t first() const { return *first_; }
  std::size_t second() const { return *second_; }

 private:
  std::vector<Bytes> make_attempt() const;
  void fill_table();
  void release();
  void count_effects();

  Context& context_;
  Clients& clients_;
  LateCall call_;
  std::uint64_t start_ms_;
  std::vector<Bytes> first_commands_;
  std::optional<std::size_t> first_, second_;
  RequestPtr first_request_;  // null until its client has signed it
  bool is_released_ = false, is_done_ = false;
};

}  // namespace breakwater::sim
