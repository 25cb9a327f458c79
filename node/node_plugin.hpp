// The one place where the lab plugs into a node, to inject faults. An ordinary replica has no plug-in.
#pragma once

#include <spdlog/logger.h>

#include <functional>
#include <memory>

#include "net/codec/status.hpp"
#include "replica/reconfig/membership/reconfigurator.hpp"
#include "sdk/config/cluster_config.hpp"

namespace breakwater {

class Node;
struct NodeParts;
class ProcessHost;

// Each decorate() wraps one part of a correct replica. A ProcessHost owns the plug-in. One thread.
class NodePlugin {
 public:
  virtual ~NodePlugin() = default;

  // Called once, with the transport and the settings that it was prepared with.
  virtual std::unique_ptr<ReplicaTransport> decorate(std::unique_ptr<ReplicaTransport> transport,
                                                     const ReplicaTransportConfig& config) = 0;
  // Called for each new engine, before the engine is built from `parts`.
  virtual void decorate(EngineParts& parts, const Assignment& assignment) = 0;
  // The replica sends through this, in place of ProcessHost::message_sender().
  virtual MessageSender& sender() = 0;

  // See EngineContext::trusts_store.
  virtual bool trusts_store() const { return false; }
  // Adds the injected faults to the replica's status.
  virtual void add_to(StatusReport& report) const = 0;

  // The driver calls attach() once, before the node gets any input. The plug-in may keep both references: it outlives
  // the node, but nothing calls it once the node is gone.
  virtual void attach(Node& node, const NodeParts& parts) = 0;
  // The driver calls Node::answer_queries() until this returns true, and then Node::start().
  virtual bool lets_start() { return true; }
};

// The host is still under construction during this call, and outlives the result.
using NodePluginMaker = std::function<std::unique_ptr<NodePlugin>(ProcessHost& host, spdlog::logger& log)>;

}  // namespace breakwater
