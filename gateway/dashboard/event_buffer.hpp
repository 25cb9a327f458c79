// The events that the dashboard can ask for: the latest ones of a live group, or all of a recording.
#pragma once

#include <chrono>
#include <filesystem>
#include <mutex>

#include "node/events/ring_buffer.hpp"
#include "node/os/clocks.hpp"

namespace breakwater::gateway {

inline std::uint64_t wall_ms() { return kSystemClocks.wall_ms(); }

// Each replica has a ring buffer of its own, so a Byzantine one pushes out only its own events. Any thread may call it.
class EventBuffer {
 public:
  static constexpr std::size_t kMaxInAnswer = 2000, kMaxBytesInAnswer = 256 * 1024;

  EventBuffer();
  // Reads a whole file of events. Throws UserError.
  explicit EventBuffer(const std::filesystem::path& recording);

  void add(const events::Event& event);
  void note(const std::string& text) { add({"note", wall_ms(), std::nullopt, {{"text", text.substr(0, 1000)}}}); }

  // Returns the lines numbered above `n`, for a viewer. It stops after `limit` lines, or once it has `bytes` bytes.
  std::string after(std::uint64_t n, std::size_t limit = kMaxInAnswer, std::size_t bytes = kMaxBytesInAnswer);
  std::string all() { return after(0, SIZE_MAX, SIZE_MAX); }
  // True for some seconds after a viewer has asked.
  bool is_watched() const;
  // An id that differs with each start of a gateway, so that a page does not mix the events of two runs.
  const std::string& run() const { return run_; }

 private:
  const std::string run_ = std::to_string(wall_ms());
  mutable std::mutex mutex_;
  const events::RingBuffer::Capacity capacity_;
  std::map<std::optional<ReplicaId>, events::RingBuffer> rings_;
  std::uint64_t last_;  // the last event's number; it starts from the clock, so no two runs share a number
  std::optional<std::chrono::steady_clock::time_point> asked_at_;
};

}  // namespace breakwater::gateway
