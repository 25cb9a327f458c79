// What the clients of a scenario were told, and whether the logs back it.
#pragma once

#include <array>

#include "audit/audited_group.hpp"
#include "audit/models/occupancy.hpp"
#include "breakwater/booking.hpp"
#include "store/store.hpp"

namespace breakwater::scenario {

// An answer that a client has accepted.
struct Answer {
  ClientId client;
  booking::Command command;
  SequenceNumber slot;
  Bytes result;
};

// A command that a client has sent. Times are milliseconds since the start of the run.
struct SubmittedCommand {
  ClientId client;
  booking::Command command;
  std::uint64_t submitted_ms = 0;
  std::optional<Answer> answer = {};
  std::uint64_t answered_ms = 0;  // only with an answer
  Bytes receipt = {};             // only for the commands of a ToldTwice, and only if the testbed has one
};

// A suite for which two buyers were told "accepted".
struct ToldTwice {
  struct Buyer {
    booking::BookingId booking;
    std::size_t command;  // its index
  };
  audit::SuiteId suite;
  std::array<Buyer, 2> buyers;  // in the order of their commands
};

// Judges by the answers alone, and names each suite once. A booking does not count if it may have given up its suite
// before the other buyer got an answer: by a command that was not refused, or because its hold ran out.
std::vector<ToldTwice> told_twice(const std::vector<SubmittedCommand>& commands);

// Such as "accepted", "refused: unknown_suite" or "no answer".
std::string result_in_words(ByteView bytes);
std::string answer_in_words(const std::optional<Answer>& answer);

// The results that the slots of some stores gave to each client.
class LoggedResults {
 public:
  void add(const Store& store, const audit::AuditedGroup& group);
  // Describes an answer that no store has in the slot that the answer names. Reads, and slots that no store can replay,
  // are not checked.
  std::optional<std::string> answer_without_log(const std::vector<Answer>& answers) const;

 private:
  std::map<SequenceNumber, std::set<std::pair<ClientId, Bytes>>> results_;
};

}  // namespace breakwater::scenario
