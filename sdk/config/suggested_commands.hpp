// Builds the commands that messages suggest to the user.
#pragma once

#include <filesystem>
#include <string>

#include "core/ids.hpp"

namespace breakwater {

// Quotes `text` as one shell word, so that a user can paste it.
std::string shell_word(const std::string& text);
// "breakwater COMMAND --dir D", for the cluster at `dir`.
std::string command_for(const std::filesystem::path& dir, const std::string& command);
// Returns the command with which a host asks an operator to replace its replica.
std::string lost_store_request(ReplicaId id);
// Returns the command for a replica whose store at `store_directory` is lost or must not be used. It reads the cluster
// directory: without an operator's key there, the command is a request to an operator.
std::string lost_store_command(const std::filesystem::path& store_directory, ReplicaId id);

}  // namespace breakwater
