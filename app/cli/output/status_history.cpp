#include "app/cli/output/status_history.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <cmath>

#include "core/plural.hpp"

namespace breakwater::cli {

namespace {
constexpr std::size_t kRatesKept = 60, kChangesKept = 8;
}  // namespace

// A weak quorum has executed this many, so a liar cannot raise the figure.
std::uint64_t StatusHistory::commands_since(const GroupStatus& group, const Quorums& quorums) const {
  std::vector<std::uint64_t> counts;
  for (const auto& [id, report] : group.reports) {
    const auto before = last_->reports.find(id);
    if (before == last_->reports.end()) continue;
    const std::uint64_t now = counter(report, "commands");
    counts.push_back(now - std::min(now, counter(before->second, "commands")));
  }
  std::ranges::sort(counts, std::greater{});
  return counts.size() < quorums.weak ? 0 : counts[quorums.weak - 1];
}

void StatusHistory::add(const ClusterDir& cluster, GroupStatus group, Clock::time_point now,
                        const std::string& time_of_day) {
  const auto note = [&](const std::string& text) {
    changes_.push_back(fmt::format("{}  {}", time_of_day, text));
    if (changes_.size() > kChangesKept) changes_.pop_front();
  };
  const Quorums quorums = cluster.quorums();
  if (last_) {
    rates_.push_back(static_cast<double>(commands_since(group, quorums)) /
                     std::chrono::duration<double>(now - last_at_).count());
    if (rates_.size() > kRatesKept) rates_.pop_front();
    if (cluster.config.number != configuration_) note(fmt::format("configuration {} began", cluster.config.number));
    for (const auto& [id, member] : cluster.config.replicas) {
      const std::string name = fmt::format("replica {}", id.value);
      const auto was = last_->reports.find(id), is = group.reports.find(id);
      const bool answered = was != last_->reports.end(), answers = is != group.reports.end();
      if (answered != answers) note(name + (answers ? " answers" : " stopped answering"));
      if (answers && is->second.role == cluster.config.kind().leading_role &&
          (!answered || was->second.role != is->second.role || was->second.view != is->second.view)) {
        const bool is_planned = answered &&
                                view_changes_of(is->second).planned > view_changes_of(was->second).planned &&
                                view_changes_of(is->second).unplanned == view_changes_of(was->second).unplanned;
        note(fmt::format("{} leads view {}{}", name, is->second.view.value, is_planned ? ", as planned" : ""));
      }
      if (group.proven_faulty(quorums).contains(id) && !last_->proven_faulty(quorums).contains(id))
        note(name + " was proved to lie");
    }
    if (group.quorum_healthy != last_->quorum_healthy)
      note(group.quorum_healthy ? "a quorum works again" : "no quorum works");
  }
  last_ = std::move(group);
  last_at_ = now;
  configuration_ = cluster.config.number;
}

void StatusHistory::print(std::ostream& out) const {
  static constexpr const char* kBars[] = {"▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
  if (!rates_.empty()) {
    const double highest = std::ranges::max(rates_);
    out << "\n"
        << plural(std::llround(rates_.back()), "command") << " a second; at most " << std::llround(highest)
        << " lately\n";
    for (const double rate : rates_) out << kBars[highest == 0 ? 0 : static_cast<int>(std::ceil(rate / highest * 7))];
    out << "\n";
  }
  if (!changes_.empty()) out << "\n";
  for (auto change = changes_.rbegin(); change != changes_.rend(); ++change) out << *change << "\n";
}

}  // namespace breakwater::cli
