#include "audit/signatures.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <ranges>

#include "crypto/hash/digest.hpp"
#include "sdk/verify/proofs.hpp"

namespace breakwater::audit {

SlotValidity Signatures::verify(const Period& period, const StoredSlot& slot) {
  ++counts_.certificates_checked;
  if (!period.signatures->certifies(slot)) {
    ++counts_.certificates_invalid;
    return SlotValidity::unproven;
  }
  return slot.batch == nullptr || requests_hold(period, *slot.batch) ? SlotValidity::decided : SlotValidity::forged;
}

bool Signatures::requests_hold(const Period& period, const Batch& batch) {
  const auto [known, is_new] = batches_.try_emplace(batch.digest);
  if (!is_new) return known->second;
  const auto forged = std::ranges::count_if(batch.requests, [&](const RequestPtr& request) {
    return !signature_of(*request, period.replay.roster.group()).verifies(period.signatures->keys());
  });
  counts_.requests_checked += batch.requests.size();
  counts_.requests_forged += static_cast<std::uint64_t>(forged);
  return known->second = forged == 0;
}

std::set<Signatures::Conviction> Signatures::read_evidence(const AuditedGroup& group, const Store& store,
                                                           Findings& findings) {
  std::size_t left = 0;
  for (const Period& period : group.periods()) {
    if (period.signatures) left += period.signatures->quorums().n * period.replay.format.evidence_per_accused;
  }
  const auto conviction_by = [&](ByteView value) -> std::optional<Conviction> {
    const std::optional<EvidenceSummary> evidence = audit::read_evidence(value);
    const Period* const made_in = evidence ? group.named(evidence->first.statement.cluster) : nullptr;
    if (made_in == nullptr || !made_in->signatures) ++counts_.evidence_rejected;
    else if (add_evidence(*made_in->signatures, *evidence)) return Conviction{evidence->accused(), made_in->name()};
    return std::nullopt;
  };

  std::set<Conviction> convictions;
  read_records(store, Table::evidence, findings, [&](ByteView, ByteView value) {
    if (left-- == 0) {
      findings.add(fmt::format("{} holds more evidence than a replica keeps; the rest was not read", store.where()));
      return false;
    }
    const auto [checked, is_new] = verified_evidence_.try_emplace(hash("evidence", value));
    if (is_new) checked->second = conviction_by(value);
    if (checked->second) convictions.insert(*checked->second);
    return true;
  });
  return convictions;
}

bool Signatures::add_evidence(const ProofChecker& checker, const EvidenceSummary& evidence) {
  if (evidence_.contains(evidence.encoded)) return true;
  if (!checker.verify(evidence.encoded)) {
    ++counts_.evidence_rejected;
    return false;
  }
  evidence_.emplace(evidence.encoded, evidence);
  return true;
}

std::vector<EvidenceSummary> Signatures::evidence() const {
  const auto found = std::views::values(evidence_);
  return {found.begin(), found.end()};
}

}  // namespace breakwater::audit
