#include "gateway/dashboard/event_buffer.hpp"

#include <fmt/format.h>

#include <sstream>

#include "sdk/config/user_error.hpp"
#include "store/files/input_file.hpp"

namespace breakwater::gateway {

namespace {
constexpr std::chrono::seconds kWatchedFor{10};
constexpr InputKind kRecording{.name = "a recording",
                               .max_bytes = std::size_t{128} << 20,  // a browser must hold all of it in memory
                               .fix = "name a file that 'sim --seed N --trace FILE' has written",
                               .fix_if_larger = "record less, with 'log --from' or 'sim --commands'",
                               .max_line_bytes = events::Event::kMaxBytes};
}  // namespace

EventBuffer::EventBuffer()
    : capacity_{.usual = 4000, .notable = 256, .bytes = std::size_t{2} << 20}, last_(wall_ms() * 1000) {}

EventBuffer::EventBuffer(const std::filesystem::path& recording) : capacity_{SIZE_MAX, SIZE_MAX, SIZE_MAX}, last_(0) {
  const std::string name = "--play " + recording.string();
  const auto event_of = [&](std::string_view line) {
    auto read = events::read_event(line);
    if (read) return std::move(read->event);
    throw UserError(fmt::format("{}: line {} is not an event: {}; {}", name, last_ + 1, read.error(), kRecording.fix));
  };
  auto text =
      read_input(recording, kRecording, [&](std::string_view start) { event_of(start.substr(0, start.find('\n'))); });
  if (!text) throw UserError("--play " + text.error().message);
  std::istringstream in(std::move(*text));
  bool has_group = false;
  for (std::string line; std::getline(in, line);) {
    const events::Event event = event_of(line);
    has_group |= event.type == "group";
    add(event);
  }
  if (!has_group) throw UserError(fmt::format("{}: it describes no group; {}", name, kRecording.fix));
}

void EventBuffer::add(const events::Event& event) {
  const std::lock_guard lock(mutex_);
  rings_.try_emplace(event.replica, capacity_).first->second.add(event, ++last_);
}

std::string EventBuffer::after(std::uint64_t n, std::size_t limit, std::size_t bytes) {
  const std::lock_guard lock(mutex_);
  asked_at_ = std::chrono::steady_clock::now();
  std::vector<const events::RingBuffer::Line*> found;
  for (const auto& [source, ring] : rings_) ring.collect(n, limit, found);
  return events::joined(std::move(found), limit, bytes);
}

bool EventBuffer::is_watched() const {
  const std::lock_guard lock(mutex_);
  return asked_at_ && std::chrono::steady_clock::now() - *asked_at_ < kWatchedFor;
}

}  // namespace breakwater::gateway
