// Which suites of a class are free.
#pragma once

#include <bit>
#include <cstdint>
#include <vector>

#include "core/assert.hpp"

namespace breakwater::booking {

// A set of small numbers that finds its lowest member quickly. It has one bit per number, and a second level with one
// bit per nonzero word. For 10,000 places, the search covers only three words of that level. One thread.
class FreeSuites {
 public:
  bool empty() const { return first_word(filled_) == filled_.size(); }
  std::size_t size() const {
    std::size_t count = 0;
    for (const std::uint64_t word : bits_) count += static_cast<std::size_t>(std::popcount(word));
    return count;
  }
  // The caller guarantees that the set is not empty.
  std::uint32_t lowest() const {
    const std::size_t at = first_word(filled_);
    BW_ASSERT(at < filled_.size());
    const std::size_t word = lowest_bit(filled_, at);
    return static_cast<std::uint32_t>(lowest_bit(bits_, word));
  }
  void insert(std::uint32_t place) {
    set(bits_, place);
    set(filled_, place / kBits);
  }
  void erase(std::uint32_t place) {
    const std::size_t word = place / kBits;
    if (word >= bits_.size()) return;
    bits_[word] &= ~bit_of(place);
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
  static std::size_t first_word(const Words& words) {
    std::size_t at = 0;
    while (at < words.size() && words[at] == 0) ++at;
    return at;
  }
  static std::size_t lowest_bit(const Words& words, std::size_t word) {
    return word * kBits + static_cast<std::size_t>(std::countr_zero(words[word]));
  }

  Words bits_;
  Words filled_;  // one bit per word of bits_
};

}  // namespace breakwater::booking
