#include "bench/report/comparison.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>

#include "bench/report/table.hpp"
#include "charts/figure.hpp"
#include "core/text/plural.hpp"

namespace breakwater::bench {

using namespace charts;

namespace {

struct ComparedFigure {
  std::string name, figure;
  double value = 0;
  std::optional<double> noise;  // half of the interval, as a logarithm
};

std::optional<double> noise_between(double low, double high) {
  return low > 0 && high >= low ? std::optional(std::log(high / low) / 2) : std::nullopt;
}

std::vector<ComparedFigure> figures_of(const Json& result) {
  std::vector<ComparedFigure> figures;
  for (const Json& cost : field_at(result, "costs")) {
    figures.push_back({fmt::format("{} {}", text_at(cost, "what"), text_at(cost, "point")), "ratio",
                       number_at(cost, "ratio"),
                       noise_between(number_at(cost, "ratio_low"), number_at(cost, "ratio_high"))});
  }
  for (const Json& c : field_at(result, "cases")) {
    const auto add = [&](const char* figure, const char* path, const std::string& interval) {
      figures.push_back({text_at(c, "name"), figure, number_at(c, path),
                         noise_between(number_at(c, interval + "/low"), number_at(c, interval + "/high"))});
    };
    add("throughput_per_s", "throughput_per_s", "throughput_interval_per_s");
    add("p50_us", "latency_us/p50", "p50_interval_us");
  }
  std::erase_if(figures, [](const ComparedFigure& f) { return f.value <= 0; });
  return figures;
}

// Adds warnings about one result by itself, such as a busy machine. `which` is "old" or "new".
void add_warnings(std::vector<std::string>& warnings, const Json& result, const std::vector<ComparedFigure>& others,
                  std::string_view which) {
  constexpr double kMaxOthersShare = 0.1;
  const auto warn = [&](const std::string& what) { warnings.push_back(fmt::format("the {} result {}", which, what)); };
  std::set<std::string> seen;
  for (const ComparedFigure& figure : others) seen.insert(figure.name);
  std::vector<std::string> alone;
  for (const ComparedFigure& figure : figures_of(result)) {
    if (seen.insert(figure.name).second) alone.push_back(figure.name);
  }
  if (!alone.empty()) {
    warnings.push_back(fmt::format("only the {} result has '{}'{}", which, alone.front(),
                                   alone.size() > 1 ? fmt::format(" and {} more", alone.size() - 1) : ""));
  }
  std::size_t invalid = 0;
  double taken = 0;
  for (const Json& c : field_at(result, "cases")) {
    invalid += field_at(c, "valid") == false ? 1 : 0;
    taken += number_at(c, "machine_others_share") + number_at(c, "machine_stolen_share");
  }
  taken /= std::max(1.0, static_cast<double>(field_at(result, "cases").size()));
  if (taken > kMaxOthersShare)
    warn(fmt::format("comes from a busy machine: other programs took {} of it", percent(taken)));
  else if (field_at(result, "headline/too_noisy") == true) warn("says that its machine was too noisy");
  if (invalid > 0) warn("has " + plural(invalid, "invalid case"));
  if (const std::string why = text_at(result, "ended_early"); !why.empty()) warn("ended early: " + why);
}

// Returns what two results must have in common, apart from the names of their cases.
std::vector<std::pair<const char*, std::string>> setting_of(const Json& result) {
  const Json& cases = field_at(result, "cases");
  const std::string dirs = text_at(result, "dirs");
  return {{"machines", text_at(result, "machine/host") + ", " + machine_of(result)},
          {"groups", dirs.empty() ? "fresh groups" : "running in " + dirs},
          {"conditions", text_at(cases.empty() ? cases : cases.back(), "conditions")}};
}

}  // namespace

Comparison compare_results(const Json& before, const Json& after) {
  Comparison comparison;
  const std::vector<ComparedFigure> old_figures = figures_of(before), new_figures = figures_of(after);
  std::map<std::pair<std::string, std::string>, const ComparedFigure*> new_by_name;
  for (const ComparedFigure& is : new_figures) new_by_name.try_emplace({is.name, is.figure}, &is);
  for (const ComparedFigure& was : old_figures) {
    const auto found = new_by_name.find({was.name, was.figure});
    if (found == new_by_name.end()) continue;
    const ComparedFigure* const is = found->second;
    comparison.differences.push_back({was.name, was.figure, was.value, is->value, std::nullopt});
    if (was.noise && is->noise)
      comparison.differences.back().exceeds_noise = std::abs(std::log(is->value / was.value)) > *was.noise + *is->noise;
  }
  const auto old_setting = setting_of(before), new_setting = setting_of(after);
  for (std::size_t i = 0; i < old_setting.size(); ++i) {
    const std::string &was = old_setting[i].second, &is = new_setting[i].second;
    if (was != is && !was.empty() && !is.empty())
      comparison.warnings.push_back(fmt::format("the {} differ: old {}; new {}", old_setting[i].first, was, is));
  }
  add_warnings(comparison.warnings, before, new_figures, "old");
  add_warnings(comparison.warnings, after, old_figures, "new");
  return comparison;
}

}  // namespace breakwater::bench
