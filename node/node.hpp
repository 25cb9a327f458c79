// node/ runs one replica (replica/) as a process, with sockets, clocks and a configuration. This file: its event loop.
#pragma once

#include <spdlog/logger.h>

#include <chrono>
#include <map>
#include <optional>

#include "node/beginning.hpp"
#include "node/cluster_config.hpp"
#include "node/event_log.hpp"
#include "node/outlet.hpp"
#include "node/serving_time.hpp"
#include "node/status_report.hpp"
#include "node/stop_signals.hpp"
#include "node/verification_pool.hpp"
#include "replication/intake.hpp"

namespace breakwater {

// All of them must outlive the node.
struct NodeParts {
  ReplicaId self;
  Quorums quorums;
  bool readmits;  // the engine's groups take replicas back that lost their store
  ProtocolSettings protocol;
  Store& store;
  Rules rules;  // of cluster.toml
  ReplicaTransport& transport;
  ClientRoutes& routes;
  NetOutlet& outlet;     // the honest way out, before it begins
  Partition* partition;  // null without fault injection
  const Roster& roster;
  std::map<ReplicaId, Incarnation> channels;  // whose keys the transport has
  EngineKit& kit;
  Replica& replica;
  ReportSources report;
  Clocks clocks;
  StopSignals& signals;
  spdlog::logger& log;
};

// One round: read what the sockets hold (bounded) into the intake; take from there, who was served least first, check
// it cheaply, authenticate it, step it; perform the effects of the whole round at once, so that a burst of requests
// forms one batch and one transaction; tick when a tick is due. A round ends soon after a peer was heard, since others
// wait for what this replica says to it; while only clients are, it goes on for longer. One thread, apart from the
// verification pool's.
class Node {
 public:
  static constexpr std::size_t kMaxFramesAtOnce = 128;           // read from each socket before any is served
  static constexpr std::chrono::milliseconds kLongestRound{10};  // after it the sockets are not read again

  explicit Node(NodeParts parts);

  // Until SIGTERM or SIGINT: 0. After a durability failure, which is logged: 2, and nothing that depended on it was
  // sent. An empty store is claimed once the group turns out to be fresh; in a group with history it is an error, and
  // stays empty, unless this replica was readmitted. A store that turns out to be an old copy is an error too.
  std::expected<int, ConfigError> run();

 private:
  using Clock = std::chrono::steady_clock;

  // What waits for its turn, as it arrived.
  struct Input {
    Bytes frame;
    ClientRoute route;  // of a client
  };

  // The gate. Frames are hostile; what a frame came with (the channel's identity) is not.
  void on_arrival(const Payer& payer, ByteView frame, ClientRoute route);
  void on_replica_frame(ReplicaId from, ByteView frame);
  void on_client_frame(const FromClient& from, ByteView frame);
  std::optional<RejectReason> refusal_of(const FromClient& from, const RequestHead& request);
  void on_partition_order(const FromClient& from, PartitionOrder order);
  void on_status_query(const FromClient& from, const StatusQuery& query);
  StatusReport& report_of_this_tick(bool with_state_digest);
  StatusReport& recent_report_with_digest();
  void on_checked(const Payer& payer, VerificationPool::Result result);
  void step(const Payer& payer, VerificationPool::Result result);
  void on_fault(const Payer& payer);
  void submit(const Payer& payer, VerificationPool::Input input, std::size_t bytes);

  bool take_input();
  std::size_t read_sockets();
  void serve();
  void charge(const Payer& payer);
  bool tick_is_due(bool drained);
  std::expected<void, StoreError> tick();
  std::expected<void, StoreError> perform();
  std::optional<ConfigError> judge_beginning();
  std::optional<ConfigError> judge_memory() const;
  std::optional<ConfigError> judge_rules();
  std::expected<void, StoreError> keep_rules();
  void change_key(const Readmission& readmission);
  int stop_after(const StoreError& failure);

  NodeParts parts_;
  Clock::duration tick_length_;
  Clock::time_point next_tick_;
  std::uint32_t drain_rounds_ = 0;
  std::optional<Beginning> beginning_;  // while the replica may not vote yet
  std::uint64_t ticks_waited_ = 0;      // for that
  EventLog events_;
  std::optional<StatusReport> report_;  // of this tick: to make one costs more than to send it to all who ask
  StatusReport digest_report_;          // for desks
  Clock::time_point next_digest_;
  Intake<Input> intake_;
  std::map<ReplicaId, Clock::time_point> last_heard_;  // of those that ever were
  std::set<ReplicaId> under_other_rules_;              // of whom it was told
  bool are_rules_kept_ = false;
  Clock::time_point charged_to_;    // time up to then has been charged to somebody, or is nobody's
  Clock::duration effects_time_{};  // what they took since inputs were served
  ServingTime serving_time_;
  bool peer_was_heard_ = false;  // in this round, with something that may have effects
  VerificationPool pool_;
};

}  // namespace breakwater
