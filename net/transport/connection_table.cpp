#include "net/transport/connection_table.hpp"

#include "core/assert.hpp"
#include "core/mutant.hpp"

namespace breakwater {

namespace {
constexpr std::size_t kMinUnauthenticatedKept = 64;
bool bounds_connections_of_a_key() { return !mutant(Mutant::connections_unbounded); }
}  // namespace

std::optional<ConnectionTable::Id> ConnectionTable::on_accepted(Id id, const std::string& address,
                                                                bool is_from_familiar) {
  left(id);
  add(id, Address(address, is_from_familiar));
  // A member that missed a reconfiguration connects anonymously. So on a full port, unauthenticated peers lose most of
  // their capacity first.
  const bool is_full = holders_.size() > capacity_.all;
  if (unauthenticated_ > capacity_.unauthenticated || (is_full && unauthenticated_ > kMinUnauthenticatedKept)) {
    const auto is_unfamiliar = [](const Holder& holder) { return is_unauthenticated(holder) && !is_familiar(holder); };
    return drop_oldest_of(largest_holder(2 * familiar_ > unauthenticated_ ? is_familiar : +is_unfamiliar));
  }
  if (!is_full) return std::nullopt;
  for (const Holder& first : {Holder(kAnonymousOwner), Holder(Retired())}) {
    if (const auto held = held_.find(first); held != held_.end()) return drop_oldest_of(held);
  }
  return drop_oldest_of(largest_holder([](const Holder&) { return true; }));
}

std::optional<ConnectionTable::Id> ConnectionTable::set_owner(Id id, std::uint32_t owner) {
  left(id);
  add(id, owner);
  const auto held = held_.find(owner);
  const std::size_t limit = owner == kAnonymousOwner ? capacity_.anonymous_total
                            : is_learner(owner)      ? capacity_.per_learner
                                                     : capacity_.per_key;
  if (held->second.size() <= limit || !bounds_connections_of_a_key()) return std::nullopt;
  return drop_oldest_of(held);
}

void ConnectionTable::retire(Id id) {
  left(id);
  add(id, Retired());
}

void ConnectionTable::left(Id id) {
  const auto known = holders_.extract(id);
  if (!known) return;
  const auto held = held_.find(known.mapped());
  held->second.erase(id);
  if (held->second.empty()) held_.erase(held);
  unauthenticated_ -= is_unauthenticated(known.mapped());
  familiar_ -= is_familiar(known.mapped());
}

void ConnectionTable::no_longer_familiar(const std::string& address) {
  const auto held = held_.find(Address(address, true));
  if (held == held_.end()) return;
  for (const Id id : std::set(held->second)) {
    left(id);
    add(id, Address(address, false));
  }
}

void ConnectionTable::add(Id id, const Holder& holder) {
  held_[holder].insert(id);
  holders_.emplace(id, holder);
  unauthenticated_ += is_unauthenticated(holder);
  familiar_ += is_familiar(holder);
}

ConnectionTable::Id ConnectionTable::drop_oldest_of(Held::const_iterator holder) {
  const Id oldest = *holder->second.begin();
  left(oldest);
  return oldest;
}

// In a tie, picks the holder with the oldest connection. So idle connections from many addresses cannot keep a
// new peer out.
ConnectionTable::Held::const_iterator ConnectionTable::largest_holder(bool (*is_among)(const Holder&)) const {
  auto largest = held_.end();
  for (auto it = held_.begin(); it != held_.end(); ++it) {
    if (!is_among(it->first)) continue;
    const bool has_more = largest == held_.end() || it->second.size() > largest->second.size();
    const bool is_older =
        !has_more && it->second.size() == largest->second.size() && *it->second.begin() < *largest->second.begin();
    if (has_more || is_older) largest = it;
  }
  BW_ASSERT(largest != held_.end());
  return largest;
}

}  // namespace breakwater
