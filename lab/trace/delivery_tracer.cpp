#include "lab/trace/delivery_tracer.hpp"

#include <fmt/format.h>

#include "lab/adversary/client_names.hpp"
#include "lab/scenario/answers.hpp"

namespace breakwater::events {

namespace {

// Such as "dropped by rule 2"; empty if no rule has acted.
std::string fault_in_words(const adversary::Delivery& delivery) {
  const char* const action = delivery.copies == 0 ? "dropped" : delivery.delay_ms > 0 ? "delayed" : "duplicated";
  return delivery.rule == 0 ? "" : fmt::format("{} by rule {}", action, delivery.rule);
}

}  // namespace

void trace_delivery(MessageTracer& tracer, ReplicaId to, const Message& message, const adversary::Delivery& delivery) {
  if (delivery.rule == 0 && delivery.lie.empty()) return tracer.sent(to, message);

  const bool is_dropped = delivery.copies == 0;
  tracer.sent_with_fault(to, message, delivery.lie, is_dropped ? "" : fault_in_words(delivery));
  if (is_dropped) tracer.lost(to, message, fault_in_words(delivery));
}

void ClientTracer::request(const Request& request, const adversary::Delivery& delivery) {
  emit({"request", clock_(), self_}, request.client, request.digest, delivery);
}

void ClientTracer::reply(const Reply& reply, const adversary::Delivery& delivery) {
  if (reply.status != ReplyStatus::executed || reply.results.empty()) return;
  const std::string answer = scenario::result_in_words(reply.results.views().back());
  emit({"reply", clock_(), self_, {{"slot", reply.sequence.value}, {"answer", answer}, {"lie", delivery.lie}}},
       reply.client, reply.request, delivery);
}

void ClientTracer::emit(Event event, ClientId client, const Digest& request, const adversary::Delivery& delivery) {
  constexpr std::size_t kRemembered = 4096;
  event.fields.insert({{"client", adversary::name_of_client(client)},
                       {"digest", short_hex(request)},
                       {"fault", fault_in_words(delivery)},
                       {"delay_ms", delivery.delay_ms}});
  if (emitted_.size() >= kRemembered) emitted_.clear();
  if (emitted_.insert(event.fields).second) emit_(event);
}

}  // namespace breakwater::events
