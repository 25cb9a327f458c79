// Sees the steps of a replica in the order in which they take effect.
#pragma once

#include <span>

#include "core/engine.hpp"
#include "replica/reconfig/chain.hpp"

namespace breakwater {

// The replica calls it on its own thread. Transactions are numbered as in StoreHead.
class StepObserver {
 public:
  virtual ~StepObserver() = default;
  // A new engine has read the journal. `transactions` are in the store.
  virtual void starts(const ChainEntry& chain_entry, std::uint64_t transactions) = 0;
  // Called before the commit. After a crash, only the next starts() tells whether the records became durable.
  virtual void writes(std::span<const Record> records, std::uint64_t transaction) = 0;
  virtual void has_written() = 0;
  // Called before the message leaves.
  virtual void sends(const Message& message) = 0;
  virtual void executes(const Committed& slot) = 0;
};

}  // namespace breakwater
