// Reads without entries of their own: read-index (dissertation 6.4).
#include <algorithm>

#include "core/mutant.hpp"
#include "raft/engine.hpp"

namespace breakwater::raft {

// A new leader's state is up to date only after it has executed an entry of its own term. Until then the caller cannot
// tell whether a lease in that state has ended, so the read goes through the log.
bool RaftEngine::take_read(const RequestPtr& request, ReplicaId asked) {
  if (role_ != Role::leader || executed_ < term_start_index_) return false;
  if (last_ && !mutant(Mutant::reads_after_the_end)) return false;  // the next configuration may have changed the state
  return reads_.add(request, asked);
}

// A read must see everything that is committed now, provided that this replica still leads. The answers to a new round
// of heartbeats confirm that it does.
void RaftEngine::begin_reads() {
  if (!reads_.has_new()) return;
  send_heartbeats();
  reads_.begin(commit_, round_);
  confirm_reads();
}

void RaftEngine::drop_reads() {
  reads_.clear();
  relayed_reads_.clear();
}

void RaftEngine::confirm_reads() {
  std::vector<std::uint64_t> rounds = {round_};
  for (const auto& [peer, progress] : progress_) rounds.push_back(progress.round);
  std::ranges::sort(rounds, std::greater{});
  const std::uint64_t confirmed = rounds[config_.quorums.quorum - 1];

  while (std::optional<PendingReads::Read> read = reads_.take_confirmed(confirmed, executed_)) {
    if (read->asked == config_.self) {
      outbox_.ready().answer.push_back(std::move(read->request));
    } else {
      const Request& request = *read->request;
      const RequestKey key{request.client, request.number};
      outbox_.send_now(std::make_shared<ReadIndex>(config_.self, term_, key, request.digest, read->index), read->asked);
    }
  }
}

}  // namespace breakwater::raft
