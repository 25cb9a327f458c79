// The latest events of one source.
#pragma once

#include <deque>

#include "node/events/event.hpp"

namespace breakwater::events {

// It never waits for a reader: it drops the oldest event. Usual events do not push out notable ones. A reader counts
// what it has missed by the gaps in the numbers. One thread.
class RingBuffer {
 public:
  struct Capacity {
    std::size_t usual, notable;
    std::size_t bytes;  // for each of the two
  };
  using Line = std::pair<std::uint64_t, std::string>;  // with its number

  explicit RingBuffer(Capacity capacity) : capacity_(capacity) {}

  // The caller guarantees that the numbers increase.
  void add(const Event& event, std::uint64_t n);
  // Appends the lines with higher numbers than `n`: the first `limit` usual and the first `limit` notable ones.
  // They are valid until the next add().
  void collect(std::uint64_t n, std::size_t limit, std::vector<const Line*>& out) const;

 private:
  struct Queue {
    std::deque<Line> lines;
    std::size_t bytes = 0;
  };
  Capacity capacity_;
  Queue usual_, notable_;
};

// Joins the lines in the order of their numbers, each with a newline. Stops after `limit` lines, or when it has
// `bytes`.
std::string joined(std::vector<const RingBuffer::Line*> lines, std::size_t limit = SIZE_MAX,
                   std::size_t bytes = SIZE_MAX);

}  // namespace breakwater::events
