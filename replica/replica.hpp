// replica/ joins an engine, a store and the application. It has no socket and no clock, so both a process (node/) and
// the simulator (sim/) can run it.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>

#include "crypto/authenticator.hpp"
#include "crypto/signer.hpp"
#include "replica/application.hpp"
#include "replica/archive_room.hpp"
#include "replica/peer_service.hpp"
#include "replica/repeated_requests.hpp"
#include "replica/state_transfer.hpp"
#include "replication/engine.hpp"
#include "replication/loop.hpp"
#include "replication/reply.hpp"
#include "store/store.hpp"

namespace breakwater {

// Where a replica's messages go. Lossy: nothing is reported back.
class Outlet {
 public:
  virtual ~Outlet() = default;
  virtual void send(std::optional<ReplicaId> to, const MessagePtr& message) = 0;
  virtual void reply(const Reply& reply) = 0;
  // False: a reply with so many bytes of results would go nowhere, and need not be made.
  virtual bool reaches(ClientId, RequestNumber, std::size_t /*bytes*/) const { return true; }
  // Bytes of all messages so far, each as often as it was sent; where they cost nothing, 0.
  virtual std::uint64_t bytes_sent() const { return 0; }
  // What was sent may wait for more until this, or until the caller waits for input.
  virtual void flush() {}
};

struct ReplicaParts {
  ReplicaId self;
  Store& store;
  StateMachine& machine;
  Signer* signer;  // null: what it answers is unsigned, and no receipt
  const Roster& roster;
  Outlet& outlet;
  EngineFactory& factory;
  GroupRules rules = {};
  // Fault injection: a decorator around the engine; empty for a correct replica.
  std::function<std::unique_ptr<Engine>(std::unique_ptr<Engine>)> decorate = {};
  // Called with each archived slot that a start applies again, for observers.
  std::function<void(const Committed&, const std::vector<Application::Answer>&)> on_replay = {};
  std::uint64_t archive_bytes = 0;  // most that decided slots take on the disk; 0: no bound but that in slots
  std::size_t service_per_tick = kServicePerTick;
};

// Counted by name; for metrics and tests.
struct ReplicaCounters {
  std::array<std::uint64_t, kRejectReasonCount> rejected{};
  std::uint64_t transactions = 0, records = 0;
  std::uint64_t slots = 0, requests = 0, commands = 0;
  std::uint64_t messages_sent = 0, evidence = 0;
  std::uint64_t replies = 0;  // also those for clients that are out of reach, or listen to other replicas
};

// One thread. The parts must outlive it.
class Replica final : private World {
 public:
  static constexpr std::uint64_t kRetryTicks = 100;  // a second, by default

  // Loads the last checkpoint, applies the archived slots after it, and makes the engine from its journal. The error
  // names what is damaged: then the store is not to be trusted and the replica does not start.
  static std::expected<std::unique_ptr<Replica>, StoreError> recover(const ReplicaParts& parts);

  // Cheap checks for the gate.
  // What of a peer's message should be authenticated and handed to step(); or why nothing.
  std::expected<MessagePtr, RejectReason> admit(MessagePtr message) const;
  // Nothing when the request should be authenticated and handed to request().
  std::optional<RejectReason> admit(const RequestHead& request) const;

  // Inputs. None takes effect outside before the next run(). While the disk has no room they are dropped and counted.
  // What the authenticator says of a peer's message, whatever that is.
  void step(Authenticated message);
  // Answers from the session table, or hands the request to the engine, or says who else takes it.
  void request(Verified<RequestPtr> request);
  void tick(AgreedTime wall_clock);
  // A rejection at the gate, counted with the engine's own.
  void count_rejected(RejectReason reason) { ++counters_.rejected[static_cast<std::size_t>(reason)]; }

  // Performs all effects. An error is a durability failure: the caller stops the replica. A disk without room is none:
  // the replica is paused then. It votes for nothing, answers nobody, and tries its transaction again every
  // kRetryTicks, once there is more room; when that is durable it goes on as if the disk had been slow.
  std::expected<void, StoreError> run();
  bool is_paused() const { return shortage_.has_value(); }

  EngineStatus status() const;
  std::vector<Held> held() const { return engine_->held(); }
  Digest state_digest() { return application_.root(); }
  SequenceNumber executed() const { return executed_; }
  // How far agreed time is ahead of this replica's clock: until that has caught up, no hold and no lease ends.
  std::uint64_t time_ahead_us() const {
    const std::uint64_t agreed = application_.now().value;
    return wall_clock_.value == 0 || agreed < wall_clock_.value ? 0 : agreed - wall_clock_.value;
  }
  // The highest number of the client that executed; 0 when none did.
  RequestNumber last_request(ClientId client) const { return application_.last_request(client); }
  const ReplicaCounters& counters() const { return counters_; }
  // Everybody who was readmitted, as executed so far; and a call with each one more, from the loop's thread.
  std::vector<Readmission> readmissions() { return application_.membership().readmissions(); }
  void watch_readmissions(std::function<void(const Readmission&)> watcher) {
    application_.membership().on_readmission = std::move(watcher);
  }
  // Called with each new piece of evidence, for the log.
  std::function<void(const EvidenceFound&)> on_evidence;
  // Called with each slot that was executed, for observers.
  std::function<void(const Committed&, const std::vector<Application::Answer>&)> on_execute;

  // Called with each read that was answered without a slot, likewise.
  std::function<void(const Request&, const Application::Done&)> on_read;
  // Called when the state was replaced by a snapshot's, with its slot.
  std::function<void(SequenceNumber)> on_install;

 private:
  explicit Replica(const ReplicaParts& parts);
  void step(Verified<MessagePtr> message);
  std::expected<void, StoreError> restore();
  std::expected<void, StoreError> load_leaves();
  std::expected<Recovered, StoreError> read_journal() const;
  void run_transfer();
  void perform();
  void serve_peers();
  std::size_t serve(PeerService::Turn turn);
  std::size_t serve_slot(const ArchiveRead& read);

  std::expected<void, Unsaved> persist(std::span<const Record> records) override;
  void send(const Outbound& outbound) override;
  Execution execute(const Committed& slot) override;
  Digest checkpoint(SequenceNumber sequence);
  void serve(const ArchiveRead& read) override;
  void answer(const RequestPtr& read) override;
  SnapshotPtr load_snapshot() override;
  void fetch(const Fetch& fetch) override { transfer_.fetch(fetch); }
  std::expected<bool, Unsaved> install(const Install& install) override;
  std::expected<void, StoreError> give_up_history(const Install& install, std::vector<Record>& records) const;
  std::expected<bool, Unsaved> reload(const Snapshot& snapshot);
  void found(const EvidenceFound& evidence) override;
  void rejected(const Rejected& rejected) override;
  void answer(const Application::Answer& answer, ViewNumber view);
  void answer_again(const RequestPtr& request);
  Reply reply_for(const Request& request, ReplyStatus status, ViewNumber view) const;
  bool may_be_read(const Request& request) const;
  void turn_away(const Request& request, ReplyStatus status);
  void sign_results(const std::vector<Application::Answer>& answers, SequenceNumber sequence);
  void reply_to(const std::vector<Application::Answer>& answers, SequenceNumber sequence);

  // What signs the results of a recent slot, so that a retry gets a reply fit for a receipt too.
  struct SlotProof {
    MerkleTree results;
    std::map<std::pair<ClientId, RequestNumber>, std::uint32_t> place;  // among its leaves
    Signature signature;
  };

  ReplicaParts parts_;
  Application application_;
  std::unique_ptr<Engine> engine_;
  EffectLoop effects_;
  std::optional<StoreError> shortage_;  // of room on the disk: what the transaction under way was told
  bool transfer_is_short_ = false;      // it is the transfer's own
  std::uint64_t ticks_without_try_ = 0;
  AgreedTime wall_clock_;  // at the last tick
  SequenceNumber executed_;
  StateTransfer transfer_;
  PeerService service_;
  RepeatedRequests repeated_;
  // Sealed, of a checkpoint that the next transaction saves: its leaves and root; and the nodes of its tree.
  std::vector<Record> with_next_transaction_;
  struct UnsavedCheckpoint {
    SequenceNumber sequence;
    StateNodes nodes;
  };
  std::optional<UnsavedCheckpoint> unsaved_checkpoint_;
  std::map<SequenceNumber, SlotProof> proofs_;  // of the last kProofsKept slots
  ArchiveRoom archive_room_;
  std::optional<StoreError> failure_;
  ReplicaCounters counters_;
};

}  // namespace breakwater
