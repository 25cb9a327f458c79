#include "node/events/client_tracer.hpp"

#include "lab/adversary/client_names.hpp"
#include "lab/scenario/answers.hpp"

namespace breakwater::events {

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
