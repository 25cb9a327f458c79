// Sees the steps of a replica in the order in which they take effect.
#pragma once

#include <span>

#include "core/engine/ready.hpp"
#include "replica/reconfig/chain.hpp"

namespace breakwater {

// The replica calls it on its own thread. Transactions are numbered as in StoreHead.
class StepObserver {
 public:
  virtual ~StepObserver() = default;
  // A new engine has read the journal. `transactions` are in the store, and the state is that after `executed`.
  virtual void on_start(const ChainEntry& chain_entry, std::uint64_t transactions, SequenceNumber executed) = 0;
  // Called before the commit. After a crash, only the next on_start() tells whether the records became durable.
  virtual void on_write(std::span<const Record> records, std::uint64_t transaction) = 0;
  virtual void on_durable() = 0;
  // Called before the message leaves.
  virtual void on_send(const Message& message) = 0;
  virtual void on_execute(const Committed& slot) = 0;
  // Called before the commit that replaces the state by the transferred one of this checkpoint.
  virtual void on_install(SequenceNumber checkpoint) = 0;
};

}  // namespace breakwater
