// One encrypted connection, without its socket: bytes in, bytes out. Internal to net/.
#pragma once

#include "crypto/box.hpp"

namespace breakwater {

// ZMTP 3.0 with CURVE (ZeroMQ's RFCs 23 and 26), as far as a DEALER needs it to talk to a ROUTER. libzmq has this too,
// but a hostile peer can crash or deceive it (docs/adr/0010-curve-outside-libzmq.md).
//
//   client                                                           server
//   HELLO     a key for this connection alone                    ->
//                                                                <-  WELCOME  the same, boxed by the server's own key
//   INITIATE  the client's own key, which vouches for that one   ->
//                                                                <-  READY
//
// Each side accepts exactly the next of these, and then messages of one part. Anything else breaks the channel for
// good. It knows the size of a message before it holds the message. No clock; one thread.
class Channel {
 public:
  // `own` must outlive the channel. `most_bytes`: of one message that arrives.
  static Channel of_client(const CurveKeyPair& own, const CurvePublicKey& server, std::size_t most_bytes);
  static Channel of_server(const CurveKeyPair& own, std::size_t most_bytes);

  // What this side sends first. To be called once.
  Bytes opening();
  void arrived(ByteView bytes);

  // True when the peer's next command of the handshake is here. Cheap.
  bool has_step();
  // Takes that command, at the cost of up to two key exchanges, and returns what to send: nothing after the last one,
  // or when the channel broke. A server sends its last answer only if it admits peer().
  Bytes step();
  bool has_answered_hello() const { return state_ == State::initiate; }
  bool is_open() const { return state_ == State::open; }
  bool is_broken() const { return state_ == State::broken; }
  // Proven once the channel is open.
  const CurvePublicKey& peer() const { return peer_; }

  // The next whole message, decrypted into `room` at a multiple of 8. Call it until it gives none.
  std::optional<ByteView> next_message(Bytes& room);
  // The caller guarantees that the channel is open, and sends sealed messages in this order.
  Bytes seal(ByteView message);
  // Memory for what arrived.
  std::size_t held_bytes() const { return input_.capacity(); }

 private:
  enum class State : std::uint8_t { greeting, hello, welcome, initiate, ready, open, broken };  // what it waits for
  Channel(const CurveKeyPair& own, bool is_server, std::size_t most_bytes)
      : own_(&own), is_server_(is_server), most_bytes_(most_bytes) {}

  // --- channel.cpp
  void read_greeting();
  std::optional<ByteView> peek_frame();
  void consume(ByteView frame);
  void make_room(std::size_t frame_bytes);
  std::nullopt_t fail();
  static BoxKey::Nonce nonce_of(std::string_view prefix, ByteView rest);
  BoxKey::Nonce write_nonce(std::string_view prefix, Writer& out);
  std::optional<BoxKey::Nonce> read_nonce(std::string_view prefix, Reader& in);

  // --- channel_handshake.cpp. Each gives the command to send, or nothing when the handshake failed.
  std::optional<Bytes> hello();
  std::optional<Bytes> answer(ByteView command);
  std::optional<Bytes> on_hello(Reader& in);
  std::optional<Bytes> on_welcome(Reader& in);
  std::optional<Bytes> on_initiate(Reader& in);
  std::optional<Bytes> on_ready(Reader& in);
  void write_box(std::string_view prefix, ByteView text, Writer& out);
  std::optional<Bytes> read_box(std::string_view prefix, Reader& in);
  void agree_on_key();

  const CurveKeyPair* own_;
  bool is_server_;
  std::size_t most_bytes_;
  State state_ = State::greeting;
  CurvePublicKey peer_;
  CurveKeyPair transient_;  // for this connection alone
  CurvePublicKey peer_transient_;
  std::optional<BoxKey> key_;  // of HELLO and WELCOME; then of the two transient keys
  Bytes cookie_;
  std::uint64_t sent_nonce_ = 0, received_nonce_ = 0;
  Bytes input_;
  std::size_t consumed_ = 0;  // of input_
};

}  // namespace breakwater
