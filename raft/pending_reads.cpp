#include "raft/pending_reads.hpp"

namespace breakwater::raft {

bool PendingReads::add(RequestPtr request, ReplicaId asked) {
  if (size() >= kMaxWaitingReads || readers_.count({request->client, asked}) >= kMaxReadsOfClient) return false;

  readers_.emplace(request->client, asked);
  new_.push_back({std::move(request), asked});
  return true;
}

void PendingReads::begin(SequenceNumber commit_index, std::uint64_t round) {
  for (Read& read : new_) waiting_.push_back({std::move(read.request), read.asked, commit_index, round});
  new_.clear();
}

std::optional<PendingReads::Read> PendingReads::take_confirmed(std::uint64_t confirmed_round, SequenceNumber executed) {
  if (waiting_.empty() || waiting_.front().round > confirmed_round || waiting_.front().index > executed) {
    return std::nullopt;
  }

  Read read = std::move(waiting_.front());
  waiting_.pop_front();
  readers_.erase(readers_.find({read.request->client, read.asked}));
  return read;
}

void PendingReads::clear() {
  new_.clear();
  waiting_.clear();
  readers_.clear();
}

}  // namespace breakwater::raft
