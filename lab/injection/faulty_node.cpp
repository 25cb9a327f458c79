#include "lab/injection/faulty_node.hpp"

#include <signal.h>
#include <sys/prctl.h>

#include <algorithm>

#include "core/mutant.hpp"
#include "lab/injection/scenario_progress.hpp"
#include "lab/live/fault_commands.hpp"
#include "lab/scenario/file.hpp"
#include "lab/scenario/mutants.hpp"
#include "lab/trace/step_recorder.hpp"
#include "net/codec/hint.hpp"
#include "net/codec/transfer.hpp"
#include "node/monitoring/injected_faults.hpp"
#include "node/node.hpp"
#include "replica/reconfig/codec/codec.hpp"
#include "store/files/durable_file.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kMaxEarlyFrames = 16;

// Returns the client's request in `frame`, or null if it is any other frame.
RequestPtr request_in(ByteView frame) {
  const auto decoded = decode_client_frame(frame);
  return decoded && std::holds_alternative<RequestPtr>(*decoded) ? std::get<RequestPtr>(*decoded) : nullptr;
}

// Whether link faults apply to this frame. They spare the operator's queries, or a cut link could not be healed.
bool meets_link_faults(ByteView frame) {
  if (is_transfer_frame(frame) || decode_hint_frame(frame)) return true;
  if (const auto body = decode_chain_frame(frame)) return std::holds_alternative<CatchUpRequest>(*body);
  return request_in(frame) != nullptr;
}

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
  node_ = &node;
  parts_ = &parts;
  const FaultyTransport::ScopedFilter filter(*transport_, *this);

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

// --- what arrives at the replica

void FaultyNode::count_rejected(RejectReason reason) { parts_->reconfigurator.replica().count_rejected(reason); }

void FaultyNode::receive(const FromReplica& from, ByteView frame, const ReplicaHandler& next) {
  if (awaits_rules_) {
    const Configuration& group = parts_->host.latest();
    const bool may_ask_for_vote =
        group.descriptor().elects_leader && from.replica == group.first && parts_->store.was_blank();
    if (may_ask_for_vote && !decode_hint_frame(frame) && early_frames_.size() < kMaxEarlyFrames)
      early_frames_.emplace_back(from, Bytes(frame.begin(), frame.end()));
    return;
  }
  if (links().is_cut(from.replica)) {
    if (!decode_hint_frame(frame)) count_rejected(RejectReason::partitioned);
    return;
  }
  // Drop a Byzantine replica's own lies when peers relay them: its store lacks them, and would look like an old copy.
  if (was_byzantine_ && parts_->reconfigurator.member_role() == MemberRole::votes) {
    const auto message = parts_->host.engine().decode(frame, from.replica);
    if (message && (*message)->sender() == self_) return count_rejected(RejectReason::from_self);
  }
  next(from, frame);
}

void FaultyNode::receive(const FromClient& from, ByteView frame, const ClientHandler& next) {
  if (take_setting(from, frame)) return;
  if (links().is_faulty(LinkFaults::Direction::from_clients) && meets_link_faults(frame))
    return links().hold(LinkFaults::Direction::from_clients, from, frame, clocks_.steady());
  const RequestPtr request = faults_.has_rules() || client_tracer_ ? request_in(frame) : nullptr;
  if (request == nullptr) return pass_on(from, frame, next);

  const adversary::Delivery delivery = faults_.delivery_of_request(from.client);
  if (client_tracer_) client_tracer_->request(*request, delivery);
  const auto due = due_time(delivery);
  for (std::uint32_t copy = 0; copy < delivery.copies; ++copy) {
    if (delivery.delay_ms == 0) pass_on(from, frame, next);
    else links().delayed_requests.hold(from, frame, due);
  }
}

void FaultyNode::pass_on(const FromClient& from, ByteView frame, const ClientHandler& next) {
  const RequestPtr early = awaits_rules_ ? request_in(frame) : nullptr;
  if (early == nullptr) return next(from, frame);
  parts_->host.routes().asked(from.client, early->number, from.route);
  count_rejected(RejectReason::overloaded);  // the client asks again
}

// Returns false if the frame is not a fault setting of an operator.
bool FaultyNode::take_setting(const FromClient& from, ByteView frame) {
  if (!parts_->host.has_role(from.client, ClientRole::operator_role)) return false;
  if (parts_->reconfigurator.member_role() == MemberRole::leaves) return false;  // the node sends its configurations
  const auto skip_request = [](const RequestHead&) { return RejectReason::unexpected_message; };
  const auto decoded = decode_client_frame(frame, skip_request);
  if (!decoded || std::holds_alternative<StatusQuery>(*decoded)) return false;

  if (const auto* link_faults = std::get_if<SetLinkFaults>(&*decoded)) {
    set(*link_faults);
  } else if (!set(std::get<SetFaults>(*decoded))) {
    count_rejected(RejectReason::malformed);
    return true;
  }
  node_->send_fresh_status(from);  // this confirms the change
  return true;
}

bool FaultyNode::release(LinkFaults::Clock::time_point now, const ReplicaHandler& next_of_replica,
                         const ClientHandler& next_of_client) {
  bool has_released = false;
  if (is_running_ && !early_frames_.empty()) {
    for (const auto& [from, frame] : std::exchange(early_frames_, {})) receive(from, frame, next_of_replica);
    has_released = true;
  }

  const auto arrive = [&](const FromClient& from, ByteView frame) {
    pass_on(from, frame, next_of_client);
    has_released = true;
  };
  links().release(LinkFaults::Direction::from_clients, now, arrive);
  links().delayed_requests.release(now, arrive);
  return has_released;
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
