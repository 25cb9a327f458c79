// Mutations of messages, for either protocol, in the style of ByzzFuzz (Winter et al., OOPSLA 2023).
#pragma once

#include <algorithm>
#include <vector>

#include "core/engine.hpp"
#include "core/random.hpp"

namespace breakwater::adversary {

// small: one field moves a little, or takes a value that it had in another message. any: it takes any value at all.
enum class Scope { small, any };

// The most recently seen values of one kind. A new value replaces the oldest.
template <class T>
class Seen {
 public:
  void add(T value) {
    if (values_.size() < kKept) {
      values_.push_back(std::move(value));
    } else {
      values_[next_++ % kKept] = std::move(value);
    }
  }
  // Null when there is none yet.
  const T* any(Random& random) const { return values_.empty() ? nullptr : &values_[random.below(values_.size())]; }

 private:
  static constexpr std::size_t kKept = 32;
  std::vector<T> values_;
  std::size_t next_ = 0;
};

// Removes an item, duplicates an item, or swaps two items.
template <class T>
void rearrange(std::vector<T>& list, Random& random) {
  if (list.empty()) return;
  const auto at = list.begin() + static_cast<std::ptrdiff_t>(random.below(list.size()));
  switch (random.below(3)) {
    case 0: list.erase(at); break;
    case 1: list.push_back(T(*at)); break;
    default: std::iter_swap(list.begin(), at); break;
  }
}

Digest random_digest(Random& random);

// Changes a replica's message into a different one. Deterministic: the same messages in the same order get the same
// mutations. One thread.
class MessageMutator {
 public:
  MessageMutator(ReplicaId self, std::uint64_t seed) : random_(seed + self.value * 0x9e3779b97f4a7c15ull) {}
  virtual ~MessageMutator() = default;

  // Remembers the values in a message that came in or goes out.
  virtual void observe(const Message& message) = 0;
  // Returns a changed copy, or `message` itself if it belongs to another protocol.
  virtual MessagePtr mutated(const MessagePtr& message, Scope scope) = 0;
  Random& random() { return random_; }

 protected:
  void observe_batch(const BatchPtr& batch);
  std::uint64_t moved(std::uint64_t value, const Seen<std::uint64_t>& others, Scope scope);
  BatchPtr other_batch(const BatchPtr& batch, Scope scope);

  Random random_;
  Seen<BatchPtr> batches_;
  Seen<RequestPtr> requests_;
};

}  // namespace breakwater::adversary
