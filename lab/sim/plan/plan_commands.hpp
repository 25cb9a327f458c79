// Replaces or extends the client commands of a simulator's plan. The rest of the plan stays as it is.
#pragma once

#include "lab/sim/plan/plan.hpp"

namespace breakwater::sim {

inline constexpr std::uint64_t kSitesEvery = 3;  // in Profile::mixed, one seed in this many gets plan_site()

// Plans the wider range of commands that a booking website sends. The suites are few, so that waitlists form.
void plan_site(Plan& plan);
// Adds callers whose first attempt comes late. In some plans the group forgets idempotency keys soon, or keeps few.
void plan_late_attempts(Plan& plan, std::uint64_t phase_ms);
void plan_own_service(Plan& plan, const OwnService& service);

}  // namespace breakwater::sim
