#include "audit/uncertainty.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace breakwater::audit {

std::string describe(const Uncertainty& uncertainty) {
  const std::uint32_t replica = uncertainty.replica.value;
  const std::uint64_t slot = uncertainty.slot.value, awaited = uncertainty.awaited.value;
  const auto without_checkpoint = [&](std::string_view trusted_if) {
    return fmt::format(
        "the slots up to {} cannot be executed again, so their results are not checked: the archives lead there "
        "neither from the first slot, nor from a checkpoint that {}; audit again after the next checkpoint",
        slot, trusted_if);
  };

  using enum Uncertainty::Kind;
  switch (uncertainty.kind) {
    case unreadable_data: return uncertainty.detail;
    case stores_elsewhere: return "the stores are on other hosts";
    case store_missing: return fmt::format("replica {} has no store here, so what it decided is not known", replica);
    case store_unreadable:
      return fmt::format("the store of replica {} cannot be read, so what it decided is not known", replica);
    case store_damaged: return fmt::format("the store of replica {} is damaged or was altered", replica);
    case vote_without_slot: return fmt::format("replica {} voted on a slot that no store here holds", replica);
    case fetched_during_audit: return fmt::format("replica {} fetched a state during the audit; audit again", replica);
    case no_common_slot:
      return fmt::format(
          "these stores have no slot in common that can be compared; audit again when every replica has executed "
          "slot {}",
          awaited);
    case unconfirmed_state:
      return fmt::format(
          "replica {} replaced a state that no replay confirms; audit again when every replica has executed a slot "
          "after {}",
          replica, awaited);
    case behind_recomputation:
      return fmt::format(
          "the slots up to {} cannot be executed again, so their results are not checked; audit again when every "
          "replica has executed slot {}",
          slot, awaited);
    case no_certified_checkpoint: return without_checkpoint("a quorum has signed");
    case no_equal_checkpoint: return without_checkpoint("is equal in all stores");
    case non_member_differs:
      return fmt::format("{} differs from another store in the unsigned slot {}; its replica was not a member then",
                         uncertainty.detail, slot);
    case reported_mismatch:
      return fmt::format("replica {} found that its state after slot {} differed from that of another replica", replica,
                         slot);
    case states_differ: return "the stores hold different states of one checkpoint: see " + uncertainty.detail;
    case contradictory_state:
      return fmt::format("the group's state after checkpoint {} contradicts itself, so no replica can start from it",
                         slot);
    case not_deterministic:
      return fmt::format(
          "the service is not deterministic: two executions of the slots up to {} led to different states, so the "
          "replicas' states may differ too; 'sim' helps to find the cause",
          slot);
    case forged_request:
      return "a decided request has no valid signature: either a lying primary accepted it from its client, or a "
             "quorum lied; 'breakwater log --json' marks its slot as forged";
    case too_many_convicted: return "more replicas are convicted than the group can tolerate";
    case too_many_known_liars:
      return "more replicas are known to lie than the group can tolerate, and no store shows what they told clients";
  }
  std::unreachable();
}

std::vector<std::string> describe_each(const std::vector<Uncertainty>& uncertainties) {
  std::vector<std::string> lines(uncertainties.size());
  std::ranges::transform(uncertainties, lines.begin(), [](const Uncertainty& each) { return describe(each); });
  return lines;
}

}  // namespace breakwater::audit
