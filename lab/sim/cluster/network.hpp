// Carries messages between the hosts of a simulated cluster.
#pragma once

#include "lab/adversary/replica_faults.hpp"
#include "lab/sim/cluster/group.hpp"
#include "lab/sim/cluster/links.hpp"

namespace breakwater::sim {

// What the transport knows about one end of a connection.
struct ChannelEnd {
  Digest latest;  // the name of its latest configuration
  TransportPublicKey key;
  bool is_member = false;  // its key is that of a member of that configuration
  bool leaves = false;
};

struct Packet {
  std::uint32_t from, to;  // the indexes of hosts
  MessagePtr message;
  ChannelEnd channel;  // of the sender
};

// All that the network and the other hosts see of a host. The host keeps it up to date.
struct HostEndpoint {
  ReplicaId id;  // a twin (a replica's second process) has the id of another host
  std::uint32_t index;
  const GroupEngine* engine;  // of its configuration
  adversary::ReplicaFaults faults;
  std::function<void(const Packet&)> receive;
  ChannelEnd channel = {};
  bool is_up = false;
  std::uint64_t sync_ms = 0;  // how long each sync of its disk takes
};

// Estimates a message's size on the wire, which decides how long it takes on a link of low bandwidth.
std::size_t message_bytes(const Message& message);

class Network {
 public:
  using Filter = std::function<bool(ReplicaId from, ReplicaId to, const Message& message)>;

  explicit Network(Context& context) : context_(context), links_(context) {}
  // Adds a host. The endpoint's index must be the number of hosts so far, and the endpoint must not move.
  void attach(HostEndpoint& endpoint);
  const std::vector<HostEndpoint*>& endpoints() const { return endpoints_; }  // by host index

  // Sends a message between two hosts, through the filter, the sender's rules and the link.
  void transmit(std::uint32_t from, std::uint32_t to, const MessagePtr& message);
  // These two bypass the filter, the rules and the link. inject() uses the authenticated channel of `from`.
  void schedule(const Packet& packet, std::uint64_t when_ms);
  void inject(ReplicaId from, ReplicaId to, MessagePtr message, std::uint64_t delay_ms = 1);

  // A filter decides which messages the network carries. Each of these four replaces the previous filter.
  void filter(Filter filter) { filter_ = std::move(filter); }
  void partition(std::vector<std::vector<std::uint32_t>> sides);
  void isolate(std::uint32_t replica);
  void heal() { filter_ = nullptr; }

  Links& links() { return links_; }
  void heal_links();
  // From now on, each message arrives once, after the usual delay.
  void end_faults();

  const std::vector<Packet>& old_packets() const { return old_; }  // a sample of the past, for replays
  // A digest of everything that was sent, in order: equal for equal runs.
  std::uint64_t trace_hash() const { return trace_hash_; }

 private:
  void record(const Packet& packet);
  void report_loss(const Packet& packet, const char* why);
  bool completes_quorum(std::uint32_t to, const Message& message);

  Context& context_;
  Links links_;
  std::vector<HostEndpoint*> endpoints_;
  Filter filter_;
  std::uint64_t trace_hash_ = 0xcbf29ce484222325ull;
  std::uint64_t sent_ = 0, scheduled_ = 0;
  std::map<std::uint64_t, Packet> backlog_;  // messages queued for a link of low bandwidth, in order
  std::vector<Packet> old_;
  std::map<std::pair<std::uint32_t, VoteKey>, std::set<ReplicaId>> votes_;  // the voters, by receiver and vote
};

}  // namespace breakwater::sim
