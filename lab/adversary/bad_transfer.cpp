// The strategy `bad-transfer`: a replica that orders correctly, but serves a wrong state during state transfer (hazard
// 17 in docs/contribute/hazards.md), and wrong slots to learners. A replica with a large state catches up by slots
// instead, so this one also withholds some of those.
#include "core/engine/transfer_messages.hpp"
#include "crypto/batch.hpp"
#include "lab/adversary/byzantine_engine.hpp"
#include "lab/adversary/rule.hpp"
#include "replica/reconfig/messages.hpp"

namespace breakwater::adversary {

namespace {

constexpr std::uint64_t kWithholdsOneSlotIn = 16;

// Serves inner Merkle nodes correctly, so that the peer asks for more. Then it lies in these ways in turn: a missing or
// forged leaf, an empty answer, one part twice, an old part, "I lack that state", and silence. Its requests are honest.
class BadDonorSender final : public ByzantineSender {
 public:
  using ByzantineSender::ByzantineSender;
  void send(std::optional<ReplicaId> to, const MessagePtr& message) override {
    if (serves_slot_from(strategy_.from, *message) && ++served_slots_ % kWithholdsOneSlotIn == 0) return;
    if (const auto* followed = chain_body<CatchUpResponse>(*message);
        followed != nullptr && followed->executed >= strategy_.from) {
      return honest_.send(to, std::make_shared<ChainMessage>(message->sender(), with_forged_slots(*followed)));
    }
    const auto answer = std::dynamic_pointer_cast<const StateAnswer>(message);
    if (answer == nullptr || answer->checkpoint < strategy_.from || answer->part == StatePart::nodes) {
      return honest_.send(to, message);
    }
    auto falsified = std::make_shared<StateAnswer>(*answer);
    switch (falsified_++ % 6) {
      case 0: forge(*falsified); break;
      case 1: falsified->given.clear(); break;
      case 2:
        if (!falsified->given.empty()) falsified->given.push_back(falsified->given.front());
        falsified->given.push_back({0xF000'0000, {}, {}});  // a part that was not requested and does not exist
        break;
      case 3: std::swap(falsified->given, last_[falsified->part == StatePart::leaves ? 1 : 0]); break;
      case 4: falsified->held = false; break;
      default: return;
    }
    honest_.send(to, falsified);
  }

 private:
  // Forges slots by dating them a day later. Every second certificate names the forged batch, so only its signatures
  // are wrong. Unsigned slots stay as they are, as nobody could notice. Some answers also get a false history digest.
  CatchUpResponse with_forged_slots(CatchUpResponse answer) {
    constexpr std::uint64_t kDayUs = 86'400'000'000;
    if (answer.history_digest && answer.number % 3 == 0) answer.history_digest->history.bytes[0] ^= 1;
    if (!answer.slots || strategy_.lab->encode_slot == nullptr) return answer;
    for (Bytes& record : *answer.slots) {
      std::optional<StoredSlot> slot = find_engine(strategy_.lab->engine)->proofs.decode_slot(record);
      if (!slot || !slot->commits || slot->batch == nullptr) continue;
      const BatchPtr batch = make_batch(AgreedTime(slot->batch->time.value + kDayUs), slot->batch->requests);
      if (forged_slots_++ % 2 == 0) slot->commits->statement.digest = batch->digest;
      record = strategy_.lab->encode_slot(*slot->commits, batch);
    }
    return answer;
  }

  static void forge(StateAnswer& answer) {
    for (StateAnswer::Given& given : answer.given) {
      if (!given.digests.empty()) given.digests.pop_back();
      for (StateAnswer::Leaf& leaf : given.leaves) {
        if (leaf.value.empty()) leaf.key.push_back(0);
        else leaf.value.back() ^= 1;
      }
    }
  }

  std::vector<StateAnswer::Given> last_[2];  // what an earlier answer held; [1] for leaves, [0] for other parts
  std::uint64_t falsified_ = 0, forged_slots_ = 0, served_slots_ = 0;
};

}  // namespace

std::unique_ptr<MessageSender> make_bad_donor_sender(MessageSender& honest, const Strategy& strategy) {
  return std::make_unique<BadDonorSender>(honest, strategy);
}

}  // namespace breakwater::adversary
