#include "audit/blame.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "audit/fault_margin.hpp"
#include "audit/store_report.hpp"
#include "replica/superseded_history.hpp"

namespace breakwater::audit {

namespace {

// The most consecutive conflicting slots that are examined. Agreement broke at the first; the rest differ as a result.
constexpr std::size_t kMaxConflictsInspected = 16;

std::span<Conflict> conflicts_in(const Period& period, Report& report) {
  const auto after = [&](SequenceNumber n) {
    return std::ranges::upper_bound(report.conflicts, n, {}, &Conflict::sequence);
  };
  return {period.base().value == 0 ? report.conflicts.begin() : after(period.base()),
          period.end == nullptr ? report.conflicts.end() : after(period.end->slot)};
}

// Adds the signer of verified evidence to the conflicts that it provably helped to cause. `between_certificates` means
// that each of two contradicting checkpoints is certified by a quorum.
void accuse(std::span<Conflict> conflicts, const EvidenceSummary& evidence, bool between_certificates) {
  const StatementKind kind = evidence.first.statement.kind;
  if (kind == StatementKind::view_change || kind == StatementKind::new_view) {
    for (Conflict& c : conflicts) {
      const bool is_on_the_way = evidence.view() > *c.views.begin() && evidence.view() <= *c.views.rbegin();
      if (is_on_the_way) c.guilty.insert(evidence.accused());
    }
    return;
  }
  auto [first, last] = std::ranges::equal_range(conflicts, evidence.sequence(), {}, &Conflict::sequence);
  // A checkpoint's root depends on all earlier slots. So signing two certified roots counts for all conflicts so far.
  if (kind == StatementKind::checkpoint) first = between_certificates ? conflicts.begin() : last;
  for (Conflict& c : std::span(first, last)) c.guilty.insert(evidence.accused());
}

// Passes a store's certificates and saved new-views to `finder`. It ignores damage, which is already reported.
void read_statements(const Store& store, const Period& period, const std::set<SequenceNumber>& disputed,
                     ContradictionFinder& finder) {
  const auto read_slot = [&](ByteView record) {
    const std::optional<StoredSlot> slot = period.replay.format.decode_slot(record);
    if (slot && disputed.contains(slot->sequence) && period.signatures->certifies(*slot))
      finder.add_certificate(*slot->commits);
  };
  for (const SequenceNumber n : disputed) {
    if (const auto record = store.get(Table::archive, sequence_key(n)); record && *record) read_slot(**record);
  }
  if (const auto stable = verified_stable_certificate(store, period)) finder.add_certificate(*stable);
  std::size_t transcripts = 0;
  Findings known;
  read_records(store, Table::transcripts, known, [&](ByteView key, ByteView value) {
    if (is_superseded_slot(key)) read_slot(value);
    else if (transcripts++ == period.replay.format.transcripts_kept) return false;
    else finder.add_transcript(value);
    return true;
  });
}

// True if each conflict has at least `enough` guilty replicas. Conflicts in consecutive slots count as one.
bool is_accounted_for(std::span<const Conflict> conflicts, std::size_t enough) {
  std::optional<SequenceNumber> previous;
  for (const Conflict& conflict : conflicts) {
    const bool follows = previous && conflict.sequence == previous->next();
    if (!follows && conflict.guilty.size() < enough) return false;
    previous = conflict.sequence;
  }
  return true;
}

// Returns the members convicted before `period` (docs/design/pbft.md, "A conviction belongs to the member"). The
// period's configuration must record the conviction, or f+1 members must hold the evidence, which leaked old keys could
// forge.
std::set<ReplicaId> convicted_before(const AuditedGroup& group, const Period& period, const HeldConvictions& held) {
  if (period.chain_entry == nullptr) return {};
  const Configuration& configuration = period.chain_entry->configuration;
  std::set<ReplicaId> convicted = configuration.with_standing(Standing::convicted);
  if (!period.signatures) return convicted;

  const auto still_counts = [&](ReplicaId id, const Digest& lied_in) {
    const std::uint32_t then = group.chain()->named(lied_in)->configuration.number;
    return then < configuration.number && !group.chain()->is_cleared_after(then, id, configuration.number);
  };
  std::map<ReplicaId, std::set<ReplicaId>> accusers;
  for (const auto& [holder, convictions] : held) {
    for (const auto& [id, lied_in] : convictions) {
      if (configuration.member(holder) != nullptr && still_counts(id, lied_in)) accusers[id].insert(holder);
      if (accusers[id].size() >= configuration.quorums().weak) convicted.insert(id);
    }
  }
  return convicted;
}

bool is_compromised_by(const std::set<ReplicaId>& liars, const Period& period) {
  if (liars.empty()) return false;  // with any liar, the period has signatures or a chain entry
  const bool signs = period.signatures != nullptr;
  const Quorums quorums = signs ? period.signatures->quorums() : period.chain_entry->configuration.quorums();
  return fault_margin(quorums, signs, liars.size()).is_compromised;
}

}  // namespace

void blame(const Period& period, const std::vector<const Store*>& stores, Report& report, Signatures& signatures) {
  const std::span<Conflict> conflicts = conflicts_in(period, report);
  std::set<SequenceNumber> disputed;
  std::size_t in_a_row = 0;
  for (std::size_t i = 0; i < conflicts.size(); ++i) {
    const bool follows = i > 0 && conflicts[i].sequence == conflicts[i - 1].sequence.next();
    in_a_row = follows ? in_a_row + 1 : 0;
    if (in_a_row < kMaxConflictsInspected) disputed.insert(conflicts[i].sequence);
  }
  for (const EvidenceSummary& evidence : signatures.evidence()) {
    if (evidence.first.statement.cluster == period.name()) accuse(conflicts, evidence, false);
  }

  const auto finder = period.signatures->make_finder(disputed);
  for (const Store* store : stores) read_statements(*store, period, disputed, *finder);
  for (const EvidenceSummary& evidence : finder->contradictions()) {
    if (signatures.add_evidence(*period.signatures, evidence)) accuse(conflicts, evidence, true);
  }
  report.transcripts += finder->transcripts();
}

void account_for_conflicts(const AuditedGroup& group, Report& report) {
  if (report.conflicts.empty()) return;
  const auto unexplained = std::ranges::find_if(group.periods(), [&](const Period& period) {
    const std::span<Conflict> conflicts = conflicts_in(period, report);
    return period.signatures ? !is_accounted_for(conflicts, period.signatures->quorums().f + 1) : !conflicts.empty();
  });
  if (unexplained == group.periods().end()) {
    report.accountability = Accountability::complete;
    return;
  }
  report.accountability = Accountability::indeterminate;
  if (!unexplained->signatures && group.has_changed()) {
    report.indeterminate_because = fmt::format("the members of configuration {} sign nothing, so there is no proof",
                                               unexplained->chain_entry->configuration.number);
  } else if (!unexplained->signatures) {
    report.indeterminate_because = "the members of this group sign nothing, so there is no proof";
  } else if (report.transcripts == 0) {
    report.indeterminate_because =
        "no store here kept a new-view, so the view changes between the conflicting decisions are not known";
  } else {
    report.indeterminate_because = "the new-views that these stores kept do not show who broke a promise";
  }
}

bool count_convictions(const AuditedGroup& group, const HeldConvictions& held, Report& report) {
  for (const Period& period : group.periods()) {
    std::set<ReplicaId> convicted;
    for (const EvidenceSummary& proof : report.evidence) {
      if (proof.first.statement.cluster == period.name()) convicted.insert(proof.accused());
    }
    (period.end == nullptr ? report.accused : report.accused_before).insert(convicted.begin(), convicted.end());

    convicted.merge(convicted_before(group, period, held));
    if (period.end == nullptr) report.liars = convicted;
    else if (is_compromised_by(convicted, period))
      report.fault_bound_exceeded.push_back({period.chain_entry->configuration.number, period.end->slot});
  }
  return is_compromised_by(report.liars, group.latest());
}

void add_known_liars(Report& report, const std::set<ReplicaId>& liars) {
  if (std::ranges::includes(report.liars, liars)) return;
  report.liars.insert(liars.begin(), liars.end());
  const Configuration& latest = report.chain->latest().configuration;
  const FaultMargin margin = fault_margin(latest.quorums(), latest.descriptor().signs, report.liars.size());
  if (report.violated() || !margin.is_compromised) return;
  report.verdict = Verdict::indeterminate;
  report.uncertainties.push_back({Uncertainty::Kind::too_many_known_liars});
}

}  // namespace breakwater::audit
