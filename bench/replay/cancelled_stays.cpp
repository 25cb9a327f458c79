#include "bench/replay/cancelled_stays.hpp"

#include <algorithm>
#include <ranges>

#include "lab/csv/cells.hpp"
#include "lab/csv/date_spellings.hpp"

namespace breakwater {

namespace {

using Words = std::span<const std::string_view>;

// All lists are folded().
constexpr std::string_view kStems[] = {"cancel", "storn", "cxl", "noshow"};
constexpr std::string_view kParticiples[] = {"cancelled", "canceled", "storniert", "cxl", "cxld"};
constexpr std::string_view kNouns[] = {"cancellation", "cancelation", "cancel", "stornierung", "storno"};
constexpr std::string_view kOfFact[] = {"date", "time", "reason", "number", "code", "flag", "datum", "zeit", "grund"};
constexpr std::string_view kOfTerms[] = {"polic",  "terms", "condition", "rule",     "fee",   "charge", "penalt",
                                         "free",   "until", "deadline",  "previous", "prior", "notcan", "becan",
                                         "before", "gebu",  "bedingung", "frist",    "able",  "bar"};
constexpr std::string_view kBeforeParticiple[] = {
    "the", "this", "booking", "reservation", "stay", "guest", "customer", "hotel",   "property", "system", "status",
    "is",  "was",  "has",     "been",        "late", "auto",  "gast",     "buchung", "wurde",    "vom",    "hat"};
constexpr std::string_view kYes[] = {"yes", "y", "true", "1", "x", "ja", "wahr"};
constexpr std::string_view kNo[] = {"no",  "n",    "false", "f",   "nein", "falsch", "none",   "null",   "na",
                                    "n/a", "#n/a", "nan",   "nat", "\\n",  "\u2013", "\u2014", "active", "confirmed"};

bool contains_any(std::string_view text, Words parts) {
  return std::ranges::any_of(parts, [&](std::string_view part) { return text.contains(part); });
}

std::vector<std::string> words_in(std::string_view text) {
  std::vector<std::string> words;
  for (std::size_t start = 0, end = 0; start < text.size(); start = end + 1) {
    end = std::min(text.find_first_of(" \t\r\n_-/()[],.:;!?*", start), text.size());
    if (end > start) words.push_back(folded(text.substr(start, end - start)));
  }
  return words;
}

std::string joined(const std::vector<std::string>& words) {
  return words | std::views::join | std::ranges::to<std::string>();
}

// A quick test that spares most cells the folding.
bool may_have_stem(std::string_view cell) {
  static constexpr std::string_view kParts[] = {"cancel", "storn", "cxl", "show"};
  return std::ranges::any_of(kParts, [&](std::string_view part) {
    return std::ranges::contains_subrange(cell, part, [](char given, char lower) { return (given | ' ') == lower; });
  });
}

bool says_cancelled(std::string_view cell, bool is_status) {
  if (!may_have_stem(cell)) return false;
  const std::vector<std::string> words = words_in(cell);
  const auto first = std::ranges::find_if(
      words, [](const std::string& word) { return !std::ranges::contains(kBeforeParticiple, word); });
  if (first == words.end()) return false;

  const std::string rest = joined({first, words.end()});
  if (std::ranges::contains(kParticiples, *first) || rest == "noshow") return true;
  return is_status && !first->ends_with("able") && !first->ends_with("bar") &&
         std::ranges::any_of(kStems, [&](std::string_view stem) { return rest.starts_with(stem); });
}

bool says_no(std::string_view cell) {
  if (cell.find_first_not_of("0-/.,: ") == std::string_view::npos) return true;  // also a date of zeros
  const std::vector<std::string> words = words_in(cell);
  const bool is_negated = !words.empty() && (words.front() == "not" || words.front() == "nicht");
  return std::ranges::contains(kNo, folded(cell)) || (is_negated && may_have_stem(cell));
}

bool says_yes_or_when(std::string_view cell) {
  const std::optional<DayAndTime> date = split_time(cell);
  return std::ranges::contains(kYes, folded(cell)) || (date && read_day(date->day));
}

}  // namespace

CancelledStays::CancelledStays(const CsvRecord& header)
    : headings_(header.cells | std::views::transform(kind_of) | std::ranges::to<std::vector>()) {}

CancelledStays::Heading CancelledStays::kind_of(std::string_view heading) {
  const std::string name = joined(words_in(heading));
  const bool has_stem = contains_any(name, kStems);
  if (contains_any(name, has_stem ? Words(kOfTerms) : Words(kOfTerms).first(3))) return Heading::terms;
  if (name.ends_with("status") || name.ends_with("state")) return Heading::status;
  if (!has_stem) return Heading::other;
  if (contains_any(name, kParticiples) || name.contains("noshow") || contains_any(name, kOfFact)) return Heading::fact;
  return std::ranges::any_of(kNouns, [&](std::string_view noun) { return name.ends_with(noun); })
             ? Heading::cancellation
             : Heading::terms;
}

std::optional<std::size_t> CancelledStays::find(const CsvRecord& line) const {
  for (std::size_t column = 0; column < headings_.size(); ++column) {
    const std::string_view cell = line.cell(column);
    bool says_so = false;
    switch (headings_[column]) {
      case Heading::terms: break;
      case Heading::fact: says_so = !says_no(cell); break;
      case Heading::cancellation: says_so = says_yes_or_when(cell) || says_cancelled(cell, false); break;
      case Heading::status: says_so = says_cancelled(cell, true); break;
      case Heading::other: says_so = says_cancelled(cell, false); break;
    }
    if (says_so) return column;
  }
  return std::nullopt;
}

}  // namespace breakwater
