// Replaces or extends the client commands of a simulator's plan. The rest of the plan stays as it is.
#include "lab/sim/plan/plan.hpp"

#include <fmt/format.h>

namespace breakwater::sim {

namespace {

PlannedCommand site_command(const PlannedCommand& usual, Random& random) {
  using namespace booking;
  const std::uint64_t number = random.between(1, 24);
  const BookingId id = std::to_string(number), partner = std::to_string(number + kDesks);
  const auto desk = static_cast<std::uint32_t>(1 + number % kDesks);
  const bool is_v_first = random.percent(75);
  const std::string voyage = is_v_first ? "V" : "W", suite = fmt::format("A-{}", random.between(1, 6));
  std::vector<std::string> voyages = {voyage};
  if (random.percent(50)) voyages.emplace_back(is_v_first ? "W" : "V");
  const std::optional<std::uint64_t> ttl = random.percent(50) ? std::optional(random.between(1, 3)) : std::nullopt;
  const auto by = [&](std::uint32_t client, Command command) {
    return PlannedCommand{usual.at_ms, random.percent(10) ? usual.client : client, std::move(command)};
  };
  switch (random.below(26)) {
    case 0:
    case 1: return by(0, Open{"W", "A", 3, {}});
    case 2: return by(0, Extend{voyage, "A", static_cast<std::uint32_t>(random.between(4, 6)), {}});
    case 3: return by(0, CloseSuite{voyage, suite});
    case 4: return by(0, ReopenSuite{voyage, suite});
    case 5: return by(0, CloseVoyage{random.percent(30) ? "W" : "X"});
    case 6: return by(desk, ChangeSuite{id, voyages, std::nullopt, "A"});
    case 7: return by(desk, ChangeSuite{id, {}, suite, std::nullopt});
    case 8: return by(desk, booking::Party{voyages, {id, partner}, "A", {}, ttl});
    case 9: return by(desk, booking::Party{voyages, {id, partner}, std::nullopt, {suite, "A-7"}, ttl});
    case 10: return by(desk, Reserve{{voyages, std::nullopt, "A"}, id});
    case 11: return by(desk, Hold{{voyages, suite, std::nullopt}, id, ttl.value_or(4)});
    case 12:
    case 13: return by(desk, Prolong{id, ttl.value_or(4)});
    case 14: return by(desk, Show{std::nullopt, std::nullopt, id});
    case 15: return by(desk, Confirm{id});
    case 16:
    case 17:
    case 18:
    case 19:
    case 20: return by(desk, Cancel{id});
    default: return by(desk, Wait{voyage, "A", id});
  }
}

}  // namespace

void plan_site(Plan& plan) {
  Random random(~plan.options.seed);
  for (PlannedCommand& planned : plan.commands) {
    if (auto* const open = std::get_if<booking::Open>(&planned.command))
      *open = {"V", "A", 0, {"A-1", "A-2", "A-3", "A-7"}};
    else if (random.percent(70)) planned = site_command(planned, random);
  }
}

void plan_late_attempts(Plan& plan, std::uint64_t phase_ms) {
  Random random(plan.options.seed * 1299709 + 5);
  if (random.percent(40)) plan.options.service.set(kIdempotencyWindow, random.between(1, 6));
  // A group that may be reconfigured needs valid settings. Any other gets an idempotency table that a few calls fill.
  const std::uint64_t small_table = plan.options.may_change ? 65536 : random.between(300, 3000);
  if (random.percent(40)) plan.options.service.set(kIdempotencyTableBytes, small_table);
  for (std::uint64_t left = random.between(6, 16); left > 0; --left) {
    const auto host = static_cast<std::uint32_t>(random.below(plan.options.replicas));
    plan.faults.push_back({random.below(phase_ms), FaultKind::late_attempt, host, 0, random.next()});
  }
}

void plan_own_service(Plan& plan, const OwnService& service) {
  Random random(~plan.options.seed);
  plan.options.own_service = service;
  for (PlannedCommand& planned : plan.commands) planned.text = service.sample_command(random.next());
}

}  // namespace breakwater::sim
