// The PBFT engine: Castro & Liskov, OSDI '99, with signatures throughout. Sans-I/O: see core/engine/engine.hpp.
#pragma once

#include "core/engine/engine.hpp"
#include "pbft/invariants.hpp"
#include "pbft/liveness/retransmitter.hpp"
#include "pbft/view_change.hpp"

namespace breakwater::pbft {

// One replica's engine. It has no state but its parts (pbft/README.md), and hands each input to one of them. A handler
// never changes the view. After the handler has returned, advance_view() changes the view if needed, and deliver()
// hands out decided slots. One thread; `signer` must outlive it.
class PbftEngine final : public Engine {
 public:
  // The error names the journal record that does not decode. After an error, do not trust the store.
  static std::expected<std::unique_ptr<PbftEngine>, std::string> create(Config config, Signer& signer,
                                                                        const Recovered& recovered);
  PbftEngine(const PbftEngine&) = delete;

  std::expected<MessagePtr, RejectReason> admit(MessagePtr message, std::optional<ReplicaId> from) const override;
  std::optional<RejectReason> admit(const RequestHead& request) const override;
  bool step(Verified<MessagePtr> message) override;
  void on_fault(Verified<Fault> fault) override;
  void submit(Verified<RequestPtr> request, bool) override;
  void add_request_auth(ClientId client, KeyVersion key, const RequestAuth& request_auth) override {
    deferred_.add_request_auth(client, key, request_auth);
  }
  void expect_request(const RequestKey& request, ReplicaId receiver) override;
  void tick(AgreedTime wall_clock) override;
  void set_timing(const Timing& timing) override;
  void end_at(SequenceNumber last) override { decisions_.end_at(last); }
  Ready finish_round() override;
  void persisted(const Persisted& transaction) override;
  void executed(const Committed& slot, const Execution& execution) override;
  void fetched(SequenceNumber sequence, bool whole) override { state_fetch_.fetched(sequence, whole); }
  void installed(bool ok) override;
  EngineStatus status(Detail detail = Detail::brief) const override;
  std::uint64_t wake_time_us() const override { return proposer_.wake_time_us(); }

  // For fault injection only; see the methods of the same names in Voter and Pacemaker.
  void skip_resignation() { voter_.skip_resignation(); }
  void set_overstays(bool overstays) { pacemaker_.set_overstays(overstays); }

 private:
  PbftEngine(Config config, Signer& signer, const Recovered& recovered);

  // admission.cpp
  MessagePtr part_to_verify(MessagePtr message) const;
  std::optional<RejectReason> refusal_of(const Message& message) const;
  bool is_single_use(const Message& message) const;

  // engine.cpp
  void dispatch(const MessagePtr& message);
  void on_pre_prepare(const PrePrepare& m);
  void on_status(const Status& m);
  void advance_view();
  void close_view(ViewChangeReason reason);
  void on_view_entered();
  void deliver();
  void end_rollback_check_if_over();
  void check_invariants();

  // recovery.cpp
  std::optional<std::string> recover(const Recovered& recovered);

  // status.cpp
  ReplicaRole role() const;
  std::optional<OpenSlot> open_slot() const;
  std::vector<ResourceUsage> resource_usage() const;

  // Each part refers only to parts that are listed before it.
  const Config config_;
  Outbox outbox_;

  // state/
  Clock clock_;
  Mode mode_;
  ViewState view_;
  Decisions decisions_;
  SlotLog log_;
  Archive archive_;
  OwnCheckpoints own_checkpoints_;
  ViewChangeLog view_change_log_;

  // evidence/
  DeferredVerification deferred_;
  FaultDetector fault_detector_;

  // The three protocols of the paper, and the Voter that signs for them.
  Voter voter_;
  NormalCase normal_case_;
  Checkpoints checkpoints_;
  ViewChangeProtocol view_change_protocol_;

  // liveness/
  Peers peers_;
  RollbackDetector rollback_;
  Requests requests_;
  Proposer proposer_;
  EarlyProposals early_;
  StateFetch state_fetch_;
  CatchUp catch_up_;
  Pacemaker pacemaker_;
  StatusExchange statuses_;
  Retransmitter retransmitter_;

  Invariants invariants_;
};

}  // namespace breakwater::pbft
