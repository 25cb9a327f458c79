#include "app/scenario/sim_tracer.hpp"

namespace breakwater::scenario {

std::uint64_t SimTracer::now() const {
  return sim::Cluster::kEpochUs / 1000 + (world_ != nullptr ? world_->now_ms() : 0);
}

void SimTracer::note(const std::string& text) const { emit_({"note", now(), std::nullopt, {{"text", text}}}); }

void SimTracer::watch(sim::Cluster& world) {
  world_ = &world;
  emit_configurations();
  world.on_start = [this](std::uint32_t place, Replica& replica) { on_start(place, replica); };
  world.on_loss = [this](std::uint32_t from, std::uint32_t to, const Message& message, const char* why) {
    if (auto& tracer = places_[from].tracer) tracer->messages().lost(world_->id_at(to), message, why);
  };
  world.on_transmit = [this](std::uint32_t from, std::uint32_t to, const Message& message, const auto& delivery) {
    auto& tracer = places_[from].tracer;
    if (!tracer) return;
    tracer->sent(message);
    tracer->messages().sent(world_->id_at(to), message, delivery);
  };
  world.on_tick = [this] { on_tick(); };
}

void SimTracer::on_start(std::uint32_t place, Replica& replica) {
  events::Tracer& tracer =
      places_[place].tracer.emplace(world_->id_at(place), events::Tracer::Slots::all, [this] { return now(); }, emit_);
  tracer.begin_configuration(replica.executed());
  tracer.watch(replica);
  replica.on_execute = [&tracer, before = replica.on_execute](const Committed& slot, const auto& answers) {
    tracer.executed(slot, answers);
    if (before) before(slot, answers);
  };
  replica.on_evidence = [&tracer, before = replica.on_evidence](const EvidenceFound& found) {
    if (before) before(found);
    tracer.convicted(found.bytes);
  };
}

void SimTracer::emit_configurations() {
  const auto& entries = world_->history().entries();
  while (configurations_emitted_ < entries.size())
    emit_(events::group_event(entries[configurations_emitted_++], now(), false));
}

void SimTracer::on_tick() {
  emit_configurations();
  for (auto& [place, node] : places_) {
    if (!node.tracer || world_->id_at(place).value != place) continue;  // the first twin stands for both
    const events::Event status =
        world_->is_up(place) ? observe(place, node) : events::Event{"down", now(), ReplicaId(place)};
    if (!node.status || node.status->fields != status.fields) emit_(status);
    node.status = status;
  }
}

events::Event SimTracer::observe(std::uint32_t place, TracedNode& node) {
  const EngineStatus s = world_->status(place);
  const std::uint32_t configuration = world_->reconfigurator(place).chain_entry().configuration.number;
  const std::uint32_t before = std::exchange(node.configuration, configuration);
  if (before != configuration && before != 0) node.tracer->begin_configuration(s.executed);
  node.tracer->observe(s);
  const auto& strategies = world_->options().byzantine;
  const std::string other_strategy = world_->is_byzantine(place) ? "a lie of the simulator" : "";
  return {"status",
          now(),
          ReplicaId(place),
          {{"role", std::string(name_of(s.role))},
           {"view", s.view.value},
           {"chosen", s.chosen.value},
           {"executed", s.executed.value},
           {"commands", world_->replica(place).counters().commands},
           {"waits_for", s.waiting_for},
           {"strategy", strategies.contains(place) ? strategies.at(place) : other_strategy},
           {"suspects", events::numbers_of(s.suspects)}}};
}

}  // namespace breakwater::scenario
