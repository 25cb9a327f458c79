// core/ holds what both engines share. This file is their contract: inputs go in, effects come out.
// replica/ joins an engine to a store and an application. app/node/ runs that as a process, with sockets and clocks.
//
// "OSDI '99" is Castro & Liskov, "Practical Byzantine Fault Tolerance". "Dissertation" is Ongaro, "Consensus: Bridging
// Theory and Practice" (2014). A Raft term is a ViewNumber, and a Raft index is a SequenceNumber.
// The structs in this file are plain values. A Message is immutable once it is shared, so any thread may read it.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/bytes.hpp"
#include "core/ids.hpp"
#include "core/message_kind.hpp"
#include "core/reject_reason.hpp"
#include "core/replica_role.hpp"
#include "core/request.hpp"
#include "core/request_number.hpp"
#include "core/timing.hpp"
#include "core/verified.hpp"
#include "core/view_change_reason.hpp"

namespace breakwater {

// What a message means for a slot, in words that fit every engine. Only metrics use it.
struct Step {
  // proposal: a pre-prepare, or an append with entries. last_vote: a commit, or the acceptance of an append.
  enum class Kind : std::uint8_t { proposal, last_vote } kind;
  SequenceNumber slot;  // the highest, if the message is about several
};

// A message between replicas. Each engine has its own kinds; everyone else passes them on unread.
class Message {
 public:
  virtual ~Message() = default;
  // It also tells the class of the message, among those of one engine.
  virtual MessageKind kind() const = 0;
  std::string_view name() const { return name_of(kind()); }
  // The replica that the message names as its author. This is only a claim until the message is Verified.
  virtual ReplicaId sender() const = 0;
  // If this message only relays a client's request, returns that request. A request that has already executed need not
  // reach the engine.
  virtual RequestPtr relayed_client_request() const { return nullptr; }
  // Returns nothing unless the message is a proposal or a last vote.
  virtual std::optional<Step> step() const { return std::nullopt; }
};
using MessagePtr = std::shared_ptr<const Message>;

// A message that no correct replica sends.
struct Fault {
  MessagePtr message;  // never null
  // True: its outer signature is valid, and what that covers is not, so anybody can convict the signer. False: it came
  // over its sender's authenticated channel with a wrong signature or digest, which only the receiver knows.
  bool is_provable;
};

// Durable tables. The store lays them out, and orders keys as bytes. An engine writes only four of them: `journal` (its
// promises), `archive` (decided slots, by big-endian sequence number), `evidence` and `transcripts` (new-views).
enum class Table : std::uint8_t { meta, journal, archive, leaves, roots, evidence, transcripts, staging };
inline constexpr std::size_t kTableCount = 8;

// One write of a transaction. It puts `value`, or erases the key if `value` is absent.
struct Record {
  Table table;
  Bytes key;
  std::optional<Bytes> value;
};

// A message to `to`, or to all other replicas when absent. If it names a token it must not leave this process
// before that token's transaction is synced.
struct Outbound {
  std::optional<ReplicaId> to;
  MessagePtr message;
  std::optional<PersistToken> after;
};

// A decided slot, ready to be applied. `batch` is null for a null request (OSDI '99, section 4.4), and for the entry
// that begins a Raft term (dissertation 6.4).
struct Committed {
  SequenceNumber sequence;
  ViewNumber view;  // in which this replica saw it decided; it may differ between replicas
  BatchPtr batch;
  bool checkpoint_due;  // the execution must report the state's root
};

// The outcome of applying a slot.
struct Execution {
  std::optional<Digest> state;  // the root after the slot; present exactly when a checkpoint was due
  // For the clients in the slot: the request numbers that are now spent, whether they executed or not.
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
  SequenceNumber last;   // inclusive
  std::uint32_t window;  // it stops when the slots have reached this many bytes
};

// Names a checkpoint, without its state (OSDI '99, section 4.3; dissertation, chapter 5).
struct Snapshot {
  SequenceNumber sequence;
  Bytes slot;   // the archive's record of slot `sequence`; empty when it is past its retention
  Digest root;  // the Merkle root of the state after that slot
};
using SnapshotPtr = std::shared_ptr<const Snapshot>;

// The state of a checkpoint that this replica needs, under a root that the engine knows to be right.
struct Fetch {
  SequenceNumber sequence;
  Digest root;
};

// Replaces the state by the one that was fetched, and the archive by what follows it, in one transaction with
// `records`.
struct Install {
  Snapshot snapshot;  // `slot` may be empty
  std::vector<Record> records;
  // The store keeps the slots that this replica decided, from this one on, as history: their certificates may
  // contradict the new state. If absent, the store keeps no slot.
  std::optional<SequenceNumber> keeps_slots_from = {};
};

// A contradiction proved by signatures: canonical bytes that `evidence verify` convicts from.
struct EvidenceFound {
  ReplicaId accused;
  std::string kind;  // for example "conflicting_prepares"
  Bytes key;         // where it is kept in Table::evidence; one bounded set per accused
  Bytes bytes;       // also in `persist`
};

// An input that the engine ignored.
struct Rejected {
  RejectReason reason;
  MessagePtr input = nullptr;  // for traces: the message, if the engine rejected it in step()
};

// All effects since the last call; core/loop.hpp performs them. One Ready may hold effects of every kind,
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
  PersistToken token;                   // names `persist`, or the last transaction if there is nothing to persist;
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
  std::vector<Rejected> rejected;       // counted, traced, tested
  MessagePtr verify;                    // deferred signatures to check; a failure is reported with Engine::on_fault

  // Whether there is no effect. `token` alone is not an effect.
  bool empty() const {
    return persist.empty() && send.empty() && execute.empty() && serve.empty() && answer.empty() && !load_snapshot &&
           !fetch && !install && evidence.empty() && rejected.empty() && verify == nullptr;
  }
};

// The oldest slot that is not decided, though a request waits or somebody has voted on it.
struct OpenSlot {
  SequenceNumber slot;
  std::string phase;            // "pre-prepare", "prepare", "commit", "view-change"; "replication"
  std::set<ReplicaId> missing;  // whose message of that phase has not arrived

  bool operator==(const OpenSlot&) const = default;
};

// How many items of one kind an engine holds, and the limit that applies whatever peers and clients send.
struct Held {
  std::string_view what;  // a literal that also gives the unit: "slots", "bytes of unchecked proposals"
  std::size_t count;
  std::size_t bound;
};

// What an engine reports about itself. Use it for status pages and tests, never for decisions.
struct EngineStatus {
  ReplicaRole role = ReplicaRole::silent;
  bool quarantined = false;  // its state is known to be wrong: it must not sign that state or answer from it
  bool old_copy = false;     // the store was restored from a copy: it lacks signed statements that peers hold
  bool silent = false;       // it waits to hear that its store is not an old copy: nothing is signed or answered
  ViewNumber view;           // the view or term that it is in, or is changing to
  SequenceNumber chosen;     // highest sequence number known decided by a quorum
  SequenceNumber executed;   // every slot up to here is applied
  SequenceNumber stable_checkpoint;  // PBFT: the low watermark. Raft: its last checkpoint.
  std::vector<ReplicaId> suspects;   // proved or believed faulty
  bool answers = true;               // this replica sends results to clients; if false, another replica does
  std::string waiting_for;           // one line, empty when idle
  ViewChangeReason view_change_reason = ViewChangeReason::none;
  bool fetches_state = false;  // a state transfer is under way; the replica sets this, not the engine
  // Who orders requests now, if that is known and this engine does not relay requests. A client whose request was
  // refused as `not_leader` is sent there (dissertation 6.2).
  std::optional<ReplicaId> redirect;
  // Only with Detail::full:
  std::optional<OpenSlot> open_slot;  // absent if no slot waits, or if this replica cannot tell
  std::vector<Held> held;             // every collection that others can grow, so that tests can check its bound
};
enum class Detail : std::uint8_t { brief, full };

// A transaction that is synced.
struct Persisted {
  PersistToken token;  // that of its Ready
  // The store has dropped the archived slots below this one, because it ran out of space.
  SequenceNumber archive_start = {};
};

// A consensus engine: a state machine without I/O, clock or randomness. The same inputs give the same effects, byte for
// byte. One thread makes all calls, and no call blocks.
//
// The caller works in rounds. It admits and authenticates inputs, and passes them to step(), submit() and tick(). Then
// EffectLoop (core/loop.hpp) takes the effects with finish_round(), performs them, and reports back.
//
// Errors: no content of a message or request makes a call throw or stop the process. The engine reports an input that
// it ignores in Ready::rejected. A caller that breaks a guarantee stated here may fail an assertion. Pointers that are
// passed in are never null, unless a method allows it.
class Engine {
 public:
  virtual ~Engine() = default;

  // --- before authentication

  // Cheap checks that run before any signature check: sender, view, watermarks, duplicates and capacity (OSDI '99,
  // section 4.2). step() and submit() check again.
  //
  // Returns the reason to drop a message, or the part of it that is worth a signature check now, which is never null.
  // `from` is the replica whose channel the message came over, if that is known.
  virtual std::expected<MessagePtr, RejectReason> admit(MessagePtr message, std::optional<ReplicaId> from) const = 0;
  // Returns the reason to drop a request, or nothing.
  virtual std::optional<RejectReason> admit(const RequestHead& request) const = 0;

  // --- inputs

  // Handles one message of another replica (OSDI '99, sections 4.2 to 4.4; dissertation, figure 3.1). Returns whether
  // it was useful. Otherwise its sender could repeat such messages without limit, and the caller charges it.
  virtual bool step(Verified<MessagePtr> message) = 0;
  // Lets the engine suspect or convict the sender. The engine reports the rejection if the fault is provable, and
  // otherwise the caller counts it.
  virtual void on_fault(Verified<Fault>) {}
  // Queues a client's request for a slot (OSDI '99, section 4.1; dissertation 6.2). `is_read` may be set only under
  // EngineFactory::serves_reads. The request may then appear in Ready::answer instead of a slot (dissertation 6.4).
  virtual void submit(Verified<RequestPtr> request, bool is_read) = 0;
  // Records a request authenticator that came over the client's own channel, so that the check of the request's
  // signature can be deferred (docs/protocol.md). `key` is the version of that channel's key. Returns whether it was
  // useful.
  virtual bool add_request_auth(ClientId, KeyVersion /*key*/, const RequestAuth&) { return false; }
  // Advances all timers by one tick; they advance only here. Call it every Config::tick_us microseconds. `wall_clock`
  // is in microseconds since the Unix epoch. A primary proposes it as agreed time, and a backup checks proposals
  // against it (OSDI '99, section 4.6). After a pause, the caller drains its input and ticks once.
  virtual void tick(AgreedTime wall_clock) = 0;
  // Passes the host's latest measurements, in microseconds. Optional. The caller repeats it before each round's
  // effects.
  virtual void set_timing(const Timing&) {}
  // No slot after `last` may be proposed, handed out, archived or read from any more. `last` is executing or has
  // executed. The engine still votes and answers, and its next effects archive all slots up to `last`. It hands out no
  // slot after one that may_end_configuration() until that one has executed, so this call never comes too late.
  virtual void end_at(SequenceNumber last) = 0;

  // --- effects, and their completions

  // Ends a round of inputs and hands out all effects since the last call, each once. A primary proposes here, so that a
  // burst of requests forms one batch. Completions may cause more effects, so call it until the result is empty.
  virtual Ready finish_round() = 0;
  // Reports that Ready::persist is synced. No input comes between finish_round() and this call.
  virtual void persisted(const Persisted&) {}
  // Reports that a slot of Ready::execute was applied. The caller guarantees the same order, each slot once, and a
  // root in `execution` exactly if a checkpoint was due (OSDI '99, section 4.3).
  virtual void executed(const Committed& slot, const Execution& execution) = 0;
  // Completes Ready::load_snapshot with the last checkpoint, or with null if there is none (dissertation 5.1).
  virtual void snapshot_loaded(SnapshotPtr) {}
  // Completes Ready::fetch, in any later round; the engine ignores a fetch that it no longer wants. True: the
  // checkpoint's complete state is stored beside the replica's own, ready for an Install. False: no peer holds that
  // checkpoint any more. The next fetch can reuse the parts that arrived.
  virtual void fetched(SequenceNumber, bool) {}
  // Completes Ready::install, exactly once. False means that the fetched state no longer exists, and nothing has
  // changed.
  virtual void installed(bool) {}

  // --- queries

  // Describes the engine as it is now. It allocates, so do not call it for each message.
  virtual EngineStatus status(Detail detail = Detail::brief) const = 0;
};

// What the store held when the process started. Every slot from `archived_from` to `delivered` is in the archive;
// all up to `delivered` were applied.
struct Recovered {
  std::vector<std::pair<Bytes, Bytes>> journal;  // Table::journal, key and value, in key order
  SequenceNumber delivered;                      // the engine hands out the slot after this one next
  SequenceNumber archived_from;                  // the first slot in the archive; 0 when it is empty
  SequenceNumber oldest_archived;                // the same, with the slots from before a state transfer
  std::vector<Bytes> evidence;                   // values of Table::evidence
  // Set if the journal is empty: the replica may have joined its configuration at this checkpoint.
  SnapshotPtr checkpoint = nullptr;
  bool keys_are_new = false;      // this process knows that its keys have never voted
  std::uint64_t state_bytes = 0;  // see Execution
};

class SlotAssembler;  // core/slot_assembler.hpp

// Makes the engine of one configuration, and decodes the records that it left in the archive. Any thread may call the
// const methods.
class EngineFactory {
 public:
  virtual ~EngineFactory() = default;
  // Makes an engine that keeps every promise in `recovered`, and copies what it needs from there. The engine is never
  // null, and may have effects before its first input. The error is one line that names the journal record that does
  // not decode. After an error, do not trust the store.
  virtual std::expected<std::unique_ptr<Engine>, std::string> create(const Recovered& recovered) = 0;
  // These turn a value of Table::archive into a slot to apply, or into a message for a peer that lacks the slot. They
  // check no signature, and return nothing or null if the record does not decode.
  virtual std::optional<Committed> read_archived(ByteView record) const = 0;
  virtual MessagePtr slot_message(ByteView record) const = 0;
  // For a learner. Returns null if the votes of this engine prove nothing to others.
  virtual std::shared_ptr<SlotAssembler> make_assembler() const { return nullptr; }

  bool serves_reads = false;  // its engines may answer a read-only request without a slot
};

}  // namespace breakwater
