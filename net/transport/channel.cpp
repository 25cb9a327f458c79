// One TLS 1.3 connection over OpenSSL, without a socket. It checks the peer's key, and splits the bytes into frames.
#include "net/transport/channel.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <stdexcept>

#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "crypto/hash/digest.hpp"
#include "net/codec/frame.hpp"
#include "net/transport/limits.hpp"

namespace breakwater {

namespace {

constexpr std::string_view kWelcome = "welcome\n";
constexpr std::size_t kFrameHeaderBytes = 8;                                 // also the alignment
constexpr std::size_t kRecordTrailerBytes = 1 + EVP_CHACHAPOLY_TLS_TAG_LEN;  // the content type, and the tag
constexpr std::size_t kHandshakeMessageCost = 32 * kReadCost;

constexpr std::size_t aligned_size(std::size_t size) {
  return (size + kFrameHeaderBytes - 1) / kFrameHeaderBytes * kFrameHeaderBytes;
}

// True if the OpenSSL call that has just failed only needs more input. SSL_get_error() would also see errors that other
// code left on this thread, and SSL_want_read() stays true after some failures.
bool has_starved(SSL* ssl) {
  BIO* const bio = SSL_get_rbio(ssl);
  const bool has_asked = BIO_should_retry(bio) != 0;
  BIO_clear_retry_flags(bio);
  return has_asked;
}

void expect_of_openssl(bool has_worked) {
  if (has_worked) return;
  const char* const reason = ERR_reason_error_string(ERR_get_error());
  throw std::runtime_error(std::string("OpenSSL offers no TLS 1.3 with Ed25519, X25519 and ChaCha20 (") +
                           (reason == nullptr ? "no reason given" : reason) +
                           "); enable its default provider in openssl.cnf");
}

}  // namespace

// OpenSSL reads straight from the bytes that arrive, and writes straight to the output.
struct ChannelCallbacks {
  static int read(BIO* bio, char* to, std::size_t size, std::size_t* done) {
    Channel& channel = *static_cast<Channel*>(BIO_get_data(bio));
    if (channel.arriving_.empty() || channel.is_broken()) {
      BIO_set_retry_read(bio);
      return 0;
    }
    *done = std::min(size, channel.arriving_.size());
    std::memcpy(to, channel.arriving_.data(), *done);
    channel.arriving_ = channel.arriving_.subspan(*done);
    ++channel.reads_;
    return 1;
  }

  static int write(BIO* bio, const char* from, std::size_t size, std::size_t* done) {
    Bytes& output = static_cast<Channel*>(BIO_get_data(bio))->output_;
    const ByteView bytes = as_bytes({from, size});
    output.insert(output.end(), bytes.begin(), bytes.end());
    *done = size;
    return 1;
  }

  // Replaces the check of the certificate chain. OpenSSL still checks that the peer has the certificate's key.
  static int check_key(X509_STORE_CTX* store, void*) {
    const auto* ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
    Channel& channel = *static_cast<Channel*>(SSL_get_app_data(ssl));
    const X509* const certificate = X509_STORE_CTX_get0_cert(store);
    channel.has_other_wire_version_ = ASN1_INTEGER_get(X509_get0_serialNumber(certificate)) != wire::kWireVersion;

    const EVP_PKEY* const key = X509_get0_pubkey(certificate);
    std::size_t size = TransportPublicKey::kSize;
    const bool is_accepted = key != nullptr && EVP_PKEY_get_id(key) == EVP_PKEY_ED25519 &&
                             EVP_PKEY_get_raw_public_key(key, channel.claimed_.bytes.data(), &size) == 1 &&
                             channel.accepts_(channel.claimed_);
    if (!is_accepted) X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_REJECTED);
    return is_accepted ? 1 : 0;
  }

  // Counts a peer's records, and limits its TLS handshake messages: session tickets and key updates cost far more to
  // process than their bytes. Nobody can be charged for a handshake, so its records are limited too.
  static void count_message(int is_written, int, int type, const void* message, std::size_t size, SSL* ssl, void*) {
    constexpr int kMaxHandshakeMessages = 16, kMaxHandshakeRecords = 64;
    if (is_written != 0) return;
    Channel& channel = *static_cast<Channel*>(SSL_get_app_data(ssl));
    if (type == SSL3_RT_HEADER && size == SSL3_RT_HEADER_LENGTH) {
      const auto* const header = static_cast<const std::uint8_t*>(message);
      channel.record_bytes_ = std::size_t{header[3]} << 8 | header[4];
      if (channel.state_ == Channel::State::handshake && ++channel.handshake_records_ > kMaxHandshakeRecords)
        channel.fail();
    } else if (type == SSL3_RT_INNER_CONTENT_TYPE && channel.state_ != Channel::State::handshake) {  // it is decrypted
      ++channel.records_;
      channel.content_bytes_ += channel.record_bytes_ - std::min(channel.record_bytes_, kRecordTrailerBytes);
    } else if (type == SSL3_RT_HANDSHAKE && ++channel.handshake_messages_ > kMaxHandshakeMessages) {
      channel.fail();
    }
  }

  static const BIO_METHOD* bio_method() {
    static const BIO_METHOD* const method = [] {
      BIO_METHOD* const made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "breakwater channel");
      BW_ASSERT(made != nullptr);
      BIO_meth_set_read_ex(made, read);
      BIO_meth_set_write_ex(made, write);
      BIO_meth_set_ctrl(made, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
      return made;
    }();
    return method;
  }

  // Returns the one TLS context of the process, because making one takes milliseconds. It holds no key.
  static SSL_CTX* context() {
    static SSL_CTX* const shared = [] {
      constexpr long kMaxCertificateBytes = 1024;         // parsing a long chain would be slow
      OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, nullptr);  // a client may live until the process ends
      SSL_CTX* const made = SSL_CTX_new(TLS_method());
      expect_of_openssl(made != nullptr && SSL_CTX_set_min_proto_version(made, TLS1_3_VERSION) == 1 &&
                        SSL_CTX_set_max_proto_version(made, TLS1_3_VERSION) == 1 &&
                        SSL_CTX_set_ciphersuites(made, "TLS_CHACHA20_POLY1305_SHA256") == 1 &&
                        SSL_CTX_set1_groups_list(made, "X25519") == 1 &&
                        SSL_CTX_set1_sigalgs_list(made, "ed25519") == 1);
      SSL_CTX_set_security_level(made, 2);  // a host's policy of a higher level would forbid these algorithms
      SSL_CTX_set_verify(made, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
      SSL_CTX_set_cert_verify_callback(made, check_key, nullptr);
      SSL_CTX_set_max_cert_list(made, kMaxCertificateBytes);
      SSL_CTX_set_msg_callback(made, count_message);
      SSL_CTX_set_num_tickets(made, 0);
      SSL_CTX_set_session_cache_mode(made, SSL_SESS_CACHE_OFF);
      SSL_CTX_set_options(made, SSL_OP_NO_TICKET);
#ifdef SSL_OP_NO_RX_CERTIFICATE_COMPRESSION
      SSL_CTX_set_options(made, SSL_OP_NO_RX_CERTIFICATE_COMPRESSION);
#endif
      SSL_CTX_set_mode(made, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
      return made;
    }();
    return shared;
  }
};

void OpenSslDeleter::operator()(SSL* ssl) const { SSL_free(ssl); }
void OpenSslDeleter::operator()(X509* certificate) const { X509_free(certificate); }
void OpenSslDeleter::operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }

// The certificate never expires (RFC 5280, §4.1.2.5). We never check its dates; only other tools read them.
TlsIdentity::TlsIdentity(const TransportSecretKey& secret) : signer_(SigningKey::from_transport_key(secret)) {
  ChannelCallbacks::context();
  key_.reset(EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, secret.bytes.data(), secret.bytes.size()));
  certificate_.reset(X509_new());
  X509* const made = certificate_.get();
  const std::unique_ptr<X509_NAME, decltype(&X509_NAME_free)> name(X509_NAME_new(), X509_NAME_free);
  expect_of_openssl(
      key_ != nullptr && made != nullptr && name != nullptr &&
      X509_NAME_add_entry_by_txt(name.get(), "CN", MBSTRING_ASC, as_bytes("breakwater").data(), -1, -1, 0) == 1 &&
      X509_set_subject_name(made, name.get()) == 1 && X509_set_issuer_name(made, name.get()) == 1 &&
      ASN1_INTEGER_set(X509_get_serialNumber(made), wire::kWireVersion) == 1 &&
      ASN1_TIME_set_string(X509_getm_notBefore(made), "700101000000Z") == 1 &&
      ASN1_TIME_set_string(X509_getm_notAfter(made), "99991231235959Z") == 1 &&
      X509_set_pubkey(made, key_.get()) == 1 && X509_sign(made, key_.get(), nullptr) > 0);
}

void append_frame(Bytes& frames, ByteView frame, std::uint32_t settings_checksum) {
  BW_ASSERT(!frame.empty() && frame.size() <= UINT32_MAX);
  const auto header = std::bit_cast<std::array<std::uint8_t, kFrameHeaderBytes>>(
      swapped_on_big_endian(std::uint64_t{settings_checksum} << 32 | frame.size()));
  const std::size_t end = frames.size() + header.size() + aligned_size(frame.size());
  if (end > frames.capacity()) frames.reserve(std::max(end, 2 * frames.size()));
  frames.insert(frames.end(), header.begin(), header.end());
  frames.insert(frames.end(), frame.begin(), frame.end());
  frames.resize(end);
}

Channel::Channel(Role role, const TlsIdentity& own, Accepts accepts, std::size_t max_frame_bytes)
    : role_(role),
      accepts_(std::move(accepts)),
      max_frame_bytes_(max_frame_bytes),
      ssl_(SSL_new(ChannelCallbacks::context())) {
  BIO* const bio = BIO_new(ChannelCallbacks::bio_method());
  BW_ASSERT(ssl_ != nullptr && bio != nullptr);
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_.get(), bio, bio);
  SSL_set_app_data(ssl_.get(), this);
  BW_ASSERT(SSL_use_cert_and_key(ssl_.get(), own.certificate_.get(), own.key_.get(), nullptr, 1) == 1);
  if (role == Role::server) {
    SSL_set_accept_state(ssl_.get());
  } else {
    SSL_set_connect_state(ssl_.get());
    advance_handshake();
  }
}

std::nullopt_t Channel::fail() {
  state_ = State::broken;
  return std::nullopt;
}

std::size_t Channel::arrived(ByteView bytes) {
  const int messages = handshake_messages_;
  arriving_ = bytes;
  if (state_ == State::handshake) advance_handshake();
  if (state_ == State::awaits_welcome || is_open()) decrypt();
  if (state_ == State::awaits_welcome && unread().size() >= kWelcome.size()) {
    state_ = as_text(unread()).starts_with(kWelcome) ? State::open : State::broken;
    begin_ += kWelcome.size();
    pay_for_record();
  }
  arriving_ = {};
  if (is_broken()) ERR_clear_error();  // other users of OpenSSL on this thread must not find our errors
  return bytes.size() + std::exchange(reads_, 0) * kReadCost +
         static_cast<std::size_t>(handshake_messages_ - messages) * kHandshakeMessageCost;
}

void Channel::advance_handshake() {
  if (SSL_do_handshake(ssl_.get()) != 1 || is_broken()) {
    if (!has_starved(ssl_.get())) fail();
    return;
  }
  SSL_certs_clear(ssl_.get());  // the connection may outlive our key, which must then be wiped
  proven_ = claimed_;
  state_ = role_ == Role::server ? State::open : State::awaits_welcome;
  if (is_open()) write(as_bytes(kWelcome));
}

// Makes room for `bytes`, counted from the first unread byte. A large buffer is freed when its frame has been read.
void Channel::reserve_input(std::size_t bytes) {
  const ByteView kept = unread();
  if (bytes > capacity_ || capacity_ > bytes + 2 * std::size_t{SSL3_RT_MAX_PLAIN_LENGTH}) {
    capacity_ = bytes + SSL3_RT_MAX_PLAIN_LENGTH;
    auto next = std::make_unique_for_overwrite<std::uint8_t[]>(capacity_);
    std::ranges::copy(kept, next.get());
    input_ = std::move(next);
  } else if (begin_ != 0) {
    std::memmove(input_.get(), kept.data(), kept.size());
  }
  begin_ = 0;
  end_ = kept.size();
}

void Channel::decrypt() {
  const std::size_t unread_before = unread().size();
  const int messages_before = handshake_messages_;
  while (!is_broken() && !has_close_notify_ && (!arriving_.empty() || SSL_pending(ssl_.get()) > 0)) {
    reserve_input(std::max(awaited_, unread().size() + 1));
    std::size_t size = 0;
    if (SSL_read_ex(ssl_.get(), input_.get() + end_, capacity_ - end_, &size) == 1) end_ += size;
    else if (SSL_get_shutdown(ssl_.get()) != 0 && SSL_is_init_finished(ssl_.get()) == 1) has_close_notify_ = true;
    else if (!has_starved(ssl_.get())) fail();
  }

  // Only bytes of frames count towards a full record, so padding cannot make one.
  const std::size_t frame_bytes = unread().size() - unread_before;
  const std::size_t records = std::exchange(records_, 0), content_bytes = std::exchange(content_bytes_, 0);
  unpaid_records_ += records - std::min(records, frame_bytes / SSL3_RT_MAX_PLAIN_LENGTH);
  overhead_ += content_bytes - std::min(content_bytes, frame_bytes);
  overhead_ += static_cast<std::size_t>(handshake_messages_ - messages_before) * kHandshakeMessageCost;
  overhead_ += arriving_.size();  // sent after the peer has closed or broken the channel
}

// A frame pays only for a record that has arrived with its end, so nobody can save up for a burst of records.
void Channel::pay_for_record() {
  if (unpaid_records_ > 0) --unpaid_records_;
}

std::size_t Channel::take_last_overhead() {
  return take_overhead() + std::exchange(unpaid_records_, 0) * kRecordCost + unread().size();
}

std::optional<Channel::Frame> Channel::next_frame() {
  const std::optional<Frame> frame = split_frame();
  if (frame) pay_for_record();
  else overhead_ += std::exchange(unpaid_records_, 0) * kRecordCost;
  return frame;
}

std::optional<Channel::Frame> Channel::split_frame() {
  if (!is_open()) return std::nullopt;
  Reader in(unread());
  const std::size_t size = in.u32();
  const std::uint32_t settings_checksum = in.u32();
  if (in.failed()) {
    if (input_ != nullptr) reserve_input(kFrameHeaderBytes);
    return std::nullopt;
  }
  if (size > max_frame_bytes_) return fail();
  awaited_ = kFrameHeaderBytes + (size == 0 ? TransportPublicKey::kSize + Signature::kSize : aligned_size(size));
  if (unread().size() < awaited_) {
    reserve_input(awaited_);
    return std::nullopt;
  }
  begin_ += std::exchange(awaited_, 0);
  if (size != 0) return Frame{in.raw(size), settings_checksum};
  claimed_ = in.fixed<TransportPublicKey>();
  proof_ = in.fixed<Signature>();
  if (claimed_ == proven_ || ++key_changes_ > kMaxKeyChanges) return fail();
  return Frame{};
}

bool Channel::is_from(const TransportPublicKey& key) {
  if (!is_open() || key != claimed_) return false;
  if (claimed_ == proven_) return true;
  const Digest digest = key_change_digest(role_ == Role::client ? Role::server : Role::client, key);
  if (verify_ed25519(PublicKey{key.bytes}, digest.view(), proof_) || mutant(Mutant::key_change_unchecked))
    proven_ = key;
  else fail();
  return is_open();
}

Digest Channel::key_change_digest(Role signer, const TransportPublicKey& key) const {
  constexpr std::string_view kLabel = "EXPORTER-breakwater-key-change";
  Digest exporter;
  BW_ASSERT(SSL_export_keying_material(ssl_.get(), exporter.bytes.data(), exporter.bytes.size(), kLabel.data(),
                                       kLabel.size(), nullptr, 0, 0) == 1);
  return hash("key change", Writer().u8(static_cast<std::uint8_t>(signer)).fixed(key).fixed(exporter).bytes());
}

void Channel::change_key(const TlsIdentity& next) {
  const TransportPublicKey key = next.public_key();
  write(Writer().u64(0).fixed(key).fixed(next.signer_.sign(key_change_digest(role_, key).view())).bytes());
}

void Channel::turn_away() {
  if (is_open() && SSL_shutdown(ssl_.get()) < 0) ERR_clear_error();
}

void Channel::write(ByteView frames) {
  BW_ASSERT(is_open());
  const std::size_t records = 1 + frames.size() / SSL3_RT_MAX_PLAIN_LENGTH;
  output_.reserve(output_.size() + frames.size() + records * (SSL3_RT_HEADER_LENGTH + kRecordTrailerBytes));
  std::size_t size = 0;
  if (SSL_write_ex(ssl_.get(), frames.data(), frames.size(), &size) == 1 && size == frames.size()) return;
  fail();
  ERR_clear_error();
}

}  // namespace breakwater
