// The client's side of the protocol: sends requests, and accepts an outcome only if a weak quorum of replicas agrees.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <set>

#include "crypto/receipt.hpp"
#include "crypto/signer.hpp"
#include "net/codec/client.hpp"
#include "net/transport/replica_links.hpp"
#include "replica/reconfig/codec/codec.hpp"
#include "replica/routing_policy.hpp"
#include "sdk/client/auth_sender.hpp"
#include "sdk/client/own_execution.hpp"
#include "sdk/client/retransmission_timer.hpp"

namespace breakwater {

// The outcome of a request. `status` is empty if no weak quorum agreed in time: the request may or may not have run.
struct RequestOutcome {
  RequestNumber number;
  std::optional<ReplyStatus> status;
  ViewNumber view;  // a weak quorum has reached this view or term; only for routing
  SequenceNumber sequence;
  std::vector<Bytes> results;
  std::vector<ReplicaId> replicas;      // the replicas that agreed; none if our own learner saw the outcome
  std::chrono::microseconds latency{};  // until f+1 replicas agreed
  std::optional<Receipt> receipt{};     // set if a receipt was wanted and f+1 agreeing replicas signed
  std::size_t signed_replies = 0;       // how many agreeing replicas signed; counted only for a receipt
};

struct ClientIdentity {
  ClientId id;
  Digest cluster;
  std::uint64_t nonce = 0;  // random; tells this proxy's requests from another's with the same number
  ClientKey key = {};
};

// Sends one client's requests; several may be outstanding. A request goes to the presumed primary or leader. When the
// RetransmissionTimer expires, all waiting requests go to all replicas (OSDI '99, section 4.1).
//
// The caller passes in the time. One thread. The links and the signer must outlive the client.
class ClientProxy {
 public:
  using Clock = std::chrono::steady_clock;
  using Done = std::function<void(RequestOutcome)>;

  // `routing_policy` must match the group's engine and size.
  ClientProxy(ClientIdentity identity, std::unique_ptr<RoutingPolicy> routing_policy, ReplicaLinks& links,
              Signer& signer);

  // From now on, an executed request is done only when `signers` agreeing replies are validly signed: f+1, or 0 for an
  // engine that does not sign. The client keeps asking for signatures until `timeout` after the outcome is known, or
  // until the request's timeout. The arguments apply to the slots after `base`, up to the `base` of a later call.
  // `roster` and `checker` must outlive the client.
  void want_receipts(const Roster& roster, const SignatureChecker& checker, Clock::duration timeout,
                     SequenceNumber base, std::size_t signers);

  // Until the next follow(), tells the backups of each request (AuthSender), so that they need not check its signature.
  void enable_request_auths(const std::function<std::uint64_t()>& random);

  // receive() calls these with what a replica says about later configurations. The content is not checked yet.
  std::function<ReplicaLinks::Outcome(const ChainResponse&)> on_reconfigurations;
  std::function<void(ReplicaId, const GroupReport&)> on_report;
  // For callers that poll the links themselves.
  ReplicaLinks::Outcome handle_chain_frame(ReplicaId from, ByteView frame);
  // Optional. Called whenever a request has been made and signed, before it is sent.
  std::function<void(const Request&)> on_request;
  // Optional. Called for each reply to an outstanding request, before the reply is judged.
  std::function<void(const Reply&)> on_any_reply;
  // Continues in another configuration, and resends all waiting requests. The links must be switched already.
  void follow(std::unique_ptr<RoutingPolicy> routing_policy, Clock::time_point now);

  // Makes this client known to all replicas, so that each can answer it, and asks them for their view and for spent().
  // Without it the first request waits for its retransmission.
  void announce();
  // Sets the session of the next request numbers. It takes effect with the next status query to the replicas.
  void use_session(SessionId session) { session_ = session; }
  // Repeats the query of announce(), but keeps the answers received so far.
  void announce_again();
  // How many replicas have answered since the last announce().
  std::size_t announce_replies() const { return last_requests_.size(); }
  // Returns the highest request position that the session has used, as far as a weak quorum confirms it. Returns
  // nothing until a quorum has answered since the last announce(). If the caller `has_waited` for a quorum, and no
  // replica may lie, one answer is enough, because the client may reach only one replica.
  std::optional<RequestNumber> spent(bool has_waited = false) const;
  // The time that a slot would get, by the same answers: the replicas' clocks, or agreed time if that is ahead. The
  // caller guarantees that spent() has a value.
  AgreedTime group_time() const;

  // Sends the commands under `number`, which the caller has reserved (sdk/client/number_source.hpp). Every retry sends
  // the same bytes. Calls `done` once.
  void submit(RequestNumber number, const std::vector<Bytes>& commands, Clock::time_point now, Clock::duration timeout,
              Done done);

  // Handles the answers that have arrived. Does not block.
  void receive(Clock::time_point now);
  // Ends the request that `execution` names, if it is outstanding and no receipt is wanted.
  void on_execution(const OwnExecution& execution, Clock::time_point now);
  // Resends waiting requests and gives up those that timed out. It is cheap; call it every few milliseconds.
  void drive(Clock::time_point now);
  // When drive() next has work, if nothing arrives. The time may be in the past.
  Clock::time_point due() const;

  std::size_t outstanding() const { return pending_.size(); }
  // The lowest number of an outstanding request, or 0.
  RequestNumber first_outstanding() const { return pending_.empty() ? RequestNumber() : pending_.begin()->first; }

 private:
  struct Pending {
    Request request;
    Bytes frame;
    Done done;
    Clock::time_point started, deadline;
    bool was_broadcast = false;
    std::map<ReplicaId, Reply> replies;
    ReplicaSet proved;  // the replicas whose entry in `replies` has a good proof; kept only for a receipt
    std::optional<RequestOutcome> outcome;  // once set, the request only waits for a receipt
    Reply agreed;                           // what f+1 said, once `outcome` is known
  };
  struct ReceiptsWanted {
    const Roster& roster;
    const SignatureChecker& checker;
    Clock::duration timeout;
    std::size_t signers;
  };
  const ReceiptsWanted* receipt_for(const Reply& agreed) const;
  Bytes take_acknowledgements(RequestNumber next);
  void sign_and_encode(Pending& pending);
  ReplicaLinks::Outcome on_frame(ReplicaId from, ByteView frame, Clock::time_point now);
  ReplicaLinks::Outcome on_reply(ReplicaId from, Reply reply, Clock::time_point now);
  bool is_complete(Pending& pending, const Reply& last, Clock::time_point now);
  void finish(const Pending& pending, RequestOutcome outcome, const Results& results, Clock::time_point now);
  void refund_replies(std::size_t result_bytes);
  bool is_agreed(Pending& pending, const Reply& last, Clock::time_point now);
  void give_up_late_requests(Clock::time_point now);
  void on_timer(Clock::time_point now);
  void note_view(ReplicaId from, ViewNumber view, Clock::time_point now);
  void send_first_time(Pending& pending, Clock::time_point now);
  static std::size_t slot_size_of(const Pending& pending);
  void broadcast(Pending& pending);
  void broadcast_pending();
  void send_to_leader(Pending& pending);
  void redirect();
  void watch_links(Clock::time_point now);
  void resume_on(const ReplicaSet& reopened);
  Clock::duration leader_search_pause(Clock::time_point now) const;
  template <class Number>
  Number weak_quorum_value(const std::map<ReplicaId, Number>& claimed) const;
  ViewNumber current_view() const;
  void send_to_all(const Bytes& frame);

  ClientIdentity identity_;
  SessionId session_ = kSharedSession;
  bool is_announced_ = false;
  std::unique_ptr<RoutingPolicy> routing_policy_;
  Quorums quorums_;
  ReplicaLinks& links_;
  Signer& signer_;
  std::map<SequenceNumber, ReceiptsWanted> receipts_wanted_;  // by the `base` of want_receipts()
  std::map<RequestNumber, Pending> pending_;
  std::set<RequestNumber> to_acknowledge_;  // answered with long results, since the last submit()
  std::map<ReplicaId, ViewNumber> claimed_views_;
  ViewNumber highest_view_;                           // the highest current_view() in this configuration
  std::map<ReplicaId, RequestNumber> last_requests_;  // each replica's answer since the last announce()
  std::map<ReplicaId, AgreedTime> claimed_times_;     // from the same answers
  std::optional<AuthSender> auth_sender_;
  RetransmissionTimer timer_;
  Clock::time_point next_leader_search_;
  Clock::time_point next_deadline_;   // at or before the earliest deadline of a request
  ReplicaSet closed_links_;           // at the last drive()
  ReplicaSet sole_receivers_;         // replicas that alone were sent some request since their link last closed
  Clock::time_point link_closed_at_;  // when any link last closed
};

}  // namespace breakwater
