#include "audit/checked_replay.hpp"

#include <algorithm>

#include "audit/models/sales.hpp"
#include "booking/state_events.hpp"

namespace breakwater::audit {

void Violations::add(const DoubleSale& sale) {
  DoubleSale& known = double_sold.try_emplace(sale.suite, sale).first->second;
  known.bookings.insert(sale.bookings.begin(), sale.bookings.end());
  known.sequence = std::max(known.sequence, sale.sequence);
}

Replay::Loaded CheckedReplay::begin_after(const FirstState& checkpoint, const FrozenRecords& leaves) {
  const Replay::Loaded loaded = replay_.begin_after(checkpoint, leaves);
  const booking::BookingMachine* const bookings = replay_.bookings();
  if (loaded == Replay::Loaded::another_state || bookings == nullptr) return loaded;

  for (const DoubleSale& sale : double_sales_in(*bookings)) found_.add({sale.suite, sale.bookings, checkpoint.slot});
  if (loaded == Replay::Loaded::whole) {
    booking::StateEvents events(*bookings);
    while (const auto event = events.next()) occupancy_.inherit(*event);
  }
  return loaded;
}

void CheckedReplay::check(const HistorySlot& slot) {
  if (!slot.answers) return;
  for (const DoubleSale& sale : note_sales(slot, occupancy_)) found_.add(sale);

  calls_.at_slot(slot.slot.sequence, slot.now, slot.period.replay.execution.service,
                 slot.period.replay.execution.version);
  for (const Application::Answer& answer : *slot.answers) {
    const ClientEntry* const client = slot.group.client(answer.request->client);
    for (const CallViolation& violation : calls_.note(answer, client == nullptr ? ClientRole::writer : client->role))
      found_.calls.insert(violation);
  }
}

std::optional<Digest> CheckedReplay::execute(const StoredSlot& slot) {
  Replay::AppliedSlot applied = replay_.apply(slot, false);
  const Application& application = replay_.application();
  check({slot, group_.of_slot(slot.sequence), SlotValidity::decided, false, std::move(applied.answers), applied.state,
         application.now(), application.group(), std::move(applied.inherited)});
  return applied.state;
}

}  // namespace breakwater::audit
