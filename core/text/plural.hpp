// A count with its noun, for people to read.
#pragma once

#include <concepts>
#include <string>
#include <string_view>

namespace breakwater {

// plural(1, "slot") is "1 slot", and plural(2, "slot") is "2 slots". Give `many` if an "s" is not enough, as in
// plural(n, "batch was", "batches were").
std::string plural(std::integral auto count, std::string_view one, std::string_view many = {}) {
  const std::string text = std::to_string(count) + " ";
  if (count == 1) return text + std::string(one);
  return many.empty() ? text + std::string(one) + "s" : text + std::string(many);
}

}  // namespace breakwater
