// The random choices of one move.
#pragma once

#include <initializer_list>
#include <numeric>
#include <vector>

#include "core/random.hpp"

namespace breakwater::fuzz {

class Dice : public Random {
 public:
  using Random::Random;

  // The caller guarantees that there is an item.
  template <class T>
  const T& one_of(const std::vector<T>& items) {
    return items[below(items.size())];
  }
  template <class T>
  T one_of(std::initializer_list<T> items) {
    return items.begin()[below(items.size())];
  }
  // Prefers the last few items.
  template <class T>
  const T& recent(const std::vector<T>& items) {
    return items[items.size() - 1 - below(std::min<std::size_t>(items.size(), one_of({1, 4, 16, 1024})))];
  }
};

// How often each kind of move comes. Every run leaves out some kinds and stresses others, because the moves of a fair
// mix undo each other (Groce et al., "Swarm Testing", 2012).
class Mix {
 public:
  // `moves` is a table whose rows have a `weight`.
  Mix(const auto& moves, Dice& dice) {
    for (const auto& move : moves) weights_.push_back(move.weight * dice.one_of({0u, 0u, 1u, 1u, 1u, 4u}));
  }
  // Returns the index of a row.
  std::size_t draw(Dice& dice) const {
    std::uint64_t rest = dice.below(std::accumulate(weights_.begin(), weights_.end(), std::uint64_t{0}));
    for (std::size_t i = 0; i < weights_.size(); rest -= weights_[i++]) {
      if (rest < weights_[i]) return i;
    }
    return 0;
  }

 private:
  std::vector<std::uint64_t> weights_;
};

}  // namespace breakwater::fuzz
