#include "net/codec/frame_pack.hpp"

#include <algorithm>

#include "core/assert.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kAlignment = 8;

constexpr std::size_t padded(std::size_t size) { return (size + kAlignment - 1) / kAlignment * kAlignment; }

// Little-endian, like everything on the wire.
std::uint32_t read_u32(ByteView bytes) {
  return static_cast<std::uint32_t>(bytes[0]) | static_cast<std::uint32_t>(bytes[1]) << 8 |
         static_cast<std::uint32_t>(bytes[2]) << 16 | static_cast<std::uint32_t>(bytes[3]) << 24;
}

bool all_zero(ByteView bytes) {
  return std::ranges::all_of(bytes, [](std::uint8_t byte) { return byte == 0; });
}

}  // namespace

FramePack::FramePack(std::int64_t max_bytes, std::uint32_t fingerprint)
    : max_bytes_(std::min(kMaxPackedBytes, static_cast<std::size_t>(std::max<std::int64_t>(max_bytes, 0)))),
      fingerprint_(fingerprint) {}

bool FramePack::has_capacity(ByteView frame) const {
  if (frames_ == 0) return true;
  return frames_ < kMaxFramesPerPack && bytes_.size() + kPackHeaderBytes + padded(frame.size()) <= max_bytes_;
}

void FramePack::add(ByteView frame) {
  BW_ASSERT(!frame.empty() && has_capacity(frame) && frame.size() <= UINT32_MAX);
  for (const std::size_t word : {frame.size(), std::size_t{fingerprint_}}) {
    for (std::size_t i = 0; i < 4; ++i) bytes_.push_back(static_cast<std::uint8_t>(word >> (8 * i)));
  }
  bytes_.insert(bytes_.end(), frame.begin(), frame.end());
  bytes_.resize(bytes_.size() + padded(frame.size()) - frame.size());
  ++frames_;
}

void FramePack::clear() {
  if (bytes_.size() > kMaxPackedBytes) bytes_ = Bytes();
  bytes_.clear();
  frames_ = 0;
}

std::uint32_t fingerprint_of_pack(ByteView part) {
  return part.size() < kPackHeaderBytes ? 0 : read_u32(part.subspan(4));
}

std::optional<std::vector<ByteView>> unpack_frames(ByteView part, std::uint32_t fingerprint) {
  std::vector<ByteView> frames;
  const std::size_t max_frames = part.size() > kMaxPackedBytes ? 1 : kMaxFramesPerPack;
  while (!part.empty()) {
    if (part.size() < kPackHeaderBytes || frames.size() == max_frames) return std::nullopt;
    const std::size_t size = read_u32(part);
    if (size == 0 || fingerprint_of_pack(part) != fingerprint) return std::nullopt;
    part = part.subspan(kPackHeaderBytes);
    if (padded(size) > part.size() || !all_zero(part.subspan(size, padded(size) - size))) return std::nullopt;
    frames.push_back(part.first(size));
    part = part.subspan(padded(size));
  }
  if (frames.empty()) return std::nullopt;
  return frames;
}

}  // namespace breakwater
