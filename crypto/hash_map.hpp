// A hash map for keys that clients, peers or operators choose.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "core/assert.hpp"
#include "core/bytes.hpp"

namespace breakwater {

using HashKey = FixedBytes<struct HashKeyTag, 16>;

// Derives a hash key. `seed` must be unknown to those who fill the table, for example random_u64() of
// crypto/transport_key.hpp.
HashKey hash_key_from(std::uint64_t seed);

// SipHash-2-4 (Aumasson & Bernstein, 2012) by libsodium's crypto_shorthash. Without the key, nobody can choose inputs
// that share a bucket and make look-ups slow. Any thread; crypto_init() need not have run.
// The operators are not noexcept on purpose: libstdc++ then stores each hash, and does not compute it again.
struct KeyedHash {
  using is_transparent = void;  // a std::string_view finds a std::string

  HashKey key;

  std::size_t operator()(std::string_view text) const;
};

// A map from texts, for look-ups only. It cannot be iterated, so no result depends on the
// hash key, and each replica may have its own. Each call hashes its key once. A pointer to a value is valid until its
// key is removed. Several threads may read while none writes.
template <class Value>
class HashMap {
 public:
  explicit HashMap(const HashKey& hash_key) : values_(0, KeyedHash{hash_key}) {}

  // Returns null if the key is absent.
  Value* find(std::string_view key) {
    const auto it = values_.find(key);
    return it == values_.end() ? nullptr : &it->second;
  }
  const Value* find(std::string_view key) const {
    const auto it = values_.find(key);
    return it == values_.end() ? nullptr : &it->second;
  }

  // Adds `value` unless the key is present. Returns the key's value, and whether it was added.
  std::pair<Value*, bool> insert(const std::string& key, Value&& value) {
    const auto [it, is_new] = values_.try_emplace(key, std::move(value));
    return {&it->second, is_new};
  }

  // Removes the key and returns its value. The caller guarantees that the key is present.
  Value extract(const std::string& key) {
    auto node = values_.extract(key);
    BW_ASSERT(!node.empty());
    return std::move(node.mapped());
  }

 private:
  std::unordered_map<std::string, Value, KeyedHash, std::equal_to<>> values_;
};

}  // namespace breakwater
