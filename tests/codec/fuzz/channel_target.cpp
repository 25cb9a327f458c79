// A peer that follows the handshake for some steps, and then sends the fuzzer's bytes.
#include <algorithm>

#include "core/assert.hpp"
#include "net/transport/channel.hpp"
#include "tests/codec/fuzz/targets.hpp"

namespace breakwater::fuzz {

// Input: steps u8 | piece size u8 | mask. The mask is XORed with the honest peer's next bytes, and the rest of the mask
// follows unchanged. So zeros give the genuine bytes, and the fuzzer can reach the code behind each check.
bool channel(ByteView bytes) {
  constexpr std::size_t kMaxBytes = 4096, kMaxHeld = 32 << 10;
  static const TransportKeyPair client_keys = new_transport_key_pair(), server_keys = new_transport_key_pair();
  if (bytes.size() < 2) return false;
  const std::size_t steps = bytes[0] % 6, piece = bytes[1] + std::size_t{1};
  const ByteView mask = bytes.subspan(2);
  const Bytes message = to_bytes("the only genuine message");

  std::array ends{Channel::of_server(server_keys, kMaxBytes),
                  Channel::of_client(client_keys, server_keys.public_key, kMaxBytes)};
  ends[1].arrived(ends[0].opening());
  Bytes next = ends[1].opening();
  for (std::size_t step = 0; step < std::min<std::size_t>(steps, 4); ++step) {
    ends[step % 2].arrived(next);
    next = ends[step % 2].step();
  }
  Channel& victim = ends[steps % 2];
  if (victim.is_open()) next = ends[1 - steps % 2].seal(message);
  next.resize(std::max(next.size(), mask.size()));
  for (std::size_t i = 0; i < mask.size(); ++i) next[i] ^= mask[i];

  Bytes buffer;
  std::size_t taken = 0;  // steps and messages
  for (std::size_t at = 0; at < next.size(); at += piece) {
    victim.arrived(ByteView(next).subspan(at, std::min(piece, next.size() - at)));
    while (victim.has_step()) {
      victim.step();
      taken += victim.is_broken() ? 0 : 1;
    }
    for (; const auto received = victim.next_message(buffer); ++taken)
      BW_ASSERT(std::ranges::equal(*received, message));
    BW_ASSERT(victim.held_bytes() <= kMaxHeld);
  }
  BW_ASSERT(taken <= 1);  // only one was genuine
  return taken == 1;
}

}  // namespace breakwater::fuzz
