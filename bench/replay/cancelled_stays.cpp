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
constexpr std::string_view kOfFact[] = {"noshow", "date", "reason", "number", "code", "flag", "datum", "grund"};
constexpr std::string_view kOfMoment[] = {"at", "on", "dt", "am"};
constexpr std::string_view kAlwaysTerms[] = {"polic", "terms", "condition", "insur", "bedingung", "versicher"};
// Beside a stem, these make a heading one of forecasts or of other stays.
constexpr std::string_view kOfOtherStays[] = {"previous", "prior", "notcan", "becan", "ifcan", "risk", "able", "bar"};
// These make it one of terms, unless it has a participle.
constexpr std::string_view kOfTerms[] = {"rule",     "fee",       "charge", "penalt", "free",   "until",
                                         "deadline", "cutoff",    "limit",  "last",   "before", "cancelby",
                                         "flexib",   "guarantee", "gebu",   "frist"};
// After one of these words, a cell states no fact about its stay.
constexpr std::string_view kHedges[] = {"not",  "non",      "never",      "be",    "if",   "when",  "unless",
                                        "free", "previous", "previously", "nicht", "wenn", "falls", "kann"};
constexpr std::string_view kYes[] = {"yes", "y", "true", "t", "1", "1.0", "x", "ja", "wahr"};
constexpr std::string_view kNo[] = {
    "no",  "n",   "false", "f",      "nein",   "falsch", "none",     "null",   "na",       "#na", "notapplicable",
    "nan", "nat", "\\n",   "\u2013", "\u2014", "\u2610", "19000100", "active", "confirmed"};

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
  static constexpr std::string_view kParts[] = {"canc", "storn", "cxl", "show"};
  return std::ranges::any_of(kParts, [&](std::string_view part) {
    return std::ranges::contains_subrange(cell, part, [](char given, char lower) { return (given | ' ') == lower; });
  });
}

bool says_cancelled(std::string_view cell, bool is_status) {
  if (!may_have_stem(cell)) return false;
  const std::vector<std::string> words = words_in(cell);
  if (words.size() == 1 && std::ranges::contains(kNouns, words.front())) return true;

  for (std::string_view before; const std::string& word : words) {
    if (std::ranges::contains(kHedges, word)) return false;
    if (std::ranges::contains(kParticiples, word) || word == "noshow" || (before == "no" && word == "show"))
      return true;
    const bool has_stem = word.starts_with("canc") || word.starts_with("storn");  // also if the word is cut
    if (is_status && has_stem && before != "no" && !word.ends_with("able") && !word.ends_with("bar")) return true;
    before = word;
  }
  return false;
}

bool says_no(std::string_view cell) {
  if (cell.find_first_not_of("0-/.,: ") == std::string_view::npos) return true;  // also a date of zeros
  const std::vector<std::string> words = words_in(cell);
  const bool is_negated = !words.empty() && (words.front() == "not" || words.front() == "nicht");
  return std::ranges::contains(kNo, joined(words)) || (is_negated && may_have_stem(cell));
}

bool says_yes_or_when(std::string_view cell) { return std::ranges::contains(kYes, folded(cell)) || is_date(cell); }

}  // namespace

CancelledStays::CancelledStays(const CsvRecord& header, const std::vector<std::size_t>& columns) {
  for (const std::size_t column : columns) columns_.emplace_back(column, kind_of(header.cells[column]));
}

CancelledStays::Heading CancelledStays::kind_of(std::string_view heading) {
  const std::vector<std::string> words = words_in(heading);
  const std::string name = joined(words);
  const bool is_status = name.contains("status") || name.ends_with("state");
  if (contains_any(name, kAlwaysTerms)) return Heading::terms;
  if (!contains_any(name, kStems)) return is_status ? Heading::status : Heading::other;

  if (contains_any(name, kOfOtherStays)) return Heading::terms;
  if (is_status) return Heading::cancellation;
  if (contains_any(name, kParticiples)) return Heading::fact;
  if (contains_any(name, kOfTerms)) return Heading::terms;
  if (contains_any(name, kOfFact) || std::ranges::contains(kOfMoment, words.back())) return Heading::fact;
  const bool is_noun = std::ranges::any_of(kNouns, [&](std::string_view noun) { return name.ends_with(noun); });
  return is_noun || name.contains("time") || name.contains("zeit") ? Heading::cancellation : Heading::other;
}

std::optional<std::size_t> CancelledStays::find(const CsvRecord& line) const {
  for (const auto& [column, heading] : columns_) {
    const std::string_view cell = line.cell(column);
    bool says_so = false;
    switch (heading) {
      case Heading::terms: says_so = may_have_stem(cell) && std::ranges::contains(kParticiples, folded(cell)); break;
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
