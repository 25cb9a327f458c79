// A sale reads six places in memory, and each tells where the next one is. So all commands take one step before any
// takes the next, and the processor waits for their reads together (Chen et al., "Improving Hash Join Performance
// through Prefetching", ICDE 2004: group prefetching).
#include "booking/booking_machine.hpp"
#include "booking/peek.hpp"

namespace breakwater::booking {

void BookingMachine::prefetch(std::span<const ByteView> commands) const {
  struct Sale {
    PeekedNames names;
    const Voyage* voyage = nullptr;
    const SuiteClass* suite_class = nullptr;
    const std::uint16_t* suite = nullptr;
  };
  std::vector<Sale> sales;
  sales.reserve(commands.size());
  for (const ByteView command : commands) {
    const PeekedNames names = peek_names(command);
    if (!names.booking.empty()) bookings_.table().prefetch(names.booking);
    if (!names.suite_class.empty()) sales.push_back({names});
  }
  for (Sale& sale : sales) sale.voyage = inventory_.find_voyage(sale.names.first_voyage);
  for (Sale& sale : sales) {
    const auto position = sale.voyage != nullptr ? sale.voyage->find_class(sale.names.suite_class) : std::nullopt;
    if (position) sale.suite_class = &sale.voyage->suite_class(*position);
  }
  for (Sale& sale : sales) {
    const auto place = sale.suite_class != nullptr ? sale.suite_class->free.lowest_from(0) : std::nullopt;
    if (place) __builtin_prefetch(sale.suite = &sale.suite_class->suites[*place]);
  }
  for (const Sale& sale : sales) {
    if (sale.suite != nullptr) __builtin_prefetch(sale.voyage->suite_name(*sale.suite).data());
  }
}

}  // namespace breakwater::booking
