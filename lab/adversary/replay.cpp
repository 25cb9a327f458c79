// A replica that replays old messages, both its own and those of others (hazards 14 and 30 in
// docs/contribute/hazards.md).
#include "lab/adversary/byzantine_engine.hpp"

namespace breakwater::adversary {

namespace {

class Replayer final : public ByzantineEngine {
 public:
  using ByzantineEngine::ByzantineEngine;

 protected:
  // Keeps only signed messages of others for replay, because an unsigned one is accepted only from its author.
  void observe(const MessagePtr& message) override {
    const MessageType* const type = messages_.find(message->kind());
    if (type != nullptr && type->is_signed) keep({std::nullopt, message, std::nullopt});
  }

  // Broadcasts one old message with each new one, cycling through the kept messages.
  void rewrite(Outbound outbound, std::vector<Outbound>& out) override {
    if (is_active() && !kept_.empty()) out.push_back(kept_[next_++ % kept_.size()]);
    keep({std::nullopt, outbound.message, outbound.after});  // a replay also waits for the original's write
    out.push_back(std::move(outbound));
  }

 private:
  // The first messages are kept forever, so that they grow old. Later messages replace each other.
  void keep(Outbound outbound) {
    constexpr std::size_t kPermanent = kKept / 2;
    if (kept_.size() < kKept) {
      kept_.push_back(std::move(outbound));
    } else {
      kept_[kPermanent + seen_ % (kKept - kPermanent)] = std::move(outbound);
    }
    ++seen_;
  }

  static constexpr std::size_t kKept = 256;  // messages
  std::vector<Outbound> kept_;
  std::uint64_t next_ = 0;
  std::uint64_t seen_ = 0;
};

}  // namespace

std::unique_ptr<Engine> make_replayer(AdversaryParts& parts) { return std::make_unique<Replayer>(parts); }

}  // namespace breakwater::adversary
