// The whole program `breakwater`, with one more engine (docs/integrate/engine.md).
#include "lab/lab_descriptor.hpp"
#include "node/program.hpp"
#include "replica/reconfig/chain.hpp"
#include "sdk/engines.hpp"
#include "tests/own_engine/engine.hpp"

namespace breakwater::fixed_leader {

class Factory final : public EngineFactory {
 public:
  explicit Factory(const Config& config) : config_(config) {}

  std::expected<std::unique_ptr<Engine>, std::string> create(const Recovered& recovered) override {
    return std::make_unique<FixedLeader>(config_, recovered.delivered);
  }
  std::optional<Committed> read_archived(ByteView record) const override {
    return decode_slot(record).transform([&](const StoredSlot& s) { return config_.committed(s.sequence, s.batch); });
  }
  MessagePtr slot_message(ByteView record) const override { return decision_of(config_.self, record); }

 private:
  Config config_;
};

std::unique_ptr<EngineFactory> make_factory(const EngineContext& context) {
  const Configuration& group = context.chain_entry.configuration;
  return std::make_unique<Factory>(Config{.self = context.self, .leader = group.first, .settings = group.protocol});
}

Quorums quorums(std::uint32_t n) {
  Quorums group = Quorums::crash(n);
  group.f = 0;
  group.quorum = 1;
  return group;
}

constexpr ProofFormat kProofFormat{.decode_slot = decode_slot};

constexpr EngineDescriptor kDescriptor{
    .name = "fixed-leader",
    .title = "Fixed leader",
    .quorums = quorums,
    .size_hint = "no size survives the loss of the leader",
    .make_factory = make_factory,
    .encode = encode,
    .decode = decode,
    .proofs = kProofFormat,
};

// With this list, a scenario that misspells a message is refused.
const LabDescriptor kLab{
    .engine = kDescriptor.name,
    .messages = {.types = {{.kind = custom_kind(0), .name = "decision", .has_view = false},
                           {.kind = custom_kind(1), .name = "poll", .has_view = false, .has_slot = false}}},
};

}  // namespace breakwater::fixed_leader

int main(int argc, char** argv) {
  breakwater::register_engine(breakwater::fixed_leader::kDescriptor);
  breakwater::register_lab(breakwater::fixed_leader::kLab);
  return breakwater::run(argc, argv, breakwater::this_program());
}
