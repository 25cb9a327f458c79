// What every subcommand shares: global options, exit codes, errors.
#pragma once

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>

#include "node/program.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater {
struct ClusterConfig;
}

namespace breakwater::cli {

enum ExitCode : int { kDone = 0, kRefused = 1, kUserError = 2, kUnknown = 3 };

struct GlobalOptions {
  std::string dir;  // as given; if it is empty, cluster() uses the default
  bool json = false;
  std::optional<double> timeout_s;
  Program program = this_program();
  std::string program_name = "breakwater";  // what the user types to run it

  // Returns the cluster's directory as an absolute path. Throws UserError if the cluster there has another service.
  // Every command finds its cluster through this function, so none can change a cluster before that check.
  std::filesystem::path cluster() const;
  // Throws UserError if `config`, which came from `file`, names another service than the program's.
  void expect_own_service(const ClusterConfig& config, const std::filesystem::path& file) const;
  // Returns `given`, the value of --roster, or else the cluster's cluster.toml.
  std::filesystem::path roster(const std::string& given) const;
  // For a command that has another source than the cluster directory: tells the user that --dir does not count.
  void note_unused_dir(const std::string& reason) const;
  std::chrono::milliseconds timeout_or(double seconds) const;
  // For a command that never waits for a group: makes --timeout, if given, limit the whole command.
  void limit_duration() const;

 private:
  mutable bool is_service_checked_ = false;  // a large cluster.toml is slow to read
};

}  // namespace breakwater::cli
