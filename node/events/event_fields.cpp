#include "node/events/event_fields.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "booking/command_kind.hpp"

namespace breakwater::events {

namespace {

constexpr std::size_t kMaxCommandsShown = 4;

// Shortens a long id to its end, where generated ids differ. The dashboard's suites show ids in the same way.
std::string shortened(const booking::BookingId& id) { return id.size() > 20 ? "…" + id.substr(id.size() - 5) : id; }

// A booking as the subject of a sentence: "Ada" if its id reads like a name, and otherwise "Booking b-17".
std::string booking_in_words(const booking::BookingId& id) {
  const bool is_name = id.size() > 1 && id[0] >= 'A' && id[0] <= 'Z' &&
                       std::all_of(id.begin() + 1, id.end(), [](char c) { return c >= 'a' && c <= 'z'; });
  return (is_name ? "" : "Booking ") + shortened(id);
}

bool asks_for_suite(const booking::Command& command) {
  return std::holds_alternative<booking::Reserve>(command) || std::holds_alternative<booking::Hold>(command);
}

std::string describe_request(const booking::Target& target, const booking::BookingId& booking) {
  const std::string who = booking_in_words(booking);
  const std::string where = target.voyages.size() > 1 ? fmt::format(" on {} voyages", target.voyages.size()) : "";
  if (target.suite) return fmt::format("{} asks for suite {}{}", who, *target.suite, where);
  return fmt::format("{} asks for a suite of class {}{}", who, target.suite_class.value_or(""), where);
}

std::string command_name(const booking::Command& command) {
  const auto id = booking_of(command);
  return fmt::format("command “{}”{}", booking::kind_of(command), id ? " for booking " + shortened(*id) : "");
}

std::string describe_command(const std::optional<booking::Command>& command) {
  if (!command) return "A client sends a malformed command";
  if (const auto* reserve = std::get_if<booking::Reserve>(&*command))
    return describe_request(reserve->target, reserve->booking);
  if (const auto* hold = std::get_if<booking::Hold>(&*command)) return describe_request(hold->target, hold->booking);
  if (const auto* open = std::get_if<booking::Open>(&*command)) return "A client opens voyage " + open->voyage;
  return "A client sends the " + command_name(*command);
}

}  // namespace

std::optional<booking::BookingId> booking_of(const booking::Command& command) {
  return std::visit(
      [](const auto& c) -> std::optional<booking::BookingId> {
        if constexpr (requires { c.booking; }) return c.booking;
        else return std::nullopt;
      },
      command);
}

std::string subject_of(const booking::Command& command) {
  return asks_for_suite(command) ? shortened(*booking_of(command)) : "";
}

std::map<std::string, Value> fields_of(const BatchPtr& batch) {
  std::uint64_t count = 0;
  Texts what, subjects;
  for (std::size_t i = 0; batch != nullptr && i < batch->requests.size(); ++i) {
    const auto commands = decode_commands(batch->requests[i]->body).value_or(std::vector<ByteView>());
    for (const ByteView bytes : without_call_headers(commands)) {
      if (++count > kMaxCommandsShown) continue;
      const std::optional<booking::Command> command = booking::decode_command(bytes);
      what.push_back(is_group_command(bytes) ? "An operator changes the group" : describe_command(command));
      subjects.push_back(command ? subject_of(*command) : "");
    }
  }
  return {{"commands", count}, {"what", std::move(what)}, {"subjects", std::move(subjects)}};
}

void for_each_outcome(std::span<const Application::Answer> answers,
                      const std::function<bool(const BookingOutcome&)>& visit) {
  for (const Application::Answer& answer : answers) {
    const auto commands =
        answer.verdict == SessionVerdict::fresh ? decode_commands(answer.request->body) : std::nullopt;
    if (!commands) continue;
    for (const CommandOutcome& outcome : outcomes_of(*commands, answer.results)) {
      const bool has_run = outcome.status == CallStatus::executed;
      const auto command = booking::decode_command(outcome.command);
      const auto result = command && has_run ? booking::decode_result(outcome.result) : std::nullopt;
      if (command && (result || !has_run) && !visit({*command, outcome.status, result})) return;
    }
  }
}

std::string describe_outcome(const BookingOutcome& outcome) {
  const bool takes_suite = asks_for_suite(outcome.command);
  const std::string subject =
      takes_suite ? booking_in_words(*booking_of(outcome.command)) : "The " + command_name(outcome.command);
  const auto in_words = [](std::string_view name) {
    std::string reason(name);
    std::ranges::replace(reason, '_', ' ');
    return reason;
  };
  if (outcome.status == CallStatus::repeated || outcome.status == CallStatus::results_dropped)
    return subject + " repeats an earlier call";
  if (!outcome.result) return fmt::format("{} does not run ({})", subject, in_words(name_of(outcome.status)));
  const booking::Result& result = *outcome.result;
  if (!result.accepted) return fmt::format("{} is refused ({})", subject, in_words(booking::name_of(result.reason)));
  const auto* view = std::get_if<booking::BookingView>(&result.view);
  return takes_suite && view != nullptr ? fmt::format("{} gets suite {}", subject, view->suite) : subject + " succeeds";
}

std::optional<std::map<std::string, Value>> suites_of(const booking::BookingMachine& machine, const std::string& voyage,
                                                      AgreedTime now) {
  const auto summary = machine.summarize_voyage(voyage, kMaxSuitesShown, now);
  if (!summary) return std::nullopt;
  Texts suites, bookings, closed;
  for (const booking::SuiteView& suite : summary->first.suites) {
    suites.push_back(suite.suite);
    bookings.push_back(suite.booking.value_or(""));
    if (suite.state == booking::SuiteState::closed) closed.push_back(suite.suite);
  }
  const std::uint64_t more = summary->suites - suites.size();
  return {{{"voyage", summary->first.voyage},
           {"suites", suites},
           {"bookings", bookings},
           {"closed", closed},
           {"more", more}}};
}

Event group_event(const ChainEntry& chain_entry, std::uint64_t ms, bool has_real_keys) {
  const Configuration& c = chain_entry.configuration;
  const Quorums quorums = c.quorums();
  Texts keys;
  for (const auto& [id, member] : c.replicas) {
    if (has_real_keys) keys.push_back(to_hex(member.key.view()));
  }
  return {"group",
          ms,
          std::nullopt,
          {{"configuration", std::uint64_t{c.number}},
           {"name", to_hex(chain_entry.name.view())},
           {"engine", c.engine},
           {"base", chain_entry.base.value},
           {"members", numbers_of(quorums.ids())},
           {"keys", keys},
           {"first", std::uint64_t{c.first.value}},
           {"quorum", std::uint64_t{quorums.quorum}},
           {"faults", std::uint64_t{quorums.f}}}};
}

}  // namespace breakwater::events
