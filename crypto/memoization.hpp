// Memoizes costly elliptic-curve calculations on one thread. It speeds up the simulator, whose replicas all check the
// same reconfigurations, and derive the same public keys again and again.
#pragma once

#include <map>
#include <utility>

#include "crypto/hash/digest.hpp"

namespace breakwater {

// While a scope exists, its thread keeps every result of memoized(). The cache is unbounded, so real replicas use none.
class MemoizationScope {
 public:
  MemoizationScope() : outer_(std::exchange(active_, this)) {}
  ~MemoizationScope() { active_ = outer_; }
  MemoizationScope(const MemoizationScope&) = delete;
  MemoizationScope& operator=(const MemoizationScope&) = delete;

  // Returns calculate(), from the cache if possible. name() must return a digest of all the inputs of calculate().
  template <class Name, class Calculate>
  static auto memoized(Name name, Calculate calculate) {
    if (active_ == nullptr) return calculate();
    decltype(calculate()) result;
    static_assert(std::is_trivially_copyable_v<decltype(result)>);
    const auto [kept, is_new] = active_->results_.try_emplace(name(), sizeof result);
    if (is_new) std::memcpy(kept->second.data(), &(result = calculate()), sizeof result);
    else std::memcpy(&result, kept->second.data(), sizeof result);
    return result;
  }

 private:
  static inline thread_local MemoizationScope* active_ = nullptr;
  MemoizationScope* outer_;
  std::map<Digest, Bytes> results_;
};

}  // namespace breakwater
