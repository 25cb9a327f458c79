// The audit's model of leases and epochs. Each check describes a command that the service should have refused.
#include "audit/models/fencing.hpp"

#include <fmt/format.h>
#include <algorithm>

namespace breakwater::audit {

std::optional<std::string> FencingModel::note(const booking::Command& command, const booking::Result& result) {
  if (!result.accepted) return std::nullopt;
  const booking::Guard guard = guard_of(command);
  if (guard.fence) {
    if (const Violation wrong = under_token(guard.fence->job, guard.fence->token)) return wrong;
  }
  if (guard.epoch) {
    if (const Violation wrong = at_epoch(*guard.epoch)) return wrong;
  }
  return std::visit([&](const auto& c) { return of(c, result); }, command);
}

FencingModel::Violation FencingModel::of(const booking::Acquire& acquire, const booking::Result& result) {
  const auto* granted = std::get_if<booking::JobView>(&result.view);
  Job& job = jobs_[acquire.job];
  const booking::Token before = job.highest;
  const bool free = job.over_us <= now_.value;
  const std::string what = fmt::format("job {}: token {}", acquire.job, granted == nullptr ? 0 : granted->token);
  if (granted == nullptr || granted->token <= before) {
    return fmt::format("{} granted after {}", what, before);
  }
  note_lease(result);
  if (!free) return fmt::format("{} granted while the lease of token {} ran", what, before);
  return std::nullopt;
}

FencingModel::Violation FencingModel::of(const booking::OneOf<booking::Renew, booking::Release> auto& command,
                                         const booking::Result& result) {
  const Violation wrong = under_token(command.job, command.token);
  note_lease(result);
  return wrong;
}

FencingModel::Violation FencingModel::of(const booking::CheckFence& check, const booking::Result&) {
  return under_token(check.job, check.token);
}

FencingModel::Violation FencingModel::of(const booking::AssignShard& assign, const booking::Result& result) {
  const auto* assigned = std::get_if<booking::ShardView>(&result.view);
  booking::Epoch& epoch = shards_[assign.shard];
  if (assign.expect_epoch != epoch || assigned == nullptr || assigned->epoch != epoch + 1) {
    return fmt::format("shard {} assigned at epoch {}, not {}", assign.shard, assign.expect_epoch, epoch);
  }
  ++epoch;
  return std::nullopt;
}

FencingModel::Violation FencingModel::of(const booking::BumpEpoch& bump, const booking::Result& result) {
  if (const Violation wrong = at_epoch(bump.expect)) return wrong;
  const auto* reached = std::get_if<booking::EpochView>(&result.view);
  ++epoch_;
  if (reached == nullptr || reached->epoch != epoch_) return fmt::format("epoch {} was skipped", epoch_);
  return std::nullopt;
}

FencingModel::Violation FencingModel::under_token(const std::string& name, booking::Token token) const {
  const auto known = jobs_.find(name);
  const Job job = known == jobs_.end() ? Job{} : known->second;
  const std::string what = fmt::format("job {}: accepted under token {}", name, token);
  if (token != job.highest || token == 0) return fmt::format("{} where the highest is {}", what, job.highest);
  if (job.over_us <= now_.value) return fmt::format("{} whose lease is over", what);
  return std::nullopt;
}

FencingModel::Violation FencingModel::at_epoch(booking::Epoch claimed) const {
  if (claimed == epoch_) return std::nullopt;
  return fmt::format("accepted at epoch {} in epoch {}", claimed, epoch_);
}

void FencingModel::note_lease(const booking::Result& result) {
  const auto* reported = std::get_if<booking::JobView>(&result.view);
  if (reported == nullptr) return;
  Job& job = jobs_[reported->job];
  job.highest = std::max(job.highest, reported->token);
  job.over_us = reported->lease ? reported->lease->expires_us : 0;
}

}  // namespace breakwater::audit
