#include "sdk/audit/blame.hpp"

#include <algorithm>
#include <span>

#include "sdk/audit/contradictions.hpp"

namespace breakwater::audit {

namespace {

// In a run of consecutive conflicting slots, only this many are examined. Agreement broke at the first slot, and the
// others differ as a result.
constexpr std::size_t kMaxConflictsInspected = 16;

// Returns the conflicts that the signer of `evidence` provably helped to cause. `between_certificates` means that each
// of two contradicting checkpoints is certified by a quorum.
std::span<Conflict> concerned(std::span<Conflict> conflicts, const pbft::Evidence& evidence,
                              bool between_certificates) {
  const auto [first, last] =
      std::ranges::equal_range(conflicts, evidence.sequence(), {}, [](const Conflict& c) { return c.sequence; });
  if (evidence.kind != pbft::EvidenceKind::conflicting_checkpoints) return {first, last};
  // The root of a later state commits to one outcome of the slot.
  return between_certificates ? std::span(conflicts.begin(), last) : std::span<Conflict>();
}

bool is_about_views(pbft::EvidenceKind kind) {
  return kind == pbft::EvidenceKind::conflicting_view_changes || kind == pbft::EvidenceKind::conflicting_new_views ||
         kind == pbft::EvidenceKind::bad_view_change || kind == pbft::EvidenceKind::bad_new_view;
}

void accuse(std::span<Conflict> conflicts, const pbft::Evidence& evidence, bool between_certificates) {
  if (!is_about_views(evidence.kind)) {
    for (Conflict& c : concerned(conflicts, evidence, between_certificates)) c.guilty.insert(evidence.accused());
    return;
  }
  for (Conflict& conflict : conflicts) {
    const bool is_on_the_way = evidence.view() > *conflict.views.begin() && evidence.view() <= *conflict.views.rbegin();
    if (is_on_the_way) conflict.guilty.insert(evidence.accused());
  }
}

}  // namespace

std::uint64_t blame(const SignedGroup& group, const std::vector<const Store*>& stores, std::span<Conflict> conflicts,
                    Signatures& signatures) {
  std::set<SequenceNumber> disputed;
  std::size_t in_a_row = 0;
  for (std::size_t i = 0; i < conflicts.size(); ++i) {
    const bool follows = i > 0 && conflicts[i].sequence == conflicts[i - 1].sequence.next();
    in_a_row = follows ? in_a_row + 1 : 0;
    if (in_a_row < kMaxConflictsInspected) disputed.insert(conflicts[i].sequence);
  }
  for (const pbft::Evidence& evidence : signatures.evidence()) {
    if (evidence.first.statement.cluster == group.config.cluster) accuse(conflicts, evidence, false);
  }

  ContradictionFinder finder(group, std::move(disputed));
  Findings known;  // the stores were read before
  for (const Store* store : stores) finder.read(*store, known);
  for (const pbft::Evidence& evidence : finder.contradictions()) {
    if (signatures.add_evidence(group, evidence)) accuse(conflicts, evidence, true);
  }
  return finder.transcripts();
}

bool is_accounted_for(std::span<const Conflict> conflicts, std::size_t enough) {
  std::optional<SequenceNumber> previous;
  for (const Conflict& conflict : conflicts) {
    const bool follows = previous && conflict.sequence == previous->next();
    if (!follows && conflict.guilty.size() < enough) return false;
    previous = conflict.sequence;
  }
  return true;
}

}  // namespace breakwater::audit
