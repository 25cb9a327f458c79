// An adversary that has no fixed attack, but searches for one.
#pragma once

#include <array>
#include <map>
#include <string>
#include <vector>

#include "core/random.hpp"
#include "faults/adversary/message_mutator.hpp"
#include "faults/adversary/pbft/byzantine_signer.hpp"

namespace breakwater::sim {

class Cluster;

// Controls one client, and one replica that is correct except for the extra messages that it sends. The two try every
// kind of message and command, in every size, with valid and invalid signatures. They compare the receivers' cost with
// their own, and send the costliest kinds most often. They have no more bandwidth or processor time than a replica.
// Deterministic; one thread; the world must outlive the liar.
class SearchAdversary {
 public:
  SearchAdversary(Cluster& world, ReplicaId self, std::uint64_t seed);

  // Called with each message that the liar's replica sends or receives.
  void observe_message(const MessagePtr& message);
  // Called once per tick.
  void act();

  // Describes an attack, and the processor time that one byte of it costs the others, in nanoseconds. Findings are
  // listed worst first.
  struct Finding {
    std::string what;
    double ns_per_byte;
    std::uint64_t sent;
  };
  std::vector<Finding> findings() const;

 private:
  // One way to cause work for the others.
  struct Arm {
    bool is_command;
    std::size_t kind;  // a pbft::MessageKind, or an index into booking::Command
    std::size_t size;  // the number of votes, certificates, requests or commands
    bool signed_well;
    std::uint64_t sent = 0, cost_ns = 0, bytes = 0;

    double cost_per_byte() const {
      return bytes == 0 ? 1e9 : static_cast<double>(cost_ns) / static_cast<double>(bytes);
    }
  };
  std::size_t choose();
  void send_message(Arm& arm);
  void send_command(Arm& arm);
  MessagePtr make(const Arm& arm);
  MessagePtr make_view_change(const Arm& arm);
  MessagePtr make_status(const Arm& arm);
  BatchPtr make_batch_of(std::size_t requests);
  RequestPtr make_request_of(std::size_t commands, std::size_t kind);
  SignedStatement sign(const Arm& arm, StatementKind kind, ViewNumber view, SequenceNumber n, const Digest& digest);
  void gather(const pbft::Prepare& vote);

  Cluster& world_;
  ReplicaId self_;
  Random random_;
  adversary::ByzantineSigner byzantine_signer_;
  std::vector<Arm> arms_;
  ViewNumber view_;
  SequenceNumber highest_{1};
  std::uint64_t next_view_ = 1, next_number_ = 1;
  std::map<SequenceNumber, pbft::PreparedCertificate> certificates_;  // for the latest slots; may be incomplete
  std::map<pbft::MessageKind, MessagePtr> last_seen_;                 // the last of each kind
  std::vector<RequestPtr> requests_;
};

}  // namespace breakwater::sim
