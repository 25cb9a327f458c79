// The clients of a simulated cluster. Each has its own chain of configurations, and talks to the latest one in it.
#pragma once

#include "breakwater/booking.hpp"
#include "core/sessions/call.hpp"
#include "lab/sim/cluster/host/host.hpp"

namespace breakwater::sim {

struct Submission {
  ClientId client;
  RequestNumber number;
  booking::Command command;  // only if it came as a booking::Command
  RequestPtr request;
  std::optional<booking::Result> result;    // set once enough replicas agree: f+1, or one under Raft
  std::optional<GroupResult> group_result;  // the same, for a command that changes the group
  std::optional<CallStatus> status;         // the same: the last command's status (core/sessions/call.hpp)
  Results results;                          // the same: all results, still encoded
  bool is_open = true;
  bool is_refused = false;  // its client was revoked
  SequenceNumber sequence;
  std::map<ReplicaId, Reply> replies;
  std::uint64_t submitted_ms = 0, last_sent_ms = 0, closed_ms = 0;
  std::uint64_t held_until_ms = 0;  // see hold_back()
  std::size_t asked_after = 0;      // how many answers all clients had when it was submitted
  bool broadcast = false;
};

// Client 0 is the operator, and 1 to 16 make bookings. A client first sends to the replica that it thinks is the
// primary. It sends to all replicas after 300 ms, and again every 600 ms, until enough replicas agree.
class Clients final : public ClientInbox {
 public:
  Clients(Context& context, Group& group, Links& links, Hosts& hosts)
      : context_(context), group_(group), links_(links), hosts_(hosts) {}
  void tick();  // retransmits

  // Submits under the client's next request number. Returns the index for submission().
  std::size_t submit(std::uint32_t client, booking::Command command);
  std::size_t submit_text(std::uint32_t client, const std::string& text) {
    return submit_commands(client, {to_bytes(text)});
  }
  std::size_t submit_commands(std::uint32_t client, const std::vector<Bytes>& commands);
  // Signs under the client's next number, but does not send. From `until_ms` on, the client retransmits as usual.
  std::size_t hold_back(std::uint32_t client, const std::vector<Bytes>& commands, std::uint64_t until_ms);
  std::size_t submit_to_group(std::uint32_t client, const GroupCommand& command);
  const Submission& submission(std::size_t index) const { return submissions_[index]; }
  std::size_t submissions() const { return submissions_.size(); }
  std::size_t open_submissions() const { return open_submissions_.size(); }
  std::string unanswered() const;         // one line for each open submission
  std::uint64_t longest_wait_ms() const;  // among the unanswered submissions

  // Sends any request as it is, now, over the channel of `from`, to all processes of one replica.
  void send_request(RequestPtr request, ReplicaId to, ClientId from);
  void send_request(RequestPtr request, ReplicaId to) { send_request(request, to, request->client); }
  // Sends the request authenticator of any request, over its client's channel.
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
  // Restores the client's counter from an old copy: its next request has the number after `last`. The caller guarantees
  // that the client is not waiting for an answer.
  void restore_counter(std::uint32_t client, std::uint64_t last) { next_number_[ClientId(client)] = last; }

  // Gives the client its next key. The client uses that key when the present one is refused, or after use_key().
  void give_next_key(std::uint32_t client, const PublicKey& proposed);
  void use_key(std::uint32_t client, KeyVersion version);
  KeyVersion key_of(std::uint32_t client) { return client_of(ClientId(client)).key; }

  const Chain& chain_of(std::uint32_t client) { return client_of(ClientId(client)).chain; }
  void ask_for_chain(std::uint32_t client);  // asks the next host in turn for newer configurations
  // Returns nothing unless the host runs, and has the client's latest configuration.
  std::optional<GroupReport> ask(std::uint32_t client, std::uint32_t host, const GroupQuery& question);
  void show_to_all(const ChainResponse& answer);

 private:
  struct Client {
    Chain chain;
    KeyVersion key = {}, newest_key = {};
    PublicKey proposed_key = {};                       // the last one that an operator has proposed
    std::map<KeyVersion, PublicKey> public_keys = {};  // as the group approved them
    std::uint32_t questions = 0;
  };
  // What clients have heard about the leader of one configuration.
  struct LeaderHint {
    std::map<ReplicaId, ViewNumber> views;
    std::optional<ReplicaId> leader;  // used if the engine redirects clients
  };

  void on_reply(const ChannelEnd& from, const Reply& reply) override;
  void on_announcement(const ChannelEnd& from, const std::function<ChainResponse()>& announcement) override;
  Client& client_of(ClientId id);
  bool connects(ClientId client, const ChannelEnd& host);
  void follow(ClientId id, const ChainResponse& answer);
  void close(Submission& submission);
  RequestNumber take_number(ClientId client);
  void ask_again(Submission& submission, RequestNumber number);
  void send_to_all(const Submission& submission);
  ClientKey named_key_of(std::uint32_t client);
  ReplicaId believed_primary(ClientId client);

  Context& context_;
  Group& group_;
  Links& links_;
  Hosts& hosts_;
  std::size_t answered_ = 0;
  std::deque<Submission> submissions_;
  std::map<std::pair<ClientId, RequestNumber>, Submission*> open_submissions_;
  std::map<ClientId, std::uint64_t> next_number_;
  std::map<ClientId, Client> clients_;
  std::map<Digest, LeaderHint> leader_hints_;  // by the name of the configuration
};

}  // namespace breakwater::sim
