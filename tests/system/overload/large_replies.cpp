// Desks whose requests are small and whose answers are large.
#include "breakwater/booking.hpp"
#include "tests/system/overload/attacker.hpp"

namespace breakwater::overload {

namespace {

const std::string kListedVoyage = "Leviathan";

// Opens a voyage whose suites have such long names that a page of its listing has 130 KB.
void open_large_voyage(const ClusterDir& cluster) {
  ClusterClient client(cluster, "operator");
  client.proxy().announce();
  const booking::Open open{kListedVoyage, std::string(58, 'C'), booking::kSuitesPerPage, {}};
  bool is_open = false;
  client.submit({booking::encode(open)}, kPatience,
                [&](const RequestOutcome& outcome) { is_open = outcome.status == ReplyStatus::executed; });
  while (client.outstanding() > 0) poll_clients({&client});
  if (!is_open) throw UserError("the group did not open a voyage for the attacker");
}

Bytes show_commands(std::size_t how_many) {
  const booking::Show show{kListedVoyage, std::nullopt, std::nullopt};
  return encode_commands(std::vector<Bytes>(how_many, booking::encode(show)));
}
// Fills a request with listings. A client may run two of them per slot (kMaxExtraWork); the others are refused.
Bytes max_show_commands() { return show_commands(kMaxCommandsPerRequest); }

// Sends 64 requests full of listings at once, and then kPerS per second. Reads no answer.
class HeavyRequests final : public Attacker {
 public:
  HeavyRequests(const ClusterDir& cluster, const std::string& desk)
      : Attacker(cluster),
        identity_(identity_of(cluster, desk)),
        signer_(signer_of(cluster, desk)),
        desk_(with_tiny_buffers(cluster), desk) {
    open_large_voyage(cluster);
  }

  void attack_step() override {
    for (std::uint64_t due = std::exchange(at_once_, 0) + rate_.await(); due > 0; --due) {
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
  const Bytes body_ = max_show_commands();
  RequestNumber next_{1};  // the number of the opening request
  std::uint64_t at_once_ = 64;
  FixedRate rate_{kPerS};
};

// Repeats one request again and again. The request executes once, and its cached answer has 260 KB.
class RepeatedRequest final : public Attacker {
 public:
  RepeatedRequest(const ClusterDir& cluster, const std::string& desk, bool reads)
      : Attacker(cluster),
        desk_(reads ? cluster : with_tiny_buffers(cluster), desk),
        reads_(reads),
        rate_(reads ? 1000 : 100) {
    open_large_voyage(cluster);
    Ed25519Signer signer = signer_of(cluster, desk);
    request_ = encode_frame(signed_request(identity_of(cluster, desk), signer, RequestNumber(2), max_show_commands()));
  }

  void attack_step() override {
    for (std::uint64_t due = rate_.await(); due > 0; --due) {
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
  FixedRate rate_;
};

}  // namespace

std::unique_ptr<Attacker> make_listings(const ClusterDir& cluster, const DeskNames& desks) {
  open_large_voyage(cluster);
  return make_full_windows(cluster, desks, {.body = show_commands(1), .requests = 8, .broadcasts = true});
}

std::unique_ptr<Attacker> make_heavy_requests(const ClusterDir& cluster, const DeskNames& desks) {
  return std::make_unique<HeavyRequests>(cluster, desks.front());
}

std::unique_ptr<Attacker> make_repeated_request(const ClusterDir& cluster, const DeskNames& desks, bool reads) {
  return std::make_unique<RepeatedRequest>(cluster, desks.front(), reads);
}

}  // namespace breakwater::overload
