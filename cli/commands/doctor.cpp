// doctor: gives one verdict on the group, and says how to fix what it finds.
#include <fmt/format.h>
#include <sys/utsname.h>

#include <algorithm>
#include <fstream>
#include <iostream>
#include <memory>

#include "admin/health/diagnosis.hpp"
#include "admin/health/unfit_volumes.hpp"
#include "admin/stores/proof_file.hpp"
#include "breakwater/version.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/status_output.hpp"
#include "core/text/named_replicas.hpp"
#include "node/events/event.hpp"

namespace breakwater::cli {

namespace {

void print_findings(const std::vector<Finding>& findings, std::string_view prefix) {
  for (std::size_t i = 0; i < findings.size(); ++i) {
    if (i == 0 || findings[i - 1].fix != findings[i].fix) std::cout << "\n";
    std::cout << "  " << prefix << findings[i].what << "\n";
    if (i + 1 == findings.size() || findings[i + 1].fix != findings[i].fix)
      std::cout << "    fix: " << findings[i].fix << "\n";
  }
}

void print_diagnosis(const HealthCheck& health_check, const Diagnosis& diagnosis) {
  std::cout << verdict_line(diagnosis) << "\n";
  if (health_check.configuration_on_file != health_check.cluster.config.number) {
    std::cout << "  cluster.toml was old: it named configuration " << health_check.configuration_on_file
              << ", and the group is in " << health_check.cluster.config.number << "\n";
  }
  if (const std::optional<OpenSlot>& open = diagnosis.open) {
    std::cout << "  slot " << open->slot.value << " waits in the phase " << open->phase;
    if (!open->missing.empty()) std::cout << ", for " << named_replicas(open->missing);
    std::cout << "\n";
  }
  print_findings(diagnosis.findings, "");
  print_findings(unfit_volumes(health_check.cluster), "warning: ");
}

Json findings_json(const std::vector<Finding>& findings) {
  Json all = Json::array();
  for (const Finding& f : findings)
    all.push_back({{"cause", f.cause}, {"replica", or_null(f.replica)}, {"what", f.what}, {"fix", f.fix}});
  return all;
}

Json diagnosis_json(const HealthCheck& health_check, const Diagnosis& diagnosis) {
  Json open = nullptr;
  if (diagnosis.open) {
    open = {{"slot", diagnosis.open->slot.value}, {"phase", diagnosis.open->phase}, {"missing", Json::array()}};
    for (const ReplicaId id : diagnosis.open->missing) open["missing"].push_back(id.value);
  }
  return {{"verdict", name_of(diagnosis.verdict)},
          {"summary", diagnosis.summary},
          {"faults_left", or_null(diagnosis.faults_left)},
          {"liars_left", or_null(diagnosis.liars_left)},
          {"liars", events::numbers_of(diagnosis.liars)},
          {"configuration", health_check.cluster.config.number},
          {"configuration_on_file", health_check.configuration_on_file},
          {"open_slot", std::move(open)},
          {"findings", findings_json(diagnosis.findings)},
          {"warnings", findings_json(unfit_volumes(health_check.cluster))}};
}

// A replica's user could make its log a link to a secret.
Json end_of_log(const std::filesystem::path& file) {
  constexpr std::uintmax_t kMaxBytes = 64 * 1024;
  std::error_code none;
  Json lines = Json::array();
  if (!std::filesystem::is_regular_file(std::filesystem::symlink_status(file, none))) return lines;
  const std::uintmax_t size = std::filesystem::file_size(file, none);
  std::ifstream in(file);
  std::string line;
  if (size > kMaxBytes) std::getline(in.seekg(static_cast<std::streamoff>(size - kMaxBytes)), line);
  for (std::uintmax_t read = 0; read < kMaxBytes && std::getline(in, line); read += line.size() + 1)
    lines.push_back(line);
  return lines;
}

// The report holds no key and no booking.
void write_report(const std::filesystem::path& file, const HealthCheck& health_check, const Diagnosis& diagnosis) {
  const ClusterDir& cluster = health_check.cluster;
  utsname machine{};
  ::uname(&machine);
  Json local_replicas = Json::object();
  for (const ReplicaId id : cluster.data_dir_ids()) {
    const std::filesystem::path data_dir = cluster.replica_dir(id);
    std::error_code no_space, no_store;
    const std::filesystem::space_info space = std::filesystem::space(data_dir, no_space);
    const std::uintmax_t bytes = std::filesystem::file_size(cluster.store_file(id), no_store);
    if (no_space) continue;
    local_replicas[std::to_string(id.value)] = {{"free_bytes", space.available},
                                                {"store_bytes", no_store ? Json(nullptr) : Json(bytes)},
                                                {"log", end_of_log(data_dir / "log")}};
  }
  const Json report = {{"version", version()},
                       {"time_s", std::time(nullptr)},
                       {"machine", fmt::format("{} {} {}", machine.sysname, machine.release, machine.machine)},
                       {"diagnosis", diagnosis_json(health_check, diagnosis)},
                       {"status", status_json(health_check, diagnosis)},
                       {"replicas_here", std::move(local_replicas)},
                       {"cluster_toml", to_toml(cluster.config)}};
  or_throw(
      write_new_file(file, to_bytes(report.dump(1, ' ', false, Json::error_handler_t::replace) + "\n"), cluster.dir));
}

int doctor(const GlobalOptions& options, const std::string& report) {
  if (!report.empty()) {
    if (const auto possible = can_write_new_file(report); !possible) throw UserError("--report: " + possible.error());
  }
  // A group may need one view change to answer.
  const ClusterConfig config = open_cluster(options.cluster()).config;
  const double timeout_s = std::clamp(3e-3 * config.protocol.*config.descriptor().leader_timeout_ms, 6.0, 60.0);
  const HealthCheck health_check = run_health_check(options.cluster(), options.timeout_or(timeout_s));
  const Diagnosis diagnosis = diagnose(health_check);
  if (options.json) print_json(diagnosis_json(health_check, diagnosis));
  else print_diagnosis(health_check, diagnosis);
  if (!report.empty()) write_report(report, health_check, diagnosis);
  if (diagnosis.verdict == Diagnosis::Verdict::compromised) return kRefused;
  return diagnosis.verdict == Diagnosis::Verdict::healthy ? kDone : diagnosis.faults_left ? kRefused : kUnknown;
}

}  // namespace

void add_doctor_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command =
      app.add_subcommand("doctor", "check whether the group works, and show what is wrong and how to fix it");
  const auto report = std::make_shared<std::string>();
  command.add_option(
      "--report", *report,
      "also write the status, the settings and the ends of the logs to this new file; it holds no secret");
  command.runs([&options, report] { return doctor(options, *report); });
}

}  // namespace breakwater::cli
