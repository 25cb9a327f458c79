// The strategy `corrupt`: a replica that flips a bit in every third message that it sends. Under PBFT it does so after
// signing. Under Raft the receiver cannot notice: the channel protects against third parties, not against the sender.
#include "lab/adversary/byzantine_engine.hpp"
#include "lab/adversary/mutation.hpp"

namespace breakwater::adversary {

namespace {

class Corrupter final : public ByzantineEngine {
 public:
  Corrupter(AdversaryParts& parts, FieldsInTurn fields) : ByzantineEngine(parts), fields_(std::move(fields)) {}

 protected:
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    if (is_active() && sent_++ % 3 == 2) outbound.message = damaged(outbound.message);
    out.push_back(std::move(outbound));
  }

 private:
  MessagePtr damaged(const MessagePtr& message) const {
    for (const std::string_view field : fields_[sent_ / 3 % fields_.size()]) {
      Mutation mutation(field, {.flips = 1});
      MessagePtr changed = messages_.mutate(message, mutation, nullptr);
      if (mutation.has_changed()) return changed;
    }
    return message;
  }

  const FieldsInTurn fields_;
  std::uint64_t sent_ = 0;
};

}  // namespace

std::unique_ptr<Engine> make_corrupter(AdversaryParts& parts, FieldsInTurn fields) {
  return std::make_unique<Corrupter>(parts, std::move(fields));
}

}  // namespace breakwater::adversary
