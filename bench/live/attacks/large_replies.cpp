// Desks whose requests are small and whose answers are large.
#include "app/admin/process/live_group.hpp"
#include "bench/live/attacks/attacks.hpp"
#include "booking/commands.hpp"

namespace breakwater {

namespace {

const std::string kListedVoyage = "Leviathan";

// Opens a voyage with so many suites that its listing is slow and has 260 KB.
void open_large_voyage(const ClusterDir& cluster) {
  ClusterClient client(cluster, "operator");
  client.client().greet();
  const booking::Open open{kListedVoyage, "C", booking::kMaxSuitesPerClass, {}};
  bool is_open = false;
  client.submit({booking::encode(open)}, std::chrono::seconds(10),
                [&](const Outcome& outcome) { is_open = outcome.status == ReplyStatus::executed; });
  while (client.outstanding() > 0) pump({&client});
  if (!is_open) throw UserError("the group did not open a voyage for the attacker");
}

Bytes lists_of_it(std::size_t how_many) {
  const booking::Show show{kListedVoyage, std::nullopt, std::nullopt};
  return encode_commands(std::vector<Bytes>(how_many, booking::encode(show)));
}
// Fills a request with listings. A client may run two of them per slot (kMaxExtraWork); the others are refused.
Bytes many_lists() { return lists_of_it(kMaxCommandsPerRequest); }

// Sends 64 requests full of listings at once, and then kPerS per second. Reads no answer.
class HeavyRequests final : public LiveAttack {
 public:
  HeavyRequests(const ClusterDir& cluster, const std::string& desk)
      : LiveAttack(cluster),
        identity_(identity_of(cluster, desk)),
        signer_(signer_of(cluster, desk)),
        desk_(deaf(cluster), desk) {
    open_large_voyage(cluster);
  }

  void turn() override {
    for (std::uint64_t due = std::exchange(at_once_, 0) + pace_.await(); due > 0; --due) {
      next_ = next_.next();
      count_request();
      send_to_all(desk_, encode_frame(signed_request(identity_, signer_, next_, body_)));
    }
    flush(desk_);
  }

 private:
  static constexpr double kPerS = 20;

  const ClientIdentity identity_;
  Ed25519Signer signer_;
  ClusterClient desk_;
  const Bytes body_ = many_lists();
  RequestNumber next_{1};  // the number of the opening request
  std::uint64_t at_once_ = 64;
  Cadence pace_{kPerS};
};

// Repeats one request again and again. The request executes once, and its cached answer has 520 KB.
class RepeatedRequest final : public LiveAttack {
 public:
  RepeatedRequest(const ClusterDir& cluster, const std::string& desk, bool reads)
      : LiveAttack(cluster), desk_(reads ? cluster : deaf(cluster), desk), reads_(reads), pace_(reads ? 1000 : 100) {
    open_large_voyage(cluster);
    Ed25519Signer signer = signer_of(cluster, desk);
    request_ = encode_frame(signed_request(identity_of(cluster, desk), signer, RequestNumber(2), many_lists()));
  }

  void turn() override {
    for (std::uint64_t due = pace_.await(); due > 0; --due) {
      count_request();
      send_to_all(desk_, request_);
    }
    flush(desk_);
    if (reads_) desk_.transport().poll(std::chrono::milliseconds(0), [](ReplicaId, ByteView) {});
  }

 private:
  ClusterClient desk_;
  const bool reads_;  // whether the desk reads its answers
  Bytes request_;
  Cadence pace_;
};

}  // namespace

std::unique_ptr<LiveAttack> make_listings(const ClusterDir& cluster, const DeskNames& desks) {
  open_large_voyage(cluster);
  return make_full_windows(cluster, desks, {.body = lists_of_it(1), .requests = 8, .tells_all = true});
}

std::unique_ptr<LiveAttack> make_heavy_requests(const ClusterDir& cluster, const DeskNames& desks) {
  return std::make_unique<HeavyRequests>(cluster, desks.front());
}

std::unique_ptr<LiveAttack> make_repeated_request(const ClusterDir& cluster, const DeskNames& desks, bool reads) {
  return std::make_unique<RepeatedRequest>(cluster, desks.front(), reads);
}

}  // namespace breakwater
