// One machine of a simulated cluster: a disk, keys, a clock, and a process that runs the production replica.
#pragma once

#include <deque>

#include "core/assert.hpp"
#include "core/engine/slow_disk_detector.hpp"
#include "lab/sim/cluster/host/chain_falsifier.hpp"
#include "lab/sim/cluster/host/faulty_disk.hpp"
#include "lab/sim/crypto/member_checker.hpp"

namespace breakwater::sim {

// Receives what hosts send to clients.
class ClientInbox {
 public:
  virtual ~ClientInbox() = default;
  virtual void on_reply(const ChannelEnd& from, const Reply& reply) = 0;
  // Announces that the configuration of `from` has ended. `announcement` is called once for each client that hears it.
  virtual void on_announcement(const ChannelEnd& from, const std::function<ChainResponse()>& announcement) = 0;
};

class Host final : private MessageSender, private ReplicaHost {
 public:
  // Attaches the host to the network, under the next free index. The process does not start yet.
  Host(ReplicaId id, Context& context, Group& group, Network& network, ClientInbox& clients);

  // --- the process
  bool start();   // returns false if the replica does not trust its store
  void revive();  // starts it if it is down, unless is_free()
  void crash();
  void hand_over_and_crash();  // a leader first runs on for a moment. The caller guarantees that the process is up.
  bool try_restart();          // like start(), with a line in the trace. The caller guarantees that it is down.
  void restart() { BW_ASSERT(try_restart()); }
  void pause(std::uint64_t ms);
  // Starts an unused host as a new member: with an empty store, new keys, and this chain.
  void join(const Chain& chain);
  // Cancels pending crashes, repairs the clock and the disk, and lets the process run if it can.
  void end_faults();
  // These attach the context's observers to a running replica, if they were added after it started.
  void attach_observer();
  void attach_step_observer();

  // --- input
  // Runs an input now, or when a pause ends; drops it if the process is down. `message` is the input's message, if any.
  void arrive(std::function<void()> input, MessagePtr message = nullptr);
  void end_round();  // runs the effects that are due at the end of this millisecond
  // For these four, the caller guarantees that the process is up.
  void tick();
  void take_request(const RequestPtr& request, ClientId from);
  ChainResponse answer(const ChainRequest& question) { return falsifier_.falsify(reconfigurator_->answer(question)); }
  std::optional<GroupReport> answer(const GroupQuery& question);  // nothing if the process dies meanwhile

  // --- state
  ReplicaId id() const { return endpoint_.id; }
  std::uint32_t index() const { return endpoint_.index; }
  HostEndpoint& endpoint() { return endpoint_; }
  const HostEndpoint& endpoint() const { return endpoint_; }
  HostCondition& condition() { return condition_; }
  const HostCondition& condition() const { return condition_; }
  bool is_byzantine() const { return context_.options.is_byzantine(id().value); }
  bool is_up() const { return endpoint_.is_up; }
  bool is_running() const { return is_up() && context_.now_ms() >= paused_until_ms_; }
  bool is_free() const { return is_off_ || condition_.is_lost; }
  // Whether the member with this host's id lies, is vacant, or has lost its store or its keys.
  bool is_faulty(const Member& member) const;
  MemoryDisk& disk() const { return *disk_; }
  FakeSigner& signer() { return signer_; }
  const MemoryKeyRing& key_ring() const { return keys_; }
  const Roster& roster() const { return roster_; }  // with the clients' keys that its last process has learned
  // For the rest, the caller guarantees that the process is up. References last until the process ends.
  const Reconfigurator& reconfigurator() const { return *reconfigurator_; }
  Replica& replica() const { return reconfigurator_->replica(); }
  const EngineFactory& factory() const { return *factory_; }
  Store& store() const { return *store_; }
  EngineStatus status() const { return replica().status(); }
  std::uint64_t rejected(RejectReason why) const { return replica().counters().rejected[std::to_underlying(why)]; }
  std::vector<Conviction> convictions() const;  // from the evidence in its store

 private:
  struct BufferedInput {
    std::function<void()> run;
    MessagePtr message;  // null if the input is not a message
  };

  std::expected<EngineParts, std::string> make_parts(const Assignment& assignment) override;
  std::uint32_t latest_protocol_version() const override { return condition_.latest_protocol_version; }
  std::expected<Store, StoreError> open_checked();
  void report_start();
  void stop(const std::string& why);
  void resume();
  void took_input();
  void run_effects();
  ReplicaSet closed_links() const;
  void wait_for_syncs(std::uint64_t syncs);
  // Defined in transport.cpp.
  void send(std::optional<ReplicaId> to, const MessagePtr& message) override;
  void reply(const Reply& reply) override;
  void announce_reconfiguration(const Chain& chain);
  void poll_for_chain();
  bool accepts(const Packet& packet, ReplicaId sender) const;
  void deliver(const Packet& packet);
  bool deliver_to_reconfigurator(const Packet& packet, ReplicaId from);

  Context& context_;
  Group& group_;
  Network& network_;
  ClientInbox& clients_;

  // These fields survive a crash.
  HostEndpoint endpoint_;
  HostCondition condition_;
  bool is_off_;  // it was never started, or has left
  std::unique_ptr<MemoryDisk> disk_ = std::make_unique<MemoryDisk>();
  FaultyDisk faulty_disk_{context_, endpoint_, condition_, *disk_};
  std::unique_ptr<ReplicaObserver> reporter_;
  FakeSigner signer_;
  MemoryKeyRing keys_;
  ChainFalsifier falsifier_{context_, group_, endpoint_, keys_};
  Chain known_ = group_.history();  // the configurations in its cluster.toml
  std::uint32_t questions_ = 0;     // how often it has polled for newer configurations
  std::string refusal_;             // why it last did not start

  // These fields are lost when the process ends.
  std::unique_ptr<StateMachine> machine_;
  std::unique_ptr<MessageSender> adversary_sender_;
  std::unique_ptr<Store> store_;
  std::unique_ptr<EngineFactory> factory_;
  std::unique_ptr<EngineFactory> latest_factory_;  // of the latest configuration, for the authenticator
  Roster roster_;
  MemberChecker checker_{group_.crypto(), roster_};
  std::unique_ptr<GateAuthenticator> authenticator_;
  std::unique_ptr<ReplicaObserver> step_observer_;
  std::unique_ptr<Reconfigurator> reconfigurator_;
  std::optional<SlowDiskDetector> disk_detector_;  // absent until a sync takes time
  bool has_input_ = false;                         // run_effects() is due
  bool is_stopping_ = false;                       // it hands over, and its crash is scheduled
  std::uint64_t paused_until_ms_ = 0;
  std::vector<BufferedInput> buffered_;  // what arrived during the pause
};

using Hosts = std::deque<Host>;  // by host index; a twin that starts later must not move the others

}  // namespace breakwater::sim
