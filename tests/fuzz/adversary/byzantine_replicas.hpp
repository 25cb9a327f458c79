// The Byzantine members of a PBFT group. They run no engine: each message is made up for the state that its receiver
// is in now.
#pragma once

#include "tests/fuzz/adversary/dice.hpp"
#include "tests/fuzz/adversary/knowledge.hpp"

namespace breakwater::fuzz {

struct LieKind;

class ByzantineReplicas {
 public:
  // `dice` chooses their mix of messages for this run. `world` and `config` must outlive them.
  ByzantineReplicas(World& world, const pbft::Config& config, Dice& dice);

  Knowledge& knowledge() { return knowledge_; }
  // One liar sends one or two messages of one kind. The same dice mean the same relative to the present: "a status
  // for its view to replica 2", or "a view-change for the next turn of its receiver".
  void move(Dice dice);
  // A liar can do most as the primary. So it gets further moves while a correct replica is in one of its views.
  void use_turn(Dice& dice);
  // Nobody waits for a silent member. So a liar keeps sending statuses, with its own claim for each correct replica.
  void send_statuses();
  void change_claim(Dice& dice);

 private:
  enum class StatusClaim : std::uint8_t { plain, silent, declines_lead, complains };

  ReplicaId any_sender(Dice& dice) const;
  void tell(const LieKind& kind, ReplicaId sender, ReplicaId victim, Dice& dice);

  World& world_;
  const pbft::Config& config_;
  Knowledge knowledge_;
  const Mix mix_;
  const std::uint32_t blunder_percent_;  // of messages that are invalid in themselves
  const std::uint32_t eager_percent_;    // of the chances to use a turn
  // A convicted liar never leads again. So they prepare the ground first: below this view, they send nothing that would
  // convict them.
  const ViewNumber careful_until_;
  std::map<std::pair<ReplicaId, ReplicaId>, StatusClaim> claims_;  // of a liar towards a correct replica
};

}  // namespace breakwater::fuzz
