// The audit reports what the signatures and contents in a group's stores prove. It trusts no replica.
#pragma once

#include "audit/coverage.hpp"
#include "audit/history.hpp"
#include "audit/models/calls.hpp"
#include "audit/models/occupancy.hpp"
#include "audit/signatures.hpp"

namespace breakwater::audit {

// One member's store, as it was found.
struct AuditedStore {
  AuditedStore(const Store* s = nullptr, std::vector<std::string> found = {}) : store(s), problems(std::move(found)) {}
  const Store* store;                 // null: it cannot be read
  std::vector<std::string> problems;  // found by checking its file or its records, one line each
};

enum class Verdict {
  safe,           // nothing was decided, executed or sold twice, and these stores would have shown it
  violated,       // the stores prove that a guarantee was broken
  indeterminate,  // neither is proven: missing data may hide a violation
};

struct Conflict {
  SequenceNumber sequence;
  std::map<Digest, std::set<ReplicaId>>
      replicas;  // by decided digest: the stores that hold it, with a valid certificate where slots have one
  std::set<ViewNumber> views;  // in which it was decided
  std::set<ReplicaId> guilty;  // the replicas proven to have signed both sides of this conflict
};

// A member's earlier store, or the store of a replica that is not a member. It can prove a violation, or show a
// suspect state or slots that a current store lacks. Such a store was often set aside because of damage, so its damage
// is reported separately. That damage does not make the verdict indeterminate, but the verdict may then begin later
// (audit/coverage.hpp).
struct FormerStore {
  ReplicaId replica;  // the store's owner
  const Store* store;
  bool has_problems = false;  // found by checking its file
};

// Data that exists but could not be read, and so may contain anything. Each entry is one line that includes the fix.
using UnreadableData = std::vector<std::string>;

struct Damage {
  ReplicaId replica;  // the store's owner
  std::string what;   // one line
};

// A store that ends earlier than the others. Either its replica stopped, or it is an old copy. It must be an old copy
// if its replica voted on a later slot, because each vote is saved before it is sent.
struct LaggingStore {
  ReplicaId replica;     // the store's owner
  SequenceNumber end;    // the last slot that it decided
  SequenceNumber known;  // the last slot for which it holds any record
  SequenceNumber voted;  // the last slot that it voted on, according to others' certificates; 0: none
  bool is_old_copy() const { return voted > known; }
};

// An ended configuration with more convicted members than it tolerates. Nothing guarantees its slots or its end.
struct FaultBoundExceeded {
  std::uint32_t configuration;
  SequenceNumber to;  // its last slot
};

enum class Accountability {
  no_conflict,    // there is no conflict to explain
  complete,       // each conflict has at least f+1 proven culprits, the number needed to break agreement
  indeterminate,  // fewer are proven; the evidence was not kept, or is not in these stores
};

struct Report {
  Verdict verdict = Verdict::safe;
  std::vector<std::string> uncertainties;    // why it cannot be "safe", a line each; empty unless indeterminate
  std::uint64_t slots = 0;                   // the longest history
  SequenceNumber from{1};                    // every slot from here on was compared in all stores that have it
  SequenceNumber to;                         // up to here; 0 when there are no slots
  std::vector<LaggingStore> lagging_stores;  // why `to` is less than the last slot
  std::vector<CoverageGap> coverage_gaps;    // why `from` may be later than slot 1
  std::vector<FaultBoundExceeded> fault_bound_exceeded;  // the other reason for that
  bool sales_are_known = false;  // true if there is one history, and a store has it from slot 1 to `to`
  std::vector<Conflict> conflicts;
  std::vector<SequenceNumber> checkpoints_in_conflict;  // certified states differ from each other or from the slots
  std::vector<DoubleSale> double_sold;
  std::set<CallViolation> call_violations;          // such as a call that executed twice; known as far as the sales are
  Signatures::Counts signatures;                    // all zero where replicas sign nothing
  std::set<ReplicaId> invalid_in;                   // stores that hold an invalid certificate
  std::vector<EvidenceSummary> evidence;            // valid evidence, each contradiction once, in order
  std::set<ReplicaId> accused;                      // convicted in the latest configuration
  std::set<ReplicaId> accused_before;               // convicted in one that has ended; its keys may have leaked since
  std::set<ReplicaId> liars;                        // the members that count against the latest fault bound
  std::optional<SequenceNumber> common_checkpoint;  // the highest that all compared stores hold
  std::optional<SequenceNumber> states_differ_at;   // the first checkpoint of which stores hold different states
  std::vector<Damage> damage;                       // in the stores that are here
  std::set<ReplicaId> missing;                      // members without a store here
  std::vector<std::string> former_damage;           // in the members' earlier stores, one line each
  std::uint64_t transcripts = 0;                    // kept new-views that were read; only when there is a conflict
  Accountability accountability = Accountability::no_conflict;
  std::string indeterminate_because;  // a line; empty unless indeterminate
  std::optional<Chain> chain;         // the configurations that the stores were checked against

  bool violated() const { return verdict == Verdict::violated; }
};

struct Progress {
  std::uint64_t slots_read, slots_left;
};
using OnProgress = std::function<void(ReplicaId owner, Progress)>;

// `progress` is called for each slot. The replicas may be running.
//
// Each store is read separately, and may be damaged, incomplete or forged. The audit reports its problems and uses the
// rest of it. If replicas sign, only certificates count: a slot without one decides nothing, and changes no state.
// If they do not sign, a slot counts as decided once any replica has applied it. Two stores that differ in a
// slot are then in conflict, and nothing shows which is right. That holds only for the members of the slot's
// configuration. Any other store that differs there makes the verdict indeterminate.
//
// The verdict is "safe" if there is no contradiction, and every member that is not proven Byzantine has an intact store
// here. Such a store would show any different decision by its member. A member with a missing or damaged store may be
// the one that was deceived. With more than f proven Byzantine members, nothing is guaranteed. A conviction counts in
// later configurations too, until its member is replaced or pardoned.
//
// Each slot is checked against the configuration that decided it. The members above are those of the latest one. After
// a change, their stores may have no slot in common. It is then enough that one intact store replays from slot 1, and
// confirms the slots and states that the others hold.
//
// An ended configuration must meet the same conditions. If it does not, the verdict covers only the slots after its
// end, because a lost disk or a leaked old key must not spoil all later audits. Just after a reconfiguration, the
// verdict may therefore cover no slots.
//
// If the group began under an outdated protocol version, the verdict begins after its switch, and no slot is executed.
Report run_audit(const AuditedGroup& group, const std::map<ReplicaId, AuditedStore>& stores, const OnProgress& progress,
                 const std::vector<FormerStore>& former = {}, const UnreadableData& unread = {});

}  // namespace breakwater::audit
