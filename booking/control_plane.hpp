// The control plane decides who may write: job leases with fencing tokens, shard owners, and the cluster's epoch.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "breakwater/booking.hpp"
#include "core/ids.hpp"

namespace breakwater::booking {

// Part of the booking machine's state, under the same rules of determinism (breakwater/state_machine.hpp). The rules
// (docs/integrate/booking.md explains them):
// - A token is valid while its lease runs. The lease ends at `release`, or when agreed time reaches its expiry, even if
//   nobody else has acquired the job. Any other token gives `stale_token`, including one that was never granted.
// - `acquire` grants the job's next token. While a lease runs, it gives `lease_held`, even to the lease's own holder
// (`candidate`): two processes with the same name must never share a token.
// - `renew` counts from now, so a short ttl can end the lease sooner. Without a ttl, it uses the previous ttl.
// - An epoch that differs from the expected one gives `stale_epoch`.
// - A ttl of 0 or above kMaxTtlSeconds gives `malformed`. So does exceeding the limit on jobs or shards.
// - In a restored group, each new token and epoch is above the floor that the restore has set.
// One thread. Leaves: "bj" + job: token u64, the last lease's candidate, ttl in seconds u64, expiry u64 (0: released);
// "bs" + shard: owner, epoch u64; "be": the epoch u64; "bef": the floor u64. Nothing that was never written has a leaf.
class ControlPlane {
 public:
  Result on(const AssignShard& assign, AgreedTime now);
  Result on(const Acquire& acquire, AgreedTime now);
  Result on(const Renew& renew, AgreedTime now);
  Result on(const Release& release, AgreedTime now);
  Result on(const CheckFence& check, AgreedTime now);
  Result on(const BumpEpoch& bump, AgreedTime now);
  Result on(const ShowShard& show, AgreedTime now) const;
  Result on(const ShowJob& show, AgreedTime now) const;
  Result on(const ShowEpoch& show, AgreedTime now) const;

  // Returns the reason to refuse a command with this guard now, or Reason::none.
  Reason check_guard(const Guard& guard, AgreedTime now) const;

  // Only a restore calls these two, for the first state of its group. `floor` must be above every token and epoch that
  // the old group may have granted, even in slots that the restore has lost.
  void raise_floor(std::uint64_t floor);
  // Ends all leases and raises all epochs, as slots lost in the restore may have done so. Shards keep their owners.
  void fence_all();
  // See StateMachine::set_time_back(). A lease that still ran at `from` ends at most its ttl after `to`.
  void set_time_back(AgreedTime from, AgreedTime to);

  // The state as Merkle leaves; see StateMachine. owns() is true for any key with our prefixes, even a malformed one.
  static bool owns(ByteView key);
  std::set<Bytes> take_changed();
  std::optional<Bytes> leaf(ByteView key) const;
  bool load_leaf(ByteView key, ByteView value);

 private:
  struct Job {
    Token token = 0;  // the highest that was granted; never reset
    std::string candidate;
    std::uint64_t ttl_seconds = 0;
    std::uint64_t expires_us = 0;  // 0: released
  };
  struct Shard {
    std::string owner;
    Epoch epoch = 0;
  };
  using Jobs = std::map<std::string, Job, std::less<>>;

  std::uint64_t next_after(std::uint64_t token_or_epoch) const;
  static bool runs(const Job& job, AgreedTime now) { return job.expires_us > now.value; }
  static JobView view_of(const std::string& name, const Job& job, AgreedTime now);
  void start_lease(Job& job, std::uint64_t ttl_seconds, AgreedTime now);
  // Returns the job if this token holds its lease, or null if the token is stale.
  Job* holding(const std::string& name, Token token, AgreedTime now);
  bool is_stale(const Fence& fence, AgreedTime now) const;
  bool load_job(ByteView key, ByteView value);
  bool load_shard(ByteView key, ByteView value);
  bool load_epoch(ByteView key, ByteView value);

  Jobs jobs_;                                         // at most kMaxJobs
  std::map<std::string, Shard, std::less<>> shards_;  // at most kMaxShards
  Epoch epoch_ = 0;
  std::uint64_t floor_ = 0;  // 0 unless the group was restored; no command changes it
  std::set<Bytes> changed_;
};

}  // namespace breakwater::booking
