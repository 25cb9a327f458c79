// What a Replica and a Repairer have in common: an engine runs on a store, and peers get that store's slots and state.
#pragma once

#include "core/engine/loop.hpp"
#include "core/engine/pull.hpp"
#include "crypto/authenticator.hpp"
#include "crypto/signer.hpp"
#include "replica/message_sender.hpp"
#include "replica/reconfig/messages.hpp"
#include "replica/replica_observer.hpp"
#include "replica/transfer/state_transfer.hpp"

namespace breakwater {

// A replica or learner that keeps up with a busy group is at most this far behind.
inline constexpr std::uint64_t kUsualLagSlots = 64;

struct ReplicaParts {
  ReplicaId self;
  Store& store;
  StateMachine& machine;
  Signer* signer;  // if null, replies are unsigned and cannot form a receipt
  const Roster& roster;
  MessageSender& message_sender;
  EngineFactory& factory;
  ExecutionSettings execution = {};
  // For fault injection: wraps the engine in a Byzantine one. Empty for a correct replica.
  std::function<std::unique_ptr<Engine>(std::unique_ptr<Engine>)> decorate = {};
  ReplicaObserver* observer = nullptr;  // the first observer, which also sees the recovery; enter() ignores it
  std::uint64_t archive_bytes = 0;      // the disk space limit for decided slots; 0 limits only their number
  // These three come from a Reconfigurator. If `chain_entry` is null, the group cannot change.
  const ChainEntry* chain_entry = nullptr;
  const Chain* chain = nullptr;                       // the chain that holds `chain_entry`
  std::optional<std::vector<ReplicaId>> donors = {};  // whom to fetch state from; by default, the others in the roster
  bool keys_are_new = false;                          // this process knows that its keys have never voted
  SlotCheckerOf slot_checker_of = {};                 // a Repairer needs it, and `chain`
};

struct ReplicaCounters {
  std::array<std::uint64_t, kRejectReasonCount> rejected{};
  std::uint64_t transactions = 0, records = 0;
  std::uint64_t slots = 0, requests = 0, commands = 0;
  std::uint64_t messages_sent = 0, evidence = 0;
  std::uint64_t replies = 0;  // includes replies to clients that are unreachable or listen to other replicas
};

// It has no state: a caller that needs one must have a Replica. One thread. The parts must outlive it.
class Participant : protected EffectHandler {
 public:
  static constexpr std::uint64_t kRetryTicks = 100;  // ticks between retries on a full disk; a second, by default

  // Cheap checks before authentication. Returns the part of a peer's message to authenticate and pass to step(), or the
  // reason to drop the message. `from` is the replica whose channel it came over, if that is known.
  std::expected<MessagePtr, RejectReason> admit(MessagePtr message, std::optional<ReplicaId> from = {}) const;
  // Returns nothing if the request should be authenticated and passed to Replica::request().
  virtual std::optional<RejectReason> admit(const RequestHead& request) const;

  // Inputs. They have no outside effect until the next run(). While the disk is full, they are dropped and counted.
  // Takes the authenticator's verdict on a peer's message, good or bad. Returns whether the message was useful.
  bool step(Authenticated message);
  // See DonorQuota::is_overdrawn().
  bool is_overdrawn(ReplicaId peer) const { return quota_.is_overdrawn(peer); }
  void tick(AgreedTime wall_clock);
  void set_timing(const Timing& timing) { engine_->set_timing(timing); }
  std::uint64_t wake_time_us() const { return engine_->wake_time_us(); }
  // Counts an input that the caller has rejected, together with the engine's rejections.
  void count_rejected(RejectReason reason) { ++counters_.rejected[static_cast<std::size_t>(reason)]; }

  // Performs all effects. An error is a durability failure, and the caller must stop the replica. A full disk is not an
  // error: it pauses the replica. A paused replica neither votes nor answers. Every kRetryTicks, it retries its
  // transaction if there is more space. Once the transaction is durable, it continues as if the disk had been slow.
  std::expected<void, StoreError> run();
  // A change of the engine takes three calls (replica/reconfig/membership/reconfigurator.hpp). The replica must not be
  // paused. After close(), run() saves what the engine has executed, together with `records`. Once that is done,
  // leave() destroys the engine, and enter() must come next. The state, and the receipts of recent slots, stay in
  // memory.
  void close(std::vector<Record> records);
  void leave() {
    engine_.reset();
    to_verify_.reset();
  }
  virtual std::expected<void, StoreError> enter(const ReplicaParts& parts) = 0;

  bool is_paused() const { return out_of_space_.has_value(); }
  // Whether the caller must now start again from the store.
  virtual bool must_restart() const { return false; }
  EngineStatus status(Detail detail = Detail::brief) const;
  SequenceNumber executed() const { return executed_; }
  // Returns what this replica knows of the slot's digests. For an old slot it reads the archive, and adds to `cost`.
  HistoryDigest history_digest(SequenceNumber slot, std::size_t* cost = nullptr);
  std::uint64_t fetched_bytes() const { return transfer_.fetched_bytes(); }  // the total of all state transfers
  const ReplicaCounters& counters() const { return counters_; }
  // Observers are called in the order in which they were added. `observer` must live until the last call of a method.
  void add_observer(ReplicaObserver& observer) { report_start(*observers_.emplace_back(&observer)); }

 protected:
  explicit Participant(const ReplicaParts& parts);
  void use(const ReplicaParts& parts);  // before each new engine
  void notify(auto event, const auto&... arguments) const {
    for (ReplicaObserver* const observer : observers_) (observer->*event)(arguments...);
  }
  void report_start(ReplicaObserver& observer) const;
  std::expected<Recovered, StoreError> read_journal();
  std::unexpected<PersistError> fail(const StoreError& error);
  virtual bool is_for_transfer(const Message& message) const;
  virtual std::optional<RejectReason> refusal_of_relay(const Message&) const { return std::nullopt; }
  virtual bool step_engine(Verified<MessagePtr> message) { return engine_->step(std::move(message)); }

  // The result is always slot 0. Only a Replica drops slots for their size.
  std::expected<SequenceNumber, PersistError> persist(std::span<const Record> records) override;
  void send(const Outbound& outbound) override;
  SnapshotPtr load_snapshot() override;
  std::expected<bool, PersistError> install(const Install& install) override;  // in the store only

  const ReplicaId self_;
  Store& store_;
  MessageSender& message_sender_;
  const EngineFactory* factory_ = nullptr;
  const ChainEntry* chain_entry_ = nullptr;  // see ReplicaParts
  const Chain* chain_ = nullptr;
  std::unique_ptr<Engine> engine_;
  AgreedTime wall_clock_;  // at the last tick
  SequenceNumber executed_;
  RecentHistoryDigests history_digests_;
  StateTransfer transfer_;
  // Records that join the next transaction: mainly a checkpoint's leaves and root, with their checksums.
  std::vector<Record> with_next_transaction_;
  struct UnsavedCheckpoint {
    SequenceNumber sequence;
    StateNodes nodes;
  };
  std::optional<UnsavedCheckpoint> unsaved_checkpoint_;
  bool must_commit_ = false;  // with_next_transaction_ must not wait for the engine's next transaction
  MessagePtr to_verify_;      // the proposal that the next Replica::verify_deferred() checks
  ReplicaCounters counters_;
  std::vector<ReplicaObserver*> observers_;

 private:
  std::expected<MessagePtr, RejectReason> screen(MessagePtr message, std::optional<ReplicaId> from) const;
  bool step(Verified<MessagePtr> message);
  void run_transfer();
  void perform();
  bool answer_peer(const Message& request);
  std::size_t answer_learner(ReplicaId learner, const CatchUpRequest& question, bool with_data);
  void push_to_subscribers(const MessagePtr& message);
  std::size_t answer_state_request(const StateRequest& request, bool with_parts);
  std::vector<Bytes> read_slots(SequenceNumber first, SequenceNumber last, std::size_t window);
  std::expected<void, StoreError> supersede_history(const Install& install, std::vector<Record>& records) const;

  void serve(const ArchiveRead& read) override;
  void fetch(const Fetch& fetch) override { transfer_.fetch(fetch); }
  void found(const EvidenceFound& evidence) override;
  void rejected(const Rejected& rejected) override;
  void verify(const MessagePtr& message) override { to_verify_ = message; }

  EffectLoop effects_;
  std::optional<StoreError> out_of_space_;  // set while paused: the error of the transaction that found no space
  bool transfer_needs_space_ = false;       // that transaction belongs to state transfer
  std::uint64_t ticks_since_retry_ = 0;
  DonorQuota quota_;                                 // limits the bytes of state or slots that each peer may fetch
  std::map<ReplicaId, SequenceNumber> subscribers_;  // learners, with the last slot that each has
  bool is_closed_ = false;                           // between close() and enter()
  std::optional<StoreError> failure_;
};

}  // namespace breakwater
