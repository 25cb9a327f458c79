#include "harbor/engine_tools.hpp"

#include <algorithm>

namespace breakwater {

namespace {

constexpr EngineTools kTools[] = {{"pbft", pbft_guide, true}, {"raft", raft_guide, false}};
static_assert(std::size(kTools) == std::size(kEngineKinds));

// Wraps the engine's guide and overrides only whether requests are signed.
class SigningAsTold final : public Guide {
 public:
  SigningAsTold(std::unique_ptr<Guide> guide, bool signs_requests)
      : guide_(std::move(guide)), signs_requests_(signs_requests) {}

  Quorums quorums() const override { return guide_->quorums(); }
  bool signs_requests() const override { return signs_requests_; }
  std::optional<ReplicaId> first_choice(ViewNumber view) const override { return guide_->first_choice(view); }
  bool is_looking() const override { return guide_->is_looking(); }
  bool heard(ReplicaId from, const Reply& reply) override { return guide_->heard(from, reply); }
  bool heard(ReplicaId from, const StatusReport& report) override { return guide_->heard(from, report); }

 private:
  std::unique_ptr<Guide> guide_;
  bool signs_requests_;
};

}  // namespace

const EngineTools& tools_of(const ClusterConfig& config) {
  return *std::ranges::find(kTools, std::string_view(config.engine), &EngineTools::engine);
}

std::unique_ptr<Guide> guide_of(const ClusterConfig& config) {
  auto guide = tools_of(config).guide(config.quorums());
  const BenchSettings& bench = config.bench;
  if (!bench.insecure_unsigned_requests && !bench.signed_requests) return guide;
  return std::make_unique<SigningAsTold>(std::move(guide), bench.signed_requests);
}

}  // namespace breakwater
