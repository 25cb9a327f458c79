// Who pays for work, and what share of a replica each principal may use. All these limits are here, each with its
// reason.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>

#include "core/admission/fair_scheduler.hpp"
#include "core/ids.hpp"

namespace breakwater {

// A peer or a client that makes this replica work.
struct Principal {
  bool is_replica;
  std::uint32_t id;

  static Principal of(ReplicaId replica) { return {true, replica.value}; }
  static Principal of(ClientId client) { return {false, client.value}; }
  auto operator<=>(const Principal&) const = default;
};

// --- what arrived and waits for the processor (core/admission/admission_queue.hpp)

// Total limits. A minute of requests at full speed would only grow stale, but one batch body from each peer must fit.
inline constexpr std::size_t kMaxWaitingInputs = 8192;
inline constexpr std::size_t kMaxWaitingInputBytes = std::size_t{64} << 20;
// The limit for one client: sixteen of the largest requests, or many windows of usual ones. Refusing further input
// costs almost nothing, and the client sends it again.
inline constexpr std::size_t kMaxWaitingBytesOfClient = std::size_t{4} << 20;
// The limit for one peer: its largest message, and a pipeline of usual slots beside it. One liar can fill this, its
// unread answers, its unfinished messages and the mapped store at once. Together they must stay below 256 MiB.
inline constexpr std::size_t kMaxWaitingBytesOfPeer = std::size_t{24} << 20;

// All clients together weigh as much as one peer. While a peer floods, honest clients keep at least half of the
// processor. While clients flood, votes keep as much. A principal that needs less than its share leaves the rest to
// others.
template <>
class FairScheduler<Principal> {
 public:
  void enter(const Principal& principal);
  void leave(const Principal& principal);
  std::optional<Principal> next();
  void charge(const Principal& principal, std::uint64_t cost);
  std::size_t waiting() const;

 private:
  using Side = std::optional<std::uint32_t>;  // one peer, or all clients
  static constexpr Side kClients = std::nullopt;
  static Side side_of(const Principal& principal) { return principal.is_replica ? Side(principal.id) : kClients; }

  FairScheduler<Side> sides_;
  FairScheduler<std::uint32_t> clients_;
};

// --- input that orders nothing (core/admission/penalty_meter.hpp)

// Taking turns is not enough: a flood would still use all idle time, and make every round of the loop long. So the
// useless input of a peer may take only one part in 20 of the processor's time, and so may that of all clients
// together.
inline constexpr std::uint64_t kPenaltyShare = 20;
// Nanoseconds of penalty that a sender may incur in one burst: enough to repeat a full window of requests twice.
inline constexpr std::uint64_t kPenaltyBurst = 50'000'000;
// A client that was banned has only a small burst for a while. Otherwise each pause in a flood would earn it a whole
// burst at every replica, and the other clients would wait for all of these together.
inline constexpr std::uint64_t kSmallPenaltyBurst = kPenaltyBurst / 4, kSmallBurstDurationNs = 5'000'000'000;
// A request beyond a full window is refused unchecked, but incurs this penalty, in nanoseconds. That cuts a flood
// short: the replicas keep different parts of it, and would go on to check many requests that never execute. A correct
// client can be a whole window ahead of a far replica. That must fit into the small burst, or one ban would cause the
// next.
inline constexpr std::uint64_t kOverflowPenalty = 40'000;
// Useful work brings some useless input with it: a late copy of each request, and a vote on each checkpoint. A replica
// that catches up also gets each batch from each peer.
inline constexpr std::uint64_t kPenaltyRefundPerRequest = 100'000, kPenaltyRefundPerCheckpoint = 1'000'000,
                               kPenaltyRefundPerBatchByte = 10;

// --- what peers ask for (replica/peer_service.hpp)

// Bytes read and sent for all peers together in a tick of 10 ms. This takes about a tenth of a processor, even if a
// liar never stops asking. A peer that lags catches up at 25 MB/s from each donor, several times faster than the group
// advances.
inline constexpr std::size_t kServicePerTick = 256 * 1024;
// Under Raft the leader alone answers, and nobody lies. A replica that was down must catch up even with a fast group.
// So the leader may spend more on it, and the group is slower meanwhile.
inline constexpr std::size_t kServicePerTickOfLeader = 8 * kServicePerTick;
// The cost of an empty answer, in bytes as above: receiving the question, looking it up and sending the answer.
inline constexpr std::size_t kAnswerCost = 2 * 1024;
// An honest peer has a handful of questions waiting, of 40 KB at most.
inline constexpr std::size_t kMaxWaitingPeerQueries = 256;

// --- what backups relay (pbft/requests.cpp)

// Relays in a tick, from one backup into one full window, of numbers below all others there. To crowd out its own
// lowest number, a client must send so many decoys to two backups just before each relay of it, for a whole timeout.
inline constexpr std::size_t kLowestRelays = 16;

// --- answers that nobody asked this replica for (app/node/client_routes.hpp)

// A longer answer goes to one connection only. Otherwise a client could multiply its cost by opening connections.
inline constexpr std::size_t kMaxCopiedBytes = 4 * 1024;

// --- answers that clients ask for again (replica/duplicate_request_queue.hpp)

// An answer up to this size is sent again at once: that costs no more than to check its request.
inline constexpr std::size_t kShortAnswerBytes = 4 * 1024;
// Bytes of longer answers, for all clients together in a tick of 10 ms. An honest client repeats a request only when
// the answer is late or lost, and then gets an answer of 256 KiB within 40 ms.
inline constexpr std::size_t kRepeatedAnswersPerTick = 64 * 1024;
// The full windows of four clients. When more requests wait, the client with the most loses one and asks again.
inline constexpr std::size_t kMaxRepeatedRequests = 1024;

// --- what was sent and is not read (net/)

// Bytes that wait in this process for all clients together: an answer has up to 4 MiB, and one client may have many
// under way.
inline constexpr std::size_t kMaxUnreadByClients = std::size_t{128} << 20;
// For a member or newcomer that learns at the clients' port: the largest leaf, and the usual answers beside it. A liar
// has two such keys, besides all that it can hold at the replicas' port.
inline constexpr std::size_t kMaxUnreadByLearner = std::size_t{8} << 20;
// The kernel's buffer for each connection of a client, in each direction. Linux doubles this, so all connections of one
// key hold up to 64 MiB.
inline constexpr int kKernelBufferOfClient = 256 * 1024;
// The same for a connection to the replicas' port, until its handshake ends. After that it grows as distance requires.
inline constexpr int kKernelBufferUnauthenticated = 96 * 1024;
// For all peers together: a new-view has up to 16 MiB, and goes to all of them at once.
inline constexpr std::size_t kMaxUnreadByPeers = std::size_t{192} << 20;
// For one peer: two of the largest messages.
inline constexpr std::size_t kMaxUnreadByPeer = std::size_t{40} << 20;

// Whether `bytes` more may wait for one receiver. A receiver never holds more than remains free for the others
// (Choudhury & Hahne, "Dynamic queue length thresholds for shared-memory packet switches", 1998). One receiver that
// never reads gets half of the capacity, and two get a third each. So receivers that do read always find capacity.
constexpr bool fits_send_budget(std::size_t capacity, std::size_t bytes, std::size_t waiting_for_it,
                                std::size_t waiting_in_all) {
  const std::size_t taken = waiting_in_all + bytes;
  return taken <= capacity && waiting_for_it + bytes <= capacity - taken;
}

// --- partly received messages (net/transport/listener.hpp)

// The total for one port. The key that holds most loses a connection first. A peer's message has up to 16 MiB.
inline constexpr std::size_t kMaxPartialMessageBytes = std::size_t{96} << 20;
// For one key: the largest message, and another on the connection that the peer had before a crash.
inline constexpr std::size_t kMaxPartialMessageBytesPerKey = std::size_t{36} << 20;
// How many pieces of 8 KiB ZeroMQ reads ahead on one connection. Between replicas, that is a whole batch. A process may
// have thousands of client connections, so each of those gets less.
inline constexpr int kReadAheadChunksPerPeer = 128, kReadAheadChunksPerClient = 8;

// --- what clients send (net/transport/listener.hpp)

// Bytes per second that a replica reads from one client, and from all clients together. Receiving and decrypting bytes
// costs processor time before the replica knows whether they are useful. Further bytes wait at the client, and nothing
// is lost. One client may send a hundred of the largest requests per second, about as many as a group can order.
inline constexpr std::uint64_t kReadOfClientPerS = std::uint64_t{32} << 20;
inline constexpr std::uint64_t kReadOfClientsPerS = std::uint64_t{64} << 20;
// A read of fewer bytes counts as this many: its system calls cost as much.
inline constexpr std::size_t kMinReadBytes = 2048;
// A network delivers a message in full packets, apart from its two ends. More short reads than that incur a penalty.
inline constexpr std::size_t kShortReadBytes = 512, kShortReadsPerMessage = 4;
// The burst that all clients together may send above that rate. A single client gets half of it, which is a window of
// the largest requests.
inline constexpr std::uint64_t kReadBurstBytes = std::uint64_t{128} << 20;
// How many penalized (refused or repeated) frames one client may send per second, and in a burst. An honest client
// repeats a full window of requests a few times per second. There is no total limit, so a client never pays for the
// frames of others.
inline constexpr std::uint64_t kPenalizedFramesPerS = 2048, kPenalizedFramesBurst = 4096;

// --- anonymous peers (net/transport/listener.hpp)

// The key for anonymous peers is public. If they shared a limit, one of them could use it up for all, and late members
// and clients would never learn the chain. So each connection has small limits of its own.
inline constexpr std::size_t kMaxAnonymousMessageBytes = 2048;               // the questions queued while it connects
inline constexpr std::size_t kMaxUnreadByAnonymous = std::size_t{64} << 10;  // one answer
// An anonymous peer asks four times a second. What comes sooner than this is dropped, and too much of that ends the
// connection.
inline constexpr int kAnonymousMessageIntervalMs = 100, kMaxEarlyAnonymousMessages = 20;
// One address may hold only half of the anonymous connections, so it cannot push the others out.
inline constexpr std::size_t kMaxAnonymousPerAddress = 128;

// --- what a client reads (net/transport/reply_rate_limiter.hpp)

// How many bytes one replica may send ahead of the others, to all clients of a process together and at least to each.
// A liar then gets six megabytes a second, and at most 10 ns of decoding for each byte.
inline constexpr std::uint64_t kReplyBurstBytes = std::uint64_t{8} << 20, kMinReplyBurstBytes = std::uint64_t{32} << 10;
// A frame counts as this many bytes more: a short one with hundreds of ids or results takes 25 µs to decode.
inline constexpr std::size_t kAnswerFrameBytes = 2048;

// --- connections to a port (net/transport/connection_table.hpp)

struct ConnectionLimits {
  std::size_t all;
  std::size_t unauthenticated;      // those whose handshake is not done
  std::size_t per_key;              // per key
  std::size_t anonymous_total = 0;  // for all anonymous peers together
  std::size_t per_learner = 0;      // per key of a member or newcomer
};
// A client's processes share its key. A connection takes some 50 KB.
inline constexpr ConnectionLimits kClientConnectionLimits{2048, 1024, 64, 256, 4};
// Each peer needs one connection. After a crash, its old connection may look alive for a while.
inline constexpr ConnectionLimits kReplicaConnectionLimits{256, 64, 4};
// Handshake steps per second at one port (net/transport/handshake_queue.hpp). A client needs two steps.
inline constexpr int kHandshakeStepsPerS = 2000;
// A step takes 0.05 to 0.5 ms, depending on the machine and its load. So the steps of unauthenticated peers also get
// only one part in this many of the replica's time.
inline constexpr int kHandshakeShare = 16;
// A handshake arrives in about six reads. One that is sent byte by byte would cost a thousand.
inline constexpr int kMaxReadsOfHandshake = 16;
// All clients of one process together make about this many connections a second to a replica that keeps hanging up.
inline constexpr int kReconnectsPerS = 100;
// The same just after a new configuration began, when a replica may be about to switch. With 64 clients, each tries
// every 16 ms.
inline constexpr int kFastReconnectsPerS = 4000;
// Bytes that wait for one peer of a new configuration until its link opens: a pipeline of usual slots.
inline constexpr std::size_t kMaxUnsentToNewPeer = std::size_t{4} << 20;
// File descriptors that clients never get. They are reserved for the peers (both directions), the store and the log.
inline constexpr std::size_t kReservedDescriptors = 512;

}  // namespace breakwater
