// The messages of PBFT. A table in docs/design/pbft.md says who sends each to whom, and what must be on disk before.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "crypto/batch.hpp"
#include "crypto/certificate.hpp"
#include "crypto/signed_message.hpp"

namespace breakwater::pbft {

using breakwater::MessageKind;
inline constexpr auto kMessageKinds = static_cast<std::size_t>(MessageKind::stable_checkpoint);  // the last one

class PbftMessage : public SignedMessage {};

// A message whose outer part is one statement signed by its sender.
class StatementMessage : public PbftMessage {
 public:
  explicit StatementMessage(SignedStatement s) : header(s) {}
  SignedStatement header;

  ReplicaId sender() const override { return ReplicaId(header.statement.signer.id); }
  ViewNumber view() const { return header.statement.view; }
  SequenceNumber sequence() const { return header.statement.sequence; }
  const Digest& digest() const { return header.statement.digest; }
  void list_carried(std::vector<CarriedSignature>& out, const Digest& cluster) const override;
  bool digests_match() const override { return true; }
};

// The primary's proposal. `batch` is null for a null request, and in a new-view, whose batches are fetched by digest.
class PrePrepare final : public StatementMessage {
 public:
  PrePrepare(SignedStatement s, BatchPtr b) : StatementMessage(s), batch(std::move(b)) {}
  BatchPtr batch;
  // For each request, whether its client's signature is left unchecked for now; empty if none is. It is never sent.
  std::vector<bool> deferred_signatures;
  MessageKind kind() const override { return MessageKind::pre_prepare; }
  BatchPtr proposed_batch() const override { return batch; }
  std::optional<SlotPhase> phase() const override { return SlotPhase{SlotPhase::Kind::proposal, sequence()}; }
  void list_carried(std::vector<CarriedSignature>& out, const Digest& cluster) const override;
  bool digests_match() const override { return batch == nullptr || batch->digest == digest(); }
};

// A backup's vote. It carries the primary's signature on the pre-prepare that it answers, so that two backups
// with different proposals can prove the primary's equivocation to each other.
class Prepare final : public StatementMessage {
 public:
  Prepare(SignedStatement s, Signatory p, Signature ps) : StatementMessage(s), primary(p), primary_signature(ps) {}
  Signatory primary;
  Signature primary_signature;
  SignedStatement answered() const;  // the pre-prepare's statement with the primary's signature
  MessageKind kind() const override { return MessageKind::prepare; }
  void list_carried(std::vector<CarriedSignature>& out, const Digest& cluster) const override;
};

class Commit final : public StatementMessage {
 public:
  using StatementMessage::StatementMessage;
  MessageKind kind() const override { return MessageKind::commit; }
  std::optional<SlotPhase> phase() const override { return SlotPhase{SlotPhase::Kind::last_vote, sequence()}; }
};

// A checkpoint vote. Its digest is the Merkle root of the state and the sessions after `sequence`. Its view is 0.
class Checkpoint final : public StatementMessage {
 public:
  using StatementMessage::StatementMessage;
  MessageKind kind() const override { return MessageKind::checkpoint; }
};

// The proof of prepared(m, v, n): a pre-prepare, and quorum-1 matching prepares of distinct backups.
struct PreparedCertificate {
  SignedStatement pre_prepare;
  Certificate prepares;

  ViewNumber view() const { return pre_prepare.statement.view; }
  SequenceNumber sequence() const { return pre_prepare.statement.sequence; }
  const Digest& digest() const { return pre_prepare.statement.digest; }
  auto operator<=>(const PreparedCertificate&) const = default;
};
void encode(Writer& out, const PreparedCertificate& certificate);
PreparedCertificate decode_prepared_certificate(Reader& in);

// Header: view = the view asked for, sequence = low watermark h, digest = digest of `encoded_body`.
// Body: the stable checkpoint's certificate (absent when h = 0), then the prepared certificates above h, by sequence.
class ViewChange final : public StatementMessage {
 public:
  struct Body {
    std::optional<Certificate> stable_checkpoint;
    std::vector<PreparedCertificate> prepared;
  };
  ViewChange(SignedStatement s, Body b, Bytes encoded)
      : StatementMessage(s), body(std::move(b)), encoded_body(std::move(encoded)) {}
  Body body;
  Bytes encoded_body;
  MessageKind kind() const override { return MessageKind::view_change; }
  void list_carried(std::vector<CarriedSignature>& out, const Digest& cluster) const override;
  bool digests_match() const override;
};
using ViewChangePtr = std::shared_ptr<const ViewChange>;

// A view-change without its body. It says only that its sender asks for the view. The body can cost thousands of
// signature checks, so a replica checks it only when it is changing to that view itself.
class ViewChangeHeader final : public StatementMessage {
 public:
  using StatementMessage::StatementMessage;
  MessageKind kind() const override { return MessageKind::view_change_header; }
};
Bytes encode_body(const ViewChange::Body& body);
std::optional<ViewChange::Body> decode_view_change_body(ByteView bytes);
Digest view_change_body_digest(ByteView encoded_body);

// Header: view = the new view, sequence = min-s, digest = digest of `encoded_body`.
// Body: V, a quorum of view-changes by signer; O, one signed pre-prepare header per sequence in (min-s, max-s].
class NewView final : public StatementMessage {
 public:
  struct Body {
    std::vector<ViewChangePtr> view_changes;
    std::vector<SignedStatement> pre_prepares;
  };
  NewView(SignedStatement s, Body b, Bytes encoded)
      : StatementMessage(s), body(std::move(b)), encoded_body(std::move(encoded)) {}
  Body body;
  Bytes encoded_body;
  MessageKind kind() const override { return MessageKind::new_view; }
  void list_carried(std::vector<CarriedSignature>& out, const Digest& cluster) const override;
  bool digests_match() const override;
};
using NewViewPtr = std::shared_ptr<const NewView>;
Bytes encode_body(const NewView::Body& body);
std::optional<NewView::Body> decode_new_view_body(ByteView bytes);
Digest new_view_body_digest(ByteView encoded_body);
// A stored new-view (Table::transcripts): its statement, then the body as a blob. Decoding returns null if the bytes
// are malformed, or if the body is not the one that the statement names.
Bytes encode_transcript(const NewView& new_view);
std::shared_ptr<const NewView> decode_transcript(ByteView bytes);

// A message without a signature of its sender. Only the channel authenticates it, so it is never evidence.
class ChannelMessage : public PbftMessage {
 public:
  explicit ChannelMessage(ReplicaId f) : from(f) {}
  ReplicaId from;
  ReplicaId sender() const override { return from; }
  void list_carried(std::vector<CarriedSignature>&, const Digest&) const override {}
  bool digests_match() const override { return true; }
};

// What the sender has and lacks. The receiver sends what is missing (state-driven retransmission).
class Status final : public ChannelMessage {
 public:
  static constexpr std::uint8_t kHasPrePrepare = 1, kPrepared = 2, kDecided = 4;
  struct Slot {
    SequenceNumber sequence;
    std::uint8_t has;
    auto operator<=>(const Slot&) const = default;
  };
  using ChannelMessage::ChannelMessage;
  ViewNumber view;
  bool view_changing = false;
  bool fetching = false;          // the sender is fetching a checkpoint's state
  bool suspects_primary = false;  // the sender wants the primary of `view` replaced
  bool declines_lead = false;     // the sender would lead badly, so the others should skip its turn
  AgreedTime clock;               // the sender's wall clock; 0 before its first tick
  SequenceNumber stable_checkpoint;
  SequenceNumber decided;               // every slot up to here is decided and kept
  std::vector<Slot> slots;              // the slots above `decided` that the sender's log holds
  std::vector<ReplicaId> view_changes;  // the replicas whose view-change for `view` the sender holds
  std::vector<Digest> wanted_batches;
  std::uint64_t number = 0;  // grows with each status of the sender
  // The `number` of the last status that the sender got from the receiver. Anything that the receiver sent before that
  // status has arrived or is lost. The default means that no message is still in transit.
  std::uint64_t echo = UINT64_MAX;
  // If not 0, asks the receiver to send up to this many bytes of missing slots and batches, and then a status.
  std::uint32_t window = 0;
  MessageKind kind() const override { return MessageKind::status; }
};

// A client's request, passed on to the primary.
class RelayedRequest final : public ChannelMessage {
 public:
  RelayedRequest(ReplicaId f, RequestPtr r) : ChannelMessage(f), request(std::move(r)) {}
  RequestPtr request;
  MessageKind kind() const override { return MessageKind::relayed_request; }
  RequestPtr relayed_client_request() const override { return request; }
  void list_carried(std::vector<CarriedSignature>& out, const Digest& cluster) const override;
};

// A batch body asked for by digest. Its client signatures are checked only if no prepared certificate vouches for it:
// see CatchUp::as_proposal().
class BatchBody final : public ChannelMessage {
 public:
  BatchBody(ReplicaId f, BatchPtr b) : ChannelMessage(f), batch(std::move(b)) {}
  BatchPtr batch;
  MessageKind kind() const override { return MessageKind::batch_body; }
  void list_carried(std::vector<CarriedSignature>& out, const Digest& cluster) const override;
};

// One decided slot with its commit certificate: valid in any view. `batch` is null for a null request.
class DecidedSlot final : public ChannelMessage {
 public:
  DecidedSlot(ReplicaId f, Certificate c, BatchPtr b) : ChannelMessage(f), commits(std::move(c)), batch(std::move(b)) {}
  Certificate commits;
  BatchPtr batch;
  SequenceNumber sequence() const { return commits.statement.sequence; }
  MessageKind kind() const override { return MessageKind::decided_slot; }
  void list_carried(std::vector<CarriedSignature>& out, const Digest& cluster) const override;
  bool digests_match() const override;
};

// A slot's commit certificate, and its batch, which is null for a null request.
struct Decision {
  Certificate commits;
  BatchPtr batch;
};
// The archive's record of a decided slot: certificate, then the batch as a blob (empty for a null request).
Bytes encode_archived(const Certificate& commits, const BatchPtr& batch);
std::optional<Decision> decode_archived(ByteView bytes);

// The certificate of the sender's stable checkpoint. It is sent whole, not vote by vote, because the receiver keeps
// only one vote of each signer, and a Byzantine signer could displace its own vote with another.
class StableCheckpoint final : public ChannelMessage {
 public:
  StableCheckpoint(ReplicaId f, Certificate c) : ChannelMessage(f), votes(std::move(c)) {}
  Certificate votes;
  MessageKind kind() const override { return MessageKind::stable_checkpoint; }
  void list_carried(std::vector<CarriedSignature>& out, const Digest& cluster) const override;
};

// Two signed statements that no correct replica signs together, passed on to replicas that have not seen them. `body`
// is the body of the second statement, if the contradiction needs it (a view-change).
class Proof final : public ChannelMessage {
 public:
  Proof(ReplicaId f, SignedStatement a, SignedStatement b, Bytes view_change_body)
      : ChannelMessage(f), first(a), second(b), body(std::move(view_change_body)) {}
  SignedStatement first;
  SignedStatement second;
  Bytes body;
  MessageKind kind() const override { return MessageKind::proof; }
  void list_carried(std::vector<CarriedSignature>& out, const Digest& cluster) const override;
};

using PbftMessagePtr = std::shared_ptr<const PbftMessage>;

}  // namespace breakwater::pbft
