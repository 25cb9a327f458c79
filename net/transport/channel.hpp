// One TLS connection without its socket: the caller passes bytes in, and sends those that come out. Internal to net/.
//
// A transport key signs four kinds of things: a TLS handshake, its own certificate, a key change and a proof of
// possession. The first begins with 64 spaces and the second with a DER tag, and both are longer than 32 bytes. The
// other two are digests of 32 bytes under different labels. So no signature of one kind is valid as another.
//
// A member takes a new transport key at each reconfiguration. So it sends a key change on each open connection: the new
// public key, and that key's signature on the connection's TLS exporter (RFC 8446, §7.5) and on the sender's role. The
// receiver learns from the chain which key it must expect. It closes a connection that has not proved that key within a
// second, and one that carries more than 64 key changes. This is safe because:
//
// - The exporter is a secret of this connection's two ends, and each side computes it itself. So a key change is
//   useless on another connection. A thief of the old key who sits in the middle has two connections, with two
//   exporters, and cannot pass one on.
// - The signature names the role, so a side's own key change cannot be sent back to it.
// - TLS keeps the order. A member sends the key change after its last frame of the old configuration, and before its
//   first of the new one. No key belongs to two configurations. So no frame counts in a configuration that it was not
//   sent in.
// - The receiver checks the signature only for a key that it expects, and a key can be proved only once in a row. So a
//   liar cannot make it check signatures.
#pragma once

#include <openssl/types.h>

#include <functional>
#include <memory>

#include "crypto/keys.hpp"

namespace breakwater {

struct OpenSslDeleter {
  void operator()(SSL* ssl) const;
  void operator()(X509* certificate) const;
  void operator()(EVP_PKEY* key) const;
};

// A transport key with its self-signed certificate. The secret is wiped on destruction. The constructor throws
// std::runtime_error if this machine's OpenSSL lacks an algorithm.
class TlsIdentity {
 public:
  explicit TlsIdentity(const TransportSecretKey& secret);
  TransportPublicKey public_key() const { return {signer_.public_key().bytes}; }

 private:
  friend class Channel;
  SigningKey signer_;
  std::unique_ptr<EVP_PKEY, OpenSslDeleter> key_;
  std::unique_ptr<X509, OpenSslDeleter> certificate_;
};

// Appends a frame to `frames`, in the layout that Channel::write() takes. The frame must not be empty.
void append_frame(Bytes& frames, ByteView frame, std::uint32_t settings_checksum = 0);

// TLS 1.3 with a certificate on both sides (docs/design/overload.md, "TLS"). Inside it, the server first says
// "welcome\n", because TLS does not tell a client that its key was accepted. After that both sides send, little-endian:
//
//   a frame        size u32 | settings checksum u32 | the frame | padding up to a multiple of 8
//   a key change   0 u32    | 0 u32     | the new key, 32 | its signature, 64
//
// The settings checksum covers the settings that the group must share, and is 0 unless a member sends the frame. Other
// input breaks the channel for good. One thread.
class Channel {
 public:
  enum class Role : std::uint8_t { client, server };
  using Accepts = std::function<bool(const TransportPublicKey&)>;
  // The handshake fails unless `accepts` returns true for the peer's key. A client has bytes to send at once.
  Channel(Role role, const TlsIdentity& own, Accepts accepts, std::size_t max_frame_bytes);
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  // Takes received bytes: advances the handshake, and decrypts. Returns the work done, to count against kBytesPerPoll.
  std::size_t arrived(ByteView bytes);
  // Returns the bytes to send; after a failed handshake, an alert. The caller must send all of them, in this order.
  Bytes take_output() { return std::exchange(output_, {}); }
  bool has_output() const { return !output_.empty(); }
  bool is_open() const { return state_ == State::open; }
  bool is_broken() const { return state_ == State::broken; }

  // For these two, the caller guarantees that the channel is open. `frames` come from append_frame().
  void write(ByteView frames);
  void change_key(const TlsIdentity& next);
  // A server says with TLS's close_notify that it ends the connection for want of room. Send nothing after it.
  void turn_away();
  bool was_turned_away() const { return has_close_notify_; }

  struct Frame {
    ByteView bytes;  // aligned to 8 bytes; valid until the next call of arrived() or next_frame()
    std::uint32_t settings_checksum = 0;
    bool is_key_change() const { return bytes.empty(); }
  };
  // Call it until it returns nothing, before more bytes arrive. After a key change, ask is_from() again.
  std::optional<Frame> next_frame();
  // The key that the peer says it has. Only is_from() proves it.
  const TransportPublicKey& claimed_key() const { return claimed_; }
  // True if the channel is open, and its next frames come from the holder of `key`. A false proof breaks the channel.
  bool is_from(const TransportPublicKey& key);
  // True if the peer's program has another wire version, which is the serial number of its certificate. Such a peer
  // ignores all our frames without an answer, so only this can tell the user why.
  bool has_other_wire_version() const { return has_other_wire_version_; }
  // The full size of the frame that has arrived only in part, or 0.
  std::size_t partial_bytes() const { return awaited_; }

  // Returns the overhead (see ReceiveOverhead) since the last call. A frame's price includes the record in which it
  // ends, and one for each 16 KiB. write() makes no other records, so a peer that uses it causes no overhead.
  std::size_t take_overhead() { return std::exchange(overhead_, 0); }
  // The same for a channel that ends. It adds what has arrived, but has not left next_frame().
  std::size_t take_last_overhead();

 private:
  friend struct ChannelCallbacks;
  enum class State : std::uint8_t { handshake, awaits_welcome, open, broken };
  void advance_handshake();
  void decrypt();
  void pay_for_record();
  std::optional<Frame> split_frame();
  void reserve_input(std::size_t bytes);
  ByteView unread() const { return {input_.get() + begin_, end_ - begin_}; }
  Digest key_change_digest(Role signer, const TransportPublicKey& key) const;
  std::nullopt_t fail();

  const Role role_;
  const Accepts accepts_;
  const std::size_t max_frame_bytes_;
  State state_ = State::handshake;
  TransportPublicKey claimed_, proven_;
  Signature proof_;  // the signature that came with `claimed_`, while that differs from `proven_`
  int handshake_messages_ = 0, handshake_records_ = 0, key_changes_ = 0;
  bool has_other_wire_version_ = false, has_close_notify_ = false;

  ByteView arriving_;  // the received bytes that OpenSSL has not read yet; set only during arrived()
  std::size_t reads_ = 0;
  std::size_t record_bytes_ = 0;                 // of the record that is arriving, without its header
  std::size_t records_ = 0, content_bytes_ = 0;  // decrypted during this arrived(), with their padding
  std::size_t unpaid_records_ = 0;               // short records, less the frames that have ended in them
  std::size_t overhead_ = 0;
  Bytes output_;
  std::unique_ptr<std::uint8_t[]> input_;  // decrypted; a vector would touch all its memory at once
  std::size_t capacity_ = 0, begin_ = 0, end_ = 0, awaited_ = 0;
  std::unique_ptr<SSL, OpenSslDeleter> ssl_;
};

}  // namespace breakwater
