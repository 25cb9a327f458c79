// Finds, keeps and spreads evidence against Byzantine replicas.
#pragma once

#include <set>

#include "core/verified.hpp"
#include "pbft/evidence/deferred_verification.hpp"
#include "pbft/evidence/evidence_pool.hpp"
#include "pbft/state/slot_log.hpp"

namespace breakwater::pbft {

// What a replica knows against the primary of its current view. Within a view, the value never decreases.
enum class PrimaryFault : std::uint8_t {
  none,
  suspected,          // the primary has lied, but the others may not know
  proved,             // this replica has sent the proof to all
  unusable_new_view,  // as `proved`, but the proof is the primary's new-view, which no correct replica can follow
};

// Message handlers report suspicious statements here, and continue. The detector changes neither the log nor the view:
// the Pacemaker reads primary_fault() later. Callers pass only statements whose signatures are valid.
class FaultDetector {
 public:
  FaultDetector(const Config& config, const ViewState& view, const SlotLog& log, DeferredVerification& deferred,
                Outbox& outbox)
      : config_(config), view_(view), log_(log), deferred_(deferred), outbox_(outbox), pool_(config) {}

  // --- These convict the signer if their arguments are evidence, and otherwise do nothing.

  // If one statement is a view-change, `view_change_body` may be its body.
  void report(const SignedStatement& a, const SignedStatement& b, ByteView view_change_body = {});
  // Compares a prepare or commit with the earlier votes of its signer in that slot.
  void report_against_votes(const Slot& slot, const StatementMessage& vote);
  // Reports each slot that the sender has committed, but whose prepared certificate its view-change lacks.
  void report_hidden_certificates(const ViewChange& m);
  // For a validly signed message whose body, or a signature inside it, is invalid. Also counts the rejection.
  void report_invalid(const MessagePtr& message);
  void on_fault(const Fault& fault);
  std::optional<RejectReason> refusal(const Proof& m) const;
  void on_proof(const Proof& m) { report(m.first, m.second, m.body); }

  // Loads a record of Table::evidence, after a restart.
  void restore(ByteView record);
  void close_view() { in_view_ = {}; }

  PrimaryFault primary_fault() const { return in_view_.primary_fault; }
  bool has_sent_bad_body(ReplicaId id) const { return in_view_.bad_bodies.contains(id); }
  bool is_known(EvidenceKind kind, const SignedStatement& s) const { return pool_.is_known(kind, s); }
  const EvidencePool& evidence() const { return pool_; }

 private:
  void report_forged_request(const PrePrepare& m);
  void report_bad_body(EvidenceKind kind, const std::shared_ptr<const StatementMessage>& m, const Bytes& body);
  bool keep(const Evidence& evidence);
  void blame(ReplicaId accused, ViewNumber view, PrimaryFault fault);

  const Config& config_;
  const ViewState& view_;
  const SlotLog& log_;
  DeferredVerification& deferred_;
  Outbox& outbox_;
  EvidencePool pool_;  // all of it is in the store or in the outbox; none is against this replica
  struct InView {
    PrimaryFault primary_fault = PrimaryFault::none;
    std::set<ReplicaId> bad_bodies;  // the signers of an invalid view-change or new-view
  } in_view_;                        // reset whenever the view number changes
};

}  // namespace breakwater::pbft
