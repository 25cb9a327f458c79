// A group of replicas in one process: the production replica over a virtual network, disk and clock.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <queue>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "booking/booking_machine.hpp"
#include "breakwater/booking.hpp"
#include "core/engine/slow_disk_detector.hpp"
#include "core/sessions/call.hpp"
#include "faults/adversary/replica_faults.hpp"
#include "faults/sim/cluster/caller.hpp"
#include "faults/sim/cluster/network.hpp"
#include "faults/sim/cluster/observer.hpp"
#include "faults/sim/cluster/operator.hpp"
#include "faults/sim/cluster/options.hpp"
#include "faults/sim/cluster/protocol.hpp"
#include "faults/sim/crypto/fake_crypto.hpp"
#include "faults/sim/crypto/member_checker.hpp"
#include "faults/sim/crypto/memory_key_ring.hpp"
#include "faults/sim/plan/faults.hpp"
#include "faults/sim/random.hpp"
#include "pbft/evidence/evidence.hpp"
#include "replica/reconfig/membership/reconfigurator.hpp"
#include "store/memory_disk.hpp"

namespace breakwater::sim {

// One simulated world. Everything that happens follows from the options and the calls. One thread.
class Cluster {
 public:
  static constexpr std::uint64_t kTickMs = 10;
  static constexpr std::uint64_t kEpochUs = 1'700'000'000'000'000;  // what the wall clocks read at time zero
  static constexpr std::uint32_t kDesks = 16;                       // correct desks; two lying desks come after them

  explicit Cluster(ClusterOptions options);
  ~Cluster();

  // --- clients: client 0 is the operator, 1..16 are desks. A client first sends to the replica that it thinks is the
  // primary. It sends to all replicas after 300 ms, and again every 600 ms, until f+1 replicas agree.
  struct Submission {
    ClientId client;
    RequestNumber number;
    booking::Command command;  // only if it came as a booking::Command
    RequestPtr request;
    std::optional<booking::Result> result;    // set once f+1 replicas agree
    std::optional<GroupResult> group_result;  // the same for a group command
    std::optional<CallStatus> status;         // the same for its last command; see core/sessions/call.hpp
    Results results;                          // the same, as they came
    bool is_open = true;
    bool is_refused = false;  // its client was revoked
    SequenceNumber sequence;
    std::map<ReplicaId, Reply> replies;
    std::uint64_t submitted_ms = 0, last_sent_ms = 0, closed_ms = 0;
    std::uint64_t held_until_ms = 0;  // see hold_back()
    std::size_t asked_after = 0;      // how many answers all clients had when this submission was submitted
    bool broadcast = false;
  };
  // Submits under the client's next number. Returns an index that identifies the call.
  std::size_t submit(std::uint32_t client, booking::Command command);
  std::size_t submit_text(std::uint32_t client, const std::string& text) {
    return submit_commands(client, {to_bytes(text)});
  }
  std::size_t submit_commands(std::uint32_t client, const std::vector<Bytes>& commands);
  // Signs under the client's next number, but does not send. From `until_ms` on, the client retransmits as usual.
  std::size_t hold_back(std::uint32_t client, const std::vector<Bytes>& commands, std::uint64_t until_ms);
  // Starts a caller whose first attempt comes late. The result lives as long as the cluster.
  const Caller& call_late(LateCall call);
  std::size_t submit_to_group(std::uint32_t client, const GroupCommand& command);
  const Submission& submission(std::size_t index) const { return *submissions_[index]; }
  std::size_t submissions() const { return submissions_.size(); }
  bool all_answered() const;
  std::size_t open_submissions() const { return open_submissions_.size(); }
  std::string unanswered() const;         // one line for each such submission
  std::uint64_t longest_wait_ms() const;  // among the unanswered submissions
  // Sends any request as it is, to one replica and its twin, now, over the channel of `from`.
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

  // The client gets its next key. It uses that key when the present one is refused, or after use_key().
  void give_next_key(std::uint32_t client) { client_of(ClientId(client)).newest_key = key_of(client).next(); }
  void use_key(std::uint32_t client, KeyVersion version);
  ClientKey named_key_of(std::uint32_t client);
  KeyVersion key_of(std::uint32_t client) { return client_of(ClientId(client)).key; }

  // --- configurations; only if ClusterOptions::may_change. A replica's id is also the number of its host.
  // Each starts an operator that works on the change. The result lives as long as the cluster.
  const Operator& change(Change change);
  const Operator& propose(std::uint32_t client, Proposal proposal);
  bool are_operators_done() const;
  const Chain& chain_of(std::uint32_t client) { return client_of(ClientId(client)).chain; }
  void ask_for_chain(std::uint32_t client);  // asks the next host in turn, as an anonymous peer
  // Returns nothing unless the host runs, and has the client's latest configuration.
  std::optional<GroupReport> ask(std::uint32_t client, std::uint32_t host, const GroupQuery& question);
  // Whether the host is unused, was switched off, or lost its store.
  bool is_free(std::uint32_t host) const { return nodes_[host].is_off || nodes_[host].lost; }
  // Starts a free host with an empty store, new keys, and the client's chain.
  void add_newcomer(std::uint32_t client, std::uint32_t host);
  void install_program(std::uint32_t host, std::uint32_t latest_rules) { nodes_[host].latest_rules = latest_rules; }
  // Returns false if the plan would exceed its fault budget. Otherwise no later fault makes it do so.
  bool reserve_budget(const PlannedChange& plan);
  // The longest chain that a correct replica has had.
  const Chain& history() const { return history_; }
  const Reconfigurator& reconfigurator(std::uint32_t host) const { return *nodes_[host].reconfigurator; }
  const MemoryKeyRing& key_ring(std::uint32_t host) const { return *nodes_[host].keys; }
  // Whether the member lies, is vacant, or has lost its store or its keys.
  bool is_faulty(const Member& member) const;
  // Whether all other members of the latest configuration vote in it.
  bool has_begun() const;

  // --- time
  std::uint64_t now_ms() const { return now_ms_; }
  void run_for(std::uint64_t ms);
  // Runs until the condition holds. Returns false if `limit_ms` of virtual time pass first.
  bool run_until(const std::function<bool()>& condition, std::uint64_t limit_ms);

  // --- faults
  // A filter decides which messages the network carries. It replaces the previous filter. Null lets all messages pass.
  using Filter = std::function<bool(ReplicaId from, ReplicaId to, const Message& message)>;
  void filter(Filter filter) { filter_ = std::move(filter); }
  void partition(std::vector<std::vector<std::uint32_t>> sides);
  void isolate(std::uint32_t replica);
  void heal();
  // Gives each place a side, and replaces the sides from before. Only FaultKind::heal and end_faults() end it.
  void set_sides(const std::vector<std::uint32_t>& sides);
  // Gives every replica the rules of a scenario. Until they end, fired() says how often each has fired.
  void set_rules(const std::vector<adversary::Rule>& rules);
  std::vector<std::uint64_t> fired() const { return adversary::read_counts(rule_counts_, rules_.size()); }
  void end_rules();
  // The caller guarantees that the replica is Byzantine, and that the engine knows the strategy. An empty text ends it.
  void set_strategy(std::uint32_t replica, const std::string& strategy);
  // Starts a second process of a Byzantine replica on a copy of its disk, unless there is one.
  void start_twin(std::uint32_t replica);
  // The replica's first election timer ends now. The caller guarantees that all are Raft replicas, and up.
  void campaign(std::uint32_t replica);
  void set_loss(std::uint32_t drop_percent, std::uint32_t duplicate_percent);
  void crash(std::uint32_t replica);
  void restart(std::uint32_t replica);
  void revive(std::uint32_t replica) { revive(nodes_[replica]); }
  bool try_restart(std::uint32_t replica);  // false: it does not trust its store
  // The replica dies before its k-th send from now (0: the next), after that send's transaction.
  void crash_before_send(std::uint32_t replica, std::uint64_t k);
  // The replica dies with its k-th transaction from now, which is lost.
  void crash_at_commit(std::uint32_t replica, std::uint64_t k);
  // How many transactions and sends a replica has attempted, including those that failed.
  std::uint64_t commits(std::uint32_t replica) const { return nodes_[replica].commits; }
  std::uint64_t sends(std::uint32_t replica) const { return nodes_[replica].sends; }
  void skew_clock(std::uint32_t replica, std::int64_t us);
  void wipe(std::uint32_t replica) { apply({now_ms_, FaultKind::wipe_disk, replica, 0, 0}); }
  // Restarts a replica that is down with an empty store and its old key, as if nothing had happened.
  void restart_with_amnesia(std::uint32_t replica);
  // Applies one fault of a plan now. A fault without effect, such as crashing a replica that is down, is not counted.
  void apply(const FaultEvent& fault);
  // Restarts every replica that can start. Ends partitions and message loss, fixes clocks, and cancels pending crashes.
  void end_faults();
  const FaultCounts& faults() const { return counts_; }
  // Whether the replica stays down because its store is lost or damaged.
  bool is_lost(std::uint32_t place) const { return nodes_[place].lost; }
  // Injects a message as if `from` had sent it over its authenticated channel.
  void inject(ReplicaId from, ReplicaId to, MessagePtr message, std::uint64_t delay_ms = 1);

  // --- inspection
  bool is_up(std::uint32_t replica) const { return nodes_[replica].replica != nullptr; }
  Replica& replica(std::uint32_t id) { return *nodes_[id].replica; }
  EngineStatus status(std::uint32_t id) const { return nodes_[id].replica->status(); }
  Store& store(std::uint32_t id) { return *nodes_[id].store; }
  MemoryDisk& disk(std::uint32_t id) { return *nodes_[id].disk; }
  FakeSigner& signer(std::uint32_t id) { return *nodes_[id].signer; }
  const FakeCrypto& crypto() const { return crypto_; }
  // These four describe the first configuration. config() is for PBFT groups only.
  const pbft::Config& config(std::uint32_t id) const { return protocol_->pbft_config(ReplicaId(id)); }
  const Quorums& quorums() const { return protocol_->quorums(); }
  GroupRules group_rules() const { return {options_.checkpoint_interval, options_.service, kLatestRules}; }
  const Roster& roster() const { return roster_; }
  std::uint64_t rejected(std::uint32_t id, RejectReason reason) const {
    return nodes_[id].replica->counters().rejected[static_cast<std::size_t>(reason)];
  }
  // Convicting evidence in this replica's store.
  std::vector<pbft::Conviction> convictions(std::uint32_t id) const;
  // One line per message sent and fault, when tracing is on.
  std::function<void(const std::string&)> trace;
  // The trace for programs: called once per recipient when a message is sent.
  std::function<void(std::uint64_t now_ms, std::uint32_t from, std::uint32_t to, const Message&)> on_send;
  // For message diagrams: what the rules do to each message, and why one is lost otherwise. They get places.
  std::function<void(std::uint32_t from, std::uint32_t to, const Message&, const adversary::Delivery&)> on_transmit;
  std::function<void(std::uint32_t from, std::uint32_t to, const Message&, const char* why)> on_loss;
  // Called when the replica in this place starts, also a liar, after observe(). It may add to the replica's callbacks.
  std::function<void(std::uint32_t place, Replica&)> on_start;
  // Each correct replica gets an observer from `make`: now, and whenever it starts again.
  using MakeStepObserver = std::function<std::unique_ptr<StepObserver>(ReplicaId)>;
  void observe_steps(MakeStepObserver make);
  std::function<void()> on_tick;  // after all replicas have had theirs
  std::uint32_t places() const { return static_cast<std::uint32_t>(nodes_.size()); }
  ReplicaId id_at(std::uint32_t place) const { return nodes_[place].id; }  // a twin has the id of another place
  // Tests only. After a pause, a replica takes its waiting inputs in the order of these numbers, not in arrival order.
  // The argument is null for an input that is not a message from another replica.
  std::function<int(const Message*)> order_after_pause;
  // Called with each durable transaction, in the form that the disk received.
  std::function<void(std::uint32_t replica, std::span<const Record> sealed)> on_commit;
  // The observer must outlive the cluster. It is told at once about the replicas that are already up.
  void observe(Observer& observer);
  // A digest of everything that was sent, in order: equal for equal runs.
  std::uint64_t trace_hash() const { return trace_hash_; }

  // --- oracles: checks the invariants of the correct replicas, up or down. The result is empty if they all hold.
  std::string violation() const;
  bool is_byzantine(std::uint32_t id) const { return options_.byzantine.contains(id) || options_.twins.contains(id); }
  std::uint32_t replicas() const { return options_.replicas; }  // the founders
  const ClusterOptions& options() const { return options_; }

 private:
  struct Node;
  struct Event {
    std::uint64_t at_ms;
    std::uint64_t order;
    std::function<void()> act;
    bool operator>(const Event& other) const { return std::pair(at_ms, order) > std::pair(other.at_ms, other.order); }
  };
  class NodeSender;
  class NodeDisk;
  class NodeHost;
  // What the transport knows about one end of a connection.
  struct Channel {
    Digest latest;  // the name of its latest configuration
    TransportPublicKey key;
    bool is_member = false;  // the key is one of that configuration
    bool leaves = false;
  };
  struct Sent {
    std::uint32_t from, to;
    MessagePtr message;
    Channel channel;  // of the sender
  };
  struct Client {
    Chain chain;
    KeyVersion key = {}, newest_key = {};
    std::map<KeyVersion, PublicKey> public_keys = {};  // as the group approved them
    std::uint32_t questions = 0;
  };
  // What clients have heard about the leader of one configuration.
  struct LeaderHint {
    std::map<ReplicaId, ViewNumber> views;
    std::optional<ReplicaId> leader;  // used if the engine redirects clients
  };
  struct Node {
    ReplicaId id;
    std::uint32_t place = 0;
    std::unique_ptr<adversary::ReplicaFaults> faults;
    std::unique_ptr<MemoryDisk> disk;
    std::unique_ptr<NodeDisk> faulty_disk;
    std::unique_ptr<FakeSigner> signer;
    std::unique_ptr<StateMachine> machine;
    std::unique_ptr<NodeSender> message_sender;
    std::unique_ptr<MessageSender> adversary_sender;
    std::unique_ptr<Store> store;
    std::unique_ptr<EngineFactory> factory;
    std::unique_ptr<MemoryKeyRing> keys;
    std::optional<Chain> known;  // as in its cluster.toml
    std::uint32_t latest_rules = kLatestRules;
    Roster roster;                       // with the clients' keys that this process has learned
    const Protocol* protocol = nullptr;  // of its configuration
    std::unique_ptr<MemberChecker> checker;
    std::unique_ptr<GateAuthenticator> authenticator;
    std::unique_ptr<ReplicaHost> host;
    std::unique_ptr<Reconfigurator> reconfigurator;
    Replica* replica = nullptr;  // of the reconfigurator; null while it is down
    Channel channel;
    std::uint32_t questions = 0;  // that it asked as an anonymous peer
    std::string refusal;          // why it last did not start
    bool is_off = false;          // it was never started, or has left
    std::optional<std::uint64_t> sends_left, commits_left;
    FaultKind commit_fault = FaultKind::crash_at_commit;  // what happens when commits_left runs out
    std::uint64_t commits = 0, sends = 0;
    bool dying = false;
    bool has_input = false;  // run_effects() is due
    std::int64_t clock_skew_us = 0;
    std::optional<std::uint64_t> frozen_at_us;
    std::uint64_t paused_until_ms = 0, sync_ms = 0;
    std::optional<SlowDiskDetector> disk_detector;  // absent until a sync of this process takes time
    struct Held {
      std::function<void()> input;
      MessagePtr message;  // null if the input is not a message
    };
    std::vector<Held> held;  // what arrived during the pause
    bool lost = false;
    bool was_rolled_back = false;
  };

  void at(std::uint64_t ms, std::function<void()> act);
  void carry_out(const adversary::Delivery& delivery, const std::function<void()>& deliver_copy);
  Node& add_node(ReplicaId id);
  void give_strategy(Node& node);
  void give_rules(Node& node);
  bool start(Node& node);   // false: its store is damaged
  void revive(Node& node);  // starts it if it is down, unless it is lost or switched off
  void start_observing(Node& node);
  void attach_step_observer(Node& node);
  void attach_observer(Node& node);
  // reconfiguration.cpp
  Chain make_genesis_chain();
  const Protocol& protocol_of(const ChainEntry& chain_entry);
  std::unique_ptr<ReplicaHost> make_host(Node& node);
  EngineParts make_parts(Node& node, const Assignment& assignment);
  void announce_reconfiguration(const Node& node, const Chain& chain, const Digest& ended);
  bool connects(const Sent& sent) const;
  bool deliver_to_reconfigurator(const Sent& sent);
  void poll_for_chain(Node& node);
  bool reaches_quorum(const Node& node) const;
  void stop(Node& node, const std::string& why);
  bool is_within_budget(const Configuration& configuration, std::set<ReplicaId> faulty) const;
  bool may_lose(const Node& node) const;
  // reconfiguration_attacks.cpp
  MessagePtr falsify(const Node& byzantine, const MessagePtr& message);
  MessagePtr falsify(const Node& byzantine, CatchUpResponse answer);
  ChainResponse falsify(const Node& byzantine, ChainResponse answer);
  Reconfiguration forge_reconfiguration(const ChainEntry& chain_entry, const std::vector<SecretKeys>& keys) const;
  void leak_keys();
  // clients.cpp
  Client& client_of(ClientId id);
  bool connects(ClientId client, const Node& node);
  void deliver_chain_to_client(ClientId id, const ChainResponse& answer);
  void close(Submission& submission);
  RequestNumber take_number(ClientId client);
  void ask_again(Submission& submission, RequestNumber number);
  void send_request_to_place(const RequestPtr& request, std::uint32_t place, ClientId from);
  void send_to_all(const Submission& submission);

  void took_input(Node& node);
  void end_round();
  void run_effects(Node& node);  // runs the replica's effects; removes the replica if it died meanwhile
  void wait_for_syncs(Node& node, std::uint64_t syncs);
  void arrive(std::uint32_t place, std::function<void()> input, MessagePtr message = nullptr);
  void tick(Node& node);
  void deliver(const Sent& sent);
  void transmit(std::uint32_t from, std::uint32_t to, const MessagePtr& message);
  void report_loss(const Sent& sent, const char* why);
  void add_to_hash(const Message& message, std::uint32_t from, std::uint32_t to);
  std::string check_archive(const Node& node, std::map<SequenceNumber, Digest>& decided) const;
  void heal_network();
  void schedule(const Sent& sent, std::uint64_t when_ms);
  bool completes_quorum(std::uint32_t to, const Message& message);
  std::uint64_t wall_clock_us(const Node& node) const;
  void resume(Node& node);
  std::expected<Store, StoreError> open_checked(Node& node);
  void flip_bit(Node& node, std::uint64_t which);
  void split(std::uint64_t sides);
  void roll_back(Node& node, const MemoryDisk& old);
  void swizzle(std::uint32_t place, std::uint64_t within_ms);
  void replay_old(std::uint64_t how_many);
  void act_as_byzantine_client(std::uint64_t how);
  void impersonate(std::uint64_t how);
  void took_effect(FaultKind kind) { ++counts_[std::string(kFaultNames[static_cast<std::size_t>(kind)])]; }
  ReplicaId believed_primary(ClientId client);
  void on_reply(const Node& from, const Reply& reply);
  void tick_all();
  void drive_clients();
  void note(const std::string& line) {
    if (trace) trace(line);
  }

  ClusterOptions options_;
  Random random_;
  Digest cluster_id_;
  FakeCrypto crypto_;
  Roster roster_;
  Chain history_;
  std::map<Digest, std::unique_ptr<Protocol>> protocols_;  // by the name of the configuration
  const Protocol* protocol_;                               // of the first one
  std::deque<Node> nodes_;  // by place; a twin that starts later must not move the others
  std::priority_queue<Event, std::vector<Event>, std::greater<>> events_;
  std::uint64_t next_order_ = 0;
  std::uint64_t now_ms_ = 0;
  Filter filter_;
  std::vector<adversary::Rule> rules_;
  adversary::RuleCounts rule_counts_;
  FaultCounts counts_;
  Network network_;
  Observer* observer_ = nullptr;
  MakeStepObserver make_step_observer_;
  std::uint64_t trace_hash_ = 0xcbf29ce484222325ull;
  std::map<std::uint64_t, Sent> backlog_;  // what waits for a thin link, in order
  std::vector<Sent> old_;                  // some messages of the past, for replays
  std::uint64_t sent_ = 0;
  std::map<std::pair<std::uint32_t, VoteKey>, std::set<ReplicaId>> votes_;  // the voters, by receiver and vote
  std::size_t answered_ = 0;
  std::uint64_t byzantine_requests_ = 0;
  std::string recorded_violation_;  // reports a replica that started on a damaged store, or a member that cannot go on
  std::vector<std::unique_ptr<Submission>> submissions_;
  std::map<std::pair<ClientId, RequestNumber>, Submission*> open_submissions_;
  std::map<ClientId, std::uint64_t> next_number_;
  std::map<ClientId, Client> clients_;
  std::map<Digest, LeaderHint> leader_hints_;  // by the name of the configuration
  std::vector<PlannedChange> plans_;           // all that operators have made
  std::vector<std::unique_ptr<Operator>> operators_;
  std::vector<std::unique_ptr<Caller>> callers_;
};

}  // namespace breakwater::sim
