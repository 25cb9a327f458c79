// Gives a planned world other commands. The rest of its plan stays as it is.
#pragma once

#include "faults/sim/plan/plan.hpp"

namespace breakwater::sim {

inline constexpr std::uint64_t kSitesEvery = 3;  // one mixed seed in this many is a booking site

// Plans the commands of a booking site. The suites are few, so that waitlists form.
void plan_site(Plan& plan);
void plan_own_service(Plan& plan, const OwnService& service);

}  // namespace breakwater::sim
