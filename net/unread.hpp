// Bytes that were sent and that their receivers have not read: ZeroMQ bounds messages, and a message may have 16 MiB.
// Internal to net/.
#pragma once

#include <atomic>
#include <memory>

#include "replication/shares.hpp"

namespace breakwater {

// Of all receivers of one kind. Any thread, as everything here: sent on one, written by the I/O thread.
struct Unread {
  explicit Unread(std::size_t most) : room(most) {}
  const std::size_t room;
  std::atomic<std::size_t> bytes = 0;
};

// Of one receiver, over all of its connections.
class Receiver {
 public:
  explicit Receiver(std::shared_ptr<Unread> all) : all_(std::move(all)) {}
  bool has_room(std::size_t bytes) const;
  void add(std::size_t bytes) {
    bytes_ += bytes;
    all_->bytes += bytes;
  }
  void remove(std::size_t bytes) {
    bytes_ -= bytes;
    all_->bytes -= bytes;
  }

 private:
  const std::shared_ptr<Unread> all_;
  std::atomic<std::size_t> bytes_ = 0;
};

}  // namespace breakwater
