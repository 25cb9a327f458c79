// A replica that flips a bit in every third message. Under PBFT it does so after signing. Under Raft the channel
// protects against third parties, not against the sender.
#include "faults/adversary/byzantine_engine.hpp"
#include "faults/adversary/mutation.hpp"

namespace breakwater::adversary {

namespace {

// The rows take turns. The bit is in the row's first field that the message has. Without one, it stays unchanged.
using FieldsInTurn = std::vector<std::vector<std::string_view>>;

class Corrupter final : public ByzantineEngine {
 public:
  Corrupter(std::unique_ptr<Engine> correct, const Strategy& strategy, ReplicaId self, const Quorums& quorums,
            FieldsInTurn fields)
      : ByzantineEngine(std::move(correct), strategy, self, quorums), fields_(std::move(fields)) {}

 protected:
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    if (is_active() && sent_++ % 3 == 2) outbound.message = damaged(outbound.message);
    out.push_back(std::move(outbound));
  }

 private:
  MessagePtr damaged(const MessagePtr& message) const {
    for (const std::string_view field : fields_[sent_ / 3 % fields_.size()]) {
      Mutation mutation(field, {.flips = 1});
      MessagePtr changed = mutate_any(message, mutation);
      if (mutation.has_changed()) return changed;
    }
    return message;
  }

  const FieldsInTurn fields_;
  std::uint64_t sent_ = 0;
};

}  // namespace

std::unique_ptr<Engine> make_corrupter(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                       const pbft::Config& config, Signer&) {
  const FieldsInTurn fields = {{"signature"}, {"digest", "signature"}, {"slot", "signature"}, {"time", "signature"}};
  return std::make_unique<Corrupter>(std::move(correct), strategy, config.self, config.quorums, fields);
}
std::unique_ptr<Engine> make_raft_corrupter(std::unique_ptr<Engine> correct, const Strategy& strategy,
                                            const raft::Config& config) {
  const FieldsInTurn fields = {
      {"time"}, {"previous_index", "index"}, {"success", "granted", "commit_index"}, {"previous_term", "term"}};
  return std::make_unique<Corrupter>(std::move(correct), strategy, config.self, config.quorums, fields);
}

}  // namespace breakwater::adversary
