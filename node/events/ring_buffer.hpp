// A bounded buffer of the latest trace events of one source.
#pragma once

#include <deque>

#include "node/events/event.hpp"

namespace breakwater::events {

// When full, it drops the oldest event, and never waits for a reader. Ordinary and notable events have separate queues,
// so that the former do not push out the latter. Gaps in the numbers tell a reader what it missed. One thread.
class RingBuffer {
 public:
  struct Capacity {
    std::size_t usual, notable;
    std::size_t bytes;  // the most that each of the two queues may hold
  };
  using Line = std::pair<std::uint64_t, std::string>;  // an event's number, and its JSON

  explicit RingBuffer(Capacity capacity) : capacity_(capacity) {}

  // The caller guarantees that the numbers increase.
  void add(const Event& event, std::uint64_t n);
  // Appends to `out` the lines numbered above `n`: the first `limit` ordinary ones, and the first `limit` notable ones.
  // The pointers are valid until the next add().
  void collect(std::uint64_t n, std::size_t limit, std::vector<const Line*>& out) const;

 private:
  struct Queue {
    std::deque<Line> lines;
    std::size_t bytes = 0;
  };
  Capacity capacity_;
  Queue usual_, notable_;
};

// Joins the lines in the order of their numbers, each with a newline. Stops after `limit` lines, or at `bytes`.
std::string joined(std::vector<const RingBuffer::Line*> lines, std::size_t limit = SIZE_MAX,
                   std::size_t bytes = SIZE_MAX);

}  // namespace breakwater::events
