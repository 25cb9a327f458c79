#include "app/cli/output/sim_trace.hpp"

#include <fmt/format.h>
#include "app/cli/output/trace_writer.hpp"
#include "app/events/tracer.hpp"
#include "faults/sim/run.hpp"

namespace breakwater::cli {

namespace {

std::string contents_of(const Message& message) {
  const auto* s = dynamic_cast<const pbft::StatementMessage*>(&message);
  if (s == nullptr) return message.step() ? fmt::format(" n{}", message.step()->slot.value) : "";
  return fmt::format(" v{} n{} {}", s->view().value, s->sequence().value, to_hex(s->digest().view()).substr(0, 6));
}

// Only observes, so the simulation runs as it does without a trace. It must outlive the run.
class SimTracer {
 public:
  explicit SimTracer(TraceWriter& out) : out_(out) {}

  void watch(sim::Cluster& world) {
    world_ = &world;
    emit_configurations();
    world.on_start = [this](std::uint32_t place, Replica& replica) { on_start(place, replica); };
    world.on_send = [this](std::uint64_t, std::uint32_t from, std::uint32_t to, const Message& m) {
      on_send(from, to, m);
    };
    world.on_tick = [this] { on_tick(); };
    world.trace = [this](const std::string& note) {
      if (!note.starts_with("  ")) add({"note", now(), std::nullopt, {{"text", note}}});
    };
  }
  void add(const events::Event& event) {
    if (sent_) out_.add(*std::exchange(sent_, std::nullopt));
    out_.add(event);
  }

 private:
  struct TracedNode {
    std::optional<events::Tracer> tracer;
    std::optional<events::Event> status;  // the last one written
    std::uint32_t configuration = 0;
  };

  std::uint64_t now() const { return sim::Cluster::kEpochUs / 1000 + world_->now_ms(); }

  void on_start(std::uint32_t place, Replica& replica) {
    events::Tracer& tracer = places_[place].tracer.emplace(
        world_->id_at(place), events::Tracer::Slots::all, [this] { return now(); },
        [this](const events::Event& event) { add(event); });
    tracer.begin_configuration(replica.executed());
    replica.on_execute = [&tracer, before = replica.on_execute](const Committed& slot, const auto& answers) {
      if (before) before(slot, answers);
      tracer.executed(slot, answers);
    };
    replica.on_evidence = [&tracer, before = replica.on_evidence](const EvidenceFound& found) {
      if (before) before(found);
      tracer.convicted(found.bytes);
    };
  }

  // The copies of one message become one event.
  void on_send(std::uint32_t from, std::uint32_t to, const Message& message) {
    if (auto& tracer = places_[from].tracer) tracer->sent(message);
    if (auto& tracer = places_[to].tracer) tracer->heard(message);
    const std::string what = std::string(message.name()) + contents_of(message);
    const bool is_copy = sent_ && sent_->ms == now() && sent_->replica == world_->id_at(from) &&
                         sent_->text("what") == what && recipients().size() < Quorums::kIdLimit;
    if (!is_copy) {
      if (sent_) out_.add(*sent_);
      sent_ = {"sent", now(), world_->id_at(from), {{"what", what}, {"to", events::Numbers()}}};
    }
    recipients().push_back(world_->id_at(to).value);
  }
  events::Numbers& recipients() { return std::get<events::Numbers>(sent_->fields.at("to")); }

  void emit_configurations() {
    const auto& entries = world_->history().entries();
    while (configurations_emitted_ < entries.size())
      add(events::group_event(entries[configurations_emitted_++], now(), false));
  }

  void on_tick() {
    emit_configurations();
    for (auto& [number, place] : places_) {
      if (!place.tracer || world_->id_at(number).value != number) continue;  // the first twin stands for both
      const events::Event status =
          world_->is_up(number) ? observe(number, place) : events::Event{"down", now(), ReplicaId(number)};
      if (!place.status || place.status->fields != status.fields) add(status);
      place.status = status;
    }
  }

  events::Event observe(std::uint32_t number, TracedNode& place) {
    const EngineStatus s = world_->status(number);
    const std::uint32_t configuration = world_->reconfigurator(number).chain_entry().configuration.number;
    if (std::exchange(place.configuration, configuration) != configuration)
      place.tracer->begin_configuration(s.executed);
    place.tracer->observe(s);
    const auto& strategies = world_->options().byzantine;
    const std::string other_strategy = world_->is_byzantine(number) ? "a lie of the simulator" : "";
    return {"status",
            now(),
            ReplicaId(number),
            {{"role", s.role},
             {"view", s.view.value},
             {"chosen", s.chosen.value},
             {"executed", s.executed.value},
             {"commands", world_->replica(number).counters().commands},
             {"waits_for", s.waiting_for},
             {"strategy", strategies.contains(number) ? strategies.at(number) : other_strategy},
             {"suspects", events::numbers_of(s.suspects)}}};
  }

  TraceWriter& out_;
  sim::Cluster* world_ = nullptr;
  std::map<std::uint32_t, TracedNode> places_;
  std::optional<events::Event> sent_;  // more copies may follow
  std::size_t configurations_emitted_ = 0;
};

}  // namespace

void write_sim_trace(const std::filesystem::path& file, std::uint64_t seed, const sim::Plan& plan) {
  constexpr std::uint64_t kStartMs = sim::Cluster::kEpochUs / 1000;
  TraceWriter out(file);  // before the run, which may be long
  out.note(kStartMs, fmt::format("simulation, seed {}", seed));
  for (const std::string& line : sim::describe(plan)) out.note(kStartMs, "plan: " + line);
  SimTracer sim_tracer(out);
  const sim::Outcome outcome = sim::run(plan, [&](sim::Cluster& world) { sim_tracer.watch(world); });
  std::string detail =
      plan.is_beyond_budget ? "a violation was expected: more replicas lie here than the group survives." : "";
  if (outcome.violation) detail = fmt::format("{}: {}", outcome.violation->property, outcome.violation->detail);
  // Beyond the fault budget, a slot may be decided twice although no check fails.
  const bool is_violated = outcome.violation || outcome.faults.contains("slot-decided-twice");
  sim_tracer.add({"audited",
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
