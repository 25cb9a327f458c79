// A learner inside another program, such as a gateway: it executes the group's slots, but does not vote. This is the
// source of the change feed, which tells other systems what has happened to the bookings.
#pragma once

#include "gateway/feed/published_state.hpp"
#include "sdk/client/own_execution.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater::feed {

// It follows the group on a thread of its own, and checks every slot. It keeps the bookings in a LockedMachine and the
// events in a Journal. It starts afresh when its files (gateway/feed/learner_files.hpp) are damaged, or when most
// members' logs contradict its own. After any other error, it retries. Any thread may call it.
class EmbeddedLearner {
 public:
  using Fault = LearnerFault;
  using Progress = LearnerProgress;

  struct Options {
    std::string purpose;  // part of its directory's name, so that it finds its own files again after a restart
    std::string client;   // a reader or an operator; empty: any whose key is in the cluster directory
    // If set, it reports outages, and sends a command when a hold's time is up, because only a command ends a hold.
    bool keeps_running = false;
    std::filesystem::path preferred_dir = {};  // it uses this directory if no other process does
  };
  // It forks, so create it before any other thread. Throws UserError.
  EmbeddedLearner(ClusterDir cluster, const Options& options);
  ~EmbeddedLearner();

  // Starts the learner's thread, which calls `on_progress` after each change of progress(), and `on_execute` for each
  // request, once booking_state() shows the request's slot.
  void start(std::function<void()> on_progress, std::function<void(const OwnExecution&)> on_execute = {});

  Progress progress() const;
  // Call it if the journal cannot be read. The learner then checks that file, and makes it anew if it is damaged. Until
  // then, progress() has a fault.
  void report_damage() const;
  // The time since the state last had every slot that a quorum reported. If it never had, the age of its last slot.
  std::chrono::steady_clock::duration state_age() const { return published_.age(); }
  const LockedMachine& booking_state() const { return published_.bookings(); }
  // Returns nothing if booking_state() does not know the client yet.
  std::optional<std::string> client_name(ClientId id) const { return published_.client_name(id); }
  std::filesystem::path journal_file() const;
  const std::string& own_name() const;                                      // of the client whose key it uses
  FileStamp cluster_file_stamp() const { return stamp_of(cluster_file_); }  // asks the disk

  // Copies the present state. The learner waits meanwhile, for about 50 ms with a million bookings.
  std::shared_ptr<const StateSnapshot> snapshot() const;

 private:
  class Worker;

  const std::filesystem::path cluster_file_;
  PublishedState published_;
  std::unique_ptr<Worker> worker_;  // last, so that its thread ends first
};

}  // namespace breakwater::feed
