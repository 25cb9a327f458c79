#include "replica/transfer/state_fetcher.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "replica/leaf_keys.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kMaxEarlierBuckets = std::size_t{4} * StateTree::kBuckets;
constexpr std::size_t kMaxAsked = 256;
constexpr std::size_t kLeavesPerStep = 16384;  // to look for locally; that takes some 30 ms
constexpr std::uint32_t kRoot = 1;
constexpr std::uint32_t kMiddle = kStateNodesPerWant;  // the level between the root and the buckets
static_assert(kMiddle * kStateNodesPerWant == StateTree::kBuckets);

bool checks_each_part() { return !mutant(Mutant::one_donor_trusted); }

constexpr std::uint32_t node_of_bucket(std::uint32_t bucket) { return StateTree::kBuckets + bucket; }

const StateRequest::Want* want_of(const std::vector<StateRequest::Want>& wants, std::uint32_t index) {
  const auto found = std::ranges::find(wants, index, &StateRequest::Want::index);
  return found == wants.end() ? nullptr : &*found;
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
  for (auto& [id, donor] : donors_) {
    donor.timeouts = std::min(donor.timeouts, 1u);  // a silent donor ranks last until it answers
    donor.lacks_target = false;
  }
  for (auto& [id, asked] : asked_) {
    if (!std::exchange(asked.is_overdue, true)) release(asked);
  }
  requests_.clear();
  if (target_ && target_->sequence == target.sequence && target_->root == target.root) return;
  asked_.clear();
  if (earlier_buckets_.size() > kMaxEarlierBuckets) earlier_buckets_.clear();
  for (auto& [index, bucket] : buckets_) {
    if (to_search_.contains(index)) bucket.places.clear();
    earlier_buckets_[nodes_[node_of_bucket(index)]] = std::move(bucket);
  }
  // If the time was too short, the next cycle through the targets gets more. It grows slowly: a liar can use it up.
  const bool begins_cycle = target_ && target.sequence < target_->sequence;
  if (begins_cycle && std::exchange(time_ran_out_, false)) ticks_per_target_ += kNewerTicks;
  target_ = target;
  // The engine returns to a target when it has found none better. Then a single donor must get time to finish.
  asked_for_newer_ = target.sequence <= highest_tried_ ? std::optional(ticks_) : std::nullopt;
  if (!asked_for_newer_) ticks_per_target_ = kNewerTicks;
  highest_tried_ = std::max(highest_tried_, target.sequence);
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
  nodes_asked_.clear();
  buckets_asked_.clear();
  asked_.clear();
  requests_.clear();
  buckets_.clear();
  to_search_.clear();
  for (auto& [id, donor] : donors_) donor.in_flight = 0;
}

// Parts that did not arrive may be requested again, from any donor.
void StateFetcher::release(const SentRequest& asked) {
  Donor& donor = donors_.at(asked.donor);
  --donor.in_flight;
  for (const StateRequest::Want& want : asked.wants) {
    if (asked.part == StatePart::nodes) nodes_asked_.erase(want.index);
    if (asked.part == StatePart::bucket) buckets_asked_.erase(want.index);
    if (asked.part != StatePart::leaves) continue;
    Bucket& bucket = buckets_.at(want.index);
    for (const std::uint32_t place : want.places) {
      if (bucket.places[place] == LeafStatus::asked)
        bucket.places[place] = asked.is_overdue ? LeafStatus::overdue : LeafStatus::missing;
    }
  }
}

// A late answer is as good as a prompt one, since the root proves it. So a slow network needs no longer timeout, and a
// slow liar cannot keep the other donors from sending a part.
std::optional<RejectReason> StateFetcher::admit(const StateAnswer& answer) const {
  const auto asked = asked_.find(answer.id);
  const bool is_wanted = target_ && asked != asked_.end() && asked->second.donor == answer.sender() &&
                         asked->second.part == answer.part && answer.checkpoint == target_->sequence;
  return is_wanted ? std::nullopt : std::optional(RejectReason::unwanted_chunk);
}

std::optional<RejectReason> StateFetcher::take(const StateAnswer& answer) {
  if (const auto reason = admit(answer)) return reason;
  const SentRequest asked = std::move(asked_.extract(answer.id).mapped());
  Donor& donor = donors_.at(asked.donor);
  bool is_valid = true;
  for (const StateAnswer::Given& given : answer.given) {
    switch (answer.part) {
      case StatePart::nodes: is_valid = take_nodes(given, asked); break;
      case StatePart::bucket: is_valid = take_bucket(given, asked); break;
      case StatePart::leaves: is_valid = take_leaves(given, asked); break;
    }
    if (!is_valid) break;
  }
  const bool is_late = asked.is_overdue;
  if (!is_late) release(asked);
  donor.quiet_since = ticks_;
  // A donor answers in order, so what it still owes from before is lost.
  std::erase_if(asked_, [&](const auto& a) {
    return a.second.donor == asked.donor && a.second.is_overdue && a.first < answer.id;
  });
  if (!answer.held) {
    donor.lacks_target = true;
    return std::nullopt;
  }
  if (is_valid && !answer.given.empty()) {
    last_part_at_ = ticks_;
    donor.timeouts -=
        is_late ? std::min(donor.timeouts, 1u) : donor.timeouts;  // a slow donor gets one request per answer
    return std::nullopt;
  }
  // The donor sent a wrong part or no part. A correct donor that holds the checkpoint never does that.
  donor.banned_until = ticks_ + kBanTicks;
  return RejectReason::bad_chunk;
}

bool StateFetcher::take_nodes(const StateAnswer::Given& given, const SentRequest& asked) {
  const bool fits = want_of(asked.wants, given.index) != nullptr && given.digests.size() == kStateNodesPerWant;
  if (!fits || state_node_over(given.digests) != nodes_[given.index]) return false;
  std::ranges::copy(given.digests, nodes_.begin() + std::ptrdiff_t{given.index} * kStateNodesPerWant);
  known_[given.index] = true;
  wanted_buckets_.reset();
  for (std::uint32_t i = 0; given.index != kRoot && i < kStateNodesPerWant; ++i) {
    if (auto known = earlier_buckets_.extract(given.digests[i])) {
      reopen_bucket(given.index * kStateNodesPerWant + i - StateTree::kBuckets, std::move(known.mapped()));
    }
  }
  bytes_ += given.digests.size() * Digest::kSize;
  return true;
}

bool StateFetcher::take_bucket(const StateAnswer::Given& given, const SentRequest& asked) {
  if (want_of(asked.wants, given.index) == nullptr) return false;
  const bool is_proved = state_bucket_digest(given.digests) == nodes_[node_of_bucket(given.index)];
  if (!is_proved && checks_each_part()) return false;
  bytes_ += given.digests.size() * Digest::kSize;
  open_bucket(given.index, given.digests);
  return true;
}

void StateFetcher::open_bucket(std::uint32_t index, std::vector<Digest> leaves) {
  if (buckets_.contains(index)) return;  // another donor was quicker
  const std::size_t count = leaves.size();
  buckets_[index] = {std::move(leaves), std::vector(count, LeafStatus::missing), count};
  to_search_.insert(index);
  last_opened_[index] = nodes_[node_of_bucket(index)];
}

// A new target shares most buckets with the last one. Hashing their leaves again would take so long that the donors
// drop the new target too.
void StateFetcher::reopen_bucket(std::uint32_t index, Bucket earlier) {
  const auto last = last_opened_.find(index);
  if (earlier.places.empty() || last == last_opened_.end() || last->second != nodes_[node_of_bucket(index)])
    return open_bucket(index, std::move(earlier.leaves));
  std::ranges::replace(earlier.places, LeafStatus::overdue, LeafStatus::missing);
  buckets_.emplace(index, std::move(earlier));
}

bool StateFetcher::take_leaves(const StateAnswer::Given& given, const SentRequest& asked) {
  const StateRequest::Want* want = want_of(asked.wants, given.index);
  if (want == nullptr || given.leaves.empty()) return false;
  Bucket& bucket = buckets_.at(given.index);
  std::set<std::uint32_t> seen;
  for (const StateAnswer::Leaf& leaf : given.leaves) {
    if (!std::ranges::binary_search(want->places, leaf.place)) return false;
    if (!seen.insert(leaf.place).second) return false;  // given twice
    const bool is_proved = state_leaf(leaf.key, leaf.value) == bucket.leaves[leaf.place];
    if (!is_proved && checks_each_part()) return false;
    if (bucket.places[leaf.place] == LeafStatus::staged || bucket.places[leaf.place] == LeafStatus::local) continue;
    if (!is_proved) bucket.leaves[leaf.place] = state_leaf(leaf.key, leaf.value);
    bucket.places[leaf.place] = LeafStatus::staged;
    --bucket.missing;
    bytes_ += leaf.key.size() + leaf.value.size();
    staged_.push_back({Table::staging, stored_leaf_key(leaf.key), leaf.value});
  }
  return true;
}

void StateFetcher::tick() {
  ++ticks_;
  // Try silent donors again: the only one that answers may be a liar that gives one leaf a second.
  if (ticks_ % kNewerTicks == 0) {
    for (auto& [id, donor] : donors_) {
      if (donor.in_flight == 0) donor.timeouts = 0;
    }
  }
  for (auto& [id, asked] : asked_) {
    if (asked.is_overdue || ticks_ < asked.deadline) continue;
    ++donors_.at(asked.donor).timeouts;
    asked.is_overdue = true;
    release(asked);
  }
  while (asked_.size() > kMaxAsked && asked_.begin()->second.is_overdue) asked_.erase(asked_.begin());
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
  for (std::size_t place = 0; place < bucket.leaves.size(); ++place) {
    if (bucket.places[place] == LeafStatus::missing) wanted[bucket.leaves[place]] = place;
  }
  const auto match_as = [&](LeafStatus found) {
    return [&, found](ByteView stored, ByteView value) {
      if (!is_in_bucket(stored, index)) return false;
      const auto match = wanted.find(state_leaf(leaf_key(stored), value));
      if (match != wanted.end()) {
        bucket.places[match->second] = found;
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
      for (LeafStatus& place : bucket.places) {
        if (place != LeafStatus::local) continue;
        place = LeafStatus::missing;
        ++bucket.missing;
      }
      if (bucket.missing > 0) to_search_.insert(index);
    }
  }
  // Look only when all fetched leaves are in the store.
  for (std::size_t leaves = 0; staged_.empty() && !to_search_.empty() && leaves < kLeavesPerStep;) {
    const std::uint32_t index = *to_search_.begin();
    Bucket& bucket = buckets_.at(index);
    if (auto done = find_locally(index, bucket, local, store); !done) return std::unexpected(done.error());
    leaves += bucket.leaves.size();
    to_search_.erase(index);
  }
  if (!wanted_buckets_) list_wanted_buckets(local);
  if (is_complete(local) && staged_.empty()) return State::complete;
  while (const std::optional<ReplicaId> donor = choose_donor()) {
    auto next = next_wants(local);
    if (!next) break;
    const std::uint64_t id = next_id_++;
    Donor& chosen = donors_.at(*donor);
    ++chosen.in_flight;
    chosen.quiet_since = ticks_;
    const std::uint64_t timeout = kTimeoutTicks << chosen.timeouts;
    requests_.push_back(
        {*donor, std::make_shared<StateRequest>(self_, id, target_->sequence, next->first, next->second)});
    asked_[id] = {*donor, next->first, std::move(next->second), ticks_ + timeout};
  }
  return has_donor() ? State::working : State::no_donor;
}

// Some donors may have moved to a newer checkpoint while the rest are silent. Waiting for the silent ones would block a
// group that needs this replica, so we periodically ask for the newer checkpoint first. We do the same if more than f
// donors lack the target, because the rest may be liars that send one leaf a second.
bool StateFetcher::has_donor() {
  const auto any = [&](auto holds) { return std::ranges::any_of(donors_, holds); };
  const bool has_usable = any([&](const auto& d) { return is_usable(d.second); });
  const bool has_prompt = any([&](const auto& d) { return is_usable(d.second) && d.second.timeouts == 0; });
  const auto lacking =
      static_cast<std::size_t>(std::ranges::count_if(donors_, [](const auto& d) { return d.second.lacks_target; }));
  const bool some_lack_it = lacking > 0, honest_ones_do = lacking > donors_.size() / 3;
  if ((has_prompt && !honest_ones_do) || (has_usable && !some_lack_it)) return true;
  const bool makes_progress = ticks_ - last_part_at_ < kNewerTicks;
  const std::uint64_t allowed = makes_progress ? ticks_per_target_ : kNewerTicks;
  const bool all_are_overdue = !any([](const auto& d) { return d.second.in_flight > 0; });
  if ((some_lack_it || all_are_overdue) && (!asked_for_newer_ || ticks_ - *asked_for_newer_ >= allowed)) {
    time_ran_out_ |= asked_for_newer_ && makes_progress;
    asked_for_newer_ = ticks_;
    return false;
  }
  return has_usable ||
         std::ranges::any_of(asked_, [&](const auto& a) { return !donors_.at(a.second.donor).lacks_target; });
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

// Prefers the next level of the tree, so that there is always enough to ask for. Returns as many parts of one kind as
// fit in a request.
std::optional<std::pair<StatePart, std::vector<StateRequest::Want>>> StateFetcher::next_wants(LocalCheckpoint local) {
  std::vector<StateRequest::Want> wants;
  const auto want_node = [&](std::uint32_t node) {
    if (differs(local, node) && !known_[node] && nodes_asked_.insert(node).second) wants.push_back({node, {}});
  };
  want_node(kRoot);
  for (std::uint32_t middle = kMiddle; middle < 2 * kMiddle && known_[kRoot] && wants.size() < kMaxStateWants;
       ++middle) {
    want_node(middle);
  }
  if (!wants.empty()) return std::pair(StatePart::nodes, std::move(wants));

  for (const std::uint32_t index : *wanted_buckets_) {
    if (wants.size() == kMaxStateWants) break;
    if (!buckets_.contains(index) && buckets_asked_.insert(index).second) wants.push_back({index, {}});
  }
  if (!wants.empty()) return std::pair(StatePart::bucket, std::move(wants));

  wants = want_leaves(LeafStatus::missing);
  if (wants.empty()) wants = want_leaves(LeafStatus::overdue);  // last, because they may still come
  if (!wants.empty()) return std::pair(StatePart::leaves, std::move(wants));
  return std::nullopt;
}

std::vector<StateRequest::Want> StateFetcher::want_leaves(LeafStatus which) {
  std::vector<StateRequest::Want> wants;
  std::size_t places = 0;
  for (const std::uint32_t index : *wanted_buckets_) {
    const auto found = buckets_.find(index);
    if (found == buckets_.end() || found->second.missing == 0 || to_search_.contains(index)) continue;
    if (wants.size() == kMaxStateWants || places == kMaxStateLeaves) break;
    Bucket& bucket = found->second;
    StateRequest::Want want{index, {}};
    for (std::uint32_t place = 0; place < bucket.places.size() && places < kMaxStateLeaves; ++place) {
      if (bucket.places[place] != which) continue;
      bucket.places[place] = LeafStatus::asked;
      want.places.push_back(place);
      ++places;
    }
    if (!want.places.empty()) wants.push_back(std::move(want));
  }
  return wants;
}

// Overdue requests still count against a donor's window, or answers would pile up on a narrow link. But they may be
// lost. So a quiet donor gets one more, after a pause that doubles.
bool StateFetcher::has_capacity(ReplicaId id) const {
  const auto owed =
      static_cast<std::size_t>(std::ranges::count_if(asked_, [&](const auto& a) { return a.second.donor == id; }));
  if (owed < kWindow) return true;
  return ticks_ - donors_.at(id).quiet_since >= kTimeoutTicks << std::min<std::size_t>(owed - kWindow + 1, 4);
}

bool StateFetcher::is_usable(const Donor& donor) const {
  return !donor.lacks_target && donor.timeouts < kMaxTimeouts && donor.banned_until <= ticks_;
}

// Picks the donor that was silent least often, then the least busy one; ties take turns. The next level may depend on a
// single part, so a donor that owes an answer does not get that part while another donor has capacity.
std::optional<ReplicaId> StateFetcher::choose_donor() {
  std::optional<ReplicaId> chosen;
  std::pair<std::uint32_t, std::size_t> minimum(kMaxTimeouts, kWindow);
  const auto count = static_cast<std::uint32_t>(donors_.size());
  for (std::uint32_t i = 0; i < count; ++i) {
    const auto& [id, donor] = *std::next(donors_.begin(), (next_donor_ + i) % count);
    const std::pair load(donor.timeouts, donor.in_flight);
    if (!is_usable(donor) || donor.in_flight == kWindow || load >= minimum || !has_capacity(id)) continue;
    minimum = load;
    chosen = id;
  }
  if (chosen) ++next_donor_;
  return chosen;
}

std::expected<std::optional<std::vector<Record>>, StoreError> StateFetcher::installation(LocalCheckpoint local,
                                                                                         const Store& store) const {
  std::vector<Record> records;
  std::vector<Digest> buckets;  // the bucket digests after the records are written
  buckets.reserve(StateTree::kBuckets);
  for (std::uint32_t index = 0; index < StateTree::kBuckets; ++index) {
    buckets.push_back(local == nullptr ? Digest{} : local->nodes[node_of_bucket(index)]);
  }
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
    std::vector<Digest> digests;
    digests.reserve(left.size());
    for (const auto& [stored, leaf] : left) digests.push_back(leaf);
    buckets[index] = state_bucket_digest(digests);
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
  const auto emptied = store.scan(Table::staging, {}, [&](ByteView stored, ByteView) {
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
  for (const auto& [id, donor] : donors_) {
    if (is_usable(donor)) donors += fmt::format(" {}", id.value);
  }
  return fmt::format("the state of checkpoint {}: {} of {} leaves that differ, {} KiB fetched, donors{}",
                     target_->sequence.value, leaves - missing, leaves, bytes_ / 1024,
                     donors.empty() ? " none" : donors);
}

}  // namespace breakwater
