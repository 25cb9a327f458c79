#include "lab/injection/faulty_ingress.hpp"

#include "net/codec/hint.hpp"
#include "net/codec/transfer.hpp"
#include "replica/reconfig/codec/codec.hpp"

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

}  // namespace

void FaultyIngress::receive(ReplicaId from, ByteView frame, const ReplicaHandler& next) {
  if (plugin_.awaits_rules()) {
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
  // Drop a Byzantine replica's own lies when peers relay them: its store lacks them, and would look like an old copy.
  if (plugin_.was_byzantine() && parts_.reconfigurator.member_role() == MemberRole::votes) {
    const auto message = parts_.host.engine().decode(frame, from);
    if (message && (*message)->sender() == parts_.self) return replica_.count_rejected(RejectReason::from_self);
  }
  next(from, frame);
}

void FaultyIngress::receive(const FromClient& from, ByteView frame, const ClientHandler& next) {
  if (take_setting(from, frame)) return;
  if (links_.is_faulty(LinkFaults::Direction::from_clients) && meets_link_faults(frame))
    return links_.hold(LinkFaults::Direction::from_clients, from, frame, parts_.clocks.steady());
  events::ClientTracer* const tracer = plugin_.client_tracer();
  const RequestPtr request = plugin_.faults().has_rules() || tracer != nullptr ? request_in(frame) : nullptr;
  if (request == nullptr) return pass_on(from, frame, next);

  const adversary::Delivery delivery = plugin_.faults().delivery_of_request(from.client);
  if (tracer != nullptr) tracer->request(*request, delivery);
  const auto due = parts_.clocks.steady() + std::chrono::milliseconds(delivery.delay_ms);
  for (std::uint32_t copy = 0; copy < delivery.copies; ++copy) {
    if (delivery.delay_ms == 0) pass_on(from, frame, next);
    else links_.delayed_requests.hold(from, frame, due);
  }
}

void FaultyIngress::pass_on(const FromClient& from, ByteView frame, const ClientHandler& next) {
  const RequestPtr early = plugin_.awaits_rules() ? request_in(frame) : nullptr;
  if (early == nullptr) return next(from, frame);
  parts_.host.routes().asked(from.client, early->number, from.route);
  replica_.count_rejected(RejectReason::overloaded);  // the client asks again
}

// Returns false if the frame is not a fault setting of an operator.
bool FaultyIngress::take_setting(const FromClient& from, ByteView frame) {
  if (!parts_.host.has_role(from.client, ClientRole::operator_role)) return false;
  if (parts_.reconfigurator.member_role() == MemberRole::leaves) return false;  // the node sends its configurations
  const auto skip_request = [](const RequestHead&) { return RejectReason::unexpected_message; };
  const auto decoded = decode_client_frame(frame, skip_request);
  if (!decoded || std::holds_alternative<StatusQuery>(*decoded)) return false;

  if (const auto* links = std::get_if<SetLinkFaults>(&*decoded)) {
    plugin_.set(*links);
  } else if (!plugin_.set(std::get<SetFaults>(*decoded))) {
    replica_.count_rejected(RejectReason::malformed);
    return true;
  }
  node_.send_fresh_status(from);  // this confirms the change
  return true;
}

bool FaultyIngress::release(LinkFaults::Clock::time_point now, const ReplicaHandler& next_of_replica,
                            const ClientHandler& next_of_client) {
  bool has_released = false;
  if (plugin_.is_running() && !early_frames_.empty()) {
    for (const Bytes& frame : std::exchange(early_frames_, {}))
      receive(parts_.host.latest().first, frame, next_of_replica);
    has_released = true;
  }

  const auto arrive = [&](const FromClient& from, ByteView frame) {
    pass_on(from, frame, next_of_client);
    has_released = true;
  };
  links_.release(LinkFaults::Direction::from_clients, now, arrive);
  links_.delayed_requests.release(now, arrive);
  return has_released;
}

}  // namespace breakwater
