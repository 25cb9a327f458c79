// Derives the current and past holders of each suite from the slots of a history.
#pragma once

#include <functional>

#include "audit/history.hpp"
#include "audit/models/occupancy.hpp"

namespace breakwater::audit {

// Calls `visit` with each booking command that ran for this answer, and its result. The commands of a call that was
// only repeated or refused did not run.
void for_each_executed(const Application::Answer& answer,
                       const std::function<void(const booking::Command&, const booking::Result&)>& visit);

// Records what a slot sold and freed, and returns the suites that it sold a second time. It skips a slot whose answers
// are unknown. `before_command` is called for each recorded command.
std::vector<DoubleSale> note_sales(const HistorySlot& slot, OccupancyModel& occupancy,
                                   const std::function<void()>& before_command = {});

// Returns the suites that several bookings of this state have. It reads only the bookings' own records, so it also
// works on a state that the machine has refused to load.
std::vector<DoubleSale> double_sales_in(const booking::BookingMachine& state);

// Every sale of one history, the cancelled ones included. One thread.
class SalesHistory {
 public:
  SalesHistory();
  SalesHistory(const SalesHistory&) = delete;
  SalesHistory& operator=(const SalesHistory&) = delete;

  void note(const HistorySlot& slot);

  // Returns the suites that two histories had sold to different bookings at the same point, up to the end of the
  // shorter history. A later cancellation changes nothing: both customers were told that the suite was theirs.
  friend std::vector<DoubleSale> sold_differently(const SalesHistory& a, const SalesHistory& b);

 private:
  // A slot, and how many of its commands came before.
  using LogPosition = std::pair<SequenceNumber, std::uint64_t>;
  struct Sale {
    booking::BookingId booking;
    LogPosition from, until;
  };

  OccupancyModel occupancy_;
  LogPosition position_;  // the current position; all earlier slots have been recorded
  std::map<SuiteId, std::vector<Sale>> sales_;
};

}  // namespace breakwater::audit
