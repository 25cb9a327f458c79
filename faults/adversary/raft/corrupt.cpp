// A replica that flips bits in every third message. The channel protects against third parties, not against the sender.
#include "crypto/batch.hpp"
#include "faults/adversary/raft/adversary.hpp"

namespace breakwater::adversary {

namespace {

using namespace raft;

constexpr std::uint64_t kBit = 1;

// The parts are flipped in turn. A message that lacks the part stays unchanged.
enum class RaftPart { batch, index, verdict, term };
constexpr std::uint64_t kRaftParts = 4;

class RaftCorrupter final : public RaftAdversary {
 public:
  using RaftAdversary::RaftAdversary;

 protected:
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    if (is_active() && sent_++ % 3 == 2) outbound.message = damaged(outbound.message);
    out.push_back(std::move(outbound));
  }

 private:
  RaftPart part() const { return static_cast<RaftPart>(sent_ / 3 % kRaftParts); }

  MessagePtr damaged(const MessagePtr& message) const {
    if (const auto* append = dynamic_cast<const AppendEntries*>(message.get())) return damaged_append(*append);
    if (const auto* result = dynamic_cast<const AppendEntriesResult*>(message.get())) return damaged_result(*result);
    if (const auto* vote = dynamic_cast<const RequestVoteResult*>(message.get())) {
      auto changed = std::make_shared<RequestVoteResult>(*vote);
      if (part() == RaftPart::term) changed->term.value ^= kBit;
      if (part() == RaftPart::verdict) changed->granted = !vote->granted;
      return changed;
    }
    return message;
  }

  MessagePtr damaged_append(const AppendEntries& m) const {
    auto changed = std::make_shared<AppendEntries>(m);
    changed->acknowledged = {};  // or the follower would take its sound store for an old copy
    switch (part()) {
      case RaftPart::batch:
        for (Entry& entry : changed->entries) entry.batch = damaged_batch(entry.batch);
        break;
      case RaftPart::index: changed->previous_index.value ^= kBit; break;
      case RaftPart::verdict: changed->leader_commit.value ^= kBit; break;
      case RaftPart::term: changed->previous_term.value ^= kBit; break;
    }
    return changed;
  }

  MessagePtr damaged_result(const AppendEntriesResult& m) const {
    auto changed = std::make_shared<AppendEntriesResult>(m);
    switch (part()) {
      case RaftPart::batch: break;
      case RaftPart::index: changed->index.value ^= kBit; break;
      case RaftPart::verdict: changed->success = !m.success; break;
      case RaftPart::term: changed->term.value ^= kBit; break;
    }
    return changed;
  }

  // Damages the commands. The rest of a request does not matter here, and a batch that does not decode never arrives.
  BatchPtr damaged_batch(const BatchPtr& batch) const {
    if (batch == nullptr) return batch;
    std::vector<RequestPtr> requests = batch->requests;
    const Request& whole = *requests.front();
    Bytes body = whole.body;
    body[sent_ % body.size()] ^= kBit;
    if (!decode_commands(body)) return batch;
    requests.front() =
        std::make_shared<const Request>(make_request(whole.client, whole.number, std::move(body), whole.signature));
    return make_batch(batch->time, std::move(requests));
  }

  std::uint64_t sent_ = 0;
};

}  // namespace

std::unique_ptr<Engine> make_raft_corrupter(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                            const raft::Config& config) {
  return std::make_unique<RaftCorrupter>(std::move(correct), strategy, config);
}

}  // namespace breakwater::adversary
