// What every subcommand shares: global options, exit codes, errors.
#pragma once

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>

#include "harbor/user_error.hpp"
#include "node/program.hpp"

namespace breakwater::cli {

enum ExitCode : int { kDone = 0, kRefused = 1, kUserError = 2, kUnknown = 3 };

struct GlobalOptions {
  std::string dir;  // as given; empty: see node/harbor_dir.hpp
  bool json = false;
  std::optional<double> timeout_s;
  Program program = this_program();

  std::filesystem::path harbor() const;  // absolute
  std::chrono::milliseconds timeout_or(double seconds) const;
};

int run(int argc, char** argv, const Program& program = this_program());

}  // namespace breakwater::cli
