#include "sdk/client/routing_policies.hpp"

#include <algorithm>

namespace breakwater {

namespace {

struct GuideRow {
  std::string_view engine;
  std::unique_ptr<Guide> (*make)(const Quorums& quorums);
};
constexpr GuideRow kGuides[] = {{"pbft", pbft_guide}, {"raft", raft_guide}};
static_assert(std::size(kGuides) == std::size(kEngineKinds));

// Wraps the engine's guide and overrides only whether requests are signed.
class SigningAsTold final : public Guide {
 public:
  SigningAsTold(std::unique_ptr<Guide> guide, bool signs_requests)
      : guide_(std::move(guide)), signs_requests_(signs_requests) {}

  Quorums quorums() const override { return guide_->quorums(); }
  bool signs_requests() const override { return signs_requests_; }
  bool sends_notices() const override { return signs_requests_ && guide_->sends_notices(); }
  std::optional<ReplicaId> first_choice(ViewNumber view) const override { return guide_->first_choice(view); }
  bool is_looking() const override { return guide_->is_looking(); }
  bool heard(ReplicaId from, const Reply& reply) override { return guide_->heard(from, reply); }
  bool heard(ReplicaId from, const StatusReport& report) override { return guide_->heard(from, report); }

 private:
  std::unique_ptr<Guide> guide_;
  bool signs_requests_;
};

}  // namespace

std::unique_ptr<Guide> guide_of(const Configuration& configuration, const BenchSettings& bench) {
  auto guide = std::ranges::find(kGuides, std::string_view(configuration.engine), &GuideRow::engine)
                   ->make(configuration.quorums());
  if (!bench.insecure_unsigned_requests && !bench.signed_requests) return guide;
  return std::make_unique<SigningAsTold>(std::move(guide), bench.signed_requests);
}

}  // namespace breakwater
