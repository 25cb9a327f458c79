// Packs several frames into one ZeroMQ message. Even a small message costs a hand-over to the I/O thread, an encryption
// and a system call. Pure functions; any thread.
#pragma once

#include <optional>
#include <vector>

#include "core/bytes.hpp"

namespace breakwater {

// Layout, per frame: length u32 | fingerprint u32 | the frame | zeros up to a multiple of 8. So a decoder can read each
// frame in place, and a list of frames has exactly one encoding. Both sides must use the same fingerprint. Between
// replicas it is derived from the group's rules; otherwise it is 0.
inline constexpr std::size_t kPackHeaderBytes = 8;
inline constexpr std::size_t kMaxFramesPerPack = 256;
inline constexpr std::size_t kMaxPackedBytes = 256 * 1024;  // for a pack of more than one frame

// The largest pack for a receiver whose frames have `frame_bytes` at most.
constexpr std::size_t max_pack_bytes(std::int64_t frame_bytes) {
  return static_cast<std::size_t>(frame_bytes) + 2 * kPackHeaderBytes;
}

// Collects frames until they are sent together.
class FramePack {
 public:
  // `max_bytes` is the receiver's limit. It applies if it is below kMaxPackedBytes.
  explicit FramePack(std::int64_t max_bytes, std::uint32_t fingerprint = 0);

  // True if the frame may be added. The first frame always fits.
  bool has_capacity(ByteView frame) const;
  // The caller guarantees that the frame is not empty, and has_capacity().
  void add(ByteView frame);
  bool empty() const { return frames_ == 0; }
  std::size_t frames() const { return frames_; }
  ByteView bytes() const { return bytes_; }
  // A small pack keeps its memory for reuse.
  void clear();

 private:
  std::size_t max_bytes_;
  std::uint32_t fingerprint_;
  Bytes bytes_;
  std::size_t frames_ = 0;
};

// Returns views of the message's frames, in order. Returns nothing unless it is exactly one pack with this fingerprint.
std::optional<std::vector<ByteView>> unpack_frames(ByteView part, std::uint32_t fingerprint = 0);
// Returns the fingerprint of the first frame, or 0 if there is no frame.
std::uint32_t fingerprint_of_pack(ByteView part);

}  // namespace breakwater
