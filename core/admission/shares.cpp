#include "core/admission/shares.hpp"

#include "core/mutant.hpp"

namespace breakwater {

namespace {
bool charges_for_work() { return !mutant(Mutant::work_is_free); }
}  // namespace

void FairOrder<Payer>::enter(const Payer& payer) {
  if (!payer.is_replica) clients_.enter(payer.id);
  sides_.enter(side_of(payer));
}

void FairOrder<Payer>::leave(const Payer& payer) {
  if (!payer.is_replica) clients_.leave(payer.id);
  if (payer.is_replica || clients_.waiting() == 0) sides_.leave(side_of(payer));
}

std::optional<Payer> FairOrder<Payer>::next() {
  const std::optional<Side> side = sides_.next();
  if (!side) return std::nullopt;
  return *side == kClients ? Payer{false, *clients_.next()} : Payer{true, **side};
}

void FairOrder<Payer>::charge(const Payer& payer, std::uint64_t cost) {
  if (!charges_for_work()) return;
  if (!payer.is_replica) clients_.charge(payer.id, cost);
  sides_.charge(side_of(payer), cost);
}

std::size_t FairOrder<Payer>::waiting() const {
  return clients_.waiting() == 0 ? sides_.waiting() : sides_.waiting() - 1 + clients_.waiting();
}

}  // namespace breakwater
