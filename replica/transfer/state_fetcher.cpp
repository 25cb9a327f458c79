// Fetches a checkpoint's state from donors. It walks down the Merkle tree, and asks only for the parts that differ.
#include "replica/transfer/state_fetcher.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <ranges>

#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "replica/leaf_keys.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kMaxEarlierBuckets = std::size_t{4} * StateTree::kBuckets;
constexpr std::size_t kLeavesPerStep = 16384;  // how many leaves one step searches for locally, in about 30 ms
constexpr std::uint32_t kRoot = 1;
constexpr std::uint32_t kMiddle = kStateNodesPerWant;  // the first node of the middle level, and its width
static_assert(kMiddle * kStateNodesPerWant == StateTree::kBuckets);

bool checks_each_part() { return !mutant(Mutant::one_donor_trusted); }

constexpr std::uint32_t node_of_bucket(std::uint32_t bucket) { return StateTree::kBuckets + bucket; }

// Whether this replica has no leaf of the bucket, so that digests would save nothing. find_locally() reports damage.
bool has_no_leaf_of(std::uint32_t bucket, const FrozenCheckpoint* local, const Store& store) {
  if (local != nullptr && local->nodes[node_of_bucket(bucket)] != Digest{}) return false;
  bool is_staged = false;
  const auto searched = store.scan(Table::staging, bucket_prefix(bucket), [&](ByteView stored, ByteView) {
    is_staged = is_in_bucket(stored, bucket);
    return false;
  });
  return searched && !is_staged;
}

std::size_t data_bytes(const StateAnswer& answer) {
  std::size_t bytes = 0;
  for (const StateAnswer::Given& given : answer.given) {
    bytes += given.digests.size() * Digest::kSize;
    for (const StateAnswer::Leaf& leaf : given.leaves) bytes += leaf.key.size() + leaf.value.size();
  }
  return bytes;
}

}  // namespace

bool checks_whole_state() { return checks_each_part() && !mutant(Mutant::installs_unverified); }

StateFetcher::StateFetcher(ReplicaId self, const std::vector<ReplicaId>& donors) : self_(self) {
  for (const ReplicaId id : donors) {
    if (id != self) donors_[id];
  }
}

void StateFetcher::change_donors(const std::vector<ReplicaId>& donors) {
  stop();
  staged_.clear();
  donors_.clear();
  for (const ReplicaId id : donors) donors_[id];
}

void StateFetcher::start(const Fetch& target) {
  for (auto& [id, donor] : donors_) donor = Donor::unknown;
  ticks_ = 0;
  requests_.clear();
  if (target_ && target_->sequence == target.sequence && target_->root == target.root) return;
  if (earlier_buckets_.size() > kMaxEarlierBuckets) earlier_buckets_.clear();
  for (auto& [index, bucket] : buckets_) {
    if (to_search_.contains(index)) bucket.statuses.clear();
    earlier_buckets_[nodes_[node_of_bucket(index)]] = std::move(bucket);
  }
  target_ = target;
  first_id_ = next_id_;
  pull_ = {};
  nodes_.assign(std::size_t{2} * StateTree::kBuckets, Digest{});
  nodes_[kRoot] = target.root;
  known_.assign(std::size_t{2} * kMiddle, false);
  wanted_buckets_.reset();
  buckets_.clear();
  to_search_.clear();
}

void StateFetcher::stop() {
  target_.reset();
  earlier_buckets_.clear();
  last_opened_.clear();
  requests_.clear();
  buckets_.clear();
  to_search_.clear();
  disputed_targets_ = 0;
}

// A late answer is as good as a prompt one, since every part is checked against the root.
std::optional<RejectReason> StateFetcher::admit(const StateAnswer& answer) const {
  const auto donor = donors_.find(answer.sender());
  const bool is_wanted = target_ && answer.checkpoint == target_->sequence && answer.id >= first_id_ &&
                         answer.id < next_id_ && donor != donors_.end() && donor->second != Donor::lied;
  return is_wanted ? std::nullopt : std::optional(RejectReason::unwanted_chunk);
}

std::optional<RejectReason> StateFetcher::take(const StateAnswer& answer) {
  if (const auto reason = admit(answer)) return reason;
  const std::size_t bytes = data_bytes(answer);
  bytes_ += bytes;
  pull_.received(answer.sender(), bytes);
  const bool is_new = pull_.answered(answer.sender(), answer.id);
  const bool is_true = std::ranges::all_of(answer.given, [&](const StateAnswer::Given& given) {
    if (answer.part == StatePart::nodes) return take_nodes(given);
    return answer.part == StatePart::bucket ? take_bucket(given) : take_leaves(given);
  });
  donors_[answer.sender()] = !is_true ? Donor::lied : answer.held ? Donor::holds : Donor::lacks;
  if (!is_true) return RejectReason::bad_chunk;
  return is_new ? std::nullopt : std::optional(RejectReason::unwanted_chunk);
}

bool StateFetcher::take_nodes(const StateAnswer::Given& given) {
  const bool is_known = given.index == kRoot || (known_[kRoot] && given.index / kMiddle == 1);
  const bool fits = is_known && given.digests.size() == kStateNodesPerWant;
  if (!fits || state_node_over(given.digests) != nodes_[given.index]) return false;
  std::ranges::copy(given.digests, nodes_.begin() + std::ptrdiff_t{given.index} * kStateNodesPerWant);
  known_[given.index] = true;
  wanted_buckets_.reset();
  for (std::uint32_t i = 0; given.index != kRoot && i < kStateNodesPerWant; ++i) {
    if (auto known = earlier_buckets_.extract(given.digests[i])) {
      reopen_bucket(given.index * kStateNodesPerWant + i - StateTree::kBuckets, std::move(known.mapped()));
    }
  }
  return true;
}

bool StateFetcher::take_bucket(const StateAnswer::Given& given) {
  if (given.index >= StateTree::kBuckets || !known_[node_of_bucket(given.index) / kStateNodesPerWant]) return false;
  std::vector<Digest> digests = given.digests;
  for (const StateAnswer::Leaf& leaf : given.leaves) digests.push_back(state_leaf(leaf.key, leaf.value));
  if (state_bucket_digest(digests) != nodes_[node_of_bucket(given.index)] && checks_each_part()) return false;
  open_bucket(given.index, std::move(digests));
  return take_leaves(given);
}

void StateFetcher::open_bucket(std::uint32_t index, std::vector<Digest> leaves) {
  if (buckets_.contains(index)) return;  // another donor was quicker
  const std::size_t count = leaves.size();
  buckets_[index] = {std::move(leaves), std::vector(count, LeafStatus::missing), count};
  to_search_.insert(index);
  last_opened_[index] = nodes_[node_of_bucket(index)];
}

// A new target shares most buckets with the last one, so reuse what is known about them. Hashing their leaves again
// would take so long that the donors would drop the new target too.
void StateFetcher::reopen_bucket(std::uint32_t index, Bucket earlier) {
  const auto last = last_opened_.find(index);
  if (earlier.statuses.empty() || last == last_opened_.end() || last->second != nodes_[node_of_bucket(index)])
    return open_bucket(index, std::move(earlier.leaves));
  buckets_.emplace(index, std::move(earlier));
}

bool StateFetcher::take_leaves(const StateAnswer::Given& given) {
  const auto found = buckets_.find(given.index);
  if (found == buckets_.end()) return false;
  Bucket& bucket = found->second;
  for (const StateAnswer::Leaf& leaf : given.leaves) {
    if (leaf.position >= bucket.leaves.size()) return false;
    const Digest digest = state_leaf(leaf.key, leaf.value);
    if (digest != bucket.leaves[leaf.position] && checks_each_part()) return false;
    if (bucket.statuses[leaf.position] != LeafStatus::missing) continue;
    bucket.leaves[leaf.position] = digest;
    bucket.statuses[leaf.position] = LeafStatus::staged;
    --bucket.missing;
    staged_.push_back({Table::staging, stored_leaf_key(leaf.key), leaf.value});
  }
  return true;
}

void StateFetcher::tick() {
  ++ticks_;
  pull_.tick();
}

void StateFetcher::list_wanted_buckets(LocalCheckpoint local) {
  wanted_buckets_.emplace();
  for (std::uint32_t middle = kMiddle; middle < 2 * kMiddle; ++middle) {
    if (!known_[kRoot] || !known_[middle] || !differs(local, middle)) continue;
    const std::uint32_t first = middle * kStateNodesPerWant;
    for (std::uint32_t node = first; node < first + kStateNodesPerWant; ++node) {
      if (differs(local, node) && nodes_[node] != Digest{}) wanted_buckets_->push_back(node - StateTree::kBuckets);
    }
  }
}

std::expected<void, StoreError> StateFetcher::find_locally(std::uint32_t index, Bucket& bucket, LocalCheckpoint local,
                                                           const Store& store) {
  std::map<Digest, std::size_t> wanted;
  for (std::size_t position = 0; position < bucket.leaves.size(); ++position) {
    if (bucket.statuses[position] == LeafStatus::missing) wanted[bucket.leaves[position]] = position;
  }
  const auto match_as = [&](LeafStatus found) {
    return [&, found](ByteView stored, ByteView value) {
      if (!is_in_bucket(stored, index)) return false;
      const auto match = wanted.find(state_leaf(leaf_key(stored), value));
      if (match != wanted.end()) {
        bucket.statuses[match->second] = found;
        --bucket.missing;
        wanted.erase(match);
      }
      return !wanted.empty();
    };
  };
  if (!wanted.empty() && local != nullptr) {
    const auto shown = local->leaves.scan(bucket_prefix(index), match_as(LeafStatus::local));
    if (!shown) return std::unexpected(shown.error());
  }
  if (wanted.empty()) return {};
  return store.scan(Table::staging, bucket_prefix(index), match_as(LeafStatus::staged));
}

std::expected<StateFetcher::State, StoreError> StateFetcher::advance(LocalCheckpoint local, const Store& store) {
  BW_ASSERT(target_);
  const SequenceNumber local_sequence = local == nullptr ? SequenceNumber(0) : local->sequence;
  if (local_sequence != local_sequence_) {
    // The local checkpoint has changed, so leaves that we found there may be gone.
    local_sequence_ = local_sequence;
    wanted_buckets_.reset();
    last_opened_.clear();
    for (auto& [index, bucket] : buckets_) {
      last_opened_[index] = nodes_[node_of_bucket(index)];
      for (LeafStatus& status : bucket.statuses) {
        if (status != LeafStatus::local) continue;
        status = LeafStatus::missing;
        ++bucket.missing;
      }
      if (bucket.missing > 0) to_search_.insert(index);
    }
  }
  // Search for leaves locally only when all fetched leaves have been written to the store.
  for (std::size_t leaves = 0; staged_.empty() && !to_search_.empty() && leaves < kLeavesPerStep;) {
    const std::uint32_t index = *to_search_.begin();
    Bucket& bucket = buckets_.at(index);
    if (auto done = find_locally(index, bucket, local, store); !done) return std::unexpected(done.error());
    leaves += bucket.leaves.size();
    to_search_.erase(index);
  }
  if (!wanted_buckets_) list_wanted_buckets(local);
  if (is_complete(local) && staged_.empty()) return State::complete;
  if (should_give_up()) return State::no_donor;
  send_requests(local, store);
  return State::working;
}

// Asks one donor for data, and polls the others: empty requests find out who holds the target, and make them keep it.
void StateFetcher::send_requests(LocalCheckpoint local, const Store& store) {
  const auto empty_request = [&] {
    return std::make_shared<StateRequest>(self_, next_id_++, target_->sequence, StatePart::nodes,
                                          std::vector<StateRequest::Want>{});
  };
  if (const auto donor = to_search_.empty() ? pull_.choose(donors_that(Donor::holds)) : std::nullopt) {
    const std::shared_ptr<StateRequest> request = empty_request();
    request->window = pull_.ask(*donor, request->id);
    fill(*request, local, store);
    requests_.push_back({*donor, request});
  }
  for (const auto& [id, donor] : donors_) {
    const std::uint64_t pause = donor == Donor::unknown ? 0 : kDonorPollTicks;
    if (donor != Donor::lied && pull_.poll(id, next_id_, pause)) requests_.push_back({id, empty_request()});
  }
}

std::vector<ReplicaId> StateFetcher::donors_that(Donor answer) const {
  std::vector<ReplicaId> ids;
  for (const auto& [id, donor] : donors_) {
    if (donor == answer) ids.push_back(id);
  }
  return ids;
}

// If one donor lacks the target, the group may have moved on, and the other donors may be silent or very slow. So give
// up after a while, and let the engine choose again. The time doubles with each attempt, so that one donor can finish.
bool StateFetcher::should_give_up() {
  const bool is_disputed = !donors_that(Donor::lacks).empty();
  if (donors_that(Donor::holds).empty())
    return donors_that(Donor::unknown).empty() || (is_disputed && ticks_ >= kDonorPollTicks);
  if (!is_disputed || ticks_ >> disputed_targets_ < 10 * kDonorPollTicks) return false;
  ++disputed_targets_;
  return true;
}

bool StateFetcher::is_complete(LocalCheckpoint local) const {
  if (!differs(local, kRoot)) return true;
  if (!known_[kRoot]) return false;
  for (std::uint32_t middle = kMiddle; middle < 2 * kMiddle; ++middle) {
    if (differs(local, middle) && !known_[middle]) return false;
  }
  return std::ranges::all_of(*wanted_buckets_, [&](std::uint32_t index) {
    const auto bucket = buckets_.find(index);
    return bucket != buckets_.end() && bucket->second.missing == 0;
  });
}

// Asks for the highest level of the tree that has gaps, and for about as many parts as the window holds. It begins
// after the last bucket of the previous request, because the answer to that request may still be under way.
void StateFetcher::fill(StateRequest& request, LocalCheckpoint local, const Store& store) {
  std::vector<StateRequest::Want>& wants = request.wants;
  const auto want_node = [&](std::uint32_t node) {
    if (differs(local, node) && !known_[node]) wants.push_back({node, {}});
  };
  want_node(kRoot);
  for (std::uint32_t middle = kMiddle; middle < 2 * kMiddle && known_[kRoot]; ++middle) want_node(middle);
  if (!wants.empty()) return;

  std::vector<std::uint32_t> order = *wanted_buckets_;
  std::ranges::rotate(order, std::ranges::upper_bound(order, last_asked_));
  const bool has_digests = std::ranges::all_of(order, [&](std::uint32_t index) { return buckets_.contains(index); });
  request.part = has_digests ? StatePart::leaves : StatePart::bucket;
  std::size_t room = request.window / (kMaxWindowBytes / kMaxStateLeaves);  // how many leaves fit the window
  for (const std::uint32_t index : order) {
    if (room == 0 || wants.size() == kMaxStateWants) break;
    const auto bucket = buckets_.find(index);
    if (has_digests ? bucket->second.missing == 0 : bucket != buckets_.end()) continue;
    std::vector<std::uint32_t>& positions = wants.emplace_back(StateRequest::Want{index, {}}).positions;
    last_asked_ = index;
    if (!has_digests && has_no_leaf_of(index, local, store)) positions.push_back(0);
    for (std::uint32_t position = 0; has_digests && position < bucket->second.statuses.size(); ++position) {
      if (bucket->second.statuses[position] == LeafStatus::missing && positions.size() < room)
        positions.push_back(position);
    }
    room -= has_digests ? positions.size() : std::min<std::size_t>(room, 4);
  }
}

std::expected<std::optional<std::vector<Record>>, StoreError> StateFetcher::installation(LocalCheckpoint local,
                                                                                         const Store& store) const {
  std::vector<Record> records;
  std::vector<Digest> buckets(StateTree::kBuckets);  // the bucket digests after the records are written
  for (std::uint32_t i = 0; local != nullptr && i < buckets.size(); ++i) buckets[i] = local->nodes[node_of_bucket(i)];
  const auto visit_bucket = [&](Table table, std::uint32_t index, const auto& visit) {
    return store.scan(table, bucket_prefix(index), [&](ByteView stored, ByteView value) {
      if (!is_in_bucket(stored, index)) return false;
      visit(Bytes(stored.begin(), stored.end()), value, state_leaf(leaf_key(stored), value));
      return true;
    });
  };
  const auto replace = [&](std::uint32_t index, const std::vector<Digest>& leaves) -> std::expected<void, StoreError> {
    std::set<Digest> wanted(leaves.begin(), leaves.end());
    std::map<Bytes, Digest> left;
    auto done = visit_bucket(Table::leaves, index, [&](Bytes stored, ByteView, const Digest& leaf) {
      if (wanted.erase(leaf) > 0) left.emplace(std::move(stored), leaf);
      else records.push_back({Table::leaves, std::move(stored), std::nullopt});
    });
    if (!done) return done;
    done = visit_bucket(Table::staging, index, [&](Bytes stored, ByteView value, const Digest& leaf) {
      if (wanted.erase(leaf) == 0) return;
      left.emplace(stored, leaf);
      records.push_back({Table::leaves, std::move(stored), Bytes(value.begin(), value.end())});
    });
    const auto digests = std::views::values(left);
    buckets[index] = state_bucket_digest(std::vector(digests.begin(), digests.end()));
    return done;
  };
  for (const auto& [index, bucket] : buckets_) {
    if (auto done = replace(index, bucket.leaves); !done) return std::unexpected(done.error());
  }
  // Buckets that are empty in the target.
  for (std::uint32_t middle = kMiddle; middle < 2 * kMiddle; ++middle) {
    for (std::uint32_t i = 0; i < kStateNodesPerWant && known_[middle]; ++i) {
      const std::uint32_t node = middle * kStateNodesPerWant + i;
      if (nodes_[node] != Digest{}) continue;
      if (auto done = replace(node - StateTree::kBuckets, {}); !done) return std::unexpected(done.error());
    }
  }
  const auto emptied = store.scan_keys(Table::staging, [&](ByteView stored) {
    records.push_back({Table::staging, Bytes(stored.begin(), stored.end()), std::nullopt});
    return true;
  });
  if (!emptied) return std::unexpected(emptied.error());
  const bool is_proved = state_node_over(std::move(buckets)) == target_->root;
  if (!is_proved && checks_whole_state()) return std::nullopt;
  return records;
}

std::string StateFetcher::progress() const {
  if (!target_) return "";
  std::size_t leaves = 0, missing = 0;
  for (const auto& [index, bucket] : buckets_) {
    leaves += bucket.leaves.size();
    missing += bucket.missing;
  }
  std::string donors;
  for (const ReplicaId id : donors_that(Donor::holds)) donors += fmt::format(" {}", id.value);
  return fmt::format("the state of checkpoint {}: {} of {} leaves that differ, {} KiB fetched, donors{}",
                     target_->sequence.value, leaves - missing, leaves, bytes_ / 1024,
                     donors.empty() ? " none" : donors);
}

}  // namespace breakwater
