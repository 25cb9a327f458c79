// A hash map without an order to depend on.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace breakwater {

// A map for look-ups only. It cannot be iterated, because the order would differ between replicas. In the pure folders,
// only this file may use an unordered container (tests/structure).
template <class Key, class Value, class Hash = std::hash<Key>>
class HashMap {
 public:
  explicit HashMap(Hash hash = {}) : values_(0, std::move(hash)) {}

  // Returns null if the key is absent. The pointer is valid until the key is erased.
  template <class K>
  Value* find(const K& key) {
    const auto it = values_.find(key);
    return it == values_.end() ? nullptr : &it->second;
  }
  template <class K>
  const Value* find(const K& key) const {
    const auto it = values_.find(key);
    return it == values_.end() ? nullptr : &it->second;
  }
  template <class K>
  bool contains(const K& key) const {
    return values_.contains(key);
  }
  Value& operator[](const Key& key) { return values_[key]; }
  void erase(const Key& key) { values_.erase(key); }
  // For tests: the size of the largest bucket.
  std::size_t max_bucket_size() const {
    std::size_t longest = 0;
    for (std::size_t i = 0; i < values_.bucket_count(); ++i) longest = std::max(longest, values_.bucket_size(i));
    return longest;
  }

 private:
  std::unordered_map<Key, Value, Hash, std::equal_to<>> values_;
};

// Hashes numbers that others choose. Without a secret, an attacker could put many numbers into one bucket and make
// look-ups slow. The secret affects no result, so each replica may have its own.
// Sites often number their bookings one after another. So only the start of each run of 64 numbers is secret, and
// the run fills neighbouring buckets, which the processor has in its cache. In a table of 64 buckets or more, a run
// adds at most one number to a bucket.
struct SecretHash {
  static constexpr std::uint64_t kRun = 64;
  std::uint64_t secret = 0;
  std::size_t operator()(std::uint64_t number) const { return mixed((number / kRun) ^ secret) + number % kRun; }

 private:
  static std::uint64_t mixed(std::uint64_t bits) {  // the last step of MurmurHash3
    bits = (bits ^ bits >> 33) * 0xff51afd7ed558ccd;
    bits = (bits ^ bits >> 33) * 0xc4ceb9fe1a85ec53;
    return bits ^ bits >> 33;
  }
};

// Allows looking up a string key by a string view.
struct TextHash {
  using is_transparent = void;
  std::size_t operator()(std::string_view text) const { return std::hash<std::string_view>{}(text); }
};
template <class Value>
using TextHashMap = HashMap<std::string, Value, TextHash>;

}  // namespace breakwater
