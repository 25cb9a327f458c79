#include "pbft/config.hpp"

#include <algorithm>

#include "replication/mutant.hpp"

namespace breakwater::pbft {

namespace {

// A restore makes its keys known at slot 1, and no group that was restored executes that slot again.
bool was_retired_by_restore(const Signatory& signer, const Config& config) {
  if (config.lowest_request == RequestNumber(0)) return false;
  return std::ranges::any_of(config.incarnations->eras_of(ReplicaId(signer.id)), [&](const Era& era) {
    return era.incarnation > signer.incarnation && era.readmitted == SequenceNumber(1);
  });
}

}  // namespace

bool Config::votes_on(const Signatory& signer, SequenceNumber n) const {
  return knows(signer) && (!judges_incarnations || mutant(Mutant::any_incarnation) ||
                           incarnations->votes_on(ReplicaId(signer.id), signer.incarnation, n));
}

bool Config::asks(const Signatory& signer, SequenceNumber low, SequenceNumber min_s) const {
  if (judges_incarnations && was_retired_by_restore(signer, *this)) return false;
  return knows(signer) && (!judges_incarnations || mutant(Mutant::any_incarnation) ||
                           incarnations->asks(ReplicaId(signer.id), signer.incarnation, low, min_s));
}

}  // namespace breakwater::pbft
