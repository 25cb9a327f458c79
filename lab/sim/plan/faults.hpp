// The kinds of fault that the simulator can inject. Below, "it" is the replica on FaultEvent::host; counts start at 0.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace breakwater::sim {

enum class FaultKind : std::uint8_t {
  crash,             // `host` dies now
  restart,           // every replica that is down restarts, if it can
  crash_at_send,     // it dies before its `value`-th send from now, after that send's transaction
  crash_at_commit,   // it dies with its `value`-th transaction from now, which is lost
  commit_error,      // its `value`-th transaction from now fails with an I/O error, and is lost
  sync_error,        // the same, but what was written is there after the restart
  disk_full,         // its disk is full from its `value`-th transaction from now, until disk_freed
  flip_bit,          // while it is down, a bit of a stored value changes, or the record vanishes: it must notice
  wipe_disk,         // it loses its store, and must stay down
  kill_all,          // all die at once, and start again
  pause,             // it stands still for `value` ms; what arrives meanwhile waits
  isolate,           // nothing reaches it, nothing leaves it
  split,             // the network splits in two; `value` has a bit per host that gives its side
  one_way,           // nothing from `host` reaches `other`
  clog,              // what goes from `host` to `other` waits `value` ms
  swizzle,           // every link of `host` is clogged, and each reopens at its own time within `value` ms
  heal,              // every link works again
  replay_old,        // the network replays `value` old messages, the oldest first
  skew_clock,        // its wall clock is off by `value` us (two's complement) from now
  freeze_clock,      // its wall clock stands still
  byzantine_client,  // a client reuses or skips numbers, signs wrongly, or sends false request authenticators
  impersonate,       // a Byzantine replica sends messages in others' names, without their signatures
  slow_disk,         // each of its syncs takes `value` ms from now
  thin_link,         // all that other replicas send to it shares `value` kbit/s, until heal
  roll_back,         // Raft: after `value` ms it restarts with its present store, if that breaks no promise
  // This kind is not drawn at random. It follows disk_full.
  disk_freed,  // its disk has free space again
  // Only for a group that may change. `other` chooses one of two operators, and `value` is the seed of its change.
  change_group,   // an operator begins to change the configuration
  change_client,  // an operator adds, rotates or revokes a client that has requests in flight
  leak_keys,      // a thief forges reconfigurations with the keys of ended configurations, and shows them to everybody
  // Only in plans with callers. `value` seeds the call, and `host` may be the replica that holds its first attempt.
  late_attempt,  // a caller gives up on an attempt and calls again; the first attempt arrives later

  // The first two of these outlast the other faults, and their `value` is a seed.
  hostile_frames,  // it begins to send any frames to anybody; if it is correct, the lying clients do
  flood,           // the same, with many more frames and bytes
  stall,           // open connections carry nothing more, and stay open; `value` is a Stall
  step_clocks,     // every wall clock is off by `value` us (two's complement) from now
};

// Which connections FaultKind::stall hits.
enum class Stall : std::uint8_t { of_one_host, between_hosts, of_clients, all };
inline constexpr std::size_t kDrawnFaultKinds = 25;
inline constexpr std::size_t kFaultKinds = 34;
inline constexpr std::array<std::string_view, kFaultKinds> kFaultNames = {
    "crash",         "restart",      "crash-at-send", "crash-at-commit", "commit-error", "sync-error",
    "disk-full",     "bit-flip",     "disk-wiped",    "kill-all",        "pause",        "isolation",
    "partition",     "one-way-link", "clog",          "swizzled-clog",   "heal",         "old-replay",
    "clock-skew",    "clock-frozen", "lying-client",  "impersonation",   "slow-disk",    "thin-link",
    "rollback",      "disk-room",    "group-change",  "client-change",   "leaked-keys",  "late-attempt",
    "hostile-frame", "flood",        "stall",         "clock-step"};

// One fault at one moment of a plan. A host's number is its replica's id; second processes (twins) follow the others.
struct FaultEvent {
  std::uint64_t at_ms = 0;
  FaultKind kind = FaultKind::crash;
  std::uint32_t host = 0;
  std::uint32_t other = 0;
  std::uint64_t value = 0;
  bool operator==(const FaultEvent&) const = default;
};
// Returns one plain sentence without the time, such as "replica 2 pauses for 300 ms". `hosts` is the number of hosts.
std::string describe(const FaultEvent& event, std::uint32_t hosts = 64);

// How often each kind of fault took effect, by name. A fault that changed nothing is not counted.
using FaultCounts = std::map<std::string, std::uint64_t, std::less<>>;

}  // namespace breakwater::sim
