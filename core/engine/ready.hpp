// Ready: the effects that an engine (core/engine/engine.hpp) asks its caller to perform, and the results that the
// caller reports back. All are plain values.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/engine/message.hpp"
#include "core/engine/record.hpp"
#include "core/reject_reason.hpp"
#include "core/sessions/request_number.hpp"

namespace breakwater {

// A message to `to`, or to all other replicas if `to` is absent. If `after` is set, the message must not leave this
// process until the transaction with that token is synced.
struct Outbound {
  std::optional<ReplicaId> to;
  MessagePtr message;
  std::optional<PersistToken> after;
};

// A decided slot, ready to be applied. `batch` is null for a null request (OSDI '99, section 4.4), and for the entry
// that begins a Raft term (dissertation 6.4).
struct Committed {
  SequenceNumber sequence;
  ViewNumber view;  // the view in which this replica saw the slot decided; it may differ between replicas
  BatchPtr batch;
  bool checkpoint_due;  // the execution must report the state's root
};

// The outcome of applying a slot.
struct Execution {
  std::optional<Digest> state;  // the root after the slot; present exactly when a checkpoint was due
  // For each client in the slot: the request numbers that can no longer execute, whether they have executed or not.
  std::vector<std::pair<ClientId, SpentNumbers>> spent;
  std::vector<RequestKey> fresh;  // the requests that had not executed before, in their order
  std::uint64_t state_bytes = 0;  // with `state`: about how large the state is on disk
  // For the clients in the slot: the work of their searches and lists, in the state machine's units.
  std::map<ClientId, std::uint64_t> extra_work = {};
};

// Decided slots that a peer asked for; the EffectHandler reads them from the archive and sends them.
struct ArchiveRead {
  ReplicaId to;
  SequenceNumber first;
  SequenceNumber last;      // inclusive
  std::uint32_t window;     // the handler stops once the slots that it has sent reach this many bytes
  bool is_charged = false;  // a peer that may lie has chosen the slots, so they count against its DonorQuota
};

// Identifies a checkpoint, but does not hold its state (OSDI '99, section 4.3; dissertation, chapter 5).
struct Snapshot {
  SequenceNumber sequence;
  Bytes slot;   // the archive's record of slot `sequence`; empty if the archive has dropped it
  Digest root;  // the Merkle root of the state after that slot
  bool operator==(const Snapshot&) const = default;
};
using SnapshotPtr = std::shared_ptr<const Snapshot>;

// Asks for the state of a checkpoint from peers. The engine knows that `root` is the right Merkle root.
struct Fetch {
  SequenceNumber sequence;
  Digest root;
};

// Replaces the state by the fetched one, and drops old archived slots, in one transaction with `records`.
struct Install {
  Snapshot snapshot;  // `slot` may be empty
  std::vector<Record> records;
  // The store keeps the archived slots from this one on for audits, because their certificates may contradict the new
  // state. If absent, the store keeps no slot.
  std::optional<SequenceNumber> keeps_slots_from = {};
};

// New evidence against a replica, in the canonical bytes that the command `evidence verify` checks.
struct EvidenceFound {
  ReplicaId accused;
  std::string kind;  // for example "conflicting_prepares"
  Bytes key;         // its key in Table::evidence
  Bytes bytes;       // the evidence itself; Ready::persist also holds it
};

struct Rejected {
  RejectReason reason;
  MessagePtr input = nullptr;  // for traces: the message, if the engine rejected it in step()
};

// All effects since the last call; core/engine/loop.hpp performs them. One Ready may hold effects of every kind,
// because inputs come in any order: in a single round, a fetch may complete, slots may be decided and a checkpoint may
// be due. The order of effects is: `serve`, `persist`, the messages in `send` that wait for it, `execute`, `install`,
// `fetch`, `answer`, `load_snapshot`. For `install` this means:
// - The slots in `execute` are applied first, to the state that is about to be replaced.
// - Until installed() is called, the engine hands out no further slot and asks for no other fetch. The next slot
//   follows the installed state or, if nothing was installed, the slots in `execute`.
// - The store may have written a newer checkpoint of this replica since the fetch completed. So before it commits, the
//   EffectHandler checks that the state hashes to the root. If it does not, nothing changes, and the engine may ask
//   for the same state again.
struct Ready {
  PersistToken token;                   // identifies `persist`, or the last transaction if `persist` is empty;
                                        // Engine::persisted reports it back
  std::vector<Record> persist;          // one synced transaction
  std::vector<Outbound> send;           // each waits for the token it names, if it names one
  std::vector<Committed> execute;       // strictly increasing sequence numbers, each once; after `persist`, since a
                                        // decision may count this replica's own vote
  std::vector<ArchiveRead> serve;       // waits for nothing; the slots leave before the messages in `send`
  std::vector<RequestPtr> answer;       // reads, to be answered from the state after `execute`
  bool load_snapshot = false;           // answered with Engine::snapshot_loaded
  std::optional<Fetch> fetch;           // asynchronous; replaces an earlier fetch; answered with Engine::fetched
  std::optional<Install> install;       // after `execute`; answered with Engine::installed
  std::vector<EvidenceFound> evidence;  // reported at once, before `persist`
  std::vector<Rejected> rejected;       // the inputs that the engine ignored
  MessagePtr verify;                    // a proposal with unchecked client signatures; see Engine::on_fault

  // Whether there is no effect. `token` alone is not an effect.
  bool empty() const {
    return persist.empty() && send.empty() && execute.empty() && serve.empty() && answer.empty() && !load_snapshot &&
           !fetch && !install && evidence.empty() && rejected.empty() && verify == nullptr;
  }
};

// Tells the engine that a transaction is synced.
struct Persisted {
  PersistToken token;  // the Ready::token of that transaction
  // The store has dropped the archived slots below this one, because it ran out of space.
  SequenceNumber archive_start = {};
};

}  // namespace breakwater
