#include "sdk/client/private_numbers.hpp"

#include "core/sessions/sessions.hpp"

namespace breakwater {

PrivateNumbers::PrivateNumbers(std::function<std::uint64_t()> random) : random_(std::move(random)) { draw_session(); }

void PrivateNumbers::draw_session() { session_ = SessionId(static_cast<std::uint16_t>(1 + random_() % UINT16_MAX)); }

std::expected<std::optional<RequestNumber>, std::string> PrivateNumbers::take(RequestNumber spent) {
  const std::uint64_t last = std::max(last_, spent.value);
  if (last >= kMaxPosition) return std::unexpected("this client's request numbers are used up; make a new client");
  const RequestNumber number = number_in(session_, last + 1);
  const auto oldest = in_use_.lower_bound(number_in(session_, 0));
  if (oldest != in_use_.end() && *oldest < number && number.value - oldest->value >= kSessionWindow)
    return std::nullopt;
  last_ = last + 1;
  in_use_.insert(number);
  return number;
}

void PrivateNumbers::collided(RequestNumber number) {
  if (session_of(number) == session_) draw_session();
}

}  // namespace breakwater
