// Filters the frames that arrive at a replica with fault injection, before its node gets them.
#pragma once

#include "lab/injection/faulty_node.hpp"
#include "node/node.hpp"

namespace breakwater {

// It takes an operator's fault settings, and drops, delays or repeats the other frames. It passes each frame on to the
// handler `next`. The arguments of the constructor must outlive it. One thread.
class FaultyIngress {
 public:
  using ReplicaHandler = ReplicaTransport::ReplicaHandler;
  using ClientHandler = ReplicaTransport::ClientHandler;

  FaultyIngress(FaultyNode& plugin, Node& node, const NodeParts& parts) : plugin_(plugin), node_(node), parts_(parts) {}

  void receive(ReplicaId from, ByteView frame, const ReplicaHandler& next);
  void receive(const FromClient& from, ByteView frame, const ClientHandler& next);
  // Passes on the frames that it has held back until `now`. Returns whether there were any.
  bool release(LinkFaults::Clock::time_point now, const ReplicaHandler& next_of_replica,
               const ClientHandler& next_of_client);

 private:
  void pass_on(const FromClient& from, ByteView frame, const ClientHandler& next);
  bool take_setting(const FromClient& from, ByteView frame);

  FaultyNode& plugin_;
  Node& node_;
  const NodeParts& parts_;
  Replica& replica_ = parts_.reconfigurator.replica();
  LinkFaults& links_ = plugin_.links();
  std::vector<Bytes> early_frames_;  // vote requests of the first leader that came before the scenario's rules
};

}  // namespace breakwater
