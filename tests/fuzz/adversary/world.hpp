// The correct replicas of one group, and the links between them. Nothing happens unless the adversary makes it happen.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>

#include "lab/sim/crypto/fake_crypto.hpp"
#include "replica/replica.hpp"
#include "store/memory_disk.hpp"

namespace breakwater::fuzz {

// If set, every move and every delivery is printed to stderr.
inline bool is_tracing = false;
void trace(std::string_view line);
// Prints the broken property, and aborts.
[[noreturn]] void fail(std::string_view property);

struct Setup {
  Quorums quorums;
  std::set<ReplicaId> byzantine = {};  // the world does not run them
  bool signs = false;
  bool whole_rounds = false;  // a replica takes all waiting messages before it performs any effect
  std::uint64_t checkpoint_interval = 0, log_window = 0;
  std::uint64_t timeout_ticks = 0;
  std::function<std::unique_ptr<EngineFactory>(ReplicaId, Signer&)> make_factory = {};
  // Encodes and decodes a message of the engine. Returns null if the decoder refuses it.
  MessagePtr (*through_wire)(const Message&) = nullptr;
  std::string (*describe)(const Message&) = nullptr;

  bool has_too_many_senders() const { return byzantine.size() > quorums.f; }
};

// The way from one correct replica to another.
struct Link {
  std::deque<MessagePtr> waiting;
  MessagePtr last;                   // the latest delivery, which the network may repeat
  bool is_held = false;              // messages wait until it is released
  std::set<MessageKind> loses = {};  // messages of these kinds never arrive
};

// Each replica is the production Replica on a disk in memory. An input to a replica that is down is lost. One thread.
class World {
 public:
  static constexpr std::uint32_t kClients = 3;
  static const Digest& id();

  explicit World(Setup setup);
  ~World();

  const Setup& setup() const { return setup_; }
  const sim::FakeCrypto& crypto() const { return crypto_; }
  const std::vector<ReplicaId>& correct() const { return correct_; }
  AgreedTime now() const { return now_; }
  // The last status of a replica, also if it is down.
  const EngineStatus& status(ReplicaId id) const;
  Link& link(ReplicaId from, ReplicaId to) { return links_[{from, to}]; }
  MemoryDisk& disk(ReplicaId id);
  // Sees every message that a correct replica sends.
  std::function<void(const MessagePtr&)> on_send = [](const MessagePtr&) {};

  // A signed request with a number that its client has not used.
  RequestPtr new_request(ClientId client);
  void submit(ReplicaId to, const RequestPtr& request);
  void send_request_auth(ReplicaId to, const Request& request);
  void deliver(ReplicaId from, ReplicaId to, const MessagePtr& message);
  // Performs effects, and delivers messages on the links that are not held, until nothing is left.
  void settle();
  // One tick passes, and only these replicas notice.
  void tick(const std::vector<ReplicaId>& ids);
  void set_timing(ReplicaId id, const Timing& timing);
  // The replica loses its memory, with all effects that it has not performed.
  void crash(ReplicaId id);
  // The replica dies in one of its next transactions, after the messages that do not wait for it have left.
  void crash_at_commit(ReplicaId id, std::uint64_t commits_left);
  // Does nothing if the replica is up.
  void start(ReplicaId id);
  // Ends every fault of the network and the hosts.
  void heal();

  // Fails unless memory is bounded, and no correct replica is convicted or quarantined. Agreement is checked at each
  // execution.
  void check();
  // Fails unless all correct replicas execute more requests than a log window has slots. `keep_lying` is called
  // before each request and after each tick.
  void check_progress(const std::function<void()>& keep_lying);

 private:
  class Host;
  bool deliver_waiting(ReplicaId to);
  void carry(ReplicaId from, std::optional<ReplicaId> to, const MessagePtr& message);
  void check_agreement(ReplicaId id, const Committed& slot);

  const Setup setup_;
  const sim::FakeCrypto crypto_{id()};
  std::vector<ReplicaId> correct_;
  std::map<ReplicaId, std::unique_ptr<Host>> hosts_;
  std::map<std::pair<ReplicaId, ReplicaId>, Link> links_;
  AgreedTime now_{1'700'000'000'000'000};
  std::map<ClientId, RequestNumber> last_numbers_;
  std::map<SequenceNumber, Digest> executed_;  // by any correct replica
};

}  // namespace breakwater::fuzz
