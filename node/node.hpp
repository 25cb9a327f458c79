// The event loop of a replica process. node/ runs one replica (replica/) with real sockets, clocks and a configuration.
#pragma once

#include <chrono>
#include <map>
#include <optional>

#include "core/admission/admission_queue.hpp"
#include "node/chain_service.hpp"
#include "node/host/auth_relay.hpp"
#include "node/host/shared_settings.hpp"
#include "node/monitoring/event_log.hpp"
#include "node/monitoring/state_comparison.hpp"
#include "node/monitoring/status_report.hpp"
#include "node/monitoring/trace_buffer.hpp"
#include "node/monitoring/twin_detector.hpp"
#include "node/timing_estimator.hpp"
#include "node/verification/pool.hpp"

namespace breakwater {

// Each round reads a bounded amount from the sockets into the admission queue, and serves that queue, starting with the
// sender that was served least. The node checks each input cheaply, authenticates it and passes it to the replica. Then
// it performs all effects of the round at once, so that a burst of requests forms one batch and one transaction. Last,
// it ticks if a tick is due. A round stops reading after a peer's message, because the peers wait for the response, and
// also once useless input has wasted some time. One thread, apart from the workers of the verification pool, which go
// on while the round performs its effects.
class Node final : private ReplicaObserver {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr int kOpenStoreAgain = 75;  // an exit code, as EX_TEMPFAIL in sysexits(3)

  explicit Node(NodeParts parts);
  ~Node() override {
    parts_.host.on_reconfigure = nullptr;
    parts_.host.message_sender().on_send = nullptr;
    parts_.host.message_sender().on_transmit = nullptr;
  }

  // Runs until SIGTERM or SIGINT, or until the replica has left its group, then returns 0. A durability failure is an
  // error; nothing that depended on the failed write was sent. A store that turns out to be an old copy is an error
  // too. It returns kOpenStoreAgain if a write failed for a temporary cause. After a signal, a leader first hands over,
  // for at most half a second and four round trips.
  std::expected<int, ConfigError> run();

  // The other public functions are for a NodePlugin.
  TraceBuffer& trace_buffer() { return trace_buffer_; }
  // Takes input for at most a tick, but neither ticks nor performs effects. Call it only before run().
  void answer_queries();
  // Sends a status report that also shows what has changed since the last tick.
  void send_fresh_status(const FromClient& to);

 private:
  static std::int64_t nanoseconds(std::chrono::nanoseconds time) { return time.count(); }

  // A raw input that waits for its turn.
  struct Input {
    Bytes frame;
    ClientRoute route;  // the connection, if the sender is a client
  };

  // How many signature checks an input has cost, and whether the replica could use it.
  struct Handled {
    std::size_t signatures = 0;
    bool was_useful = false;
  };

  // The handling of incoming frames, in ingress.cpp.
  void on_hint(ReplicaId peer, const Hint& hint);
  void on_hint(const FromClient& from, const Hint& hint);
  void on_echo(ReplicaId peer, const Echo& echo);
  void send_echo(ReplicaId peer, Echo echo);
  void on_relayed_auth(const RelayedAuth& auth);
  void relay_auths(const Batch& proposed);
  void enqueue(const Principal& principal, ByteView frame, ClientRoute route);
  void on_flood(const Principal& principal, std::int64_t time_ns);
  void on_frame(const Principal& principal, const Input& input);
  Handled on_replica_frame(ReplicaId from, ByteView frame);
  bool handle_chain_frame(ReplicaId from, const Message& message);
  Handled reject(RejectReason reason);
  Handled on_client_frame(const FromClient& from, ByteView frame);
  std::optional<RejectReason> refusal_of(const FromClient& from, const RequestHead& request);
  Handled on_request(RequestPtr request);
  bool submit(VerificationPool::Entry entry);
  void submit_verified();
  void wait_for_pool();
  void on_status_query(const FromClient& from, const StatusQuery& query);
  StatusReport& report_of_this_tick(bool with_state_digest);
  StatusReport& recent_report_with_digest();

  std::set<ReplicaId> silent_peers() const;
  void report_health();
  void report_to_systemd(const std::string& text) const;

  void on_execute(const Committed& slot, const Answers& answers) override;
  void on_read(const Request& read, const Application::Done& done) override;
  void on_deferred_verification_failed(const Message& proposal) override;
  void on_evidence(const EvidenceFound& found) override { events_.evidence(found); }

  void enter_configuration();
  void resize_pool();
  std::expected<int, ConfigError> run_until_stopped();
  bool is_ready_to_stop();
  bool votes() const { return parts_.reconfigurator.member_role() == MemberRole::votes; }
  ReplicaTransport& transport() const { return parts_.host.transport(); }

  bool take_input();
  bool has_input() const { return !admission_queue_.empty() || !pool_.empty(); }
  std::size_t read_sockets(bool may_wait);
  bool serve(Clock::time_point end);
  void charge(const Principal& principal, bool was_useful);
  void account(const Principal& principal, const InputWork& work, bool was_useful);
  bool tick_is_due(bool drained);
  std::expected<void, StoreError> tick();
  std::expected<void, StoreError> perform();
  std::optional<ConfigError> check_rollback() const;
  std::set<ReplicaId> members_among(std::set<ReplicaId> ids) const;
  std::optional<ConfigError> check_peer_versions();
  std::optional<ConfigError> check_peer_settings();
  std::expected<void, StoreError> save_settings();
  std::expected<int, ConfigError> stop_after(const StoreError& failure);

  NodeParts parts_;
  Replica& replica_;
  ChainService chain_service_;
  Quorums quorums_;  // of the latest configuration
  Clock::time_point configuration_since_;
  Clock::duration tick_length_;
  Clock::time_point next_tick_;
  std::uint32_t drain_rounds_ = 0;
  EventLog events_;
  TraceBuffer trace_buffer_;
  StateComparison states_{[this] { return replica_.state_digest(); }};
  Clock::time_point next_health_, next_connect_, next_systemd_status_;
  std::string last_systemd_status_;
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
  const std::uint32_t settings_checksum_ = checksum_for_peers(parts_.cluster);
};

}  // namespace breakwater
