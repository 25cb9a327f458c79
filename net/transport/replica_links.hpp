// A client's links to the replicas, with a budget for what each replica sends (docs/design/overload.md, "Overload") and
// the rule that replaces a silent link ("Connections"). Whoever has a ClientTransport reads it through this class.
//
// The rules of the budget:
// - A frame costs the work that it caused: its bytes, and the signatures and keys that were checked for it. A bucket
//   holds 200 ms of work, and regains 20 ms a second.
// - A frame is free if it completes a request or extends the chain of configurations. When a request ends, every
//   replica gets back the price of two replies. So a correct replica's replies cost it nothing, even if they are large,
//   late or repeated once.
// - A primary cannot make correct replicas send useless replies by proposing old requests again. A replica answers a
//   request when it first executes, and otherwise once for each time that the client asks.
// - While a bucket is empty, the client drops that replica's frames unread. If the flood continues, the client ends the
//   connection for 10 s.
// - Cheap checks come before costly ones. A reconfiguration's votes are counted first, and then verified up to the
//   first false one. Only then are its keys checked. A reply's proof is checked once, when it arrives, so that no
//   replica pays for another's.
#pragma once

#include <utility>

#include "core/admission/token_buckets.hpp"
#include "net/transport/link_watch.hpp"
#include "net/transport/transport.hpp"

namespace breakwater {

// Each replica has a token bucket, which pays for the work that its frames and TLS records cause. While the bucket is
// empty, its frames are dropped unread. At the debt limit its link is ended until the debt is repaid. A bucket lasts as
// long as its replica keeps its address and key, also across close() and open().
//
// The caller passes in the time. It does no I/O but through the transport. One thread.
class ReplicaLinks {
 public:
  using Clock = std::chrono::steady_clock;
  using Servers = std::map<ReplicaId, ClientTransportConfig::Server>;

  // `progress` is for a frame that has finished a step of the reader's own work: it completed a request, or extended
  // the chain. Such a frame is free, so a replica must not be able to repeat it.
  enum class Outcome : std::uint8_t { no_progress, progress };
  // Does all costly checks of the frame before it returns, because only that work is charged to the sender.
  using Handler = std::function<Outcome(ReplicaId from, ByteView frame)>;

  explicit ReplicaLinks(OpenClientTransport open_transport = ClientTransport::open)
      : open_transport_(std::move(open_transport)) {}

  // Opens new connections in place of any earlier ones. `ping` is a frame that every correct replica answers.
  std::optional<TransportError> open(ClientTransportConfig config, Bytes ping, Clock::time_point now);
  void close();
  bool is_open() const { return transport_ != nullptr; }

  // The caller guarantees is_open() for the functions from here to transport(). See ClientTransport for most of them.
  std::optional<TransportError> renew(Servers servers, Bytes ping);
  void send(ReplicaId to, ByteView frame) { transport_->send(to, frame); }
  // Gives `handler` the frames that arrive within `timeout` and that their senders can pay for. Then it calls watch().
  void poll(Clock::time_point now, std::chrono::milliseconds timeout, const Handler& handler);
  // Pings the replicas that have been silent, and replaces the links of those that stay silent.
  void watch(Clock::time_point now);
  // When watch() next has work. That is in the past if a link has opened or ended since the last call.
  Clock::time_point due() const { return open_links() == watched_ ? watch_.due() : Clock::time_point(); }
  ReplicaSet open_links() const { return transport_->open_links(); }
  ReplicaSet closed_links() const { return transport_->closed_links(); }
  // For waiting and for asking about the links, never for reading.
  ClientTransport& transport() const { return *transport_; }

  // Gives every replica the tokens for answers that the caller has asked for.
  void refund(TokenBuckets::Time tokens);
  // Returns the links that this class has ended, and that have opened again since the last call. What was sent on the
  // old connection may be lost.
  ReplicaSet take_reopened() { return std::exchange(reopened_, {}); }

  // The replicas of which a frame was ever dropped unread, and the number of those frames.
  ReplicaSet throttled() const { return throttled_; }
  std::uint64_t dropped_frames() const { return dropped_frames_; }

 private:
  void take(ReplicaId from, ByteView frame, Clock::time_point now, const Handler& handler);
  void charge(ReplicaId sender, const InputWork& work, Clock::time_point now);
  void forget_all_but(const Servers& next);

  OpenClientTransport open_transport_;
  std::unique_ptr<ClientTransport> transport_;
  Servers servers_;
  Bytes ping_;

  TokenBuckets buckets_;
  std::map<ReplicaId, Clock::time_point> paused_until_;  // the links that were ended for a flood
  ReplicaSet throttled_;
  std::uint64_t dropped_frames_ = 0;

  LinkWatch watch_;
  ReplicaSet watched_;  // the open links at the last watch()
  ReplicaSet ended_;    // by this class, and not open again yet
  ReplicaSet reopened_;
};

}  // namespace breakwater
