// One encrypted connection, without its socket: bytes in, bytes out. Internal to net/.
#pragma once

#include "crypto/transport_key.hpp"
#include "net/transport/admission_token.hpp"

namespace breakwater {

// ZMTP 3.0 with CURVE (ZeroMQ's RFCs 23 and 26), as far as a DEALER needs it to talk to a ROUTER. We check every
// byte of a peer ourselves (docs/adr/0010-curve-outside-libzmq.md).
//
//   client                                                           server
//   HELLO     a key for this connection alone                    ->
//                                                                <-  WELCOME  the same, boxed by the server's own key
//   INITIATE  the client's own key, which vouches for that one   ->
//                                                                <-  READY
//
// When the server takes new keys, an open channel can go on (docs/adr/0012-connections-outlive-a-reconfiguration.md):
//
//                                                                <-  OFFER
//   RENEW     boxed by the old key joined with the two own keys  ->
//                                                                <-  READY
//
// Each side accepts only the next command in this order, and after that only single-part messages. Anything else breaks
// the channel permanently. The channel learns a message's size before it buffers the message. No clock; one thread.
class Channel {
 public:
  // `own` and `anonymous` must outlive the channel. `max_bytes` limits the size of one incoming message. With
  // `sends_token`, the HELLO carries an admission token (net/transport/admission_token.hpp).
  static Channel of_client(const TransportKeyPair& own, const TransportPublicKey& server, std::size_t max_bytes,
                           bool sends_token = false);
  // With `anonymous`, the server also answers a HELLO for that key, but then admits only a client with the same key.
  static Channel of_server(const TransportKeyPair& own, std::size_t max_bytes,
                           const TransportKeyPair* anonymous = nullptr);

  // Returns the bytes that this side sends first. Call it once.
  Bytes opening();
  void arrived(ByteView bytes);

  // True when the peer's next handshake command has arrived. This check is cheap.
  bool has_step();
  // Returns the unchecked token in the HELLO that has arrived. The caller guarantees has_step().
  std::optional<AdmissionToken> admission_token();
  // Processes that command, which costs up to three key exchanges. Returns the bytes to send; there are none after the
  // last command, or if the channel broke. A server sends its last answer only if it admits peer().
  Bytes step();
  bool has_answered_hello() const { return state_ == State::initiate; }
  // True if this server has answered with the anonymous key.
  bool uses_anonymous_key() const { return anonymous_ != nullptr && own_->public_key == anonymous_->public_key; }
  bool is_open() const { return state_ == State::open; }
  bool is_broken() const { return state_ == State::broken; }
  // The peer's key, which is authenticated once the channel is open.
  const TransportPublicKey& peer() const { return peer_; }

  // These two begin a renewal of an open channel. Until it is open again, they drop the peer's messages unread.
  // The server calls this after `own` has changed, and sends the result.
  Bytes offer_renewal();
  // The client calls this when it learns the server's new key, before or after the offer arrives.
  void expect_renewal(const TransportPublicKey& server);
  bool waits_for_renewal() const { return state_ == State::offer || state_ == State::renew; }

  void limit_messages(std::size_t max_bytes) { max_bytes_ = max_bytes; }
  // Decrypts the next complete message into `buffer`, aligned to 8 bytes. Call it until it returns nothing.
  std::optional<ByteView> next_message(Bytes& buffer);
  // The caller guarantees that the channel is open, and sends sealed messages in this order.
  Bytes seal(ByteView message);
  // The memory that the input buffer uses.
  std::size_t held_bytes() const { return input_.capacity(); }

 private:
  // What the channel waits for.
  enum class State : std::uint8_t { greeting, hello, welcome, initiate, offer, renew, ready, open, broken };
  static constexpr std::string_view kOffer = "\x05OFFER";
  Channel(const TransportKeyPair& own, bool is_server, std::size_t max_bytes)
      : own_(&own), is_server_(is_server), max_bytes_(max_bytes) {}

  // --- channel.cpp
  void read_greeting();
  std::optional<ByteView> peek_frame();
  bool is_at_command() const;
  void consume(ByteView frame);
  void reserve_input(std::size_t frame_bytes);
  std::nullopt_t fail();
  static BoxKey::Nonce nonce_of(std::string_view prefix, ByteView rest);
  BoxKey::Nonce write_nonce(std::string_view prefix, Writer& out);
  std::optional<BoxKey::Nonce> read_nonce(std::string_view prefix, Reader& in);

  // --- channel_handshake.cpp. Each returns the command to send, or nothing if the handshake failed.
  std::optional<Bytes> hello();
  std::optional<Bytes> answer(ByteView command);
  std::optional<Bytes> on_hello(Reader& in);
  std::optional<Bytes> on_welcome(Reader& in);
  std::optional<Bytes> on_initiate(Reader& in);
  std::optional<Bytes> on_offer();
  std::optional<Bytes> on_renew(Reader& in);
  std::optional<Bytes> on_ready(Reader& in);
  Bytes ready();
  void renew_key();
  void write_box(std::string_view prefix, ByteView text, Writer& out);
  std::optional<Bytes> read_box(std::string_view prefix, Reader& in);
  void agree_on_key();

  const TransportKeyPair* own_;
  const TransportKeyPair* anonymous_ = nullptr;
  bool is_server_;
  bool sends_token_ = false;
  std::size_t max_bytes_;
  State state_ = State::greeting;
  TransportPublicKey peer_;
  TransportKeyPair transient_;  // for this connection alone
  TransportPublicKey peer_transient_;
  std::optional<BoxKey> key_;  // first for HELLO and WELCOME, then between the two transient keys
  Bytes cookie_;
  std::uint64_t sent_nonce_ = 0, received_nonce_ = 0;
  Bytes input_;
  std::size_t consumed_ = 0;  // bytes of input_
};

}  // namespace breakwater
