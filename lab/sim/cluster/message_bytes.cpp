#include "lab/sim/cluster/message_bytes.hpp"

#include "core/engine/transfer_messages.hpp"
#include "lab/lab_descriptor.hpp"
#include "replica/reconfig/messages.hpp"

namespace breakwater::sim {

namespace {

constexpr std::size_t kFixedBytes = 250;   // frame, statement, signature
constexpr std::size_t kElementBytes = 28;  // of a table in a list

std::size_t variable_bytes(const StateAnswer& answer) {
  std::size_t bytes = 0;
  for (const StateAnswer::Given& given : answer.given) {
    bytes += kElementBytes + given.digests.size() * 32;
    for (const StateAnswer::Leaf& leaf : given.leaves) bytes += kElementBytes + leaf.key.size() + leaf.value.size();
  }
  return bytes;
}

}  // namespace

std::size_t message_bytes(const Message& message) {
  if (const RequestPtr request = message.relayed_client_request()) return kFixedBytes + request->body.size();
  if (const auto* m = dynamic_cast<const StateAnswer*>(&message)) return kFixedBytes + variable_bytes(*m);
  if (const auto* m = dynamic_cast<const ChainMessage*>(&message)) return kFixedBytes + encode(m->body).size();
  std::size_t bytes = kFixedBytes;
  for (const LabDescriptor* lab : labs()) bytes += lab->messages.variable_bytes(message);
  return bytes;
}

}  // namespace breakwater::sim
