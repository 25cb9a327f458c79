#include "net/transport/send_budget.hpp"

#include <algorithm>

#include "core/mutant.hpp"

namespace breakwater {

bool Receiver::has_capacity(std::size_t bytes) const {
  const std::size_t own = bytes_;
  return (own + bytes <= std::min(limit_, all_->capacity_per_receiver) &&
          fits_send_budget(all_->capacity, bytes, own, all_->bytes)) ||
         mutant(Mutant::unread_not_counted);
}

}  // namespace breakwater
