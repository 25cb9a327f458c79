// Makes frames at random: anything that a Byzantine party's keys allow, and garbage.
#pragma once

#include "lab/sim/cluster/clients.hpp"

namespace breakwater::sim {

// It knows the forms of frames, and no weakness of any reader. So every reader meets every kind of frame, also those
// that are meant for others. Numbers are mostly near the truth, because such a lie passes more checks.
class FrameForger {
 public:
  // `liar` is the Byzantine host that signs, or null for a Byzantine client. A liar must be up during each call.
  FrameForger(const Group& group, const Network& network, const Clients& clients, const Host* liar, std::uint64_t seed)
      : group_(group), network_(network), clients_(clients), liar_(liar), random_(seed) {}

  // Returns a frame that is not empty. Equal values of `kind` give frames of the same kind.
  Bytes forge(std::uint64_t kind, bool is_for_client);
  // Changes a few bytes, mostly by little.
  Bytes damaged(Bytes frame);

 private:
  Bytes garbage();
  Bytes overheard(bool is_for_client);
  Bytes engine_message();
  ChainMessage::Body chain_message();
  Reconfiguration reconfiguration();
  Bytes transfer_message();
  Bytes hint();
  Bytes question();
  Bytes answer();

  ReplicaId self() const { return liar_ != nullptr ? liar_->id() : ReplicaId(0); }
  EngineStatus status() const { return liar_ != nullptr ? liar_->status() : EngineStatus{}; }
  const Submission* recent_submission();
  std::uint64_t near(std::uint64_t number);
  std::size_t size_up_to(std::size_t most);  // small sizes are as likely as large ones
  Bytes bytes(std::size_t size);
  template <class Fixed>
  Fixed fixed();

  const Group& group_;
  const Network& network_;
  const Clients& clients_;
  const Host* const liar_;
  Random random_;
};

}  // namespace breakwater::sim
