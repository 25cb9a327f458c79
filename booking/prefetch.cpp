// Prefetches the memory that a slot's commands will read. A sale reads eight places, each pointing to the next. So all
// commands take one step before any takes the next, and their cache misses overlap (Chen et al., "Improving Hash Join
// Performance through Prefetching", ICDE 2004: group prefetching).
#include "booking/booking_machine.hpp"
#include "booking/command_kind.hpp"

namespace breakwater::booking {

namespace {

template <class T>
const T* prefetched(const T* object) {
  constexpr std::size_t kCacheLineBytes = 64;
  const auto* const bytes = reinterpret_cast<const char*>(object);
  for (std::size_t at = 0; at < sizeof(T); at += kCacheLineBytes) __builtin_prefetch(bytes + at);
  __builtin_prefetch(bytes + sizeof(T) - 1);
  return object;
}

}  // namespace

void BookingMachine::prefetch(std::span<const ByteView> commands) const {
  struct Sale {
    std::string_view class_name;
    const std::optional<Voyage>* entry;
    const SuiteClass* suite_class = nullptr;
    const std::uint16_t* suite = nullptr;
    const Voyage& voyage() const { return **entry; }
  };
  std::vector<Sale> sales;
  sales.reserve(commands.size());
  for (const ByteView command : commands) {
    const PeekedNames names = peek_names(command);
    if (!names.booking.empty()) bookings_.table().prefetch(names.booking);
    const std::optional<Voyage>* const entry =
        names.suite_class.empty() ? nullptr : inventory_.guess(names.first_voyage);
    if (entry != nullptr) sales.push_back({names.suite_class, prefetched(entry)});
  }
  std::erase_if(sales, [](const Sale& sale) { return !sale.entry->has_value(); });
  for (const Sale& sale : sales) prefetched(&sale.voyage().suite_class(0));
  for (Sale& sale : sales) {
    sale.suite_class = &sale.voyage().suite_class(sale.voyage().find_class(sale.class_name).value_or(0));
    sale.suite_class->free.prefetch();
  }
  for (Sale& sale : sales)
    sale.suite = prefetched(&sale.suite_class->suites[sale.suite_class->free.lowest_from(0).value_or(0)]);
  for (const Sale& sale : sales) prefetched(&sale.voyage().suite(*sale.suite));
  for (const Sale& sale : sales) prefetched(&sale.voyage().suite_name(*sale.suite).front());
}

}  // namespace breakwater::booking
