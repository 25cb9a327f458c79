// Sends one booking command to the group and prints the outcome for a person or a script.
#pragma once

#include "booking/commands.hpp"
#include "cli/app.hpp"
#include "harbor/harbor.hpp"

namespace breakwater::cli {

// Sends `command` as the client `as`, keeps a receipt in `receipt_file` unless that is empty, and prints the outcome.
// Returns the exit code. Throws UserError. During the call, an interrupt ends the wait, not the process.
int book(const GlobalOptions& options, const std::string& as, const std::string& receipt_file,
         const booking::Command& command);

}  // namespace breakwater::cli
