// The audit reports what the signatures and contents in a group's stores prove. It trusts no replica.
#pragma once

#include "audit/coverage.hpp"
#include "audit/history.hpp"
#include "audit/recomputation.hpp"
#include "audit/signatures.hpp"
#include "audit/uncertainty.hpp"
#include "replica/state_mismatches.hpp"

namespace breakwater::audit {

// One member's store, and the problems that the caller has already found in it.
struct AuditedStore {
  AuditedStore(const Store* s = nullptr, std::vector<std::string> found = {}) : store(s), problems(std::move(found)) {}
  const Store* store;                 // null if the store cannot be read
  std::vector<std::string> problems;  // found by checking its file or its records, one line each
  StateMismatches mismatches;         // those of its running replica, which the store may not have yet
};

enum class Verdict {
  safe,           // the stores show that nothing was decided twice or sold twice, from Report::from to Report::to
  violated,       // the stores prove that a guarantee was broken
  indeterminate,  // neither is proven: missing data may hide a violation
};

struct Conflict {
  SequenceNumber sequence;
  std::map<Digest, std::set<ReplicaId>>
      replicas;  // by decided digest: the stores that hold it, with a valid certificate where slots have one
  std::set<ViewNumber> views;  // the views in which the slot was decided
  std::set<ReplicaId> guilty;  // the replicas proven to have signed both sides of this conflict
};

// A member's earlier store, or the store of a replica that is not a member. It can prove a violation, or show a suspect
// state or slots that a current store lacks. Its damage is reported separately, and does not make the verdict
// indeterminate, but the verdict may then cover only later slots (audit/coverage.hpp).
struct FormerStore {
  ReplicaId replica;  // the store's owner
  const Store* store;
  bool has_problems = false;  // the caller's check of its file has found damage
};

// Data that exists but could not be read, and so may contain anything: one line for each item, with advice on the fix.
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
  SequenceNumber voted;  // the replica's last vote in the certificates of any store; 0: none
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
  std::vector<Uncertainty> uncertainties;    // why the verdict is not "safe"; empty unless indeterminate
  std::uint64_t slots = 0;                   // the last slot of the longest history in a member's store
  SequenceNumber compared_from{1};           // every slot from here on was compared in all stores that have it
  SequenceNumber from{1};                    // the verdict's first slot: later, if the recomputed slots begin later
  SequenceNumber to;                         // the last slot that was compared; 0 when there are no slots
  std::vector<LaggingStore> lagging_stores;  // why `to` is less than the last slot
  std::vector<CoverageGap> coverage_gaps;    // why `from` may be later than slot 1
  std::vector<FaultBoundExceeded> fault_bound_exceeded;  // these also move `from` to a later slot
  std::vector<RecomputedSlots> recomputed;               // in order
  bool sales_are_known = false;  // true if there is one history, and it was recomputed from `from` to `to`
  bool knows_service = true;     // false for a service of one's own, whose rules the audit does not check
  std::vector<Conflict> conflicts;
  std::vector<SequenceNumber> checkpoints_in_conflict;  // certified states differ from each other or from the slots
  std::vector<DoubleSale> double_sold;
  std::set<CallViolation> call_violations;          // such as a call that executed twice; only from replayed slots
  Signatures::Counts signatures;                    // all zero where replicas sign nothing
  std::set<ReplicaId> invalid_in;                   // stores that hold an invalid certificate
  std::vector<EvidenceSummary> evidence;            // valid evidence, each contradiction once, in order
  std::set<ReplicaId> accused;                      // convicted in the latest configuration
  std::set<ReplicaId> accused_before;               // convicted in an ended configuration, whose keys may have leaked
  std::set<ReplicaId> liars;                        // convicted members that count against the latest fault bound
  std::optional<SequenceNumber> common_checkpoint;  // the highest checkpoint whose root all compared stores hold
  std::optional<SequenceNumber> states_differ_at;   // the first slot after which states are known to differ
  std::vector<Damage> damage;                       // found in the members' present stores
  std::set<ReplicaId> missing;                      // members without a store here
  std::vector<std::string> former_damage;           // in the members' earlier stores, one line each
  std::uint64_t transcripts = 0;                    // how many stored new-views were read to explain a conflict
  Accountability accountability = Accountability::no_conflict;
  std::string indeterminate_because;  // why `accountability` is indeterminate; otherwise empty
  std::optional<Chain> chain;         // the configurations that the stores were checked against

  bool violated() const { return verdict == Verdict::violated; }
};

struct Progress {
  std::uint64_t slots_read, slots_left;
};
using OnProgress = std::function<void(ReplicaId owner, Progress)>;

// Audits `stores`, and calls `progress` for each slot that it reads. The replicas may be running.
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
// Each slot is checked against the configuration that decided it. "Member" above means a member of the latest one.
// After a reconfiguration, the members' stores may have no slot in common. It is then enough that one intact store
// replays from slot 1, and confirms the slots and states that the others hold.
//
// An ended configuration must meet the same conditions. If it does not, the verdict covers only the slots after its
// end, because a lost disk or a leaked old key must not spoil all later audits. Just after a reconfiguration, the
// verdict may therefore cover no slots.
//
// The verdict covers only slots that were executed again (audit/recomputation.hpp). If they begin after a checkpoint,
// it also covers the state of that checkpoint, and then it may cover no slots.
Report run_audit(const AuditedGroup& group, const std::map<ReplicaId, AuditedStore>& stores, const OnProgress& progress,
                 const std::vector<FormerStore>& former = {}, const UnreadableData& unread = {});

}  // namespace breakwater::audit
