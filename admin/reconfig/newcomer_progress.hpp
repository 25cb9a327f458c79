// Tracks whether a change's new members (newcomers) are catching up, from the reports of the present members (donors).
#pragma once

#include <map>
#include <set>

#include "core/quorum.hpp"

namespace breakwater {

// A newcomer counts as catching up when a weak quorum of donors has got new requests from it, so Byzantine donors
// cannot fake that. Members that stay never count, because a Byzantine one could ask for data forever. One thread.
class NewcomerProgress {
 public:
  using Counts = std::map<ReplicaId, std::uint64_t>;  // see GroupReport::catch_up_requests

  // `weak` is the size of a weak quorum of the present configuration.
  NewcomerProgress(std::set<ReplicaId> newcomers, std::size_t weak) : newcomers_(std::move(newcomers)), weak_(weak) {}

  // Notes how many requests a donor has got from each newcomer. A donor's first report is only the baseline.
  void record(ReplicaId donor, const Counts& counts) {
    const auto [before, is_first] = counts_.try_emplace(donor);
    for (const auto& [id, count] : counts) {
      if (!is_first && newcomers_.contains(id) && count > before->second[id]) donors_of_[id].insert(donor);
    }
    before->second = counts;
  }
  bool has_asked(ReplicaId id) const { return donors_of_.contains(id); }
  // Whether a weak quorum has got requests from that newcomer since this function last returned true for it.
  bool take_progress(ReplicaId id) {
    if (!has_asked(id) || donors_of_[id].size() < weak_) return false;
    donors_of_[id].clear();
    return true;
  }

 private:
  std::set<ReplicaId> newcomers_;
  std::size_t weak_;
  std::map<ReplicaId, Counts> counts_;  // by donor
  std::map<ReplicaId, std::set<ReplicaId>> donors_of_;
};

}  // namespace breakwater
