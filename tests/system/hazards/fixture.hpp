// A group of replicas in which the test plays the liars, and the oracles that check the hazards. One thread.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "booking/booking_machine.hpp"
#include "crypto/batch.hpp"
#include "lab/sim/cluster/cluster.hpp"
#include "pbft/messages.hpp"

namespace breakwater::hazards {

using Ids = std::set<std::uint32_t>;

// A liar that the test plays. The replica behind it never lies by itself, but the oracles do not count it as correct.
inline const std::string kScripted = "silent:from=1000000000";
// A scripted liar that falls silent once slot 1 is decided. After that, only the test speaks for it.
inline const std::string kScriptedAfterOpening = "silent:from=2";

class Fixture : public sim::Cluster {
 public:
  explicit Fixture(sim::ClusterOptions options);

  // Sets the network's filter; null lets everything through. Each signed message is recorded once, even if filtered.
  void rule(sim::Network::Filter rule) { rule_ = std::move(rule); }
  void split(std::vector<std::vector<std::uint32_t>> sides);
  void cut_off(std::uint32_t replica);
  void clear_rule() { rule_ = nullptr; }
  void send_as(std::uint32_t byzantine_id, std::uint32_t to, const MessagePtr& message);
  void broadcast_as(std::uint32_t byzantine_id, const MessagePtr& message);

  // A copy that outlives the network's message. Null for messages that their sender did not sign.
  static MessagePtr copy_of(const Message& message);

  // --- the usual steps
  // Opens suites of class A on voyage V, in slot 1.
  void open(std::uint32_t suites = 8);
  std::size_t reserve(std::uint32_t client, std::uint64_t booking);
  RequestPtr reserve_request(std::uint32_t client, std::uint64_t number, std::uint64_t booking);
  bool answered(std::uint64_t limit_ms = 60'000);
  // True once all correct, running replicas have executed the same slots and hold the same state.
  bool converges(std::uint64_t limit_ms = 60'000);
  // Heals the faults, makes one more booking, and waits for convergence. Every hazard test ends this way.
  bool heals_and_converges();

  // --- statements, signed by the given signer
  SignedStatement sign(StatementKind kind, std::uint32_t signer, std::uint64_t view, std::uint64_t sequence,
                       const Digest& digest);
  MessagePtr pre_prepare(std::uint32_t primary, std::uint64_t view, std::uint64_t sequence, const BatchPtr& batch);
  // A prepare carries the primary's signature. So the primary must be a liar, or must have signed that proposal
  // already.
  MessagePtr prepare(std::uint32_t signer, std::uint64_t view, std::uint64_t sequence, const Digest& digest);
  MessagePtr commit(std::uint32_t signer, std::uint64_t view, std::uint64_t sequence, const Digest& digest);
  BatchPtr batch(std::vector<RequestPtr> requests);

  // --- inspection
  std::vector<pbft::Decision> archive(std::uint32_t id);
  bool has_executed(std::uint32_t id, ClientId client, std::uint64_t number);
  Ids correct() const;
  std::uint64_t highest_view() const;
  // The replicas that replica `id` holds convicting evidence against. accused() merges all correct, running replicas.
  Ids accused_by(std::uint32_t id) const;
  Ids accused() const;
  bool everybody_accuses(std::uint32_t byzantine_id, const std::string& kind) const;
  std::uint64_t rejected_anywhere(RejectReason reason);
  const std::vector<MessagePtr>& wire() const { return wire_; }
  template <class M>
  std::vector<std::shared_ptr<const M>> wire_of() const {
    std::vector<std::shared_ptr<const M>> out;
    for (const MessagePtr& message : wire_) {
      if (auto m = std::dynamic_pointer_cast<const M>(message)) out.push_back(std::move(m));
    }
    return out;
  }

  // Applies a request's only command to the test's own machine.
  Bytes apply(booking::BookingMachine& machine, const Request& request, AgreedTime now) const;

  // --- oracles; empty when nothing is wrong
  // Reports a suite that was sold to two bookings, across the decided slots of all correct replicas.
  std::string double_sale();
  std::string forged_execution();
  std::string time_running_back();
  // The replicas that an auditor would convict by a pair of statements seen on the network.
  Ids convicted_by_transcript() const;

 private:
  void record(const Message& message);

  std::uint32_t replicas_;
  std::uint64_t next_booking_ = 9000;
  sim::Network::Filter rule_;
  std::vector<MessagePtr> wire_;
  std::set<SignedStatement> recorded_;
};

sim::ClusterOptions group_of(std::uint32_t replicas, std::map<std::uint32_t, std::string> byzantine = {},
                             std::optional<std::uint32_t> weakened_quorum = {});

}  // namespace breakwater::hazards
