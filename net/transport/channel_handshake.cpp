// The handshake of CURVE (RFC 26). C and S are the keys of client and server, C' and S' their transient keys.
#include <algorithm>

#include "net/transport/channel.hpp"

namespace breakwater {

namespace {

using namespace std::string_view_literals;

// Each command begins with its name; HELLO also with the version.
constexpr std::string_view kHello = "\x05HELLO\x01\0"sv, kHelloNonce = "CurveZMQHELLO---";
constexpr std::string_view kWelcome = "\x07WELCOME", kWelcomeNonce = "WELCOME-";
constexpr std::string_view kInitiate = "\x08INITIATE", kInitiateNonce = "CurveZMQINITIATE", kVouchNonce = "VOUCH---";
constexpr std::string_view kRenew = "\x05RENEW", kRenewNonce = "BreakwaterRENEW-";
constexpr std::string_view kReady = "\x05READY", kReadyNonce = "CurveZMQREADY---";
constexpr std::size_t kPaddingBytes = 72, kHelloZeros = 64, kCookieBytes = 96, kRandomNonceBytes = 16;
constexpr std::size_t kVouchBytes = BoxKey::kTagBytes + 2 * TransportPublicKey::kSize;
// The metadata that each side sends. The peer's metadata is ignored.
constexpr std::string_view kDealer = "\013Socket-Type\0\0\0\006DEALER"sv, kRouter = "\013Socket-Type\0\0\0\006ROUTER"sv;

TransportPublicKey read_key(Reader& in) {
  return TransportPublicKey::from(in.raw(TransportPublicKey::kSize)).value_or(TransportPublicKey{});
}

Bytes vouch_for(const TransportPublicKey& transient, const TransportPublicKey& server) {
  return Writer().fixed(transient).fixed(server).take();
}

}  // namespace

void Channel::write_box(std::string_view prefix, ByteView text, Writer& out) {
  const BoxKey::Nonce nonce = write_nonce(prefix, out);
  out.raw(key_->seal(nonce, text));
}

std::optional<Bytes> Channel::read_box(std::string_view prefix, Reader& in) {
  const std::optional<BoxKey::Nonce> nonce = read_nonce(prefix, in);
  return key_ && nonce ? key_->open(*nonce, in.raw(in.remaining())) : std::nullopt;
}

void Channel::agree_on_key() { key_ = BoxKey::between(peer_transient_, transient_.secret_key); }

// Our state decides which command is parsed. The peer has no say in it.
std::optional<Bytes> Channel::answer(ByteView command) {
  Reader in(command);
  const auto is = [&](std::string_view name) { return as_text(in.raw(name.size())) == name; };
  if (state_ == State::hello && is(kHello)) return on_hello(in);
  if (state_ == State::welcome && is(kWelcome)) return on_welcome(in);
  if (state_ == State::initiate && is(kInitiate)) return on_initiate(in);
  if (state_ == State::offer && is(kOffer)) return on_offer();
  if (state_ == State::renew && is(kRenew)) return on_renew(in);
  if (state_ == State::ready && is(kReady)) return on_ready(in);
  return std::nullopt;
}

// HELLO: padding, which may begin with an admission token | C' | nonce | box from C' to S of zeros
std::optional<Bytes> Channel::hello() {
  transient_ = new_transport_key_pair();
  key_ = BoxKey::between(peer_, transient_.secret_key);
  if (!key_) return std::nullopt;
  Bytes padding = sends_token_ ? admission_token_bytes(*own_, peer_, transient_.public_key) : Bytes();
  padding.resize(kPaddingBytes);
  Writer out;
  out.raw(as_bytes(kHello)).raw(padding).fixed(transient_.public_key);
  write_box(kHelloNonce, Bytes(kHelloZeros), out);
  return out.take();
}

std::optional<AdmissionToken> Channel::admission_token() {
  if (state_ != State::hello) return std::nullopt;
  Reader in(peek_frame().value_or(ByteView()));
  in.raw(kHello.size());
  const ByteView padding = in.raw(kPaddingBytes);
  const TransportPublicKey transient = read_key(in);
  return in.failed() ? std::nullopt : std::optional(read_admission_token(padding, transient));
}

// WELCOME: nonce | box from S to C' of S' and a cookie. The RFC puts the server's state into the cookie. This server
// keeps its state, so random bytes will do.
std::optional<Bytes> Channel::on_hello(Reader& in) {
  in.raw(kPaddingBytes);
  peer_transient_ = read_key(in);
  const std::optional<BoxKey::Nonce> their_nonce = read_nonce(kHelloNonce, in);
  if (!their_nonce) return std::nullopt;
  const ByteView zeros = in.raw(in.remaining());
  const auto is_for = [&](const TransportKeyPair& keys) {
    key_ = BoxKey::between(peer_transient_, keys.secret_key);
    return key_ && key_->open(*their_nonce, zeros) == Bytes(kHelloZeros);
  };
  if (!is_for(*own_)) {
    if (anonymous_ == nullptr || !is_for(*anonymous_)) return std::nullopt;
    own_ = anonymous_;
  }
  transient_ = new_transport_key_pair();
  cookie_ = random_bytes(kCookieBytes);
  const Bytes nonce = random_bytes(kRandomNonceBytes);
  const Bytes box =
      key_->seal(nonce_of(kWelcomeNonce, nonce), Writer().fixed(transient_.public_key).raw(cookie_).take());
  state_ = State::initiate;
  return Writer().raw(as_bytes(kWelcome)).raw(nonce).raw(box).take();
}

// INITIATE: cookie | nonce | box from C' to S' of: C, nonce, box from C to S' of C' and S (the vouch), metadata
std::optional<Bytes> Channel::on_welcome(Reader& in) {
  const ByteView their_nonce = in.raw(kRandomNonceBytes);
  if (in.failed()) return std::nullopt;
  const std::optional<Bytes> text = key_->open(nonce_of(kWelcomeNonce, their_nonce), in.raw(in.remaining()));
  if (!text) return std::nullopt;
  Reader inside(*text);
  peer_transient_ = read_key(inside);
  const ByteView cookie = inside.raw(kCookieBytes);
  agree_on_key();
  wipe(transient_.secret_key);
  const std::optional<BoxKey> vouching = BoxKey::between(peer_transient_, own_->secret_key);
  if (!inside.finished() || !key_ || !vouching) return std::nullopt;
  const Bytes nonce = random_bytes(kRandomNonceBytes);
  const Bytes vouch = vouching->seal(nonce_of(kVouchNonce, nonce), vouch_for(transient_.public_key, peer_));
  Writer out;
  out.raw(as_bytes(kInitiate)).raw(cookie);
  write_box(kInitiateNonce, Writer().fixed(own_->public_key).raw(nonce).raw(vouch).raw(as_bytes(kDealer)).take(), out);
  state_ = State::ready;
  return out.take();
}

// READY: nonce | box from S' to C' of metadata. The vouch must name this server (RFC 26).
std::optional<Bytes> Channel::on_initiate(Reader& in) {
  if (!std::ranges::equal(in.raw(kCookieBytes), cookie_)) return std::nullopt;
  agree_on_key();
  const std::optional<Bytes> text = read_box(kInitiateNonce, in);
  if (!text) return std::nullopt;
  Reader inside(*text);
  peer_ = read_key(inside);
  const ByteView nonce = inside.raw(kRandomNonceBytes), vouch = inside.raw(kVouchBytes);
  const std::optional<BoxKey> vouching = BoxKey::between(peer_, transient_.secret_key);
  wipe(transient_.secret_key);
  if (inside.failed() || !vouching) return std::nullopt;
  // Anybody can pose as a server with the anonymous key, so a real client must not be heard on such a connection.
  if (uses_anonymous_key() && peer_ != anonymous_->public_key) return std::nullopt;
  if (vouching->open(nonce_of(kVouchNonce, nonce), vouch) != vouch_for(peer_transient_, own_->public_key)) {
    return std::nullopt;
  }
  return ready();
}

Bytes Channel::ready() {
  Writer out;
  write_box(kReadyNonce, as_bytes(kRouter), out.raw(as_bytes(kReady)));
  state_ = State::open;
  return out.take();
}

// The old key makes the new one fresh, and secret after C and S are stolen. The key between C and the new S shuts out
// a thief of the old S, and one who read the old key from the server's memory.
void Channel::renew_key() {
  const std::optional<BoxKey> lasting = BoxKey::between(peer_, own_->secret_key);
  key_ = lasting ? std::optional(key_->joined_with(*lasting)) : std::nullopt;
}

// RENEW: nonce | box of metadata
std::optional<Bytes> Channel::on_offer() {
  renew_key();
  if (!key_) return std::nullopt;
  Writer out;
  write_box(kRenewNonce, as_bytes(kDealer), out.raw(as_bytes(kRenew)));
  state_ = State::ready;
  return out.take();
}

std::optional<Bytes> Channel::on_renew(Reader& in) {
  renew_key();
  if (!read_box(kRenewNonce, in)) return std::nullopt;
  return ready();
}

std::optional<Bytes> Channel::on_ready(Reader& in) {
  if (!read_box(kReadyNonce, in)) return std::nullopt;
  state_ = State::open;
  return Bytes();
}

}  // namespace breakwater
