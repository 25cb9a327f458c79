#include "sdk/audit/signatures.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "crypto/hash/digest.hpp"
#include "pbft/limits.hpp"
#include "pbft/validation.hpp"

namespace breakwater::audit {

bool is_valid_commit(const SignedGroup& group, const Certificate& commits) {
  return pbft::is_commit_certificate(commits, group.config) &&
         std::ranges::all_of(commits.entries, [&](const Certificate::Entry& entry) {
           return group.checker.verifies(commits.signed_by(entry));
         });
}

bool certifies(const SignedGroup& group, const DecidedSlot& slot) {
  return slot.commits && slot.digest == slot.batch_digest() && is_valid_commit(group, *slot.commits);
}

SlotValidity Signatures::verify(const SignedGroup& group, const DecidedSlot& slot) {
  ++counts_.certificates_checked;
  if (!certifies(group, slot)) {
    ++counts_.certificates_invalid;
    return SlotValidity::unproven;
  }
  return slot.batch == nullptr || requests_hold(group, *slot.batch) ? SlotValidity::decided : SlotValidity::forged;
}

bool Signatures::requests_hold(const SignedGroup& group, const Batch& batch) {
  const auto [known, is_new] = batches_.try_emplace(batch.digest);
  if (!is_new) return known->second;
  const auto forged = std::ranges::count_if(batch.requests, [&](const RequestPtr& request) {
    return !signature_of(*request, group.config.signed_by_clients()).verifies(group.checker);
  });
  counts_.requests_checked += batch.requests.size();
  counts_.requests_forged += static_cast<std::uint64_t>(forged);
  return known->second = forged == 0;
}

void Signatures::read_evidence(const AuditedGroup& group, const Store& store, Findings& findings) {
  std::size_t left = 0;
  for (const Period& period : group.periods()) {
    if (period.signatures) left += period.signatures->config.quorums.n * pbft::kMaxEvidencePerAccused;
  }
  read_records(store, Table::evidence, findings, [&](ByteView, ByteView value) {
    if (left-- == 0) {
      findings.add(fmt::format("{} holds more evidence than a replica keeps; the rest was not read", store.where()));
      return false;
    }
    if (!verified_evidence_.insert(hash("evidence", value)).second) return true;
    const std::optional<pbft::Evidence> evidence = pbft::decode_evidence(value);
    const Period* const made_in = evidence ? group.named(evidence->first.statement.cluster) : nullptr;
    if (made_in != nullptr && made_in->signatures) add_evidence(*made_in->signatures, *evidence);
    else ++counts_.evidence_rejected;
    return true;
  });
}

bool Signatures::add_evidence(const SignedGroup& group, const pbft::Evidence& evidence) {
  Bytes bytes = pbft::encode(evidence);
  if (evidence_.contains(bytes)) return true;
  if (!pbft::verify(evidence, group.checker, group.config)) {
    ++counts_.evidence_rejected;
    return false;
  }
  evidence_.emplace(std::move(bytes), evidence);
  return true;
}

std::vector<pbft::Evidence> Signatures::evidence() const {
  std::vector<pbft::Evidence> found;
  found.reserve(evidence_.size());
  for (const auto& [bytes, evidence] : evidence_) found.push_back(evidence);
  return found;
}

}  // namespace breakwater::audit
