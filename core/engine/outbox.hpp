// Collects an engine's effects until the round ends.
#pragma once

#include <utility>

#include "core/engine/ready.hpp"

namespace breakwater {

inline constexpr std::size_t kMaxUnwrittenRecords = 64;  // so many waiting records join the next transaction

// It numbers the transactions, so that a message can wait until the records that back it are on disk. One thread.
class Outbox {
 public:
  void persist(Record record) { ready_.persist.push_back(std::move(record)); }
  void put(Table table, Bytes key, Bytes value) { persist({table, std::move(key), std::move(value)}); }
  void erase(Table table, Bytes key) { persist({table, std::move(key), std::nullopt}); }
  bool has_records() const { return !ready_.persist.empty(); }

  // Sends without waiting for the disk. Without `to`, the message goes to all other replicas.
  void send_now(MessagePtr message, std::optional<ReplicaId> to) {
    ready_.send.push_back({to, std::move(message), std::nullopt});
  }
  // The message leaves when every record so far is on disk, including those of earlier rounds.
  void send_after_persist(MessagePtr message, std::optional<ReplicaId> to) {
    ready_.send.push_back({to, std::move(message), latest_token()});
  }
  void reject(RejectReason reason) { ready_.rejected.push_back({reason}); }
  void reject(RejectReason reason, const Message& message) {
    const bool is_input = input_ != nullptr && input_->kind() == message.kind() && input_->sender() == message.sender();
    ready_.rejected.push_back({reason, is_input ? input_ : nullptr});
  }
  // Records which message the engine is handling, for Rejected::input. Pass null when the engine has finished.
  void set_input(MessagePtr input) { input_ = std::move(input); }
  // Direct access, for the effects that have no method here.
  Ready& ready() { return ready_; }

  Ready take() {
    ready_.token = taken_ = latest_token();
    return std::exchange(ready_, {});
  }

 private:
  PersistToken latest_token() const { return has_records() ? taken_.next() : taken_; }

  Ready ready_;
  MessagePtr input_;
  PersistToken taken_{0};
};

}  // namespace breakwater
