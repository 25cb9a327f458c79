// doctor: gives one verdict on the group, and says how to fix what it finds.
#include <sys/utsname.h>

#include <algorithm>
#include <fstream>

#include "admin/health/diagnosis.hpp"
#include "admin/health/local_findings.hpp"
#include "admin/stores/proof_file.hpp"
#include "breakwater/version.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/status_output.hpp"
#include "core/text/named_replicas.hpp"
#include "node/events/event.hpp"

namespace breakwater::cli {

namespace {

// Returns the findings as JSON, and adds them to `text`, where consecutive ones with the same fix form one paragraph.
Json add_findings(Lines& text, const std::vector<Finding>& findings, std::string_view prefix) {
  Json json = Json::array();
  for (std::size_t i = 0; i < findings.size(); ++i) {
    const Finding& f = findings[i];
    json.push_back({{"cause", f.cause}, {"replica", or_null(f.replica)}, {"what", f.what}, {"fix", f.fix}});
    if (i == 0 || findings[i - 1].fix != f.fix) text.add("");
    text.add("  {}{}", prefix, f.what);
    if (i + 1 == findings.size() || findings[i + 1].fix != f.fix) text.add("    fix: {}", f.fix);
  }
  return json;
}

CommandResult diagnosis_result(const HealthCheck& health_check, const Diagnosis& diagnosis) {
  const std::uint32_t present = health_check.cluster.config.number, on_file = health_check.configuration_on_file;
  Json json = {{"verdict", name_of(diagnosis.verdict)},
               {"summary", diagnosis.summary},
               {"faults_left", or_null(diagnosis.faults_left)},
               {"liars_left", or_null(diagnosis.liars_left)},
               {"liars", events::numbers_of(diagnosis.liars)},
               {"configuration", present},
               {"configuration_on_file", on_file},
               {"open_slot", nullptr}};
  Lines text("{}", verdict_line(diagnosis));
  if (on_file != present)
    text.add("  cluster.toml was old: it named configuration {}, and the group is in {}", on_file, present);

  if (const std::optional<OpenSlot>& open = diagnosis.open) {
    json["open_slot"] = {
        {"slot", open->slot.value}, {"phase", open->phase}, {"missing", events::numbers_of(open->missing)}};
    text.add("  slot {} waits in the phase {}{}", open->slot.value, open->phase,
             open->missing.empty() ? "" : ", for " + named_replicas(open->missing));
  }
  json["stores"] = Json::object();
  for (const auto& [id, report] : health_check.group.reports)
    json["stores"][std::to_string(id.value)] = store_json(report);
  add_store_checks(text, health_check.group);
  json["findings"] = add_findings(text, diagnosis.findings, "");
  std::vector<Finding> warnings = unfit_volumes(health_check.cluster);
  warnings.append_range(low_file_limits(health_check));
  json["warnings"] = add_findings(text, warnings, "warning: ");
  return {json, text};
}

// Returns the last lines of a log. It does not follow a symbolic link, because the user who runs the replica could
// point that link at a secret.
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

// Writes the file of --report. Users may pass it on, so it must hold no secret key and no booking.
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
                       {"diagnosis", diagnosis_result(health_check, diagnosis).json},
                       {"status", status_result(health_check, diagnosis).json},
                       {"replicas_here", std::move(local_replicas)},
                       {"cluster_toml", to_toml(cluster.config)}};
  or_throw(
      write_new_file(file, to_bytes(report.dump(1, ' ', false, Json::error_handler_t::replace) + "\n"), cluster.dir));
}

int doctor(const GlobalOptions& options, const std::string& report) {
  if (!report.empty()) {
    if (const auto possible = can_write_new_file(report); !possible) throw UserError("--report: " + possible.error());
  }

  // Wait for three leader timeouts, because the group may need a view change before it answers.
  const ClusterConfig config = open_cluster(options.cluster()).config;
  const double timeout_s = std::clamp(3e-3 * config.protocol.*config.descriptor().leader_timeout_ms, 6.0, 60.0);
  const HealthCheck health_check = run_health_check(options.cluster(), options.timeout_or(timeout_s));
  const Diagnosis diagnosis = diagnose(health_check);
  options.printer().print(diagnosis_result(health_check, diagnosis));
  if (!report.empty()) write_report(report, health_check, diagnosis);

  if (diagnosis.verdict == Diagnosis::Verdict::compromised) return kRefused;
  if (diagnosis.verdict == Diagnosis::Verdict::healthy) return kDone;
  return diagnosis.faults_left ? kRefused : kUnknown;
}

}  // namespace

void add_doctor_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command =
      app.add_subcommand("doctor", "check whether the group works, and show what is wrong and how to fix it");
  const auto report = std::make_shared<std::string>();
  command.add_option(
      "--report", *report,
      "also write the status, the settings and the last lines of the logs to this new file; it holds no secret");
  command.needs(kRunningGroup).runs([&options, report] { return doctor(options, *report); });
}

}  // namespace breakwater::cli
