// The option --cluster-file: a cluster.toml that an operator publishes for hosts that keep a copy of their own.
#pragma once

#include <stop_token>

#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// What a host takes from the published file. Signatures prove the configurations, but nothing proves the clients.
enum class TakenFromFile { configurations, configurations_and_clients };

// Whether both files can be read, and name different groups.
bool is_of_other_group(const std::filesystem::path& own, const std::filesystem::path& published);

// Adds to the cluster.toml `own` what `published` has that is newer. Returns one line if it leaves a difference unused,
// or if a file cannot be read or written. An older file of the same group is no such difference.
std::optional<std::string> take_published_file(const std::filesystem::path& own, const std::filesystem::path& published,
                                               TakenFromFile taken);

// For a gateway's start: makes or updates `own`. `clients` are the names that it needs; empty ones do not count.
// Throws UserError if the files are of different groups, and a transient one while the file or a client is missing.
void prepare_from_published_file(const std::filesystem::path& own, const std::filesystem::path& published,
                                 const std::vector<std::string>& clients);

// For a thread of a gateway: takes each new version of `published`, with its clients. Logs to stderr what it cannot
// take.
void follow_published_file(const std::stop_token& stop, const std::filesystem::path& own,
                           const std::filesystem::path& published);

}  // namespace breakwater
