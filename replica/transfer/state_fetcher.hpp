// Fetches the state of one checkpoint from several donors, any of which may lie. It walks down the Merkle tree, and
// fetches only what differs from the local checkpoint. It checks each part against the root before using it.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "replica/transfer/state_source.hpp"

namespace breakwater {

// True, except in the mutants that install a fetched state without comparing it with its root.
bool checks_whole_state();

// One thread. Fetched data is kept in Table::staging, so it is not fetched again after a crash or a newer checkpoint.
class StateFetcher {
 public:
  static constexpr std::size_t kWindow = 2;            // requests in flight per donor
  static constexpr std::uint64_t kTimeoutTicks = 100;  // for one answer; doubles with each missed answer
  static constexpr std::uint32_t kMaxTimeouts = 3;     // after this many, other donors are preferred
  static constexpr std::uint64_t kBanTicks = 6000;     // for a donor that lied
  static constexpr std::uint64_t kNewerTicks = 1000;   // between requests for a newer checkpoint

  // `donors` may include `self`, which is never asked.
  StateFetcher(ReplicaId self, const std::vector<ReplicaId>& donors);

  bool active() const { return target_.has_value(); }
  const std::optional<Fetch>& target() const { return target_; }
  void start(const Fetch& target);
  void stop();
  // Stops the fetch. A learner may have the same id as a donor, if it replaces that member.
  void change_donors(const std::vector<ReplicaId>& donors);

  std::optional<RejectReason> admit(const StateAnswer& answer) const;
  // Returns the reason if the answer was useless, otherwise nothing.
  std::optional<RejectReason> take(const StateAnswer& answer);
  void tick();

  enum class State : std::uint8_t { working, complete, no_donor };
  // Takes the next step: looks for the wanted parts locally, and requests the rest. `local` is this replica's last
  // checkpoint, or null.
  std::expected<State, StoreError> advance(const FrozenCheckpoint* local, const Store& store);
  struct Outgoing {
    ReplicaId to;
    MessagePtr request;
  };
  std::vector<Outgoing> take_requests() { return std::exchange(requests_, {}); }
  std::vector<Record> take_staged() { return std::exchange(staged_, {}); }
  bool has_staged() const { return !staged_.empty(); }
  // Takes back the records that could not be written yet.
  void put_back(std::vector<Record> staged) { staged_ = std::move(staged); }

  // Call this after `complete`. Returns the writes that change Table::leaves from `local` to the target, and empty the
  // staging table. Returns nothing if the result would not hash to the target's root. In that case the replica has made
  // a newer checkpoint since the last advance(). The same target can be started again, and no fetched data is lost.
  std::expected<std::optional<std::vector<Record>>, StoreError> installation(const FrozenCheckpoint* local,
                                                                             const Store& store) const;

  // One line for the status.
  std::string progress() const;
  std::uint64_t bytes() const { return bytes_; }

 private:
  enum class LeafStatus : std::uint8_t { missing, asked, overdue, staged, local };
  struct Bucket {
    std::vector<Digest> leaves;  // in key order
    std::vector<LeafStatus> places;
    std::size_t missing = 0;  // places that are neither staged nor local
  };
  struct Donor {
    std::size_t in_flight = 0;
    std::uint32_t timeouts = 0;
    std::uint64_t quiet_since = 0;  // its last request or answer
    bool lacks_target = false;
    std::uint64_t banned_until = 0;
  };
  struct SentRequest {
    ReplicaId donor;
    StatePart part;
    std::vector<StateRequest::Want> wants;
    std::uint64_t deadline;
    bool is_overdue = false;  // others may be asked for the same parts; the first true answer counts
  };
  using LocalCheckpoint = const FrozenCheckpoint*;

  bool differs(LocalCheckpoint local, std::uint32_t node) const {
    return local == nullptr || local->nodes[node] != nodes_[node];
  }
  void list_wanted_buckets(LocalCheckpoint local);
  std::expected<void, StoreError> find_locally(std::uint32_t index, Bucket& bucket, LocalCheckpoint local,
                                               const Store& store);
  std::optional<std::pair<StatePart, std::vector<StateRequest::Want>>> next_wants(LocalCheckpoint local);
  std::optional<ReplicaId> choose_donor();
  bool is_usable(const Donor& donor) const;
  bool has_capacity(ReplicaId id) const;
  std::vector<StateRequest::Want> want_leaves(LeafStatus which);
  bool has_donor();
  bool is_complete(LocalCheckpoint local) const;
  void release(const SentRequest& asked);
  bool take_nodes(const StateAnswer::Given& given, const SentRequest& asked);
  bool take_bucket(const StateAnswer::Given& given, const SentRequest& asked);
  void open_bucket(std::uint32_t index, std::vector<Digest> leaves);
  void reopen_bucket(std::uint32_t index, Bucket earlier);
  bool take_leaves(const StateAnswer::Given& given, const SentRequest& asked);

  const ReplicaId self_;
  std::map<ReplicaId, Donor> donors_;
  std::uint64_t ticks_ = 0;
  std::uint64_t next_id_ = 1;
  std::uint32_t next_donor_ = 0;

  std::optional<Fetch> target_;
  std::optional<std::uint64_t> asked_for_newer_;  // when we last reported "no donor" for this target
  std::vector<Digest> nodes_;                     // the target's nodes, as far as known
  std::vector<bool> known_;                       // per requested inner node: whether the level below is known
  // In index order: the target's buckets that have leaves, and are known to differ from the local ones.
  std::optional<std::vector<std::uint32_t>> wanted_buckets_;
  std::set<std::uint32_t> nodes_asked_, buckets_asked_;
  std::map<std::uint32_t, Bucket> buckets_;  // those that differ, once their leaves' digests are known
  std::set<std::uint32_t> to_search_;        // buckets whose leaves we must still look for locally
  // The buckets of earlier targets, by their digests. Their places are empty if we had not looked for their leaves yet.
  std::map<Digest, Bucket> earlier_buckets_;
  // The latest version of each bucket. Only its places are still right: it may have overwritten others in staging.
  std::map<std::uint32_t, Digest> last_opened_;
  SequenceNumber highest_tried_;
  std::uint64_t ticks_per_target_ = kNewerTicks;
  std::uint64_t last_part_at_ = 0;
  bool time_ran_out_ = false;
  SequenceNumber local_sequence_;
  std::map<std::uint64_t, SentRequest> asked_;
  std::vector<Outgoing> requests_;
  std::vector<Record> staged_;
  std::uint64_t bytes_ = 0;
};

}  // namespace breakwater
