// Tracks the outcomes of a gateway's writes, for its metrics and to tell whether the next write is likely to work.
#pragma once

#include <array>
#include <mutex>

#include "breakwater/client.hpp"

namespace breakwater::gateway {

// For this long, an executed request counts as proof that the next one would execute too. Only a request can reveal a
// fault such as a revoked key, so this is also how long /readyz may miss such a fault.
inline constexpr std::chrono::seconds kWriteProbeInterval{5};

// One HTTP write may take several calls to the group, and has the outcome of the last. `rejected`: the call itself was
// at fault, through its deadline, its idempotency key or its size.
enum class WriteOutcome : std::uint8_t { executed, rejected, not_sent, unknown };

// Any thread may call it.
class WriteMonitor {
 public:
  // Classifies the answer to one call. `is_of_desk`: the gateway's booking client (desk) sent it, not its operator.
  WriteOutcome note_call(const Client::Answer& answer, bool is_of_desk);
  void count_write(WriteOutcome outcome);
  // Updates the state from the answer to any request of the desk, such as a test command.
  void note_answer(const Client::Answer& answer);

  struct State {
    std::array<std::uint64_t, 4> writes = {};  // by WriteOutcome
    bool has_failed = false;                   // the desk's last request failed, and its caller was not at fault
    std::uint64_t slot = 0;                    // the latest slot in which a request of the desk executed
    std::chrono::steady_clock::time_point proven_until = {};
  };
  State state() const;

 private:
  mutable std::mutex mutex_;
  State state_;
};

}  // namespace breakwater::gateway
