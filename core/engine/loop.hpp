// The loop that performs an engine's effects: the same in a process and in the simulator.
#pragma once

#include <expected>
#include <span>

#include "core/engine/engine.hpp"

namespace breakwater {

// Why a transaction is not durable.
enum class PersistError {
  no_space,  // nothing was changed; the same transaction may be tried again
  failed,    // this replica must stop
};

// Performs the effects of one engine on a store, a network and an application. Each method serves one field of Ready.
// The engine's thread makes all calls. Arguments are valid only during the call. Only persist() and install() can fail.
class EffectHandler {
 public:
  virtual ~EffectHandler() = default;
  // Writes the records in order, in one transaction, and blocks until it is synced. `records` is never empty.
  // Returns Persisted::archive_start.
  virtual std::expected<SequenceNumber, PersistError> persist(std::span<const Record> records) = 0;
  // Sends the message now; the loop has already waited for its transaction. The message may be lost.
  virtual void send(const Outbound& outbound) = 0;
  // Applies the slot to the state. The result has the state's root exactly if a checkpoint is due.
  virtual Execution execute(const Committed& slot) = 0;
  // Sends a peer the archived slots that it lacks. It may send them later, or only some of them: the peer asks again.
  virtual void serve(const ArchiveRead& read) = 0;
  // Answers a read-only request from the current state.
  virtual void answer(const RequestPtr& read) = 0;
  // Returns this replica's last checkpoint, or null if there is none.
  virtual SnapshotPtr load_snapshot() = 0;
  // Starts a state transfer in place of any earlier one, and returns at once. Engine::fetched() reports its end.
  virtual void fetch(const Fetch& fetch) = 0;
  // Replaces the state in one synced transaction. Returns false, and changes nothing, if no such state was fetched.
  virtual std::expected<bool, PersistError> install(const Install& install) = 0;
  // Reports new evidence. It is not durable yet.
  virtual void found(const EvidenceFound& evidence) = 0;
  // Counts an input that the engine ignored.
  virtual void rejected(const Rejected& rejected) = 0;
  // Checks the client signatures in a proposal that the engine accepted without checking them. It may do so later.
  virtual void verify(const MessagePtr& message) = 0;
};

// Persist before send is enforced here and nowhere else: a message leaves only when the transaction that it names is
// durable (dissertation 3.8). Use one loop for each engine, on that engine's thread.
class EffectLoop {
 public:
  // Performs effects until the engine has none left, or until a transaction cannot be saved. In that case no effect
  // that depends on the transaction has happened. After `no_space`, the remaining effects stay here and the next run()
  // retries the same transaction. Until it is durable, the caller gives the engine no input and no tick, so the engine
  // sees only a slow disk. After `failed`, the caller stops the replica.
  std::expected<void, PersistError> run(Engine& engine, EffectHandler& handler);

 private:
  std::expected<void, PersistError> perform(Engine& engine, EffectHandler& handler);
  static void announce(const Ready& ready, EffectHandler& handler);
  static void send_durable(const Ready& ready, EffectHandler& handler);

  Ready ready_;               // the effects in progress
  bool in_progress_ = false;  // not all of `ready_` has been performed
  bool is_durable_ = false;   // `ready_.persist` is durable, and all effects before `install` are done
};

}  // namespace breakwater
