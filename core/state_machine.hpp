// The contract of a replicated, deterministic service.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "core/bytes.hpp"
#include "core/ids.hpp"

namespace breakwater {

// A coordinator is a desk that may also say who may write: it leads background jobs. A reader changes nothing, but
// may follow the log as a learner.
enum class ClientRole : std::uint8_t { writer = 0, operator_role = 1, coordinator = 2, reader = 3 };

// Work is counted, not timed, so that every replica comes to the same number and refuses the same commands. One unit is
// what it costs to list one suite: some 2,000 instructions from the state to the client's socket. Every command
// costs kWorkPerCommand; a few cost more, and say how much.
//
// kMaxExtraWork bounds the extra cost of all commands of one client in one slot. For an operator, who opens voyages,
// the bound applies to each request. Execution cannot be interrupted, so a desk may keep a replica from voting for this
// long: about 10 ms. The bound cannot be lower, because the largest voyage must be shown in one piece
// (booking/limits.hpp).
inline constexpr std::uint64_t kWorkPerCommand = 16;
inline constexpr std::uint64_t kMaxExtraWork = 20'000;

// The group's settings for the service. They affect results, so they must be equal on all replicas.
struct ServiceRules {
  std::uint64_t max_hold_seconds = 7 * 24 * 3600;
  std::uint64_t max_holds_per_client = 100;
  bool operator==(const ServiceRules&) const = default;
};

// The oldest version of the rules that this program runs. It refuses a configuration that names an older one.
inline constexpr std::uint32_t kOldestRules = 3;

// What a command may know besides its own bytes.
struct CommandContext {
  ClientId client;
  ClientRole role;
  AgreedTime now;  // never runs backwards between calls
  // What is left of kMaxExtraWork. A command that needs more must be refused before it does the work.
  std::uint64_t extra_work_left = kMaxExtraWork;
  ServiceRules rules = {};
  std::uint32_t rules_version = kOldestRules;  // of the configuration; a newer program must act as older ones did
};

struct Applied {
  Bytes result;                  // encoded
  std::uint64_t extra_work = 0;  // beyond kWorkPerCommand; never more than was left
};

// Deterministic: same calls, same results, same leaves, byte for byte. Reads no clock, no random source, no
// floating point; iterates over nothing unordered. One thread.
class StateMachine {
 public:
  virtual ~StateMachine() = default;

  // Applies one command. Hostile bytes give a "malformed" result, never a throw.
  virtual Applied apply(ByteView command, const CommandContext& context) = 0;

  // Returns what apply() would cost beyond kWorkPerCommand, without doing the work.
  virtual std::uint64_t extra_work(ByteView command, const CommandContext& context) const = 0;

  // True for a command that changes nothing, whatever the state.
  virtual bool only_reads(ByteView command) const = 0;
  // What apply() would return for a command that only reads. Changes nothing.
  virtual Applied read(ByteView command, const CommandContext& context) const = 0;
  // True if the passing of time alone has changed the state in a way that read() cannot show. Reads then need a slot.
  virtual bool is_overdue(AgreedTime) const { return false; }

  // The state is a set of leaves, key to bytes. `take_changed` returns the keys whose leaf changed since the last
  // call, sorted, each once; `leaf` is empty for a key that no longer exists.
  virtual std::vector<Bytes> take_changed() = 0;
  virtual std::optional<Bytes> leaf(ByteView key) const = 0;
  // About how many keys take_changed() would return.
  virtual std::size_t changes() const = 0;

  // Restores one leaf into an empty state machine (in any order). False when the bytes do not decode.
  virtual bool load_leaf(ByteView key, ByteView value) = 0;
  // Resets to the empty state.
  virtual void clear() = 0;
};

}  // namespace breakwater
