// The PBFT engine: hands each input to one of its parts, then changes the view or delivers slots as needed.
#include "pbft/engine.hpp"

#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "pbft/limits.hpp"

namespace breakwater::pbft {

PbftEngine::PbftEngine(Config config, Signer& signer, const Recovered& recovered)
    : config_(std::move(config)),
      clock_(config_),
      mode_(outbox_),
      view_(config_),
      decisions_(config_, recovered.delivered),
      log_(config_, decisions_, outbox_),
      archive_(config_, recovered, decisions_, log_, outbox_),
      own_checkpoints_(config_, log_, outbox_),
      view_change_log_(config_),
      deferred_(config_, clock_, view_, log_, outbox_),
      fault_detector_(config_, view_, log_, deferred_, outbox_),
      voter_(config_, signer, mode_, view_, log_, own_checkpoints_, outbox_),
      normal_case_(config_, clock_, mode_, view_, decisions_, log_, fault_detector_, voter_, outbox_),
      checkpoints_(config_, mode_, decisions_, log_, archive_, own_checkpoints_, fault_detector_, voter_, outbox_),
      view_change_protocol_(config_, mode_, view_, log_, view_change_log_, fault_detector_, voter_, normal_case_,
                            checkpoints_, outbox_),
      peers_(config_, clock_),
      rollback_(config_, recovered, clock_, mode_, view_, decisions_, log_, own_checkpoints_, view_change_log_,
                checkpoints_, peers_),
      requests_(config_, view_, decisions_, log_, outbox_),
      proposer_(config_, clock_, decisions_, log_, voter_, normal_case_, requests_),
      early_(config_, clock_, decisions_, log_, fault_detector_, outbox_),
      state_fetch_(config_, recovered, clock_, mode_, decisions_, log_, archive_, own_checkpoints_, checkpoints_,
                   peers_, outbox_),
      catch_up_(config_, clock_, mode_, view_, decisions_, log_, normal_case_, peers_, early_, state_fetch_),
      pacemaker_(config_, clock_, mode_, view_, decisions_, log_, view_change_log_, fault_detector_, voter_, peers_,
                 requests_, state_fetch_),
      statuses_(config_, clock_, mode_, view_, decisions_, log_, view_change_log_, peers_, requests_, state_fetch_,
                catch_up_, pacemaker_, outbox_),
      retransmitter_(config_, clock_, mode_, view_, decisions_, log_, archive_, own_checkpoints_, view_change_log_,
                     fault_detector_, rollback_, pacemaker_, statuses_, outbox_) {}

std::expected<std::unique_ptr<PbftEngine>, std::string> PbftEngine::create(Config config, Signer& signer,
                                                                           const Recovered& recovered) {
  BW_ASSERT(config.quorums.n >= 3);
  BW_ASSERT(config.log_window <= kMaxLogWindow && config.log_window % config.checkpoint_interval == 0 &&
            config.log_window >= 2 * config.checkpoint_interval);
  BW_ASSERT(config.quorums.has(config.self) && config.pipeline > 0 && config.max_batch_requests > 0 &&
            config.max_batch_requests <= kMaxRequestsPerBatch);
  std::unique_ptr<PbftEngine> engine(new PbftEngine(std::move(config), signer, recovered));
  if (std::optional<std::string> damage = engine->recover(recovered)) return std::unexpected(*damage);
  return engine;
}

// --- inputs

bool PbftEngine::step(Verified<MessagePtr> message) {
  outbox_.set_input(*message);
  dispatch(*message);
  outbox_.set_input(nullptr);

  advance_view();
  deliver();
  state_fetch_.consider_fetch();
  if (config_.checks_all_invariants) check_invariants();
  return is_single_use(**message);
}

void PbftEngine::dispatch(const MessagePtr& message) {
  const Message& m = *message;
  // The state may have changed since admission control accepted the message, so check again.
  if (const std::optional<RejectReason> reason = refusal_of(m)) return outbox_.reject(*reason, m);
  if (m.sender() == config_.self) return rollback_.on_own_statement(static_cast<const StatementMessage&>(m));

  using enum MessageKind;
  switch (m.kind()) {
    case pre_prepare: return on_pre_prepare(static_cast<const PrePrepare&>(m));
    case prepare: return normal_case_.on_prepare(static_cast<const Prepare&>(m));
    case commit: return normal_case_.on_commit(static_cast<const Commit&>(m));
    case checkpoint: return checkpoints_.on_checkpoint(static_cast<const Checkpoint&>(m));
    case stable_checkpoint: return checkpoints_.on_stable_checkpoint(static_cast<const StableCheckpoint&>(m));
    case view_change: return view_change_protocol_.on_view_change(std::static_pointer_cast<const ViewChange>(message));
    case view_change_header:
      return view_change_protocol_.on_view_change_header(static_cast<const ViewChangeHeader&>(m));
    case new_view: return view_change_protocol_.on_new_view(std::static_pointer_cast<const NewView>(message));
    case MessageKind::status: return on_status(static_cast<const Status&>(m));
    case relayed_request: return requests_.enqueue(static_cast<const RelayedRequest&>(m).request);
    case batch_body: return catch_up_.on_batch_body(static_cast<const BatchBody&>(m));
    case decided_slot: return catch_up_.on_decided_slot(static_cast<const DecidedSlot&>(m));
    case proof: return fault_detector_.on_proof(static_cast<const Proof&>(m));
    default: BW_ASSERT(false);  // refusal_of() has refused all other kinds
  }
}

void PbftEngine::on_pre_prepare(const PrePrepare& m) {
  if (deferred_.is_recheck(m)) return deferred_.note_checked(m);
  if (view_.is_above_max_s(m.header.statement) && !early_.may_vote_on(m.sequence())) {
    if (early_.hold(m)) deferred_.note_received(m);
  } else if (normal_case_.on_pre_prepare(m)) {
    deferred_.note_accepted(m);
  }
}

void PbftEngine::on_status(const Status& m) {
  const bool has_come_back = peers_.record(m);
  catch_up_.on_status(m);
  statuses_.on_status(m);
  retransmitter_.on_status(m, has_come_back);
}

void PbftEngine::on_fault(Verified<Fault> fault) {
  outbox_.set_input(fault->message);
  fault_detector_.on_fault(*fault);
  outbox_.set_input(nullptr);
  advance_view();
}

void PbftEngine::submit(Verified<RequestPtr> request, bool) {
  const RequestKey key{(*request)->client, (*request)->number};
  requests_.submit(*request);
  if (requests_.queue().holds(key)) pacemaker_.time_request(key);
}

// A client that has missed a view change still sends to the former primary. That delay is not the present primary's.
void PbftEngine::expect_request(const RequestKey& request, ReplicaId receiver) {
  if (receiver == view_.primary()) pacemaker_.time_request(request);
}

void PbftEngine::set_timing(const Timing& timing) {
  clock_.set_timing(timing);
  pacemaker_.begin_round();
}

void PbftEngine::tick(AgreedTime wall_clock) {
  const std::uint64_t passed_ticks = clock_.tick(wall_clock);
  end_rollback_check_if_over();
  if (peers_.tick()) statuses_.send_at_next_tick();  // a link has changed, so a complaint may begin or end
  pacemaker_.tick(passed_ticks);
  advance_view();
  deliver();

  state_fetch_.tick(catch_up_.is_waiting());
  state_fetch_.consider_fetch();
  deferred_.tick();
  retransmitter_.tick();
  statuses_.tick();
  archive_.tick();
}

// --- what follows from inputs

// Only this function and finish_round() change the view. No handler runs, so nobody holds a reference into the log.
void PbftEngine::advance_view() {
  if (NewViewPtr received = view_change_protocol_.take_new_view()) {
    const bool is_unasked = received->view() > view_.number();
    if (is_unasked)
      close_view(pacemaker_.is_hand_over_planned() ? ViewChangeReason::planned_hand_over : ViewChangeReason::none);
    view_change_protocol_.enter_view(std::move(received));
    on_view_entered();
    if (is_unasked) requests_.relay_all();
  }

  if (const std::optional<Departure> departure = pacemaker_.departure()) {
    if (departure->resignation) outbox_.send_now(std::make_shared<ViewChangeHeader>(*departure->resignation), {});
    close_view(departure->reason);
    view_change_protocol_.ask_for_view(departure->next);
    // This replica ignored the bodies of view-changes that came before its own. As the primary, it needs them now.
    if (view_.is_primary() && view_change_log_.records().size() > 1) statuses_.send();
    requests_.relay_all();
  }

  if (view_.is_changing()) pacemaker_.await_new_view();
}

void PbftEngine::close_view(ViewChangeReason reason) {
  pacemaker_.close_view(reason);
  fault_detector_.close_view();
  statuses_.close_view();
  early_.clear();
}

void PbftEngine::on_view_entered() {
  requests_.forget_proposals();
  proposer_.forget_proposals();
  statuses_.send_at_next_tick();  // so the peers learn at once what this replica lacks
}

// Hands out decided slots in order. It pauses while a fetched state is installed, because that changes the next slot.
void PbftEngine::deliver() {
  while (!state_fetch_.is_installing()) {
    const std::optional<Decision> decision = decisions_.deliver_next();
    if (!decision) break;
    const Statement& commit = decision->commits.statement;
    outbox_.ready().execute.push_back(
        {commit.sequence, commit.view, decision->batch, config_.is_checkpoint(commit.sequence)});
    archive_.add(*decision);
    requests_.note_decided(decision->batch);
    state_fetch_.note_delivery();
    const bool is_progress_of_this_view = decision->batch != nullptr && !view_.refusal(commit.view);
    if (!is_progress_of_this_view) continue;
    // The primary may have decided a repeated slot in an earlier view, so such a slot must not use up its tenure.
    if (view_.repeated_at(commit.sequence) == nullptr) pacemaker_.note_progress();
    view_change_protocol_.note_progress();
  }
  requests_.note_proposals();
}

// Ends the rollback check when it is over. The replica then votes on what it has received meanwhile.
void PbftEngine::end_rollback_check_if_over() {
  if (mode_.state() != Mode::State::rollback_check || !rollback_.is_over()) return;
  mode_.begin_voting();
  checkpoints_.resume_voting();
  normal_case_.resume_voting();
}

// --- effects, and their completions

Ready PbftEngine::finish_round() {
  while (const auto due = early_.take_due()) {
    if (!refusal_of(*due)) on_pre_prepare(*due);
    deliver();
  }
  view_change_protocol_.adopt_proposals_above(decisions_.delivered());
  advance_view();
  // The new-view leaves only now, so the primary chooses among all view-changes of the round.
  if (view_.is_changing() && view_change_protocol_.lead_view(pacemaker_.is_new_view_late())) on_view_entered();
  deliver();

  proposer_.propose_batches();
  deliver();
  archive_.finish_round();
  check_invariants();
  return outbox_.take();
}

// Called when a transaction is on disk. The loop has held back the messages that had to wait for it.
void PbftEngine::persisted(const Persisted& transaction) {
  archive_.note_dropped_below(transaction.archive_start);
  voter_.note_persisted();
}

void PbftEngine::executed(const Committed& slot, const Execution& execution) {
  BW_ASSERT(execution.state.has_value() == config_.is_checkpoint(slot.sequence));
  decisions_.note_executed(slot.sequence);
  requests_.note_executed(slot.batch, execution);
  pacemaker_.note_execution(slot.batch, execution);
  deliver();
  if (!execution.state) return;

  state_fetch_.note_state_bytes(execution.state_bytes);
  checkpoints_.take_checkpoint(slot.sequence, *execution.state);
  state_fetch_.consider_fetch();
}

void PbftEngine::installed(bool ok) {
  state_fetch_.installed(ok);
  if (!ok) return deliver();  // the installation failed: deliver the slots decided meanwhile

  requests_.clear();
  pacemaker_.forget_requests();
  end_rollback_check_if_over();
  checkpoints_.resume_voting();  // signs the installed root, also if the replica was voting all along
  deliver();
  statuses_.send();
}

void PbftEngine::check_invariants() {
  if (is_any_mutant_active()) return;  // a test must catch a mutant by the harm that it does
  const Invariants::State state{.view = view_.number(),
                                .is_changing_view = view_.is_changing(),
                                .is_quarantined = mode_.needs_repair(),
                                .low_watermark = log_.low_watermark(),
                                .delivered = decisions_.delivered(),
                                .executed = decisions_.executed()};
  if (const char* broken = invariants_.check(config_, state, log_.slots()))
    assertion_failed(broken, __FILE__, __LINE__);
}

}  // namespace breakwater::pbft
