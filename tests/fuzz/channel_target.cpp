// A peer that follows the handshake for some flights, and then sends the fuzzer's bytes.
#include <algorithm>

#include "core/assert.hpp"
#include "tests/fuzz/targets.hpp"
#include "tests/support/channel_pair.hpp"

namespace breakwater::fuzz {

// Input: flights u8 | piece size u8 | mask. The mask is XORed with the honest peer's next bytes, and the rest of the
// mask follows unchanged. So zeros give the genuine bytes. After 6 and 7 flights, the peer is authenticated and
// hostile: it encrypts the mask as it is.
bool channel(ByteView bytes) {
  constexpr std::size_t kMaxFrameBytes = 4096;
  if (bytes.size() < 3) return false;
  const int flights = bytes[0] % 8;
  const std::size_t piece = bytes[1] + std::size_t{1};
  const ByteView mask = bytes.subspan(2);
  const std::string genuine = "the only genuine frame";
  testing::ChannelPair pair(std::min(flights, testing::ChannelPair::kFlights), kMaxFrameBytes);
  Channel &peer = pair.sender(flights), &victim = pair.sender(flights + 1);

  if (flights >= 6) {
    peer.write(mask);
    const std::vector<std::string> frames = testing::deliver(victim, peer.take_output(), piece);
    for (const std::string& frame : frames) BW_ASSERT(frame.size() <= kMaxFrameBytes);
    BW_ASSERT(victim.partial_bytes() <= kMaxFrameBytes + 8);
    return !frames.empty();
  }
  if (flights >= testing::ChannelPair::kFlights) peer.write(testing::framed(genuine));
  Bytes next = peer.take_output();
  next.resize(std::max(next.size(), mask.size()));
  for (std::size_t i = 0; i < mask.size(); ++i) next[i] ^= mask[i];
  const std::vector<std::string> frames = testing::deliver(victim, next, piece);
  BW_ASSERT(frames.empty() || (flights >= testing::ChannelPair::kFlights && frames == std::vector{genuine}));
  return !victim.is_broken();
}

}  // namespace breakwater::fuzz
