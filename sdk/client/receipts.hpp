// Builds a receipt from signed replies.
#pragma once

#include "core/reply.hpp"
#include "crypto/receipt.hpp"

namespace breakwater {

// Returns the replies with a valid proof part, which filters out a liar's false proofs. The path must lead from the
// reply's content to the root. The replica that the reply names must have signed that root.
std::vector<Reply> with_good_proof(const std::vector<Reply>& replies, const Roster& roster,
                                   const SignatureChecker& checker);

// Returns the receipt for `request`, with the `signers` lowest-numbered replicas that signed the same root. Returns
// nothing if no root has enough signers. The caller guarantees that the replies in `proved` come from with_good_proof,
// agree with each other, and are sorted by replica.
std::optional<Receipt> make_receipt(const Request& request, const std::vector<Reply>& proved, std::size_t signers,
                                    const Roster& roster);

}  // namespace breakwater
