#include "lab/injection/faulty_node.hpp"

#include <signal.h>
#include <sys/prctl.h>

#include <algorithm>

#include "core/mutant.hpp"
#include "lab/injection/faulty_ingress.hpp"
#include "lab/injection/scenario_progress.hpp"
#include "lab/live/fault_commands.hpp"
#include "lab/scenario/file.hpp"
#include "lab/scenario/mutants.hpp"
#include "lab/trace/step_recorder.hpp"
#include "node/monitoring/injected_faults.hpp"
#include "store/files/durable_file.hpp"

namespace breakwater {

namespace {

// Makes a new group's first member campaign at once, as in the simulator, so that a scenario knows who will lead.
void campaign_if_first(const NodeParts& parts) {
  const Configuration& first = parts.host.latest();
  if (!first.descriptor().elects_leader || parts.self != first.first) return;
  for (std::uint64_t left = 2 * first.protocol.ticks(first.protocol.election_timeout_ms);
       left > 0 && parts.reconfigurator.replica().status().role == first.descriptor().following_role; --left) {
    parts.reconfigurator.tick(parts.clocks.wall_time());
  }
}

}  // namespace

void expect_byzantine_option(const ClusterDir& cluster, const std::string& strategy) {
  if (const auto parsed = adversary::parse_strategy(strategy, cluster.config); !parsed)
    throw UserError("--byzantine: " + parsed.error());
  expect_fault_injection(cluster, "--byzantine");
}

NodePluginMaker prepare_fault_injection(const std::filesystem::path& cluster_dir, const FaultOptions& options) {
  const ClusterDir cluster{cluster_dir, or_throw(load_cluster_config(cluster_dir / "cluster.toml"))};
  if (!options.strategy.empty()) expect_byzantine_option(cluster, options.strategy);
  if (options.is_controlled) expect_fault_injection(cluster, "--controlled");
  if (!scenario::requested_mutant().empty()) expect_fault_injection(cluster, "BW_MUTANT");
  if (!cluster.config.fault_injection) return nullptr;

  if (options.is_controlled) ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  const std::string mutant_notice = or_throw(scenario::activate_mutant(scenario::requested_mutant()));
  return [=](ProcessHost& host, spdlog::logger& log) {
    return std::make_unique<FaultyNode>(host, log, options, mutant_notice);
  };
}

FaultyNode::FaultyNode(ProcessHost& host, spdlog::logger& log, const FaultOptions& options, std::string mutant_notice)
    : host_(host),
      log_(log),
      is_controlled_(options.is_controlled),
      mutant_notice_(std::move(mutant_notice)),
      strategy_(options.strategy) {}

void FaultyNode::log_fault(const std::string& what) const { log_.warn("*** FAULT INJECTION: {} ***", what); }

// --- the hooks of the node

std::unique_ptr<ReplicaTransport> FaultyNode::decorate(std::unique_ptr<ReplicaTransport> transport,
                                                       const ReplicaTransportConfig& config) {
  auto faulty = std::make_unique<FaultyTransport>(std::move(transport), config, clocks_);
  transport_ = faulty.get();
  return faulty;
}

void FaultyNode::decorate(EngineParts& parts, const ChainEntry& chain_entry) {
  links().keep_only(host_.latest().quorums());
  apply_strategy();

  const adversary::BranchParts branch_parts{host_.options().store, parts.roster, chain_entry, parts.signer};
  parts.decorate = [this, branch_parts](std::unique_ptr<Engine> correct) {
    const Configuration& configuration = branch_parts.chain_entry.configuration;
    if (faults_.strategy()) lab_of(configuration.engine).skip_resignation(*correct);
    return faults_.decorate(std::move(correct), configuration, host_.engine().factory(), branch_parts);
  };
}

void FaultyNode::add_to(StatusReport& report) const {
  report.byzantine = played_strategy();
  report.cut_off = transport_->links().peers(true);
  report.slowed = transport_->links().peers(false);
  if (is_any_mutant_active()) report.mutant = scenario::requested_mutant();
  report.is_marked_as_byzantine = was_byzantine_ || was_mutant_;
}

std::expected<int, ConfigError> FaultyNode::run(Node& node, const NodeParts& parts) {
  if (faults_.strategy()) log_fault(fmt::format("this replica is Byzantine and plays '{}'", played_strategy()));
  if (!mutant_notice_.empty()) log_fault(mutant_notice_);
  watch(node, parts);
  FaultyIngress ingress(*this, node, parts);
  transport_->ingress = &ingress;

  for (; awaits_rules_; node.answer_queries()) {
    if (parts.stop_signal()) return 0;
  }
  if (is_controlled_ && parts.store.was_blank()) campaign_if_first(parts);
  is_running_ = true;
  return node.run();
}

// Lets the rules know who leads, and connects the tracers.
void FaultyNode::watch(Node& node, const NodeParts& parts) {
  Replica& replica = parts.reconfigurator.replica();
  faults_.leadership = [this, &replica, quorums = Quorums{}]() mutable -> adversary::Leadership {
    const EngineStatus now = replica.status();
    quorums = host_.latest().quorums();
    return {now.view, now.redirect, host_.latest().descriptor().elects_leader ? nullptr : &quorums};
  };

  TraceBuffer& trace = node.trace_buffer();
  message_tracer_ = &trace.tracer().messages();
  if (trace.traces_all_slots())
    client_tracer_.emplace(self_, [this] { return clocks_.wall_ms(); }, std::bind_front(&TraceBuffer::add, &trace));

  const std::filesystem::path steps = parts.data_dir() / events::kStepsFileName;
  if (std::error_code missing; !std::filesystem::exists(steps, missing)) return;
  step_recorder_ = std::make_unique<events::StepRecorder>(steps, self_);
  replica.add_observer(*step_recorder_);
}

// --- what the replica sends

LinkFaults::Clock::time_point FaultyNode::due_time(const adversary::Delivery& delivery) const {
  return clocks_.steady() + std::chrono::milliseconds(delivery.delay_ms);
}

void FaultyNode::send(std::optional<ReplicaId> to, const MessagePtr& message) {
  const Bytes frame = host_.message_sender().prepare(to, *message);
  if (to) return send_by_rules(*to, *message, frame);
  for (const ReplicaId peer : host_.message_sender().peers()) send_by_rules(peer, *message, frame);
}

void FaultyNode::send_by_rules(ReplicaId to, const Message& message, ByteView frame) {
  const adversary::Delivery delivery = faults_.delivery(to, message);
  const ClientRoute* const learner = host_.message_sender().route_of_learner(to);
  if (message_tracer_ != nullptr && learner == nullptr) {
    events::trace_delivery(*message_tracer_, to, message, delivery);
    if (delivery.copies > 0 && links().is_cut(to)) message_tracer_->lost(to, message, "the link is cut");
  }

  for (std::uint32_t copy = 0; copy < delivery.copies; ++copy) {
    if (delivery.delay_ms == 0) host_.message_sender().send_frame(to, frame);
    else if (learner != nullptr) links().delayed_replies.hold(*learner, frame, due_time(delivery));
    else links().delayed_messages.hold(to, frame, due_time(delivery));
  }
}

void FaultyNode::reply(const Reply& reply) {
  const std::vector<ClientRoute> routes = host_.routes().routes_of(reply.client, reply.number);
  if (routes.empty()) return;
  const adversary::Delivery delivery = faults_.delivery(reply);
  if (client_tracer_) client_tracer_->reply(reply, delivery);

  const Bytes frame = encode_frame(reply);
  for (const ClientRoute& route : routes) {
    for (std::uint32_t copy = 0; copy < delivery.copies; ++copy) {
      if (delivery.delay_ms == 0) host_.message_sender().send_frame(route, frame);
      else links().delayed_replies.hold(route, frame, due_time(delivery));
    }
  }
}

// --- the operator's requests

bool FaultyNode::set(const SetFaults& request) {
  const Configuration& group = host_.latest();
  const std::string strategy = request.strategy.value_or(""), text = request.scenario.value_or("");
  if (!strategy.empty() && !adversary::parse_strategy(strategy, group)) return false;
  const auto rules = text.empty() ? scenario::Scenario() : scenario::parse(text, "", scenario::Target::live);
  const auto is_peer = [&](const auto& twin) {
    return twin.first != self_ && group.member(twin.first) != nullptr &&
           group.member(kFirstTwin.plus(twin.first.value)) == nullptr;
  };
  if (!rules || !std::ranges::all_of(request.twins, is_peer)) return false;

  if (request.strategy && std::exchange(strategy_, strategy) != strategy) {
    apply_strategy();
    if (strategy.empty()) log_fault("this replica follows the protocol again");
    else log_fault(fmt::format("this replica is Byzantine and plays '{}'", played_strategy()));
  }
  if (request.scenario) {
    if (std::exchange(scenario_, text) != text) apply_rules(*rules);
    awaits_rules_ = false;
  }
  for (const auto& [id, port] : request.twins) {
    if (links().twins.contains(id) && links().twins.at(id) == port) continue;
    const std::optional<TransportError> error = transport_->add_twin(*group.member(id), port);
    log_fault(fmt::format("replica {} also runs on port {}{}", id.value, port, error ? ", but " + error->message : ""));
  }
  return true;
}

void FaultyNode::set(const SetLinkFaults& request) {
  if (!links().set(request)) return;
  log_fault(fmt::format("cut links to [{}], slow or lossy links to [{}]{}", listed(links().peers(true)),
                        listed(links().peers(false)),
                        request.clients.value_or(LinkFault{}) != LinkFault{} ? ", faulty links to clients" : ""));
}

// An engine that does not know the strategy follows the protocol.
void FaultyNode::apply_strategy() {
  const auto strategy = adversary::parse_strategy(strategy_, host_.latest());
  faults_.set_strategy(strategy ? std::optional(*strategy) : std::nullopt);
  was_byzantine_ = update_mark(kByzantineMark, is_lying_strategy(played_strategy()));
  was_mutant_ = update_mark(kMutantMark, is_any_mutant_active());
}

// `rules` is the parsed form of `scenario_`.
void FaultyNode::apply_rules(const scenario::Scenario& rules) {
  const bool is_byzantine = rules.byzantine.contains(self_);
  was_byzantine_ = update_mark(kByzantineMark, is_byzantine);

  ScenarioProgress progress;
  if (is_controlled_) progress = ScenarioProgress(host_.options().data_dir.parent_path(), rules.rules.size());
  faults_.time_ms = std::bind_front(&ScenarioProgress::elapsed_ms, progress, clocks_);
  if (scenario_.empty()) faults_.end_rules();
  else faults_.set_rules(rules.rules, rules.byzantine, progress.rule_counts(), random_u64());
  log_fault(fmt::format("the rules of a scenario {}{}", scenario_.empty() ? "have ended" : "apply",
                        is_byzantine ? ", and this replica is Byzantine" : ""));
}

// Writes the marker file `name` if `applies_now`. Returns whether the replica is so marked in this configuration.
bool FaultyNode::update_mark(std::string_view name, bool applies_now) {
  const std::filesystem::path file = host_.options().data_dir / name;
  const std::uint32_t configuration = host_.latest().number;
  if (marks_configuration(file, configuration)) return true;
  if (applies_now && !write_durably(file, as_bytes(std::to_string(configuration)), {.replaces = true}))
    log_.warn("{} cannot be written, so this replica will forget that it was faulty", file.string());
  return applies_now;
}

}  // namespace breakwater
