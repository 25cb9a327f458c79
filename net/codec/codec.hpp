// Converts between messages and FlatBuffers frames (net/codec/schema/). The verifier runs at this gate, before any
// field is read. Pure functions; any thread.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "core/reject_reason.hpp"
#include "core/reply.hpp"
#include "core/request_number.hpp"
#include "core/transfer_messages.hpp"
#include "net/transport/transport.hpp"
#include "pbft/limits.hpp"
#include "pbft/messages.hpp"
#include "raft/messages.hpp"
#include "replica/reconfig/messages.hpp"

namespace breakwater {

// Between replicas (PBFT). Digests are recomputed on decoding; nothing is authenticated yet. Refusals: `malformed`,
// `oversized`, `wrong_kind` (a statement of another kind than its message), `sender_mismatch` (a replica's message
// signed as a client), `unexpected_message` (another protocol number, an unknown message).
Bytes encode_frame(const pbft::PbftMessage& message);
// `limits` are the group's limits. A longer body is refused before it is read.
std::expected<pbft::PbftMessagePtr, RejectReason> decode_pbft_frame(
    ByteView frame, const pbft::BodyLimits& limits = pbft::kMaxBodyLimits);

// Between replicas (Raft). Refusals: `malformed`, `oversized`, `unexpected_message`, as above.
Bytes encode_frame(const raft::RaftMessage& message);
std::expected<raft::RaftMessagePtr, RejectReason> decode_raft_frame(ByteView frame);

// Between replicas (state transfer, for any engine), with the same refusals. All other frames belong to the engine.
Bytes encode_frame(const TransferMessage& message);
bool is_transfer_frame(ByteView frame);
std::expected<std::shared_ptr<const TransferMessage>, RejectReason> decode_transfer_frame(ByteView frame);

// About configurations, on any connection.
Bytes encode_chain_frame(const ChainMessage::Body& body);
bool is_chain_frame(ByteView frame);
std::expected<ChainMessage::Body, RejectReason> decode_chain_frame(ByteView frame);

// Hints, on any connection. Losing them costs only time.
struct StateRoot {
  SequenceNumber slot;
  Digest root;  // of the state and the log after that slot
};
struct Echo {
  std::uint64_t sent = 0;  // microseconds on the steady clock of the side that asks
  bool is_answer = false;
  std::optional<StateRoot> state = {};  // a recent state of the replica that sends it; only monitoring uses it
  std::uint64_t sync_us = 0;            // how long the last sync of that replica took; 0 if there was none
};
using Hint = std::variant<Echo, RequestAuth>;
Bytes encode_frame(const Echo& echo);
Bytes encode_frame(const RequestAuth& request_auth);
// Returns nothing for any other frame. That check is cheap.
std::optional<Hint> decode_hint_frame(ByteView frame);

// Between a client and a replica.
struct EventQuery {
  std::uint64_t after = 0;  // the number of the last event that the client has
  bool with_suites = false;
};
inline constexpr std::size_t kMaxEventsInReport = 512, kMaxEventBytes = 256 * 1024;
struct StatusQuery {
  bool with_state_digest = true;
  std::optional<EventQuery> events = {};
  // Set if the asker sends requests. It then gets that session's replies, and its highest number in the report.
  std::optional<SessionId> session = {};
};
struct LinkFault {
  static constexpr std::uint32_t kAllLost = 1'000'000, kMaxDelayMs = 60'000;
  std::uint32_t delay_ms = 0, jitter_ms = 0, loss_ppm = 0;
  std::uint32_t kbit_per_s = 0;  // the bandwidth; 0: no limit

  bool is_cut() const { return loss_ppm == kAllLost; }
  bool operator==(const LinkFault&) const = default;
};
inline constexpr LinkFault kCut{.loss_ppm = LinkFault::kAllLost};
// Fault injection, by an operator only: from now on, the replica's links to these peers have these faults.
struct SetLinkFaults {
  std::map<ReplicaId, LinkFault> links;
  std::optional<LinkFault> clients = {};  // for requests, hints and replies; other frames always pass
};
// Fault injection, by an operator only: what the replica does from now on. What is absent stays as it is.
struct SetFaults {
  std::optional<std::string> strategy = {};  // as --byzantine takes it; empty: none
  std::optional<std::string> scenario = {};  // a scenario file, of which the rules apply; empty: the rules end
  // For a peer that runs twice: the replica port of its second process. That gets the same frames as the first.
  std::map<ReplicaId, std::uint16_t> twins = {};
  bool operator==(const SetFaults&) const = default;
};
// In SetLinkFaults, the link to the second process of a peer has this id plus the peer's.
inline constexpr ReplicaId kFirstTwin{Quorums::kIdLimit / 2};
// Claims about other replicas are sets, so that each counts once, however often a liar repeats it.
struct StatusReport {
  ReplicaId replica;
  std::string engine;
  ReplicaRole role = ReplicaRole::silent;
  ViewNumber view;
  SequenceNumber chosen, executed, stable_checkpoint;
  Digest state_digest;  // of the state after `executed`
  std::set<ReplicaId> suspects;
  std::string byzantine;  // the announced strategy, or empty
  std::string waiting_for;
  std::uint64_t uptime_s = 0, rss_bytes = 0;
  std::vector<std::pair<std::string, std::uint64_t>> counters;  // metrics by name
  std::set<ReplicaId> cut_off, slowed;                          // by a SetLinkFaults
  RequestNumber last_request;                                   // the asker's session continues above this position
  std::set<ReplicaId> unheard;                                  // replicas that have been silent for some seconds
  std::uint32_t configuration = 0;                              // the number of the latest configuration that it knows
  std::string version;                                          // of its program
  std::optional<OpenSlot> open;
  std::string events;  // unchecked lines of app/events/event.hpp
};

using ClientFrame = std::variant<RequestPtr, StatusQuery, SetLinkFaults, SetFaults>;  // client to replica
using ReplicaAnswer = std::variant<Reply, StatusReport>;                              // replica to client
// A reply carries its proof only with `signed_reply`, and its leader only when redirected. A report's texts and lists
// are truncated to the reader's limits. The decoders refuse as above; a message for the opposite direction is
// `unexpected_message`.
Bytes encode_frame(const Request& request);
Bytes encode_frame(const StatusQuery& query);
Bytes encode_frame(const SetLinkFaults& faults);
Bytes encode_frame(const SetFaults& faults);
Bytes encode_frame(const Reply& reply);
Bytes encode_frame(const StatusReport& report);
// `refuses`, if given, can reject a request before any work is spent on its body.
std::expected<ClientFrame, RejectReason> decode_client_frame(
    ByteView frame, const std::function<std::optional<RejectReason>(const RequestHead&)>& refuses = nullptr);
std::expected<ReplicaAnswer, RejectReason> decode_answer_frame(ByteView frame);

}  // namespace breakwater
