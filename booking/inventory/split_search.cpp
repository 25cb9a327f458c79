#include "booking/inventory/split_search.hpp"

#include <algorithm>

namespace breakwater::booking {

SplitSearch::SplitSearch(const Inventory& inventory, const ClassLegs& classes, const Legs& own,
                         std::uint64_t& work_left, const ProtocolRules& rules)
    : inventory_(inventory),
      classes_(classes),
      work_left_(work_left),
      budget_(work_left, rules),
      bounds_runs_(rules.bounds_splits) {
  free_.reserve(classes.size());
  for (const ClassLeg& leg : classes) free_.push_back(inventory.voyage(leg.voyage).suite_class(leg.suite_class).free);
  for (const Leg& leg : own) {
    const Suite& suite = inventory.suite(leg);
    const auto at = std::ranges::find(classes, ClassLeg{leg.voyage, suite.suite_class});
    if (at != classes.end() && !suite.is_closed)
      free_[static_cast<std::size_t>(at - classes.begin())].insert(suite.rank);
  }
}

std::expected<SplitView, Reason> SplitSearch::find(std::span<const BookingId> ids) {
  for (const FreeSuites& free : free_) {
    if (!free.has_at_least(ids.size())) return std::unexpected(Reason::sold_out);
  }
  // This work pays for finding any split, and for its result. The search steps pay for finding the best one.
  const std::uint64_t work = ids.size() * classes_.size() * kWorkPerSplitVoyage;
  if (work > work_left_) return std::unexpected(Reason::too_much_at_once);
  work_left_ -= work;

  std::vector<Run> runs(ids.size());  // the current run of each booking
  std::vector<std::vector<SplitView::Part>> parts(ids.size());
  for (std::size_t at = 0; at < classes_.size(); ++at) {
    std::size_t max_end = classes_.size();
    for (std::size_t i = 0; i < ids.size(); ++i) {
      if (Run& run = runs[i]; run.end == at) {
        run = longest_run(at, max_end);
        for (std::size_t taken = at; taken < run.end; ++taken) free_[taken].erase(seek(taken, run.suite));
        parts[i].push_back({ids[i], std::string(run.suite.name), {}});
        // The next guest has fewer suites to choose from, and so cannot find a longer run.
        if (bounds_runs_) max_end = run.end;
      }
      parts[i].back().voyages.push_back(inventory_.voyage(classes_[at].voyage).name());
    }
  }
  SplitView split{{}, !is_out_of_work_};
  for (auto& of_booking : parts) std::ranges::move(of_booking, std::back_inserter(split.parts));
  return split;
}

std::uint32_t SplitSearch::seek(std::size_t at, const Candidate& suite) {
  return budget_.seek(inventory_.voyage(classes_[at].voyage), classes_[at].suite_class, suite, suite.rank);
}

std::optional<Candidate> SplitSearch::lowest_free(std::size_t at, std::uint32_t from_rank) const {
  const std::optional<std::uint32_t> rank = free_[at].lowest_from(from_rank);
  if (!rank) return std::nullopt;
  const Voyage& voyage = inventory_.voyage(classes_[at].voyage);
  return Candidate{voyage.suite_name(voyage.suite_class(classes_[at].suite_class).suites[*rank]), *rank};
}

bool SplitSearch::is_free(std::size_t at, const Candidate& suite) {
  const std::optional<Candidate> lowest = lowest_free(at, seek(at, suite));
  return lowest && lowest->name == suite.name;
}

// A longer run needs a higher suite that is free from `begin` to `best.end`. As in SuiteSearch, those voyages take
// turns to raise the candidate. It never falls, so this is one pass over the suites.
SplitSearch::Run SplitSearch::longest_run(std::size_t begin, std::size_t max_end) {
  for (Run best{lowest_free(begin, 0).value(), begin + 1};;) {
    while (best.end < classes_.size() && is_free(best.end, best.suite)) ++best.end;
    if (best.end >= max_end) return best;
    Candidate candidate = best.suite;
    for (std::size_t at = best.end, agreeing = 0; begin + agreeing <= best.end; at = at == begin ? best.end : at - 1) {
      const std::optional<Candidate> next = take_step() ? lowest_free(at, seek(at, candidate)) : std::nullopt;
      if (!next) return best;
      agreeing = next->name == candidate.name ? agreeing + 1 : 1;
      candidate = *next;
    }
    best = {candidate, best.end + 1};
  }
}

bool SplitSearch::take_step() {
  is_out_of_work_ = work_left_ == 0;
  budget_.take_steps(1);
  return !is_out_of_work_;
}

}  // namespace breakwater::booking
