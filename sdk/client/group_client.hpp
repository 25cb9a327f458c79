// GroupClient: a whole client of a group as a state machine. A process and the simulator drive the same code.
#pragma once

#include <deque>
#include <memory>

#include "crypto/keys.hpp"
#include "replica/reconfig/discovery/discovery.hpp"
#include "sdk/client/session.hpp"
#include "sdk/config/cluster_config.hpp"

namespace breakwater {

// Sends requests to a group, and follows that group from configuration to configuration. It touches no file and reads
// no clock: time, randomness and connections come from its driver. One thread. It cannot be moved, because its members
// refer to each other.
class GroupClient {
 public:
  using Clock = std::chrono::steady_clock;
  struct Parts {
    ClientId id;
    ClientKey key;
    SecretKeys secret;
    Chain chain;
    std::shared_ptr<NumberSource> numbers;  // no other client may use it at the same time
    OpenClientTransport open_transport;
    std::function<std::uint64_t()> random;  // for the nonce and the MAC keys
    BenchSettings bench = {};
    TransportLimits limits = {};
    const SignatureScheme* scheme = &kEd25519;
    // Optional. Returns a verified chain from another source than the group. Called while no quorum is reached.
    std::function<std::optional<Chain>()> load_chain = {};
  };

  // Throws UserError if the transport cannot be opened.
  GroupClient(Parts parts, Clock::time_point now);
  GroupClient(const GroupClient&) = delete;
  GroupClient& operator=(const GroupClient&) = delete;

  // Like ClientSession::submit(). drive() sends the request.
  void submit(std::vector<Bytes> commands, Clock::time_point now, Clock::duration timeout, ClientProxy::Done done);
  // Like submit(), for whole calls (core/sessions/call.hpp). Their headers get a deadline soon after the timeout.
  void submit_calls(std::vector<Bytes> commands, Clock::time_point now, Clock::duration timeout,
                    ClientProxy::Done done);
  // A read that begins after this time shows whether those calls have executed (docs/design/calls.md).
  AgreedTime final_at() const { return session_.latest_deadline().plus(2 * max_clock_skew().count()); }
  // Handles a bounded number of the frames that have arrived. Does not block.
  void receive(Clock::time_point now);
  // Sends what is due, and follows the chain. With `may_discover`, a client that reaches no quorum asks whether it has
  // missed a reconfiguration. Throws UserError if it cannot take a request number or open a connection, or if too many
  // members have another wire version.
  void drive(Clock::time_point now, bool may_discover = true);
  // When drive() next has work, unless a frame arrives or a link opens or ends before. The time may be in the past. For
  // a client that is idle and connected, it is the time of the next ping.
  Clock::time_point wake_time() const;

  void want_receipts(Clock::duration timeout);
  std::size_t outstanding() const { return session_.outstanding(); }
  void forget_spent() { session_.forget_spent(); }

  const Chain& chain() const { return parts_.chain; }
  // The quorums of the latest configuration.
  Quorums quorums() const { return chain().latest().configuration.quorums(); }
  // Adopts the later configurations of `checked`, a chain that the caller has verified.
  void learn(const Chain& checked);
  // True once a replica has told this client of a configuration that it did not know.
  bool has_learned_from_group() const { return has_learned_from_group_; }

  // Sends a question. The answer to a GroupQuery goes to ClientProxy::on_report.
  void send(ReplicaId to, ByteView frame) { links_.send(to, frame); }
  // Drops the frames that are queued for replicas that are down. Throws UserError like drive().
  void drop_unsent() { connect_to(*chain().named(followed_)); }
  ClientProxy& proxy() { return proxy_; }
  ReplicaLinks& links() { return links_; }
  const ReplicaLinks& links() const { return links_; }
  // The replicas that have ever exceeded their budget, also in a discovery.
  ReplicaSet throttled() const { return links_.throttled() | (discovery_ ? discovery_->throttled() : ReplicaSet()); }

 private:
  struct ReceiptVerifier {
    ReceiptVerifier(Roster members, const SignatureScheme& scheme)
        : roster(std::move(members)), checker(roster, scheme) {}
    Roster roster;
    Ed25519Checker checker;
  };
  std::chrono::microseconds max_clock_skew() const {
    return std::chrono::milliseconds(chain().latest().configuration.protocol.max_clock_skew_ms);
  }
  void expect_same_wire_version() const;
  ReplicaLinks::Outcome on_reconfigurations(const ChainResponse& answer);
  Clock::time_point search_due(Clock::time_point planned) const;
  Clock::time_point discovery_due() const;
  void discover(Clock::time_point now);
  void poll_discovery(Clock::time_point now);
  void stop_discovery(Clock::time_point now);
  void follow(Clock::time_point now);
  void connect_to(const ChainEntry& chain_entry);

  Parts parts_;
  Digest followed_;  // the name of the configuration that we are connected to
  bool has_learned_from_group_ = false;
  std::optional<Discovery> discovery_;  // kept once made, because it holds the budgets of those whom it asks
  Clock::time_point next_discovery_, next_load_ = next_discovery_;
  std::optional<Clock::duration> receipt_timeout_;
  std::deque<ReceiptVerifier> verifiers_;  // one for each configuration

  std::unique_ptr<Signer> signer_;
  ReplicaLinks links_;
  ClientProxy proxy_;
  ClientSession session_;
  Clock::time_point driven_at_;
  bool must_drive_ = true;  // something has happened since the last drive()
};

}  // namespace breakwater
