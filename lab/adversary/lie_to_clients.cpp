// A replica that orders requests correctly, but sends false replies to clients (hazard 36 in
// docs/contribute/hazards.md).
#include "lab/adversary/byzantine_engine.hpp"

namespace breakwater::adversary {

namespace {

// Falsifies one thing in each reply, in turn: the slot, the status, whether commands were accepted, or their results.
// The view is always wrong. The reply's signature and Merkle path stay as they were, so they no longer match.
class FalseReplySender final : public ByzantineSender {
 public:
  using ByzantineSender::ByzantineSender;
  void reply(const Reply& reply) override {
    if (reply.sequence < strategy_.from) return honest_.reply(reply);
    Reply falsified = reply;
    falsified.view = ViewNumber(falsified.view.value + 1'000'003);
    switch (falsified_++ % 4) {
      case 0: falsified.sequence = falsified.sequence.next(); break;
      case 1: falsified.status = ReplyStatus::expired; break;
      // The first byte of an encoded result says whether it was accepted.
      case 2: flip(falsified.results, [](const Bytes&) { return std::size_t{0}; }); break;
      default: flip(falsified.results, [](const Bytes& result) { return result.size() / 2; }); break;
    }
    honest_.reply(falsified);
  }

 private:
  static void flip(Results& results, std::size_t (*offset_in)(const Bytes&)) {
    std::vector<Bytes> flipped = results.list();
    for (Bytes& result : flipped) {
      if (!result.empty()) result[offset_in(result)] ^= 1;
    }
    results = flipped;
  }

  std::uint64_t falsified_ = 0;
};

}  // namespace

std::unique_ptr<MessageSender> make_false_reply_sender(MessageSender& honest, const Strategy& strategy) {
  return std::make_unique<FalseReplySender>(honest, strategy);
}

}  // namespace breakwater::adversary
