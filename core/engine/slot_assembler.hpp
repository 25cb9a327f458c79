// Lets a learner see that a slot is decided as early as members do (docs/design/calls.md).
#pragma once

#include <expected>

#include "core/engine/engine_status.hpp"
#include "core/engine/message.hpp"
#include "core/reject_reason.hpp"

namespace breakwater {

// A member pushes its votes to a subscribed learner for at most so many slots beyond the last that the learner has.
inline constexpr std::uint64_t kMaxPushedSlots = 64;

// Collects the proposals and last votes that members push to a learner, and puts decided slots together from them. The
// caller passes only messages that have a Message::phase(), came over their sender's channel, and are at most
// kMaxPushedSlots ahead. One thread.
class SlotAssembler {
 public:
  virtual ~SlotAssembler() = default;
  // Like Engine::admit(): returns the reason to drop the message, or what must be authenticated.
  virtual std::expected<MessagePtr, RejectReason> admit(MessagePtr message) const = 0;
  // Keeps a message that admit() accepts and that is authentic. Returns false if the message only replaces one that its
  // sender sent in an earlier view, which a Byzantine member could do without end.
  virtual bool add(const Message& message) = 0;
  // Returns the record of slot `n` as Table::archive holds it, or nothing while parts are missing.
  virtual std::optional<Bytes> assemble(SequenceNumber n) const = 0;
  virtual void forget_up_to(SequenceNumber n) = 0;
  virtual std::vector<ResourceUsage> held() const = 0;
};

}  // namespace breakwater
