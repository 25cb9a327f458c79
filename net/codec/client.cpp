// Frames between a client and a replica. Either side may lie to the other.
#include "net/codec/client.hpp"

#include <algorithm>

#include "crypto/certificate.hpp"
#include "net/codec/frame.hpp"
#include "schema/client_generated.h"

namespace breakwater {

namespace {

using flatbuffers::FlatBufferBuilder;
using Kind = wire::client::Message;

constexpr std::size_t kMaxPathDigests = 32;  // a path under 2^32 leaves
constexpr std::size_t kMaxLongTextBytes = 4096;
constexpr std::uint32_t kMaxTables = 8;

template <class T>
Bytes seal(FlatBufferBuilder& builder, Kind kind, flatbuffers::Offset<T> message) {
  const auto envelope = wire::client::CreateEnvelope(builder, wire::kWireVersion, kind, message.Union());
  wire::client::FinishEnvelopeBuffer(builder, envelope);
  return wire::take_frame(builder);
}

flatbuffers::Offset<wire::client::ReplyProof> put_proof(FlatBufferBuilder& builder, const Reply& reply) {
  std::vector<wire::Digest32> path;
  path.reserve(reply.path.size());
  for (const Digest& digest : reply.path) path.push_back(wire::to_wire(digest));
  const auto path_at = builder.CreateVectorOfStructs(path);
  const auto root = wire::to_wire(reply.root);
  const auto signature = wire::to_wire(reply.signature);
  return wire::client::CreateReplyProof(builder, &root, &signature, reply.path_index, reply.path_leaves, path_at);
}

bool read_proof(const wire::client::ReplyProof& in, Reply& reply) {
  const std::size_t path = wire::size_of(in.path());
  if (path > kMaxPathDigests) return false;
  reply.signed_reply = true;
  reply.root = wire::from_wire(*in.root());
  reply.signature = wire::from_wire(*in.signature());
  reply.path_index = in.index();
  reply.path_leaves = in.leaves();
  for (std::size_t i = 0; i < path; ++i) reply.path.push_back(wire::from_wire(wire::element(*in.path(), i)));
  return true;
}

std::expected<ReplicaAnswer, RejectReason> read(const wire::client::Reply& in) {
  const bool is_redirection = in.status() == static_cast<std::uint8_t>(ReplyStatus::redirected);
  if (in.status() > static_cast<std::uint8_t>(ReplyStatus::key_refused))
    return std::unexpected(RejectReason::malformed);
  if (in.leader().has_value() && !is_redirection) return std::unexpected(RejectReason::malformed);
  Reply reply{};
  reply.replica = ReplicaId(in.replica());
  reply.client = ClientId(in.client());
  reply.number = RequestNumber(in.number());
  reply.request = wire::from_wire(*in.request());
  reply.status = static_cast<ReplyStatus>(in.status());
  reply.view = ViewNumber(in.view());
  reply.sequence = SequenceNumber(in.sequence());
  if (in.leader().has_value()) reply.leader = ReplicaId(*in.leader());
  std::optional<Results> results = Results::decode(wire::view_of(in.results()));
  if (!results) return std::unexpected(RejectReason::malformed);
  reply.results = std::move(*results);
  if (in.proof() != nullptr && !read_proof(*in.proof(), reply)) return std::unexpected(RejectReason::oversized);
  return reply;
}

std::expected<ReplicaAnswer, RejectReason> read(const wire::client::StatusReport& in) {
  if (auto report = decode_status(wire::view_of(in.body()))) return std::move(*report);
  return std::unexpected(RejectReason::malformed);
}

StatusQuery read(const wire::client::StatusQuery& in) {
  StatusQuery query{in.with_state_digest()};
  if (in.session().has_value()) query.session = SessionId(*in.session());
  if (in.events_after().has_value()) query.events = {*in.events_after(), in.with_suites()};
  return query;
}

std::optional<LinkFault> read(const wire::client::Link& in) {
  if (std::max(in.delay_ms(), in.jitter_ms()) > LinkFault::kMaxDelayMs || in.loss_ppm() > LinkFault::kAllLost ||
      in.peer() >= Quorums::kIdLimit)
    return std::nullopt;
  return LinkFault{in.delay_ms(), in.jitter_ms(), in.loss_ppm(), in.kbit_per_s()};
}

std::expected<ClientFrame, RejectReason> read(const wire::client::SetLinkFaults& in) {
  if (wire::size_of(in.links()) > kMaxSigners) return std::unexpected(RejectReason::oversized);
  SetLinkFaults faults;
  for (std::size_t i = 0; i < wire::size_of(in.links()); ++i) {
    const wire::client::Link link = wire::element(*in.links(), i);
    const std::optional<LinkFault> fault = read(link);
    if (!fault) return std::unexpected(RejectReason::malformed);
    faults.links[ReplicaId(link.peer())] = *fault;
  }
  if (in.clients() == nullptr) return faults;
  faults.clients = read(*in.clients());
  if (!faults.clients) return std::unexpected(RejectReason::malformed);
  return faults;
}

std::expected<ClientFrame, RejectReason> read(const wire::client::SetFaults& in) {
  if (wire::size_of(in.twins()) > kMaxSigners || flatbuffers::GetStringView(in.strategy()).size() > kMaxLongTextBytes)
    return std::unexpected(RejectReason::oversized);
  SetFaults faults;
  if (in.strategy() != nullptr) faults.strategy = in.strategy()->str();
  if (in.scenario() != nullptr) faults.scenario = in.scenario()->str();
  for (std::size_t i = 0; i < wire::size_of(in.twins()); ++i) {
    const wire::client::Twin twin = wire::element(*in.twins(), i);
    if (twin.peer() >= kFirstTwin.value || twin.port() == 0) return std::unexpected(RejectReason::malformed);
    faults.twins[ReplicaId(twin.peer())] = twin.port();
  }
  return faults;
}

std::expected<const wire::client::Envelope*, RejectReason> open(const wire::AlignedFrame& frame) {
  return wire::open_envelope<wire::client::Envelope>(frame, wire::client::EnvelopeIdentifier(), kMaxTables);
}

}  // namespace

Bytes encode_frame(const Request& request) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes + request.body.size());
  return seal(builder, Kind::Request, wire::to_wire(builder, request));
}

Bytes encode_frame(const StatusQuery& query) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes);
  flatbuffers::Optional<std::uint64_t> after;
  if (query.events) after = query.events->after;
  flatbuffers::Optional<std::uint16_t> session;
  if (query.session) session = query.session->value;
  return seal(builder, Kind::StatusQuery,
              wire::client::CreateStatusQuery(builder, query.with_state_digest, after,
                                              query.events && query.events->with_suites, session));
}

Bytes encode_frame(const SetLinkFaults& faults) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes);
  std::vector<wire::client::Link> links;
  links.reserve(faults.links.size());
  for (const auto& [peer, f] : faults.links)
    links.emplace_back(peer.value, f.delay_ms, f.jitter_ms, f.loss_ppm, f.kbit_per_s);
  const LinkFault fault = faults.clients.value_or(LinkFault{});
  const wire::client::Link clients(0, fault.delay_ms, fault.jitter_ms, fault.loss_ppm, fault.kbit_per_s);
  const auto links_at = builder.CreateVectorOfStructs(links);
  return seal(builder, Kind::SetLinkFaults,
              wire::client::CreateSetLinkFaults(builder, links_at, faults.clients ? &clients : nullptr));
}

Bytes encode_frame(const SetFaults& faults) {
  FlatBufferBuilder builder(wire::kTableOverheadBytes);
  flatbuffers::Offset<flatbuffers::String> strategy, scenario;
  if (faults.strategy) strategy = builder.CreateString(*faults.strategy);
  if (faults.scenario) scenario = builder.CreateString(*faults.scenario);
  std::vector<wire::client::Twin> twins;
  twins.reserve(faults.twins.size());
  for (const auto& [peer, port] : faults.twins) twins.emplace_back(static_cast<std::uint16_t>(peer.value), port);
  const auto twins_at = builder.CreateVectorOfStructs(twins);
  return seal(builder, Kind::SetFaults, wire::client::CreateSetFaults(builder, strategy, scenario, twins_at));
}

Bytes encode_frame(const Reply& reply) {
  const ByteView results = reply.results.encoded();
  FlatBufferBuilder builder(wire::kTableOverheadBytes + reply.path.size() * Digest::kSize + results.size());
  const auto results_at = wire::put_bytes(builder, results);
  flatbuffers::Offset<wire::client::ReplyProof> proof;
  if (reply.signed_reply) proof = put_proof(builder, reply);
  const auto request = wire::to_wire(reply.request);
  flatbuffers::Optional<std::uint32_t> leader;
  if (reply.leader && reply.status == ReplyStatus::redirected) leader = reply.leader->value;
  return seal(builder, Kind::Reply,
              wire::client::CreateReply(builder, reply.replica.value, reply.client.value, reply.number.value, &request,
                                        static_cast<std::uint8_t>(reply.status), reply.view.value, reply.sequence.value,
                                        results_at, proof, leader));
}

Bytes encode_frame(const StatusReport& report) {
  FlatBufferBuilder builder(4096);
  const auto body = wire::put_bytes(builder, encode_status(report));
  return seal(builder, Kind::StatusReport, wire::client::CreateStatusReport(builder, body));
}

std::expected<ClientFrame, RejectReason> decode_client_frame(
    ByteView frame, const std::function<std::optional<RejectReason>(const RequestHead&)>& refuses) {
  if (frame.size() > wire::kMaxClientFrameBytes) return std::unexpected(RejectReason::oversized);
  const wire::AlignedFrame aligned(frame);
  const auto in = open(aligned);
  if (!in) return std::unexpected(in.error());
  if (const auto* request = (*in)->message_as_Request()) {
    auto decoded = wire::from_wire(*request, refuses);
    if (!decoded) return std::unexpected(decoded.error());
    return std::move(*decoded);
  }
  if (const auto* query = (*in)->message_as_StatusQuery()) return read(*query);
  if (const auto* faults = (*in)->message_as_SetLinkFaults()) return read(*faults);
  if (const auto* faults = (*in)->message_as_SetFaults()) return read(*faults);
  return std::unexpected(RejectReason::unexpected_message);
}

std::expected<ReplicaAnswer, RejectReason> decode_answer_frame(ByteView frame) {
  if (frame.size() > wire::kMaxReplicaFrameBytes) return std::unexpected(RejectReason::oversized);
  const wire::AlignedFrame aligned(frame);
  const auto in = open(aligned);
  if (!in) return std::unexpected(in.error());
  if (const auto* reply = (*in)->message_as_Reply()) return read(*reply);
  if (const auto* report = (*in)->message_as_StatusReport()) return read(*report);
  return std::unexpected(RejectReason::unexpected_message);
}

}  // namespace breakwater
