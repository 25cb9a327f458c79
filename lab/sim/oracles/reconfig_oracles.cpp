#include "lab/sim/oracles/reconfig_oracles.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "lab/adversary/client_names.hpp"
#include "replica/replica.hpp"
#include "store/layout.hpp"

namespace breakwater::sim {

std::unique_ptr<Oracles> make_engine_oracles(const Cluster& world, const ChainEntry& chain_entry) {
  const auto make = lab_of(chain_entry.configuration.engine).make_oracles;
  return make != nullptr ? make(world, chain_entry) : std::make_unique<Oracles>();
}

ReconfigOracles::ReconfigOracles(const Cluster& world) : world_(world) {
  for (const auto& [id, client] : world.group().roster().clients()) {
    names_[client.name] = id;
    keys_[id] = KeyVersion(0);
  }
}

ReconfigOracles::ConfigurationState& ReconfigOracles::state_of(const ChainEntry& chain_entry) {
  ConfigurationState& state = states_[chain_entry.name];
  if (state.engine != nullptr) return state;
  state.operators_needed = chain_entry.configuration.protocol.operators_needed;
  state.engine = make_engine_oracles(world_, chain_entry);
  state.engine->sees_only_part();
  return state;
}

template <class Event>
void ReconfigOracles::notify_engine_oracles(ReplicaId id, const Event& event) {
  const Position& position = positions_.at(id);
  if (!position.votes) return;
  Oracles& engine = *states_.at(position.chain_entry).engine;
  engine.reads_clock(latest_clock_);
  event(engine);
  if (engine.violation()) violated(engine.violation()->property, engine.violation()->detail);
}

// Checks that each configuration has one successor: the one that the reconfigure command names, at that command's slot.
void ReconfigOracles::check_chain(const std::string& who, const Chain& chain) {
  for (const Reconfiguration& reconfiguration : chain.reconfigurations()) {
    ConfigurationState& state = state_of(*chain.named(reconfiguration.previous));
    if (!state.successor) state.successor = reconfiguration.name();
    if (state.successor == reconfiguration.name() && state.end == reconfiguration.slot &&
        state.next == reconfiguration.next)
      continue;
    violated("one-successor",
             fmt::format("{} believes in a configuration {} that was not ordered", who, reconfiguration.next.number));
  }
}

void ReconfigOracles::entered_configuration(ReplicaId id, const Assignment& assignment,
                                            const std::vector<PublicKey>& keys) {
  check_chain(text_of(id), assignment.chain);
  for (const ChainEntry& chain_entry : assignment.chain.entries()) {
    const Member* const self = chain_entry.configuration.member(id);
    if (&chain_entry == &assignment.chain.latest() || self == nullptr || std::ranges::count(keys, self->key) == 0)
      continue;
    violated("keys-erased",
             fmt::format("{} can still sign for configuration {}", text_of(id), chain_entry.configuration.number));
  }
  state_of(assignment.chain_entry);
  const Position position{assignment.chain_entry.name, assignment.member_role == MemberRole::votes};
  if (std::exchange(positions_[id], position) == position) return;
  forget_view(id);
  notify_engine_oracles(id, [&](Oracles& engine) { engine.started(id, executed_by(id)); });
}

void ReconfigOracles::client_follows(ClientId id, const Chain& chain) {
  check_chain(adversary::name_of_client(id), chain);
}

void ReconfigOracles::started(ReplicaId id, SequenceNumber executed) {
  Oracles::started(id, executed);
  notify_engine_oracles(id, [&](Oracles& engine) { engine.started(id, executed); });
}

void ReconfigOracles::installed(ReplicaId id, SequenceNumber sequence) {
  Oracles::installed(id, sequence);
  notify_engine_oracles(id, [&](Oracles& engine) { engine.installed(id, sequence); });
}

void ReconfigOracles::sent_message(ReplicaId id, std::optional<ReplicaId> to, const Message& message) {
  notify_engine_oracles(id, [&](Oracles& engine) { engine.sent_message(id, to, message); });
}

void ReconfigOracles::has_signed(ReplicaId id, const Statement& statement) {
  check_not_void(id, statement.sequence, "answered from");
  notify_engine_oracles(id, [&](Oracles& engine) { engine.has_signed(id, statement); });
}

// Skips a learner's writes, which may belong to a later configuration. Cluster::violation() checks its archive instead.
void ReconfigOracles::wrote(ReplicaId id, const Record& record) {
  if (!positions_.contains(id)) return;  // a newcomer claims its store
  if (record.table == Table::archive && record.value && positions_.at(id).votes) {
    const SequenceNumber n = sequence_of_key(record.key).value();
    check_not_void(id, n, "archived");
    if (const Chain& chain = world_.group().history(); n <= chain.latest().base) {
      // A repair also fetches the slots of earlier configurations.
      Oracles& engine = *state_of(chain.of_slot(n)).engine;
      engine.wrote(id, record);
      if (engine.violation()) violated(engine.violation()->property, engine.violation()->detail);
      return;
    }
  }
  notify_engine_oracles(id, [&](Oracles& engine) { engine.wrote(id, record); });
}

void ReconfigOracles::replayed(ReplicaId id, const Committed& slot, const std::vector<Application::Answer>& answers) {
  note_slot(id, slot, answers);
  Oracles::replayed(id, slot, answers);
  notify_engine_oracles(id, [&](Oracles& engine) { engine.replayed(id, slot, answers); });
}

void ReconfigOracles::executed(ReplicaId id, const Committed& slot, const std::vector<Application::Answer>& answers) {
  note_slot(id, slot, answers);
  Oracles::executed(id, slot, answers);
  notify_engine_oracles(id, [&](Oracles& engine) { engine.executed(id, slot, answers); });
}

void ReconfigOracles::convicted(ReplicaId id, const Conviction& conviction) {
  notify_engine_oracles(id, [&](Oracles& engine) { engine.convicted(id, conviction); });
}

void ReconfigOracles::reads_clock(AgreedTime wall_clock) { latest_clock_ = std::max(latest_clock_, wall_clock); }

void ReconfigOracles::ticked(ReplicaId id, const Replica& replica) {
  if (!positions_.at(id).votes) Oracles::ticked(id, replica);
  notify_engine_oracles(id, [&](Oracles& engine) { engine.ticked(id, replica); });
}

void ReconfigOracles::check_not_void(ReplicaId id, SequenceNumber n, std::string_view did) {
  const std::optional<SequenceNumber>& end = states_.at(positions_.at(id).chain_entry).end;
  if (!end || n <= *end) return;
  violated("nothing-void",
           fmt::format("{} {} {} of a configuration that ended with {}", text_of(id), did, text_of(n), text_of(*end)));
}

void ReconfigOracles::note_slot(ReplicaId id, const Committed& slot, const std::vector<Application::Answer>& answers) {
  check_not_void(id, slot.sequence, "executed");
  if (slot.sequence <= noted_) return;
  noted_ = slot.sequence;
  for (const Application::Answer& a : answers) {
    if (a.verdict != SessionVerdict::fresh) continue;
    const ClientId client = a.request->client;
    if (const auto key = keys_.find(client); key == keys_.end() || key->second != key_version_of(a.request->body)) {
      violated("no-stale-key", fmt::format("{} used a key that does not count, in {}",
                                           adversary::name_of_client(client), text_of(slot.sequence)));
    }
    const std::vector<ByteView> commands = decode_commands(a.request->body).value();
    const std::vector<ByteView> results = a.results.views();
    for (std::size_t i = 0; i < commands.size(); ++i) {
      const auto command = decode_group_command(commands[i]);
      const auto result = decode_group_result(results[i]);
      if (command && result)
        note_command(states_.at(positions_.at(id).chain_entry), client, slot.sequence, *command, result->reason);
    }
  }
}

void ReconfigOracles::note_command(ConfigurationState& state, ClientId by, SequenceNumber n,
                                   const GroupCommand& command, GroupReason reason) {
  if (const auto* reconfigure = std::get_if<Reconfigure>(&command);
      reconfigure != nullptr && reason == GroupReason::none) {
    const auto plan = plans_.find(reconfigure->plan);
    if (state.end || plan == plans_.end())
      return violated("one-successor", "an invalid reconfigure command took effect in " + text_of(n));
    state.end = n;
    state.next = plan->second.next;
  }
  const auto* const approval = std::get_if<Approve>(&command);
  if (approval == nullptr || std::holds_alternative<DropPlan>(approval->proposal)) return;
  const Proposal& proposal = approval->proposal;
  const Digest digest = digest_of(proposal);
  approvers_[digest].insert(by);
  if (reason != GroupReason::none || !carried_out_.insert(digest).second) return;
  if (approvers_[digest].size() < state.operators_needed) {
    violated("authority", fmt::format("too few operators approved '{}' in {}", describe(proposal), text_of(n)));
  }
  if (const auto* plan = std::get_if<PlannedChange>(&proposal)) plans_.emplace(plan->digest(), *plan);
  if (const auto* rotate = std::get_if<RotateClient>(&proposal))
    keys_[names_.at(rotate->name)] = rotate->replaces.next();
  if (const auto* revoke = std::get_if<RevokeClient>(&proposal)) keys_[names_.at(revoke->name)].reset();
  if (const auto* add = std::get_if<AddClient>(&proposal)) {
    const ClientId id = keys_.rbegin()->first.next();
    names_[add->name] = id;
    keys_[id] = KeyVersion(1);
  }
}

}  // namespace breakwater::sim
