// contrast: compares Raft and PBFT under the four fault models, and changes from one to the other, on real processes.

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <future>
#include <iostream>
#include <memory>
#include <sstream>

#include "admin/interrupts.hpp"
#include "admin/process/live_group.hpp"
#include "admin/progress.hpp"
#include "admin/temporary_directory.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/output.hpp"
#include "cli/replica_arguments.hpp"
#include "lab/adversary/strategies.hpp"
#include "lab/live/contrast.hpp"
#include "lab/live/live_testbed.hpp"
#include "node/events/event.hpp"

namespace breakwater::cli {

namespace {

struct ContrastArguments {
  std::string keep, only, byzantine;
  bool over_budget = false;
};

struct Row : ContrastRow {
  FaultModel fault;

  bool as_expected() const { return (!raft || raft->as_expected) && pbft.as_expected; }
};

Json contrast_json(const std::optional<ContrastResult>& r, bool kept) {
  if (!r) return nullptr;
  return {{"n", r->quorums.n},
          {"f", r->quorums.f},
          {"safe", r->safe},
          {"live", r->live},
          {"over_f", r->over_f ? Json({{"safe", r->over_f->safe}, {"live", r->over_f->live}}) : Json(nullptr)},
          {"double_sold", sales_json(r->double_sold)},
          {"recovery_ms", r->recovery ? Json(r->recovery->count()) : Json(nullptr)},
          {"accused", events::numbers_of(r->accused)},
          {"proofs", r->proofs},
          {"slots", r->slots ? Json({{"from", r->slots->from.value}, {"to", r->slots->to.value}}) : Json(nullptr)},
          {"dir", kept ? Json(r->cluster.string()) : Json(nullptr)},
          {"as_expected", r->as_expected},
          {"detail", r->detail}};
}

std::string accused_text(const ContrastResult& r) {
  if (r.accused.empty()) return r.safe ? "-" : "nobody: nothing is signed";
  return fmt::format("replica {} ({})", listed({r.accused.begin(), r.accused.end()}), fmt::join(r.proofs, ", "));
}

void print_line(const std::string& fault, const ContrastResult& r) {
  const std::string back =
      r.recovery ? fmt::format("{:.1f} s", static_cast<double>(r.recovery->count()) / 1000) : "never";
  const std::string over = !r.over_f        ? ""
                           : r.over_f->live ? "GOES ON"
                           : r.over_f->safe ? "stops, safe"
                                            : "stops, UNSAFE";
  std::cout << fmt::format("{:<16}{:<6}{:<3}{:<6}{:<6}{:>10}{:>11}  {:<13}{}{}\n", fault, r.engine, r.quorums.n,
                           r.safe ? "yes" : "NO", r.live ? "yes" : "NO", r.double_sold.size(), back, over,
                           accused_text(r), r.as_expected ? "" : "   <-- NOT as the fault model says");
}

// Prints an indented, wrapped paragraph.
void print_paragraph(const std::string& heading, const std::string& text) {
  constexpr std::size_t kWidth = 110;
  std::cout << "\n" << heading << "\n";
  std::istringstream words(text);
  std::string line = " ";
  for (std::string word; words >> word;) {
    if (line.size() + 1 + word.size() > kWidth) {
      std::cout << line << "\n";
      line = " ";
    }
    line += " " + word;
  }
  std::cout << line << "\n";
}

void print_rows(const std::vector<Row>& rows, const std::filesystem::path& work_dir, bool is_kept) {
  std::cout
      << "fault           engine n safe  live  sold twice  back after  beyond f     convicted, on what evidence\n";
  for (const Row& row : rows) {
    if (row.raft) print_line(std::string(row.fault.name), *row.raft);
    print_line(row.raft ? "" : std::string(row.fault.name), row.pbft);
  }
  for (const Row& row : rows) {
    const std::string raft = row.raft ? fmt::format("Raft: {} ", row.raft->detail) : "";
    print_paragraph(fmt::format("{}: {}", row.fault.name, row.fault.what), raft + "PBFT: " + row.pbft.detail);
  }
  if (is_kept) {
    std::cout << "\nThe cluster directories are in " << work_dir.string()
              << "; audit one: " << command_for(rows.front().pbft.cluster, "audit") << "\n";
  }
}

std::vector<FaultModel> chosen_faults(const ContrastArguments& a) {
  if (a.only == kOverBudget.name) return {kOverBudget};
  std::vector<FaultModel> faults;
  std::string known;
  for (const FaultModel& fault : fault_models()) {
    known += fmt::format("{}, ", fault.name);
    if (a.only.empty() || fault.name == a.only) faults.push_back(fault);
  }
  if (faults.empty()) throw UserError(fmt::format("--only {}: the faults are {}{}", a.only, known, kOverBudget.name));
  if (a.over_budget) faults.push_back(kOverBudget);
  return faults;
}

// Returns the strategy in a value of --byzantine.
std::string strategy_of_first_leader(const std::string& byzantine) {
  const ByzantineReplica liar = parse_byzantine(byzantine);
  if (liar.id != ReplicaId(0))
    throw UserError(fmt::format("--byzantine '{}': here only replica 0 can lie; write 0={}", byzantine, liar.strategy));
  for (const std::string_view engine : {"pbft", "raft"}) {
    if (const auto strategy = adversary::parse_strategy(liar.strategy, engine); !strategy)
      throw UserError("--byzantine: " + strategy.error());
  }
  return liar.strategy;
}

// With a strategy, `faults` has only the row for it. A row takes many seconds, so the progress line counts them.
std::vector<Row> play_rows(const std::vector<FaultModel>& faults, const std::string& strategy,
                           const std::filesystem::path& work_dir) {
  constexpr std::chrono::milliseconds kPause{250};
  ProgressLine progress("rows", faults.size());
  std::vector<Row> rows;
  for (const FaultModel& fault : faults) {
    auto row = std::async(std::launch::async, [&] {
      return strategy.empty() ? contrast_fault_model(work_dir, std::string(fault.name))
                              : contrast_strategy(work_dir, strategy);
    });
    for (auto waited = kPause; row.wait_for(kPause) != std::future_status::ready; waited += kPause)
      progress.show(rows.size(), fmt::format("{} has run for {} s", fault.name, waited / std::chrono::seconds(1)));
    rows.push_back({row.get(), fault});
  }
  return rows;
}

int contrast(const GlobalOptions& options, const ContrastArguments& a) {
  catch_interrupts();
  const std::string strategy = a.byzantine.empty() ? "" : strategy_of_first_leader(a.byzantine);
  const std::vector<FaultModel> faults =
      strategy.empty() ? chosen_faults(a) : std::vector{FaultModel{"byzantine", strategy}};
  const bool is_kept = !a.keep.empty();
  const auto work_dir = is_kept ? scenario::directory_to_keep(a.keep) : make_temporary_directory("contrast");
  std::optional<TemporaryDirectory> temporary;
  if (!is_kept) temporary.emplace(work_dir);
  std::vector<Row> rows;
  try {
    rows = play_rows(faults, strategy, work_dir);
  } catch (const ExperimentFailed& failure) {
    if (was_interrupted()) {
      std::cerr << "breakwater: contrast: interrupted; nothing is left running\n";
      return kUnknown;
    }
    throw UserError(fmt::format("contrast: {}; nothing is left running", failure.what()));
  }
  if (options.json) {
    Json json = Json::array();
    for (const Row& row : rows) {
      json.push_back({{"fault", row.fault.name},
                      {"raft", contrast_json(row.raft, is_kept)},
                      {"pbft", contrast_json(row.pbft, is_kept)}});
    }
    print_json({{"rows", std::move(json)}});
  } else {
    print_rows(rows, work_dir, is_kept);
  }
  return std::ranges::all_of(rows, &Row::as_expected) ? kDone : kRefused;
}

}  // namespace

void add_contrast_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command =
      app.add_subcommand("contrast", "compare Raft and PBFT under four fault models, on real processes");
  const auto a = std::make_shared<ContrastArguments>();
  command.add_option("--keep", a->keep, "keep the cluster directories in this new directory, for an audit");
  const Option only = command.add_option(
      "--only", a->only, "run one row: crash-stop, crash-recovery, partition, byzantine, raft-to-pbft, over-budget");
  const Option lie =
      command
          .add_option("--byzantine", a->byzantine,
                      fmt::format("{}: run one row, in which this replica lies; ID must be 0, which leads first",
                                  kByzantineForm))
          .excludes(only);
  command.add_flag("--over-budget", a->over_budget, "also let f+1 replicas lie together, more than PBFT survives")
      .excludes(lie);
  command.runs([&options, a] { return contrast(options, *a); });
}

}  // namespace breakwater::cli
