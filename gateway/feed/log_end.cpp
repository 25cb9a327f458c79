#include "gateway/feed/log_end.hpp"

namespace breakwater::feed {

std::optional<std::uint64_t> LogEnd::poll() {
  if (is_known_) return slot_;
  const auto now = std::chrono::steady_clock::now();
  if (now < next_try_ || is_asking_.exchange(true)) return std::nullopt;

  next_try_ = now + std::chrono::seconds(1);
  // The call has no deadline, so that a wrong clock does not matter.
  client_.send({booking::encode(booking::ShowEpoch{})}, Call{}, [this](const Client::Answer& answer) {
    if (answer.status != Client::Status::executed) {
      is_asking_ = false;
      return;
    }
    slot_ = answer.slot.value;
    is_known_ = true;
  });
  return std::nullopt;
}

}  // namespace breakwater::feed
