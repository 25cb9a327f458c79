// The commands of a measurement. Bookings are made and cancelled, so that the state does not grow.
#pragma once

#include <deque>

#include "breakwater/booking.hpp"

namespace breakwater::bench {

// The commands of one client. `payload_bytes` is the mean size of an encoded command:
// - Up to 72: the client reserves a suite and cancels it later. The names of the voyage and class are padded to reach
//   the size, to within two bytes. The booking's id comes on top; it is a number in decimal digits.
// - Above 72: no booking is that large, so the client sends an `open` for a class that already exists. This is the only
//   large command that changes nothing. It is refused as `voyage_exists`, and only an operator may send it.
// One thread.
class Workload {
 public:
  static constexpr std::uint32_t kMinPayload = 15, kMaxPayload = 3000;

  // The caller guarantees a payload within these limits. Bookings are numbered from `first_booking` on.
  Workload(std::uint32_t payload_bytes, std::uint64_t first_booking);

  // An operator must execute this command first.
  booking::Open preparation() const;

  struct Issued {
    Bytes command;
    std::optional<std::uint64_t> reserves;
  };
  Issued next();
  // A reservation was accepted: it may be cancelled.
  void reserved(std::uint64_t booking) { to_cancel_.push_back(booking); }
  // Whether `result` is the expected result of a command.
  bool is_expected(const booking::Result& result) const;

 private:
  bool is_large() const { return !large_.empty(); }

  std::string voyage_, suite_class_;
  Bytes large_;
  std::uint64_t next_booking_;
  std::deque<std::uint64_t> to_cancel_;
  bool cancels_next_ = false;
};

}  // namespace breakwater::bench
