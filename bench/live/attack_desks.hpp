// What the processes do that attack a group.
#pragma once

#include <memory>
#include <optional>

#include "bench/attack.hpp"
#include "harbor/harbor.hpp"
#include "replication/sessions.hpp"

namespace breakwater {

// One thread.
class LiveAttack {
 public:
  explicit LiveAttack(const Harbor& harbor);
  virtual ~LiveAttack() = default;
  // While it waits for its moment: some milliseconds, again and again.
  virtual void lurk();
  // A few milliseconds' worth of it. Called again and again.
  virtual void turn() = 0;

  std::uint64_t requests() const { return requests_; }
  std::uint64_t bytes() const { return bytes_; }

 protected:
  const std::vector<ReplicaId>& replicas() const { return replicas_; }
  // It leaves with the next flush().
  void send(HarborClient& desk, ReplicaId to, ByteView frame);
  void send_to_all(HarborClient& desk, ByteView frame);
  static void flush(HarborClient& desk);
  void count_request(std::size_t bytes_besides = 0) {
    ++requests_;
    bytes_ += bytes_besides;
  }

 private:
  std::vector<ReplicaId> replicas_;
  std::uint64_t requests_ = 0, bytes_ = 0;
};

// So much a second, in steps of a millisecond. One thread.
class Pace {
 public:
  explicit Pace(double per_s) : per_s_(per_s) {}
  // Waits for the next step; returns what has become due since the last one. After a pause that is no more than a tenth
  // of a second's worth.
  std::uint64_t await();

 private:
  using Clock = Client::Clock;
  const double per_s_;
  double due_ = 0;
  std::optional<Clock::time_point> last_;
};

// Signs as that client.
Ed25519Signer signer_of(const Harbor& harbor, const std::string& name);
// A request as one wants it, whoever else may refuse it.
Request signed_request(const ClientIdentity& identity, Signer& signer, RequestNumber number, const Bytes& body);
ClientIdentity identity_of(const Harbor& harbor, const std::string& name);

// The body of a request that is ordered and executed like any other, and refused: it changes nothing.
Bytes refused_commands();
// Whose clients take in next to nothing that they do not read: it stays with the sender.
Harbor deaf(Harbor harbor);

// Each made from the names of the desks that attack. They may have the operator prepare the state. Throw UserError.
using DeskNames = std::vector<std::string>;
std::unique_ptr<LiveAttack> make_flood(const Harbor&, const DeskNames&, bool well_signed);
std::unique_ptr<LiveAttack> make_questions(const Harbor&, const DeskNames&);
// Desks that always have so many requests in flight, all with one body.
struct FullWindow {
  Bytes body = refused_commands();
  std::size_t requests = kSessionWindow;  // that each desk has in flight
  std::chrono::milliseconds pause{100};   // after which is said again what the primary, told alone, has no room for,
  std::chrono::milliseconds repetition{1000};  // and all that has no answer
  bool tells_all = false;                      // of the replicas, and not the primary alone
  std::chrono::milliseconds gap{0};            // between two requests
};
std::unique_ptr<LiveAttack> make_full_windows(const Harbor&, const DeskNames&, const FullWindow&);
std::unique_ptr<LiveAttack> make_heavy_requests(const Harbor&, const DeskNames&);
// Reads its answers, and always asks for a few more.
std::unique_ptr<LiveAttack> make_listings(const Harbor&, const DeskNames&);
std::unique_ptr<LiveAttack> make_repeated_request(const Harbor&, const DeskNames&, bool reads);
std::unique_ptr<LiveAttack> make_connections(const Harbor&, const DeskNames&);
std::unique_ptr<LiveAttack> make_handshakes(const Harbor&);
// In place of the last replica, which does not run.
std::unique_ptr<LiveAttack> make_far_behind(const Harbor&, const DeskNames&);
std::unique_ptr<LiveAttack> make_stuffed_view_changes(const Harbor&);

}  // namespace breakwater
