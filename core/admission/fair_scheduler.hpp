// Decides whose turn it is when several senders give a replica work, so that no sender starves the others.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

namespace breakwater {

// Start-time fair queueing (Goyal, Vin & Cheng, SIGCOMM '96): the key that was served least goes next. Work is charged
// after it is done, because the cost of a message is not known in advance. A replica that votes now and then never
// waits behind one that floods. With deficit round-robin it would wait for a round of turns
// (docs/design/overload.md, "Overload"). A key that used more than its share while others waited keeps that debt, even
// if it leaves and returns. Debts end when no key waits any more, because they then harm nobody.
//
// Costs are in any one unit. Deterministic. One thread. Bounded by the number of keys.
template <class Key>
class FairScheduler {
 public:
  // Marks `key` as waiting. No effect if it is already waiting.
  void enter(const Key& key) {
    Account& account = accounts_[key];
    if (account.waits) return;
    account.waits = true;
    account.used = std::max(account.used, now_);
    schedule(key, account);
  }

  void leave(const Key& key) {
    const auto account = accounts_.find(key);
    if (account == accounts_.end() || !account->second.waits) return;
    account->second.waits = false;
    unschedule(key, account->second);
    if (queue_.empty()) now_ = max_used_;  // cancels all debts
  }

  // Returns the key that goes next, or nothing if no key has its turn before the virtual time `end`.
  std::optional<Key> next(std::uint64_t end = UINT64_MAX) {
    if (queue_.empty()) return std::nullopt;
    now_ = std::min(next_turn(), end);
    return now_ < end ? std::optional<Key>(std::in_place, queue_.back().second) : std::nullopt;
  }
  // The virtual time: the total cost that a key would have been served if it had been waiting all the time.
  std::uint64_t now() const { return now_; }
  std::uint64_t next_turn() const { return queue_.empty() ? now_ : queue_.back().first; }

  // Charges `key` for work that it caused, now or earlier. The work is free if no key waits.
  void charge(const Key& key, std::uint64_t cost) {
    if (queue_.empty()) return;
    Account& account = accounts_[key];
    if (account.waits) unschedule(key, account);
    account.used = std::max(account.used, now_) + cost;
    max_used_ = std::max(max_used_, account.used);
    if (account.waits) schedule(key, account);
  }

  std::size_t waiting() const { return queue_.size(); }  // the number of waiting keys

 private:
  struct Account {
    std::uint64_t used = 0;  // the virtual time of the key's next turn
    bool waits = false;
  };
  using QueueEntry = std::pair<std::uint64_t, Key>;

  auto entry_of(const Key& key, const Account& account) {
    return std::lower_bound(queue_.begin(), queue_.end(), QueueEntry(account.used, key), std::greater<>());
  }
  void schedule(const Key& key, const Account& account) { queue_.emplace(entry_of(key, account), account.used, key); }
  void unschedule(const Key& key, const Account& account) { queue_.erase(entry_of(key, account)); }

  std::map<Key, Account> accounts_;  // an account stays when its key leaves, because most keys return
  std::vector<QueueEntry> queue_;    // the waiting keys; the last one goes next
  std::uint64_t now_ = 0;            // virtual time
  std::uint64_t max_used_ = 0;       // the highest `used` of all accounts
};

}  // namespace breakwater
