#include "booking/inventory/split_search.hpp"

#include <algorithm>

namespace breakwater::booking {

SplitSearch::SplitSearch(const Inventory& inventory, const ClassLegs& classes, const Legs& own,
                         std::uint64_t& work_left)
    : inventory_(inventory), classes_(classes), own_ranks_(classes.size()), work_left_(work_left) {
  for (const Leg& leg : own) {
    const Suite& suite = inventory.suite(leg);
    const auto at = std::ranges::find(classes, ClassLeg{leg.voyage, suite.suite_class});
    if (at != classes.end() && !suite.is_closed)
      own_ranks_[static_cast<std::size_t>(at - classes.begin())] = std::uint32_t{suite.rank};
  }
}

std::expected<SplitView, Reason> SplitSearch::find(std::span<const BookingId> ids) {
  for (std::size_t at = 0; at < classes_.size(); ++at) {
    const FreeSuites& free = inventory_.voyage(classes_[at].voyage).suite_class(classes_[at].suite_class).free;
    if (free.size() + (own_ranks_[at] ? 1 : 0) < ids.size()) return std::unexpected(Reason::sold_out);
  }
  // This pays for some split and its result. The steps pay for making it the best one.
  const std::uint64_t work = ids.size() * classes_.size() * kWorkPerSplitVoyage;
  if (work > work_left_) return std::unexpected(Reason::too_much_at_once);
  work_left_ -= work;

  runs_.resize(ids.size());
  std::vector<std::vector<SplitView::Part>> parts(ids.size());
  for (std::size_t at = 0; at < classes_.size(); ++at) {
    for (std::size_t i = 0; i < ids.size(); ++i) {
      if (runs_[i].end == at) {
        runs_[i] = longest_run(at);
        parts[i].push_back({ids[i], std::string(runs_[i].suite), {}});
      }
      parts[i].back().voyages.push_back(inventory_.voyage(classes_[at].voyage).name());
    }
  }
  SplitView split{{}, !is_out_of_work_};
  for (auto& of_booking : parts) std::ranges::move(of_booking, std::back_inserter(split.parts));
  return split;
}

// Returns the lowest suite that is free on that voyage, is not below `from`, and is not in another booking's run.
std::optional<std::string_view> SplitSearch::lowest_free(std::size_t at, std::string_view from) const {
  const Voyage& voyage = inventory_.voyage(classes_[at].voyage);
  const SuiteClass& suite_class = voyage.suite_class(classes_[at].suite_class);
  for (std::uint32_t first = voyage.rank_of(classes_[at].suite_class, from);;) {
    std::optional<std::uint32_t> rank = suite_class.free.lowest_from(first);
    if (own_ranks_[at] >= first && (!rank || own_ranks_[at] < rank)) rank = own_ranks_[at];
    if (!rank) return std::nullopt;
    const std::string_view name = voyage.suite_name(suite_class.suites[*rank]);
    if (std::ranges::none_of(runs_, [&](const Run& run) { return run.end > at && run.suite == name; })) return name;
    first = *rank + 1;
  }
}

// A longer run needs a higher suite that is free from `begin` to `best.end`. As in SuiteSearch, those voyages take
// turns to raise the candidate. It never falls, so this is one pass over the suites.
SplitSearch::Run SplitSearch::longest_run(std::size_t begin) {
  for (Run best{lowest_free(begin, "").value(), begin + 1};;) {
    while (best.end < classes_.size() && lowest_free(best.end, best.suite) == best.suite) ++best.end;
    if (best.end == classes_.size()) return best;
    std::string_view candidate = best.suite;
    for (std::size_t at = best.end, agreeing = 0; begin + agreeing <= best.end; at = at == begin ? best.end : at - 1) {
      const std::optional<std::string_view> next = take_step() ? lowest_free(at, candidate) : std::nullopt;
      if (!next) return best;
      agreeing = next == candidate ? agreeing + 1 : 1;
      candidate = *next;
    }
    best = {candidate, best.end + 1};
  }
}

bool SplitSearch::take_step() {
  is_out_of_work_ = work_left_ == 0;
  if (!is_out_of_work_ && ++steps_ % kSearchStepsPerWork == 0) --work_left_;
  return !is_out_of_work_;
}

}  // namespace breakwater::booking
