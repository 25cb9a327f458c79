// Frames between a client and a replica. Either side may lie to the other.
#include "net/codec/client.hpp"

#include <algorithm>

#include "crypto/certificate.hpp"
#include "net/codec/frame.hpp"
#include "net/codec/schema/client_generated.h"

namespace breakwater {

namespace {

using flatbuffers::FlatBufferBuilder;
using Kind = wire::client::Message;

constexpr std::size_t kMaxPathDigests = 32;  // a path under 2^32 leaves
constexpr std::size_t kMaxShortTextBytes = 64;
constexpr std::size_t kMaxLongTextBytes = 4096;
constexpr std::size_t kMaxCounters = 1024;
constexpr std::size_t kMaxCounterNameBytes = 256;
constexpr std::uint32_t kMaxTables = kMaxCounters + 8;

template <class T>
Bytes seal(FlatBufferBuilder& builder, Kind kind, flatbuffers::Offset<T> message) {
  const auto envelope = wire::client::CreateEnvelope(builder, wire::kProtocol, kind, message.Union());
  wire::client::FinishEnvelopeBuffer(builder, envelope);
  return wire::take_frame(builder);
}

// Truncates our own text to the reader's limit, so that one long line does not get the whole report refused.
flatbuffers::Offset<flatbuffers::String> put_text(FlatBufferBuilder& builder, const std::string& text,
                                                  std::size_t max) {
  return builder.CreateString(text.data(), std::min(text.size(), max));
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

flatbuffers::Offset<flatbuffers::Vector<std::uint32_t>> put_replicas(FlatBufferBuilder& builder, const auto& replicas) {
  std::vector<std::uint32_t> ids;
  ids.reserve(replicas.size());
  for (const ReplicaId id : replicas) ids.push_back(id.value);
  ids.resize(std::min(ids.size(), kMaxSigners));
  return builder.CreateVector(ids);
}

// The caller has checked the size.
std::set<ReplicaId> get_replicas(const flatbuffers::Vector<std::uint32_t>* ids) {
  std::set<ReplicaId> replicas;
  for (std::size_t i = 0; i < wire::size_of(ids); ++i) {
    replicas.emplace(ids->Get(static_cast<flatbuffers::uoffset_t>(i)));
  }
  return replicas;
}

bool texts_fit(const wire::client::StatusReport& in) {
  return flatbuffers::GetStringView(in.events()).size() <= kMaxEventBytes &&
         in.engine()->size() <= kMaxShortTextBytes && in.role()->size() <= kMaxShortTextBytes &&
         in.byzantine()->size() <= kMaxLongTextBytes && in.waiting_for()->size() <= kMaxLongTextBytes &&
         flatbuffers::GetStringView(in.version()).size() <= kMaxShortTextBytes &&
         flatbuffers::GetStringView(in.open_phase()).size() <= kMaxShortTextBytes;
}

std::expected<ReplicaAnswer, RejectReason> read(const wire::client::StatusReport& in, std::size_t frame_bytes) {
  if (!texts_fit(in) || wire::size_of(in.suspects()) > kMaxSigners || wire::size_of(in.cut_off()) > kMaxSigners ||
      wire::size_of(in.unheard()) > kMaxSigners || wire::size_of(in.open_missing()) > kMaxSigners ||
      wire::size_of(in.slowed()) > kMaxSigners || wire::size_of(in.counters()) > kMaxCounters) {
    return std::unexpected(RejectReason::oversized);
  }
  StatusReport report;
  report.replica = ReplicaId(in.replica());
  report.engine = in.engine()->str();
  const std::optional<ReplicaRole> role = replica_role_named(in.role()->string_view());
  if (!role) return std::unexpected(RejectReason::malformed);
  report.role = *role;
  report.view = ViewNumber(in.view());
  report.chosen = SequenceNumber(in.chosen());
  report.executed = SequenceNumber(in.executed());
  report.stable_checkpoint = SequenceNumber(in.stable_checkpoint());
  report.state_digest = wire::from_wire(*in.state_digest());
  report.byzantine = in.byzantine()->str();
  report.waiting_for = in.waiting_for()->str();
  report.uptime_s = in.uptime_s();
  report.rss_bytes = in.rss_bytes();
  report.suspects = get_replicas(in.suspects());
  report.cut_off = get_replicas(in.cut_off());
  report.slowed = get_replicas(in.slowed());
  report.events = flatbuffers::GetString(in.events());
  report.unheard = get_replicas(in.unheard());
  report.configuration = in.configuration();
  report.version = flatbuffers::GetString(in.version());
  if (in.open_slot() != 0) {
    report.open = {SequenceNumber(in.open_slot()), flatbuffers::GetString(in.open_phase()),
                   get_replicas(in.open_missing())};
  }
  report.last_request = RequestNumber(in.last_request());
  std::size_t total = 0;
  for (std::size_t i = 0; i < wire::size_of(in.counters()); ++i) {
    const auto* counter = in.counters()->Get(static_cast<flatbuffers::uoffset_t>(i));
    if (counter->name()->size() > kMaxCounterNameBytes) return std::unexpected(RejectReason::oversized);
    total += counter->name()->size() + sizeof(std::uint64_t);  // offsets may share a target, as in a reply
    if (total > frame_bytes) return std::unexpected(RejectReason::malformed);
    report.counters.emplace_back(counter->name()->str(), counter->value());
  }
  return report;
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
  const auto engine = put_text(builder, report.engine, kMaxShortTextBytes);
  const auto role = put_text(builder, std::string(name_of(report.role)), kMaxShortTextBytes);
  const auto byzantine = put_text(builder, report.byzantine, kMaxLongTextBytes);
  const auto waiting_for = put_text(builder, report.waiting_for, kMaxLongTextBytes);
  const auto suspects_at = put_replicas(builder, report.suspects);
  const auto cut_off_at = put_replicas(builder, report.cut_off);
  const auto unheard_at = put_replicas(builder, report.unheard);
  const auto text_if_any = [&](const std::string& text) {
    return text.empty() ? flatbuffers::Offset<flatbuffers::String>() : put_text(builder, text, kMaxShortTextBytes);
  };
  const OpenSlot open = report.open.value_or(OpenSlot{});
  const auto version = text_if_any(report.version), phase = text_if_any(open.phase);
  flatbuffers::Offset<flatbuffers::Vector<std::uint32_t>> missing_at;
  if (report.open) missing_at = put_replicas(builder, open.missing);
  flatbuffers::Offset<flatbuffers::Vector<std::uint32_t>> slowed_at;
  if (!report.slowed.empty()) slowed_at = put_replicas(builder, report.slowed);
  flatbuffers::Offset<flatbuffers::String> events;
  if (!report.events.empty()) events = put_text(builder, report.events, kMaxEventBytes);
  std::vector<flatbuffers::Offset<wire::client::Counter>> counters;
  for (const auto& [name, value] : report.counters) {
    if (counters.size() == kMaxCounters) break;
    const auto name_at = put_text(builder, name, kMaxCounterNameBytes);
    counters.push_back(wire::client::CreateCounter(builder, name_at, value));
  }
  const auto counters_at = builder.CreateVector(counters);
  const auto state = wire::to_wire(report.state_digest);
  return seal(builder, Kind::StatusReport,
              wire::client::CreateStatusReport(
                  builder, report.replica.value, engine, role, report.view.value, report.chosen.value,
                  report.executed.value, report.stable_checkpoint.value, &state, suspects_at, byzantine, waiting_for,
                  report.uptime_s, report.rss_bytes, counters_at, cut_off_at, report.last_request.value, unheard_at,
                  report.configuration, version, open.slot.value, phase, missing_at, slowed_at, events));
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
  if (const auto* report = (*in)->message_as_StatusReport()) return read(*report, frame.size());
  return std::unexpected(RejectReason::unexpected_message);
}

}  // namespace breakwater
