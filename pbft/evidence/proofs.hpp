// How the audit and other offline readers check what PBFT replicas have stored.
#pragma once

#include "pbft/descriptor.hpp"

namespace breakwater::pbft {

extern const ProofFormat kProofFormat;

// Returns the checker of one configuration's certificates and evidence. `keys` must outlive it.
std::unique_ptr<ProofChecker> make_proof_checker(const SignatureChecker& keys, const Config& config);
// Returns a finder of contradicting statements about the `disputed` slots. `keys` and `config` must outlive it.
std::unique_ptr<ContradictionFinder> make_finder(const SignatureChecker& keys, const Config& config,
                                                 std::set<SequenceNumber> disputed);

}  // namespace breakwater::pbft
