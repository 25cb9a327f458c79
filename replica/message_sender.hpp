// Where a replica's messages go.
#pragma once

#include "core/engine/ready.hpp"
#include "core/reply.hpp"

namespace breakwater {

// Lossy: nothing is reported back.
class MessageSender {
 public:
  virtual ~MessageSender() = default;
  virtual void send(std::optional<ReplicaId> to, const MessagePtr& message) = 0;
  virtual void reply(const Reply& reply) = 0;
  // Returns false if a reply with this many bytes of results would be dropped, so the caller need not build it.
  virtual bool reaches(ClientId, RequestNumber, std::size_t /*bytes*/) const { return true; }
  // Messages may be buffered until this call, or until the caller waits for input.
  virtual void flush() {}
};

}  // namespace breakwater
