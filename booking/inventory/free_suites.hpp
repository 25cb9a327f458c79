// Which suites of a class are free.
#pragma once

#include <bit>
#include <cstdint>
#include <optional>
#include <vector>

namespace breakwater::booking {

// A set of small numbers that finds its lowest member quickly. It has one bit per number, and a second level with one
// bit per nonzero word. For 10,000 suites, the search covers only three words of that level. One thread.
class FreeSuites {
 public:
  std::size_t size() const {
    std::size_t count = 0;
    for (const std::uint64_t word : bits_) count += static_cast<std::size_t>(std::popcount(word));
    return count;
  }
  // For a small count, this is quicker than size().
  bool has_at_least(std::size_t count) const {
    for (std::uint32_t from = 0; count > 0; --count) {
      const std::optional<std::uint32_t> member = lowest_from(from);
      if (!member) return false;
      from = *member + 1;
    }
    return true;
  }
  // Returns the lowest member that is at least `rank`.
  std::optional<std::uint32_t> lowest_from(std::uint32_t rank) const {
    std::size_t word = rank / kBits;
    std::uint64_t bits = from_bit(bits_, rank);
    if (bits == 0) {
      std::size_t at = (word + 1) / kBits;
      std::uint64_t filled = from_bit(filled_, word + 1);
      while (filled == 0 && ++at < filled_.size()) filled = filled_[at];
      if (filled == 0) return std::nullopt;
      word = lowest_bit(at, filled);
      bits = bits_[word];
    }
    return static_cast<std::uint32_t>(lowest_bit(word, bits));
  }
  void prefetch() const {
    __builtin_prefetch(bits_.data());
    __builtin_prefetch(filled_.data());
  }
  void insert(std::uint32_t rank) {
    set(bits_, rank);
    set(filled_, rank / kBits);
  }
  void erase(std::uint32_t rank) {
    const std::size_t word = rank / kBits;
    if (word >= bits_.size()) return;
    bits_[word] &= ~bit_of(rank);
    if (bits_[word] == 0) filled_[word / kBits] &= ~bit_of(word);
  }

 private:
  static constexpr std::size_t kBits = 64;
  using Words = std::vector<std::uint64_t>;

  static std::uint64_t bit_of(std::size_t number) { return std::uint64_t{1} << (number % kBits); }
  static void set(Words& words, std::size_t number) {
    if (number / kBits >= words.size()) words.resize(number / kBits + 1, 0);
    words[number / kBits] |= bit_of(number);
  }
  // The word of `number`, without the bits below it.
  static std::uint64_t from_bit(const Words& words, std::size_t number) {
    return number / kBits < words.size() ? words[number / kBits] & ~(bit_of(number) - 1) : 0;
  }
  static std::size_t lowest_bit(std::size_t word, std::uint64_t bits) {
    return word * kBits + static_cast<std::size_t>(std::countr_zero(bits));
  }

  Words bits_;
  Words filled_;  // one bit for each word of `bits_`, set if that word is not zero
};

}  // namespace breakwater::booking
