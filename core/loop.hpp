// The loop that performs an engine's effects: the same in a process and in the simulator.
#pragma once

#include <expected>
#include <optional>
#include <span>

#include "core/engine.hpp"

namespace breakwater {

// Why a transaction is not durable.
enum class PersistError {
  no_space,  // nothing was changed; the same transaction may be tried again
  failed,    // this replica must stop
};

// The world around one engine.
class EffectHandler {
 public:
  virtual ~EffectHandler() = default;
  // One synced transaction, durable when it returns.
  virtual std::expected<void, PersistError> persist(std::span<const Record> records) = 0;
  virtual void send(const Outbound& outbound) = 0;
  virtual Execution execute(const Committed& slot) = 0;
  virtual void serve(const ArchiveRead& read) = 0;
  virtual void answer(const RequestPtr& read) = 0;
  virtual SnapshotPtr load_snapshot() = 0;
  virtual void fetch(const Fetch& fetch) = 0;
  // Returns false if no such state was fetched.
  virtual std::expected<bool, PersistError> install(const Install& install) = 0;
  virtual void found(const EvidenceFound& evidence) = 0;
  virtual void rejected(const Rejected& rejected) = 0;
};

// Persist before send is enforced here and nowhere else: a message leaves only when the transaction that it names is
// durable. One thread.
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
