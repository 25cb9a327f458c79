#include "core/admission/principal.hpp"

#include "core/mutant.hpp"

namespace breakwater {

void FairScheduler<Principal>::enter(const Principal& principal) {
  if (!principal.is_replica) clients_.enter(principal.id);
  sides_.enter(side_of(principal));
}

void FairScheduler<Principal>::leave(const Principal& principal) {
  if (!principal.is_replica) clients_.leave(principal.id);
  if (principal.is_replica || clients_.waiting() == 0) sides_.leave(side_of(principal));
}

std::optional<Principal> FairScheduler<Principal>::next() {
  const std::optional<Side> side = sides_.next();
  if (!side) return std::nullopt;
  return *side == kClients ? Principal{false, *clients_.next()} : Principal{true, **side};
}

void FairScheduler<Principal>::charge(const Principal& principal, std::uint64_t cost) {
  if (mutant(Mutant::work_is_free)) return;
  if (!principal.is_replica) clients_.charge(principal.id, cost);
  sides_.charge(side_of(principal), cost);
}

}  // namespace breakwater
