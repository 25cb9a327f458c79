#include "gateway/http/shared_bodies.hpp"

#include <algorithm>
#include <utility>

namespace breakwater::gateway {

namespace {
bool is_long(const SharedBodies::Text& text) { return text.bytes.size() > 2 * SharedBodies::kPageBytes; }

auto retention_priority(const std::weak_ptr<SharedBodies::Text>& held) {
  const std::shared_ptr<SharedBodies::Text> text = held.lock();
  return std::pair(text->reading.use_count() > 1, text->last_page);
}
}  // namespace

std::shared_ptr<SharedBodies::Text> SharedBodies::add(std::string bytes, std::size_t max_bytes) {
  auto text = std::make_shared<Text>(std::move(bytes));
  if (!is_long(*text)) return text;
  std::erase_if(texts_, [](const auto& held) { return held.expired(); });
  std::size_t all = text->bytes.size();
  for (const auto& held : texts_) all += held.lock()->bytes.size();
  while (all > max_bytes && texts_.size() > 1) {
    const auto victim = std::ranges::min_element(texts_, {}, retention_priority);
    all -= std::exchange(victim->lock()->bytes, std::string()).size();
    texts_.erase(victim);
  }
  texts_.push_back(text);
  return text;
}

HttpResponse SharedBodies::response(const std::string& type, const std::shared_ptr<Text>& text, std::uint64_t slot) {
  if (!is_long(*text)) return {200, type, text->bytes, {}, slot};
  text->last_page = std::chrono::steady_clock::now();
  const auto more = [text, reading = text->reading, sent = std::size_t{0}]() mutable -> std::optional<std::string> {
    if (sent >= text->bytes.size()) return std::nullopt;
    text->last_page = std::chrono::steady_clock::now();
    return text->bytes.substr(std::exchange(sent, sent + kPageBytes), kPageBytes);
  };
  return {200, type, "", {{"Content-Length", std::to_string(text->bytes.size())}}, slot, more};
}

}  // namespace breakwater::gateway
