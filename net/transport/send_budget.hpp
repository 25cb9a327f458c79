// Counts the bytes that were sent but not yet read. ZeroMQ limits only the number of messages, and one message may have
// 16 MiB. Internal to net/.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "core/admission/shares.hpp"

namespace breakwater {

// The total for all receivers of one kind. Everything here is thread-safe: one thread sends, and the I/O thread writes.
struct SendBudget {
  explicit SendBudget(std::size_t limit, std::size_t max_of_one = SIZE_MAX)
      : capacity(limit), capacity_per_receiver(max_of_one) {}
  const std::size_t capacity, capacity_per_receiver;
  std::atomic<std::size_t> bytes = 0;
};

// The unread bytes of one receiver, over all of its connections.
class Receiver {
 public:
  explicit Receiver(std::shared_ptr<SendBudget> all, std::size_t limit = SIZE_MAX)
      : all_(std::move(all)), limit_(limit) {}
  bool has_capacity(std::size_t bytes) const;
  void add(std::size_t bytes) {
    bytes_ += bytes;
    all_->bytes += bytes;
  }
  void remove(std::size_t bytes) {
    bytes_ -= bytes;
    all_->bytes -= bytes;
  }

 private:
  const std::shared_ptr<SendBudget> all_;
  const std::size_t limit_;
  std::atomic<std::size_t> bytes_ = 0;
};

}  // namespace breakwater
