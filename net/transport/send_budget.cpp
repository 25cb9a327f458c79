#include "net/transport/send_budget.hpp"

#include <algorithm>

#include "core/mutant.hpp"

namespace breakwater {

bool Receiver::has_room(std::size_t bytes) const {
  const std::size_t own = bytes_;
  return (own + bytes <= std::min(limit_, all_->room_of_one) && may_wait(all_->room, bytes, own, all_->bytes)) ||
         mutant(Mutant::unread_not_counted);
}

}  // namespace breakwater
