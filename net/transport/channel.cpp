// The greeting and the frames of ZMTP, and the messages of CURVE inside them.
#include "net/transport/channel.hpp"

#include <algorithm>

#include "core/assert.hpp"

namespace breakwater {

namespace {

using namespace std::string_view_literals;

// 0xff | 8 bytes of no meaning | 0x7f | version u8 u8 | mechanism, 20 bytes | 32 zero bytes
constexpr std::size_t kGreetingBytes = 64;
constexpr std::string_view kGreeting = "\xff\0\0\0\0\0\0\0\0\x7f\x03\0CURVE\0"sv;
constexpr std::size_t kMaxHandshakeBytes = 1024;  // buffered at one time; an honest peer needs less than 600

// A frame: flags u8 | size u8, or u64 big-endian | body
constexpr std::uint8_t kLong = 2, kCommand = 4;
constexpr std::size_t kMaxHeaderBytes = 9;
// The body of a message: name | nonce u64 big-endian | box of: flags u8 (zero here), the message
constexpr std::string_view kMessage = "\x07MESSAGE";
constexpr std::size_t kMessageOverhead = kMessage.size() + 8 + BoxKey::kTagBytes + 1;
constexpr std::size_t kUsualBufferBytes = std::size_t{16} << 10;  // two reads of ZeroMQ

void write_header(std::uint8_t flags, std::size_t size, Writer& out) {
  if (size <= UINT8_MAX) out.u8(flags).u8(static_cast<std::uint8_t>(size));
  else out.u8(flags | kLong).ordered_u64(size);
}

void write_command(ByteView command, Writer& out) {
  write_header(kCommand, command.size(), out);
  out.raw(command);
}

std::string_view message_prefix(bool of_server) { return of_server ? "CurveZMQMESSAGES" : "CurveZMQMESSAGEC"; }

}  // namespace

Channel Channel::of_client(const TransportKeyPair& own, const TransportPublicKey& server, std::size_t max_bytes,
                           bool sends_token) {
  Channel channel(own, false, max_bytes);
  channel.sends_token_ = sends_token;
  channel.peer_ = server;
  return channel;
}

Channel Channel::of_server(const TransportKeyPair& own, std::size_t max_bytes, const TransportKeyPair* anonymous) {
  Channel channel(own, true, max_bytes);
  channel.anonymous_ = anonymous;
  return channel;
}

Bytes Channel::opening() {
  Bytes greeting(kGreetingBytes);
  std::ranges::copy(as_bytes(kGreeting), greeting.begin());
  if (is_server_) return greeting;
  Writer out;
  out.raw(greeting);
  if (const std::optional<Bytes> command = hello()) write_command(*command, out);
  else fail();
  return out.take();
}

void Channel::arrived(ByteView bytes) {
  // A server's final frame may arrive in the same read as its READY.
  const std::size_t limit = state_ == State::ready ? kUsualBufferBytes : kMaxHandshakeBytes;
  if (!is_open() && !waits_for_renewal() && input_.size() - consumed_ + bytes.size() > limit) fail();
  if (is_broken()) return;
  input_.insert(input_.end(), bytes.begin(), bytes.end());
  if (state_ == State::greeting && !input_.empty()) read_greeting();
}

void Channel::read_greeting() {
  if (input_[0] == 0xff && input_.size() < kGreetingBytes) return;
  const bool fits = input_[0] == 0xff && input_[9] == 0x7f && input_[10] >= 3 &&
                    as_text(input_).substr(12).starts_with(kGreeting.substr(12));
  if (!fits) {
    fail();
    return;
  }
  consumed_ = kGreetingBytes;
  state_ = is_server_ ? State::hello : State::welcome;
}

std::nullopt_t Channel::fail() {
  state_ = State::broken;
  wipe(transient_.secret_key);
  return std::nullopt;
}

// Returns the body of the next frame, once all of it has arrived.
std::optional<ByteView> Channel::peek_frame() {
  Reader in(ByteView(input_).subspan(consumed_));
  const std::uint8_t flags = in.u8();
  const std::uint64_t size = (flags & kLong) != 0 ? in.ordered_u64() : in.u8();
  if (in.failed()) {
    reserve_input(0);
    return std::nullopt;
  }
  // The command flag is optional during the handshake. On an open channel, only a server may send a command.
  const int allowed = is_open() && is_server_ ? kLong : kLong | kCommand;
  const bool is_message = (is_open() || waits_for_renewal()) && (flags & kCommand) == 0;
  if ((flags & ~allowed) != 0 || size > (is_message ? max_bytes_ + kMessageOverhead : kMaxHandshakeBytes))
    return fail();
  if (size <= in.remaining()) return in.raw(size);
  reserve_input(size);
  return std::nullopt;
}

// About the frame that peek_frame() has just returned.
bool Channel::is_at_command() const { return (input_[consumed_] & kCommand) != 0; }

void Channel::consume(ByteView frame) {
  consumed_ = static_cast<std::size_t>(frame.data() - input_.data()) + frame.size();
}

// Drops the consumed bytes. The buffer then fits the current frame, however large the previous frame was.
void Channel::reserve_input(std::size_t frame_bytes) {
  input_.erase(input_.begin(), input_.begin() + static_cast<std::ptrdiff_t>(consumed_));
  consumed_ = 0;
  if (input_.capacity() > frame_bytes + kUsualBufferBytes) input_.shrink_to_fit();
  if (frame_bytes > kMaxHandshakeBytes) input_.reserve(frame_bytes + kUsualBufferBytes);
}

bool Channel::has_step() {
  if (state_ == State::greeting || is_open() || is_broken()) return false;
  std::optional<ByteView> frame = peek_frame();
  for (; frame && waits_for_renewal() && !is_at_command(); frame = peek_frame()) consume(*frame);
  return frame.has_value();
}

Bytes Channel::offer_renewal() {
  BW_ASSERT(is_server_ && is_open() && !uses_anonymous_key());
  state_ = State::renew;
  Writer out;
  write_command(as_bytes(kOffer), out);
  return out.take();
}

void Channel::expect_renewal(const TransportPublicKey& server) {
  BW_ASSERT(!is_server_ && is_open());
  state_ = State::offer;
  peer_ = server;
}

Bytes Channel::step() {
  BW_ASSERT(has_step());
  const ByteView command = *peek_frame();
  consume(command);
  const std::optional<Bytes> own = answer(command);
  Writer out;
  if (!own) fail();
  else if (!own->empty()) write_command(*own, out);
  return out.take();
}

BoxKey::Nonce Channel::nonce_of(std::string_view prefix, ByteView rest) {
  BW_ASSERT(prefix.size() + rest.size() == BoxKey::Nonce::kSize);
  BoxKey::Nonce nonce;
  std::ranges::copy(rest, std::ranges::copy(as_bytes(prefix), nonce.bytes.begin()).out);
  return nonce;
}

BoxKey::Nonce Channel::write_nonce(std::string_view prefix, Writer& out) {
  return nonce_of(prefix, ByteView(out.ordered_u64(++sent_nonce_).bytes()).last(8));
}

// The peer's nonces must increase, so that nobody can replay or reorder its messages.
std::optional<BoxKey::Nonce> Channel::read_nonce(std::string_view prefix, Reader& in) {
  const ByteView bytes = in.raw(8);
  const std::uint64_t number = Reader(bytes).ordered_u64();
  if (in.failed() || number <= received_nonce_) return std::nullopt;
  received_nonce_ = number;
  return nonce_of(prefix, bytes);
}

std::optional<ByteView> Channel::next_message(Bytes& buffer) {
  const std::optional<ByteView> frame = is_open() ? peek_frame() : std::nullopt;
  if (!frame) return std::nullopt;
  // An offer stays in the buffer until the client knows the new key. Nothing may follow it.
  if (is_at_command())
    return as_text(*frame) == kOffer && frame->end() == ByteView(input_).end() ? std::nullopt : fail();
  consume(*frame);
  Reader in(*frame);
  if (frame->size() < kMessageOverhead || as_text(in.raw(kMessage.size())) != kMessage) return fail();
  const std::optional<BoxKey::Nonce> nonce = read_nonce(message_prefix(!is_server_), in);
  const std::size_t size = frame->size() - kMessageOverhead;
  if (buffer.size() < 8 + size) buffer.resize(8 + size);
  const std::span<std::uint8_t> text = std::span(buffer).subspan(7, 1 + size);
  if (!nonce || !key_->open_into(*nonce, in.raw(in.remaining()), text) || text[0] != 0) return fail();
  return text.subspan(1);
}

Bytes Channel::seal(ByteView message) {
  BW_ASSERT(is_open());
  constexpr std::array<std::uint8_t, BoxKey::kTagBytes + 1> kTagAndFlags{};
  Writer out;
  out.reserve(kMaxHeaderBytes + kMessageOverhead + message.size());
  write_header(0, kMessageOverhead + message.size(), out);
  const BoxKey::Nonce nonce = write_nonce(message_prefix(is_server_), out.raw(as_bytes(kMessage)));
  Bytes frame = out.raw(kTagAndFlags).raw(message).take();
  key_->seal_in_place(nonce, std::span(frame).last(kTagAndFlags.size() + message.size()));
  return frame;
}

}  // namespace breakwater
