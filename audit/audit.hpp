// The audit: what the stores of a group prove, by signatures and contents. It knows nothing of who was told to lie.
#pragma once

#include "audit/history.hpp"
#include "audit/occupancy.hpp"
#include "audit/signatures.hpp"

namespace breakwater::audit {

// One member's store, as it was found.
struct Exhibit {
  Exhibit(const Store* s = nullptr, std::vector<std::string> found = {}) : store(s), problems(std::move(found)) {}
  const Store* store;                 // null: it cannot be read
  std::vector<std::string> problems;  // what a check of its file or its records found, a line each
};

enum class Verdict {
  safe,           // nothing was decided or sold twice, and these stores would have shown it
  violated,       // a promise was broken
  indeterminate,  // neither: what is missing here may show the contrary
};

struct Conflict {
  SequenceNumber sequence;
  std::map<Digest, std::set<ReplicaId>>
      replicas;  // by decided digest: the stores that hold it, with a valid certificate where slots have one
  std::set<ViewNumber> views;  // in which it was decided
  std::set<ReplicaId> guilty;  // who is proven to have signed both ways, of this conflict
};

// A store that a member had before. It can prove a violation, or that a present store lacks slots. It was often put
// aside because it is damaged: so what is wrong with it raises no doubt, and is told apart.
struct FormerStore {
  ReplicaId replica;  // whose
  const Store* store;
};

// What is known to be there, and could not be read here: it may hold anything. A line each, with the mend.
using Unread = std::vector<std::string>;

struct Damage {
  ReplicaId replica;  // whose store
  std::string what;   // one line
};

// A store that ends before others do: its replica stopped, or this is a copy of an earlier time. It surely is one when
// its replica voted on a later slot, since each vote is written down before it is sent.
struct ShortStore {
  ReplicaId replica;     // whose
  SequenceNumber end;    // what it decided
  SequenceNumber known;  // the last slot that it holds anything of
  SequenceNumber voted;  // the last slot on which it did, as others' certificates show; 0: none
  bool is_old_copy() const { return voted > known; }
};

enum class Accountability {
  no_conflict,    // nothing to account for
  complete,       // of each conflict at least f+1 replicas are proven guilty: as many as it takes to break agreement
  indeterminate,  // fewer are; what would convict them was not kept, or the stores here do not hold it
};

struct Report {
  Verdict verdict = Verdict::safe;
  std::vector<std::string> doubts;       // why it cannot be "safe", a line each; empty unless indeterminate
  std::uint64_t slots = 0;               // the longest history
  SequenceNumber from{1};                // every slot from here on was compared in all stores that have it
  SequenceNumber to;                     // up to here; 0 when there are no slots
  std::vector<ShortStore> short_stores;  // why `to` is less than the last slot
  bool sales_are_known = false;          // all of them: there is one history, and some store has it from slot 1 to `to`
  std::vector<Conflict> conflicts;
  std::vector<SequenceNumber> checkpoints_in_conflict;  // two states were certified, or another one than slots give
  std::vector<DoubleSale> double_sold;
  Signatures::Counts signatures;                    // all zero where replicas sign nothing
  std::set<ReplicaId> invalid_in;                   // stores that hold an invalid certificate
  std::vector<pbft::Evidence> evidence;             // that convicts, each contradiction once, in order
  std::set<ReplicaId> accused;                      // by it, under the key that they have now
  std::set<Signatory> accused_before;               // under a key that was replaced since
  std::optional<SequenceNumber> common_checkpoint;  // the highest that all compared stores hold
  bool state_digests_equal = true;
  std::vector<Damage> damage;              // of stores that are here
  std::set<ReplicaId> missing;             // members without a store here
  std::vector<std::string> former_damage;  // of stores that members had before, a line each
  std::size_t given_up = 0;                // stores of histories that the group gave up
  std::uint64_t transcripts = 0;           // kept new-views that were read; only when there is a conflict
  Accountability accountability = Accountability::no_conflict;
  std::string indeterminate_because;  // a line; empty unless indeterminate

  bool violated() const { return verdict == Verdict::violated; }
  // Sorts those whom the evidence convicts into `accused` and `accused_before`, by the keys that are in force.
  void name_accused(const std::function<Incarnation(ReplicaId)>& present);
};

// `progress` is called now and then with the store at work and its slots so far. Reads while the replicas run.
//
// Each store is read apart, and may be damaged, incomplete, or a liar's invention: what is wrong with it is told, and
// the rest of it is used. Where replicas sign, only certificates decide: a slot that lacks one decides nothing, and
// changes neither state nor keys. Elsewhere a slot is decided by whoever applied it: two stores that differ in one are
// a conflict, and nothing says which of them is right.
//
// It is "safe" when nothing contradicts, and the store of each member that is not a proven liar is here, whole, and so
// would have shown a decision of that member's own. Who lacks a store, or has a damaged one, may be the one whom liars
// told another story; and with more than f proven liars nothing is promised.
Report examine(const Group& group, const std::map<ReplicaId, Exhibit>& stores,
               const std::function<void(ReplicaId, SequenceNumber)>& progress,
               const std::vector<FormerStore>& former = {}, const Unread& unread = {});

}  // namespace breakwater::audit
