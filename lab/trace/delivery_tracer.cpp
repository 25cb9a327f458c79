#include "lab/trace/delivery_tracer.hpp"

#include "lab/adversary/client_names.hpp"
#include "lab/scenario/answers.hpp"

namespace breakwater::events {

namespace {

NetworkFault fault_of(const adversary::Delivery& delivery) {
  if (delivery.rule == 0) return {};
  return {delivery.rule, delivery.copies == 0 ? "dropped" : delivery.delay_ms > 0 ? "delayed" : "duplicated"};
}

}  // namespace

void trace_delivery(MessageTracer& tracer, ReplicaId to, const Message& message, const adversary::Delivery& delivery) {
  if (delivery.rule == 0 && delivery.lie.empty()) return tracer.sent(to, message);

  const bool is_dropped = delivery.copies == 0;
  tracer.sent_with_fault(to, message, {delivery.lie, delivery.lie_rule},
                         is_dropped ? NetworkFault{} : fault_of(delivery));
  if (is_dropped) tracer.dropped(to, message, fault_of(delivery));
}

void ClientTracer::request(const Request& request, const adversary::Delivery& delivery) {
  emit({"request", clock_(), self_}, request.client, request.digest, delivery);
}

void ClientTracer::reply(const Reply& reply, const adversary::Delivery& delivery) {
  if (reply.status != ReplyStatus::executed || reply.results.empty()) return;
  const ByteView bytes = reply.results.views().back();
  Event event{"reply",
              clock_(),
              self_,
              {{"slot", reply.sequence.value}, {"answer", scenario::result_in_words(bytes)}, {"lie", delivery.lie}}};
  if (const std::optional<booking::Result> result = booking::decode_result(bytes)) {
    event.fields.emplace("outcome", result->accepted ? "accepted" : "refused");
    if (!result->accepted) event.fields.emplace("reason", std::string(name_of(result->reason)));
  }
  emit(std::move(event), reply.client, reply.request, delivery);
}

void ClientTracer::emit(Event event, ClientId client, const Digest& request, const adversary::Delivery& delivery) {
  constexpr std::size_t kRemembered = 4096;
  event.fields.insert(
      {{"client", adversary::name_of_client(client)}, {"digest", short_hex(request)}, {"delay_ms", delivery.delay_ms}});
  event.fields.merge(fault_of(delivery).fields());
  if (emitted_.size() >= kRemembered) emitted_.clear();
  if (emitted_.insert(event.fields).second) emit_(event);
}

}  // namespace breakwater::events
