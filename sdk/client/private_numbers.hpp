// Request numbers in a session that belongs to this object alone.
#pragma once

#include <functional>
#include <set>

#include "sdk/client/number_source.hpp"

namespace breakwater {

// It picks its session at random and needs no file, so it does not depend on any other process of its client, on this
// host or another. It picks a new session if another process turns out to use the same one.
class PrivateNumbers final : public NumberSource {
 public:
  explicit PrivateNumbers(std::function<std::uint64_t()> random);
  // Begins in the session `first`.
  PrivateNumbers(std::function<std::uint64_t()> random, SessionId first)
      : random_(std::move(random)), session_(first) {}

  SessionId session() const override { return session_; }
  std::expected<std::optional<RequestNumber>, std::string> take(RequestNumber spent) override;
  void release(RequestNumber number) override { in_use_.erase(number); }
  void collided(RequestNumber number) override;
  // Call this when all requests are given up at once. Their numbers are never handed out again.
  void release_all() { in_use_.clear(); }

 private:
  void draw_session();

  std::function<std::uint64_t()> random_;
  SessionId session_;
  std::uint64_t last_ = 0;  // the last position taken, in any session; so this object never repeats a number
  std::set<RequestNumber> in_use_;
};

}  // namespace breakwater
