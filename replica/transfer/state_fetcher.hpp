// Fetches the state of one checkpoint from donors, any of which may lie. It walks down the Merkle tree, and fetches
// only what differs from the local checkpoint. It checks each part against the root before using it.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/engine/ready.hpp"
#include "replica/transfer/state_source.hpp"

namespace breakwater {

// True, except in the mutants that install a fetched state without comparing it with its root.
bool checks_whole_state();

// One thread. Fetched data is kept in Table::staging, so it is not fetched again after a crash or a newer checkpoint.
class StateFetcher {
 public:
  // The ticks between polls of an idle donor. Also how long donors have to report that they hold the wanted checkpoint.
  static constexpr std::uint64_t kDonorPollTicks = 100;

  // `donors` may include `self`, which is never asked.
  StateFetcher(ReplicaId self, const std::vector<ReplicaId>& donors);

  const std::optional<Fetch>& target() const { return target_; }
  void start(const Fetch& target);
  void stop();
  // Replaces the donors, and stops the fetch. A donor may have the id `self`, if this learner replaces that member.
  void change_donors(const std::vector<ReplicaId>& donors);

  std::optional<RejectReason> admit(const StateAnswer& answer) const;
  // Returns the reason if the answer was useless, otherwise nothing.
  std::optional<RejectReason> take(const StateAnswer& answer);
  void tick();

  enum class State : std::uint8_t { working, complete, no_donor };
  // Looks for the wanted parts locally, and requests the rest. `local` is this replica's last checkpoint, or null.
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

  // Describes the progress of the fetch in one line, for the status report.
  std::string progress() const;
  std::uint64_t bytes() const { return bytes_; }

 private:
  enum class LeafStatus : std::uint8_t { missing, staged, local };
  struct Bucket {
    std::vector<Digest> leaves;  // in key order
    std::vector<LeafStatus> statuses;
    std::size_t missing = 0;  // leaves that are neither staged nor local
  };
  enum class Donor : std::uint8_t { unknown, holds, lacks, lied };  // what each donor has shown since the last start()
  using LocalCheckpoint = const FrozenCheckpoint*;

  bool differs(LocalCheckpoint local, std::uint32_t node) const {
    return local == nullptr || local->nodes[node] != nodes_[node];
  }
  void list_wanted_buckets(LocalCheckpoint local);
  std::expected<void, StoreError> find_locally(std::uint32_t index, Bucket& bucket, LocalCheckpoint local,
                                               const Store& store);
  void send_requests(LocalCheckpoint local, const Store& store);
  void fill(StateRequest& request, LocalCheckpoint local, const Store& store);
  std::vector<ReplicaId> donors_that(Donor answer) const;
  bool should_give_up();
  bool is_complete(LocalCheckpoint local) const;
  bool take_nodes(const StateAnswer::Given& given);
  bool take_bucket(const StateAnswer::Given& given);
  void open_bucket(std::uint32_t index, std::vector<Digest> leaves);
  void reopen_bucket(std::uint32_t index, Bucket earlier);
  bool take_leaves(const StateAnswer::Given& given);

  const ReplicaId self_;
  std::map<ReplicaId, Donor> donors_;
  Pull pull_;
  std::uint64_t next_id_ = 1, first_id_ = 1;  // the id of the next request, and of the first for this target
  std::uint64_t ticks_ = 0;                   // since the last start()
  std::uint64_t disputed_targets_ = 0;        // how many targets were given up although a donor held them

  std::optional<Fetch> target_;
  std::vector<Digest> nodes_;  // the target's nodes, as far as known
  std::vector<bool> known_;    // for each inner node: whether its descendants six levels down are known
  // In index order: the target's buckets that have leaves, and are known to differ from the local ones.
  std::optional<std::vector<std::uint32_t>> wanted_buckets_;
  std::uint32_t last_asked_ = 0;             // the bucket with which the last request ended
  std::map<std::uint32_t, Bucket> buckets_;  // the buckets that differ, once their leaves' digests are known
  std::set<std::uint32_t> to_search_;        // buckets whose leaves we must still look for locally
  // The buckets of earlier targets, by their digests. `statuses` is empty if their leaves were not searched for yet.
  std::map<Digest, Bucket> earlier_buckets_;
  // The digest of each bucket's latest version. Its staged leaves may have overwritten those of older versions.
  std::map<std::uint32_t, Digest> last_opened_;
  SequenceNumber local_sequence_;
  std::vector<Outgoing> requests_;
  std::vector<Record> staged_;
  std::uint64_t bytes_ = 0;
};

}  // namespace breakwater
