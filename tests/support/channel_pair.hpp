// Two channels that talk to each other in memory.
#pragma once

#include <vector>

#include "net/transport/channel.hpp"

namespace breakwater::testing {

inline TransportKeyPair new_transport_key_pair() { return SecretKeys::random().channel(); }

inline Bytes framed(std::string_view frame) {
  Bytes bytes;
  append_frame(bytes, as_bytes(frame));
  return bytes;
}

// Gives `bytes` to the channel in pieces, and returns its frames. A key change is an empty one.
inline std::vector<std::string> deliver(Channel& channel, ByteView bytes, std::size_t piece = 8192) {
  std::vector<std::string> frames;
  for (std::size_t at = 0; at < bytes.size(); at += piece) {
    channel.arrived(bytes.subspan(at, std::min(piece, bytes.size() - at)));
    while (const auto frame = channel.next_frame()) frames.emplace_back(as_text(frame->bytes));
  }
  return frames;
}

// Each side accepts only the other's key.
struct ChannelPair {
  static constexpr int kFlights = 4;
  static const TlsIdentity& identity(bool of_server) {
    static const TlsIdentity of_client(new_transport_secret_key()), other(new_transport_secret_key());
    return of_server ? other : of_client;
  }
  static Channel::Accepts only(const TlsIdentity& peer) {
    return [key = peer.public_key()](const TransportPublicKey& shown) { return shown == key; };
  }

  // Delivers the first `flights` of the handshake.
  explicit ChannelPair(int flights = kFlights, std::size_t max_frame_bytes = 1 << 20)
      : client(Channel::Role::client, identity(false), only(identity(true)), max_frame_bytes),
        server(Channel::Role::server, identity(true), only(identity(false)), max_frame_bytes) {
    for (int flight = 0; flight < flights; ++flight) deliver(sender(flight + 1), sender(flight).take_output());
  }
  Channel& sender(int flight) { return flight % 2 == 0 ? client : server; }

  Channel client, server;
};

}  // namespace breakwater::testing
