// Byte strings, fixed-size byte types and the canonical little-endian layout.
//
// Everything that is signed, hashed or stored uses this layout; what crosses a socket is framed by the
// FlatBuffers schema in net/ (docs/design/decisions.md).
#pragma once

#include <array>
#include <bit>
#include <compare>
#include <cstdint>
#include <cstring>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "breakwater/types.hpp"

namespace breakwater {

// A value of exactly N bytes. The tag keeps a digest from being passed as a key.
template <class Tag, std::size_t N>
struct FixedBytes {
  static constexpr std::size_t kSize = N;
  std::array<std::uint8_t, N> bytes{};

  auto operator<=>(const FixedBytes&) const = default;
  ByteView view() const { return bytes; }
  bool is_zero() const { return *this == FixedBytes{}; }

  // Returns nothing unless `from` has exactly N bytes.
  static std::optional<FixedBytes> from(ByteView from) {
    if (from.size() != N) return std::nullopt;
    FixedBytes out;
    std::memcpy(out.bytes.data(), from.data(), N);
    return out;
  }
};

using Digest = FixedBytes<struct DigestTag, 32>;
using Signature = FixedBytes<struct SignatureTag, 64>;
using PublicKey = FixedBytes<struct PublicKeyTag, 32>;

// Lower-case hexadecimal; `from_hex` takes either case and nothing else.
std::string to_hex(ByteView bytes);
std::optional<Bytes> from_hex(std::string_view text);

template <class U>
constexpr U swapped_on_big_endian(U v) {
  return std::endian::native == std::endian::little ? v : std::byteswap(v);
}

// Appends to a byte string it owns. Integers are little-endian; `blob` is a u32 length and the bytes.
class Writer {
 public:
  Writer() {}  // NOLINT: `short_` stays unset, because only what was written is read
  Writer(const Writer& other) { raw(other.bytes()); }
  Writer& operator=(const Writer&) = delete;

  [[gnu::always_inline]] Writer& u8(std::uint8_t v) { return little_endian(v); }
  Writer& u16(std::uint16_t v) { return little_endian(v); }
  Writer& u32(std::uint32_t v) { return little_endian(v); }
  Writer& u64(std::uint64_t v) { return little_endian(v); }
  // Writes a number for a database key: big-endian, so that the keys sort in the same order as the numbers.
  Writer& ordered_u64(std::uint64_t v) { return u64(__builtin_bswap64(v)); }
  // Seven bits in each byte, the lowest first. The highest bit says that another byte follows (LEB128).
  Writer& varint(std::uint64_t v) {
    for (; v >= 0x80; v >>= 7) u8(static_cast<std::uint8_t>(v | 0x80));
    return u8(static_cast<std::uint8_t>(v));
  }
  [[gnu::always_inline]] Writer& raw(ByteView bytes) {
    if (bytes.size() > room_.size() - size_) grow_by(bytes);
    else if (!bytes.empty()) std::memcpy(room_.data() + size_, bytes.data(), bytes.size());
    size_ += bytes.size();
    return *this;
  }
  Writer& blob(ByteView bytes) { return u32(static_cast<std::uint32_t>(bytes.size())).raw(bytes); }
  Writer& text(std::string_view text) { return blob(as_bytes(text)); }
  template <class Tag, std::size_t N>
  Writer& fixed(const FixedBytes<Tag, N>& value) {
    return raw(value.view());
  }
  void reserve(std::size_t capacity);
  std::size_t size() const { return size_; }
  // Returns what was written so far. The view is valid until the next write.
  ByteView bytes() const { return room_.first(size_); }
  // Returns what was written, and leaves the writer empty.
  Bytes take();

 private:
  template <class U>
  [[gnu::always_inline]] Writer& little_endian(U v) {
    return raw(std::bit_cast<std::array<std::uint8_t, sizeof(U)>>(swapped_on_big_endian(v)));
  }
  void grow_by(ByteView bytes);

  std::array<std::uint8_t, 128> short_;
  Bytes long_;
  std::span<std::uint8_t> room_ = short_;  // all of `short_`, or once that is full, all of `long_`
  std::size_t size_ = 0;
};

// Reads hostile bytes. A read beyond the end returns zero or nothing and latches failure; callers read a whole
// structure, then ask `finished()` once: true only if nothing failed and no byte is left over.
// The viewed bytes must outlive the reader and every view taken from it.
class Reader {
 public:
  explicit Reader(ByteView bytes) : rest_(bytes) {}

  std::uint8_t u8() { return little_endian<std::uint8_t>(); }
  std::uint16_t u16() { return little_endian<std::uint16_t>(); }
  std::uint32_t u32() { return little_endian<std::uint32_t>(); }
  std::uint64_t u64() { return little_endian<std::uint64_t>(); }
  // Reads a byte that must be 0 or 1.
  bool flag() {
    const std::uint8_t byte = u8();
    if (byte > 1) failed_ = true;
    return byte == 1;
  }
  std::uint64_t ordered_u64() { return __builtin_bswap64(u64()); }
  // Fails if the number is above `max`, or is not in the shortest form, which Writer::varint writes.
  std::uint64_t varint(std::uint64_t max = UINT64_MAX) {
    std::uint64_t v = 0;
    for (unsigned shift = 0;; shift += 7) {
      const std::uint64_t byte = u8();
      if ((shift == 63 && byte > 1) || (shift > 0 && byte == 0)) failed_ = true;
      v |= (byte & 0x7f) << shift;
      if (v > max) failed_ = true;
      if (failed_ || byte < 0x80) return failed_ ? 0 : v;
    }
  }
  ByteView raw(std::size_t size) {
    if (failed_ || size > rest_.size()) {
      failed_ = true;
      return {};
    }
    ByteView out = rest_.first(size);
    rest_ = rest_.subspan(size);
    return out;
  }
  // Reads a length and that many bytes. A length above `max` fails, so a hostile length causes no allocation.
  ByteView blob(std::size_t max) {
    const std::uint32_t size = u32();
    if (size > max) failed_ = true;
    return raw(size);
  }
  std::string text(std::size_t max) { return std::string(as_text(blob(max))); }
  // Reads a count of items of at least `item_bytes` each. Fails if the remaining bytes cannot hold that many.
  std::uint32_t count(std::size_t max, std::size_t item_bytes) {
    const std::uint32_t n = u32();
    if (n > max || n * static_cast<std::uint64_t>(item_bytes) > rest_.size()) {
      failed_ = true;
      return 0;
    }
    return failed_ ? 0 : n;
  }
  template <class Fixed>
  Fixed fixed() {
    return Fixed::from(raw(Fixed::kSize)).value_or(Fixed{});
  }
  void fail() { failed_ = true; }
  bool failed() const { return failed_; }
  bool finished() const { return !failed_ && rest_.empty(); }
  std::size_t remaining() const { return rest_.size(); }

 private:
  template <class U>
  U little_endian() {
    const ByteView bytes = raw(sizeof(U));
    if (bytes.empty()) return 0;
    U v;
    std::memcpy(&v, bytes.data(), sizeof(U));
    return swapped_on_big_endian(v);
  }
  ByteView rest_;
  bool failed_ = false;
};

}  // namespace breakwater
