// Where the frames go that a node reads from its sockets.
#pragma once

#include <chrono>

#include "net/transport/transport.hpp"

namespace breakwater {

// A frame may be hostile, but the identity of its channel can be trusted. It is valid only during the call.
class Ingress {
 public:
  using Clock = std::chrono::steady_clock;
  virtual ~Ingress() = default;
  virtual void receive(ReplicaId from, ByteView frame) = 0;
  virtual void receive(const FromClient& from, ByteView frame) = 0;
  // Called before each read of the sockets. A decorator passes on what it has held back, and returns when more is due.
  virtual Clock::time_point release(Clock::time_point /*now*/) { return Clock::time_point::max(); }
};

}  // namespace breakwater
