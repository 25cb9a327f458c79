#include "cli/output/sim_trace.hpp"

#include <fmt/format.h>

#include <fstream>

#include "app/events/event.hpp"
#include "app/scenario/sim_tracer.hpp"
#include "faults/scenario/simulate.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater::cli {

namespace {

// The constructor and close() throw UserError.
class TraceWriter {
 public:
  explicit TraceWriter(const std::filesystem::path& file) : file_(file.string()), out_(file) {
    if (!out_) throw UserError("--trace: " + file_ + " cannot be written; name a file in a directory that exists");
  }
  void add(const events::Event& event) { out_ << events::line_of(event, ++count_) << "\n"; }
  void note(std::uint64_t ms, const std::string& text) {
    add({"note", ms, std::nullopt, {{"text", text.substr(0, kMaxTextBytes)}}});
  }
  void close() {
    out_.close();
    if (!out_)
      throw UserError("--trace: " + file_ + " cannot be written completely; free some space, or name another file");
  }

  static constexpr std::size_t kMaxTextBytes = 4000;

 private:
  std::string file_;
  std::ofstream out_;
  std::uint64_t count_ = 0;
};

}  // namespace

void write_sim_trace(const std::filesystem::path& file, std::uint64_t seed, const sim::Plan& plan) {
  constexpr std::uint64_t kStartMs = sim::kEpochUs / 1000;
  TraceWriter out(file);  // before the run, which may be long
  out.note(kStartMs, fmt::format("simulation, seed {}", seed));
  for (const std::string& line : scenario::summary(scenario::scenario_of(plan))) out.note(kStartMs, "plan: " + line);
  scenario::SimTracer tracer([&](const events::Event& event) { out.add(event); });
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
