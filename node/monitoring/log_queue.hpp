// Makes logging non-blocking, so that a server never waits for a slow pipe, socket, terminal or file.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace breakwater {

// From now on, std::cerr puts its lines into a bounded queue, and a thread writes them. A line is dropped and counted
// if the queue is full or the write fails. At exit, the process waits at most a second for the queue. Call this before
// other threads use the stream. Throws std::system_error if no thread can be started.
//
// When writing works again, the first line is `notice(dropped)`. A later call only replaces `notice`.
void queue_stderr(std::function<std::string(std::uint64_t dropped)> notice = nullptr);

// The same for std::cout, in a process whose output is a log too.
void queue_stdout();

// How many lines of std::cerr were dropped so far.
std::uint64_t dropped_log_lines();

}  // namespace breakwater
