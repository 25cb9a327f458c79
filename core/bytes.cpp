#include "core/bytes.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

namespace breakwater {

void Writer::reserve(std::size_t capacity) {
  if (capacity <= room_.size()) return;
  long_.reserve(capacity);
  if (!long_.empty()) room_ = long_;
}

Bytes Writer::take() {
  if (long_.empty()) long_.assign(bytes().begin(), bytes().end());
  long_.resize(std::exchange(size_, 0));
  room_ = short_;
  return std::move(long_);
}

void Writer::grow_by(ByteView more) {
  constexpr std::size_t kMaxSpareBytes = 1024;  // small, because spare bytes must be zero-filled
  if (long_.empty()) long_.assign(bytes().begin(), bytes().end());
  long_.resize(size_);
  long_.insert(long_.end(), more.begin(), more.end());
  long_.resize(std::min(long_.capacity(), long_.size() + kMaxSpareBytes));
  room_ = long_;
}

std::string to_hex(ByteView bytes) {
  static constexpr char kDigits[] = "0123456789abcdef";
  std::string out;
  out.reserve(bytes.size() * 2);
  for (std::uint8_t b : bytes) {
    out.push_back(kDigits[b >> 4]);
    out.push_back(kDigits[b & 15]);
  }
  return out;
}

std::optional<Bytes> from_hex(std::string_view text) {
  if (text.size() % 2 != 0) return std::nullopt;
  Bytes out(text.size() / 2);
  for (std::size_t i = 0; i < out.size(); ++i) {
    const char* const digits = &text[2 * i];
    if (std::from_chars(digits, digits + 2, out[i], 16).ptr != digits + 2) return std::nullopt;
  }
  return out;
}

}  // namespace breakwater
