// A desk that sends requests as fast as the replicas take them, and ignores the results.
#include <algorithm>

#include "bench/live/attacks/attacks.hpp"
#include "breakwater/booking.hpp"
#include "crypto/batch.hpp"

namespace breakwater {

namespace {

constexpr auto kFloodWait = std::chrono::milliseconds(2);  // the length of one wait for an answer
constexpr auto kLost = std::chrono::milliseconds(1000);    // after this long without any answer, assume a loss
constexpr std::uint32_t kRound = 64;                       // requests
constexpr std::uint32_t kMaxOwed = 16;

// Each request is new and goes to all replicas. It has a valid signature, or the signature of another request, which
// takes a full verification to reject. To limit its rate, the desk asks every replica for its status after each round
// of requests. A replica may owe answers for at most kMaxOwed rounds, which is enough to keep it busy. So, except for
// these rounds, even the slowest replica has read every request that is counted as sent.
class Flood final : public LiveAttack {
 public:
  // The command is ordered and executed like any other, and refused: it leaves the honest load's suites alone.
  Flood(const ClusterDir& cluster, const std::string& desk, bool well_signed)
      : LiveAttack(cluster),
        desk_(cluster, desk),
        identity_(identity_of(cluster, desk)),
        signer_(signer_of(cluster, desk)),
        well_signed_(well_signed),
        body_(refused_commands()),
        first_(signed_request(identity_, signer_, next_, body_)) {
    for (const ReplicaId id : replicas()) owed_[id] = 0;
    last_answer_ = Clock::now();
  }

  void attack_step() override {
    if (may_send()) send_round();
    receive();
  }

 private:
  using Clock = ClientProxy::Clock;

  bool may_send() const {
    return std::ranges::all_of(owed_, [](const auto& replica) { return replica.second < kMaxOwed; });
  }

  void send_round() {
    for (std::uint32_t i = 0; i < kRound; ++i) {
      count_request();
      send_to_all(desk_, next_frame());
    }
    send_to_all(desk_, encode_frame(StatusQuery{false}));
    for (auto& [id, owed] : owed_) ++owed;
  }

  Bytes next_frame() {
    next_ = next_.next();
    if (well_signed_) return encode_frame(signed_request(identity_, signer_, next_, body_));
    return encode_frame(make_request(identity_.id, next_, body_, first_.signature));
  }

  void receive() {
    const auto wait = may_send() ? std::chrono::milliseconds(0) : kFloodWait;
    ClientTransport::wait_any({&desk_.transport()}, wait);
    desk_.transport().poll(std::chrono::milliseconds(0), [&](ReplicaId from, ByteView frame) {
      const auto answer = decode_answer_frame(frame);
      if (!answer || !std::holds_alternative<StatusReport>(*answer)) return;
      std::uint32_t& owed = owed_.at(from);
      owed -= owed > 0 ? 1 : 0;
      last_answer_ = Clock::now();
    });
    if (Clock::now() - last_answer_ < kLost) return;
    for (auto& [id, owed] : owed_) owed = 0;
    last_answer_ = Clock::now();
  }

  ClusterClient desk_;
  const ClientIdentity identity_;
  Ed25519Signer signer_;
  const bool well_signed_;
  const Bytes body_;
  RequestNumber next_{1};
  const Request first_;
  std::map<ReplicaId, std::uint32_t> owed_;  // the rounds that each replica has not answered
  Clock::time_point last_answer_;            // when the last answer of any replica arrived
};

}  // namespace

std::unique_ptr<LiveAttack> make_flood(const ClusterDir& cluster, const DeskNames& desks, bool well_signed) {
  return std::make_unique<Flood>(cluster, desks.front(), well_signed);
}

}  // namespace breakwater
