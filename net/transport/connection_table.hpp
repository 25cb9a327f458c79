// Decides which connections a full port keeps, and whose handshake runs next. No sockets and no clock. One thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace breakwater {

// A bounded table of connections, each with a holder: a key or an address. When the table is full, the holder with the
// most connections loses its oldest. So a peer that returns after a crash always gets in, and one that keeps opening
// connections cuts off only itself.
class ConnectionTable {
 public:
  using Id = std::uint64_t;  // rises with each connection
  explicit ConnectionTable(std::size_t capacity, std::size_t per_holder = SIZE_MAX)
      : capacity_(capacity), per_holder_(per_holder) {}

  // Returns the connection that the caller must close, if any. The table has forgotten that one.
  std::optional<Id> add(Id id, const std::string& holder);
  void remove(Id id);
  bool empty() const { return holders_.empty(); }
  // Removes and returns the newest connection of the holder that has waited longest. The table must not be empty.
  Id take_turn();

 private:
  struct HolderQueue {
    std::set<Id> ids;
    std::uint64_t turn;
  };
  const std::size_t capacity_, per_holder_;
  std::map<std::string, HolderQueue> queues_;
  std::map<Id, std::string> holders_;
  std::uint64_t turns_ = 0;
};

// The connections whose handshake has not begun. Handshakes start at a limited rate, and the addresses take turns.
class HandshakeQuota {
 public:
  using Clock = std::chrono::steady_clock;
  using Id = ConnectionTable::Id;
  HandshakeQuota(std::size_t capacity, std::size_t per_s)
      : waiting_(capacity), interval_(Clock::duration(std::chrono::seconds(1)) / static_cast<Clock::rep>(per_s)) {}

  // As ConnectionTable::add(), but the caller must also remove() the connection that it closes.
  std::optional<Id> add(Id id, const std::string& address) { return waiting_.add(id, address); }
  // Notes that the connection has sent its first bytes, so that take() may choose it.
  void set_ready(Id id, const std::string& address) { ready_.add(id, address); }
  void remove(Id id);
  // Removes and returns the connection whose handshake may begin now, if any.
  std::optional<Id> take(Clock::time_point now);
  Clock::time_point due() const { return ready_.empty() ? Clock::time_point::max() : due_; }

 private:
  ConnectionTable waiting_, ready_{SIZE_MAX};
  const Clock::duration interval_;
  Clock::time_point due_ = Clock::time_point::min();
};

}  // namespace breakwater
