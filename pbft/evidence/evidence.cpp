#include "pbft/evidence/evidence.hpp"

#include <algorithm>

#include <fmt/format.h>
#include "core/mutant.hpp"
#include "pbft/limits.hpp"
#include "pbft/state/removed_rules.hpp"
#include "pbft/validation.hpp"

namespace breakwater::pbft {

namespace {

constexpr std::string_view kMagic = "breakwater-evidence/1\n";
constexpr std::string_view kNames[] = {"",
                                       "conflicting_pre_prepares",
                                       "conflicting_prepares",
                                       "conflicting_commits",
                                       "conflicting_prepare_commit",
                                       "conflicting_checkpoints",
                                       "",
                                       "conflicting_view_changes",
                                       "conflicting_new_views",
                                       "hidden_prepared",
                                       "forged_request",
                                       "bad_view_change",
                                       "bad_new_view",
                                       "conflicting_pre_prepare_commit"};

bool convicts_itself(EvidenceKind kind) {
  return kind >= EvidenceKind::forged_request && kind <= EvidenceKind::bad_new_view;
}

// The kind of contradiction between two statements of one kind that differ.
std::optional<EvidenceKind> same_kind_conflict(StatementKind kind) {
  switch (kind) {
    case StatementKind::pre_prepare: return EvidenceKind::conflicting_pre_prepares;
    case StatementKind::prepare: return EvidenceKind::conflicting_prepares;
    case StatementKind::commit: return EvidenceKind::conflicting_commits;
    case StatementKind::checkpoint: return EvidenceKind::conflicting_checkpoints;
    case StatementKind::view_change: return EvidenceKind::conflicting_view_changes;
    case StatementKind::new_view: return EvidenceKind::conflicting_new_views;
    case StatementKind::reply:
    case StatementKind::end_vote:
    case StatementKind::ready:
    case StatementKind::request: return std::nullopt;
  }
  return std::nullopt;
}

// A view-change that leaves view v without the certificate that the commit (v, n) promised to carry.
bool hides_prepared(const Statement& commit, const Statement& view_change, ByteView body_bytes) {
  if (view_change.view <= commit.view || view_change.sequence >= commit.sequence) return false;
  if (view_change_body_digest(body_bytes) != view_change.digest) return false;
  const std::optional<ViewChange::Body> body = decode_view_change_body(body_bytes);
  return body && !keeps_promise(*body, commit);
}

std::optional<EvidenceKind> conflict_kind(const Statement& a, const Statement& b, ByteView body) {
  if (a.signer != b.signer || a.cluster != b.cluster || a.signer.role != SignerRole::replica) return std::nullopt;
  if (!remembers_view() && a.kind != StatementKind::checkpoint) return std::nullopt;
  if (a.kind == b.kind) {
    // A replica signs one view-change and one new-view per view, and each other kind once per (view, sequence).
    const bool per_view = a.kind == StatementKind::view_change || a.kind == StatementKind::new_view;
    const bool same_position = a.view == b.view && (per_view || a.sequence == b.sequence);
    const bool differs = a.digest != b.digest || a.sequence != b.sequence;
    return same_position && differs ? same_kind_conflict(a.kind) : std::nullopt;
  }
  if (b.kind == StatementKind::commit && (a.kind == StatementKind::prepare || a.kind == StatementKind::pre_prepare)) {
    if (a.view != b.view || a.sequence != b.sequence || a.digest == b.digest) return std::nullopt;
    return a.kind == StatementKind::prepare ? EvidenceKind::conflicting_prepare_commit
                                            : EvidenceKind::conflicting_pre_prepare_commit;
  }
  if (a.kind == StatementKind::commit && b.kind == StatementKind::view_change && hides_prepared(a, b, body)) {
    return EvidenceKind::hidden_prepared;
  }
  return std::nullopt;
}

std::string why_of(const Evidence& evidence) {
  const Statement& first = evidence.first.statement;
  const std::uint32_t id = first.signer.id;
  const std::string at = fmt::format("view {}, slot {}", first.view.value, first.sequence.value);
  switch (evidence.kind) {
    case EvidenceKind::hidden_prepared:
      return fmt::format("replica {} committed at {} and asked for view {} without that slot's prepared certificate",
                         id, at, evidence.second->statement.view.value);
    case EvidenceKind::conflicting_prepare_commit:
      return fmt::format("replica {} prepared one digest and committed another at {}", id, at);
    case EvidenceKind::conflicting_pre_prepare_commit:
      return fmt::format("replica {} proposed one digest and committed another at {}", id, at);
    case EvidenceKind::forged_request:
      return fmt::format("replica {} proposed at {} a batch with a request that its client never signed", id, at);
    case EvidenceKind::bad_view_change:
      return fmt::format("replica {} signed a view-change to view {} whose certificates are not valid", id,
                         first.view.value);
    case EvidenceKind::bad_new_view:
      return fmt::format("replica {} signed a new-view for view {} that does not follow from its view-changes", id,
                         first.view.value);
    default: return fmt::format("replica {} signed two different {} statements for {}", id, name_of(first.kind), at);
  }
}

bool carries_bad_signature(const SignedMessage& message, const Digest& cluster, const SignatureChecker& checker) {
  std::vector<CarriedSignature> carried;
  message.list_carried(carried, cluster);
  return !std::ranges::all_of(carried, [&](const CarriedSignature& c) { return c.verifies(checker); });
}

bool needs_new_view(const Evidence& evidence) {
  return evidence.kind == EvidenceKind::forged_request && evidence.view() > ViewNumber(0);
}

bool is_own_proposal(const Evidence& evidence, const SignatureChecker& checker) {
  if (!needs_new_view(evidence) || mutant(Mutant::repeating_convicts)) return true;
  const auto new_view = decode_transcript(evidence.new_view);
  return new_view != nullptr && is_free_to_propose(*new_view, evidence.first.statement) &&
         checker.verifies(new_view->header);
}

bool has_bad_certificates(const SignedMessage& message, const SignatureChecker& checker, const Config& config) {
  return !is_sound(message, config) || carries_bad_signature(message, config.cluster, checker);
}

// Whether the evidence's body proves that no correct replica would have signed its first statement.
bool body_convicts(const Evidence& evidence, const SignatureChecker& checker, const Config& config) {
  const SignedStatement& header = evidence.first;
  const auto names = [&](StatementKind kind, const Digest& digest) {
    return header.statement.kind == kind && header.statement.digest == digest;
  };
  if (evidence.kind == EvidenceKind::forged_request) {
    const BatchPtr batch = decode_batch(evidence.body);
    if (batch == nullptr || !names(StatementKind::pre_prepare, batch->digest)) return false;
    return is_own_proposal(evidence, checker) &&
           carries_bad_signature(PrePrepare(header, batch), config.signed_by_clients(), checker);
  }
  if (evidence.kind == EvidenceKind::bad_view_change) {
    std::optional<ViewChange::Body> body = decode_view_change_body(evidence.body);
    if (!body || !names(StatementKind::view_change, view_change_body_digest(evidence.body))) return false;
    return has_bad_certificates(ViewChange(header, std::move(*body), evidence.body), checker, config);
  }
  std::optional<NewView::Body> body = decode_new_view_body(evidence.body);
  if (!body || !names(StatementKind::new_view, new_view_body_digest(evidence.body))) return false;
  return has_bad_certificates(NewView(header, std::move(*body), evidence.body), checker, config);
}

}  // namespace

std::string_view name_of(EvidenceKind kind) { return kNames[static_cast<std::size_t>(kind)]; }

bool keeps_promise(const ViewChange::Body& body, const Statement& commit) {
  if (!view_change_carries_p()) return true;
  return std::ranges::any_of(body.prepared, [&](const PreparedCertificate& certificate) {
    return certificate.sequence() == commit.sequence && certificate.view() >= commit.view;
  });
}

std::optional<Evidence> contradiction(const SignedStatement& a, const SignedStatement& b, ByteView view_change_body) {
  // Sort by kind, then by bytes, so that each contradiction has one encoding.
  const auto& [first, second] = std::minmax(a, b);
  const std::optional<EvidenceKind> kind = conflict_kind(first.statement, second.statement, view_change_body);
  if (!kind) return std::nullopt;
  Evidence evidence{*kind, first, second, {}};
  if (*kind == EvidenceKind::hidden_prepared) evidence.body.assign(view_change_body.begin(), view_change_body.end());
  return evidence;
}

Bytes encode(const Evidence& evidence) {
  Writer out;
  out.raw(as_bytes(kMagic)).u8(static_cast<std::uint8_t>(evidence.kind));
  encode(out, evidence.first);
  out.u8(evidence.second ? 1 : 0);
  if (evidence.second) encode(out, *evidence.second);
  out.blob(evidence.body);
  if (needs_new_view(evidence)) out.blob(evidence.new_view);
  return out.take();
}

std::optional<Evidence> decode_evidence(ByteView bytes) {
  Reader in(bytes);
  if (as_text(in.raw(kMagic.size())) != kMagic) return std::nullopt;
  Evidence evidence{};
  const std::uint8_t kind = in.u8();
  if (kind >= std::size(kNames) || kNames[kind].empty()) return std::nullopt;
  evidence.kind = static_cast<EvidenceKind>(kind);
  evidence.first = decode_signed_statement(in);
  if (in.flag()) evidence.second = decode_signed_statement(in);
  const ByteView body = in.blob(kMaxProofBodyBytes);
  evidence.body.assign(body.begin(), body.end());
  if (needs_new_view(evidence)) {
    const ByteView new_view = in.blob(kMaxProofBodyBytes);
    evidence.new_view.assign(new_view.begin(), new_view.end());
  }
  if (!in.finished() || evidence.second.has_value() == convicts_itself(evidence.kind)) return std::nullopt;
  return evidence;
}

Bytes evidence_key(const Evidence& evidence) {
  Writer key;
  key.u32(evidence.accused().value)
      .u32(Reader(evidence.first.statement.cluster.view()).u32())
      .u8(static_cast<std::uint8_t>(evidence.kind))
      .u64(evidence.view().value)
      .u64(evidence.sequence().value);
  return key.take();
}

EvidenceSummary summary_of(const Evidence& evidence) {
  return {name_of(evidence.kind), evidence.first, evidence.second, encode(evidence)};
}

std::expected<Conviction, std::string> verify(const Evidence& evidence, const SignatureChecker& checker,
                                              const Config& config) {
  if (evidence.first.statement.cluster != config.cluster) return std::unexpected("it is about another cluster");
  if (const Signatory& signer = evidence.signer(); !config.knows(signer) && !mutant(Mutant::anybody_convicts)) {
    if (signer.role == SignerRole::replica)
      return std::unexpected(fmt::format("this roster has no replica {}", signer.id));
    return std::unexpected(fmt::format("client {0} signed it, which says nothing about replica {0}", signer.id));
  }
  if (!checker.verifies(evidence.first)) return std::unexpected("the first signature is not valid under this roster");
  if (evidence.second) {
    if (!checker.verifies(*evidence.second)) {
      return std::unexpected("the second signature is not valid under this roster");
    }
    const std::optional<Evidence> found = contradiction(evidence.first, *evidence.second, evidence.body);
    if (!found || encode(*found) != encode(evidence)) {
      return std::unexpected("the two statements do not contradict each other");
    }
  } else if (!body_convicts(evidence, checker, config)) {
    return std::unexpected("the statement's body does not convict its signer");
  }
  return Conviction{evidence.accused(), std::string(name_of(evidence.kind)), why_of(evidence)};
}

}  // namespace breakwater::pbft
