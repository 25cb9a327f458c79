// The PBFT engine: Castro & Liskov, OSDI '99, with signatures throughout. Sans-I/O: see core/engine/engine.hpp.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <span>
#include <vector>

#include "core/admission/batcher.hpp"
#include "core/engine/engine.hpp"
#include "core/engine/outbox.hpp"
#include "core/engine/pull.hpp"
#include "crypto/signer.hpp"
#include "pbft/config.hpp"
#include "pbft/deferred_verification.hpp"
#include "pbft/evidence/evidence_pool.hpp"
#include "pbft/invariants.hpp"
#include "pbft/journal_records.hpp"
#include "pbft/limits.hpp"
#include "pbft/liveness/request_timers.hpp"
#include "pbft/messages.hpp"
#include "pbft/slot.hpp"
#include "pbft/validation.hpp"

namespace breakwater::pbft {

// One replica's engine. One thread; `signer` must outlive it. Each part of the protocol has its own file, named below.
class PbftEngine final : public Engine {
 public:
  // The error names the journal record that does not decode. After an error, do not trust the store.
  static std::expected<std::unique_ptr<PbftEngine>, std::string> create(Config config, Signer& signer,
                                                                        const Recovered& recovered);

  std::expected<MessagePtr, RejectReason> admit(MessagePtr message, std::optional<ReplicaId> from) const override;
  std::optional<RejectReason> admit(const RequestHead& request) const override;
  bool add_request_auth(ClientId client, KeyVersion key, const RequestAuth& request_auth) override {
    return request_auths_.add(client, key, request_auth);
  }
  std::uint64_t wake_time_us() const override { return batcher_.wake_time_us(timing_); }
  void set_timing(const Timing& timing) override;
  bool step(Verified<MessagePtr> message) override;
  void on_fault(Verified<Fault> fault) override;
  void submit(Verified<RequestPtr> request, bool is_read) override;
  void tick(AgreedTime wall_clock) override;
  void persisted(const Persisted& transaction) override;
  void executed(const Committed& slot, const Execution& execution) override;
  void end_at(SequenceNumber last) override { last_ = last; }
  void fetched(SequenceNumber sequence, bool whole) override;
  void installed(bool ok) override;
  Ready finish_round() override;
  EngineStatus status(Detail detail = Detail::brief) const override;

  const Config& config() const { return config_; }
  // Fault injection only, before the first tick: a liar need not resign after a restart.
  void skip_resignation() { must_resign_ = false; }
  // Fault injection only: a liar need not resign at the end of its term either.
  void set_overstays(bool overstays) { overstays_ = overstays; }

 private:
  PbftEngine(Config config, Signer& signer)
      : config_(std::move(config)),
        signer_(signer),
        batcher_(config_.max_batch_requests, config_.pipeline, config_.tick_us) {}

  // --- admission.cpp: cheap checks, one per kind
  MessagePtr part_to_verify(MessagePtr message) const;
  std::optional<RejectReason> refusal_of(const Message& message) const;
  bool has_sent_bad_body(ReplicaId id) const { return term_.bad_bodies.contains(id); }
  bool is_single_use(const Message& message) const;
  std::optional<RejectReason> admit_pre_prepare(const PrePrepare& m) const;
  std::optional<RejectReason> admit_prepare(const Prepare& m) const;
  std::optional<RejectReason> admit_commit(const Commit& m) const;
  std::optional<RejectReason> admit_checkpoint(const Checkpoint& m) const;
  std::optional<RejectReason> admit_view_change(const StatementMessage& m) const;
  std::optional<RejectReason> admit_new_view(const NewView& m) const;
  std::optional<RejectReason> admit_channel(const PbftMessage& m) const;
  std::optional<RejectReason> admit_vote(const StatementMessage& m, const Slot::Votes Slot::* votes) const;
  std::optional<RejectReason> current_view_only(ViewNumber view) const;
  std::optional<RejectReason> voting_view_only(ViewNumber view) const;
  std::optional<RejectReason> admit_own(const PbftMessage& m) const;
  MessagePtr as_proposal(const BatchBody& m) const;
  MessagePtr defer_verification(MessagePtr message) const;
  void tick_deferred_verification();
  bool is_deferred_verification(const PrePrepare& m) const {
    return m.deferred_signatures.empty() && was_accepted_unverified(m.header);
  }
  bool was_accepted_unverified(const SignedStatement& proposal) const;
  void note_checked(const PrePrepare& m);

  // --- requests.cpp (section 4.1)
  void enqueue(RequestPtr request);
  bool is_proposed(const RequestQueue::Key& key) const;
  void relay(RequestPtr request);
  void relay_requests_of(std::span<const ClientId> clients);
  void tick_requests();

  // --- normal_case.cpp (section 4.2)
  std::uint64_t max_open() const { return batcher_.max_open(timing_); }
  bool may_vote_on(SequenceNumber n) const;
  bool is_repeated(const SignedStatement& proposal) const;
  bool has_stopped_voting() const;
  bool has_capacity_ahead(const PrePrepare& m) const;
  void process_early_proposals();
  void on_pre_prepare(const PrePrepare& m);
  void on_prepare(const Prepare& m);
  void on_commit(const Commit& m);
  void propose_batches();
  void send_proposal(MessagePtr proposal, std::optional<ReplicaId> to = std::nullopt);
  void accept_pre_prepare(Slot& slot, const SignedStatement& pre_prepare, BatchPtr batch);
  void note_proposals();
  void send_prepare(Slot& slot);
  void check_prepared(Slot& slot);
  void check_decided(Slot& slot);
  void decide(Certificate commits, BatchPtr batch);
  void deliver();
  std::optional<RejectReason> proposal_fault(const Batch& batch) const;
  bool is_timely(const Slot& slot) const;
  bool is_within_skew(AgreedTime time) const;

  // --- checkpointing.cpp (section 4.3)
  void on_checkpoint(const Checkpoint& m);
  void on_stable_checkpoint(const StableCheckpoint& m);
  bool may_have_dropped_vote(SequenceNumber n) const;
  SignedStatement own_vote_on(SequenceNumber n, const Digest& root);
  void count_own_vote(const SignedStatement& vote);
  void check_stable(SequenceNumber sequence);
  void make_stable(const Certificate& certificate);
  void compare_with_certified(SequenceNumber sequence);
  void quarantine(std::string why, std::optional<SequenceNumber> wrong_at = std::nullopt);
  void forget_old_checkpoints();

  // --- transfer.cpp
  void tick_transfer();
  void consider_fetch();
  Statement checkpoint_to_fetch() const;
  void resume_slots();

  // --- pbft/liveness/rotation.cpp
  void tick_view(std::uint64_t passed_ticks);
  bool is_behind_by(std::uint64_t slots) const;
  bool has_work() const;
  std::uint64_t leading_ticks() const;
  void resign_if_due();
  ViewChangeReason complaint() const;
  void leave_if_others_complain();
  bool is_resignation_planned() const;
  bool is_heard(ReplicaId id) const;
  bool hears_quorum() const;
  bool is_barred_from_leading(ReplicaId id) const;
  bool is_unfit_to_lead() const;
  void fill_rotation_fields(Status& status) const;
  void record_rotation_fields(const Status& m);
  ViewNumber next_eligible_view() const;
  std::uint64_t round_trip_ticks() const { return timing_.round_trip_ticks(config_.tick_us); }
  std::uint64_t timeout_ticks() const { return timers_.timeout(); }

  // --- view_change.cpp (section 4.4)
  void leave_view_unless_silent(ViewChangeReason why, ViewNumber at_least = {});
  void close_view();
  void ask_for_view();
  void on_view_change_header(const ViewChangeHeader& m);
  void on_view_change(std::shared_ptr<const ViewChange> m);
  bool record_view_change_header(const StatementMessage& m);
  void retract_view_change(const Status& m);
  ViewNumber furthest_view_of(ReplicaId id) const;
  void follow_others();
  void join_if_weak_quorum_left();
  const SignedStatement* resignation_from(ViewNumber view) const;
  void follow_resignation();
  void consider_view_changes();
  void note_missing_bodies();
  std::vector<ViewChangePtr> choose_quorum(std::vector<ViewChangePtr> view_changes) const;
  void send_new_view(std::vector<ViewChangePtr> view_changes);
  void on_new_view(std::shared_ptr<const NewView> m);
  void enter_view(std::shared_ptr<const NewView> m);
  void check_view_changes_in(const NewView& m);
  void adopt_proposal(const SignedStatement& pre_prepare);
  void adopt_late_proposals();
  bool have_others_entered(ViewNumber view) const;

  // --- pbft/liveness/retransmission.cpp
  void tick_status();
  void on_status(const Status& m);
  void send_status(std::optional<ReplicaId> to, bool asks_donor = false);
  void retransmit_view_state(const Status& m);
  void retransmit_checkpoints(const Status& m);
  void retransmit_evidence(const Status& m);
  void retransmit_slots(const Status& m);
  void forward_prepares(const PreparedCertificate& prepared, ReplicaId to);
  void pass_on(MessagePtr message, ReplicaId to);
  bool is_new_view_late() const;
  bool busy() const;

  // --- pbft/liveness/catch_up.cpp
  void tick_catch_up();
  std::vector<ReplicaId> donor_candidates() const;
  void donate(const Status& m);
  bool is_withheld(SequenceNumber n, const Slot& slot) const;
  bool wants_body(SequenceNumber n, const Slot& slot, const Batch& batch) const;
  void on_batch_body(const BatchBody& m);
  void on_decided_slot(const DecidedSlot& m);

  // --- rollback_detection.cpp
  // A silent replica does not vote, ask for views or answer.
  bool is_silent() const { return detecting_rollback_; }
  bool may_ask_for_views() const { return !quarantined_ && !is_silent(); }
  static bool is_signed(const SignedStatement& own_vote) { return !own_vote.signature.is_zero(); }
  void sign_missing_checkpoints();
  void finish_rollback_detection();
  bool is_missing_from_store(const StatementMessage& m) const;
  void on_own_statement(const StatementMessage& m);
  void return_peer_statements(const Status& m);
  void tick_rollback_detection();

  // --- pbft/evidence/conviction.cpp
  void convict(MessagePtr message);
  void on_proof(const Proof& m);
  void check_contradiction(const SignedStatement& a, const SignedStatement& b, ByteView view_change_body = {});
  void check_hidden_prepared(const ViewChange& m);
  bool keep_evidence(const Evidence& evidence);
  void leave_view_of(ReplicaId accused, ViewNumber view, bool evidence_was_sent);
  void skip_view_of(const StatementMessage& bad_new_view);

  // --- recovery.cpp: the journal
  std::optional<std::string> recover(const Recovered& recovered);
  void restore(const journal::View& entry);
  void restore(const journal::Stable& entry);
  void restore(const journal::Accepted& entry);
  void restore(const journal::Body& entry);
  void restore(const journal::Prepared& entry);
  void restore(const journal::OwnCheckpoint& entry);
  void save(const journal::Entry& entry) { outbox_.persist(journal::record_of(entry)); }
  void journal_view();
  void keep_transcript();
  void journal_proposal(Slot& slot);
  void journal_body(Slot& slot, SequenceNumber n, const BatchPtr& batch);
  void journal_own_checkpoint(const SignedStatement& vote);
  void archive(const Certificate& commits, const BatchPtr& batch);
  SequenceNumber first_to_keep(SequenceNumber last) const;
  void forget_journal(SequenceNumber up_to);
  static Record forgotten_checkpoint(SequenceNumber n);
  void forget_own_checkpoint(SequenceNumber n);

  // --- engine.cpp: effects
  void reject(RejectReason reason) { outbox_.reject(reason); }
  void reject(RejectReason reason, const Message& message) { outbox_.reject(reason, message); }
  std::optional<OpenSlot> open_slot() const;
  std::vector<ResourceUsage> held() const;
  void dispatch(const MessagePtr& verified);
  void check_invariants();
  void persist_deferred();
  void send_after_persist(MessagePtr message, std::optional<ReplicaId> to = std::nullopt);
  void send_now(MessagePtr message, std::optional<ReplicaId> to = std::nullopt);
  SignedStatement sign(StatementKind kind, ViewNumber view, SequenceNumber sequence, const Digest& digest);
  bool is_primary() const { return config_.primary_of(view_) == config_.self; }
  bool active() const { return !view_changing_ && !quarantined_; }
  // A primary does not use the whole window, because a checkpoint may become stable later at its backups.
  SequenceNumber last_to_propose() const {
    return std::min(last_, stable_.plus(config_.log_window - config_.checkpoint_interval));
  }
  SequenceNumber high_watermark() const { return stable_.plus(config_.log_window); }
  bool is_between_watermarks(SequenceNumber n) const { return n > stable_ && n <= high_watermark(); }
  bool in_window(SequenceNumber n) const;
  Slot* find_slot(SequenceNumber n);
  const Slot* find_slot(SequenceNumber n) const;
  SequenceNumber highest_decided() const;

  Config config_;
  Signer& signer_;
  Outbox outbox_;
  Invariants invariants_;
  // Archive records. Nothing waits for them, because the journal holds what decided their slots. They are written in
  // groups, with a transaction that happens anyway. They are written at once when the journal drops those slots.
  struct Deferred {
    SequenceNumber slot;
    Record record;
  };
  std::vector<Deferred> deferred_;  // in the order of their slots
  bool archive_is_due_ = false;

  // View state.
  ViewNumber view_;
  bool view_changing_ = false;
  std::shared_ptr<const NewView> new_view_;     // of view_; null in view 0 and while changing
  std::map<ReplicaId, SignedStatement> asked_;  // per signer, the view-change to its highest view, without the body
  std::map<ReplicaId, ViewChangePtr> view_changes_;  // those whose body was checked as well
  std::map<ReplicaId, SignedStatement> retracted_;   // per signer, the highest that its status has contradicted
  std::optional<std::uint64_t> new_view_deadline_;   // set once a quorum asked for view_
  // Who leads must be durable before a proposal leaves. The view's record stores that.
  enum class ViewRecord : std::uint8_t { none, unsaved, saved } view_record_ = ViewRecord::none;
  bool must_resign_ = false;  // it led view_ before a restart, and may have lost proposals
  bool overstays_ = false;
  // What this replica has seen in view_. Times are in ticks.
  struct Term {
    std::uint64_t ticks = 0;                  // with work
    std::optional<std::uint64_t> decided_at;  // when the view last decided a slot
    std::optional<std::uint64_t> stable_at;   // when a checkpoint last became stable
    bool saw_primary_fault = false;           // of the primary; it cannot be proved to others
    bool has_complained = false;              // at the last tick
    std::set<ReplicaId> bad_bodies;           // the signers of an invalid view-change or new-view
  } term_;
  std::uint64_t left_at_ = 0;  // when it last left a view
  // The last view that began without the body of a batch which this peer had prepared. Progress clears it.
  std::map<ReplicaId, ViewNumber> owed_body_in_;

  // The log window (stable_, stable_ + L].
  std::map<SequenceNumber, Slot> log_;
  SequenceNumber next_sequence_{1};  // a primary's next proposal
  SequenceNumber proposed_;          // every slot up to here is proposed in this view, or decided
  Batcher batcher_;
  std::map<SequenceNumber, std::shared_ptr<const PrePrepare>> early_;  // proposals that came early; bounded in bytes

  // Decisions and execution.
  struct Decision {
    Certificate commits;
    BatchPtr batch;
  };
  std::map<SequenceNumber, Decision> decided_;  // not yet delivered; at most kMaxCatchUpSlots above delivered_
  SequenceNumber delivered_;
  SequenceNumber executed_;
  SequenceNumber may_end_;           // nothing more is delivered until this slot has executed
  SequenceNumber last_{UINT64_MAX};  // of the configuration
  SequenceNumber archived_from_;     // the first slot that this replica can still serve
  SequenceNumber oldest_archived_;   // no older slot is on the disk

  // Checkpoints.
  SequenceNumber stable_;
  std::optional<Certificate> stable_certificate_;
  std::map<SequenceNumber, Slot::Votes> checkpoint_votes_;  // within the window, and on the stable one
  std::map<ReplicaId, SignedStatement> far_checkpoints_;    // beyond it: each signer's highest
  std::map<SequenceNumber, SignedStatement> own_checkpoints_;
  bool quarantined_ = false;
  std::string quarantine_reason_;
  std::optional<SequenceNumber> wrong_at_;  // while quarantined: the first checkpoint that can fix the state

  // State transfer.
  std::optional<Statement> fetching_;  // the checkpoint
  SequenceNumber without_donor_;       // the checkpoint of the last fetch that failed
  struct Installation {
    SequenceNumber sequence;
    std::optional<SignedStatement> own_vote;  // if the checkpoint is not stable yet
  };
  std::optional<Installation> installing_;
  std::uint64_t next_fetch_tick_ = 0;
  std::uint64_t state_bytes_ = 0;
  std::uint64_t stuck_ticks_ = 0;  // behind the stable checkpoint, and no peer sends the next slot
  bool old_copy_ = false;
  bool detecting_rollback_ = false;           // after a restart: waits for peers to return this replica's statements
  std::set<ReplicaId> rollback_check_peers_;  // the peers whose status arrived during that wait

  // Requests and time.
  RequestQueue requests_;
  RequestAuthTable request_auths_;
  DeferredVerificationQueue deferred_verification_{config_.secret};
  std::optional<Statement> last_deferred_verification_;
  std::uint64_t last_proposal_tick_ = 0;
  Timing timing_;
  AgreedTime wall_clock_;
  std::uint64_t ticks_ = 0;
  ViewChangeReason view_change_reason_ = ViewChangeReason::before_restart;  // why it left the last view
  RequestTimers timers_{config_};

  // Retransmission.
  struct Peer {
    SequenceNumber decided;  // as its last status said
    ViewNumber view;
    std::optional<ViewNumber> suspected;
    bool declines_lead = false, has_other_clock = false;
    std::uint64_t heard = 0;            // when its last status came
    std::optional<ViewNumber> entered;  // the view that it works in; absent during its view change
  };
  std::map<ReplicaId, Peer> peers_;
  std::uint64_t next_status_tick_ = 0;
  // The numbers of the statuses that were exchanged with one peer.
  struct Exchange {
    std::uint64_t received = 0, sent = 0, sent_at = 0;  // the last ones; `sent_at` is a tick
    std::uint64_t before_retransmission = 0;            // the last one before this replica sent something again
    std::optional<std::uint64_t> before_return;  // the last one before the peer came back, until it gets the evidence
    bool is_status_due = false;
    ViewNumber view_change_repeated;  // the last view that this peer, as its primary, asked a view-change for
  };
  std::map<ReplicaId, Exchange> exchanges_;
  std::uint64_t statuses_ = 0;                            // the number of the last one
  std::pair<ViewNumber, std::uint64_t> first_status_in_;  // the latest view that a status named, and its number
  DonorQuota quota_;

  // Catching up.
  Pull pull_;
  std::uint64_t next_pull_tick_ = 0;
  SequenceNumber pulled_;  // delivered_ at the last tick, or after the last slot from a donor

  EvidencePool evidence_{config_};
};

}  // namespace breakwater::pbft
