// Response bodies that are too long to copy for each caller. All callers share one text, and read it in pages.
#pragma once

#include <vector>

#include "gateway/http/server.hpp"

namespace breakwater::gateway {

// A text lives as long as a cache or a reader holds it. For the server's thread.
class SharedBodies {
 public:
  static constexpr std::size_t kMaxBytes = std::size_t{64} << 20, kPageBytes = std::size_t{16} * 1024;
  struct Text {
    std::string bytes;  // empty if it was evicted; its readers then get less than Content-Length promised
    std::chrono::steady_clock::time_point last_page = {};
    std::shared_ptr<const bool> reading = std::make_shared<const bool>();  // each reader holds a copy
  };

  // Stores a text. While all texts together exceed `max_bytes`, it evicts one: first those without a reader, then the
  // one whose readers have been idle the longest. The new text and one other always stay.
  std::shared_ptr<Text> add(std::string bytes, std::size_t max_bytes = kMaxBytes);
  static HttpResponse response(const std::string& type, const std::shared_ptr<Text>& text, std::uint64_t slot);

 private:
  std::vector<std::weak_ptr<Text>> texts_;
};

}  // namespace breakwater::gateway
