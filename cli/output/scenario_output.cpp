#include "cli/output/scenario_output.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iostream>

#include "admin/progress.hpp"
#include "cli/output/whole_file.hpp"
#include "core/text/named_replicas.hpp"
#include "core/text/plural.hpp"
#include "lab/adversary/client_names.hpp"
#include "lab/pages/report.hpp"
#include "lab/scenario/file.hpp"
#include "node/events/event.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater::cli {

namespace {

constexpr std::size_t kListedFindings = 3;

void print_indented(std::string text) {
  while (text.ends_with('\n')) text.pop_back();
  for (std::size_t at = 0; (at = text.find('\n', at)) != std::string::npos; at += 3) text.insert(at + 1, "  ");
  std::cout << "  " << text << "\n";
}

void print_rules_and_steps(const scenario::Scenario& scenario, const scenario::Verdict& verdict) {
  for (std::size_t i = 0; i < scenario.rules.size(); ++i) {
    const std::uint64_t fired = verdict.fired[i];
    std::cout << fmt::format("  rule {}: {} ({})\n", i + 1,
                             scenario::describe(scenario.rules[i], scenario.options.engine),
                             fired == 0 ? "never fired" : "fired " + plural(fired, "time"));
  }
  const std::ptrdiff_t books = std::ranges::count_if(scenario.steps, scenario::is_book);
  for (std::size_t i = 0; i < scenario.steps.size(); ++i) {
    if (books > scenario::kListedBooks && scenario::is_book(scenario.steps[i])) continue;
    std::string outcome = i < verdict.steps_done ? "" : " (not reached)";
    if (verdict.answers.contains(i)) outcome = fmt::format(" ({})", verdict.answers.at(i));
    std::cout << fmt::format("  step {}: {}{}\n", i + 1, scenario::describe_step(scenario, i), outcome);
  }
  if (books > scenario::kListedBooks) std::cout << "  " << books << " more steps send commands\n";
  if (verdict.stalled_at) std::cout << "  the load got no further than slot " << verdict.stalled_at->value << "\n";
}

void print_audit_findings(const audit::Report& report) {
  for (std::size_t i = 0; i < std::min(kListedFindings, report.conflicts.size()); ++i) {
    std::vector<std::string> sides;
    for (const auto& [digest, holders] : report.conflicts[i].replicas)
      sides.push_back(fmt::format("{} at {}", to_hex(digest.view()).substr(0, 6), named_replicas(holders)));
    std::cout << fmt::format("  slot {} was decided in {} ways: {}\n", report.conflicts[i].sequence.value, sides.size(),
                             fmt::join(sides, "; "));
  }
  if (report.conflicts.size() > kListedFindings)
    std::cout << "  and " << plural(report.conflicts.size() - kListedFindings, "more slot") << "\n";
  for (std::size_t i = 0; i < std::min(kListedFindings, report.double_sold.size()); ++i) {
    const audit::DoubleSale& sale = report.double_sold[i];
    std::cout << fmt::format("  suite {} of voyage {} was sold to {}\n", sale.suite.suite, sale.suite.voyage,
                             fmt::join(sale.bookings, " and to "));
  }
  if (report.double_sold.size() > kListedFindings)
    std::cout << "  and " << plural(report.double_sold.size() - kListedFindings, "more suite") << "\n";
  if (report.states_differ_at) std::cout << "  the states differ after slot " << report.states_differ_at->value << "\n";
  if (!report.call_violations.empty()) print_indented(report.call_violations.begin()->what);
}

void print_told_twice(const scenario::Verdict& verdict) {
  const auto name = [&](const scenario::ToldTwice::Buyer& buyer) {
    return fmt::format("{} at {}", buyer.booking, adversary::name_of_client(verdict.commands[buyer.command].client));
  };
  const std::size_t suites = verdict.told_twice.size();
  for (const auto& [suite, buyers] : std::span(verdict.told_twice).first(std::min(kListedFindings, suites))) {
    std::cout << fmt::format("  two buyers were told \"accepted\" for suite {} of voyage {}: {}, and {}\n", suite.suite,
                             suite.voyage, name(buyers[0]), name(buyers[1]));
  }
  if (suites > kListedFindings) std::cout << "  and for " << plural(suites - kListedFindings, "more suite") << "\n";
}

Json told_twice_json(const scenario::Verdict& verdict) {
  Json suites = Json::array();
  for (const auto& [suite, buyers] : verdict.told_twice) {
    const std::vector<std::string> bookings = {buyers[0].booking, buyers[1].booking};
    suites.push_back({{"voyage", suite.voyage}, {"suite", suite.suite}, {"bookings", bookings}});
  }
  return suites;
}

void print_safety(const scenario::Verdict& verdict) {
  const auto& violation = verdict.violation;
  const std::vector<std::string>& unchecked = verdict.audit.uncertainties;
  if (!verdict.safe) std::cout << (verdict.audit.violated() ? "NOT SAFE: the audit finds a violation\n" : "NOT SAFE\n");
  else if (unchecked.empty()) std::cout << "safe: the audit finds no slot decided twice, and no suite sold twice\n";
  else std::cout << fmt::format("safe as far as the audit could check: {}\n", fmt::join(unchecked, "; "));
  print_audit_findings(verdict.audit);
  print_told_twice(verdict);
  if (violation && violation->is_unsafe) print_indented(fmt::format("{}: {}", violation->property, violation->detail));
}

std::string run_time_in_words(std::uint64_t ms) {
  return ms < 1000 ? fmt::format("{} ms", ms) : fmt::format("{:.1f} s", static_cast<double>(ms) / 1000);
}

void print_run_times(const scenario::Timeline& timeline) {
  std::cout << fmt::format("time: the run took {}; the median latency was {}, and the longest {}\n",
                           run_time_in_words(timeline.duration_ms), run_time_in_words(timeline.latency_ms(50)),
                           run_time_in_words(timeline.latency_ms(100)));
  if (!std::ranges::all_of(timeline.waits, &scenario::Wait::is_answered))
    print_indented("a command without an answer counts with its wait until the end of the run");
}

}  // namespace

Json verdict_json(const scenario::Scenario& scenario, const scenario::Verdict& verdict) {
  Json rules = Json::array(), steps = Json::array(), conflicts = Json::array(), violation;
  for (std::size_t i = 0; i < scenario.rules.size(); ++i)
    rules.push_back(
        {{"fired", verdict.fired[i]}, {"rule", scenario::describe(scenario.rules[i], scenario.options.engine)}});
  for (std::size_t i = 0; i < scenario.steps.size(); ++i) {
    steps.push_back({{"done", i < verdict.steps_done}, {"step", scenario::describe_step(scenario, i)}});
    if (verdict.answers.contains(i)) steps.back()["answer"] = verdict.answers.at(i);
  }
  for (const audit::Conflict& conflict : verdict.audit.conflicts) {
    Json sides = Json::array();
    for (const auto& [digest, holders] : conflict.replicas) sides.push_back(events::numbers_of(holders));
    conflicts.push_back(
        {{"sequence", conflict.sequence.value}, {"replicas", sides}, {"guilty", events::numbers_of(conflict.guilty)}});
  }
  if (verdict.violation) violation = {{"property", verdict.violation->property}, {"detail", verdict.violation->detail}};
  const std::vector<std::string> differences = scenario::differences(scenario, verdict);
  Json json = {{"safe", verdict.safe},
               {"live", verdict.live},
               {"convicted", events::numbers_of(verdict.convicted)},
               {"rules", rules},
               {"as_expected", differences.empty()},
               {"differences", differences},
               {"steps", steps},
               {"audit", verdict_name(verdict.audit)},
               {"unchecked", verdict.audit.uncertainties},
               {"conflicts", conflicts},
               {"double_sold", sales_json(verdict.audit.double_sold)},
               {"told_twice", told_twice_json(verdict)},
               {"violation", violation},
               {"why_not_live", verdict.live ? Json() : Json(verdict.why_not_live)},
               {"stalled_at", or_null(verdict.stalled_at)},
               {"executed", verdict.executed.value},
               {"view", verdict.view.value}};
  json.update(scenario::times_json(verdict));
  return json;
}

void print_scenario_verdict(const scenario::Scenario& scenario, const scenario::Verdict& verdict) {
  print_rules_and_steps(scenario, verdict);
  std::cout << "\n";
  if (verdict.stalled()) {
    const scenario::Period longest = std::ranges::max(verdict.timeline.stalls, {}, &scenario::Period::length_ms);
    std::cout << fmt::format("STALLED: commands waited, and nothing was decided for {}\n",
                             run_time_in_words(longest.length_ms()));
  }
  print_safety(verdict);
  const std::string reached = fmt::format("slot {} in {} {}", verdict.executed.value,
                                          scenario.options.descriptor().view_word, verdict.view.value);
  if (verdict.live) {
    std::cout << fmt::format("live{}: every command was answered, and the group reached {}\n",
                             verdict.stalled() ? " afterwards" : "", reached);
  } else if (verdict.ended_at_violation()) {
    std::cout << "liveness was not judged: the run ended after the violation, at " << reached << "\n";
  } else {
    std::cout << "NOT LIVE: the group got no further than " << reached << "\n";
    print_indented(verdict.why_not_live);
  }
  print_run_times(verdict.timeline);
  std::cout << "convicted: " << named_replicas(verdict.convicted) << "\n";
  if (!scenario.mutant.empty() && !std::ranges::includes(scenario.byzantine, verdict.convicted))
    print_indented("this mutant is a bug that only tests our tests: it can get a correct replica convicted");
  std::cout << "\n";
  const std::vector<std::string> differences = scenario::differences(scenario, verdict);
  if (!differences.empty())
    std::cout << (scenario.mutant.empty() ? "NOT AS EXPECTED\n"
                                          : "UNDER THE MUTANT, the run differs from what the file expects\n");
  else if (scenario.expect != scenario::Expectation{}) std::cout << "as expected\n";
  else std::cout << "the file expects nothing; [expect] takes keys such as safe, live, stalled and convicted\n";
  for (const std::string& difference : differences) print_indented(difference);
}

void write_scenario(const std::filesystem::path& file, const scenario::Scenario& scenario) {
  const std::string text = scenario::to_toml(scenario);
  if (const auto back = scenario::parse(text, file.string(), scenario::Target::simulator); !back)
    throw UserError("a scenario file cannot hold this run: " + back.error());
  write_whole_file(file, text);
}

std::optional<scenario::Shrunk> shrink_with_progress(const scenario::Scenario& scenario, std::size_t max_runs) {
  ProgressLine progress("runs", std::nullopt);
  try {
    return scenario::shrink(scenario, max_runs, [&](const scenario::Shrunk& best) {
      progress.show(best.runs, scenario_size(best.scenario) + " left");
    });
  } catch (const std::system_error& error) {
    throw UserError(fmt::format("{}; raise this user's limits (ulimit -u, ulimit -n)", error.what()));
  }
}

std::string scenario_size(const scenario::Scenario& scenario) {
  return fmt::format("{} and {}", plural(scenario.rules.size(), "rule"), plural(scenario.steps.size(), "step"));
}

}  // namespace breakwater::cli
