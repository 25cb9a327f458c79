#include "app/events/event_fields.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "booking/command_kind.hpp"

namespace breakwater::events {

namespace {

constexpr std::size_t kMaxCommandsShown = 4;

// Generated ids are long, and differ at their end. The dashboard's suites show them in the same way.
std::string shortened(const booking::BookingId& id) { return id.size() > 20 ? "…" + id.substr(id.size() - 5) : id; }

std::string describe_request(const booking::Target& target, const booking::BookingId& booking) {
  const std::string id = shortened(booking);
  const std::string where = target.voyages.size() > 1 ? fmt::format(" on {} voyages", target.voyages.size()) : "";
  if (target.suite) return fmt::format("Booking {} asks for suite {}{}", id, *target.suite, where);
  return fmt::format("Booking {} asks for a suite of class {}{}", id, target.suite_class.value_or(""), where);
}

std::optional<booking::BookingId> booking_of(const booking::Command& command) {
  return std::visit(
      [](const auto& c) -> std::optional<booking::BookingId> {
        if constexpr (requires { c.booking; }) return c.booking;
        else return std::nullopt;
      },
      command);
}

std::string describe_command(ByteView bytes) {
  if (is_group_command(bytes)) return "A step in a change of the group";
  const std::optional<booking::Command> command = booking::decode_command(bytes);
  if (!command) return "A command that makes no sense";
  if (const auto* reserve = std::get_if<booking::Reserve>(&*command))
    return describe_request(reserve->target, reserve->booking);
  if (const auto* hold = std::get_if<booking::Hold>(&*command)) return describe_request(hold->target, hold->booking);
  if (const auto* open = std::get_if<booking::Open>(&*command)) return "Open voyage " + open->voyage;
  std::string words(booking::kind_of(*command));
  words[0] = static_cast<char>(std::toupper(words[0]));
  const auto id = booking_of(*command);
  return id ? fmt::format("{} booking {}", words, shortened(*id)) : words;
}

}  // namespace

std::map<std::string, Value> fields_of(const BatchPtr& batch) {
  std::uint64_t count = 0;
  Texts what;
  for (std::size_t i = 0; batch != nullptr && i < batch->requests.size(); ++i) {
    const auto commands = decode_commands(batch->requests[i]->body).value_or(std::vector<ByteView>());
    for (const ByteView command : without_call_headers(commands)) {
      if (++count <= kMaxCommandsShown) what.push_back(describe_command(command));
    }
  }
  return {{"commands", count}, {"what", std::move(what)}};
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
  std::string kind(booking::kind_of(outcome.command));
  const auto because = [&](std::string_view what, std::string_view name) {
    std::string reason(name);
    std::ranges::replace(reason, '_', ' ');
    return fmt::format("{}: {}{}", shortened(booking_of(outcome.command).value_or(kind)), what, reason);
  };
  if (outcome.status == CallStatus::repeated || outcome.status == CallStatus::results_dropped)
    return because("repeats an earlier call", "");
  if (!outcome.result) return because("did not run, ", name_of(outcome.status));
  const booking::Result& result = *outcome.result;
  if (!result.accepted) return because("", booking::name_of(result.reason));
  if (const auto* open = std::get_if<booking::OpenView>(&result.view)) return "open " + open->voyage;
  const auto* view = std::get_if<booking::BookingView>(&result.view);
  if (view == nullptr) return kind;
  const bool takes = kind == "reserve" || kind == "hold";
  return fmt::format("{} {}", takes ? view->suite + " →" : kind, shortened(view->booking));
}

std::optional<std::map<std::string, Value>> suites_of(const booking::BookingMachine& machine, const std::string& voyage,
                                                      AgreedTime now) {
  const auto summary = machine.summarize_voyage(voyage, kMaxSuitesShown, now);
  if (!summary) return std::nullopt;
  Texts suites, bookings;
  for (const booking::SuiteView& suite : summary->first.suites) {
    suites.push_back(suite.suite);
    bookings.push_back(suite.booking.value_or(""));
  }
  const std::uint64_t more = summary->suites - suites.size();
  return {{{"voyage", summary->first.voyage}, {"suites", suites}, {"bookings", bookings}, {"more", more}}};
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
