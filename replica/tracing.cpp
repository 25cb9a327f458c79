#include "replica/tracing.hpp"

#include "core/engine/transfer_messages.hpp"
#include "replica/engine_descriptor.hpp"

namespace breakwater {

MessageScope scope_of(const Message& message) {
  for (const EngineDescriptor* engine : engines()) {
    if (const auto scope = engine->scope_of != nullptr ? engine->scope_of(message) : std::nullopt) return *scope;
  }
  if (const auto* transfer = dynamic_cast<const TransferMessage*>(&message))
    return {{}, only_slot(transfer->checkpoint)};
  if (const std::optional<SlotPhase> phase = message.phase()) return {{}, only_slot(phase->slot)};
  return {};
}

MessageTrace trace_of(const Message& message) {
  for (const EngineDescriptor* engine : engines()) {
    if (auto trace = engine->trace_of != nullptr ? engine->trace_of(message) : std::nullopt) return std::move(*trace);
  }
  return {};
}

}  // namespace breakwater
