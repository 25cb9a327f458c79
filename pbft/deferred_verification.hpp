// Deferred verification: a backup postpones the signature check of a request whose client sent it a request
// authenticator (docs/protocol.md).
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "core/random.hpp"
#include "core/sessions/sessions.hpp"
#include "pbft/messages.hpp"

namespace breakwater::pbft {

// The latest request authenticators of each client. An authenticator starts no timer and is never relayed. One thread.
class RequestAuthTable {
 public:
  // `key` is the version of the key whose channel the authenticator came over. Returns false if the client sends far
  // more authenticators than it has requests executed.
  bool add(ClientId client, KeyVersion key, const RequestAuth& request_auth);
  void executed(ClientId client);
  // Whether its client named exactly this request, signature included, over the channel of the key that it names.
  bool covers(const Request& request) const;

 private:
  struct Received {
    Digest fingerprint;  // zero: nothing
    RequestNumber number;
    KeyVersion key;
  };
  struct ClientState {
    std::vector<Received> ring = std::vector<Received>(kSessionWindow);  // by number
    std::uint64_t unanswered = 0;
  };
  std::map<ClientId, ClientState> clients_;
};

// Proposals with signatures that nobody has checked here. When there are too many, the oldest go. One thread.
class DeferredVerificationQueue {
 public:
  static constexpr std::size_t kMaxBytes = 4 * 1024 * 1024;

  explicit DeferredVerificationQueue(std::uint64_t secret) : random_(secret) {}

  // `new_view` began the proposal's view; evidence needs it. Does nothing if the proposal has no such signatures.
  void add(const PrePrepare& proposal, std::shared_ptr<const NewView> new_view);
  bool contains(const SignedStatement& proposal) const { return find(proposal) != entries_.end(); }
  void forget(const SignedStatement& proposal);
  // Returns a proposal, or null. At most `limit` of its deferred signatures are no longer marked as deferred in the
  // result. Those count as checked from now on. The secret chooses the proposal and the signatures.
  std::shared_ptr<const PrePrepare> take(std::size_t limit);
  // For a proposal that is here, or that take() returned last. Returns nothing for any other.
  std::optional<std::shared_ptr<const NewView>> new_view_of(const SignedStatement& proposal) const;
  std::size_t bytes() const { return bytes_; }

 private:
  struct Entry {
    PrePrepare proposal;
    std::shared_ptr<const NewView> new_view;
  };
  using Entries = std::deque<std::unique_ptr<Entry>>;
  Entries::const_iterator position_of(const SignedStatement& proposal) const;
  Entries::const_iterator find(const SignedStatement& proposal) const;
  void erase(const Entries::const_iterator& entry);

  Random random_;
  Entries entries_;  // by view and slot
  std::optional<Entry> taken_;
  std::size_t bytes_ = 0;
};

}  // namespace breakwater::pbft
