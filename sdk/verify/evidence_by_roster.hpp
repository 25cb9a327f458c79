// Checks evidence using only a roster, without access to the group.
#pragma once

#include "crypto/roster.hpp"
#include "pbft/evidence/evidence.hpp"

namespace breakwater::audit {

// Like pbft::verify(). But `config` may differ from the group's settings, and `roster` may lack clients, as in a partly
// copied file. A conviction must still be correct in those cases.
std::expected<pbft::Conviction, std::string> verify_by_roster(const pbft::Evidence& evidence, const Roster& roster,
                                                              pbft::Config config);

}  // namespace breakwater::audit
