#include "cli/output/sim_trace.hpp"

#include <fmt/format.h>

#include <fstream>

#include "lab/pages/sim_tracer.hpp"
#include "lab/scenario/simulate.hpp"
#include "node/events/event.hpp"
#include "sdk/config/user_error.hpp"
#include "store/files/durable_tree.hpp"

namespace breakwater::cli {

void write_sim_trace(const std::filesystem::path& file, std::uint64_t seed, const sim::Plan& plan) {
  constexpr std::uint64_t kStartMs = sim::kEpochUs / 1000;
  constexpr std::size_t kMaxTextBytes = 4000;
  const std::string failure = fmt::format("--trace: {} cannot be written", file.string());
  std::ofstream out(file);  // before the run, which may be long
  if (!out) throw UserError(failure + "; name a file in a directory that exists");
  std::uint64_t count = 0;
  const auto add = [&](const events::Event& event) { out << events::line_of(event, ++count) << "\n"; };
  const auto note = [&](const std::string& text) {
    add({"note", kStartMs, std::nullopt, {{"text", text.substr(0, kMaxTextBytes)}}});
  };
  note(fmt::format("simulation, seed {}", seed));
  for (const std::string& line : scenario::summary(scenario::scenario_of(plan))) note("plan: " + line);
  scenario::SimTracer tracer(add);
  const sim::RunResult outcome = sim::run(plan, [&](sim::Cluster& world) {
    tracer.watch(world);
    world.hooks().trace = [&](const std::string& line) {
      if (!line.starts_with("  ")) tracer.note(line);
    };
  });
  std::string detail =
      plan.is_beyond_budget ? "a violation was expected: more replicas lie here than the group survives." : "";
  if (outcome.violation) detail = fmt::format("{}: {}", outcome.violation->property, outcome.violation->detail);
  // Beyond the fault budget, a slot may be decided twice although no check fails.
  const bool is_violated = outcome.violation || outcome.faults.contains("slot-decided-twice");
  add({"audited",
       kStartMs + outcome.simulated_ms,
       std::nullopt,
       {{"verdict", is_violated             ? "violated"
                    : plan.is_beyond_budget ? "indeterminate"
                                            : "safe"},
        {"from", std::uint64_t{1}},
        {"to", outcome.slots},
        {"detail", detail.substr(0, kMaxTextBytes)}}});
  out.close();
  if (!out) throw UserError(failure + " completely; free some space, or name another file");
  sync_tree(file);
}

}  // namespace breakwater::cli
