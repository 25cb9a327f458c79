#include "faults/sim/plan/plan_commands.hpp"

#include <fmt/format.h>

namespace breakwater::sim {

namespace {

PlannedCommand site_command(const PlannedCommand& usual, Random& random) {
  using namespace booking;
  const BookingNumber number = random.between(1, 24);
  const auto desk = static_cast<std::uint32_t>(1 + number % Cluster::kDesks);
  const std::string voyage = random.percent(75) ? "V" : "W", suite = fmt::format("A-{}", random.between(1, 6));
  const std::optional<std::uint64_t> ttl = random.percent(50) ? std::optional(random.between(1, 3)) : std::nullopt;
  const auto by = [&](std::uint32_t client, Command command) {
    return PlannedCommand{usual.at_ms, random.percent(10) ? usual.client : client, std::move(command)};
  };
  switch (random.below(20)) {
    case 0: return by(0, Open{"W", "A", 3, {}});
    case 1: return by(0, Extend{voyage, "A", static_cast<std::uint32_t>(random.between(4, 6)), {}});
    case 2: return by(0, CloseSuite{voyage, suite});
    case 3: return by(0, ReopenSuite{voyage, suite});
    case 4: return by(0, CloseVoyage{random.percent(30) ? "W" : "X"});
    case 5: return by(desk, ChangeSuite{number, voyage, std::nullopt, "A"});
    case 6: return by(desk, ChangeSuite{number, std::nullopt, suite, std::nullopt});
    case 7: return by(desk, Party{voyage, {number, number + Cluster::kDesks}, "A", {}, ttl});
    case 8: return by(desk, Party{voyage, {number, number + Cluster::kDesks}, std::nullopt, {suite, "A-7"}, ttl});
    case 9: return by(desk, Show{std::nullopt, std::nullopt, number});
    case 10: return by(desk, Confirm{number});
    case 11:
    case 12:
    case 13:
    case 14: return by(desk, Cancel{number});
    default: return by(desk, Wait{voyage, "A", number});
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

void plan_own_service(Plan& plan, const OwnService& service) {
  Random random(~plan.options.seed);
  plan.options.own_service = service;
  for (PlannedCommand& planned : plan.commands) planned.text = service.sample_command(random.next());
}

}  // namespace breakwater::sim
