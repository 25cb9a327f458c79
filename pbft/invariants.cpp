// Checks what must always hold in a correct PBFT replica. Each returned text states the rule that was broken.
#include "pbft/invariants.hpp"

#include <utility>

namespace breakwater::pbft {

namespace {

const char* broken_by_change(const Invariants::State& before, const Invariants::State& now) {
  if (now.view < before.view) return "the view never decreases";
  if (now.view == before.view && now.is_changing_view && !before.is_changing_view) {
    return "a replica asks only for a later view";
  }
  if (now.low_watermark < before.low_watermark) return "the low watermark never decreases";
  // State transfer may take a replica with a wrong state back to a stable checkpoint.
  if (now.executed < before.executed && !before.is_quarantined) return "execution is never undone";
  return nullptr;
}

const char* broken_by_votes(const Config& config, const Invariants::State& now, const Slot& slot) {
  if (slot.own_commit != nullptr &&
      !(slot.prepared_in(now.view) && slot.prepared->digest() == slot.own_commit->digest())) {
    return "a replica commits only what is prepared in its view";
  }
  if (!slot.pre_prepare) return slot.own_prepare == nullptr ? nullptr : "a prepare needs a pre-prepare";
  const Statement& proposal = slot.pre_prepare->statement;
  const ReplicaId primary = config.primary_of(now.view);
  if (now.is_changing_view) return "a replica accepts no pre-prepare during a view change";
  if (proposal.view != now.view || proposal.signer.id != primary.value)
    return "a pre-prepare comes from the current primary";
  if (slot.batch != nullptr && slot.batch->digest != proposal.digest) return "a batch matches its digest";
  if (slot.own_prepare == nullptr) return nullptr;
  if (config.self == primary) return "the primary sends no prepare";
  return slot.own_prepare->digest() == proposal.digest ? nullptr : "a prepare matches its pre-prepare";
}

const char* broken_by_certificate(const Config& config, const Invariants::State& now, const Slot& slot) {
  if (!slot.prepared) return nullptr;
  if (slot.prepared->view() > now.view) return "nothing is prepared in a future view";
  if (slot.prepared->prepares.entries.size() + 1 < config.quorums.quorum) return "prepared needs a quorum";
  if (slot.prepared_batch == nullptr && slot.prepared->digest() != kNullDigest) return "a prepared batch is in the log";
  return nullptr;
}

}  // namespace

const char* Invariants::check(const Config& config, const State& now, const Log& log) {
  if (now.executed > now.delivered) return "only committed requests execute";
  if (const char* broken = broken_by_change(std::exchange(before_, now).value_or(now), now)) return broken;
  return config.checks_all_invariants ? check_log(config, now, log) : nullptr;
}

const char* Invariants::check_log(const Config& config, const State& now, const Log& log) {
  promises_.erase(promises_.begin(), promises_.upper_bound(now.low_watermark));
  auto position = promises_.begin();
  for (const auto& [n, slot] : log) {
    if (n <= now.low_watermark || n > now.low_watermark.plus(config.log_window))
      return "the log lies between the watermarks";
    if (const char* broken = broken_by_votes(config, now, slot)) return broken;
    if (const char* broken = broken_by_certificate(config, now, slot)) return broken;
    if (position == promises_.end() || position->first != n) position = promises_.try_emplace(position, n);
    if (const char* broken = (position++)->second.follow(slot)) return broken;
  }
  return promises_.size() == log.size() ? nullptr : "only a stable checkpoint discards a slot";
}

const char* Invariants::Promises::follow(const Slot& slot) {
  if (slot.pre_prepare) {
    const Statement& proposal = slot.pre_prepare->statement;
    if (accepted && accepted->first == proposal.view && accepted->second != proposal.digest) {
      return "a replica accepts one digest for a view and a sequence number";
    }
    accepted.emplace(proposal.view, proposal.digest);
  }
  if (prepared && (!slot.prepared || slot.prepared->view() < *prepared))
    return "only a later certificate replaces a prepared one";
  if (slot.prepared) prepared = slot.prepared->view();
  if (committed && committed != slot.decided) return "committed-local never changes";
  committed = slot.decided;
  return nullptr;
}

}  // namespace breakwater::pbft
