// Desks that send requests as fast as the replicas take them, and ignore the results.
#include <algorithm>

#include "breakwater/booking.hpp"
#include "crypto/batch.hpp"
#include "tests/system/overload/attacker.hpp"

namespace breakwater::overload {

namespace {

constexpr auto kFloodWait = std::chrono::milliseconds(2);  // the length of one wait for an answer
constexpr auto kLost = std::chrono::milliseconds(250);     // after this long without any answer, assume a loss
constexpr std::uint32_t kRound = 64;                       // requests
constexpr std::uint32_t kMaxOwed = 16;

// Each request is new and goes to all replicas. It has a valid signature, or the signature of another request, which
// takes a full verification to reject. To limit its rate, a desk asks every replica for its status after each round
// of requests. A replica may owe answers for at most kMaxOwed rounds, which is enough to keep it busy. So, except for
// these rounds, even the slowest replica has read every request that is counted as sent.
class Flood final : public Attacker {
 public:
  // The command is ordered and executed like any other, and refused: it leaves the honest load's suites alone.
  Flood(const ClusterDir& cluster, const DeskNames& names, bool well_signed)
      : Attacker(cluster), well_signed_(well_signed) {
    for (const std::string& name : names) {
      desks_.push_back(std::make_unique<Desk>(cluster, name, io_));
      transports_.push_back(&desks_.back()->client.transport());
    }
  }

  void attack_step() override {
    bool has_sent = false;
    for (const auto& desk : desks_) {
      if (std::ranges::any_of(desk->owed, [](const auto& replica) { return replica.second >= kMaxOwed; })) continue;
      send_round(*desk);
      has_sent = true;
    }
    ClientTransport::wait_any(transports_, has_sent ? std::chrono::milliseconds(0) : kFloodWait);
    for (const auto& desk : desks_) receive(*desk);
  }

 private:
  using Clock = ClientProxy::Clock;

  struct Desk : HostileClient {
    using HostileClient::HostileClient;
    Signature first = signed_request(identity, signer, next, refused_commands()).signature;
    std::map<ReplicaId, std::uint32_t> owed;       // the rounds that each replica has not answered
    Clock::time_point last_answer = Clock::now();  // of any replica
  };

  void send_round(Desk& desk) {
    for (std::uint32_t i = 0; i < kRound; ++i) {
      count_request();
      desk.next = desk.next.next();
      send_to_all(desk.client,
                  encode_frame(well_signed_ ? signed_request(desk.identity, desk.signer, desk.next, body_)
                                            : make_request(desk.identity.id, desk.next, body_, desk.first)));
    }
    send_to_all(desk.client, encode_frame(StatusQuery{false}));
    for (const ReplicaId id : replicas()) ++desk.owed[id];
  }

  static void receive(Desk& desk) {
    desk.client.transport().poll(std::chrono::milliseconds(0), [&](ReplicaId from, ByteView frame) {
      const auto answer = decode_answer_frame(frame);
      if (!answer || !std::holds_alternative<StatusReport>(*answer)) return;
      std::uint32_t& owed = desk.owed[from];
      owed -= owed > 0 ? 1 : 0;
      desk.last_answer = Clock::now();
    });
    if (Clock::now() - desk.last_answer < kLost) return;
    desk.owed.clear();
    desk.last_answer = Clock::now();
  }

  const bool well_signed_;
  const Bytes body_ = refused_commands();
  std::shared_ptr<ClientIo> io_ = make_client_io();
  std::vector<std::unique_ptr<Desk>> desks_;
  std::vector<ClientTransport*> transports_;
};

}  // namespace

std::unique_ptr<Attacker> make_flood(const ClusterDir& cluster, const DeskNames& desks, bool well_signed) {
  return std::make_unique<Flood>(cluster, desks, well_signed);
}

}  // namespace breakwater::overload
