// The first outcome of each call with an idempotency key, as replicated state. docs/protocol.md gives the argument.
#pragma once

#include "breakwater/state_machine.hpp"
#include "core/call.hpp"
#include "core/expiring_table.hpp"

namespace breakwater {

// Its leaves begin with "c". A record holds the fingerprint of the call's commands, then the CallResult that later
// attempts get. Deterministic; one thread.
class CallTable {
 public:
  // Longer results are not kept, so that no leaf grows large. A later attempt then learns only that the call executed.
  static constexpr std::size_t kMaxResultBytes = 256 * 1024;

  // One attempt of a call.
  struct Attempt {
    Attempt(const CallHeader& header, std::span<const ByteView> commands, const CommandContext& context);
    AgreedTime deadline;
    std::optional<Digest> key;  // of the client and its idempotency key
    Digest fingerprint;
  };

  // Returns the result of the attempt's header if its commands must not run. Otherwise the caller runs them, and then
  // calls remember() if the attempt has a key and does not turn out to be `busy`.
  std::optional<Applied> admit(const Attempt& attempt, const CommandContext& context);
  void remember(const Attempt& attempt, const CommandContext& context, const CallResult& for_later_attempts);

  ExpiringTable& records() { return records_; }
  const ExpiringTable& records() const { return records_; }

 private:
  ExpiringTable records_{"c"};
};

}  // namespace breakwater
