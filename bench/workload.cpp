#include "bench/workload.hpp"

#include "core/assert.hpp"
#include "core/request.hpp"

namespace breakwater::bench {

namespace {

constexpr std::uint32_t kShortestNames = 2;                         // voyage and class, a letter each
constexpr std::uint32_t kLongestName = booking::kMaxNameBytes - 6;  // of a class; a suite's name appends a number
constexpr std::uint32_t kMaxBooked = 14 + kLongestName;             // mean of reserve and cancel with the longest names

// Without their names and ids, a reserve by class and a cancel have a mean of almost 14 bytes.
std::uint32_t name_bytes(std::uint32_t payload_bytes) {
  return payload_bytes > kMaxBooked ? kShortestNames : 2 * (payload_bytes - 14);
}

std::string name_of(char letter, std::size_t bytes) { return std::string(bytes, letter); }

// Builds an `open` of the class with enough suites to fill `bytes`. Each suite's name has a four-byte length prefix.
Bytes open_of(const std::string& voyage, const std::string& suite_class, std::uint32_t bytes) {
  booking::Open open{voyage, suite_class, 0, {}};
  const std::size_t space = bytes - booking::encode(open).size();
  const std::size_t names = (space + booking::kMaxNameBytes + 3) / (booking::kMaxNameBytes + 4);
  for (std::size_t i = 0; i < names; ++i) {
    const std::size_t share = space / names + (i < space % names ? 1 : 0);
    std::string name = std::to_string(i);
    name.resize(share - 4, 'S');
    open.names.push_back(std::move(name));
  }
  return booking::encode(open);
}

}  // namespace

Workload::Workload(std::uint32_t payload_bytes, std::uint64_t first_booking)
    : voyage_(name_of('V', (name_bytes(payload_bytes) + 1) / 2)),
      suite_class_(name_of('C', name_bytes(payload_bytes) / 2)),
      next_booking_(first_booking) {
  BW_ASSERT(payload_bytes >= kMinPayload && payload_bytes <= kMaxPayload);
  if (payload_bytes > kMaxBooked) large_ = open_of(voyage_, suite_class_, payload_bytes);
}

booking::Open Workload::preparation() const {
  return booking::Open{voyage_, suite_class_, booking::kMaxSuitesPerClass, {}};
}

// A cancel follows each reserve as long as there is something to cancel. While answers are late, a client can only
// reserve. It cancels that surplus afterwards, or else each pause would leave the state larger and the run slower.
Workload::Issued Workload::next() {
  if (is_large()) return {large_, std::nullopt};
  const bool has_surplus = to_cancel_.size() > kMaxCommandsPerRequest;
  if (has_surplus || (cancels_next_ && !to_cancel_.empty())) {
    cancels_next_ = false;
    const std::uint64_t booking = to_cancel_.front();
    to_cancel_.pop_front();
    return {booking::encode(booking::Cancel{std::to_string(booking)}), std::nullopt};
  }
  cancels_next_ = true;
  const std::uint64_t booking = next_booking_++;
  return {booking::encode(booking::Reserve{{{voyage_}, std::nullopt, suite_class_}, std::to_string(booking)}), booking};
}

bool Workload::is_expected(const booking::Result& result) const {
  return is_large() ? result.reason == booking::Reason::voyage_exists : result.accepted;
}

}  // namespace breakwater::bench
