#include "audit/models/sales.hpp"

#include <algorithm>

#include "booking/booking_machine.hpp"
#include "core/mutant.hpp"
#include "core/sessions/call.hpp"

namespace breakwater::audit {

void for_each_executed(const Application::Answer& answer,
                       const std::function<void(const booking::Command&, const booking::Result&)>& visit) {
  if (answer.verdict != SessionVerdict::fresh) return;  // it did not execute in this slot
  const auto commands = decode_commands(answer.request->body);
  if (!commands) return;
  for (const CommandOutcome& outcome : outcomes_of(*commands, answer.results)) {
    if (outcome.status != CallStatus::executed) continue;
    const auto command = booking::decode_command(outcome.command);
    const auto result = booking::decode_result(outcome.result);
    if (command && result) visit(*command, *result);
  }
}

std::vector<DoubleSale> note_sales(const HistorySlot& slot, OccupancyModel& occupancy,
                                   const std::function<void()>& before_command) {
  std::vector<DoubleSale> twice;
  if (!slot.answers) return twice;
  for (const booking::Event& event : slot.inherited) occupancy.inherit(event);
  occupancy.at_time(slot.now);
  for (const Application::Answer& answer : *slot.answers) {
    for_each_executed(answer, [&](const booking::Command& command, const booking::Result& result) {
      if (before_command) before_command();
      for (const DoubleSale& sale : occupancy.note(command, result))
        twice.push_back({sale.suite, sale.bookings, slot.slot.sequence});
    });
  }
  return twice;
}

std::vector<DoubleSale> double_sales_in(const booking::BookingMachine& state) {
  using namespace booking;
  const Inventory& inventory = state.inventory();
  const Bookings& bookings = state.bookings();
  std::map<VoyageIndex, std::vector<std::optional<BookingRow>>> holders;  // by voyage, then by suite
  std::vector<DoubleSale> twice;
  bookings.table().for_each([&](BookingRow row) {
    const Booking booking = bookings.at(row);
    if (booking.state == BookingState::expired || booking.state == BookingState::waiting) return;
    for (const Leg& leg : booking.legs) {
      if (!inventory.has(leg.voyage) || leg.suite >= inventory.voyage(leg.voyage).size()) continue;
      const Voyage& voyage = inventory.voyage(leg.voyage);
      std::optional<BookingRow>& holder = holders.try_emplace(leg.voyage, voyage.size()).first->second[leg.suite];
      if (!holder) holder = row;
      if (holder == row) continue;
      twice.push_back({{voyage.name(), std::string(voyage.suite_name(leg.suite))},
                       {BookingId(bookings.id_at(*holder)), booking.id}});
    }
  });
  return twice;
}

SalesHistory::SalesHistory() {
  occupancy_.on_change = [this](const SuiteId& suite, const booking::BookingId& booking, bool gets) {
    constexpr SequenceNumber kNotEnded(UINT64_MAX);
    std::vector<Sale>& sales = sales_[suite];
    if (gets) sales.push_back({booking, position_, {kNotEnded, 0}});
    else sales.back().until = position_;
  };
}

void SalesHistory::note(const HistorySlot& slot) {
  if (!slot.answers) return;
  position_ = {slot.slot.sequence, 0};
  note_sales(slot, occupancy_, [this] { ++position_.second; });
  position_ = {slot.slot.sequence.next(), 0};
}

std::vector<DoubleSale> sold_differently(const SalesHistory& a, const SalesHistory& b) {
  std::vector<DoubleSale> out;
  const SalesHistory::LogPosition end = std::min(a.position_, b.position_);
  for (const auto& [suite, sales] : a.sales_) {
    const auto found = b.sales_.find(suite);
    if (found == b.sales_.end()) continue;
    DoubleSale twice{suite, {}};
    // Within one history, the sales of a suite never overlap. So we can move past whichever sale ends first.
    for (auto one = sales.begin(), other = found->second.begin(); one != sales.end() && other != found->second.end();) {
      const SalesHistory::LogPosition until = std::min(one->until, other->until);
      const bool overlap = std::max(one->from, other->from) < std::min(until, end);
      const bool is_seen = !mutant(Mutant::audit_last_owner) || until >= end;
      if (overlap && is_seen && one->booking != other->booking) {
        twice.bookings.insert({one->booking, other->booking});
        twice.sequence = std::max(one->from, other->from).first;
      }
      if (one->until <= other->until) ++one;
      else ++other;
    }
    if (!twice.bookings.empty()) out.push_back(std::move(twice));
  }
  return out;
}

}  // namespace breakwater::audit
