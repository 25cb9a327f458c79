// The rounds of a node: it reads input, performs its effects, ticks, and stops in order.
#include "node/node.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "core/activity.hpp"
#include "node/host/shared_settings.hpp"
#include "replica/replica.hpp"

namespace breakwater {

namespace {

// A tick this late means that the process was paused (suspended, or a slow disk). Handle the queued input first, or the
// timers would wrongly conclude that the peers were silent. This work is bounded, so that a flood cannot stop time.
constexpr int kPauseTicks = 20;
constexpr std::uint32_t kMaxDrainRounds = 64;

constexpr std::size_t kMaxFramesAtOnce = 128;  // read from each socket before any is served
// The longest round, and the most time that useless input may take in one. A round ends with a synced transaction, so a
// busy replica needs long rounds. But a flood must not make every vote wait that long.
constexpr auto kMaxRoundTime = std::chrono::milliseconds(20), kMaxWastedTime = std::chrono::milliseconds(1);

// A peer counts as silent after this time. Replicas of a PBFT group send a message at least every second.
constexpr auto kSilenceTimeout = std::chrono::seconds(3);
// A replica that hears no member for this long is isolated. Under every engine, members ping each other in turn.
constexpr auto kIsolationTimeout = std::chrono::seconds(5);

// A leader that is told to stop waits a moment before it hands over: if the whole group is stopping, it need not.
constexpr auto kHandOverDelay = std::chrono::milliseconds(50), kHandOverTimeout = std::chrono::milliseconds(450);
constexpr int kRoundTripsOfHandOver = 4;

}  // namespace

Node::Node(NodeParts parts, std::ostream* trace_file)
    : parts_(std::move(parts)),
      participant_(parts_.reconfigurator.participant()),
      replica_(parts_.reconfigurator.replica()),
      chain_service_(parts_),
      events_(parts_.log),
      trace_buffer_(parts_.self, parts_.clocks, parts_.machine, trace_file),
      states_([this] { return replica_ == nullptr ? Digest() : replica_->state_digest(); }) {
  parts_.host.on_reconfigure = [this] {
    // Forget the replicas' budgets, because an id may belong to another machine in the new configuration.
    for (ReplicaId id; id.value < kMaxReplicas; id = id.next()) admission_queue_.forget(Principal::of(id));
    enter_configuration();
  };
  admission_queue_.on_drop = [this](RejectReason reason) { participant_.count_rejected(reason); };
  // All anonymous peers share one key, so a bucket would let one of them shut out the others. The transport limits
  // each of their connections instead.
  admission_queue_.unlimited = Principal::of(kAnonymousClient);
  admission_queue_.on_flood = std::bind_front(&Node::on_flood, this);
  parts_.host.message_sender().on_send = [this](const Message& message) {
    if (const BatchPtr batch = message.proposed_batch()) relay_auths(*batch);
    if (const RequestPtr request = message.relayed_client_request()) relay_budget_.relayed(*request);
    parts_.metrics.note_proposal(message);
    trace_buffer_.tracer().sent(message);
  };
  parts_.host.message_sender().on_transmit = [this](ReplicaId to, const Message& message) {
    trace_buffer_.tracer().messages().sent(to, message);
  };
  enter_configuration();
  participant_.add_observer(*this);
  participant_.add_observer(phases_);
  participant_.add_observer(trace_buffer_.tracer());
  // Damaged evidence is skipped here; the store's check at startup has reported it.
  std::ignore = parts_.store.scan(Table::evidence, {}, [this](ByteView, ByteView evidence) {
    trace_buffer_.tracer().convicted(evidence);
    return true;
  });
}

void Node::enter_configuration() {
  const ProtocolSettings& protocol = parts_.host.latest().protocol;
  quorums_ = parts_.host.latest().quorums();
  tick_length_ = std::chrono::milliseconds(protocol.tick_ms);
  configuration_since_ = parts_.clocks.steady();
  last_heard_.clear();
  link_watch_ = {};
  report_.reset();
  chain_service_.reset_discovery();
  std::vector<ReplicaId> peers;
  std::ranges::remove_copy(quorums_.ids(), std::back_inserter(peers), parts_.self);
  timing_estimator_ = TimingEstimator(quorums_, peers);
  twins_ = TwinDetector(parts_.self, quorums_, timing_estimator_.echo_period(tick_length_));
  parts_.metrics.disk() = SlowDiskDetector(quorums_.quorum);
  parts_.metrics.begin_configuration(std::move(peers), participant_.executed());
  trace_buffer_.tracer().begin_configuration(participant_.executed());
  states_.begin_configuration(parts_.reconfigurator.chain().latest(), parts_.store);
  resize_pool();
}

void Node::resize_pool() {
  const bool verifies = parts_.host.engine().verifies_requests();
  const std::uint32_t setting = parts_.host.latest().protocol.verify_threads;
  const std::size_t wanted = verifies ? parts_.environment.worker_threads(setting) : 0;
  if (wanted == pool_.threads()) return;

  pool_.resize(wanted);
  parts_.log.info("worker threads that verify requests: {}", pool_.threads());
  if (pool_.threads() < wanted)
    parts_.log.warn("the system refused to start {} worker threads; raise its limit on tasks", wanted);
}

void Node::on_execute(const Committed& slot, const Answers& answers) {
  admission_queue_.executed(slot.batch, quorums_);
  for (const Application::Answer& a : answers) {
    if (a.verdict != SessionVerdict::fresh) continue;
    admission_queue_.executed(*a.request, a.work);
    relay_budget_.executed(*a.request);
  }
  parts_.metrics.executed(slot.sequence);
  if (votes()) states_.executed(slot);
  events_.executed(slot.sequence, answers, parts_.host.clients());
}

void Node::on_read(const Request& read, const Application::Done& done) {
  admission_queue_.executed(read, done.work);
  relay_budget_.executed(read);
}

void Node::on_deferred_verification_failed(const Message& proposal) {
  parts_.log.warn("replica {} proposed a request with a bad signature in slot {}, which its client had authenticated",
                  proposal.sender().value, proposal.phase()->slot.value);
}

void Node::answer_queries() {
  report_.reset();
  receive(tick_length_);
}

std::optional<NodeEnd> Node::start() {
  next_tick_ = parts_.clocks.steady();
  const auto done = tick();  // an engine needs the time before it can propose
  return done ? std::nullopt : std::optional(end_after(done.error()));
}

std::optional<NodeEnd> Node::stop() {
  return is_ready_to_stop() ? std::optional(NodeEnd{NodeEnd::Cause::stopped}) : std::nullopt;
}

// A leader stays until another replica leads, if the others are a quorum.
bool Node::is_ready_to_stop() {
  if (!votes() || participant_.is_paused() || transport().open_links().count() < quorums_.live_quorum()) return true;
  const EngineStatus status = participant_.status();
  const Clock::time_point now = parts_.clocks.steady();
  if (!hand_over_at_) {
    if (!is_leading(status.role)) return true;
    hand_over_at_ = now + kHandOverDelay;
  }

  if (!is_leading(status.role) && status.cause != WaitCause::leader) {
    parts_.log.info("handed over before stopping");
    return true;
  }
  const std::chrono::microseconds round_trip(timing_estimator_.round_trip_us());
  return now >= *hand_over_at_ + kHandOverTimeout + kRoundTripsOfHandOver * round_trip;
}

// --- one round

Node::Clock::time_point Node::wake_time() const {
  if (has_input()) return {};
  return std::min({next_tick_, transport().due(), engine_wake_time()});
}

Node::Clock::time_point Node::engine_wake_time() const {
  const std::chrono::microseconds time(participant_.wake_time_us());
  return time.count() > 0 ? Clock::time_point(time) : Clock::time_point::max();
}

void Node::receive(Clock::duration timeout) {
  peer_was_heard_ = false;
  wasted_ = {};
  std::size_t taken = read_frames(timeout);

  const Clock::time_point end = parts_.clocks.steady() + kMaxRoundTime;
  for (;;) {
    charged_to_ = parts_.clocks.steady();
    const bool may_go_on = serve(end);
    pool_.dispatch();
    submit_verified();
    if (!may_go_on || peer_was_heard_ || wasted_ >= kMaxWastedTime) break;

    if (!pool_.empty()) wait_for_pool();
    taken = read_frames({});  // requests that arrived meanwhile join the same batch
    if (!has_input()) break;
  }
  is_drained_ = taken < kMaxFramesAtOnce && !has_input();
}

std::optional<NodeEnd> Node::act() {
  // A batch gets the time of the last tick. So a primary that was paused ticks before it proposes; otherwise a call
  // would execute although its deadline has passed during the pause. One tick cannot make it suspect a peer.
  const bool was_paused = parts_.clocks.steady() - next_tick_ > kPauseTicks * tick_length_;
  const bool ticks_first = was_paused && is_leading(participant_.status().role);
  if (!ticks_first && (has_news_ || parts_.clocks.steady() >= engine_wake_time())) {
    if (auto done = perform(); !done) return end_after(done.error());
  }

  if (tick_is_due(is_drained_ || ticks_first)) {
    if (auto done = tick(); !done) return end_after(done.error());
    if (auto end = check_rollback()) return end;
    if (auto end = check_peer_versions()) return end;
    if (auto end = check_peer_settings()) return end;
  }

  if (participant_.must_restart()) return NodeEnd{NodeEnd::Cause::repaired};
  if (!parts_.reconfigurator.is_released()) return std::nullopt;
  return NodeEnd{
      NodeEnd::Cause::released,
      fmt::format("configuration {} has begun without this process; its keys are erased, and it stops at slot {}",
                  parts_.host.latest().number, participant_.executed().value)};
}

// Moves frames into the admission queue, and counts them. Charges the senders for what arrived besides their frames.
std::size_t Node::read_frames(Clock::duration timeout) {
  const ActivityScope scope(Activity::messages);
  const std::size_t frames = transport().poll(
      std::chrono::ceil<std::chrono::microseconds>(std::max(timeout, {})), kMaxFramesAtOnce,
      [this](const FromReplica& from, ByteView frame) { enqueue(from, frame); },
      [this](const FromClient& from, ByteView frame) { enqueue(from, frame); });
  for (const auto& [sender, bytes] : transport().take_overhead())
    admission_queue_.drain_always(sender, {bytes}, nanoseconds(parts_.clocks.steady().time_since_epoch()));
  return frames;
}

// Handles inputs from the admission queue, at most until `end`. Returns true if the round may go on.
bool Node::serve(Clock::time_point end) {
  do {
    while (pool_.is_full()) wait_for_pool();
    const auto input = admission_queue_.take(nanoseconds(charged_to_.time_since_epoch()));
    if (!input) return charged_to_ < end;
    on_frame(input->key, input->item.item);
  } while (charged_to_ < end && wasted_ < kMaxWastedTime);
  return false;
}

// Charges the sender for the time that its input took. On a busy host this includes time used by other processes. That
// affects all senders alike, and reading the CPU clock would take longer than receiving a vote.
void Node::charge(const Principal& principal, bool was_useful) {
  const Clock::duration took = parts_.clocks.steady() - charged_to_;
  charged_to_ += took;
  admission_queue_.charge(principal, nanoseconds(took));
  if (!was_useful) wasted_ += took;
}

// Like charge(). It also takes tokens, except for a replica's useful input. Executing a request refunds its tokens.
void Node::account(const Principal& principal, const InputWork& work, bool was_useful) {
  charge(principal, was_useful);
  if (was_useful && principal.is_replica) admission_queue_.waive(work);
  else admission_queue_.drain(principal, work, nanoseconds(charged_to_.time_since_epoch()));
}

std::expected<void, StoreError> Node::perform() {
  has_news_ = false;
  const auto now_us = static_cast<std::uint64_t>(nanoseconds(parts_.clocks.steady().time_since_epoch()) / 1000);
  participant_.set_timing({.round_trip_us = timing_estimator_.round_trip_us(),
                           .is_slow_host = parts_.metrics.disk().is_slow() || timing_estimator_.has_slow_links(),
                           .now_us = now_us,
                           .closed_links = transport().closed_links(),
                           .is_stopping = hand_over_at_ && parts_.clocks.steady() >= *hand_over_at_});
  auto done = parts_.reconfigurator.run();
  const auto admitted =
      done && replica_ != nullptr ? parts_.host.admit(replica_->group()) : std::expected<void, std::string>();
  if (!admitted) return std::unexpected(StoreError::not_of_the_store(admitted.error()));
  return done;
}

bool Node::tick_is_due(bool drained) {
  const Clock::time_point now = parts_.clocks.steady();
  if (now < next_tick_) return false;
  const bool paused = now - next_tick_ > kPauseTicks * tick_length_;
  if (paused && !drained && drain_rounds_ < kMaxDrainRounds) {
    ++drain_rounds_;
    return false;
  }
  drain_rounds_ = 0;
  // Missed ticks coalesce into this one.
  next_tick_ = std::max(next_tick_ + tick_length_, now);
  return true;
}

std::expected<void, StoreError> Node::tick() {
  if (auto in_place = parts_.store.check_in_place(); !in_place) return in_place;
  report_.reset();
  chain_service_.tick();
  if (auto kept = save_settings(); !kept) return kept;
  const bool had_slow_links = timing_estimator_.has_slow_links();
  if (auto echo = timing_estimator_.tick(parts_.clocks.steady()); echo && votes()) {
    if (replica_ != nullptr) echo->second.state = states_.next_root(participant_.executed());
    send_echo(echo->first, echo->second);
  }
  if (timing_estimator_.has_slow_links() && !had_slow_links) {
    parts_.log.warn("this replica is {} ms from a quorum, and far slower than its peers, so it would lead badly",
                    timing_estimator_.round_trip_us() / 1000);
  }
  watch_links();
  relay_budget_.tick(nanoseconds(parts_.clocks.steady().time_since_epoch()));

  if (replica_ != nullptr) replica_->verify_deferred(parts_.host.engine().authenticator());
  parts_.reconfigurator.tick(parts_.clocks.wall_time());
  auto done = perform();
  if (!done) return done;
  const EngineStatus status = participant_.status();
  admission_queue_.is_behind = status.fetches_state || participant_.is_paused() || replica_ == nullptr;
  events_.observe(status, participant_.counters(), parts_.clocks.steady());
  parts_.metrics.observe(status);
  trace_buffer_.tracer().observe(status);
  if (status.quarantined && !status.old_copy) states_.add_mismatch(parts_.self, status.executed);
  if (participant_.is_paused()) return {};
  return states_.save(parts_.store);
}

// A member's links only send, so only the answer to an echo proves one. A learner's links also receive, and every
// replica answers a request for the chain.
void Node::watch_links() {
  const LinkWatch::Actions actions = link_watch_.check(transport().open_links(), parts_.clocks.steady());
  if (actions.ping.none() && actions.replace.none()) return;

  for (const ReplicaId peer : parts_.host.message_sender().peers()) {
    if (actions.replace[peer.value]) {
      parts_.log.warn("replica {} does not answer on an open connection; connecting to it again", peer.value);
      transport().replace_link(peer);
    } else if (actions.ping[peer.value] && votes()) {
      send_echo(peer, TimingEstimator::echo_at(parts_.clocks.steady()));
    } else if (actions.ping[peer.value]) {
      transport().send(peer, chain_question(parts_.reconfigurator.chain().latest()));
    }
  }
}

std::set<ReplicaId> Node::silent_peers() const {
  std::set<ReplicaId> peers;
  for (const ReplicaId peer : quorums_.ids()) {
    const auto heard = last_heard_.find(peer);
    const Clock::time_point since = heard == last_heard_.end() ? configuration_since_ : heard->second;
    if (votes() && peer != parts_.self && parts_.clocks.steady() - since > kSilenceTimeout) peers.insert(peer);
  }
  return peers;
}

StatusReport Node::check_health() {
  const Clock::time_point now = parts_.clocks.steady();
  StatusReport report = make_brief_report(parts_);
  // If votes are not broadcast, only the leader hears everybody, and a new leader has not heard them for a long time.
  if (parts_.host.latest().descriptor().broadcasts_votes) report.silent_peers = silent_peers();
  states_.report(report);
  report.twinned = twins_.twinned(now);
  report.chosen = std::max(report.chosen, states_.reached_by(quorums_.weak));
  const bool hears_nobody = last_heard_.empty() || now - member_heard_at_ > kIsolationTimeout;
  if (votes() && hears_nobody && report.cause <= WaitCause::clock)  // a higher cause already means "not ready"
    std::tie(report.cause, report.waiting_for) = std::pair(WaitCause::members, "a message from another member");
  events_.observe_silence(report.silent_peers);
  events_.observe_twins(report.twinned);
  events_.observe_host(report.has_host_problem() ? report.waiting_for : "");
  return report;
}

NodeEnd Node::end_after(const StoreError& failure) const {
  if (failure.is_transient) return {NodeEnd::Cause::transient_failure, failure.message};
  if (failure.is_damage) return {NodeEnd::Cause::damaged, failure.message};
  if (failure.store_is_sound || !votes()) return {NodeEnd::Cause::failure, failure.message};
  return {NodeEnd::Cause::failure,
          fmt::format("{}; this replica stops at slot {}: it must not vote on a store that it cannot trust",
                      failure.message, participant_.executed().value)};
}

// --- who may vote

std::optional<NodeEnd> Node::check_rollback() const {
  const EngineStatus status = participant_.status();
  if (!status.old_copy) return std::nullopt;
  return NodeEnd{
      NodeEnd::Cause::old_copy,
      fmt::format("{} is an old copy (it needs {}): a replica that forgot what it promised must not vote again",
                  parts_.store.where(), status.waiting_for)};
}

// Keeps only present members. Former ones do not count among the f faults, so they must not be able to stop this one.
std::set<ReplicaId> Node::members_among(std::set<ReplicaId> ids) const {
  std::erase_if(ids, [&](ReplicaId id) {
    const Member* const member = parts_.host.latest().member(id);
    return member == nullptr || member->is_vacant();
  });
  return ids;
}

// Replicas with different wire versions ignore each other. Stops this one if no quorum can share its version.
std::optional<NodeEnd> Node::check_peer_versions() {
  const std::set<ReplicaId> others = members_among(transport().with_other_wire_version());
  if (others.size() > quorums_.n - quorums_.quorum) return NodeEnd{NodeEnd::Cause::failure, wire_version_error(others)};
  if (!std::ranges::includes(with_other_wire_version_, others)) parts_.log.warn("{}", wire_version_error(others));
  with_other_wire_version_.insert(others.begin(), others.end());
  return std::nullopt;
}

// Stops this replica if too few peers share its settings for a quorum.
std::optional<NodeEnd> Node::check_peer_settings() {
  const std::set<ReplicaId> others = members_among(parts_.host.with_other_settings());
  const bool is_reported = std::ranges::includes(with_other_settings_, others);
  const bool is_isolated = others.size() > quorums_.n - quorums_.quorum;
  if (is_reported && !is_isolated) return std::nullopt;
  with_other_settings_.insert(others.begin(), others.end());
  const std::string names = listed(others);
  if (is_isolated) {
    return NodeEnd{NodeEnd::Cause::failure,
                   fmt::format("cluster.toml has other settings than that of replicas {}; copy theirs: the values in "
                               "docs/operate/settings.md, 'Settings that stay', "
                               "must be the same everywhere, and so must the programs' engines",
                               names)};
  }
  parts_.log.warn("replica {} uses other settings: its cluster.toml differs from this one", names);
  return std::nullopt;
}

// Saves the shared settings in the store once they are confirmed: a quorum with the same settings has been heard, or a
// slot has executed. The second case is for a Raft follower, which hears only its leader.
std::expected<void, StoreError> Node::save_settings() {
  if (are_settings_saved_ || !votes()) return {};
  if (last_heard_.size() + 1 < quorums_.quorum && participant_.executed() == parts_.cluster.first_state.slot) return {};
  auto kept = parts_.store.save_settings(store_identity(parts_.cluster, parts_.self).settings);
  if (!kept && !kept.error().no_space) return kept;
  are_settings_saved_ = kept.has_value();
  return {};
}

}  // namespace breakwater
