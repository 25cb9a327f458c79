// Bringing a replica back as its next incarnation: because it lost its store, or to change its keys.
#pragma once

#include <sys/types.h>

#include <functional>

#include "harbor/group_status.hpp"
#include "harbor/harbor.hpp"

namespace breakwater {

// Steps that are each durable before the next one begins, so that a run that was interrupted is taken up again:
//   1. replica-N/rejoin says that it is under way, and what the store is: "lost" or "kept"; replica-N/key.next has the
//   new keys
//   2. the group executes the readmission (the same one again, when the answer to it was lost)
//   3. lost: the old store is put aside, and the new incarnation may begin with an empty one (node/first_start.hpp),
//   as replica-N/began-empty says from then on;
//   kept: the store is marked as the one that worked last, and the old key becomes key.<its incarnation>. Then
//   cluster.toml, then the key
//   4. the replica starts; commands that change nothing carry the group to the checkpoint from which it counts
class Rejoin {
 public:
  struct Outcome {
    Incarnation incarnation;
    SequenceNumber readmitted, effective;
    bool lost = false;     // it started from an empty store
    bool resumed = false;  // an earlier run had begun it
    bool changed = false;  // this run changed the keys
    std::uint64_t advances = 0;
    bool votes = false;     // false if time ran out: run the command again
    std::string waits_for;  // set if `votes` is false
  };

  struct PublicHalf {
    PublicKey key;
    CurvePublicKey curve_key;
    bool operator==(const PublicHalf&) const = default;
  };

  // Throws UserError for a replica that cannot be readmitted from here. `say`: progress, a line at a time.
  Rejoin(Harbor harbor, ReplicaId id, std::function<void(const std::string&)> say);
  // Throws UserError when the group refuses.
  Outcome run(std::chrono::milliseconds timeout);

 private:
  using Clock = Client::Clock;

  std::string name() const { return "replica " + std::to_string(id_.value); }
  const ReplicaEntry& entry() const { return harbor_.config.replicas.at(id_); }
  std::filesystem::path home() const { return harbor_.replica_dir(id_); }
  void begin();
  GroupStatus ask_patiently(bool needs_own_report) const;  // throws UserError if it is cut short
  GroupStatus settled_group() const;
  void expect_quorum_of_others(const GroupStatus& group) const;  // throws UserError
  void make_keys() const;
  std::optional<PublicHalf> public_half_in(const char* file) const;
  PublicHalf own() const { return {entry().key, entry().curve_key}; }
  void expect_movable_store() const;
  bool is_store_as_left() const;  // by an earlier run
  std::optional<Era> readmit(const PublicHalf& half);
  void stop_replica();
  void set_store_aside();
  void keep_old_key();
  void enter(const PublicHalf& half, const Era& era);        // in cluster.toml
  void enter_missing(const std::vector<Readmitted>& known);  // the same, except for this run's own entry
  void start_replica();
  static std::optional<breakwater::Outcome> order(HarborClient& client, const GroupCommand& command,
                                                  Clock::duration patience);
  bool carry();

  Harbor harbor_;
  ReplicaId id_;
  std::function<void(const std::string&)> say_;
  Clock::time_point deadline_;
  Outcome outcome_;
  std::optional<Era> executed_;   // the readmission that an earlier run asked for
  std::optional<pid_t> started_;  // by this run
};

}  // namespace breakwater
