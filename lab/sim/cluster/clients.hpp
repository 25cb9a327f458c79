// The callers of a simulated cluster: they give commands to client processes, and keep the answers.
#pragma once

#include <deque>

#include "breakwater/booking.hpp"
#include "core/sessions/call.hpp"
#include "lab/sim/cluster/host/host.hpp"

namespace breakwater {
struct RequestOutcome;
}

namespace breakwater::sim {

class ClientProcess;
class RawClient;
struct ClientCredentials;

struct Submission {
  ClientId client;
  std::vector<Bytes> commands;
  booking::Command command;  // only if it came as a booking::Command
  // Set once its client has asked the group for a request number, and signed it. A retry under another number or key
  // replaces both.
  RequestPtr request;
  RequestNumber number;
  std::optional<booking::Result> result;    // set once its client has accepted an answer
  std::optional<GroupResult> group_result;  // the same, for a command that changes the group
  std::optional<CallStatus> status;         // the same: the last command's status (core/sessions/call.hpp)
  Results results;                          // the same: all results, still encoded
  bool is_open = true;
  SequenceNumber sequence;
  std::map<ReplicaId, Reply> replies;  // the last of each replica, until the answer was accepted
  std::uint64_t submitted_ms = 0, closed_ms = 0;
  std::size_t asked_after = 0;  // how many answers all clients had when it was submitted
};

// Client 0 is the operator, and 1 to 16 make bookings. A client's processes start when they are first needed. They
// never give a request up.
class Clients {
 public:
  Clients(Context& context, Group& group, Network& network, Hosts& hosts);
  ~Clients();

  void tick();  // gives the clients their new keys, soon after the group has approved them

  // Starts the client's first process now, and lets it ask for its request number before it has a command.
  void connect(std::uint32_t client);

  // Each returns the index for submission().
  std::size_t submit(std::uint32_t client, booking::Command command);
  std::size_t submit_text(std::uint32_t client, const std::string& text) {
    return submit_commands(client, {to_bytes(text)});
  }
  std::size_t submit_commands(std::uint32_t client, const std::vector<Bytes>& commands);
  std::size_t submit_to_group(std::uint32_t client, const GroupCommand& command);
  // Submits through a new process of the client. The network loses that process's requests until `until_ms`.
  std::size_t submit_anew(std::uint32_t client, const std::vector<Bytes>& commands, std::uint64_t until_ms = 0);

  // Makes `count` equal calls at once, each with an idempotency key, through a new process with a CallQueue. Each stays
  // open until it has executed. They are no submissions.
  void call_through_gateway(std::uint32_t client, const std::vector<Bytes>& commands, int count,
                            std::uint64_t timeout_ms);

  const Submission& submission(std::size_t index) const { return submissions_[index]; }
  std::size_t submissions() const { return submissions_.size(); }
  std::size_t open_submissions() const { return open_.size() + open_calls_.size(); }
  std::string unanswered() const;         // one line for each open submission
  std::uint64_t longest_wait_ms() const;  // among the unanswered submissions

  // These send any frame, request or request authenticator now, over a connection of its own with the client's key.
  void send_frame(ClientId from, ReplicaId to, Frame frame);
  void send_request(RequestPtr request, ReplicaId to, ClientId from);
  void send_request(RequestPtr request, ReplicaId to) { send_request(request, to, request->client); }
  void send_request_auth(const Request& request, ReplicaId to);

  RequestPtr make_signed_request(std::uint32_t client, std::uint64_t number, const booking::Command& command) {
    return make_signed_request(client, number, booking::encode(command));
  }
  RequestPtr make_signed_request(std::uint32_t client, std::uint64_t number, const Bytes& command,
                                 std::uint64_t nonce = 0) {
    return make_signed_request(client, number, std::vector<Bytes>{command}, nonce);
  }
  RequestPtr make_signed_request(std::uint32_t client, std::uint64_t number, const std::vector<Bytes>& commands,
                                 std::uint64_t nonce = 0, ByteView acknowledged = {});

  // Ends the client's processes. New ones, which know no request number, take over its open submissions.
  void restart(std::uint32_t client);

  // Returns new keys for a client, whose secrets are kept until the group approves them.
  PublicKeys make_keys(std::uint64_t seed);
  // Makes the client use the keys of `entry` from now on, or stop if it is revoked. An older entry changes nothing.
  void use_entry(ClientId id, const ClientEntry& entry);
  KeyVersion key_of(std::uint32_t client) { return client_of(ClientId(client)).key.version; }

  const Chain& chain_of(std::uint32_t client);
  // Asks without frames. Returns nothing unless the host runs, and has the client's latest configuration.
  std::optional<GroupReport> ask(std::uint32_t client, std::uint32_t host, const GroupQuery& question);
  // Gives every client this answer, as anybody at a member's address could.
  void show_to_all(const ChainResponse& answer);

 private:
  struct Client {
    ClientKey key;
    SecretKeys secret;
    bool is_revoked = false;
    std::map<SessionId, ClientProcess*> processes = {};  // those that take submissions in turn
    RawClient* raw = nullptr;
    std::uint64_t submitted = 0;
  };

  Client& client_of(ClientId id);
  ClientCredentials credentials_of(ClientId id);
  ClientProcess& process_of(ClientId id, SessionId session);
  ClientProcess& start_process(ClientId id, SessionId session);
  std::size_t add_submission(std::uint32_t client, const std::vector<Bytes>& commands);
  void hand_to(ClientProcess& process, std::size_t index);
  void on_outcome(std::size_t index, const RequestOutcome& outcome);
  void close(std::size_t index);

  Context& context_;
  Group& group_;
  Network& network_;
  Hosts& hosts_;
  std::size_t answered_ = 0;
  std::deque<Submission> submissions_;
  std::map<std::size_t, ClientProcess*> open_;     // by index: the process that has the submission
  std::map<std::string, std::string> open_calls_;  // by idempotency key: why the call has not executed
  std::map<ClientId, Client> clients_;
  std::map<PublicKeys, SecretKeys> secrets_;  // of make_keys()
  // The requests without an outcome.
  std::map<std::pair<const ClientProcess*, RequestNumber>, RequestPtr> requests_;
  std::vector<std::unique_ptr<Party>> processes_;  // also those that have ended, because the scheduler refers to them
};

}  // namespace breakwater::sim
