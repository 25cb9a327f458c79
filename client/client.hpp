// The client library: requests in, outcomes out. Trusts nothing that fewer than a weak quorum of replicas say.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <set>

#include "client/confidence.hpp"
#include "client/guide.hpp"
#include "client/respondents.hpp"
#include "crypto/receipt.hpp"
#include "crypto/signer.hpp"
#include "net/codec.hpp"
#include "net/transport.hpp"

namespace breakwater {

// What a request came to. `status` is empty when no weak quorum agreed in time: then the outcome is unknown, neither
// success nor failure.
struct Outcome {
  RequestNumber number;
  std::optional<ReplyStatus> status;
  ViewNumber view;  // the view or term that a weak quorum is in or beyond: a hint
  SequenceNumber sequence;
  std::vector<Bytes> results;
  std::vector<ReplicaId> replicas;      // who agreed
  std::chrono::microseconds latency{};  // until f+1 did
  std::optional<Receipt> receipt;       // when one was wanted, and f+1 of those who agreed signed what they said
  std::size_t signed_replies = 0;       // how many of them did; counted only when a receipt was wanted
};

struct ClientIdentity {
  ClientId id;
  Digest cluster;
  std::uint64_t nonce = 0;  // random for each Client: what tells its requests from those of another (encode_commands)
};

// One client's requests, several outstanding. One thread; transport and signer must outlive it. `now` is passed in.
class Client {
 public:
  using Clock = std::chrono::steady_clock;
  using Done = std::function<void(const Outcome&)>;

  // `guide`: the engine's, for the size of the group.
  Client(ClientIdentity identity, std::unique_ptr<Guide> guide, ClientTransport& transport, Signer& signer);

  // From now on a request that executed is done only when f+1 of the agreeing replies carry a good proof part, or
  // `patience` after the outcome is known, or at its own timeout: meanwhile the replicas are asked again. Both parts
  // must outlive the client.
  void want_receipts(const Roster& roster, const SignatureChecker& checker, Clock::duration patience);

  // Makes this client known to all replicas, so that each can answer it, and asks them for their view and for spent().
  // Without it the first request waits for its retransmission.
  void greet();
  // Asks once more, and keeps the answers that came.
  void greet_again();
  // How many replicas have answered since the last greet().
  std::size_t greeted() const { return last_requests_.size(); }
  // The highest of this client's numbers that executed: a weak quorum knows of as high a one. Nothing until a quorum
  // has answered since the last greet().
  std::optional<RequestNumber> spent() const;

  // Sends the commands under `number`, which the caller has reserved durably (client/request_numbers.hpp), to the
  // replica that it believes to order requests; to all when it knows none or when that takes long, or mostly did
  // lately. The same bytes each time. `done` is called once.
  void submit(RequestNumber number, const std::vector<Bytes>& commands, Clock::time_point now, Clock::duration timeout,
              Done done);

  // Hands over what arrived, without waiting.
  void receive(Clock::time_point now);
  // Sends again what waits, and gives up what has waited too long. Cheap; call it every few milliseconds.
  void drive(Clock::time_point now);

  std::size_t outstanding() const { return pending_.size(); }
  ClientTransport& transport() { return transport_; }

 private:
  struct Pending {
    Request request;
    Bytes frame;
    Done done;
    Clock::time_point started, deadline, next_send;
    Clock::duration pause;
    bool was_for_one = false;                   // told to the first choice alone,
    std::optional<Clock::time_point> told_all;  // and later to all, since no outcome came
    std::optional<Clock::time_point> first_reply;
    std::map<ReplicaId, Reply> replies;
    std::optional<Outcome> outcome;  // known; only a receipt is still waited for
    Reply agreed;                    // what f+1 said, once `outcome` is known
  };
  struct ReceiptsWanted {
    const Roster& roster;
    const SignatureChecker& checker;
    Clock::duration patience;
  };
  void on_reply(ReplicaId from, Reply reply, Clock::time_point now);
  bool conclude(Pending& pending, const Reply& last, Clock::time_point now);
  void send_to_first_choice(const Bytes& frame);
  void redirect();
  Clock::duration first_pause() const;
  void learn_from(const Pending& pending, Clock::time_point now, bool waited_for_one);
  bool is_agreed(Pending& pending, const Reply& last, Clock::time_point now);
  void look_for_receipt(Pending& pending) const;
  void judge_respondents(const Pending& pending, bool waited_for_one);
  void ask_everybody(Pending& pending, Clock::time_point now);
  void wait_while_line_moves(Pending& pending) const;
  void note_due(const Pending& pending);
  void tell_respondents();
  template <class Number>
  Number believed(const std::map<ReplicaId, Number>& claimed) const;
  ViewNumber believed_view() const;
  void send_to_all(const Bytes& frame);

  ClientIdentity identity_;
  std::unique_ptr<Guide> guide_;
  Quorums quorums_;
  Respondents respondents_;
  Confidence confidence_;
  Clock::duration usual_latency_{};                          // smoothed, of outcomes; 0 before the first
  std::pair<RequestNumber, Clock::time_point> last_served_;  // without the help of the others, and when
  ClientTransport& transport_;
  Signer& signer_;
  std::optional<ReceiptsWanted> receipts_wanted_;
  std::map<RequestNumber, Pending> pending_;
  std::map<ReplicaId, ViewNumber> claimed_views_;
  std::map<ReplicaId, RequestNumber> last_requests_;  // since the last greet()
  Clock::time_point next_look_;
  Clock::time_point next_due_;  // of what is pending: something is to be sent again, or given up
};

}  // namespace breakwater
