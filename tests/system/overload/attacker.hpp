// The attackers that talk to a group over its sockets, and what they share.
#pragma once

#include <memory>
#include <optional>

#include "core/sessions/sessions.hpp"
#include "sdk/client/cluster_client.hpp"

namespace breakwater::overload {

// How long anything may take. Only a group that starves its clients needs so long, even on a busy machine.
inline constexpr std::chrono::seconds kPatience{60};

// One thread.
class Attacker {
 public:
  explicit Attacker(const ClusterDir& cluster);
  virtual ~Attacker() = default;
  // Called repeatedly until the attack starts. Takes a few milliseconds.
  virtual void wait_for_start();
  // Attacks for a few milliseconds. Called repeatedly.
  virtual void attack_step() = 0;

  std::uint64_t requests() const { return requests_; }
  std::uint64_t bytes() const { return bytes_; }

 protected:
  const std::vector<ReplicaId>& replicas() const { return replicas_; }
  // The next flush() sends the frame.
  void send(ClusterClient& desk, ReplicaId to, ByteView frame);
  void send_to_all(ClusterClient& desk, ByteView frame);
  static void flush(ClusterClient& desk);
  void count_request(std::size_t bytes_besides = 0) {
    ++requests_;
    bytes_ += bytes_besides;
  }

 private:
  std::vector<ReplicaId> replicas_;
  std::uint64_t requests_ = 0, bytes_ = 0;
};

// Keeps a fixed rate per second, in steps of a millisecond. One thread.
class FixedRate {
 public:
  explicit FixedRate(double per_s) : per_s_(per_s) {}
  // Waits for the next step, and returns the amount that has become due since the last step. After a pause it catches
  // up by at most a tenth of a second.
  std::uint64_t await();

 private:
  using Clock = ClientProxy::Clock;
  const double per_s_;
  double due_ = 0;
  std::optional<Clock::time_point> last_;
};

// Returns a signer with the key of the client `name`.
Ed25519Signer signer_of(const ClusterDir& cluster, const std::string& name);
// Signs a request with any number and body, even one that others would refuse.
Request signed_request(const ClientIdentity& identity, Signer& signer, RequestNumber number, const Bytes& body);
ClientIdentity identity_of(const ClusterDir& cluster, const std::string& name);

// The body of a request that is ordered and executed like any other, and refused: it changes nothing.
Bytes refused_commands();
// Returns `cluster` with limits under which its clients buffer almost no input. Unread messages stay with the sender.
ClusterDir with_tiny_buffers(ClusterDir cluster);

// The factories below take the names of the attacking desks. They may use the operator to prepare the state. They throw
// UserError.
using DeskNames = std::vector<std::string>;
std::unique_ptr<Attacker> make_flood(const ClusterDir&, const DeskNames&, bool well_signed);
std::unique_ptr<Attacker> make_status_flood(const ClusterDir&, const DeskNames&);
// Desks that always have a fixed number of requests in flight, all with the same body.
struct FullWindow {
  Bytes body = refused_commands();
  std::size_t requests = kSessionWindow;       // in flight per desk
  std::chrono::milliseconds pause{100};        // before repeating a request refused as overloaded; unused if broadcasts
  std::chrono::milliseconds repetition{1000};  // between repetitions of all unanswered requests
  bool broadcasts = false;                     // send to all replicas, not only to the primary
  std::chrono::milliseconds gap{0};            // between two requests
};
std::unique_ptr<Attacker> make_full_windows(const ClusterDir&, const DeskNames&, const FullWindow&);
std::unique_ptr<Attacker> make_heavy_requests(const ClusterDir&, const DeskNames&);
// A desk that reads its answers, and keeps asking for a few more listings.
std::unique_ptr<Attacker> make_listings(const ClusterDir&, const DeskNames&);
std::unique_ptr<Attacker> make_repeated_request(const ClusterDir&, const DeskNames&, bool reads);
std::unique_ptr<Attacker> make_connections(const ClusterDir&, const DeskNames&);
std::unique_ptr<Attacker> make_handshakes(const ClusterDir&, const DeskNames&);
// These attackers take the place of the last replica, which does not run.
std::unique_ptr<Attacker> make_far_behind(const ClusterDir&, const DeskNames&);
std::unique_ptr<Attacker> make_stuffed_view_changes(const ClusterDir&, const DeskNames&);

// A client that signs and numbers its requests by itself, and uses only the connections of `client`.
struct HostileClient {
  HostileClient(const ClusterDir& cluster, const std::string& name, const std::shared_ptr<ClientIo>& io)
      : client(cluster, name, io), identity(identity_of(cluster, name)), signer(signer_of(cluster, name)) {}
  ClusterClient client;
  ClientIdentity identity;
  Ed25519Signer signer;
  RequestNumber next{1};
};

}  // namespace breakwater::overload
