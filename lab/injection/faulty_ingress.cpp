#include "lab/injection/faulty_ingress.hpp"

#include "net/codec/hint.hpp"
#include "net/codec/transfer.hpp"
#include "node/events/step_recorder.hpp"
#include "replica/reconfig/codec/codec.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kMaxEarlyFrames = 16;

// Returns null for any other frame.
RequestPtr request_in(ByteView frame) {
  const auto decoded = decode_client_frame(frame);
  return decoded && std::holds_alternative<RequestPtr>(*decoded) ? std::get<RequestPtr>(*decoded) : nullptr;
}

// Link faults spare the operator's queries. Otherwise a cut could not be healed.
bool meets_link_faults(ByteView frame) {
  if (is_transfer_frame(frame) || decode_hint_frame(frame)) return true;
  if (const auto body = decode_chain_frame(frame)) return std::holds_alternative<CatchUpRequest>(*body);
  return request_in(frame) != nullptr;
}

}  // namespace

FaultyIngress::FaultyIngress(Node& node, const NodeParts& parts, bool is_controlled)
    : node_(node), parts_(parts), awaits_rules_(is_controlled) {
  node_.decorate(*this);
  parts_.host.faults()->leadership = [this, quorums = Quorums{}]() mutable -> adversary::Leadership {
    const EngineStatus now = replica_.status();
    quorums = parts_.host.latest().quorums();
    return {now.view, now.redirect, parts_.host.latest().descriptor().elects_leader ? nullptr : &quorums};
  };
  const std::filesystem::path steps = parts_.data_dir() / events::kStepsFileName;
  if (std::error_code missing; !std::filesystem::exists(steps, missing)) return;
  step_recorder_ = std::make_unique<events::StepRecorder>(steps, parts_.self);
  replica_.add_observer(*step_recorder_);
}

std::expected<int, ConfigError> FaultyIngress::run() {
  const bool is_controlled = awaits_rules_;
  for (; awaits_rules_; node_.answer_queries()) {
    if (parts_.stop_signal()) return 0;
  }
  if (is_controlled && parts_.store.was_blank()) campaign_if_first();
  for (const Bytes& frame : std::exchange(early_frames_, {})) receive(parts_.host.latest().first, frame);
  return node_.run();
}

// As in the simulator, the election timer of a new group's first member ends at once. So a scenario knows who leads.
void FaultyIngress::campaign_if_first() {
  const Configuration& first = parts_.host.latest();
  if (!first.descriptor().elects_leader || parts_.self != first.first) return;
  for (std::uint64_t left = 2 * first.protocol.ticks(first.protocol.election_timeout_ms);
       left > 0 && replica_.status().role == first.descriptor().following_role; --left) {
    parts_.reconfigurator.tick(parts_.clocks.wall_time());
  }
}

void FaultyIngress::receive(ReplicaId from, ByteView frame) {
  if (awaits_rules_) {
    const Configuration& group = parts_.host.latest();
    const bool may_ask_for_vote = group.descriptor().elects_leader && from == group.first && parts_.store.was_blank();
    if (may_ask_for_vote && !decode_hint_frame(frame) && early_frames_.size() < kMaxEarlyFrames)
      early_frames_.emplace_back(frame.begin(), frame.end());
    return;
  }
  if (links_.is_cut(from)) {
    if (!decode_hint_frame(frame)) replica_.count_rejected(RejectReason::partitioned);
    return;
  }
  // A liar's own lies come back to it. They are not in its store, but that does not make the store an old copy.
  if (parts_.host.was_byzantine() && parts_.reconfigurator.member_role() == MemberRole::votes) {
    const auto message = parts_.host.engine().decode(frame, from);
    if (message && (*message)->sender() == parts_.self) return replica_.count_rejected(RejectReason::from_self);
  }
  node_.receive(from, frame);
}

void FaultyIngress::receive(const FromClient& from, ByteView frame) {
  if (take_setting(from, frame)) return;
  if (links_.is_faulty(LinkFaults::Direction::from_clients) && meets_link_faults(frame))
    return links_.hold(LinkFaults::Direction::from_clients, from, frame, parts_.clocks.steady());
  events::ClientTracer* const tracer = node_.client_tracer();
  const RequestPtr request = parts_.host.faults()->has_rules() || tracer != nullptr ? request_in(frame) : nullptr;
  if (request == nullptr) return pass_on(from, frame);

  const adversary::Delivery delivery = parts_.host.faults()->delivery_of_request(from.client);
  if (tracer != nullptr) tracer->request(*request, delivery);
  const Clock::time_point due = parts_.clocks.steady() + std::chrono::milliseconds(delivery.delay_ms);
  for (std::uint32_t copy = 0; copy < delivery.copies; ++copy) {
    if (delivery.delay_ms == 0) pass_on(from, frame);
    else links_.delayed_requests.hold(from, frame, due);
  }
}

void FaultyIngress::pass_on(const FromClient& from, ByteView frame) {
  const RequestPtr early = awaits_rules_ ? request_in(frame) : nullptr;
  if (early == nullptr) return node_.receive(from, frame);
  parts_.host.routes().asked(from.client, early->number, from.route);
  replica_.count_rejected(RejectReason::overloaded);  // the client asks again
}

// Returns false if the frame is not a fault setting of an operator.
bool FaultyIngress::take_setting(const FromClient& from, ByteView frame) {
  if (!parts_.host.has_role(from.client, ClientRole::operator_role)) return false;
  if (parts_.reconfigurator.member_role() == MemberRole::leaves) return false;  // the node answers with the chain
  const auto skip_request = [](const RequestHead&) { return RejectReason::unexpected_message; };
  const auto decoded = decode_client_frame(frame, skip_request);
  if (!decoded || std::holds_alternative<StatusQuery>(*decoded)) return false;
  if (apply(*decoded)) node_.send_fresh_status(from);  // this confirms the change
  return true;
}

Ingress::Clock::time_point FaultyIngress::release(Clock::time_point now) {
  parts_.host.message_sender().release(now);
  const auto arrive = [this](const FromClient& from, ByteView frame) { pass_on(from, frame); };
  links_.release(LinkFaults::Direction::from_clients, now, arrive);
  links_.delayed_requests.release(now, arrive);
  return links_.due();
}

bool FaultyIngress::apply(const ClientFrame& setting) {
  if (const auto* faults = std::get_if<SetFaults>(&setting)) {
    const auto done = parts_.host.set_faults(*faults);
    if (!done) replica_.count_rejected(done.error());
    else if (faults->scenario) awaits_rules_ = false;
    return done.has_value();
  }
  if (const auto& faults = std::get<SetLinkFaults>(setting); links_.set(faults)) {
    parts_.log.warn("*** FAULT INJECTION: cut links to [{}], slow or lossy links to [{}]{} ***",
                    listed(links_.peers(true)), listed(links_.peers(false)),
                    faults.clients.value_or(LinkFault{}) != LinkFault{} ? ", faulty links to clients" : "");
  }
  return true;
}

}  // namespace breakwater
