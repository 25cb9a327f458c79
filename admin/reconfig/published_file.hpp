// Keeps a host's own cluster.toml up to date from the one that an operator publishes (the option --cluster-file).
#pragma once

#include <stop_token>

#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// What a host takes from the published file. Signatures prove the configurations, but nothing proves the clients.
enum class TakenFromFile { configurations, configurations_and_clients };

// Whether both files can be read, and name different groups.
bool is_of_other_group(const std::filesystem::path& own, const std::filesystem::path& published);

// Copies the newer parts of `published` into the cluster.toml `own`. Returns a one-line warning if some other
// difference remains, or a file cannot be read or written. A `published` that is merely older gives no warning.
std::optional<std::string> take_published_file(const std::filesystem::path& own, const std::filesystem::path& published,
                                               TakenFromFile taken);

// Makes or updates `own` as a gateway starts. `clients` names the clients that it needs; empty names are ignored.
// Throws UserError if the files are of different groups, and a transient one while the file or a client is missing.
void prepare_from_published_file(const std::filesystem::path& own, const std::filesystem::path& published,
                                 const std::vector<std::string>& clients);

// For a gateway's thread: takes each new version of `published`, with its clients. Logs to stderr what it cannot take.
void follow_published_file(const std::stop_token& stop, const std::filesystem::path& own,
                           const std::filesystem::path& published);

}  // namespace breakwater
