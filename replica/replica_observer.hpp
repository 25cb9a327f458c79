// Callbacks for what a replica does, in the order in which it takes effect. Logs, traces and oracles implement them.
#pragma once

#include <span>

#include "core/engine/ready.hpp"
#include "replica/application.hpp"
#include "replica/reconfig/chain.hpp"

namespace breakwater {

// The replica calls an observer on its own thread, in the middle of a step. So an observer may read the replica, but
// must give it no input. The arguments are valid only during the call. Transactions are numbered as in StoreHead.
class ReplicaObserver {
 public:
  using Answers = std::vector<Application::Answer>;
  virtual ~ReplicaObserver() = default;

  // The replica has applied an archived slot again at startup. Only ReplicaParts::observer is there to see it.
  virtual void on_replay(const Committed&, const Answers&) {}
  // A new engine has read the journal, or this observer was just added. It is not called without a configuration.
  virtual void on_start(const ChainEntry&, std::uint64_t /*transactions*/, SequenceNumber /*executed*/) {}

  // Participant::admit() has admitted or refused a message, and knows whose channel the message came over.
  virtual void on_arrival(ReplicaId /*from*/, const Message&, std::optional<RejectReason>) {}
  // The authenticator or the engine has rejected a message that was admitted.
  virtual void on_refusal(const Message&, RejectReason) {}
  // Replica::verify_deferred() has found a request with a bad signature in this proposal.
  virtual void on_deferred_verification_failed(const Message& /*proposal*/) {}
  virtual void on_evidence(const EvidenceFound&) {}

  // Called before a transaction commits. After a crash, only the next on_start() tells whether it became durable.
  virtual void on_write(std::span<const Record>, std::uint64_t /*transaction*/) {}
  virtual void on_durable() {}
  // Called before the message leaves.
  virtual void on_send(const Message&) {}
  // Called before the replica executes a slot, or a read that needs no slot.
  virtual void before_execute() {}
  // The replica has executed a slot, or a read that needed no slot. It has not sent the replies yet.
  virtual void on_execute(const Committed&, const Answers&) {}
  virtual void on_read(const Request&, const Application::Done&) {}
  // It has handed the replies to its sender, if it answers clients. A read has no `slot`.
  virtual void on_answered(std::optional<SequenceNumber> /*slot*/, std::span<const Application::Answer>) {}
  // The first comes before the commit that installs a transferred state. The second comes once that state is loaded.
  virtual void before_install(SequenceNumber /*checkpoint*/) {}
  virtual void on_install(SequenceNumber /*checkpoint*/) {}
};

}  // namespace breakwater
