// Detects when a listener cannot keep up with short-lived connections, and finds their source. Internal to net/.
#pragma once

#include <algorithm>
#include <deque>
#include <set>
#include <string>

namespace breakwater {

// Pieces that are not decrypted are cheap, so this many count as one piece from an admitted key.
inline constexpr std::size_t kOtherPiecesForOne = 16;

// ZeroMQ accepts and reads at its own speed, and does not report how much it has queued. But it delivers one piece from
// each connection in turn. So the listener is behind if the socket is never empty, and nearly all pieces come from new
// or closed connections. No sockets; one thread.
class ListenerBacklog {
 public:
  // A result of address_of(). An unknown address is empty, and stands for all addresses.
  using Address = std::string;

  explicit ListenerBacklog(std::size_t max_pieces) : max_pieces_(max_pieces) {}

  void piece_of_new_or_ended(const Address& address) {
    pieces_.push_back(address);
    if (pieces_.size() > 2 * max_pieces_) pieces_.pop_front();
  }
  void piece_of_owner() {
    for (std::size_t i = 0; i < kOtherPiecesForOne && !pieces_.empty(); ++i) pieces_.pop_front();
  }
  void socket_was_empty() { pieces_.clear(); }

  // The addresses whose new connections must wait. If all had to wait, a liar could keep a restarted replica out.
  std::set<Address> flood_sources() const {
    constexpr std::size_t kMaxAddresses = 16;
    if (pieces_.size() <= max_pieces_) return {};
    std::set<Address> addresses(pieces_.begin(), pieces_.end());
    addresses.erase(Address());
    const bool are_unknown = 2 * std::ranges::count(pieces_, Address()) > std::ssize(pieces_);
    return are_unknown || addresses.size() > kMaxAddresses ? std::set{Address()} : addresses;
  }
  // Whether this address may connect while all others wait. It may, if it is known not to be part of the flood.
  bool spares(const Address& address) const {
    const auto is_rare = [&](const Address& a) { return 16 * std::ranges::count(pieces_, a) < std::ssize(pieces_); };
    return is_rare(address) && 2 * std::ranges::count(pieces_, Address()) <= std::ssize(pieces_);
  }

 private:
  std::size_t max_pieces_;
  std::deque<Address> pieces_;  // the latest ones
};

}  // namespace breakwater
