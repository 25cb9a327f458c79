// bench: measures what each safeguard costs (the benchmark suite), and what attacks cost.
#include <fmt/format.h>
#include <chrono>
#include <ctime>
#include <fstream>
#include <iostream>
#include <memory>
#include <set>

#include "app/admin/interrupts.hpp"
#include "app/cli/commands/commands.hpp"
#include "app/cli/output/bench_attack_output.hpp"
#include "app/cli/output/bench_output.hpp"
#include "bench/live/attacks/attacker.hpp"
#include "bench/live/run_plan.hpp"
#include "bench/report/report.hpp"
#include "bench/workload.hpp"
#include "breakwater/version.hpp"
#include "net/codec/codec.hpp"

namespace breakwater::cli {

namespace {

struct BenchArguments {
  bench::Choice choice;
  std::string engine, report, attacker, loss = "0";
  std::uint32_t windows = 5, window_ms = 1000, warm_up_ms = 1000;
  double open_loop = 0;
  bool attack = false;
};

void check(const bench::BenchCase& bench_case) {
  const EngineKind& engine = *engine_kind(name_of(bench_case.kind.protocol));
  const std::string name = bench_case.name();
  if (bench_case.kind.replicas < engine.min_replicas || bench_case.kind.replicas > kMaxReplicas) {
    throw UserError(fmt::format("--replicas {}: a {} group has {} to {} replicas", bench_case.kind.replicas,
                                engine.name, engine.min_replicas, kMaxReplicas));
  }
  if (bench_case.round_trip_ms % 2 != 0)
    throw UserError(fmt::format("--round-trip-ms {}: give an even number", bench_case.round_trip_ms));
  if (bench_case.loss_ppm == LinkFault::kAllLost)
    throw UserError("--loss: nothing would arrive; give a share such as 1%");
  // A request must fit into a batch, and be kept with its results.
  if (std::size_t{bench_case.bundle} * (bench_case.payload_bytes + 4) + 4 > kMaxRequestBodyBytes) {
    throw UserError(name + ": the request would be too large; lower --bundle or --payload");
  }
}

std::vector<bench::BenchCase> chosen_cases(const BenchArguments& a) {
  bench::Choice choice = a.choice;
  choice.loss_ppm = parse_loss(a.loss);
  if (!a.engine.empty()) choice.protocol = a.engine == "raft" ? bench::Protocol::raft : bench::Protocol::pbft;
  if (choice.full && choice.is_custom()) throw UserError("--full runs every case; leave it out to choose some by hand");
  std::vector<bench::BenchCase> cases = choose(choice);
  // An open loop does not limit the outstanding commands, so merge cases that differ only in that number.
  std::set<std::string> names;
  std::erase_if(cases,
                [&](const bench::BenchCase& bench_case) { return !names.insert(bench_case.name(a.open_loop)).second; });
  if (cases.empty() && !choice.pattern.empty()) {
    throw UserError(fmt::format("--only {}: no case has that in its name; an example of a name is '{}'", choice.pattern,
                                bench::product().name()));
  }
  if (cases.empty()) throw UserError("--outstanding counts commands: it must not be less than --bundle");
  for (const bench::BenchCase& bench_case : cases) check(bench_case);
  return cases;
}

// Returns the product's case, changed by the options that the user gave. Each option may have only one value.
bench::BenchCase attacked_group(const BenchArguments& a) {
  const bench::Choice& choice = a.choice;
  if (a.engine == "raft") throw UserError("--attack needs a group that survives a liar; leave out --engine raft");
  bench::BenchCase bench_case = bench::product();
  const auto take = [](const std::vector<std::uint32_t>& given, std::uint32_t& figure, const std::string& option) {
    if (given.size() > 1) throw UserError(fmt::format("--attack measures one group: give {} one value", option));
    if (!given.empty()) figure = given.front();
  };
  take(choice.replicas, bench_case.kind.replicas, "--replicas");
  take(choice.bundles, bench_case.bundle, "--bundle");
  take(choice.outstanding, bench_case.outstanding, "--outstanding");
  take(choice.payloads, bench_case.payload_bytes, "--payload");
  take(choice.round_trips_ms, bench_case.round_trip_ms, "--round-trip-ms");
  bench_case.loss_ppm = parse_loss(a.loss);
  bench_case.durable = !choice.in_memory;
  if (bench_case.outstanding < bench_case.bundle) {
    throw UserError("--outstanding counts commands: it must not be less than --bundle");
  }
  check(bench_case);
  return bench_case;
}

BenchPlan planned(const BenchArguments& a) {
  BenchPlan plan;
  if (a.attack) {
    if (a.choice.full) throw UserError("--full includes the attacks; leave out --attack, or --full");
    plan.attacked = attacked_group(a);
    plan.attacks = bench::choose_attacks(a.choice.pattern);
    if (plan.attacks.empty()) {
      throw UserError(
          fmt::format("--only {}: no attack has that in its name; an example of a name is 'silent'", a.choice.pattern));
    }
    return plan;
  }
  plan.cases = chosen_cases(a);
  if (a.choice.full && a.choice.pattern.empty()) plan.attacks = bench::attacks();
  return plan;
}

void show_progress(const std::string& text) {
  if (::isatty(STDERR_FILENO) != 0) std::cerr << "\r\033[K" << text << std::flush;
}

std::string today() {
  const std::time_t now = std::time(nullptr);
  char text[11] = {};
  std::strftime(text, sizeof text, "%Y-%m-%d", std::localtime(&now));
  return text;
}

// Opens the report before measuring, so that a wrong file name does not waste an hour.
std::ofstream open_report(const std::string& file) {
  if (file.empty()) return {};
  std::ofstream out(file, std::ios::app);  // keep the old content until the new report is ready
  if (!out)
    throw UserError(fmt::format("--report {}: cannot be written; name a file in a directory that exists", file));
  return out;
}

void write_report(std::ofstream& out, const std::string& file, const std::string& page) {
  out = std::ofstream(file);
  out << page;
  out.close();
  if (!out) throw UserError(fmt::format("--report {}: cannot be written; free space on this disk", file));
}

BenchTiming timing_of(const BenchArguments& a) {
  BenchTiming timing;
  timing.windows = a.windows;
  timing.window = std::chrono::milliseconds(a.window_ms);
  timing.warm_up = std::chrono::milliseconds(a.warm_up_ms);
  if (a.open_loop > 0) timing.open_loop_per_s = a.open_loop;
  return timing;
}

void print_findings(const bench::Calibration& calibration, const std::vector<bench::CaseResult>& cases,
                    const std::optional<bench::AttackReport>& attacks) {
  if (!cases.empty() || !attacks) print_bench(calibration, cases);
  if (!cases.empty() && attacks) std::cout << "\n";
  if (attacks) print_attacks(*attacks);
}

int exit_code_of(const std::vector<bench::CaseResult>& cases, const std::optional<bench::AttackReport>& attacks) {
  const auto is_measured = [](const bench::CaseResult& bench_case) { return bench_case.throughput_per_s.median > 0; };
  if (!std::ranges::all_of(cases, is_measured)) return kUnknown;
  if (!attacks) return kDone;
  const auto has_failed = [](const bench::AttackResult& attack) { return attack.failure.has_value(); };
  const auto holds = [](const bench::AttackResult& attack) { return violated_guarantees(attack).empty(); };
  if (std::ranges::any_of(attacks->results, has_failed)) return kUnknown;
  return std::ranges::all_of(attacks->results, holds) ? kDone : kRefused;
}

int bench_command(const GlobalOptions& options, const BenchArguments& a) {
  if (!a.attacker.empty()) {
    run_attacker(open_cluster(options.cluster()), a.attacker);
    return kDone;
  }
  const BenchPlan plan = planned(a);
  std::ofstream report = open_report(a.report);
  catch_interrupts();

  const auto [calibration, results, attacks, ended] = measure_plan(plan, timing_of(a), show_progress);
  show_progress("");
  const bool is_empty = results.empty() && (!attacks || attacks->results.empty());
  if (!a.report.empty() && !is_empty) {
    const std::string made =
        fmt::format("breakwater {} bench, {}{}", version(), today(), ended.empty() ? "" : "; ended early: " + ended);
    write_report(report, a.report, bench::report_page(calibration, results, attacks, made));
  }
  if (options.json) {
    Json json = bench_json(calibration, results);
    json["attacks"] = attacks ? attacks_json(*attacks) : Json::array();
    print_json(json);
  } else {
    print_findings(calibration, results, attacks);
  }
  if (!ended.empty()) {
    std::cerr << "breakwater: bench: " << ended << " after " << results.size() << " of " << plan.cases.size()
              << " cases and " << (attacks ? attacks->results.size() : 0) << " of " << plan.attacks.size()
              << " attacks; nothing is left running\n";
    return kUnknown;
  }
  return exit_code_of(results, attacks);
}

}  // namespace

void add_bench_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("bench", "measure what each safeguard costs, on real processes");
  const auto a = std::make_shared<BenchArguments>();
  bench::Choice& choice = a->choice;
  command.add_flag("--full", choice.full,
                   "measure every case and the attacks; takes about an hour instead of a few minutes");
  command.add_flag(
      "--attack", a->attack,
      "measure only the throughput under attacks by replicas and clients, beside that without a fault; --only chooses "
      "the attacks, and --replicas, --bundle, --outstanding, --payload, --round-trip-ms and --loss change the group");
  command.add_option("--attacker", a->attacker, "act as the attacker; --attack uses this internally").hidden();
  command.add_option("--report", a->report, "also write a page with charts to this file");
  command.add_option("--only", choice.pattern,
                     "run only the cases or attacks whose names contain this; * matches any text");
  command.add_option("--engine", a->engine, "custom cases: the engine").one_of({"pbft", "raft"});
  command.add_option("--replicas", choice.replicas, "custom cases: the numbers of replicas").comma_separated();
  command.add_option("--bundle", choice.bundles, "custom cases: commands in a request")
      .comma_separated()
      .range(1u, kMaxCommandsPerRequest);
  command.add_option("--outstanding", choice.outstanding, "custom cases: total commands in flight")
      .comma_separated()
      .range(1, 4096);
  command.add_option("--payload", choice.payloads, "custom cases: average bytes per command, without the booking's id")
      .comma_separated()
      .range(bench::Workload::kMinPayload, bench::Workload::kMaxPayload);
  command.add_option("--round-trip-ms", choice.round_trips_ms, "custom cases: the round-trip time of every link")
      .comma_separated()
      .range(0, 1000);
  command.add_option("--loss", a->loss, "custom cases: the share of messages that every link loses, such as 1%");
  command.add_flag("--in-memory", choice.in_memory, "custom cases: keep stores in memory and sync nothing");
  command.add_option("--windows", a->windows, "how many windows to measure per case").range(1, 1000).show_default();
  command.add_option("--window-ms", a->window_ms, "the length of a window").range(50, 600000).show_default();
  command.add_option("--warm-up-ms", a->warm_up_ms, "how long the load runs before the first window")
      .range(0, 600000)
      .show_default();
  command.add_option("--open-loop", a->open_loop, "send this many commands a second, without waiting for answers")
      .range(1.0, 1e6);
  command.runs([&options, a] { return bench_command(options, *a); });
}

}  // namespace breakwater::cli
