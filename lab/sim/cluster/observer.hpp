// The events that a simulated cluster reports while it runs.
#pragma once

#include "replica/proof_format.hpp"
#include "replica/reconfig/membership/reconfigurator.hpp"

namespace breakwater::sim {

// A property that was violated, and where. docs/contribute/simulator.md lists the names of the properties.
struct Violation {
  std::string property;
  std::string detail;
};

// Receives each event when it happens, from correct replicas only. `id` identifies the replica.
class Observer {
 public:
  virtual ~Observer() = default;
  // The replica starts or changes configuration, and can sign with `keys`. This comes before replayed() and started().
  virtual void entered_configuration(ReplicaId, const Assignment&, const std::vector<PublicKey>& /*keys*/) {}
  virtual void client_follows(ClientId, const Chain&) {}  // the chain of a client has grown
  virtual void started(ReplicaId id, SequenceNumber executed) = 0;
  virtual void installed(ReplicaId id, SequenceNumber sequence) = 0;  // a snapshot of the state after this slot
  // The replica sent a message to `to`, or to all replicas.
  virtual void sent_message(ReplicaId, std::optional<ReplicaId> /*to*/, const Message&) {}
  virtual void has_signed(ReplicaId, const Statement&) {}  // the statement of a signed reply to a client
  virtual void wrote(ReplicaId, const Record&) {}          // in a durable transaction; the value has no checksum
  virtual void rolled_back(ReplicaId, const Disk&) {}      // its store is now this earlier copy
  // The replica applied an archived slot again at startup. The observer may not have seen this slot before.
  virtual void replayed(ReplicaId, const Committed&, const std::vector<Application::Answer>&) {}
  virtual void executed(ReplicaId id, const Committed& slot, const std::vector<Application::Answer>& answers) = 0;
  virtual void convicted(ReplicaId, const Conviction&) {}
  virtual void reads_clock(AgreedTime /*wall_clock*/) {}  // whenever a correct replica does
  virtual void ticked(ReplicaId id, const Replica& replica) = 0;
  // A client, correct or lying, signed this request.
  virtual void submitted(const Request& request) = 0;
  // A replica answered a read from its current state, without a slot. This is also called for Byzantine replicas: they
  // read the true state, even if they then lie about it.
  virtual void has_read(ReplicaId, SequenceNumber, const Request&, const std::vector<Bytes>&) {}
  // f+1 replicas gave a correct client the same answer (under crash faults, one replica is enough). `asked_after` is
  // the number of answers that all clients had received when this client asked.
  virtual void answered(const Request& request, SequenceNumber sequence, const Results& results,
                        std::size_t asked_after) = 0;
};

}  // namespace breakwater::sim
