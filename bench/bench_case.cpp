#include "bench/bench_case.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "lab/adversary/strategies.hpp"

namespace breakwater::bench {

bool GroupKind::has_primary_terms() const {
  return std::ranges::count(engine->settings, "primary_term_ms", &EngineSetting::name) > 0;
}

std::string GroupKind::name() const {
  std::string name = fmt::format("{}-{}", engine->name, replicas);
  if (is_control) return name + "-control";
  if (!engine->signs) return name + (signed_requests ? "-signed" : "");
  if (signed_votes) return name + (signed_requests ? "" : "-signed-votes");
  return name + (signed_requests ? "-signed-requests" : "-unsigned");
}

std::string GroupKind::title() const {
  const std::string title(engine->title);
  if (is_control) return "equal " + title;
  if (signed_votes != signed_requests) return title + (signed_votes ? " with signed votes" : " with signed requests");
  return is_insecure() ? "unsigned " + title : title;
}

bool Fault::is_possible_under(const EngineDescriptor& engine) const {
  return strategy == kCrash || adversary::parse_strategy(strategy, engine.name).has_value();
}

std::string BenchCase::name() const {
  std::string name =
      fmt::format("{} {} {} {} {}B", kind.name(), durable ? "durable" : "memory",
                  bundling ? fmt::format("b{}", bundle) : "unbundled",
                  is_open_loop() ? fmt::format("{}/s", std::llround(open_loop_per_s)) : fmt::format("o{}", outstanding),
                  payload_bytes);
  if (round_trip_ms > 0) name += fmt::format(" {}ms", round_trip_ms);
  if (loss_ppm > 0) name += " lossy";
  if (term_ms) name += *term_ms == 0 ? " no term" : fmt::format(" term {}s", *term_ms / 1000.0);
  if (preload > 0) name += fmt::format(" on {}", preload);
  if (placement) name += " leader in " + placement->replicas.front();
  if (fault) name += " " + fault->name();
  return name;
}

}  // namespace breakwater::bench
