// Well-formed frames that a reader must refuse, each with its reason: wrong kinds, wrong protocol, lists and bodies
// beyond their bounds.
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "net/codec/frame.hpp"
#include "pbft/codec/codec.hpp"
#include "pbft/limits.hpp"
#include "schema/client_generated.h"
#include "schema/pbft_generated.h"
#include "tests/formats/codec/samples.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::refusal_test {

namespace {

using samples::replica_samples;
using samples::signed_by_replica;

template <class Content>
std::string_view outcome(const std::expected<Content, RejectReason>& decoded) {
  return decoded ? std::string_view("decoded") : name_of(decoded.error());
}
std::string_view outcome(const pbft::PbftMessage& message) { return outcome(decode_pbft_frame(encode_frame(message))); }

pbft::PbftMessagePtr sample(std::string_view name) {
  for (const auto& item : replica_samples()) {
    if (item.name == name) return item.message;
  }
  BOOST_FAIL("no such sample");
  return nullptr;
}

template <class T>
T copy_of(std::string_view name) {
  return dynamic_cast<const T&>(*sample(name));
}

// A copy of the sample in which only the header is changed.
template <class T>
std::string_view outcome_with_header(std::string_view name, const SignedStatement& header) {
  T message = copy_of<T>(name);
  message.header = header;
  return outcome(message);
}

std::string_view outcome_with_header(std::string_view name, const SignedStatement& header) {
  if (name == "pre_prepare") return outcome_with_header<pbft::PrePrepare>(name, header);
  if (name == "prepare") return outcome_with_header<pbft::Prepare>(name, header);
  if (name == "commit") return outcome_with_header<pbft::Commit>(name, header);
  if (name == "checkpoint") return outcome_with_header<pbft::Checkpoint>(name, header);
  if (name == "view_change") return outcome_with_header<pbft::ViewChange>(name, header);
  return outcome_with_header<pbft::NewView>(name, header);
}

const char* const kStatementMessages[] = {"pre_prepare", "prepare", "commit", "checkpoint", "view_change", "new_view"};

Bytes replica_frame(flatbuffers::FlatBufferBuilder& builder, std::uint16_t protocol, wire::pbft::Message kind,
                    flatbuffers::Offset<void> message) {
  wire::pbft::FinishEnvelopeBuffer(builder, wire::pbft::CreateEnvelope(builder, protocol, kind, message));
  return wire::take_frame(builder);
}

Bytes client_frame(flatbuffers::FlatBufferBuilder& builder, std::uint16_t protocol, wire::client::Message kind,
                   flatbuffers::Offset<void> message) {
  wire::client::FinishEnvelopeBuffer(builder, wire::client::CreateEnvelope(builder, protocol, kind, message));
  return wire::take_frame(builder);
}

Bytes commit_frame(std::uint16_t protocol, wire::pbft::Message kind) {
  flatbuffers::FlatBufferBuilder builder;
  const auto header = wire::to_wire(copy_of<pbft::Commit>("commit").header);
  return replica_frame(builder, protocol, kind, wire::pbft::CreateCommit(builder, &header).Union());
}

BatchPtr batch_of_bytes(std::size_t bytes) {
  Batch batch;
  batch.encoded.assign(bytes, 1);
  return std::make_shared<Batch>(std::move(batch));
}

}  // namespace

BOOST_AUTO_TEST_SUITE(refusals)

BOOST_DATA_TEST_CASE(a_statement_of_another_kind_is_refused, boost::unit_test::data::make(kStatementMessages), name) {
  const SignedStatement original = dynamic_cast<const pbft::StatementMessage&>(*sample(name)).header;
  for (int kind = 1; kind <= 8; ++kind) {
    SignedStatement header = original;
    header.statement.kind = static_cast<StatementKind>(kind);
    const bool same = header.statement.kind == original.statement.kind;
    BOOST_TEST(outcome_with_header(name, header) == (same ? "decoded" : "wrong_kind"));
  }
}

BOOST_DATA_TEST_CASE(a_kind_or_role_that_does_not_exist_is_refused, boost::unit_test::data::make(kStatementMessages),
                     name) {
  const SignedStatement original = dynamic_cast<const pbft::StatementMessage&>(*sample(name)).header;
  for (const int value : {0, 9, 255}) {
    SignedStatement header = original;
    header.statement.kind = static_cast<StatementKind>(value);
    BOOST_TEST(outcome_with_header(name, header) == "malformed");
    header = original;
    header.statement.signer.role = static_cast<SignerRole>(value);
    BOOST_TEST(outcome_with_header(name, header) == "malformed");
  }
}

BOOST_DATA_TEST_CASE(a_client_signs_no_message_of_replicas, boost::unit_test::data::make(kStatementMessages), name) {
  SignedStatement header = dynamic_cast<const pbft::StatementMessage&>(*sample(name)).header;
  header.statement.signer.role = SignerRole::client;
  BOOST_TEST(outcome_with_header(name, header) == "sender_mismatch");
}

BOOST_AUTO_TEST_CASE(a_prepare_answers_a_replica) {
  auto prepare = copy_of<pbft::Prepare>("prepare");
  prepare.primary.role = SignerRole::client;
  BOOST_TEST(outcome(prepare) == "malformed");
}

BOOST_AUTO_TEST_CASE(a_decided_slot_needs_a_certificate_of_commits) {
  auto slot = copy_of<pbft::DecidedSlot>("decided_slot");
  slot.commits.statement.kind = StatementKind::prepare;
  BOOST_TEST(outcome(slot) == "wrong_kind");
}

BOOST_AUTO_TEST_CASE(another_protocol_or_message_is_unexpected) {
  using Kind = wire::pbft::Message;
  BOOST_TEST(outcome(decode_pbft_frame(commit_frame(wire::kWireVersion, Kind::Commit))) == "decoded");
  BOOST_TEST(outcome(decode_pbft_frame(commit_frame(wire::kWireVersion + 1, Kind::Commit))) == "other_wire_version");
  BOOST_TEST(outcome(decode_pbft_frame(commit_frame(0, Kind::Commit))) == "other_wire_version");
  BOOST_TEST(outcome(decode_pbft_frame(commit_frame(wire::kWireVersion, static_cast<Kind>(77)))) ==
             "unexpected_message");
  BOOST_TEST(outcome(decode_pbft_frame(commit_frame(wire::kWireVersion, Kind::NONE))) == "unexpected_message");
}

BOOST_AUTO_TEST_CASE(frames_of_the_other_schema_or_direction_are_refused) {
  const Bytes commit = encode_frame(*sample("commit"));
  const Bytes request = encode_frame(*samples::request(1, {to_bytes("x")}));
  const Bytes reply = encode_frame(samples::signed_reply());
  BOOST_TEST(outcome(decode_client_frame(commit)) == "malformed");
  BOOST_TEST(outcome(decode_answer_frame(commit)) == "malformed");
  BOOST_TEST(outcome(decode_pbft_frame(request)) == "malformed");
  BOOST_TEST(outcome(decode_client_frame(reply)) == "unexpected_message");
  BOOST_TEST(outcome(decode_answer_frame(request)) == "unexpected_message");
}

BOOST_AUTO_TEST_CASE(lists_of_a_status_are_bounded) {
  const auto with = [](std::size_t slots, std::size_t view_changes, std::size_t wanted) {
    pbft::Status status(ReplicaId(1));
    status.slots.assign(slots, {SequenceNumber(1), pbft::Status::kPrepared});
    status.view_changes.assign(view_changes, ReplicaId(0));
    status.wanted_batches.assign(wanted, Digest{});
    return outcome(status);
  };
  BOOST_TEST(with(pbft::kMaxLogWindow, kMaxSigners, pbft::kMaxLogWindow) == "decoded");
  BOOST_TEST(with(pbft::kMaxLogWindow + 1, 0, 0) == "oversized");
  BOOST_TEST(with(0, kMaxSigners + 1, 0) == "oversized");
  BOOST_TEST(with(0, 0, pbft::kMaxLogWindow + 1) == "oversized");
}

BOOST_AUTO_TEST_CASE(a_status_with_unknown_bits_is_refused) {
  pbft::Status status(ReplicaId(1));
  status.slots = {{SequenceNumber(1), 8}};
  BOOST_TEST(outcome(status) == "malformed");
}

BOOST_AUTO_TEST_CASE(bodies_are_bounded) {
  const SignedStatement header = copy_of<pbft::PrePrepare>("pre_prepare").header;
  BOOST_TEST(outcome(pbft::PrePrepare(header, batch_of_bytes(kMaxBatchBytes + 1))) == "oversized");
  BOOST_TEST(outcome(pbft::PrePrepare(header, batch_of_bytes(kMaxBatchBytes))) == "malformed");
  BOOST_TEST(outcome(pbft::PrePrepare(header, batch_of_bytes(0))) == "malformed");
  BOOST_TEST(outcome(pbft::BatchBody(ReplicaId(1), batch_of_bytes(kMaxBatchBytes + 1))) == "oversized");

  auto view_change = copy_of<pbft::ViewChange>("view_change");
  view_change.encoded_body.assign(4 * 1024 * 1024 + 1, 0);
  BOOST_TEST(outcome(view_change) == "oversized");

  auto proof = copy_of<pbft::Proof>("proof");
  proof.body.assign(pbft::kMaxProofBodyBytes, 0);
  BOOST_TEST(outcome(proof) == "decoded");
  proof.body.push_back(0);
  BOOST_TEST(outcome(proof) == "oversized");
}

BOOST_AUTO_TEST_CASE(left_over_bytes_in_a_body_are_refused) {
  auto view_change = copy_of<pbft::ViewChange>("view_change");
  view_change.encoded_body.push_back(0);
  BOOST_TEST(outcome(view_change) == "malformed");
  auto new_view = copy_of<pbft::NewView>("new_view");
  new_view.encoded_body.push_back(0);
  BOOST_TEST(outcome(new_view) == "malformed");
}

BOOST_AUTO_TEST_CASE(frames_are_bounded_before_they_are_read) {
  BOOST_TEST(outcome(decode_pbft_frame(Bytes(wire::kMaxReplicaFrameBytes + 1))) == "oversized");
  BOOST_TEST(outcome(decode_client_frame(Bytes(wire::kMaxClientFrameBytes + 1))) == "oversized");
  BOOST_TEST(outcome(decode_answer_frame(Bytes(wire::kMaxReplicaFrameBytes + 1))) == "oversized");
  BOOST_TEST(outcome(decode_pbft_frame({})) == "malformed");
}

BOOST_AUTO_TEST_CASE(requests_are_bounded_and_canonical) {
  const auto with_body = [](Bytes body) {
    return outcome(decode_client_frame(encode_frame(make_request(ClientId(7), RequestNumber(1), std::move(body), {}))));
  };
  BOOST_TEST(with_body(encode_commands({to_bytes("one")})) == "decoded");
  BOOST_TEST(with_body(encode_commands({to_bytes("one")}, 7)) == "decoded");
  BOOST_TEST(with_body(Writer().u32(0x8000'0001).u64(0).blob(as_bytes("one")).take()) == "malformed");  // two spellings
  BOOST_TEST(with_body(encode_commands({})) == "malformed");
  BOOST_TEST(with_body(encode_commands({Bytes(kMaxCommandBytes + 1)})) == "malformed");
  BOOST_TEST(with_body(encode_commands(std::vector<Bytes>(kMaxCommandsPerRequest + 1))) == "malformed");
  BOOST_TEST(with_body(Bytes(kMaxRequestBodyBytes + 1)) == "oversized");
  BOOST_TEST(with_body({}) == "malformed");
}

BOOST_AUTO_TEST_CASE(lists_of_a_reply_are_bounded) {
  Reply reply = samples::signed_reply();
  reply.results = std::vector(kMaxCommandsPerRequest, Bytes{1});
  BOOST_TEST(outcome(decode_answer_frame(encode_frame(reply))) == "decoded");
  reply.results = std::vector(kMaxCommandsPerRequest + 1, Bytes{1});
  BOOST_TEST(outcome(decode_answer_frame(encode_frame(reply))) == "malformed");
  reply = samples::signed_reply();
  reply.path.assign(33, Digest{});
  BOOST_TEST(outcome(decode_answer_frame(encode_frame(reply))) == "oversized");
  reply = samples::signed_reply();
  reply.status = static_cast<ReplyStatus>(6);
  BOOST_TEST(outcome(decode_answer_frame(encode_frame(reply))) == "malformed");
}

// Only a reply that redirects a request may name a leader.
BOOST_AUTO_TEST_CASE(a_leader_goes_with_a_redirection_only) {
  const auto with_status = [](ReplyStatus status) {
    flatbuffers::FlatBufferBuilder builder;
    const auto request = wire::to_wire(Digest{});
    const auto results = wire::put_bytes(builder, Results().encoded());
    const auto reply =
        wire::client::CreateReply(builder, 1, 7, 1, &request, static_cast<std::uint8_t>(status), 0, 1, results, 0, 2);
    return outcome(
        decode_answer_frame(client_frame(builder, wire::kWireVersion, wire::client::Message::Reply, reply.Union())));
  };
  BOOST_TEST(with_status(ReplyStatus::redirected) == "decoded");
  BOOST_TEST(with_status(ReplyStatus::executed) == "malformed");
}

BOOST_AUTO_TEST_CASE(the_results_of_a_reply_must_fill_their_bytes) {
  const auto with_results = [](const Writer& encoded) {
    flatbuffers::FlatBufferBuilder builder;
    const auto results = wire::put_bytes(builder, encoded.bytes());
    const auto request = wire::to_wire(Digest{});
    const auto reply = wire::client::CreateReply(builder, 1, 7, 1, &request, 0, 0, 1, results);
    return outcome(
        decode_answer_frame(client_frame(builder, wire::kWireVersion, wire::client::Message::Reply, reply.Union())));
  };
  BOOST_TEST(with_results(Writer().u32(2).text("one").text("")) == "decoded");
  BOOST_TEST(with_results(Writer().u32(0)) == "decoded");
  BOOST_TEST(with_results(Writer()) == "malformed");
  BOOST_TEST(with_results(Writer().u32(2).text("only one")) == "malformed");
  BOOST_TEST(with_results(Writer().u32(1).text("one").u8(0)) == "malformed");
  BOOST_TEST(with_results(Writer().u32(1).u32(UINT32_MAX)) == "malformed");
}

BOOST_AUTO_TEST_CASE(codes_texts_and_lists_of_a_report_are_bounded) {
  const auto decodes = [](std::size_t role, std::size_t cause, std::size_t suspects, std::size_t engine_bytes) {
    const Bytes empty = encode_status({});
    Writer out;
    out.varint(0).varint(role).varint(cause).varint(suspects).raw(Bytes(suspects)).blob(Bytes(engine_bytes));
    return decode_status(out.raw(ByteView(empty).subspan(8)).bytes()).has_value();
  };
  BOOST_TEST(decodes(kReplicaRoleNames.size() - 1, kWaitCauseNames.size() - 1, kMaxSigners, 4096));
  BOOST_TEST(!decodes(kReplicaRoleNames.size(), 0, 0, 0));
  BOOST_TEST(!decodes(0, kWaitCauseNames.size(), 0, 0));
  BOOST_TEST(!decodes(0, 0, kMaxSigners + 1, 0));
  BOOST_TEST(!decodes(0, 0, 0, 4097));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::refusal_test
