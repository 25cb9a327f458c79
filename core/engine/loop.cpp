#include "core/engine/loop.hpp"

#include "core/assert.hpp"
#include "core/mutant.hpp"

namespace breakwater {

namespace {
bool waits_for_sync(const Outbound& outbound) { return outbound.after && !mutant(Mutant::send_before_sync); }
}  // namespace

std::expected<void, PersistError> EffectLoop::run(Engine& engine, EffectHandler& handler) {
  for (;;) {
    if (!in_progress_) {
      ready_ = engine.finish_round();
      if (ready_.empty()) return {};
      in_progress_ = true;
      is_durable_ = false;
      announce(ready_, handler);
    }
    if (auto done = perform(engine, handler); !done) return done;
    in_progress_ = false;
  }
}

// Performs the effects that do not wait for the transaction.
void EffectLoop::announce(const Ready& ready, EffectHandler& handler) {
  for (const Rejected& rejected : ready.rejected) handler.rejected(rejected);
  for (const EvidenceFound& evidence : ready.evidence) handler.found(evidence);
  if (ready.verify != nullptr) handler.verify(ready.verify);
  for (const ArchiveRead& read : ready.serve) handler.serve(read);
  for (const Outbound& outbound : ready.send) {
    if (!waits_for_sync(outbound)) handler.send(outbound);
  }
}

void EffectLoop::send_durable(const Ready& ready, EffectHandler& handler) {
  for (const Outbound& outbound : ready.send) {
    if (!waits_for_sync(outbound)) continue;
    BW_ASSERT(*outbound.after <= ready.token);
    handler.send(outbound);
  }
}

std::expected<void, PersistError> EffectLoop::perform(Engine& engine, EffectHandler& handler) {
  if (!is_durable_) {
    if (!ready_.persist.empty()) {
      const std::expected<SequenceNumber, PersistError> archive_start = handler.persist(ready_.persist);
      if (!archive_start) return std::unexpected(archive_start.error());
      engine.persisted({ready_.token, *archive_start});
    }
    is_durable_ = true;
    send_durable(ready_, handler);
    for (const Committed& slot : ready_.execute) engine.executed(slot, handler.execute(slot));
  }
  if (ready_.install) {
    const std::expected<bool, PersistError> installed = handler.install(*ready_.install);
    if (!installed) return std::unexpected(installed.error());
    engine.installed(*installed);
  }
  if (ready_.fetch) handler.fetch(*ready_.fetch);
  for (const RequestPtr& read : ready_.answer) handler.answer(read);
  if (ready_.load_snapshot) engine.snapshot_loaded(handler.load_snapshot());
  return {};
}

}  // namespace breakwater
