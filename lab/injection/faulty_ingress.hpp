// The decorator between a node and its sockets. It exists only in a cluster with `fault_injection = true`.
#pragma once

#include "node/node.hpp"

namespace breakwater {

// It takes an operator's fault settings, and drops, delays or repeats the frames that arrive. NetSender does the same
// to the frames that leave. The arguments must outlive it. One thread.
class FaultyIngress final : private Ingress {
 public:
  FaultyIngress(Node& node, const NodeParts& parts, bool is_controlled);

  // Like Node::run(). A controlled replica first waits for the rules of its scenario (see ReplicaOptions).
  std::expected<int, ConfigError> run();

 private:
  void receive(ReplicaId from, ByteView frame) override;
  void receive(const FromClient& from, ByteView frame) override;
  Clock::time_point release(Clock::time_point now) override;
  void pass_on(const FromClient& from, ByteView frame);
  bool take_setting(const FromClient& from, ByteView frame);
  bool apply(const ClientFrame& setting);
  void campaign_if_first();

  Node& node_;
  const NodeParts& parts_;
  Replica& replica_ = parts_.reconfigurator.replica();
  LinkFaults& links_ = parts_.host.links();
  bool awaits_rules_;                // until they come, the node gets no request and no frame of a peer
  std::vector<Bytes> early_frames_;  // of the first member's campaign, which begins before the rules come here
  std::unique_ptr<ReplicaObserver> step_recorder_;
};

}  // namespace breakwater
