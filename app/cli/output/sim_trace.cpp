#include "app/cli/output/sim_trace.hpp"

#include <fmt/format.h>
#include "app/cli/output/trace_writer.hpp"
#include "app/scenario/sim_tracer.hpp"
#include "faults/scenario/simulate.hpp"

namespace breakwater::cli {

void write_sim_trace(const std::filesystem::path& file, std::uint64_t seed, const sim::Plan& plan) {
  constexpr std::uint64_t kStartMs = sim::Cluster::kEpochUs / 1000;
  TraceWriter out(file);  // before the run, which may be long
  out.note(kStartMs, fmt::format("simulation, seed {}", seed));
  for (const std::string& line : scenario::summary(scenario::scenario_of(plan))) out.note(kStartMs, "plan: " + line);
  scenario::SimTracer tracer([&](const events::Event& event) { out.add(event); });
  const sim::Outcome outcome = sim::run(plan, [&](sim::Cluster& world) {
    tracer.watch(world);
    world.trace = [&](const std::string& line) {
      if (!line.starts_with("  ")) tracer.note(line);
    };
  });
  std::string detail =
      plan.is_beyond_budget ? "a violation was expected: more replicas lie here than the group survives." : "";
  if (outcome.violation) detail = fmt::format("{}: {}", outcome.violation->property, outcome.violation->detail);
  // Beyond the fault budget, a slot may be decided twice although no check fails.
  const bool is_violated = outcome.violation || outcome.faults.contains("slot-decided-twice");
  out.add({"audited",
           kStartMs + outcome.simulated_ms,
           std::nullopt,
           {{"verdict", is_violated             ? "violated"
                        : plan.is_beyond_budget ? "indeterminate"
                                                : "safe"},
            {"from", std::uint64_t{1}},
            {"to", outcome.slots},
            {"detail", detail.substr(0, TraceWriter::kMaxTextBytes)}}});
  out.close();
}

}  // namespace breakwater::cli
