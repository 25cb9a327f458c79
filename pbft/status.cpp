// What the engine reports about itself, for people and tests.
#include <fmt/format.h>

#include "core/text/plural.hpp"
#include "pbft/engine.hpp"
#include "pbft/limits.hpp"

namespace breakwater::pbft {

EngineStatus PbftEngine::status(Detail detail) const {
  EngineStatus status;
  if (detail == Detail::full) {
    status.open_slot = open_slot();
    status.held = resource_usage();
  }
  status.role = role();
  status.withholds_replies = mode_.state() == Mode::State::rollback_check;
  status.old_copy = mode_.state() == Mode::State::old_copy;
  status.quarantined = mode_.needs_repair();
  status.view = view_.number();
  if (status.view > ViewNumber(0)) status.view_change_reason = pacemaker_.last_reason();
  status.chosen = log_.highest_decided();
  status.executed = decisions_.executed();
  status.stable_checkpoint = log_.low_watermark();
  for (const Signatory& accused : fault_detector_.evidence().convicted()) status.suspects.emplace_back(accused.id);

  if (status.quarantined) {
    status.wait_for(WaitCause::repair, fmt::format("a repair, because {}", mode_.reason()));
  } else if (status.role == ReplicaRole::rollback_check) {
    status.wait_for(WaitCause::rollback_check, "the other replicas to confirm that this store is not an old copy");
  } else if (view_.is_changing()) {
    status.wait_for(WaitCause::leader,
                    fmt::format("replica {} to begin view {}", view_.primary().value, status.view.value));
  } else if (peers_.contradict_own_clock()) {
    status.wait_for(WaitCause::clock, "clocks that agree: this one differs from the others; fix the wrong clock");
  } else if (decisions_.delivered() < status.chosen) {
    status.wait_for(WaitCause::decided_slot, fmt::format("decided slot {}", decisions_.delivered().next().value));
  } else if (const std::size_t waiting = requests_.queue().size(); waiting > 0) {
    status.wait_for(WaitCause::requests, plural(waiting, "request") + " to execute");
  }
  return status;
}

ReplicaRole PbftEngine::role() const {
  switch (mode_.state()) {
    case Mode::State::quarantined:
    case Mode::State::old_copy: return ReplicaRole::quarantined;
    case Mode::State::rollback_check: return ReplicaRole::rollback_check;
    case Mode::State::voting: break;
  }
  if (pacemaker_.is_interrupted()) return ReplicaRole::view_changing;
  return view_.is_primary() ? ReplicaRole::primary : ReplicaRole::backup;
}

std::optional<OpenSlot> PbftEngine::open_slot() const {
  const SequenceNumber n = log_.highest_decided().next();
  const auto without = [&](const Slot::Votes& votes) {
    std::set<ReplicaId> missing;
    for (const ReplicaId id : config_.quorums.ids()) {
      const auto vote = votes.find(id);
      if (vote == votes.end() || vote->second.statement.view < view_.number()) missing.insert(id);
    }
    return missing;
  };
  if (view_.is_changing()) {
    Slot::Votes asked;
    for (const auto& [signer, record] : view_change_log_.records()) asked.emplace(signer, record.highest);
    return OpenSlot{n, "view-change", without(asked)};
  }

  const Slot* const slot = log_.find(n);
  if (slot == nullptr || !slot->pre_prepare)
    return requests_.queue().size() == 0 ? std::nullopt : std::optional(OpenSlot{n, "pre-prepare", {view_.primary()}});
  if (slot->prepared_in(view_.number())) return OpenSlot{n, "commit", without(slot->commits)};
  OpenSlot open{n, "prepare", without(slot->prepares)};
  open.missing.erase(view_.primary());
  return open;
}

std::vector<ResourceUsage> PbftEngine::resource_usage() const {
  std::size_t bodies = 0;
  for (const auto& [n, slot] : log_.slots()) bodies = std::max(bodies, slot.bodies.size());
  std::vector<ResourceUsage> held = {{"slots", log_.slots().size(), config_.log_window},
                                     {"bodies of a slot", bodies, kMaxBodiesPerSlot + 3},
                                     {"view-changes", view_change_log_.records().size(), config_.quorums.n},
                                     {"decided slots ahead", decisions_.waiting(), kMaxCatchUpSlots},
                                     {"work of requests", requests_.queue().work(), kMaxWaitingWork},
                                     {"peers", peers_.all().size(), config_.quorums.n},
                                     early_.resource_usage(),
                                     fault_detector_.evidence().held_count(),
                                     fault_detector_.evidence().max_bytes()};
  for (const auto& more : {checkpoints_.resource_usage(), deferred_.resource_usage()})
    held.insert(held.end(), more.begin(), more.end());
  return held;
}

}  // namespace breakwater::pbft
