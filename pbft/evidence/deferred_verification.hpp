// Deferred verification: a backup postpones the signature check of a request if the client has sent it a request
// authenticator, a digest of that request over the client's own authenticated channel (docs/design/requests.md).
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "core/engine/engine_status.hpp"
#include "core/random.hpp"
#include "core/sessions/sessions.hpp"
#include "pbft/state/clock.hpp"
#include "pbft/state/slot_log.hpp"

namespace breakwater::pbft {

// The latest request authenticators of each client. One thread.
class RequestAuthTable {
 public:
  // Stores an authenticator. `key` is the version of the client key that authenticated the channel.
  void add(ClientId client, KeyVersion key, const RequestAuth& request_auth);
  // Whether the client sent an authenticator for exactly this request and signature, under the request's key version.
  bool covers(const Request& request) const;

 private:
  struct Received {
    Digest fingerprint;  // zero: the entry is empty
    RequestNumber number;
    KeyVersion key;
  };
  // Only clients of the group. Each has a ring of kSessionWindow entries, indexed by request number.
  std::map<ClientId, std::vector<Received>> rings_;
};

// Proposals with client signatures that this replica has not checked yet. When full, it drops the oldest. One thread.
class DeferredVerificationQueue {
 public:
  static constexpr std::size_t kMaxBytes = 4 * 1024 * 1024;

  explicit DeferredVerificationQueue(std::uint64_t secret) : random_(secret) {}

  // Queues a proposal, if it has unchecked signatures. `new_view` began the proposal's view; evidence needs it.
  void add(const PrePrepare& proposal, NewViewPtr new_view);
  bool contains(const SignedStatement& proposal) const { return find(proposal) != entries_.end(); }
  void forget(const SignedStatement& proposal);
  // Picks a proposal at random, and returns a copy in which up to `limit` deferred signatures are marked for checking.
  // They count as checked from now on. Returns null if the queue is empty.
  std::shared_ptr<const PrePrepare> take(std::size_t limit);
  // Returns the new-view that add() got with a proposal that is queued, or that take() returned last; else nothing.
  std::optional<NewViewPtr> new_view_of(const SignedStatement& proposal) const;
  std::size_t bytes() const { return bytes_; }

 private:
  struct Entry {
    PrePrepare proposal;
    NewViewPtr new_view;
  };
  using Entries = std::deque<std::unique_ptr<Entry>>;
  Entries::const_iterator position_of(const SignedStatement& proposal) const;
  Entries::const_iterator find(const SignedStatement& proposal) const;
  void erase(const Entries::const_iterator& entry);

  Random random_;               // seeded with the secret, so that a primary cannot foresee the checks
  Entries entries_;             // sorted by view and slot; each has an unchecked signature
  std::optional<Entry> taken_;  // the entry that take() chose last
  std::size_t bytes_ = 0;       // of all entries; at most kMaxBytes
};

// Tracks the proposals whose client signatures this replica has not all checked, and schedules those checks.
class DeferredVerification {
 public:
  DeferredVerification(const Config& config, const Clock& clock, const ViewState& view, const SlotLog& log,
                       Outbox& outbox)
      : config_(config), clock_(clock), view_(view), log_(log), outbox_(outbox), queue_(config.secret) {}

  void add_request_auth(ClientId client, KeyVersion key, const RequestAuth& request_auth) {
    request_auths_.add(client, key, request_auth);
  }
  // For a proposal that came over its primary's channel. Returns a copy that marks the signatures which can wait, or
  // null if none can.
  MessagePtr defer(const PrePrepare& m) const;

  // Call note_received() when a proposal arrives, even too early, and note_accepted() when it enters the log.
  void note_received(const PrePrepare& m);
  void note_accepted(const PrePrepare& m);
  // Call after a restart. Marks the proposals that this replica has prepared as unchecked, since some may be.
  void restore();
  // Puts some deferred signatures into Ready::verify, for the engine's caller to check.
  void tick();

  // Whether `m` repeats a proposal with unchecked signatures. A backup that finds a bad one forwards the proposal.
  bool is_recheck(const PrePrepare& m) const;
  // Call when all client signatures of the proposal have been checked, and are valid.
  void note_checked(const PrePrepare& m);
  bool was_last_recheck(const PrePrepare& m) const { return m.header.statement == last_recheck_; }
  void forget(const SignedStatement& proposal);

  // Returns the new-view that began the proposal's view if that was kept, or else the current one, or null in view 0.
  NewViewPtr new_view_of(const SignedStatement& proposal) const;
  std::vector<ResourceUsage> resource_usage() const;

 private:
  bool is_unchecked(const Statement& proposal) const;

  const Config& config_;
  const Clock& clock_;
  const ViewState& view_;
  const SlotLog& log_;
  Outbox& outbox_;
  RequestAuthTable request_auths_;   // each came over its client's own channel
  DeferredVerificationQueue queue_;  // its proposals stay through view changes and checkpoints
  // For each slot, the last proposal that came with deferred signatures, until it is checked in full. None is more than
  // a checkpoint interval above the high watermark.
  std::map<SequenceNumber, Statement> unchecked_;
  std::optional<Statement> last_recheck_;  // the proposal of the last note_checked()
  std::uint64_t last_proposal_at_ = 0;     // the tick at which a proposal was last received
};

}  // namespace breakwater::pbft
