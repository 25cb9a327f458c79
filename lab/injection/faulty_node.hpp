// The lab's plug-in for a replica process. It makes the replica play a strategy, follow the rules of a scenario, and
// suffer faulty links, as its command line and its operator say.
#pragma once

#include "lab/injection/faulty_transport.hpp"
#include "lab/plugins.hpp"
#include "lab/trace/delivery_tracer.hpp"
#include "node/host/process_host.hpp"

namespace breakwater {

namespace scenario {
struct Scenario;
}

// All calls must come from one thread.
class FaultyNode final : public NodePlugin, private MessageSender, private FrameFilter {
 public:
  // `mutant_notice` is the line for the log, or empty if no mutant is on.
  FaultyNode(ProcessHost& host, spdlog::logger& log, const FaultOptions& options, std::string mutant_notice);

  std::unique_ptr<ReplicaTransport> decorate(std::unique_ptr<ReplicaTransport> transport,
                                             const ReplicaTransportConfig& config) override;
  void decorate(EngineParts& parts, const ChainEntry& chain_entry) override;
  MessageSender& sender() override { return *byzantine_sender_; }
  bool trusts_store() const override { return is_controlled_; }
  void add_to(StatusReport& report) const override;
  std::expected<int, ConfigError> run(Node& node, const NodeParts& parts) override;

 private:
  // As a MessageSender, this class drops, delays or duplicates each message and reply, as the scenario's rules say.
  void send(std::optional<ReplicaId> to, const MessagePtr& message) override;
  void reply(const Reply& reply) override;
  bool reaches(ClientId client, RequestNumber number, std::size_t bytes) const override {
    return host_.message_sender().reaches(client, number, bytes);
  }
  void flush() override { host_.message_sender().flush(); }
  void send_by_rules(ReplicaId to, const Message& message, ByteView frame);
  LinkFaults::Clock::time_point due_time(const adversary::Delivery& delivery) const;

  // As a FrameFilter, it takes an operator's fault settings, and drops, delays or repeats the other frames.
  void receive(const FromReplica& from, ByteView frame, const ReplicaHandler& next) override;
  void receive(const FromClient& from, ByteView frame, const ClientHandler& next) override;
  bool release(LinkFaults::Clock::time_point now, const ReplicaHandler& next_of_replica,
               const ClientHandler& next_of_client) override;
  void pass_on(const FromClient& from, ByteView frame, const ClientHandler& next);
  bool take_setting(const FromClient& from, ByteView frame);
  void count_rejected(RejectReason reason);

  // These carry out an operator's request; a repeated one changes nothing. The first returns false if it is malformed.
  bool set(const SetFaults& request);
  void set(const SetLinkFaults& request);

  LinkFaults& links() { return transport_->links(); }
  void watch(Node& node, const NodeParts& parts);
  void apply_strategy();
  void apply_rules(const scenario::Scenario& rules);
  bool update_mark(std::string_view name, bool applies_now);
  std::string played_strategy() const { return faults_.strategy() ? faults_.strategy()->text : ""; }
  void log_fault(const std::string& what) const;

  ProcessHost& host_;
  spdlog::logger& log_;
  const ReplicaId self_ = host_.options().self;
  const Clocks clocks_ = host_.options().clocks;
  const bool is_controlled_;
  const std::string mutant_notice_;

  std::string strategy_, scenario_;  // the texts that were last set
  // True while a replica that a scenario controls has no rules yet. Until then it gets no request and no peer's frame.
  bool awaits_rules_ = is_controlled_;
  std::vector<std::pair<FromReplica, Bytes>>
      early_frames_;         // vote requests of the first leader that came before the scenario's rules
  bool is_running_ = false;  // Node::run() has begun
  // Whether the replica was told to lie, or ran a mutant, in this configuration. Both outlast a restart.
  bool was_byzantine_ = false, was_mutant_ = false;
  adversary::ReplicaFaults faults_{self_};
  const std::unique_ptr<MessageSender> byzantine_sender_ = faults_.decorate(*this);
  FaultyTransport* transport_ = nullptr;  // the host owns it

  // run() sets these. They refer to the node, so the replica must do nothing more after run().
  Node* node_ = nullptr;
  const NodeParts* parts_ = nullptr;
  events::MessageTracer* message_tracer_ = nullptr;
  std::optional<events::ClientTracer> client_tracer_;  // only if the replica traces every slot
  std::unique_ptr<ReplicaObserver> step_recorder_;
};

}  // namespace breakwater
