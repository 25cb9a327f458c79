// One replica with its connections, budgets and timers, as a state machine: frames and time go in, and frames and
// writes come out. It has two drivers: a process (node/process_driver.hpp) and the simulator.
#pragma once

#include <chrono>
#include <map>
#include <optional>

#include "core/admission/admission_queue.hpp"
#include "core/admission/relay_budget.hpp"
#include "net/transport/link_watch.hpp"
#include "node/chain_service.hpp"
#include "node/host/auth_relay.hpp"
#include "node/monitoring/event_log.hpp"
#include "node/monitoring/phase_timer.hpp"
#include "node/monitoring/state_comparison.hpp"
#include "node/monitoring/status_report.hpp"
#include "node/monitoring/trace_buffer.hpp"
#include "node/monitoring/twin_detector.hpp"
#include "node/timing_estimator.hpp"
#include "node/verification/pool.hpp"

namespace breakwater {

// Why a node cannot or need not go on.
struct NodeEnd {
  enum class Cause : std::uint8_t {
    stopped,            // it was told to stop
    released,           // it has left its group, and is no longer needed
    transient_failure,  // a write failed, but the store may be opened again
    repaired,           // its store is whole again, or nearer to that, and a new node must start from it
    damaged,            // it has met damage in its store, which a new start may repair
    old_copy,           // its store lacks what it has promised
    failure,            // of its store, or of its settings; nothing that depended on a failed write was sent
  };
  Cause cause;
  std::string message = {};  // one line
};

// A driver calls start(), and then repeats a round: receive() and act(). It does so whenever input has arrived, and at
// wake_time(). After a NodeEnd it may only destroy the node.
//
// A round reads a bounded amount from the transport into the admission queue, and serves that queue, starting with the
// sender that was served least. The node checks each input cheaply, authenticates it and passes it to the replica. Then
// it performs all effects of the round at once, so that a burst of requests forms one batch and one transaction. Last,
// it ticks if a tick is due. A round stops reading after a peer's message, because the peers wait for the response, and
// also once useless input has wasted some time.
//
// It reaches the world only through its parts. One thread, apart from the workers that its environment allows.
class Node final : private ReplicaObserver {
 public:
  using Clock = std::chrono::steady_clock;

  // For `trace_file`, see TraceBuffer.
  explicit Node(NodeParts parts, std::ostream* trace_file = nullptr);
  ~Node() override {
    parts_.host.on_reconfigure = nullptr;
    parts_.host.message_sender().on_send = nullptr;
    parts_.host.message_sender().on_transmit = nullptr;
  }

  std::optional<NodeEnd> start();
  // Reads and serves the input of one round. If none has arrived, the transport may wait for it up to `timeout`.
  void receive(Clock::duration timeout = {});
  // Performs the effects of the round, and ticks if that is due.
  std::optional<NodeEnd> act();
  // When the next round is due even without new input. It is in the past while input waits in the node.
  Clock::time_point wake_time() const;
  // Call it before each round, once the node should stop. A leader first hands over, for at most half a second and four
  // round trips.
  std::optional<NodeEnd> stop();

  // Returns a brief report, and logs what has changed in it. Call it several times a second, or never.
  StatusReport check_health();

  // The other public members are for a NodePlugin, and for the simulator's oracles.
  TraceBuffer& trace_buffer() { return trace_buffer_; }
  // Takes input for at most a tick, but neither ticks nor performs effects. Call it only before start().
  void answer_queries();
  // Sends a status report that also shows what has changed since the last tick.
  void send_fresh_status(const FromClient& to);
  bool has_input() const { return !admission_queue_.empty() || !pool_.empty(); }
  const InputWork& accounted_work() const { return admission_queue_.accounted(); }
  const PhaseTotals& phase_totals() const { return phases_.totals(); }
  void on_throttle(std::function<void(const Principal&)> call) { admission_queue_.on_throttle = std::move(call); }

 private:
  static std::int64_t nanoseconds(std::chrono::nanoseconds time) { return time.count(); }

  // A raw input that waits for its turn.
  struct Input {
    Bytes frame;
    ClientRoute route;  // the connection, if the sender is a client
    Clock::time_point arrived;
  };

  // The handling of incoming frames, in ingress.cpp.
  void on_hint(ReplicaId peer, const Hint& hint);
  void on_hint(const FromClient& from, const Hint& hint);
  void on_echo(ReplicaId peer, const Echo& echo);
  void send_echo(ReplicaId peer, Echo echo);
  void on_relayed_auth(const RelayedAuth& auth);
  void relay_auths(const Batch& proposed);
  void enqueue(const FromReplica& from, ByteView frame);
  void enqueue(const FromClient& from, ByteView frame);
  template <class Sender>
  bool take_hint(const Sender& sender, const Principal& principal, ByteView frame, std::int64_t now_ns);
  void on_flood(const Principal& principal, std::int64_t time_ns);
  void on_frame(const Principal& principal, const Input& input);
  // These return whether the replica could use the frame.
  bool on_replica_frame(ReplicaId from, ByteView frame);
  bool reject(RejectReason reason);
  bool on_client_frame(const FromClient& from, ByteView frame, Clock::time_point arrived);
  std::optional<RejectReason> refusal_of(const FromClient& from, const RequestHead& request);
  bool on_request(RequestPtr request, Clock::time_point arrived);
  bool submit(VerificationPool::Entry entry);
  void submit_verified();
  void wait_for_pool();
  void on_status_query(const FromClient& from, const StatusQuery& query);
  StatusReport& report_of_this_tick(bool with_state_digest);
  StatusReport& recent_report_with_digest();

  std::set<ReplicaId> silent_peers() const;

  void on_execute(const Committed& slot, const Answers& answers) override;
  void on_read(const Request& read, const Application::Done& done) override;
  void on_deferred_verification_failed(const Message& proposal) override;
  void on_evidence(const EvidenceFound& found) override { events_.evidence(found); }

  void enter_configuration();
  void resize_pool();
  bool is_ready_to_stop();
  bool votes() const { return parts_.reconfigurator.member_role() == MemberRole::votes; }
  ReplicaTransport& transport() const { return parts_.host.transport(); }

  std::size_t read_frames(Clock::duration timeout);
  bool serve(Clock::time_point end);
  void charge(const Principal& principal, bool was_useful);
  void account(const Principal& principal, const InputWork& work, bool was_useful);
  Clock::time_point engine_wake_time() const;
  bool tick_is_due(bool drained);
  std::expected<void, StoreError> tick();
  void watch_links();
  std::expected<void, StoreError> perform();
  std::optional<NodeEnd> check_rollback() const;
  std::set<ReplicaId> members_among(std::set<ReplicaId> ids) const;
  std::optional<NodeEnd> check_peer_versions();
  std::optional<NodeEnd> check_peer_settings();
  std::expected<void, StoreError> save_settings();
  NodeEnd end_after(const StoreError& failure) const;

  NodeParts parts_;
  Participant& participant_;
  Replica* const replica_;  // see Reconfigurator::replica()
  ChainService chain_service_;
  Quorums quorums_;  // of the latest configuration
  Clock::time_point configuration_since_;
  Clock::duration tick_length_;
  Clock::time_point next_tick_;
  bool has_news_ = false;   // the replica has had input since its effects were last performed
  bool is_drained_ = true;  // the last receive() has left no input for another round
  std::uint32_t drain_rounds_ = 0;
  EventLog events_;
  TraceBuffer trace_buffer_;
  PhaseTimer phases_{parts_.self, parts_.clocks};
  StateComparison states_;
  std::optional<StatusReport> report_;  // cached for this tick: building it costs more than sending it
  StatusReport digest_report_;          // the cached report with a state digest, for clients other than operators
  Clock::time_point next_digest_;
  AdmissionQueue<Input> admission_queue_;
  VerificationPool pool_;                              // requests between the admission queue and the replica
  std::map<ReplicaId, Clock::time_point> last_heard_;  // only peers that were heard at least once
  Clock::time_point member_heard_at_;                  // when the last frame from any other member arrived
  std::set<ReplicaId> with_other_settings_;            // peers already reported in the log
  std::set<ReplicaId> with_other_wire_version_;        // peers already reported in the log
  std::set<ClientId> clients_of_other_version_;        // clients of another wire version, already reported in the log
  bool are_settings_saved_ = false;
  Clock::time_point charged_to_;  // the time before this is already charged to a sender, or is charged to nobody
  Clock::duration wasted_{};      // the time spent on useless input in this round
  TimingEstimator timing_estimator_;
  TwinDetector twins_;
  bool peer_was_heard_ = false;                    // in this round, a peer sent something that may have effects
  std::optional<Clock::time_point> hand_over_at_;  // set if the replica led when it was told to stop
  AuthRelay auth_relay_;
  RelayBudget relay_budget_;
  LinkWatch link_watch_;
};

}  // namespace breakwater
