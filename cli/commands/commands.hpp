// What every command needs, and the functions that register the commands. Each is in the file named after its command.
#pragma once

#include <memory>

#include "build_options.hpp"
#include "cli/app.hpp"
#include "cli/output/output.hpp"
#include "cli/parser/command_line.hpp"

namespace breakwater {
struct InitArguments;
}

namespace breakwater::cli {

// The option that accepts a result which may lack what the group has decided lately.
inline constexpr const char* kAllowStale = "--allow-stale";

// Adds the options that `init` and `start` share. Returns those that choose the number and addresses of the replicas.
std::vector<Option> add_init_options(Subcommand command, InitArguments& arguments);
void add_init_command(Subcommand app, const GlobalOptions& options);
void add_start_command(Subcommand app, const GlobalOptions& options);
void add_stop_command(Subcommand app, const GlobalOptions& options);
void add_replica_command(Subcommand app, const GlobalOptions& options);
void add_status_command(Subcommand app, const GlobalOptions& options);
void add_doctor_command(Subcommand app, const GlobalOptions& options);
void add_health_command(Subcommand app, const GlobalOptions& options);
void add_gateway_command(Subcommand app, const GlobalOptions& options);
void add_help_commands(Subcommand app);
void add_group_commands(Subcommand app, const GlobalOptions& options);
void add_restore_commands(Subcommand group, const GlobalOptions& options);
void add_show_group_action(Subcommand command, const GlobalOptions& options, bool only_clients);
void add_client_command(Subcommand app, const GlobalOptions& options);
void add_book_command(Subcommand app, const GlobalOptions& options);
void add_send_command(Subcommand app, const GlobalOptions& options);
void add_changes_command(Subcommand app, const GlobalOptions& options);
void add_log_command(Subcommand app, const GlobalOptions& options);
void add_audit_command(Subcommand app, const GlobalOptions& options);
void add_evidence_command(Subcommand app, const GlobalOptions& options);
void add_receipt_command(Subcommand app, const GlobalOptions& options);
void add_store_command(Subcommand app, const GlobalOptions& options);
void add_store_file_commands(Subcommand store, const GlobalOptions& options);

// cli/lab/ defines these, for Subcommand::add_of_lab().
void describe_replay_command(Subcommand command, const GlobalOptions& options);
void describe_load_command(Subcommand command, const GlobalOptions& options);
std::uint32_t parse_loss(const std::string& text);  // parses --loss into parts per million; throws UserError
void describe_fault_command(Subcommand command, const GlobalOptions& options);
void describe_links_command(Subcommand command, const GlobalOptions& options);
void describe_contrast_command(Subcommand command, const GlobalOptions& options);
void describe_bench_command(Subcommand command, const GlobalOptions& options);
void add_bench_result_commands(Subcommand parent);
void describe_lab_command(Subcommand command, const GlobalOptions& options);
void describe_scenario_command(Subcommand command, const GlobalOptions& options);
void describe_sim_command(Subcommand command, const GlobalOptions& options);

}  // namespace breakwater::cli
