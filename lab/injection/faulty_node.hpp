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
class FaultyNode final : public NodePlugin, private MessageSender {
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

  // The rest is for FaultyIngress.

  // These carry out an operator's request; a repeated one changes nothing. The first returns false if it is malformed.
  bool set(const SetFaults& request);
  void set(const SetLinkFaults& request);

  adversary::ReplicaFaults& faults() { return faults_; }
  LinkFaults& links() { return transport_->links(); }
  // Null unless the replica traces every slot.
  events::ClientTracer* client_tracer() { return client_tracer_ ? &*client_tracer_ : nullptr; }
  // True while a replica that a scenario controls has no rules yet. Until then it gets no request and no peer's frame.
  bool awaits_rules() const { return awaits_rules_; }
  bool is_running() const { return is_running_; }
  // True once the replica was told to lie in this configuration, by a strategy or a scenario. It outlasts a restart.
  bool was_byzantine() const { return was_byzantine_; }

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
  bool awaits_rules_ = is_controlled_, is_running_ = false;
  bool was_byzantine_ = false, was_mutant_ = false;
  adversary::ReplicaFaults faults_{self_};
  const std::unique_ptr<MessageSender> byzantine_sender_ = faults_.decorate(*this);
  FaultyTransport* transport_ = nullptr;  // the host owns it

  // run() sets these. They refer to the node, so the replica must do nothing more after run().
  events::MessageTracer* message_tracer_ = nullptr;
  std::optional<events::ClientTracer> client_tracer_;
  std::unique_ptr<ReplicaObserver> step_recorder_;
};

}  // namespace breakwater
