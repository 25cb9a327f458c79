// One booking command through the group, and what a person or a script is told of it.
#pragma once

#include "booking/commands.hpp"
#include "cli/app.hpp"
#include "harbor/harbor.hpp"

namespace breakwater::cli {

// Sends `command` as the client `as`, keeps a receipt in `receipt_file` unless that is empty, and prints the outcome.
// Gives the exit code. Throws UserError. Until it returns, an interrupt ends the waiting and not the process.
int book(const GlobalOptions& options, const std::string& as, const std::string& receipt_file,
         const booking::Command& command);

}  // namespace breakwater::cli
