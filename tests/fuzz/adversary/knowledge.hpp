// What the liars of a PBFT group have seen, and so what they can show.
#pragma once

#include "pbft/config.hpp"
#include "pbft/messages.hpp"
#include "tests/fuzz/adversary/world.hpp"

namespace breakwater::fuzz {

// The liars read every message, whoever it is for, and share their keys. They cannot sign for a correct replica.
class Knowledge {
 public:
  Knowledge(const World& world, const pbft::Config& config) : world_(world), config_(config) {}

  // Fails if a correct replica has signed something that convicts it.
  void learn(const MessagePtr& message);

  // Returns what the message proves against its signer, together with all that the signer has said before.
  std::optional<std::string_view> offence_in(const Message& message) const;

  Statement statement(StatementKind kind, ReplicaId signer, ViewNumber view, SequenceNumber n, const Digest&) const;
  bool can_show(const Statement& statement) const;
  // The signature is invalid unless can_show().
  SignedStatement show(const Statement& statement) const;
  // Holds up to `wanted` of the votes that the liars can show, and perhaps fewer. A primary sends no prepare.
  Certificate certificate(StatementKind kind, const Statement& subject, std::size_t wanted) const;
  BatchPtr batch(const Digest& digest) const { return batches_.contains(digest) ? batches_.at(digest) : nullptr; }

  // All of these are in the order in which they first appeared.
  std::vector<MessagePtr> signed_messages;
  std::vector<pbft::ViewChangePtr> view_changes;
  std::vector<Statement> proposals, checkpoints;
  std::vector<RequestPtr> requests;

 private:
  void learn(const SignedStatement& said);

  const World& world_;
  const pbft::Config& config_;
  std::set<Statement> statements_, headers_;
  std::map<Digest, BatchPtr> batches_;
  // For each replica, what it has signed, across all restarts. `signed_messages` owns them.
  std::map<ReplicaId, std::vector<const pbft::StatementMessage*>> promises_;
};

}  // namespace breakwater::fuzz
