// Replica processes of a harbor: starting, watching and stopping them.
#pragma once

#include <sys/types.h>

#include <chrono>

#include "harbor/harbor.hpp"

namespace breakwater {

// Exec's this program with `words` as its arguments, in a session of its own, output appended to `log`, `input` as its
// stdin (-1: nothing to read), no other descriptor inherited. `most_files`: that it may ever have open; 0: as many as
// this one. Throws UserError.
pid_t spawn_program(std::vector<std::string> words, const std::filesystem::path& log, int input = -1,
                    std::size_t most_files = 0);

// As `replica --dir D --id N ...`; it logs to replica-N/log. Throws UserError.
pid_t spawn_replica(const Harbor& harbor, ReplicaId id, const std::string& byzantine, std::size_t most_files = 0);

// True when the process has ended (a child is reaped).
bool has_ended(pid_t pid);

// SIGTERM, and SIGKILL for what has not ended after `patience`. Returns those that had to be killed.
std::vector<pid_t> stop_processes(std::vector<pid_t> pids, std::chrono::milliseconds patience);

// The last line of a replica's log; empty without one.
std::string last_log_line(const Harbor& harbor, ReplicaId id);

}  // namespace breakwater
