#include "replica/audit/signatures.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <utility>

#include "crypto/digest.hpp"
#include "crypto/keys.hpp"
#include "pbft/limits.hpp"
#include "pbft/validation.hpp"

namespace breakwater::audit {

bool certifies(const SignedGroup& group, const DecidedSlot& slot) {
  const Digest digest = slot.batch == nullptr ? kNullDigest : slot.batch->digest;
  return slot.commits && slot.digest == digest && pbft::is_commit_certificate(*slot.commits, group.config) &&
         std::ranges::all_of(slot.commits->entries, [&](const Certificate::Entry& entry) {
           return group.checker.verifies(slot.commits->signed_by(entry));
         });
}

SlotValidity Signatures::verify(const SignedGroup& group, const DecidedSlot& slot, const Roster* replayed) {
  ++counts_.certificates_checked;
  if (!certifies(group, slot)) {
    ++counts_.certificates_invalid;
    return SlotValidity::unproven;
  }
  return slot.batch == nullptr || requests_hold(group, *slot.batch, replayed) ? SlotValidity::decided
                                                                              : SlotValidity::forged;
}

bool Signatures::requests_hold(const SignedGroup& group, const Batch& batch, const Roster* replayed) {
  const auto [known, is_new] = batches_.try_emplace(batch.digest);
  Checked& checked = known->second;
  const std::vector<RequestPtr> open = std::exchange(checked.open, {});
  counts_.requests_unchecked -= open.size();
  for (const RequestPtr& request : is_new ? batch.requests : open) {
    const SignedStatement asked{request_statement(group.config.signed_by_clients(), *request), request->signature};
    const Signatory& signer = asked.statement.signer;
    const bool is_later_key = signer.version != KeyVersion(0);
    const PublicKey* const learned = is_later_key && replayed != nullptr ? replayed->key_of(signer) : nullptr;
    if (is_later_key && learned == nullptr && !group.checker.knows(signer)) {
      ++counts_.requests_unchecked;
      checked.open.push_back(request);
      continue;
    }
    ++counts_.requests_checked;
    if (group.checker.verifies(asked)) continue;
    if (learned != nullptr && verify_ed25519(*learned, asked.statement.encode(), asked.signature)) continue;
    ++counts_.requests_forged;
    checked.verifies = false;
  }
  return checked.verifies;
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
