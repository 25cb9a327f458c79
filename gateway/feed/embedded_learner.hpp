// gateway/feed/ tells others what happened to the bookings. This file: a learner inside another program.
#pragma once

#include <chrono>

#include "gateway/feed/journal.hpp"
#include "gateway/feed/locked_machine.hpp"
#include "gateway/feed/state_snapshot.hpp"
#include "sdk/client/own_execution.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater::feed {

// It follows the group on a thread of its own, and checks every slot. It keeps the bookings in a LockedMachine and
// the events in a journal. Its files are in followers/PURPOSE-N of the cluster directory, with the first N that no
// other process uses. It can rebuild them all, so it starts afresh when they are damaged, or when most members have
// another history. After any other error, it retries. Any thread may call it.
class EmbeddedLearner {
 public:
  struct Options {
    std::string purpose;  // so that it finds its own history again, which the members may no longer have
    std::string client;   // a reader or an operator; empty: one whose key is here
    // It then reports outages, and sends a command when a hold's time is up, because only a command ends a hold.
    bool keeps_running = false;
  };
  // It forks once, so create it before any other thread. Throws UserError.
  EmbeddedLearner(ClusterDir cluster, Options options);
  ~EmbeddedLearner();

  // Both are called on the learner's thread: `on_progress` after each change of progress(), and `on_execute` for each
  // request, once booking_state() shows its slot.
  void start(std::function<void()> on_progress, std::function<void(const OwnExecution&)> on_execute = {});

  // Why it does not follow the group. Its log has the details.
  enum class Fault : std::uint8_t {
    none,
    cluster_file,  // it cannot be read, or names another group
    no_key,
    no_storage,
    disk_full,
    other_settings,  // its cluster.toml or its program differs from the members'
    no_network,
    diverged,  // it has discarded its state, and has not caught up again
  };
  struct Progress {
    Fault fault = Fault::none;
    EventIds ids;  // they change before it discards a history; nothing that was read from that history may be used then
    Journal::Span span;
    std::uint64_t last_event_slot = 0;  // no later slot has an event
    std::uint64_t group_slot = 0;       // how far the group says it is
    bool is_connected = false;          // a member answers
    bool has_caught_up = false;         // at some moment since it began
    bool is_isolated = false;           // no member has answered for two seconds
    bool hears_quorum = false;          // a quorum of members answers now
    bool is_stalled = false;            // no quorum confirms its state, and no slot has come for two seconds
    std::uint64_t fetched_bytes = 0;    // of state
    double call_table_usage = 0;        // see CallTable::usage()
    bool operator==(const Progress&) const = default;
  };
  Progress progress() const;
  // Since it last had every slot that a quorum of members reported. If it never had, since its last slot.
  std::chrono::steady_clock::duration state_age() const;
  const LockedMachine& booking_state() const;
  std::optional<std::string> client_name(ClientId id) const;  // if the client is in that state
  std::filesystem::path journal_file() const;
  FileStamp cluster_file_stamp() const;  // asks the disk

  // Copies the present state. The learner waits meanwhile, for about 50 ms with a million bookings.
  std::shared_ptr<const StateSnapshot> snapshot() const;

 private:
  class Inner;
  std::unique_ptr<Inner> inner_;
};

}  // namespace breakwater::feed
