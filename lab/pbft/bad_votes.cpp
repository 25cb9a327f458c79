// The strategy `bad-votes`: a replica that floods its peers with votes and proofs whose signatures are invalid. The
// receiver needs a full verification to reject each of them.
#include "crypto/hash/digest.hpp"
#include "lab/pbft/adversary.hpp"

namespace breakwater::adversary {

namespace {

class BadVoter final : public PbftAdversary {
 public:
  explicit BadVoter(AdversaryParts& parts)
      : PbftAdversary(parts), kb_per_s_(std::min(parts.strategy.own_option.value_or(kDefaultKbPerS), kMaxKbPerS)) {}

  // Computes the bytes to send from the wall clock, not from the number of ticks, because a busy machine skips ticks.
  void tick(AgreedTime wall_clock) override {
    constexpr std::uint64_t kMaxUs = 100'000;
    if (wall_clock > last_tick_) due_bytes_ += kb_per_s_ * std::min(wall_clock.value - last_tick_.value, kMaxUs) / 1000;
    last_tick_ = wall_clock;
    PbftAdversary::tick(wall_clock);
  }

 protected:
  void add_unsolicited(std::vector<Outbound>& out) override {
    for (; due_bytes_ >= kVoteBytes; due_bytes_ -= kVoteBytes) out.push_back({std::nullopt, next_vote(), std::nullopt});
  }

 private:
  // The rate to each peer in kB/s, which equals bytes per millisecond. The default is low enough for a simulated group.
  static constexpr std::uint64_t kDefaultKbPerS = 400, kMaxKbPerS = 1'000'000;
  static constexpr std::uint64_t kVoteBytes = 256;  // the approximate size of a frame
  static constexpr std::uint64_t kSlots = 64;       // it votes in this many slots after the last decided one

  // The vote's view, slot and form are correct. Its signature is a real signature of a different statement, because
  // random bytes would be cheap to reject.
  MessagePtr next_vote() {
    const std::uint64_t count = sent_++;
    const Digest made_up = hash("made up", Writer().u64(count).take());
    const SequenceNumber n = status().chosen.plus(1 + count % kSlots);
    const ReplicaId primary = config_.primary_of(status().view);
    if (count % 3 == 0) return std::make_shared<pbft::Commit>(badly_signed(StatementKind::commit, self_, n, made_up));
    if (count % 3 == 1 && primary != self_) {  // a primary sends no prepares
      return std::make_shared<pbft::Prepare>(badly_signed(StatementKind::prepare, self_, n, made_up),
                                             config_.signatory(primary), unrelated_signature_);
    }
    // A false proof that another replica voted twice.
    const Quorums& quorums = config_.quorums;
    const ReplicaId other = quorums.ids()[(quorums.index_of(config_.self) + 1) % quorums.n];
    return std::make_shared<pbft::Proof>(config_.self, badly_signed(StatementKind::commit, other, n, made_up),
                                         badly_signed(StatementKind::commit, other, n, hash("made up", made_up.view())),
                                         Bytes{});
  }

  SignedStatement badly_signed(StatementKind kind, ReplicaId signer, SequenceNumber n, const Digest& digest) const {
    return {{kind, config_.cluster, config_.signatory(signer), status().view, n, digest}, unrelated_signature_};
  }

  const std::uint64_t kb_per_s_;
  const Signature unrelated_signature_ =
      byzantine_signer_.sign(StatementKind::commit, ViewNumber(0), SequenceNumber(0), kNullDigest).signature;
  AgreedTime last_tick_;
  std::uint64_t due_bytes_ = 0;
  std::uint64_t sent_ = 0;
};

}  // namespace

std::unique_ptr<Engine> make_bad_voter(AdversaryParts& parts) { return std::make_unique<BadVoter>(parts); }

}  // namespace breakwater::adversary
