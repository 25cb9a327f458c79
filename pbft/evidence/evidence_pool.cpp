#include "pbft/evidence/evidence_pool.hpp"

#include <algorithm>
#include <ranges>

#include "pbft/limits.hpp"

namespace breakwater::pbft {

EvidencePool::EvidencePool(const Config& config)
    : max_bytes_(body_limits(config.quorums.quorum, config.log_window).new_view + kMaxBatchBytes) {}

bool EvidencePool::add(const Evidence& evidence) {
  const std::size_t bytes = evidence.body.size() + evidence.new_view.size();
  if (bytes > max_bytes_) return false;
  const SignerEvidence& kept = kept_[evidence.signer()];
  if (!has_capacity(kept, bytes) || kept.keys.contains(evidence_key(evidence))) return false;
  restore(evidence);
  return true;
}

void EvidencePool::restore(const Evidence& evidence) {
  SignerEvidence& kept = kept_[evidence.signer()];
  if (evidence.second && evidence.body.empty()) contradictions_.try_emplace(evidence.accused(), evidence);
  kept.keys.insert(evidence_key(evidence));
  kept.bytes += evidence.body.size() + evidence.new_view.size();
}

bool EvidencePool::has_capacity(const SignerEvidence& kept, std::size_t bytes) const {
  return kept.keys.size() < kMaxEvidencePerAccused && kept.bytes + bytes <= max_bytes_;
}

bool EvidencePool::is_known(EvidenceKind kind, const SignedStatement& s) const {
  const auto kept = kept_.find(s.statement.signer);
  if (kept == kept_.end()) return false;
  return !has_capacity(kept->second, 0) || kept->second.keys.contains(evidence_key({kind, s, std::nullopt, {}}));
}

std::vector<Signatory> EvidencePool::convicted() const {
  const auto signers = std::views::keys(kept_);
  return {signers.begin(), signers.end()};
}

ResourceUsage EvidencePool::held_count() const {
  ResourceUsage held{"pieces of evidence on one signer", 0, kMaxEvidencePerAccused};
  for (const auto& [signer, kept] : kept_) held.count = std::max(held.count, kept.keys.size());
  return held;
}

ResourceUsage EvidencePool::max_bytes() const {
  ResourceUsage held{"bytes of evidence on one signer", 0, max_bytes_};
  for (const auto& [signer, kept] : kept_) held.count = std::max(held.count, kept.bytes);
  return held;
}

}  // namespace breakwater::pbft
