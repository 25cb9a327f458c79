#include "pbft/messages.hpp"

#include "core/mutant.hpp"
#include "pbft/limits.hpp"

namespace breakwater::pbft {

namespace {

void list_requests(std::vector<CarriedSignature>& out, const BatchPtr& batch, const Digest& cluster,
                   SignatureScope carriage, const std::vector<bool>& deferred_signatures = {}) {
  for (std::size_t i = 0; batch != nullptr && i < batch->requests.size(); ++i) {
    const Request& request = *batch->requests[i];
    if (deferred_signatures.empty() || !deferred_signatures[i]) out.push_back(signature_of(request, cluster, carriage));
  }
}

void list_prepared(std::vector<CarriedSignature>& out, const PreparedCertificate& certificate,
                   SignatureScope carriage) {
  out.push_back({carriage, certificate.pre_prepare});
  breakwater::list_carried(out, certificate.prepares, carriage);
}

void list_view_change_body(std::vector<CarriedSignature>& out, const ViewChange::Body& body) {
  if (body.stable_checkpoint) breakwater::list_carried(out, *body.stable_checkpoint, SignatureScope::covered);
  for (const PreparedCertificate& certificate : body.prepared) list_prepared(out, certificate, SignatureScope::covered);
}

}  // namespace

void StatementMessage::list_carried(std::vector<CarriedSignature>& out, const Digest&) const {
  out.push_back({SignatureScope::outer, header});
}

void PrePrepare::list_carried(std::vector<CarriedSignature>& out, const Digest& cluster) const {
  out.push_back({SignatureScope::outer, header});
  list_requests(out, batch, cluster, SignatureScope::covered, deferred_signatures);
}

SignedStatement Prepare::answered() const {
  SignedStatement pre_prepare{header.statement, primary_signature};
  pre_prepare.statement.kind = StatementKind::pre_prepare;
  pre_prepare.statement.signer = primary;
  return pre_prepare;
}

void Prepare::list_carried(std::vector<CarriedSignature>& out, const Digest&) const {
  out.push_back({SignatureScope::outer, header});
  out.push_back({SignatureScope::beside, answered()});
}

void encode(Writer& out, const PreparedCertificate& certificate) {
  encode(out, certificate.pre_prepare);
  encode(out, certificate.prepares);
}

PreparedCertificate decode_prepared_certificate(Reader& in) {
  PreparedCertificate certificate;
  certificate.pre_prepare = decode_signed_statement(in);
  certificate.prepares = decode_certificate(in);
  return certificate;
}

void ViewChange::list_carried(std::vector<CarriedSignature>& out, const Digest&) const {
  out.push_back({SignatureScope::outer, header});
  list_view_change_body(out, body);
}

bool ViewChange::digests_match() const { return view_change_body_digest(encoded_body) == digest(); }

Bytes encode_body(const ViewChange::Body& body) {
  Writer out;
  out.u8(body.stable_checkpoint ? 1 : 0);
  if (body.stable_checkpoint) encode(out, *body.stable_checkpoint);
  out.u32(static_cast<std::uint32_t>(body.prepared.size()));
  for (const PreparedCertificate& certificate : body.prepared) encode(out, certificate);
  return out.take();
}

std::optional<ViewChange::Body> decode_view_change_body(ByteView bytes) {
  Reader in(bytes);
  ViewChange::Body body;
  const std::uint8_t has_checkpoint = in.u8();
  if (has_checkpoint > 1) in.fail();
  if (has_checkpoint == 1) body.stable_checkpoint = decode_certificate(in);
  const std::uint32_t count = in.count(kMaxLogWindow, kSignedStatementBytes);
  for (std::uint32_t i = 0; i < count && !in.failed(); ++i) body.prepared.push_back(decode_prepared_certificate(in));
  if (!in.finished()) return std::nullopt;
  return body;
}

Digest view_change_body_digest(ByteView encoded_body) { return hash("view-change", encoded_body); }

void NewView::list_carried(std::vector<CarriedSignature>& out, const Digest&) const {
  out.push_back({SignatureScope::outer, header});
  // Signatures are checked in this order. First come those that a Byzantine primary cannot have: the view-changes of
  // others for this view. The certificates come last, because it may have thousands of genuine old ones.
  for (const ViewChangePtr& view_change : body.view_changes)
    out.push_back({SignatureScope::covered, view_change->header});
  for (const SignedStatement& pre_prepare : body.pre_prepares) out.push_back({SignatureScope::covered, pre_prepare});
  for (const ViewChangePtr& view_change : body.view_changes) list_view_change_body(out, view_change->body);
}

bool NewView::digests_match() const { return new_view_body_digest(encoded_body) == digest(); }

Bytes encode_body(const NewView::Body& body) {
  Writer out;
  out.u32(static_cast<std::uint32_t>(body.view_changes.size()));
  for (const ViewChangePtr& view_change : body.view_changes) {
    encode(out, view_change->header);
    out.blob(view_change->encoded_body);
  }
  out.u32(static_cast<std::uint32_t>(body.pre_prepares.size()));
  for (const SignedStatement& pre_prepare : body.pre_prepares) encode(out, pre_prepare);
  return out.take();
}

std::optional<NewView::Body> decode_new_view_body(ByteView bytes) {
  Reader in(bytes);
  NewView::Body body;
  const std::uint32_t view_changes = in.count(kMaxSigners, kSignedStatementBytes);
  for (std::uint32_t i = 0; i < view_changes && !in.failed(); ++i) {
    const SignedStatement header = decode_signed_statement(in);
    const ByteView encoded = in.blob(kMaxViewChangeBodyBytes);
    std::optional<ViewChange::Body> inner = in.failed() ? std::nullopt : decode_view_change_body(encoded);
    if (!inner) return std::nullopt;
    body.view_changes.push_back(
        std::make_shared<ViewChange>(header, std::move(*inner), Bytes(encoded.begin(), encoded.end())));
  }
  const std::uint32_t pre_prepares = in.count(kMaxLogWindow, kSignedStatementBytes);
  for (std::uint32_t i = 0; i < pre_prepares; ++i) body.pre_prepares.push_back(decode_signed_statement(in));
  if (!in.finished()) return std::nullopt;
  return body;
}

Digest new_view_body_digest(ByteView encoded_body) { return hash("new-view", encoded_body); }

Bytes encode_transcript(const NewView& new_view) {
  Writer out;
  encode(out, new_view.header);
  out.blob(new_view.encoded_body);
  return out.take();
}

std::shared_ptr<const NewView> decode_transcript(ByteView bytes) {
  Reader in(bytes);
  const SignedStatement header = decode_signed_statement(in);
  const ByteView encoded = in.blob(kMaxProofBodyBytes);
  if (!in.finished() || new_view_body_digest(encoded) != header.statement.digest) return nullptr;
  std::optional<NewView::Body> body = decode_new_view_body(encoded);
  if (!body) return nullptr;
  return std::make_shared<NewView>(header, std::move(*body), Bytes(encoded.begin(), encoded.end()));
}

void RelayedRequest::list_carried(std::vector<CarriedSignature>& out, const Digest& cluster) const {
  out.push_back(signature_of(*request, cluster));
}

void BatchBody::list_carried(std::vector<CarriedSignature>& out, const Digest& cluster) const {
  if (mutant(Mutant::repeated_body_judged)) list_requests(out, batch, cluster, SignatureScope::beside);
}

void DecidedSlot::list_carried(std::vector<CarriedSignature>& out, const Digest&) const {
  breakwater::list_carried(out, commits, SignatureScope::beside);
}

bool DecidedSlot::digests_match() const {
  return commits.statement.digest == (batch == nullptr ? kNullDigest : batch->digest);
}

void StableCheckpoint::list_carried(std::vector<CarriedSignature>& out, const Digest&) const {
  breakwater::list_carried(out, votes, SignatureScope::beside);
}

Bytes encode_archived(const Certificate& commits, const BatchPtr& batch) {
  Writer out;
  encode(out, commits);
  out.blob(batch == nullptr ? ByteView{} : ByteView(batch->encoded));
  return out.take();
}

std::optional<Decision> decode_archived(ByteView bytes) {
  Reader in(bytes);
  Decision slot;
  slot.commits = decode_certificate(in);
  const ByteView encoded = in.blob(kMaxBatchBytes);
  if (!in.finished()) return std::nullopt;
  if (!encoded.empty()) {
    slot.batch = decode_batch(encoded);
    if (slot.batch == nullptr) return std::nullopt;
  }
  return slot;
}

void Proof::list_carried(std::vector<CarriedSignature>& out, const Digest&) const {
  out.push_back({SignatureScope::beside, first});
  out.push_back({SignatureScope::beside, second});
}

}  // namespace breakwater::pbft
