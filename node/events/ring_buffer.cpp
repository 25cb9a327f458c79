#include "node/events/ring_buffer.hpp"

#include <algorithm>

namespace breakwater::events {

void RingBuffer::add(const Event& event, std::uint64_t n) {
  const bool notable = is_notable(event);
  Queue& queue = notable ? notable_ : usual_;
  queue.bytes += queue.lines.emplace_back(n, line_of(event, n)).second.size();
  while (queue.lines.size() > (notable ? capacity_.notable : capacity_.usual) || queue.bytes > capacity_.bytes) {
    queue.bytes -= queue.lines.front().second.size();
    queue.lines.pop_front();
  }
}

void RingBuffer::collect(std::uint64_t n, std::size_t limit, std::vector<const Line*>& out) const {
  for (const Queue* queue : {&usual_, &notable_}) {
    auto line = std::ranges::upper_bound(queue->lines, n, {}, &Line::first);
    for (std::size_t taken = 0; line != queue->lines.end() && taken < limit; ++line, ++taken) out.push_back(&*line);
  }
}

std::string joined(std::vector<const RingBuffer::Line*> lines, std::size_t limit, std::size_t bytes) {
  std::ranges::sort(lines, {}, &RingBuffer::Line::first);
  std::string text;
  for (std::size_t i = 0; i < std::min(lines.size(), limit) && text.size() < bytes; ++i)
    text += lines[i]->second + "\n";
  return text;
}

}  // namespace breakwater::events
