// Which connections a port keeps when it is over its capacity.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>

#include "core/admission/shares.hpp"

namespace breakwater {

// The newest connection stays, and the owner with the most connections loses its oldest. So a client or replica that
// returns after a crash always gets in, even while its old connections look alive. An owner that keeps opening
// connections cuts off only itself. Until its handshake is done, a connection is unauthenticated and counts against
// its source address. Half of the capacity for those is kept for familiar addresses, so that a flood from elsewhere
// cannot end a member's handshake. A full port first closes most unauthenticated connections, then anonymous ones, and
// then retired ones. Uses no sockets and no clock. One thread.
class ConnectionTable {
 public:
  using Id = std::uint64_t;                                      // rises with each connection
  static constexpr std::uint32_t kAnonymousOwner = 0xFFFF'FFFF;  // the owner of all anonymous connections
  static constexpr std::uint32_t kFirstLearner =
      0xFFFF'0000;  // the owners up to kAnonymousOwner are members or newcomers
  static bool is_learner(std::uint32_t owner) { return owner >= kFirstLearner && owner != kAnonymousOwner; }
  explicit ConnectionTable(ConnectionLimits capacity) : capacity_(capacity) {}

  // Each returns the connection that the caller must close, if any. This class forgets that connection.
  std::optional<Id> on_accepted(Id id, const std::string& address, bool is_from_familiar = false);
  std::optional<Id> set_owner(Id id, std::uint32_t owner);
  // The connection is about to be closed. It still uses capacity, but no longer counts against its owner.
  void retire(Id id);
  void left(Id id);
  // The unauthenticated connections from this address no longer count as familiar.
  void no_longer_familiar(const std::string& address);

  std::size_t size() const { return holders_.size(); }
  std::size_t unauthenticated() const { return unauthenticated_; }

 private:
  using Retired = std::monostate;
  using Address = std::pair<std::string, bool>;  // of unauthenticated peers, and whether it is familiar
  using Holder = std::variant<Address, std::uint32_t, Retired>;
  using Held = std::map<Holder, std::set<Id>>;
  static bool is_unauthenticated(const Holder& holder) { return holder.index() == 0; }
  static bool is_familiar(const Holder& holder) {
    return is_unauthenticated(holder) && std::get<Address>(holder).second;
  }
  void add(Id id, const Holder& holder);
  Id drop_oldest_of(Held::const_iterator holder);
  Held::const_iterator largest_holder(bool (*is_among)(const Holder&)) const;

  const ConnectionLimits capacity_;
  Held held_;
  std::map<Id, Holder> holders_;
  std::size_t unauthenticated_ = 0, familiar_ = 0;  // the first count includes the second
};

}  // namespace breakwater
