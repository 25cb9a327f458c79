#include "lab/record/calls.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "booking/command_kind.hpp"
#include "core/text/printable.hpp"
#include "lab/csv/cells.hpp"

namespace breakwater::record {

namespace {

constexpr std::array kNamesOfRow = {&CallNames::client, &CallNames::region, &CallNames::command, &CallNames::booking,
                                    &CallNames::voyage, &CallNames::suite,  &CallNames::reason};
constexpr std::string_view kOutcomeNames[] = {"accepted", "refused", "answered", "unknown", "not_sent"};

std::string_view text_in(const std::string& text) { return text; }
std::string_view text_in(const std::optional<std::string>& text) { return text ? *text : std::string_view(); }
std::string_view text_in(const std::vector<std::string>& texts) { return texts.empty() ? "" : text_in(texts.front()); }

// `subject` is a command, its target, or the view of a result.
void take_names(const auto& subject, CallNames& names) {
  if constexpr (requires { text_in(subject.booking); }) names.booking = text_in(subject.booking);
  if constexpr (requires { text_in(subject.voyage); }) names.voyage = text_in(subject.voyage);
  if constexpr (requires { text_in(subject.voyages); }) names.voyage = text_in(subject.voyages);
  if constexpr (requires { text_in(subject.suite); }) names.suite = text_in(subject.suite);
  if constexpr (requires { subject.target; }) take_names(subject.target, names);
}

}  // namespace

std::string_view name_of(Outcome outcome) { return kOutcomeNames[std::to_underlying(outcome)]; }

void Calls::add(const Call& call, const CallNames& names) {
  rows_.push_back(call);
  Texts& texts = texts_.emplace_back(text_.size());
  for (std::size_t i = 0; i < kNamesOfRow.size(); ++i) {
    const std::string_view name = (names.*kNamesOfRow[i]).substr(0, UINT16_MAX);
    texts.sizes[i] = static_cast<std::uint16_t>(name.size());
    text_ += name;
  }
}

void Calls::add_booking(Call call, CallNames names, const booking::Command& command,
                        const std::optional<booking::Result>& result) {
  names.command = booking::kind_of(command);
  std::visit([&](const auto& each) { take_names(each, names); }, command);
  if (result) call.outcome = result->accepted ? Outcome::accepted : Outcome::refused;
  if (result && !result->accepted) names.reason = name_of(result->reason);
  if (const auto* const sale = result && result->accepted ? std::get_if<booking::BookingView>(&result->view) : nullptr)
    take_names(*sale, names);
  add(call, names);
}

void Calls::add_all(const Calls& other, std::int64_t later_us) {
  for (std::size_t row = 0; row < other.rows_.size(); ++row) {
    add(other.rows_[row], other.names_of(row));
    rows_.back().start_us += later_us;
    rows_.back().end_us += later_us;
  }
}

CallNames Calls::names_of(std::size_t row) const {
  CallNames names;
  auto [at, sizes] = texts_.at(row);
  for (std::size_t i = 0; i < kNamesOfRow.size(); at += sizes[i++])
    names.*kNamesOfRow[i] = std::string_view(text_).substr(at, sizes[i]);
  return names;
}

std::string csv_rows(const Calls& calls, std::string_view more) {
  std::vector<std::size_t> order(calls.rows().size());
  std::ranges::iota(order, 0);
  std::ranges::sort(order, {}, [&](std::size_t row) { return std::pair(calls.rows()[row].start_us, row); });

  const auto cell = [](std::string_view text) { return csv_cell(printable(std::string(text))); };
  const auto ms = [](std::int64_t us) { return static_cast<double>(us) / 1000; };
  std::string csv;
  for (const std::size_t row : order) {
    const Call& call = calls.rows()[row];
    const CallNames names = calls.names_of(row);
    fmt::format_to(std::back_inserter(csv), "{},{},{},{},{},{},{},{},{},{},{},{}{}\n", cell(names.client),
                   cell(names.region), cell(names.command), cell(names.booking), ms(call.start_us), ms(call.end_us),
                   name_of(call.outcome), cell(names.suite), call.has_answer() ? std::to_string(call.slot.value) : "",
                   cell(names.voyage), cell(names.reason), ms(call.latency_us()), more);
  }
  return csv;
}

}  // namespace breakwater::record
