// What the answers to a gateway's requests say about the next one.
#pragma once

#include <mutex>

#include "breakwater/client.hpp"

namespace breakwater::gateway {

// For so long, a request that has executed proves that the next one would. Nothing else shows a fault such as a revoked
// key, so this is also how long /readyz may miss one.
inline constexpr std::chrono::seconds kWriteProbeInterval{5};

// Any thread may call it.
class WriteMonitor {
 public:
  // Takes the answer to a caller's write. One of another client than the gateway's desk is only counted.
  void note_write(const Client::Answer& answer, bool is_of_desk);
  void note_probe(const Client::Answer& answer);

  struct State {
    // `rejected`: the call itself was at fault, through its deadline, its idempotency key or its size.
    std::uint64_t executed = 0, rejected = 0, not_sent = 0, unknown = 0;
    bool has_failed = false;  // the desk's last request failed, and its caller was not at fault
    std::uint64_t slot = 0;   // the latest in which one has executed
    std::chrono::steady_clock::time_point proven_until = {};
  };
  State state() const;

 private:
  void note_outcome(const Client::Answer& answer);

  mutable std::mutex mutex_;
  State state_;
};

}  // namespace breakwater::gateway
